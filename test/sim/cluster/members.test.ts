// level: full
// Brokers are added and removed, in a cluster of complete brokers on a virtual clock.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { VedetteError } from '../../../src/core/base/errors.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { World } from '../../../scenarios/engine/world/world.ts';
import { outcomeOf } from '../../support/settled.ts';

const id = (number: number) => `broker-${number}` as BrokerId;

async function started(seed: number, brokers: number, joiners = 0): Promise<World> {
  const cluster = createWorld({ brokers, shards: 1, replicas: 3, seed, joiners });
  for (const broker of cluster.ids) cluster.start(broker);
  await cluster.until('all are ready', () => cluster.ids.every((broker) => cluster.broker(broker).health().ready));
  return cluster;
}

async function refusal(cluster: World, call: Promise<unknown>): Promise<string> {
  const answer = await outcomeOf(cluster, call);
  assert.ok(answer instanceof VedetteError, 'it must be refused');
  return `${answer.code} ${answer.field ?? ''}: ${answer.message}`;
}

const configurationAt = (cluster: World, broker: BrokerId) => {
  const control = cluster.broker(broker).groups.find((group) => group.id === 'control');
  assert.ok(control !== undefined);
  return control.status.configuration.configuration;
};

test('three of four founders vote; the one without replicas can be removed through any broker', async () => {
  const cluster = await started(1, 4);
  await cluster.until('one of them learns', () => configurationAt(cluster, id(1)).learners.length === 1);
  const idle = cluster.ids.find((broker) => cluster.broker(broker).shards.size === 0);
  assert.ok(idle !== undefined);
  const contact = cluster.ids.find((broker) => broker !== idle) ?? id(1);
  const remove = () => outcomeOf(cluster, cluster.broker(contact).admin.removeBroker(idle));
  for (const answer of await Promise.all([remove(), remove()]))
    assert.ok(!(answer instanceof VedetteError), 'repeating the request succeeds');
  const others = cluster.ids.filter((broker) => broker !== idle);
  await cluster.until('it has left', () =>
    others.every((broker) => !configurationAt(cluster, broker).learners.includes(idle)),
  );
  assert.deepEqual(configurationAt(cluster, contact).voters, others);
});

const nodeAt = (cluster: World, contact: BrokerId, about: BrokerId) => cluster.broker(contact).view.node(about);

test('a new broker is a learner and reconnects by itself; with one more both become voters; a removed one stops', async () => {
  const cluster = await started(3, 3, 2);
  await cluster.join(id(4), id(2));
  await cluster.until('it is ready', () => cluster.broker(id(4)).health().ready);
  assert.equal(cluster.broker(id(4)).view.status().clusterId, cluster.broker(id(1)).view.status().clusterId);
  await cluster.until('it is a member', () => nodeAt(cluster, id(1), id(4))?.membership === 'member');
  await cluster.until('and learns', () => nodeAt(cluster, id(1), id(4))?.role === 'learner');
  for (const broker of [...cluster.ids, id(4)]) assert.equal(cluster.broker(broker).view.nodes().length, 4);

  cluster.crash(id(4));
  await cluster.advance(2_000);
  await cluster.join(id(5), id(3));
  await cluster.advance(2_000);
  assert.deepEqual(configurationAt(cluster, id(1)).voters, cluster.ids, 'a fourth voter would not help');
  cluster.start(id(4));
  await cluster.until('all five vote', () => configurationAt(cluster, id(4)).voters.length === 5);
  await cluster.until('it knows the newcomer', () => nodeAt(cluster, id(4), id(5))?.state === 'up');

  cluster
    .broker(id(4))
    .admin.removeBroker(id(5))
    .catch(() => assert.fail('it is not refused'));
  await cluster.until('it has left', () => cluster.left.includes(id(5)));
  await cluster.until('it is forgotten', () => nodeAt(cluster, id(1), id(5)) === undefined);
  assert.equal(configurationAt(cluster, id(1)).voters.length, 3, 'three of four vote');
  assert.throws(() => cluster.start(id(5)), /broker-5, which was removed from cluster .* empty directory and --join/);
  await cluster.join(id(5), id(1));
  await cluster.until('it is back, as new', () => configurationAt(cluster, id(5)).voters.length === 5);
  assert.equal(cluster.failures.length, 0);
});

test('the control leader hands over its leadership before it leaves', async () => {
  const cluster = await started(4, 3, 1);
  await cluster.join(id(4), id(1));
  await cluster.until('it is a member', () => nodeAt(cluster, id(1), id(4))?.membership === 'member');
  const leader = cluster.broker(id(1)).view.status().leader as BrokerId;
  const contact = cluster.ids.find((broker) => broker !== leader) ?? id(1);
  cluster
    .broker(contact)
    .admin.removeBroker(leader)
    .catch(() => assert.fail('it is not refused'));
  await cluster.until('another leads, and another votes', () => {
    const { voters } = configurationAt(cluster, contact);
    return (
      cluster.broker(contact).view.status().leader !== leader && !voters.includes(leader) && voters.includes(id(4))
    );
  });
});

test('the control leader leaves a cluster that has just grown, while another broker crashes', async () => {
  for (const seed of [100, 101, 102, 103]) {
    const cluster = await started(seed, 3, 2);
    await cluster.join(id(4), id(1 + (seed % 3)));
    await cluster.join(id(5), id(1 + ((seed + 1) % 3)));
    await cluster.advance((seed % 7) * 400);
    const leaver = cluster.broker(id(1)).view.status().leader as BrokerId;
    const others = [1, 2, 3, 4, 5].map(id).filter((broker) => broker !== leaver);
    const [contact, , , victim] = others as [BrokerId, BrokerId, BrokerId, BrokerId];
    const answer = await outcomeOf(cluster, cluster.broker(contact).admin.removeBroker(leaver));
    assert.ok(!(answer instanceof VedetteError), `seed ${seed}: ${answer}`);
    await cluster.advance(300);
    cluster.crash(victim);
    await cluster.advance(1_500);
    cluster.start(victim);
    const isForgotten = () => others.every((broker) => nodeAt(cluster, broker, leaver) === undefined);
    await cluster.until('it is forgotten', isForgotten, 60_000);
    await cluster.until('and has said that it left', () => cluster.left.includes(leaver));
    await cluster.until('three of four vote', () => configurationAt(cluster, contact).voters.length === 3);
    await cluster.until('all are ready', () => others.every((broker) => cluster.broker(broker).health().ready));
    assert.deepEqual(cluster.failures, [], `seed ${seed}`);
  }
});

test('the reason is clear when a broker cannot be added or removed', async () => {
  const cluster = await started(2, 3);
  const { admin } = cluster.broker(id(2));
  const add = (name: string, grpc: string) => refusal(cluster, admin.addBroker({ id: name, grpc, http: '', zone: '' }));
  assert.match(await add('broker-4', 'mem-broker-1:1'), /^ALREADY_EXISTS grpc: .* is the address of broker-1/);
  assert.match(
    await add('broker-1', 'elsewhere:1'),
    /^ALREADY_EXISTS id: broker-1 is a member already, at mem-broker-1/,
  );
  assert.match(await add('', 'elsewhere:1'), /^INVALID_ARGUMENT id/);
  assert.match(await add('broker-4', 'nonsense'), /^INVALID_ARGUMENT grpc/);
  assert.match(
    await refusal(cluster, admin.removeBroker('broker-11')),
    /^NOT_FOUND id: there is no broker "broker-11"; did you mean broker-1\?/,
  );
  cluster.crash(id(3));
  await cluster.until('it is missed', () => cluster.broker(id(2)).view.node('broker-3')?.state !== 'up');
  assert.match(
    await refusal(cluster, admin.removeBroker('broker-1')),
    /^FAILED_PRECONDITION id: without broker-1 the cluster would have no quorum: of broker-2, broker-3, broker-3 cannot be reached/,
  );
});

/** Runs until the condition holds. Returns all that any broker has said about lost disks meanwhile. */
async function lossesUntil(cluster: World, isDone: () => boolean): Promise<string[]> {
  const said = new Set<string>();
  await cluster.until(
    'the change is over',
    () => {
      for (const broker of [1, 2, 3, 4].map(id).filter((each) => cluster.isRunning(each))) {
        const { view, health } = cluster.broker(broker);
        for (const node of view.nodes())
          if (node.storageUncertain.length > 0 || node.role === 'storageUncertain') said.add(`status: ${node.id}`);
        if (/disk/.test(health().reasons.join())) said.add(`readyz: ${broker}`);
      }
      return isDone();
    },
    120_000,
  );
  return [...said, ...cluster.warnings.filter((text) => /disk/.test(text))].sort();
}

test('a new replica has not lost its disk, and a broker with an empty directory has', async () => {
  const latency = { networkMs: 10, syncMs: 10 };
  const cluster = createWorld({ brokers: 3, shards: 4, replicas: 3, seed: 5, joiners: 1, latency });
  for (const broker of cluster.ids) cluster.start(broker);
  await cluster.until('all are ready', () => cluster.ids.every((broker) => cluster.broker(broker).health().ready));
  const isSettled = (brokers: number) => () => {
    const status = cluster.broker(id(1)).view.status();
    const holders = new Set(status.shards.flatMap(({ replicas }) => replicas));
    return holders.size === brokers && status.shards.every(({ moving }) => moving === undefined);
  };
  await cluster.join(id(4), id(1));
  assert.deepEqual(await lossesUntil(cluster, () => cluster.broker(id(4)).groups.length > 1), []);
  cluster.crash(id(4));
  cluster.start(id(4));
  assert.deepEqual(await lossesUntil(cluster, isSettled(4)), []);
  void cluster.broker(id(1)).admin.removeBroker(id(4));
  assert.deepEqual(await lossesUntil(cluster, () => cluster.left.includes(id(4))), []);

  cluster.crash(id(2));
  cluster.start(id(2), { fresh: true });
  const losses = await lossesUntil(cluster, () => cluster.broker(id(2)).health().ready);
  assert.deepEqual(losses, ['readyz: broker-2', 'status: broker-2']);
});

test.run();
