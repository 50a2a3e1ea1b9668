// level: slow
// watchdog: 180s
// Targets come and go for weeks. A broker forgets them, but their samples stay: whole brokers on virtual time, with a history.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { World, WorldOptions } from '../../../scenarios/engine/world/world.ts';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import type { Shard } from '../../../src/actors/cluster/shard/shard.ts';
import { unavailable } from '../../../src/core/base/errors.ts';
import type { BrokerId, HostId } from '../../../src/core/base/ids.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { STALE } from '../../../src/core/data/series/sample-record.ts';
import { get, promql, promqlAnswer, write } from '../../support/exporters.ts';
import { watchKey } from '../../support/kept-keys.ts';
import { sampleRecord } from '../../support/rows.ts';
import { switchOffRulesWithoutData } from '../../support/rules-off.ts';
import { allReady, answerOf, commit, listHosts } from '../../support/scenes.ts';

const test = suite('targets that are gone');
const ONE = 'broker-1' as BrokerId;
const HOUR = 3_600_000;
const SERIES = ['up', 'jobs_total'].map((metric) => ({
  metric,
  labels: { job: 'pods' },
  unit: '',
  kind: 'gauge' as const,
}));

async function started(options: Partial<WorldOptions> = {}, holdsFormats = false): Promise<World> {
  const world = createWorld({
    brokers: 1,
    shards: 1,
    replicas: 1,
    seed: 1,
    history: true,
    heartbeatMs: 500,
    ...options,
  });
  world.start(ONE, { holdsFormats });
  await world.until('it is ready', allReady(world));
  await world.advance(2_000);
  return world;
}

const shardOf = (world: World) => world.broker(ONE).shards.get(0) as Shard;

/** The broker's timers fire once in each of the steps. */
async function passHours(world: World, hours: number, steps = 6): Promise<void> {
  for (let step = 0; step < steps; step++) {
    world.clock.jump((hours * HOUR) / steps);
    world.clockOf(ONE).leap((hours * HOUR) / steps);
    await world.advance(300);
  }
}

async function restart(world: World): Promise<void> {
  await answerOf(world, 'the snapshot', world.broker(ONE).admin.snapshot('shard-0'));
  world.crash(ONE);
  world.start(ONE);
  await world.until('it is ready again', allReady(world));
  await world.advance(2_000);
}

/** Each pod reports twice, and is then removed. */
function runPods(world: World, names: readonly string[]): Promise<void> {
  const now = Math.floor(world.clock.now());
  const samples = [now - 2_000, now - 1_000, now].flatMap((time) =>
    [0, 1].map((column) => [column, time, time === now ? STALE : 1 + column] as const),
  );
  return commit(world, ...names.map((name) => sampleRecord(name, SERIES, samples)));
}

const deleteHost = (world: World, host: string) =>
  answerOf(
    world,
    'the deletion',
    world.fetchJson(`http-${ONE}:1`, `/api/v1/hosts/${host}`, { method: 'DELETE', body: undefined }),
  );

const instancesOf = async (world: World): Promise<string[]> =>
  (await promqlAnswer(world, 'count by (instance) (count_over_time(jobs_total[30d]))')).data.result
    .map(({ metric }) => metric['instance'] ?? '')
    .sort();

test('after 36 days with 100 new targets each, a shard has no more in memory and in its snapshot than after two', async () => {
  const world = await started();
  await switchOffRulesWithoutData(world);
  const sizes = [];
  for (let day = 1; day <= 36; day++) {
    await runPods(
      world,
      Array.from({ length: 100 }, (_, at) => `pod-${day}-${at}`),
    );
    await passHours(world, 24, 8);
    const { hosts, series } = shardOf(world);
    sizes.push([hosts.size, series.hosts.size, world.broker(ONE).figures().series.inMemory]);
  }
  assert.equal(new Set(sizes.slice(1).map(String)), new Set(['0,0,0']));
  await restart(world);
  assert.equal([shardOf(world).hosts.size, shardOf(world).series.hosts.size], [0, 0]);
  assert.equal(await promql(world, 'sum(count_over_time(jobs_total[37d]))'), [36 * 100 * 2]);
});

test('every kind of query finds a target that is gone, also after a restart and after its return', async () => {
  const world = await started();
  const beganMs = Math.floor(world.clock.now());
  await runPods(world, ['pod-1', 'pod-2']);
  await passHours(world, 12);
  assert.equal([await listHosts(world, ONE), shardOf(world).series.hosts.size], [[], 0]);
  await restart(world);

  const range = `start=${beganMs - HOUR}&end=${beganMs + HOUR}`;
  const at = (seconds: number) => `@ ${(beganMs + 1_000 * seconds) / 1_000}`;
  assert.equal(await instancesOf(world), ['pod-1', 'pod-2']);
  assert.equal(
    await promql(world, `jobs_total{instance="pod-1"} ${at(-1)} * on (instance) target_info ${at(-1)}`),
    [2],
  );
  assert.equal(await promql(world, `jobs_total ${at(1)}`), [], 'its stale marker has ended it');
  const rows = await get<Json<'HostMetrics'>>(world, `/api/v1/hosts/pod-1/metrics?${range}`);
  assert.equal([rows.timestamps?.length, rows.complete], [2, true]);
  const sum = await get<Json<'Aggregate'>>(world, `/api/v1/aggregate?metric=jobs_total&fn=sum&${range}`);
  assert.equal([sum.series[0]?.values, sum.complete], [[8], true]);

  await runPods(world, ['pod-1']);
  assert.equal(await promql(world, 'count_over_time(jobs_total{instance="pod-1"}[1d])'), [4]);
  assert.is((await deleteHost(world, 'pod-2')).status, 200);
  assert.match(JSON.stringify(await deleteHost(world, 'pod-3')), 'NOT_FOUND');
  await passHours(world, 72);
  assert.equal(await instancesOf(world), ['pod-1']);
});

test('a host that was deleted and forgotten before the first record was dropped stays deleted', async () => {
  // Only the format of 0.7.0 forgets it.
  const world = await started({}, true);
  await runPods(world, ['old']);
  await passHours(world, 1);
  assert.is((await deleteHost(world, 'old')).status, 200);
  await passHours(world, 30);
  while (shardOf(world).hosts.has('old' as HostId)) await write(world, 'busy', world.clock.now(), [['load', 1]]);
  await restart(world);

  await runPods(world, ['pod']);
  await passHours(world, 48, 12);
  assert.equal(
    [...shardOf(world).hosts.values()].map(({ host, state }) => `${host} ${state}`),
    ['old retired'],
  );
  assert.equal(await instancesOf(world), ['pod']);
  const [deletion] = shardOf(world).hosts.get('old' as HostId)?.deletions ?? [];
  assert.ok(deletion?.beforeMs, 'it counts as a deletion of 0.7.0, so an earlier export keeps the rows');
});

test('an answer says that it is incomplete while the files cannot name the targets that are gone', async () => {
  let isBroken = false;
  const world = createWorld({
    ...{ brokers: 1, shards: 1, replicas: 1, seed: 1, history: true, heartbeatMs: 500 },
    aroundHistory: (store) => ({
      ...store,
      hosts: (...query) =>
        isBroken ? Promise.reject(unavailable('the history process has ended')) : store.hosts(...query),
    }),
  });
  world.start(ONE);
  await world.until('it is ready', allReady(world));
  await world.advance(2_000);
  await runPods(world, ['pod']);
  await passHours(world, 12);
  isBroken = true;
  assert.is((await promqlAnswer(world, 'count_over_time(jobs_total[1d])')).warnings?.length, 1);
  assert.not.ok((await promqlAnswer(world, 'count_over_time(jobs_total[1h])')).warnings);
});

test('an aggregate knows the labels that a target which is gone had from up and target_info', async () => {
  const world = await started();
  const beganMs = Math.floor(world.clock.now());
  const described = { 'pod-1': 'up{role=db}', 'pod-2': 'target_info{role=web}', 'pod-3': 'up' };
  for (const [pod, series] of Object.entries(described))
    await write(world, pod, beganMs, [
      [series, 1],
      ['waiting', Number(pod.at(-1))],
    ]);
  await passHours(world, 12, 8);
  assert.equal(await listHosts(world, ONE), []);
  const query = `metric=waiting&start=${beganMs - HOUR}&end=${beganMs + HOUR}`;
  async function check(): Promise<void> {
    const { series, complete } = await get<Json<'Aggregate'>>(world, `/api/v1/aggregate?${query}&by=role`);
    assert.equal(
      [series.map(({ group, values }) => `${group['role']} ${values}`).sort(), complete],
      [[' 3', 'db 1', 'web 2'], true],
    );
    const { rows } = await get<Json<'TopK'>>(world, `/api/v1/topk?${query}&labels=role=db&hosts=pod-*`);
    assert.equal(
      rows.map(({ hostId }) => hostId),
      ['pod-1'],
    );
  }
  await check();
  // Without a snapshot, the log brings the series back into memory, but not the records.
  world.crash(ONE);
  world.start(ONE);
  await world.until('it is ready again', allReady(world));
  await world.advance(2_000);
  await check();
});

test('nothing keeps a target that is gone: no subscription, no writer of Redis, and no slab of samples', async () => {
  const world = await started({ redis: true });
  const keptBy = watchKey('pod-1');
  const request = { delivery: vedette.v1.Delivery.LATEST, maxRateHz: 1, events: true };
  const subscription = world
    .client(world.addresses[0] ?? '')
    .subscribe(request)
    .inbox.subscribe();
  await world.advance(1_000);
  await runPods(world, ['pod-1']);
  await world.advance(3_000);
  for (const file of ['conflation', 'local-feed', 'selection', 'host-positions'])
    assert.match((await keptBy()).join(), `/${file}.`);
  await passHours(world, 12, 8);
  await runPods(world, ['pod-2']);
  await world.advance(3_000);
  assert.not.ok(subscription.closed);
  assert.equal(await keptBy(), []);
});

test.run();
