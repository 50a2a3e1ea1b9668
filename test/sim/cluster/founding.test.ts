// level: slow
// Founding a cluster: brokers that do not belong together are refused with a reason, and lost disks never lead to a second cluster.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';

const test = suite('founding');
const ready = (cluster: ReturnType<typeof createWorld>, ids: readonly BrokerId[]) => () =>
  ids.every((id) => cluster.isRunning(id) && cluster.broker(id).health().ready);

test('a broker with different settings is refused and fails with the reason; the others work', async () => {
  const cluster = createWorld({ brokers: 3, shards: 4, replicas: 3, seed: 1 });
  const [one, two, three] = cluster.ids as [BrokerId, BrokerId, BrokerId];
  cluster.start(one);
  cluster.start(two);
  cluster.start(three, { shards: 8 });
  await cluster.until('it fails', () => cluster.failures.length > 0);
  assert.match(cluster.failures[0]?.message ?? '', /different --peers, --shards or --replicas/);
  await cluster.until('the other two are ready', ready(cluster, [one, two]));
  assert.is(cluster.failures.length, 1, 'only this broker fails');
});

test('the founders wait for each other before they found the cluster; after a timeout they go on without the others, with a warning', async () => {
  const cluster = createWorld({ brokers: 3, shards: 2, replicas: 3, seed: 5 });
  const [one, two, three] = cluster.ids as [BrokerId, BrokerId, BrokerId];
  cluster.start(one);
  cluster.start(two);
  await cluster.advance(9_000);
  assert.is(cluster.broker(one).view.status().clusterId, null);
  assert.ok(cluster.broker(one).health().reasons.includes('waiting for the other founders'));
  const { brokers } = cluster.broker(one).view.status();
  assert.equal(
    brokers.flatMap(({ storageUncertain }) => storageUncertain),
    [],
    'no disk was lost',
  );
  cluster.start(three);
  await cluster.until('all are ready', ready(cluster, cluster.ids), 2_000);
  assert.not(cluster.warnings.some((warning) => /founded a new cluster without/.test(warning)));

  const other = createWorld({ brokers: 3, shards: 2, replicas: 3, seed: 6 });
  other.start(one);
  other.start(two);
  await other.until('the two are ready', ready(other, [one, two]), 12_000);
  assert.ok(other.warnings.some((warning) => /broker-1: founded a new cluster without broker-3/.test(warning)));
  other.start(three);
  await other.until('the third one is taken in', ready(other, other.ids), 5_000);
});

test('a founder can be restarted at any time during the founding', async () => {
  const cluster = createWorld({ brokers: 3, shards: 2, replicas: 3, seed: 7 });
  const [one, two] = cluster.ids as [BrokerId, BrokerId];
  for (const id of cluster.ids) cluster.start(id);
  for (const afterMs of [1, 2, 3, 5, 8, 40]) {
    await cluster.advance(afterMs);
    for (const id of [one, two]) {
      cluster.crash(id);
      cluster.start(id);
    }
  }
  await cluster.until('all are ready', ready(cluster, cluster.ids), 15_000);
});

test('founders that lost their disks rejoin the cluster and do not found a second one', async () => {
  for (const [brokers, seed] of [
    [1, 31],
    [1, 32],
    [2, 33],
    [2, 34],
  ] as const) {
    const cluster = createWorld({ brokers, joiners: 5 - brokers, shards: 1, replicas: 5, seed });
    for (const id of cluster.ids) cluster.start(id);
    await cluster.until('the founders are ready', ready(cluster, cluster.ids));
    const all = [1, 2, 3, 4, 5].map((n) => `broker-${n}` as BrokerId);
    const joiners = all.slice(brokers);
    for (const id of joiners) await cluster.join(id, cluster.ids[0] as BrokerId);
    const status = (id: BrokerId) => cluster.broker(id).view.status();
    const before = status(all[0] as BrokerId).clusterId;
    await cluster.until('all are members, and ready', ready(cluster, all));
    await cluster.until('all vote', () =>
      cluster.broker(all[4] as BrokerId).groups.every((group) => group.members.length === 5),
    );
    for (const id of cluster.ids) cluster.crash(id);
    // Long enough for the other brokers to reach the maximum backoff.
    await cluster.advance(20_000);
    for (const id of cluster.ids) cluster.start(id, { fresh: true });
    // Members that consider their log intact although no leader has told them so.
    const trustingMembers = () =>
      cluster.ids
        .flatMap((id) => cluster.broker(id).groups)
        .filter(({ status: { role, term } }) => role !== 'storageUncertain' && term === 0);
    await cluster.until('they are taken in again', () => {
      assert.is(trustingMembers().length, 0, `seed ${seed}`);
      return ready(cluster, all)();
    });
    assert.ok(before !== null);
    for (const id of all) assert.is(status(id).clusterId, before, `${id}, seed ${seed}`);
    assert.equal(cluster.failures, []);
  }
});

test('if two of three brokers lose their disks, all groups stop, and every broker says why', async () => {
  const cluster = createWorld({ brokers: 3, shards: 2, replicas: 3, seed: 21 });
  for (const id of cluster.ids) cluster.start(id);
  await cluster.until('all are ready', ready(cluster, cluster.ids));
  const [, two, three] = cluster.ids as [BrokerId, BrokerId, BrokerId];
  const saved = cluster.disk(two);
  for (const id of [two, three]) cluster.crash(id);
  for (const id of [two, three]) cluster.start(id, { fresh: true });
  await cluster.advance(30_000);
  const why =
    /control, shard-0, shard-1 are stopped: broker-2 and broker-3 lost their disks. Restore one of their data directories/;
  for (const id of cluster.ids) {
    assert.ok(
      cluster
        .broker(id)
        .health()
        .reasons.some((reason) => why.test(reason)),
      `${cluster.broker(id).health().reasons}`,
    );
    assert.is(cluster.broker(id).groups.filter(({ status }) => status.serving).length, 0);
  }
  assert.ok(cluster.warnings.some((warning) => why.test(warning)));
  assert.is(cluster.failures.length, 0);

  cluster.crash(two);
  cluster.start(two, { disk: saved });
  await cluster.until('with one directory restored everything works again', ready(cluster, cluster.ids));
});

test.run();
