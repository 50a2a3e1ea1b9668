// level: slow
// watchdog: 180s
// A real broker loses its newest history files, and an admin accepts the loss.
import { readdirSync, rmSync, statfsSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { freePortBase } from '../../../scenarios/engine/live/ports.ts';
import { HOUR_MS } from '../../../src/core/base/text/units.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';
import { startVedette } from '../../support/vedette-process.ts';

const directory = tempDirectory('missing-history');
const data = `${directory}/b1`;
const base = await freePortBase(2);
const [grpc, http] = [`127.0.0.1:${base + 1}`, `127.0.0.1:${base + 2}`];
const RAW = `${data}/history/blocks/raw/shard-0`;

async function run(...args: string[]): Promise<{ code: number | null; output: string }> {
  const { closed, output } = startVedette(...args);
  return { code: await closed, output: output() };
}

let backups = 0;
const backup = () => run('backup', `${directory}/backup-${backups++}`, '--data', data);
const cluster = (...words: string[]) => run('cluster', ...words, '--brokers', grpc);

async function ask(path: string, method = 'GET', value?: object): Promise<string> {
  const body = value === undefined ? {} : { body: JSON.stringify(value) };
  const response = await fetch(`http://${http}${path}`, {
    method,
    headers: { 'Content-Type': 'application/json' },
    ...body,
  });
  const text = await response.text();
  assert.is(response.status, 200, text);
  return text;
}

let stopBroker = (): Promise<unknown> => Promise.resolve();
test.after(() => void stopBroker());

async function startBroker() {
  const flags = ['--id', 'b1', '--grpc', grpc, '--http', http, '--data', data, '--peers', `b1=${grpc}`];
  const broker = startVedette(
    'broker',
    ...flags,
    '--shards',
    '1',
    '--replicas',
    '1',
    '--allow-faults',
    '--retention-bytes',
    '50%',
  );
  stopBroker = () => {
    broker.child.kill();
    return broker.closed;
  };
  await until('the broker is ready', () => broker.output().includes('ready'), 60_000);
}

function send(timeMs: number): Promise<string> {
  const gauge = { dataPoints: [{ timeUnixNano: `${timeMs}000000`, asDouble: 1 }] };
  const resource = { attributes: [{ key: 'host.name', value: { stringValue: 'a' } }] };
  return ask('/otlp/v1/metrics', 'POST', {
    resourceMetrics: [{ resource, scopeMetrics: [{ metrics: [{ name: 'load', gauge }] }] }],
  });
}

test('everything says that the newest samples are lost, and backups fail until an admin accepts it', async () => {
  await startBroker();
  const { blocks, bsize } = statfsSync(data);
  assert.match(await ask('/api/v1/cluster/status'), `"bytesMax":${(blocks * bsize) / 2}`);
  // A new hour ends a file. The clock goes back by an hour, and returns.
  const times = [Date.now() - 3 * HOUR_MS, Date.now() - 2 * HOUR_MS];
  for (const [at, time] of times.entries()) {
    await send(time);
    await ask(`/api/v1/faults/clock-${at}`, 'PUT', {
      forMs: 1,
      clock: { skewMs: 0, jumpMs: (2 * at - 1) * HOUR_MS, drift: 0 },
    });
    await send(Date.now() - (1 - at) * HOUR_MS);
    const stored = () =>
      readdirSync(data, { recursive: true, encoding: 'utf8' }).filter((path) => /minute.*block$/.test(path));
    await until('the file is written', () => stored().length > at, 90_000);
  }
  assert.is((await backup()).code, 0);
  await cluster('snapshot', 'shard-0');
  await stopBroker();

  const newest = readdirSync(RAW).sort((a, b) => Number.parseInt(b) - Number.parseInt(a))[0] ?? '';
  rmSync(`${RAW}/${newest}`);
  const failed = await backup();
  assert.is(failed.code, 1, failed.output);
  assert.match(failed.output, newest);
  assert.not.match(failed.output, 'checked');

  await startBroker();
  const rows = () => ask(`/api/v1/hosts/a/metrics?start=${Date.now() - 4 * HOUR_MS}`);
  assert.match(await rows(), '"complete":false');
  assert.match(await ask('/metrics'), 'vedette_history_complete 0');
  assert.match((await cluster('status')).output, /b1 lacks 1 history file, with rows from .* accept-loss b1/);
  const noticed = await backup();
  assert.equal([noticed.code, noticed.output.includes(newest)], [1, true], noticed.output);

  assert.match((await cluster('accept-loss', 'b1')).output, 'accepted the loss of 1 history file at b1');
  const accepted = await backup();
  assert.is(accepted.code, 0, accepted.output);
  assert.match(accepted.output, newest);
  assert.match(await rows(), '"complete":false');
  assert.match(await ask('/metrics'), 'vedette_history_complete 1');
});

test('a share of the disk is above 0% and at most 100%', async () => {
  const flags = ['--id', 'b1', '--grpc', grpc, '--http', http, '--data', `${directory}/new`, '--peers', `b1=${grpc}`];
  for (const share of ['0%', '101%', 'half%']) {
    const { code, output } = await run('broker', ...flags, '--retention-bytes', share);
    assert.is(code, 2);
    assert.match(output, `--retention-bytes "${share}" is not a share of the disk`);
  }
});

test.run();
