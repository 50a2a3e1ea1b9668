// level: full
// An agent whose programs change, and whole brokers, on virtual time: what it sends, and what goes into their logs.
import { map } from 'rxjs';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import { createMemoryDisk } from '../../../scenarios/engine/world/memory-disk.ts';
import type { World } from '../../../scenarios/engine/world/world.ts';
import { openSchemaTable } from '../../../src/actors/agent/schema-table.ts';
import { openQueue } from '../../../src/actors/base/stores/queue/queue.ts';
import { crc32c } from '../../../src/core/base/crc32c.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { series } from '../../support/fake-shard.ts';
import { allReady, answerOf, startAgent, startSubscriber } from '../../support/scenes.ts';

const test = suite('agent changes');
const STEADY = Array.from({ length: 60 }, (_, at) => series('steady.value', { number: String(at) }));
const programAt = (ms: number) => `job-${Math.floor(ms / 3_000)}`;
const valueAt = (ms: number) => (ms % 100_000) / 1e4;

async function clusterOf(): Promise<World> {
  const cluster = createWorld({ brokers: 3, shards: 1, replicas: 3, seed: 1 });
  for (const id of cluster.ids) cluster.start(id);
  await cluster.until('all brokers are ready', allReady(cluster));
  return cluster;
}

/** A host that replaces a program every three seconds. Its agent can be started several times, with the same disk. */
function hostOf(cluster: World) {
  const { clock } = cluster;
  const disk = createMemoryDisk(clock);
  const host = {
    batches: [] as vedette.v1.IBatch[],
    times: [] as number[],
    /** Changes the responses of the brokers. */
    overrides: {} as vedette.v1.IReportResponse,
    /** Gives a series the name that this returns. */
    metricAt: (_ms: number) => 'program.cpu',
    wholeSchemas: () => host.batches.flatMap(({ schemas }) => schemas ?? []).filter((one) => !one.baseSchemaId).length,
    start: () =>
      startAgent(cluster, 'web-1', 1, 1_000, {
        queue: openQueue({ disk, directory: '/queue', clock, crc32c, warn() {}, limits: limits.agent }),
        schemas: openSchemaTable(disk, '/agent', () => {}),
        collector: { collect },
        clients: (address) => ({ ...cluster.client(address), reportMetrics: () => watch(address) }),
      }).agent,
  };
  function collect(timestamp: number) {
    if (timestamp % 1_000 === 0) host.times.push(timestamp);
    const all = [series('test.counter'), ...STEADY, series(host.metricAt(timestamp), { name: programAt(timestamp) })];
    const values = Float64Array.of(timestamp / 1_000, ...STEADY.map((_, at) => at), valueAt(timestamp));
    return { timestamp, series: all, values };
  }
  function watch(address: string) {
    const { inbox, outbox } = cluster.client(address).reportMetrics();
    function next(request: vedette.v1.IReportRequest): void {
      if (request.batch) host.batches.push(request.batch);
      outbox.next(request);
    }
    const changed = inbox.pipe(map((response) => Object.assign(response, host.overrides)));
    return { inbox: changed, outbox: { next, error: () => outbox.complete(), complete: () => outbox.complete() } };
  }
  return host;
}

/** Every broker has each of these rows with its own program and value. */
async function assertStored(cluster: World, times: readonly number[]): Promise<void> {
  for (const address of cluster.addresses) {
    const request = { hostId: 'web-1', startTime: { seconds: 0 }, metrics: ['program.cpu'] };
    const { frame } = await answerOf(cluster, 'the rows', cluster.client(address).getMetrics(request));
    const found = (frame?.timestampsMs ?? []).flatMap((ms, row) =>
      (frame?.columns ?? []).flatMap(({ labels, values }) =>
        Number.isNaN(values?.[row]) ? [] : [[ms, labels?.name, values?.[row]]],
      ),
    );
    assert.equal(
      found,
      times.map((ms) => [ms, programAt(ms), valueAt(ms)]),
    );
  }
}

/** How often the files in a directory of a broker name a series that never changes. */
function copiesIn(cluster: World, id: BrokerId, directory: string): number {
  const disk = cluster.disk(id);
  const read = (path: string) => Buffer.from(disk.open(path, 'read').readSync(0, disk.size(path))).toString('latin1');
  const text = disk.list(directory).map((name) => read(`${directory}/${name}`));
  return (text.join().split('steady.value').length - 1) / STEADY.length;
}

async function drain(cluster: World, agent: ReturnType<ReturnType<typeof hostOf>['start']>): Promise<void> {
  await cluster.until('all rows are stored', () => agent.status.queuedRows === 0 && agent.status.broker !== null);
  agent.stop();
}

test('an agent sends its series once: not when they change, nor to another broker, nor after any restart', async () => {
  const cluster = await clusterOf();
  await cluster.advance(250);
  const host = hostOf(cluster);
  const first = host.start();
  await cluster.advance(10_000);
  const row = host.batches.findLast(({ schemas }) => schemas?.length === 0) ?? {};
  assert.ok(vedette.v1.Batch.encode(row).finish().length < 40, 'a row has only the values that have changed');

  const left = cluster.ids[cluster.addresses.indexOf(first.status.broker ?? '')] as BrokerId;
  cluster.crash(left);
  await cluster.advance(7_000);
  cluster.start(left);
  await drain(cluster, first);
  const second = host.start();
  await cluster.advance(7_000);

  for (const id of cluster.ids) {
    const raft = cluster.broker(id).shards.get(0)?.raft;
    cluster.clockOf(id).enter(() => raft?.snapshot(() => {}));
  }
  await cluster.advance(7_000);
  for (const id of cluster.ids) cluster.crash(id);
  await cluster.advance(10_000);
  for (const id of cluster.ids) cluster.start(id);
  await cluster.advance(7_000);
  await drain(cluster, second);

  assert.is(host.wholeSchemas(), 1);
  for (const id of cluster.ids)
    assert.equal([copiesIn(cluster, id, '/data/log'), copiesIn(cluster, id, '/data/snapshots')], [1, 1]);
  await assertStored(cluster, host.times);
  const { rows } = startSubscriber(cluster, vedette.v1.Delivery.EVERY, 600_000);
  await cluster.advance(1_000);
  assert.is(rows.length, host.times.length, 'subscribers can read the old entries');
  assert.equal(cluster.failures, []);
});

test('brokers that have never seen the series get them whole, and no row is lost', async () => {
  const cluster = await clusterOf();
  await cluster.advance(250);
  const host = hostOf(cluster);
  const first = host.start();
  await cluster.advance(5_000);
  await drain(cluster, first);
  for (const id of cluster.ids) cluster.crash(id);
  for (const id of cluster.ids) cluster.start(id, { fresh: true });
  await cluster.advance(250);
  host.times.length = 0;
  const second = host.start();
  await cluster.advance(8_000);
  await drain(cluster, second);
  assert.is(host.wholeSchemas(), 2);
  await assertStored(cluster, host.times);
});

test('a broker that does not offer to read changes gets whole schemas and rows', async () => {
  const cluster = await clusterOf();
  await cluster.advance(250);
  const host = hostOf(cluster);
  host.overrides = { readsChanges: false, knowsSchema: false };
  const agent = host.start();
  await cluster.advance(7_000);
  await drain(cluster, agent);
  assert.ok(host.wholeSchemas() >= 3);
  assert.not.ok(host.batches.some(({ frames }) => frames?.some(({ deltas }) => deltas?.length)));
  await assertStored(cluster, host.times);
});

test('a schema that the brokers refuse costs only its own rows, also those that wait in one batch', async () => {
  const cluster = await clusterOf();
  for (const id of cluster.ids) cluster.crash(id);
  await cluster.advance(250);
  const host = hostOf(cluster);
  const isRefused = (ms: number) => Math.floor(ms / 3_000) % 3 === 1;
  host.metricAt = (ms) => (isRefused(ms) ? 'no name' : 'program.cpu');
  const agent = host.start();
  await cluster.advance(12_000);
  for (const id of cluster.ids) cluster.start(id);
  await cluster.advance(12_000);
  await drain(cluster, agent);
  await assertStored(
    cluster,
    host.times.filter((ms) => !isRefused(ms)),
  );
});

test.run();
