// level: slow
// watchdog: 240s
// needs: seaweedfs redis-server
// A broker with a bucket, remote write and Redis is restored. It leaves them alone until its hold ends, and says what it lacks.
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { credentialsText, startSeaweed } from '../../../bench/support/seaweed.ts';
import { freePortBase } from '../../../scenarios/engine/live/ports.ts';
import { startRedis } from '../../../scenarios/engine/live/redis-server.ts';
import { uncompressSnappy } from '../../../src/actors/base/stores/snappy.ts';
import { bucketAt } from '../../../src/cli/manage/backup/bucket/access.ts';
import { prometheus } from '../../../src/core/data/proto/proto.ts';
import { keysIn } from '../../support/memory-bucket.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';
import { startVedette, type VedetteProcess } from '../../support/vedette-process.ts';

const WAIT_MS = 60_000;
const PLACE = 's3://backups/cluster';
const directory = tempDirectory('trial');
const at = (name: string) => join(directory, name);
const base = await freePortBase(12);
const [GRPC, HTTP, RECEIVER] = [base + 9, base + 10, base + 11].map((port) => `127.0.0.1:${port}`) as [
  string,
  string,
  string,
];
const [store, redis] = await Promise.all([startSeaweed(at('store'), base + 1), startRedis()]);
const bucket = bucketAt(PLACE, { variables: store.variables, passphrase: '' });
writeFileSync(at('credentials'), credentialsText(store.variables));
writeFileSync(at('passphrase'), 'correct horse\n');
const SECRETS = ['--credentials-file', at('credentials'), '--passphrase-file', at('passphrase')];

let requests = 0;
const received = new Set<number>();
const receiver = createServer(async (request, response) => {
  requests++;
  const { timeseries } = prometheus.WriteRequest.decode(uncompressSnappy(await buffer(request)));
  for (const { labels, samples } of timeseries)
    if (labels?.some(({ value }) => value === 'orders'))
      for (const { value } of samples ?? []) received.add(value ?? 0);
  response.end();
});
await once(receiver.listen(base + 11, '127.0.0.1'), 'listening');

async function run(code: number, ...args: string[]): Promise<string> {
  const { closed, output } = startVedette(...args);
  assert.is(await closed, code, output());
  return output();
}

let broker: VedetteProcess | undefined;

async function stopBroker(): Promise<void> {
  broker?.child.kill('SIGKILL');
  await broker?.closed;
}

async function startBroker(data: string, ...flags: string[]): Promise<void> {
  await stopBroker();
  const others = ['--storage', `${redis.url}?read=redis`, '--remote-write', `http://${RECEIVER}/write`];
  broker = startVedette(
    'broker',
    '--id',
    'b1',
    '--grpc',
    GRPC,
    '--http',
    HTTP,
    '--data',
    at(data),
    ...others,
    ...flags,
  );
  await until(
    'the broker is ready',
    async () => (await fetch(`http://${HTTP}/readyz`).catch(() => null))?.ok === true,
    WAIT_MS,
  );
}

const get = async (path: string) => (await (await fetch(`http://${HTTP}${path}`)).json()) as { complete?: boolean };

/** Resolves to the time of the sample. */
async function order(number: number): Promise<number> {
  const timeMs = Date.now();
  const gauge = { dataPoints: [{ timeUnixNano: `${timeMs}000000`, asDouble: number }] };
  const resource = { attributes: [{ key: 'host.name', value: { stringValue: 'shop' } }] };
  const body = JSON.stringify({
    resourceMetrics: [{ resource, scopeMetrics: [{ metrics: [{ name: 'orders', gauge }] }] }],
  });
  const headers = { 'Content-Type': 'application/json' };
  assert.ok((await fetch(`http://${HTTP}/otlp/v1/metrics`, { method: 'POST', headers, body })).ok);
  return timeMs;
}

/** For each kind of query, whether it claims to have all samples of the ten milliseconds up to this time. */
async function claimsAbout(timeMs: number): Promise<string> {
  const range = `start=${timeMs - 10}&end=${timeMs}`;
  const paths = ['aggregate?metric=orders&fn=count&by=host', 'topk?metric=orders', 'hosts/shop/metrics?metrics=orders'];
  const answers = await Promise.all(paths.map((path) => get(`/api/v1/${path}&${range}`)));
  const promql = await get(`/prometheus/api/v1/query?query=count_over_time(orders[10ms])&time=${timeMs / 1000}`);
  return [...new Set([...answers.map(({ complete }) => complete), !('warnings' in promql)])].join();
}

const backUp = (code: number, data: string) =>
  run(
    code,
    'backup',
    '--to',
    PLACE,
    ...SECRETS,
    '--data',
    at(data),
    '--keep',
    '1',
    '--after',
    `echo ${data} >${at('after')}`,
  );
const isInRedis = async (timeMs: number) =>
  (await redis.server.cli('keys', `*metrics:shop:${Math.floor(timeMs / 1000)}`)) !== '';

const times = { saved: 0, lost: 0, held: 0 };

test('a restored broker says that it lacks the time since its backup, and no other', async () => {
  await startBroker('real', '--peers', `b1=${GRPC}`, '--shards', '2');
  times.saved = await order(1);
  await until('the other systems have the order', async () => received.has(1) && isInRedis(times.saved), WAIT_MS);
  await backUp(0, 'real');
  times.lost = await order(2);
  await stopBroker();
  await redis.server.cli('flushall');
  assert.match(await run(0, 'restore', PLACE, ...SECRETS, '--data', at('trial')), 'until the restored cluster starts');
  requests = 0;
  await startBroker('trial');
  await until('the time since the start is complete', async () => (await claimsAbout(Date.now())) === 'true', WAIT_MS);
  assert.equal([await claimsAbout(times.saved), await claimsAbout(times.lost)], ['true', 'false']);
  assert.match(
    await run(0, 'sql', 'select 1', '--data', at('trial')),
    /incomplete if it covers this time: .* from .* to /,
  );
  assert.match(await run(0, 'export', at('exported'), '--data', at('trial'), '--json'), '"complete":false');
});

test('a trial writes to no other system, also after a restart, and says so', async () => {
  const objects = await keysIn(bucket);
  times.held = await order(3);
  await startBroker('trial');
  const advice = 'vedette api DELETE /api/v1/upkeep/message-hold';
  assert.match(await backUp(1, 'trial'), advice);
  assert.match(await run(1, 'backup', '--to', at('nightly'), '--data', at('trial')), advice);
  assert.match(await run(0, 'backup', at('by-hand'), '--data', at('trial')), advice);
  assert.match(await run(0, 'cluster', 'status', '--brokers', GRPC), advice);
  assert.match(await run(1, 'doctor', '--brokers', GRPC), advice);
  assert.equal([await claimsAbout(times.lost), await claimsAbout(times.held)], ['false', 'true']);
  assert.equal(
    [await keysIn(bucket), readFileSync(at('after'), 'utf8'), existsSync(at('nightly'))],
    [objects, 'real\n', false],
  );
  assert.is(requests, 0);
  assert.is(await redis.server.cli('dbsize'), '0');
});

test('when the hold ends, the other systems get what was stored meanwhile', async () => {
  assert.ok((await fetch(`http://${HTTP}/api/v1/upkeep/message-hold`, { method: 'DELETE' })).ok);
  await until('the other systems have the order', async () => received.has(3) && isInRedis(times.held), WAIT_MS);
  await backUp(0, 'trial');
  assert.is(readFileSync(at('after'), 'utf8'), 'trial\n');
  assert.not.match(await run(0, 'cluster', 'status', '--brokers', GRPC), 'restored');
});

test('a second restore lacks both times, and has the time between them', async () => {
  const lostMs = await order(4);
  await stopBroker();
  await run(0, 'restore', PLACE, ...SECRETS, '--data', at('again'));
  await startBroker('again');
  const claims = await Promise.all([times.saved, times.lost, times.held, lostMs].map(claimsAbout));
  assert.equal(claims, ['true', 'false', 'true', 'false']);
});

test.after(async () => {
  await Promise.all([stopBroker(), store.stop(), redis.stop()]);
  receiver.close().closeAllConnections();
});
test.run();
