// level: slow
// needs: prometheus
// Imports node_exporters that write a steady 1 MB/s, although idle disks come and go, and they reboot. No order of imports and live samples shows more.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { compressSnappy } from '../../src/actors/base/stores/snappy.ts';
import { adminClientOf } from '../../src/cli/common/connect.ts';
import { parseFlags } from '../../src/cli/common/flags.ts';
import { mendCommand } from '../../src/cli/prometheus/mend.ts';
import { openImport } from '../../src/cli/prometheus/systems.ts';
import { prometheus } from '../../src/core/data/proto/proto.ts';
import { HOUR_MS, MINUTE_MS } from '../../src/core/base/text/units.ts';
import { program, startCluster } from '../support/cluster-process.ts';
import { tempDirectory } from '../support/temp.ts';
import { until } from '../support/until.ts';
import { startPrometheus, store } from './reference.ts';

const test = suite('the counters of an import');
process.env['XDG_STATE_HOME'] = tempDirectory('import-counters');
const START_MS = Math.floor(Date.now() / HOUR_MS - 8) * HOUR_MS + 7;
/** The minutes at which things happen. */
const [DISK_GONE, REBOOT, LIVE, END] = [70, 200, 400, 420];
const WRITTEN = 'system.disk.host.io';
const USER_TIME = 'system.cpu.time{cpu.mode=user}';
const source = await startPrometheus('groups: []');
const cluster = await startCluster(['--brokers', '1', '--shards', '1']);
const brokers = ['--brokers', cluster.brokers[0] ?? ''];

type Series = readonly [labels: Record<string, string>, valueAt: (minute: number) => number | null];

const uptime = (minute: number) => 60 * (minute > REBOOT ? minute - REBOOT : minute + 9_000);
const EXPORTER: readonly Series[] = [
  [{ __name__: 'node_disk_written_bytes_total', device: 'sda' }, (minute) => 1e6 * uptime(minute)],
  [{ __name__: 'node_disk_written_bytes_total', device: 'sdb' }, (minute) => (minute < DISK_GONE ? 5e12 : null)],
  [{ __name__: 'node_disk_written_bytes_total', device: 'sdc' }, (minute) => (minute >= LIVE ? 7e12 : null)],
  [{ __name__: 'node_cpu_seconds_total', cpu: '0', mode: 'idle' }, (minute) => 0.75 * uptime(minute)],
  [{ __name__: 'node_cpu_seconds_total', cpu: '0', mode: 'user' }, (minute) => 0.25 * uptime(minute)],
];

function bodyOf(instances: readonly string[], from: number, to: number, all = EXPORTER) {
  const minutes = Array.from({ length: to - from }, (_, at) => from + at);
  const timeseries = instances.flatMap((instance) =>
    all.map(([labels, valueAt]) => ({
      labels: Object.entries({ ...labels, instance })
        .map(([name, value]) => ({ name, value }))
        .sort((a, b) => (a.name < b.name ? -1 : 1)),
      samples: minutes
        .map((minute) => ({ timestamp: START_MS + minute * MINUTE_MS, value: valueAt(minute) }))
        .filter(({ value }) => value !== null),
    })),
  );
  return new Uint8Array(compressSnappy(prometheus.WriteRequest.encode({ timeseries }).finish()));
}

/** Stores the samples with the total that release 0.4.0 derives: it begins at the sum of the disks. */
async function storeAsOldRelease(instance: string, from: number, to: number): Promise<void> {
  const labels = {
    __name__: 'system_disk_host_io_bytes_total',
    disk_io_direction: 'write',
    vedette_derived_from: 'node_exporter',
  };
  const total = (minute: number) => 1e6 * (uptime(from) + 60 * (minute - from)) + (from < DISK_GONE ? 5e12 : 0);
  const client = adminClientOf(parseFlags(mendCommand, brokers, {}));
  const send = await openImport(client);
  await send(bodyOf([instance], from, to, [...EXPORTER, [labels, total]])).finally(() => client.close());
}

let questions = 0;

/** How many minutes have each rate. */
async function ratesOf(hosts: string, metric = WRITTEN): Promise<Record<number, number>> {
  // Equal questions would share one answer.
  const query = new URLSearchParams({ metric, hosts, fn: 'rate', step: '1m', start: `${START_MS - questions++}` });
  const { series } = (await cluster.json(`/api/v1/aggregate?${query}`)) as { series: { values: number[] }[] };
  const minutes: Record<number, number> = {};
  for (const rate of series[0]?.values ?? []) minutes[rate] = (minutes[rate] ?? 0) + 1;
  return minutes;
}

async function sendLive(instance: string, from: number, steadyMinutes: number): Promise<void> {
  await store(`${cluster.url}/prometheus/api/v1/write`, bodyOf([instance], from, END));
  await until('the figures are derived', async () => ((await ratesOf(instance))[1e6] ?? 0) >= steadyMinutes);
}

async function run(...words: string[]): Promise<unknown> {
  const { stdout } = await promisify(execFile)(process.execPath, [
    program,
    'prometheus',
    ...words,
    '--json',
    ...brokers,
  ]);
  return JSON.parse(stdout);
}

test.after(async () => {
  source.process.kill('SIGKILL');
  await cluster.stop();
});

test('counters go on across slices and runs, and meet live samples without a peak, whichever came first', async () => {
  const hosts = ['imported-first', 'gap-filled', 'live-first', 'live-before-upgrade'];
  await sendLive('live-first', LIVE - 10, END - LIVE + 9);
  await storeAsOldRelease('live-before-upgrade', LIVE, END);
  for (let minute = 0; minute < LIVE; minute += 50) {
    await store(`${source.url}/api/v1/write`, bodyOf(hosts, minute, minute + 50));
    if (minute === 200) await run('import', source.url);
  }
  await sendLive('gap-filled', LIVE, 250);
  await run('import', source.url, '--since', new Date(START_MS + 230 * MINUTE_MS).toISOString());
  await sendLive('imported-first', LIVE, END - 2);
  for (const host of ['imported-first', 'gap-filled']) {
    assert.equal(await ratesOf(host), { 1e6: END - 1 }, host);
    assert.equal(await ratesOf(host, USER_TIME), { 0.25: END - 1 }, host);
  }
  // Live counters that began at zero follow the imported ones as a reset.
  assert.equal(await ratesOf('live-first'), { 0: 1, 1e6: END - 2 });
  assert.equal(await ratesOf('live-first', USER_TIME), { 0: 1, 0.25: END - 2 });
  assert.equal(await ratesOf('live-before-upgrade'), { 1e6: END - 1 });
});

test('mend removes the peaks of an earlier import without Prometheus, and leaves other hosts alone', async () => {
  source.process.kill('SIGKILL');
  for (let minute = 0; minute < END; minute += 105) await storeAsOldRelease('old', minute, minute + 105);
  assert.ok(Object.keys(await ratesOf('old')).some((rate) => Number(rate) > 8e9));
  // These are the first part, and the second one from the reboot on.
  assert.equal(await run('mend'), { hosts: 5, mended: ['old'], samples: 105 + 9 });
  assert.equal(await ratesOf('old'), { 1e6: END - 1 });
  assert.equal(await run('mend'), { hosts: 5, mended: [], samples: 0 });
});

test.run();
