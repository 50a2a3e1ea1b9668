// level: slow
// watchdog: 120s
// A cluster permanently loses the majority of its brokers, and is recovered from the data of one of them.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { openRecovery, type Recovery, type RecoveryPlan } from '../../../src/actors/cluster/control/recovery.ts';
import type { Disk, DiskFile } from '../../../src/actors/base/stores/disk/disk.ts';
import { readIdentity } from '../../../src/actors/base/stores/identity.ts';
import { openLog } from '../../../src/actors/base/stores/log/create-log-store.ts';
import { crc32c } from '../../../src/core/base/crc32c.ts';
import { VedetteError } from '../../../src/core/base/errors.ts';
import type { BrokerId, ClusterId, GroupId } from '../../../src/core/base/ids.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { createRandom } from '../../../src/streams/random.ts';
import type { World } from '../../../scenarios/engine/world/world.ts';
import type { MemoryDisk } from '../../../scenarios/engine/world/memory-disk.ts';
import { answerOf, readRows, startAgent, started, startSubscriber, stopSettled } from '../../support/scenes.ts';

const test = suite('recovery');
const [ONE, TWO, THREE, FOUR] = ['broker-1', 'broker-2', 'broker-3', 'broker-4'] as [
  BrokerId,
  BrokerId,
  BrokerId,
  BrokerId,
];
const DIRECTORY = '/data';

function open(cluster: World, disk: Disk, self = ONE): Recovery {
  return openRecovery({
    disk,
    directory: DIRECTORY,
    self,
    clock: cluster.clock,
    random: createRandom('recovery'),
    crc32c,
    newClusterId: () => `recovered-${cluster.clock.monotonic()}` as ClusterId,
    warn: () => {},
  });
}

async function planOf(cluster: World, disk: Disk, self = ONE): Promise<RecoveryPlan> {
  const recovery = open(cluster, disk, self);
  try {
    return recovery.makePlan();
  } finally {
    let closed = false;
    recovery.close(() => (closed = true));
    await cluster.until('it lets go', () => closed);
  }
}

async function recover(cluster: World, disk: Disk): Promise<ClusterId> {
  const recovery = open(cluster, disk);
  let newId: ClusterId | null = null;
  recovery.carryOut(recovery.makePlan(), { losses: {} }, (error, clusterId) => {
    assert.is(error, null);
    newId = clusterId;
  });
  await cluster.until('it is carried out', () => newId !== null);
  let closed = false;
  recovery.close(() => (closed = true));
  await cluster.until('it lets go', () => closed);
  return newId ?? ('' as ClusterId);
}

const HOSTS = ['a', 'b', 'c', 'd'];

/** Records rows of all hosts, and returns how many of each were acknowledged. */
async function withRows(cluster: World, seed: number): Promise<number[]> {
  const agents = HOSTS.map((host) => startAgent(cluster, host, seed).agent);
  await cluster.advance(4_500);
  return stopSettled(cluster, agents);
}

async function rowsAt(cluster: World, broker: BrokerId): Promise<number[]> {
  const counts: number[] = [];
  for (const host of HOSTS) counts.push((await readRows(cluster, host, broker)).length);
  return counts;
}

const ready = (cluster: World, id: BrokerId) => () => cluster.isRunning(id) && cluster.broker(id).health().ready;
const clusterIdAt = (cluster: World, id: BrokerId) =>
  (cluster.broker(id).view.status() as { clusterId: string }).clusterId;

test('the recovered cluster has all rows, accepts new ones, and a new broker can join, with and without snapshots', async () => {
  for (const snapshots of [undefined, { everyBytes: 200, tailBytesMin: 0, tailBytesMax: 200, horizonMs: 0 }]) {
    const cluster = await started(11, 3, 4, snapshots);
    const before = clusterIdAt(cluster, ONE);
    const subscriber = startSubscriber(cluster, vedette.v1.Delivery.EVERY);
    const counts = await withRows(cluster, 11);
    for (const id of cluster.ids) cluster.crash(id);
    const newId = await recover(cluster, cluster.disk(ONE));
    cluster.start(ONE);
    await cluster.until('it serves alone', ready(cluster, ONE));
    assert.is(clusterIdAt(cluster, ONE), newId);
    assert.is.not(newId, before);
    assert.equal(await rowsAt(cluster, ONE), counts);
    assert.equal(
      [...cluster.broker(ONE).view.nodes()].map(({ id }) => id),
      [ONE],
    );

    const { agent } = startAgent(cluster, 'new', 12);
    await cluster.advance(8_000);
    const [recorded] = await stopSettled(cluster, [agent]);
    assert.is((await readRows(cluster, 'new', ONE)).length, recorded);
    assert.is(subscriber.rows.length, new Set(subscriber.rows).size, 'no row is shown twice');

    await cluster.join(TWO, ONE);
    await cluster.until('the fresh one is ready', ready(cluster, TWO));
    cluster.crash(ONE);
    cluster.start(ONE);
    await cluster.until('both are', () => ready(cluster, ONE)() && ready(cluster, TWO)());
    assert.equal(await rowsAt(cluster, TWO), counts);
    assert.equal(cluster.failures, []);
  }
});

test('a deleted host stays deleted through a recovery, and keeps what it has sent since', async () => {
  for (const snapshots of [undefined, { everyBytes: 200, tailBytesMin: 0, tailBytesMax: 200, horizonMs: 0 }]) {
    const cluster = await started(12, 3, 1, snapshots);
    const [, , ...others] = await withRows(cluster, 12);
    await cluster.advance(30_000);
    for (const host of ['a', 'b']) await answerOf(cluster, 'the deletion', cluster.broker(ONE).admin.forgetHost(host));
    const { agent } = startAgent(cluster, 'b', 13);
    await cluster.advance(2_500);
    const [since] = await stopSettled(cluster, [agent]);
    for (const id of cluster.ids) cluster.crash(id);
    await recover(cluster, cluster.disk(ONE));
    cluster.start(ONE);
    await cluster.until('it serves alone', ready(cluster, ONE));
    assert.equal(await rowsAt(cluster, ONE), [0, since, ...others]);
  }
});

test('if the lost brokers return, they are refused and change nothing', async () => {
  const cluster = await started(13);
  const counts = await withRows(cluster, 13);
  for (const id of cluster.ids) cluster.crash(id);
  const newId = await recover(cluster, cluster.disk(ONE));
  for (const id of [TWO, THREE]) cluster.start(id);
  await cluster.advance(5_000);
  cluster.start(ONE);
  await cluster.until('it serves', ready(cluster, ONE));
  await cluster.advance(5_000);
  assert.is(clusterIdAt(cluster, ONE), newId);
  assert.is.not(clusterIdAt(cluster, TWO), newId);
  assert.ok(ready(cluster, ONE)());
  assert.equal(await rowsAt(cluster, ONE), counts);
  assert.ok(cluster.warnings.some((warning) => /belongs to cluster/.test(warning)));
});

test('if the lost brokers return as founders with empty disks, they do not found a second cluster', async () => {
  const cluster = await started(14);
  const counts = await withRows(cluster, 14);
  for (const id of cluster.ids) cluster.crash(id);
  const newId = await recover(cluster, cluster.disk(ONE));
  cluster.start(ONE);
  for (const id of [TWO, THREE]) cluster.start(id, { fresh: true });
  await cluster.advance(40_000);
  for (const id of [TWO, THREE])
    assert.not(cluster.isRunning(id) && ready(cluster, id)(), `${id} belongs to no cluster`);
  assert.is(clusterIdAt(cluster, ONE), newId);
  assert.equal(await rowsAt(cluster, ONE), counts);
  assert.not(cluster.warnings.some((warning) => /founded a new cluster without/.test(warning)));
});

test('a recovery that is killed at any write can be run again, with the same result', async () => {
  const cluster = await started(14);
  const counts = await withRows(cluster, 14);
  for (const id of cluster.ids) cluster.crash(id);
  const whole = cluster.disk(ONE);
  let refused = 0;
  for (let writes = 0; ; writes++) {
    const disk = whole.copy();
    const wasKilled = await killedAfter(cluster, disk, writes);
    if (readIdentity(disk, DIRECTORY)?.recovering !== '') {
      assert.throws(() => cluster.start(ONE, { disk }), /is not finished: run vedette cluster recover/);
      refused++;
    }
    const begun = readIdentity(disk, DIRECTORY)?.recovering ?? '';
    const newId = (await planOf(cluster, disk)).isSoleMember
      ? readIdentity(disk, DIRECTORY)?.cluster
      : await recover(cluster, disk);
    if (begun !== '') assert.is(newId, begun);
    assert.ok((await planOf(cluster, disk)).isSoleMember);
    cluster.start(ONE, { disk });
    await cluster.until('it serves', ready(cluster, ONE));
    assert.is(clusterIdAt(cluster, ONE), newId);
    assert.equal(await rowsAt(cluster, ONE), counts, `ended after ${writes} writes`);
    cluster.crash(ONE);
    if (!wasKilled) break;
    assert.ok(writes < 100);
  }
  assert.ok(refused > 3, `only ${refused} recoveries were left unfinished`);
  assert.equal(cluster.failures, []);
});

/** Runs a recovery and kills it after `writes` changes of the disk. Returns false if it finished before. */
async function killedAfter(cluster: World, disk: MemoryDisk, writes: number): Promise<boolean> {
  let left = writes;
  let isDead = false;
  const dies = (): boolean => {
    isDead ||= left === 0;
    left--;
    return isDead;
  };
  let isOver = false;
  try {
    const recovery = open(cluster, dying(disk, dies));
    recovery.carryOut(recovery.makePlan(), { losses: {} }, () => (isOver = true));
    await cluster.until('it ends', () => isDead || isOver);
    isOver &&= !isDead;
  } catch (error) {
    assert.ok(isDead, error instanceof Error ? error.message : '');
  }
  disk.crash(writes % 3 === 0 ? 0 : 40 * writes);
  return !isOver;
}

class Killed extends Error {}

/** A disk whose changes fail once the process is dead. */
function dying(disk: MemoryDisk, dies: () => boolean): Disk {
  const throwIfDead = (): void => {
    if (dies()) throw new Killed('killed');
  };
  const wrap = (file: DiskFile): DiskFile => ({
    ...file,
    writeDurably(chunks, position, done) {
      if (dies()) return;
      file.write(chunks, position, () => {
        if (!dies()) file.sync((error) => done(error, 'sync'));
      });
    },
    writeSync(bytes, position) {
      throwIfDead();
      file.writeSync(bytes, position);
    },
    syncSync() {
      throwIfDead();
      file.syncSync();
    },
  });
  return {
    ...disk,
    open(path, mode) {
      if (mode === 'create') throwIfDead();
      return wrap(disk.open(path, mode));
    },
    rename(from, to) {
      throwIfDead();
      disk.rename(from, to);
    },
    remove(path) {
      throwIfDead();
      disk.remove(path);
    },
    syncDirectory(path) {
      throwIfDead();
      disk.syncDirectory(path);
    },
  };
}

test('showing the plan changes nothing', async () => {
  const cluster = await started(15);
  await withRows(cluster, 15);
  for (const id of cluster.ids) cluster.crash(id);
  const disk = cluster.disk(ONE);
  const before = readIdentity(disk, DIRECTORY);
  const first = await planOf(cluster, disk);
  const second = await planOf(cluster, disk);
  const shown = ({ lost, isSoleMember, groups }: RecoveryPlan) => ({
    lost,
    isDone: isSoleMember,
    groups: groups.map(({ group, index, term, before: members, risk }) => [group, index, term, members, risk]),
  });
  assert.equal(shown(second), shown(first));
  assert.equal(readIdentity(disk, DIRECTORY), before);
  assert.equal(first.lost, [TWO, THREE]);
  assert.equal(
    first.groups.map(({ group, risk }) => [group, risk]),
    ['control', 'shard-0', 'shard-1', 'shard-2', 'shard-3'].map((group) => [group, null]),
  );
});

test('the cluster gets its new id even if the control log ends before the founding entry', async () => {
  const cluster = await started(18);
  const counts = await withRows(cluster, 18);
  for (const id of cluster.ids) cluster.crash(id);
  const log = openLog({
    disk: cluster.disk(ONE),
    directory: `${DIRECTORY}/log`,
    clock: cluster.clock,
    random: createRandom('cut'),
    crc32c,
    warn: () => {},
    failed: () => {},
  });
  let cut = false;
  log.write({ group: 'control' as GroupId, truncateAfter: 1 }, () => log.close(() => (cut = true)));
  await cluster.until('it is cut', () => cut);
  const newId = await recover(cluster, cluster.disk(ONE));
  cluster.start(ONE);
  await cluster.until('it serves', ready(cluster, ONE));
  assert.is(clusterIdAt(cluster, ONE), newId);
  assert.equal(await rowsAt(cluster, ONE), counts);
  assert.equal(cluster.failures, []);
});

test('a shard with lost or damaged snapshots continues from the newest intact one, or empty; other shards keep their rows', async () => {
  const often = { everyBytes: 200, tailBytesMin: 0, tailBytesMax: 200, horizonMs: 0 };
  for (const harm of ['newest removed', 'newest damaged', 'all removed'] as const) {
    const cluster = await started(19, 3, 4, often);
    const counts = await withRows(cluster, 19);
    for (const id of cluster.ids) cluster.crash(id);
    const disk = cluster.disk(ONE);
    const named = (group: string) =>
      disk.list(`${DIRECTORY}/snapshots`).filter((name) => name.startsWith(`${group}-0`));
    const hit = [0, 1, 2, 3].map((shard) => `shard-${shard}`).find((group) => named(group).length > 1) ?? '';
    const paths = named(hit)
      .sort()
      .reverse()
      .map((name) => `${DIRECTORY}/snapshots/${name}`);
    if (harm === 'newest damaged') {
      const file = disk.open(paths[0] ?? '', 'readWrite');
      file.writeSync(new Uint8Array(8).fill(255), file.size() - 40);
      file.close();
    } else for (const path of harm === 'all removed' ? paths : paths.slice(0, 1)) disk.remove(path);
    const isLost = harm === 'all removed';
    const { groups } = await planOf(cluster, disk);
    const broken = groups.filter(({ risk }) => risk !== null).map(({ group, risk }) => `${group} ${risk}`);
    assert.equal(broken, isLost ? [`${hit} broken`] : [], harm);
    await recover(cluster, disk);
    cluster.start(ONE);
    await cluster.until(`it serves: ${harm}`, ready(cluster, ONE));
    // If the shard starts empty, its hosts are unknown.
    const rows = HOSTS.map((host) =>
      readRows(cluster, host, ONE).then(
        ({ length }) => length,
        () => 0,
      ),
    );
    const left = await Promise.all(rows);
    const fewer = left.filter((count, at) => count < (counts[at] ?? 0)).length;
    assert.ok(isLost ? fewer > 0 && fewer < HOSTS.length : fewer === 0, `${harm}: ${left} of ${counts}`);
    const { agent } = startAgent(cluster, 'new', 19);
    await cluster.advance(4_000);
    const [recorded] = await stopSettled(cluster, [agent]);
    assert.is((await readRows(cluster, 'new', ONE)).length, recorded);
    assert.equal(cluster.failures, []);
  }
});

test('shards without a replica on this broker start empty', async () => {
  const cluster = await started(16, 5, 8);
  for (const id of cluster.ids) cluster.crash(id);
  const { groups } = await planOf(cluster, cluster.disk(ONE));
  const elsewhere = groups.filter(({ risk }) => risk === 'nothing');
  assert.ok(elsewhere.length > 0 && elsewhere.length < 8);
  await recover(cluster, cluster.disk(ONE));
  cluster.start(ONE);
  await cluster.until('it serves all of them', ready(cluster, ONE));
  assert.is(cluster.broker(ONE).shards.size, 8);
  const agents = HOSTS.map((host) => startAgent(cluster, host, 16).agent);
  await cluster.advance(8_000);
  const counts = await stopSettled(cluster, agents);
  assert.equal(await rowsAt(cluster, ONE), counts);
});

test('a refused recovery says why and releases the directory', async () => {
  const cluster = await started(17);
  for (const id of cluster.ids) cluster.crash(id);
  const disk = cluster.disk(ONE);
  const refusal = async (change: (copy: MemoryDisk) => void, self = ONE): Promise<string> => {
    const copy = disk.copy();
    change(copy);
    try {
      await planOf(cluster, copy, self);
    } catch (error) {
      assert.instance(error, VedetteError);
      return (error as VedetteError).message;
    }
    return assert.unreachable() as never;
  };
  assert.match(await refusal(() => {}, FOUR), /is the data directory of broker broker-1, not broker-4/);
  assert.match(await refusal((copy) => copy.remove('/data/identity.json')), /\/data is no.* broker's/);
  assert.match(
    await refusal((copy) => copy.list('/data/log').forEach((name) => copy.remove(`/data/log/${name}`))),
    /there is no log in \/data\/log/,
  );
});

test.run();
