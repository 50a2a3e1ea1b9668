// level: slow
// A wrong clock destroys nothing. Complete brokers run on virtual time; a leap of both their clocks stands for hours that really pass.
// watchdog: 180s
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createCheckedClock } from '../../../src/actors/broker/checked-clock.ts';
import { createProcessFaults } from '../../../src/actors/base/faults/process-faults.ts';
import { createNodeDisk } from '../../../src/actors/base/stores/disk/node-disk.ts';
import type { BrokerId, HostId } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { DAY_MS, HOUR_MS } from '../../../src/core/base/text/units.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { World, WorldOptions } from '../../../scenarios/engine/world/world.ts';
import { hostRows } from '../../support/rows.ts';
import { allReady, answerOf, commit, listHosts, readRows, startAgent, stopSettled } from '../../support/scenes.ts';
import { storedParts } from '../../support/stored-parts.ts';

const test = suite('a wrong clock');
const [FIRST, SECOND] = ['broker-1', 'broker-2'] as BrokerId[] as [BrokerId, BrokerId];
const MONTH_MS = 30 * DAY_MS;
const START = Date.UTC(2026, 11, 17, 12, 10);
const LOAD = { metric: 'load', labels: {}, unit: '1', kind: 'gauge' } as const;
/** Long enough for every periodic job, with the intervals below. */
const A_WHILE = 1_200;

Object.assign(limits.history, { tidyMs: 500 });
Object.assign(limits.clock, { saveMs: 500 });
Object.assign(limits.shard, { forgetEvery: 4 });

async function start(options: Partial<WorldOptions> = {}, holdsFormats = false): Promise<World> {
  const brokers = options.brokers ?? 1;
  const history = { history: true, retentionMs: 7 * DAY_MS };
  const cluster = createWorld({
    brokers,
    shards: 1,
    replicas: brokers,
    seed: 1,
    startMs: START,
    ...history,
    ...options,
  });
  for (const id of cluster.ids) cluster.start(id, { holdsFormats });
  await cluster.until('all are ready', allReady(cluster));
  await cluster.advance(500);
  return cluster;
}

async function pass(cluster: World, ms: number): Promise<void> {
  for (const id of cluster.ids) cluster.clockOf(id).leap(ms);
  await cluster.advance(A_WHILE);
}

async function restart(cluster: World, id: BrokerId, change: { skewMs: number; fresh?: boolean }): Promise<void> {
  cluster.crash(id);
  cluster.start(id, change);
  await cluster.until('it is back', allReady(cluster));
  await cluster.advance(A_WHILE);
}

const write = (cluster: World, time: number) => commit(cluster, hostRows('a', [LOAD], [time], [1]));
const isStored = (cluster: World, time: number, id = FIRST) =>
  storedParts(cluster, id).some(({ fromMs, toMs }) => fromMs <= time && time <= toMs);
const leaderOf = (cluster: World) =>
  cluster.ids.find((id) => cluster.broker(id).shards.get(0)?.raft.status.serving) ?? FIRST;
const said = (cluster: World) => cluster.warnings.filter((line) => line.includes('the clock')).join('\n');

/** A cluster with one file, which has a row at `START`. It is an hour later now. */
async function withFile(options: Partial<WorldOptions> = {}): Promise<World> {
  const cluster = await start(options);
  await write(cluster, START);
  await pass(cluster, HOUR_MS);
  await write(cluster, START + HOUR_MS);
  await cluster.until('all have the file', () => cluster.ids.every((id) => storedParts(cluster, id).length > 0));
  await cluster.advance(A_WHILE);
  return cluster;
}

test('a shard whose hosts are silent writes its last hour, and then nothing more', async () => {
  const cluster = await start({ brokers: 3 });
  await write(cluster, START);
  await pass(cluster, HOUR_MS);
  await cluster.until('all have the file', () => cluster.ids.every((id) => isStored(cluster, START, id)), 5_000);
  const applied = () => cluster.broker(FIRST).shards.get(0)?.appliedIndex;
  const before = applied();
  await cluster.advance(A_WHILE);
  assert.is(applied(), before);
  assert.is(said(cluster), '');
});

test('a leader whose clock is a month ahead removes no file, and all replicas cut the same files afterwards', async () => {
  const cluster = await withFile({ brokers: 3 });
  const wrong = leaderOf(cluster);
  cluster.clockOf(wrong).jump(MONTH_MS);
  await write(cluster, START + HOUR_MS + 1);
  await cluster.advance(A_WHILE);
  assert.ok(isStored(cluster, START, wrong));
  assert.match(
    said(cluster),
    new RegExp(`^${wrong}: the clock says 2027-01-16T.*30 d later than this broker expected`),
  );

  cluster.clockOf(wrong).jump(-MONTH_MS);
  for (const hours of [1, 2]) {
    await write(cluster, START + hours * HOUR_MS + 2);
    await pass(cluster, HOUR_MS);
    await cluster.until('the hour is in a file', () => isStored(cluster, START + hours * HOUR_MS + 2), 5_000);
  }
  await cluster.advance(A_WHILE);
  const [ends, ...others] = cluster.ids.map((id) => storedParts(cluster, id).map(({ last }) => last));
  assert.equal(others, [ends, ends]);
  assert.match(said(cluster), 'the clock is trusted again');
});

test('a broker that starts with a wrong clock removes no file, for hours and across restarts', async () => {
  const cluster = await withFile();
  for (let starts = 1; starts <= 3; starts++) {
    await restart(cluster, FIRST, { skewMs: MONTH_MS + starts * 6 * HOUR_MS });
    await pass(cluster, 6 * HOUR_MS);
    assert.ok(isStored(cluster, START), `after start ${starts}`);
  }
  assert.match(said(cluster), 'Unless the broker was stopped for that long, set the clock');
});

test('a broker that was stopped for a month removes old files after it has run for a day', async () => {
  const cluster = await withFile();
  await restart(cluster, FIRST, { skewMs: MONTH_MS });
  await pass(cluster, 13 * HOUR_MS);
  await restart(cluster, FIRST, { skewMs: MONTH_MS + 20 * HOUR_MS });
  assert.ok(isStored(cluster, START));
  await pass(cluster, 12 * HOUR_MS);
  assert.equal(storedParts(cluster, FIRST), []);
});

test('a broker with an empty disk and a wrong clock goes by the time of its cluster', async () => {
  const cluster = await withFile({ brokers: 3 });
  const follower = leaderOf(cluster) === FIRST ? SECOND : FIRST;
  await restart(cluster, follower, { skewMs: MONTH_MS, fresh: true });
  await cluster.until('it has written the file', () => storedParts(cluster, follower).length > 0);
  await cluster.advance(A_WHILE);
  assert.ok(isStored(cluster, START, follower));
});

test('a new broker waits for the time of its cluster while its logs have none', () => {
  const noteFile = () => ({ read: () => null, write() {} });
  const clock = createCheckedClock({ clock: createVirtualClock({ startMs: START }), noteFile, say() {}, warn() {} });
  clock.beginWith(0);
  assert.not(clock.hasWarned());
  clock.beginWith(START - MONTH_MS);
  assert.ok(clock.hasWarned());
});

for (const skewMs of [MONTH_MS, -MONTH_MS])
  test(`a broker that starts ${skewMs / DAY_MS} days off takes the rows of agents, and Redis keeps them`, async () => {
    const cluster = await start({ redis: true });
    await cluster.advance(A_WHILE);
    await restart(cluster, FIRST, { skewMs });
    const { agent, warnings } = startAgent(cluster, 'web-1', 1);
    await cluster.advance(3_000);
    const [rows] = await stopSettled(cluster, [agent]);
    assert.equal(warnings, []);
    assert.is(cluster.broker(FIRST).storage()?.rowsWritten, rows);
    await restart(cluster, FIRST, { skewMs: 0 });
    assert.is((await readRows(cluster, 'web-1', 0)).length, rows);
  });

const alerted = (cluster: World) =>
  cluster
    .broker(FIRST)
    .alerts.list()
    .alerts.map(({ hostId }) => hostId);

for (const skewMs of [MONTH_MS, -MONTH_MS])
  test(`a broker whose clock jumps by ${skewMs / DAY_MS} days blames no host, and measures again afterwards`, async () => {
    const cluster = await start();
    const { agent } = startAgent(cluster, 'web-1', 1);
    const skewAfter = async (jumpMs: number) => {
      cluster.clockOf(FIRST).jump(jumpMs);
      await cluster.advance(limits.shard.lastSeenEveryMs + 6_000);
      return Math.round(Math.abs((await listHosts(cluster))[0]?.clockSkewMs ?? Number.NaN) / 1000);
    };
    await cluster.advance(A_WHILE);
    assert.is(await skewAfter(skewMs), 0);
    // A difference of a minute causes no doubt.
    assert.is(await skewAfter(60_000 - skewMs), 60);
    agent.stop();
  });

test('an alert and the status name the broker whose clock has jumped, until it is set', async () => {
  const cluster = await start({ brokers: 3 });
  const wrong = cluster.broker(FIRST).view.status().leader === FIRST ? SECOND : FIRST;
  cluster.clockOf(wrong).jump(MONTH_MS);
  await cluster.until('it fires', () => alerted(cluster).includes(wrong), 20_000);
  await cluster.advance(A_WHILE);
  assert.match(cluster.warnings.join(), `alert: The clock of ${wrong} may be wrong`);
  for (const id of cluster.ids) assert.equal(cluster.broker(id).view.status().doubtedClocks, [wrong]);
  cluster.clockOf(wrong).jump(-MONTH_MS);
  await cluster.until('it is over', () => !alerted(cluster).includes(wrong), 90_000);
  assert.is(cluster.broker(FIRST).view.status().doubtedClocks, undefined);
});

test('a stop of some hours is no reason for an alert', async () => {
  const cluster = await start();
  await cluster.advance(A_WHILE);
  await restart(cluster, FIRST, { skewMs: 3 * HOUR_MS });
  assert.is(cluster.broker(FIRST).view.status().doubtedClocks, undefined);
});

test('the clock of a broker that allows faults shows whole milliseconds', () => {
  const base = createVirtualClock({ startMs: START });
  const ports = {
    address: 'a',
    random: createRandom('1'),
    disk: createNodeDisk(),
    freeMemory: () => 0,
    die() {},
    say() {},
  };
  const { clock } = createProcessFaults({ ...ports, clock: base });
  base.advance(1.75);
  assert.is(clock.now(), START + 1);
});

test('silences and recording rules go on when the clock is right again', async () => {
  const cluster = await start();
  const { alerts, recordingRules } = cluster.broker(FIRST);
  await answerOf(cluster, 'a silence', alerts.putSilence('work', { hosts: ['*'], for: '1h' }, undefined));
  await answerOf(cluster, 'a rule', recordingRules.put('one', { promql: '1', every: '5s' }));
  cluster.clockOf(FIRST).jump(MONTH_MS);
  await cluster.advance(11_000);
  cluster.clockOf(FIRST).jump(-MONTH_MS);
  await cluster.advance(6_000);
  assert.is(alerts.silences().length, 1);
  assert.ok(Math.abs((recordingRules.runs.get('one')?.atMs ?? 0) - cluster.clock.now()) < 10_000);
});

test('a host that first reported while the clock was ahead has its true rows and times afterwards', async () => {
  const cluster = await start();
  cluster.clockOf(FIRST).jump(MONTH_MS);
  await commit(cluster, hostRows('web-1', [LOAD], [START + MONTH_MS], [1]));
  cluster.clockOf(FIRST).jump(-MONTH_MS);
  const { agent } = startAgent(cluster, 'web-1', 1);
  await cluster.advance(3_000);
  const [rows] = await stopSettled(cluster, [agent]);
  assert.is((await readRows(cluster, 'web-1', 0)).length, rows);
  const latest = cluster.client(cluster.addresses[0] ?? '').getMetrics({ hostId: 'web-1' });
  const [latestMs = 0] = (await answerOf(cluster, 'the latest row', latest)).frame?.timestampsMs ?? [];
  const [host] = await listHosts(cluster);
  for (const time of [latestMs, Number(host?.firstSeen?.seconds) * 1000, Number(host?.stateSince?.seconds) * 1000])
    assert.ok(Math.abs(time - START) < 60_000, new Date(time).toISOString());
});

test('a true row replaces the one that a clock gave its time before it was set back', async () => {
  const cluster = await start();
  await commit(cluster, hostRows('a', [LOAD], [START + 60_000, START + 120_000], [1, 1]));
  await commit(cluster, hostRows('a', [LOAD], [START + 30_000, START + 60_000], [2, 2]));
  const window = cluster.broker(FIRST).shards.get(0)?.window;
  const read = window?.read('a' as HostId, START, START + 60_000, () => true, 10);
  assert.equal([...(read?.columns[0]?.values ?? [])], [2, 2]);
});

test('in the format of 0.7.0, all replicas forget a deleted host at the same entry, whatever their clocks say', async () => {
  const cluster = await start({ brokers: 3 }, true);
  const leader = leaderOf(cluster);
  const states = () =>
    cluster.ids.map(
      (id) =>
        cluster
          .broker(id)
          .shards.get(0)
          ?.hosts.get('gone' as HostId)?.state,
    );
  async function writeEntries(from: number): Promise<void> {
    for (let row = 0; row < limits.shard.forgetEvery; row++) await write(cluster, from + row);
    await cluster.advance(300);
  }
  await commit(cluster, hostRows('gone', [LOAD], [START], [1]));
  cluster
    .broker(leader)
    .shards.get(0)
    ?.forget('gone' as HostId, () => {});
  const follower = leader === FIRST ? SECOND : FIRST;
  cluster.clockOf(follower).jump(MONTH_MS);
  await writeEntries(START);
  assert.equal(states(), ['retired', 'retired', 'retired']);

  cluster.clockOf(follower).jump(-MONTH_MS);
  await pass(cluster, DAY_MS + HOUR_MS);
  cluster.clockOf(leaderOf(cluster) === FIRST ? SECOND : FIRST).jump(-MONTH_MS);
  await writeEntries(START + DAY_MS);
  assert.equal(states(), [undefined, undefined, undefined]);
});

test.run();
