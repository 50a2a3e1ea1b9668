// level: slow
// watchdog: 180s
// Shards move while rows arrive and subscribers are connected, in clusters of complete brokers on virtual time. No acknowledged row is lost or
// shown twice.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import type { Agent } from '../../../src/actors/agent/agent.ts';
import { describeError } from '../../../src/core/base/errors.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { World } from '../../../scenarios/engine/world/world.ts';
import { allReady, readRows, startAgent, started, startSubscriber } from '../../support/scenes.ts';

const id = (number: number) => `broker-${number}` as BrokerId;
const HOSTS = ['a', 'b', 'c', 'd', 'e', 'f'];

/** Starts agents for several hosts, and as many subscribers as there are brokers. */
async function underLoad(cluster: World, seed: number) {
  const subscribers = cluster.ids.map(() => startSubscriber(cluster, vedette.v1.Delivery.EVERY));
  await cluster.advance(200);
  const agents = HOSTS.map((host) => startAgent(cluster, host, seed).agent);
  await cluster.advance(2_000);
  return { subscribers, agents };
}

/** Checks that every recorded row is there once at each of these brokers, and that each subscriber has seen it once. */
async function check(
  cluster: World,
  { subscribers, agents }: Awaited<ReturnType<typeof underLoad>>,
  brokers: readonly BrokerId[],
  seed: number,
): Promise<void> {
  const recorded = await settledRows(cluster, agents);
  const all: string[] = [];
  for (const [h, host] of HOSTS.entries()) {
    for (const broker of brokers) {
      const times = await readRows(cluster, host, broker);
      assert.equal(times.length, recorded[h], `seed ${seed}: ${host} at ${broker}`);
      assert.deepEqual(
        times,
        times.map((_, row) => (times[0] ?? 0) + row * 1000),
      );
      if (broker === brokers[0]) all.push(...times.map((time) => `${host}@${time}`));
    }
  }
  for (const { rows, gaps } of subscribers) {
    assert.deepEqual(rows.toSorted(), all.toSorted(), `seed ${seed}: a subscriber has seen each row once`);
    assert.deepEqual(gaps, []);
  }
  // A broker that was down when it was removed learns that when it is back.
  assert.deepEqual(
    cluster.failures.filter(({ message }) => !message.includes('was removed from the cluster')),
    [],
  );
}

async function settledRows(cluster: World, agents: readonly Agent[]): Promise<number[]> {
  const counts: number[] = [];
  for (const agent of agents) {
    await cluster.until('everything is acknowledged', () => agent.status.ackedRows === agent.status.sampledRows);
    assert.equal(agent.status.droppedRows + agent.status.rejectedFrames, 0);
    counts.push(agent.status.sampledRows);
    agent.stop();
  }
  await cluster.advance(3_000);
  return counts;
}

async function joinable(seed: number): Promise<World> {
  const cluster = createWorld({ brokers: 3, shards: 8, replicas: 3, seed, joiners: 1 });
  for (const broker of cluster.ids) cluster.start(broker);
  await cluster.until('all are ready', allReady(cluster));
  return cluster;
}

const shardsAt = (cluster: World, broker: BrokerId) => cluster.broker(broker).view.status().shards;
const isForgotten = (cluster: World, broker: BrokerId, contact: BrokerId) =>
  cluster.broker(contact).view.node(broker)?.membership !== 'leaving';
const groupsAt = (cluster: World, broker: BrokerId) =>
  cluster
    .broker(broker)
    .groups.map(({ id: group }) => group)
    .filter((group) => group !== 'control');

async function leave(cluster: World, broker: BrokerId, contact: BrokerId): Promise<void> {
  let answered = false;
  cluster
    .broker(contact)
    .admin.removeBroker(broker)
    .then(
      () => (answered = true),
      (error: Error) => assert.fail(error),
    );
  await cluster.until('it is agreed on', () => answered);
}

test('a broker that leads shards is removed: its replicas move first, and nothing is lost', async () => {
  for (const seed of [1, 2]) {
    process.stdout.write(`seed ${seed}\n`);
    const cluster = await started(seed, 4, 8);
    const load = await underLoad(cluster, seed);
    const leaver = shardsAt(cluster, id(1)).find(({ leader }) => leader !== null)?.leader as BrokerId;
    const staying = cluster.ids.filter((broker) => broker !== leaver);
    const contact = staying[seed % 3] as BrokerId;
    await leave(cluster, leaver, contact);
    const moving = () => shardsAt(cluster, contact).flatMap(({ moving: move }) => move ?? []);
    await cluster.until('the status shows the moves', () => moving().length > 0);
    for (const { from, to } of moving()) {
      assert.deepEqual(from, [leaver]);
      assert.ok(to.every((broker) => staying.includes(broker as BrokerId)));
    }
    await cluster.until('it has nothing any more', () => groupsAt(cluster, leaver).length === 0, 60_000);
    await cluster.until('it is forgotten', () => isForgotten(cluster, leaver, contact), 60_000);
    assert.deepEqual(moving(), []);
    for (const { replicas, leader } of shardsAt(cluster, contact)) {
      assert.equal(replicas.length, 3);
      assert.ok(!replicas.includes(leaver) && leader !== leaver);
    }
    await cluster.advance(2_000);
    await check(cluster, load, staying, seed);
  }
});

/** Starts a broker, unless it knows that it was removed. */
function startAgain(cluster: World, broker: BrokerId): void {
  try {
    cluster.start(broker);
  } catch (error) {
    assert.match(describeError(error), /was removed from cluster/);
  }
}

test('shards move although the leaving broker, a leader or a new replica crashes', async () => {
  for (const seed of [11, 12, 13]) {
    process.stdout.write(`seed ${seed}\n`);
    const random = createRandom(seed);
    const cluster = await started(seed, 5, 8);
    const load = await underLoad(cluster, seed);
    const leaver = id(random.integer(1, 5));
    const staying = cluster.ids.filter((broker) => broker !== leaver);
    await leave(cluster, leaver, staying[0] as BrokerId);
    for (let crash = 0; crash < 3; crash++) {
      await cluster.advance(random.integer(10, 1_500));
      const moving = shardsAt(cluster, staying[0] as BrokerId).find(({ replicas }) => replicas.includes(leaver));
      const victims = [leaver, (moving?.leader ?? leaver) as BrokerId, staying[random.integer(0, 3)] as BrokerId];
      const victim = victims[crash] as BrokerId;
      if (cluster.left.includes(victim)) continue;
      cluster.crash(victim);
      await cluster.advance(random.integer(10, 3_000));
      startAgain(cluster, victim);
      await cluster.until('a cluster is there', () =>
        shardsAt(cluster, staying[0] as BrokerId).every(({ leader }) => leader !== null),
      );
    }
    const isForgottenByAll = () => staying.every((broker) => isForgotten(cluster, leaver, broker));
    await cluster.until('it is forgotten', isForgottenByAll, 60_000);
    await cluster.advance(5_000);
    await check(cluster, load, staying, seed);
  }
});

/** True if all shards have a leader and all their replicas, and none is moving. */
const arePlaced = (cluster: World, contact: BrokerId) => () =>
  shardsAt(cluster, contact).every(
    ({ leader, moving, replicas }) => leader !== null && !moving && replicas.length === 3,
  );

test('after a fourth broker has joined, shards move to it, and later it leads its share', async () => {
  for (const seed of [21]) {
    process.stdout.write(`seed ${seed}\n`);
    const cluster = await joinable(seed);
    const load = await underLoad(cluster, seed);
    await cluster.join(id(4), id(1));
    await cluster.until('it is ready', () => cluster.broker(id(4)).health().ready, 5_000);
    await cluster.until(
      'shards have moved',
      () => groupsAt(cluster, id(4)).length > 0 && arePlaced(cluster, id(1))(),
      60_000,
    );
    const shardCounts = [...cluster.ids, id(4)].map((broker) => groupsAt(cluster, broker).length);
    assert.ok(
      shardCounts.every((count) => count > 0 && count <= 7),
      `each has its share: ${shardCounts.join(' ')}`,
    );
    const { shards: layout } = cluster.broker(id(1)).view.ring();
    const firsts = layout.map(({ replicas }) => replicas[0]);
    for (const broker of [...cluster.ids, id(4)])
      assert.equal(firsts.filter((first) => first === broker).length, 2, 'each should lead as many as the others');
    const leaders = () => shardsAt(cluster, id(1)).map(({ leader }) => leader);
    await cluster.until('they do', () => leaders().join() === firsts.join(), 120_000);
    const terms = () => cluster.broker(id(1)).groups.map(({ status }) => status.term);
    const before = terms();
    await cluster.advance(10_000);
    assert.deepEqual(terms(), before, 'there are no more elections');
    await check(cluster, load, [...cluster.ids, id(4)], seed);
  }
});

test('when the new broker is removed again, its shards return to brokers that had deleted them', async () => {
  const seed = 41;
  process.stdout.write(`seed ${seed}\n`);
  const cluster = await joinable(seed);
  const load = await underLoad(cluster, seed);
  await cluster.join(id(4), id(2));
  const haveMoved = () => groupsAt(cluster, id(4)).length > 0 && arePlaced(cluster, id(1))();
  await cluster.until('shards have moved', haveMoved, 60_000);
  await cluster.until('they are gone elsewhere', () =>
    cluster.ids.some((broker) => groupsAt(cluster, broker).length < 8),
  );
  await leave(cluster, id(4), id(3));
  const reasons = new Set<string>();
  await cluster.until(
    'it has left',
    () => {
      for (const broker of cluster.ids)
        for (const reason of cluster.broker(broker).health().reasons) reasons.add(reason);
      return cluster.left.includes(id(4));
    },
    60_000,
  );
  assert.deepEqual(
    [...reasons].filter((reason) => reason.includes('disk')),
    [],
  );
  for (const broker of cluster.ids) {
    cluster.crash(broker);
    await cluster.advance(500);
    cluster.start(broker);
    await cluster.until('all are ready', allReady(cluster));
    assert.equal(cluster.broker(broker).shards.size, 8);
  }
  await check(cluster, load, cluster.ids, seed);
});

test('while a broker of another version would place shards differently, none moves', async () => {
  const cluster = await joinable(51);
  await cluster.join(id(4), id(1), 4);
  await cluster.until('it is ready', () => cluster.broker(id(4)).health().ready);
  await cluster.advance(5_000);
  const changes = () => cluster.broker(id(1)).groups.map(({ status }) => status.configuration.index);
  const before = changes();
  // Long enough for leaders to change.
  await cluster.advance(90_000);
  assert.deepEqual(changes(), before);
});

test('a joining broker gets its shards although it crashes again and again', async () => {
  for (const seed of [31, 32]) {
    process.stdout.write(`seed ${seed}\n`);
    const random = createRandom(seed);
    const cluster = await joinable(seed);
    const load = await underLoad(cluster, seed);
    await cluster.join(id(4), id(random.integer(1, 3)));
    for (let crash = 0; crash < 4; crash++) {
      await cluster.advance(random.integer(1, 800));
      cluster.crash(id(4));
      await cluster.advance(random.integer(10, 3_000));
      cluster.start(id(4));
    }
    await cluster.until(
      'shards have moved',
      () => groupsAt(cluster, id(4)).length > 0 && arePlaced(cluster, id(1))(),
      60_000,
    );
    await check(cluster, load, [...cluster.ids, id(4)], seed);
  }
});

test.run();
