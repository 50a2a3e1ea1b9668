// level: full
// Configuration changes and leadership transfers in a cluster of complete brokers on a virtual clock, also while leaders die.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import type { ConfigAnswer } from '../../../src/actors/base/api/admin-service.ts';
import { VedetteError } from '../../../src/core/base/errors.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { World } from '../../../scenarios/engine/world/world.ts';
import { outcomeOf } from '../../support/settled.ts';

const id = (number: number) => `broker-${number}` as BrokerId;

async function started(seed: number): Promise<World> {
  const cluster = createWorld({ brokers: 3, shards: 2, replicas: 3, seed });
  for (const broker of cluster.ids) cluster.start(broker);
  await cluster.until('all are ready', () => cluster.ids.every((broker) => cluster.broker(broker).health().ready));
  return cluster;
}

/** Advances virtual time until the promise is settled. */
async function succeeds<T>(cluster: World, call: Promise<T>): Promise<T> {
  const answer = await outcomeOf(cluster, call);
  if (answer instanceof VedetteError) throw answer;
  return answer;
}

const leaderOf = (cluster: World): BrokerId => {
  const running = cluster.ids.find((broker) => cluster.isRunning(broker));
  const leader = running === undefined ? null : cluster.broker(running).view.status().leader;
  assert.ok(leader !== null);
  return leader as BrokerId;
};
const follower = (cluster: World): BrokerId => {
  const found = cluster.ids.find((broker) => cluster.isRunning(broker) && broker !== leaderOf(cluster));
  assert.ok(found !== undefined);
  return found;
};

test('a new configuration can be read at every broker at once; of concurrent changes one wins', async () => {
  const cluster = await started(1);
  const admin = (broker: BrokerId) => cluster.broker(broker).admin;
  const first = await succeeds(cluster, admin(follower(cluster)).config());
  assert.equal(first.version, 0);
  const race = await Promise.all(
    [1, 2, 3].map((n) => outcomeOf(cluster, admin(id(n)).setConfig(0, { 'agents.heartbeatMs': 1_000 * n }))),
  );
  const won = race.filter((answer): answer is ConfigAnswer => !(answer instanceof VedetteError));
  assert.deepEqual(
    race.flatMap((answer) => (answer instanceof VedetteError ? [[answer.code, answer.field]] : [])),
    [
      ['ABORTED', 'version'],
      ['ABORTED', 'version'],
    ],
  );
  for (const broker of cluster.ids) assert.deepEqual(await succeeds(cluster, admin(broker).config()), won[0]);
});

test('if the leader dies during a change, the change is applied once and reported as done', async () => {
  for (const afterMs of [0, 1, 2, 3, 5, 8, 12]) {
    const cluster = await started(afterMs + 10);
    const contact = follower(cluster);
    const leader = leaderOf(cluster);
    const answer = outcomeOf(cluster, cluster.broker(contact).admin.setConfig(0, { 'agents.heartbeatMs': 3_000 }));
    cluster.clock.after(afterMs, () => cluster.crash(leader));
    const outcome = await answer;
    assert.ok(
      !(outcome instanceof VedetteError),
      `${afterMs} ms: ${outcome instanceof VedetteError ? outcome.message : 'done'}`,
    );
    assert.equal((await succeeds(cluster, cluster.broker(contact).admin.config())).version, 1, `${afterMs} ms`);
  }
});

test('without a quorum the configuration cannot be read, and a change ends with an unknown outcome', async () => {
  const cluster = await started(3);
  const alone = leaderOf(cluster);
  for (const broker of cluster.ids) if (broker !== alone) cluster.crash(broker);
  const { admin } = cluster.broker(alone);
  const change = await outcomeOf(cluster, admin.setConfig(0, { 'agents.heartbeatMs': 3_000 }));
  assert.ok(change instanceof VedetteError && ['DEADLINE_EXCEEDED', 'UNAVAILABLE'].includes(change.code));
  const read = await outcomeOf(cluster, admin.config());
  assert.ok(read instanceof VedetteError && read.code === 'UNAVAILABLE', 'reads are refused for now');
  assert.equal(admin.status().brokers.length, 3, 'the local status is available');
});

test('a new configuration takes effect at once, also for open sessions', async () => {
  const cluster = await started(5);
  const contact = follower(cluster);
  const intervals: number[] = [];
  const wire = cluster.client(cluster.addresses[cluster.ids.indexOf(contact)] ?? '').reportMetrics();
  wire.inbox.subscribe({ next: ({ heartbeatIntervalMs }) => intervals.push(heartbeatIntervalMs), error: () => {} });
  wire.outbox.next({ hello: { hostId: 'h', agentId: 'a' } });
  await cluster.until('the session is greeted', () => intervals.length === 1);
  const config = { 'agents.heartbeatMs': 7_000, 'subscriptions.perBrokerMax': 1 };
  await succeeds(cluster, cluster.broker(id(1)).admin.setConfig(0, config));
  await succeeds(cluster, cluster.broker(contact).admin.config());
  wire.outbox.next({ heartbeat: {} });
  await cluster.until('the heartbeat is answered', () => intervals.length > 1);
  assert.deepEqual([intervals[0], intervals.at(-1)], [5_000, 7_000]);

  const refused: string[] = [];
  for (const host of ['one', 'two']) {
    const source = cluster.client(cluster.addresses[cluster.ids.indexOf(contact)] ?? '').subscribe({ hostIds: [host] });
    source.inbox.subscribe({ error: ({ message }: Error) => refused.push(message) });
  }
  await cluster.until('the second is refused', () => refused.length > 0);
  assert.deepEqual(refused, [`${contact} has 1 subscriptions; the limit is 1`]);
});

test('the error for an unknown group lists the existing ones', async () => {
  const cluster = await started(6);
  for (const wrong of ['shard-2', 'shard-01', 'shrd-1', '']) {
    const error = await outcomeOf(cluster, cluster.broker(id(1)).admin.snapshot(wrong));
    assert.ok(error instanceof VedetteError, wrong);
    assert.deepEqual([error.code, error.field], ['INVALID_ARGUMENT', 'group']);
    assert.match(error.message, /use control, or shard-0 to shard-1/);
  }
});

test('leadership can be transferred through any broker; transferring it again succeeds', async () => {
  const cluster = await started(7);
  const contact = follower(cluster);
  for (const group of ['control', 'shard-0', 'shard-1'])
    for (const to of [...cluster.ids, ...cluster.ids.slice(-1)]) {
      await succeeds(
        cluster,
        cluster
          .broker(contact)
          .admin.transfer(group, to)
          .then(() => 'done'),
      );
      const leader = () => {
        const { leader: control, shards } = cluster.broker(contact).view.status();
        return group === 'control' ? control : shards[Number(group.slice(-1))]?.leader;
      };
      await cluster.until(`${to} is seen to lead ${group}`, () => leader() === to, 1_000);
    }
});

test('the error says why a broker cannot lead: it is unknown, has no replica, or is down', async () => {
  const cluster = createWorld({ brokers: 4, shards: 2, replicas: 3, seed: 8 });
  for (const broker of cluster.ids) cluster.start(broker);
  await cluster.until('all are ready', () => cluster.ids.every((broker) => cluster.broker(broker).health().ready));
  const { admin, view } = cluster.broker(id(1));
  const nonReplica = cluster.ids.find((broker) => view.status().shards[0]?.replicas.includes(broker) !== true);
  const transferResult = async (group: string, to: string) => {
    const answer = await outcomeOf(
      cluster,
      admin.transfer(group, to).then(() => 'done'),
    );
    return answer instanceof VedetteError ? `${answer.code} ${answer.field ?? ''}: ${answer.message}` : answer;
  };
  assert.match(
    await transferResult('control', 'broker-11'),
    /^NOT_FOUND to: there is no broker "broker-11"; did you mean broker-1\?$/,
  );
  assert.match(await transferResult('control', 'x'), /there are broker-1, broker-2, broker-3, broker-4$/);
  assert.match(await transferResult('shard-2', 'broker-1'), /^INVALID_ARGUMENT group: .*shard-0 to shard-1$/);
  assert.match(
    await transferResult('shard-0', nonReplica ?? ''),
    /^FAILED_PRECONDITION : broker-\d is not a member of shard-0; its members are .*$/,
  );
  const crashed = follower(cluster);
  cluster.crash(crashed);
  assert.match(
    await transferResult('control', crashed),
    /^UNAVAILABLE : leadership of control was not transferred to .*: it did not take/,
  );
});

test('a broker that was down takes over the new configuration', async () => {
  const cluster = await started(4);
  const crashed = follower(cluster);
  cluster.crash(crashed);
  const other = cluster.ids.find((broker) => cluster.isRunning(broker)) ?? crashed;
  await succeeds(cluster, cluster.broker(other).admin.setConfig(0, { 'subscriptions.perBrokerMax': 1 }));
  cluster.start(crashed);
  await cluster.until('it is ready', () => cluster.broker(crashed).health().ready);
  const read = await succeeds(cluster, cluster.broker(crashed).admin.config());
  assert.deepEqual([read.version, read.config['subscriptions.perBrokerMax']], [1, 1]);
});

test.run();
