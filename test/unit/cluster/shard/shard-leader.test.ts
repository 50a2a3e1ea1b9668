// Difficult cases for the leader of a shard: entries that fail, take long or would be too large, and simultaneous changes of a host. Raft is fake,
// and a second replica applies the same log.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { seriesLimitsOf } from '../../../../src/actors/cluster/shard/series/series-limits.ts';
import { SeriesMemory } from '../../../../src/actors/cluster/shard/series/series-memory.ts';
import { createHotWindow } from '../../../../src/actors/cluster/shard/window/hot-window.ts';
import { createWindowBudget } from '../../../../src/actors/cluster/shard/window/window-budget.ts';
import { Tick } from '../../../../src/actors/cluster/shard/tick.ts';
import { createShard } from '../../../../src/actors/cluster/shard/create-shard.ts';
import type { ShardHeartbeats } from '../../../../src/actors/cluster/shard/hosts/host-states.ts';
import type { RowProposal } from '../../../../src/actors/cluster/shard/row-proposal.ts';
import { createStampIndex } from '../../../../src/actors/cluster/shard/window/stamp-index.ts';
import { createSchemaCache, schemaOf } from '../../../../src/actors/cluster/shard/schemas.ts';
import { createSchemaTable } from '../../../../src/actors/cluster/shard/schema-table.ts';
import { decodeEntry } from '../../../../src/actors/cluster/shard/shard-entry.ts';
import type { HostState, SeriesDefinition } from '../../../../src/core/data/model/frame.ts';
import { type BrokerId, type HostId, type ShardId, shardGroup } from '../../../../src/core/base/ids.ts';
import { limits } from '../../../../src/core/base/limits.ts';
import { notDone, type Outcome } from '../../../../src/core/data/cluster/outcome.ts';
import { Channel } from '../../../../src/streams/channel.ts';
import type { HostHeartbeat } from '../../../../src/streams/envelope.ts';
import { createInspector } from '../../../../src/streams/charts/inspector.ts';
import { createVirtualClock } from '../../../../src/streams/time/virtual-clock.ts';
import { createMemoryDisk } from '../../../../scenarios/engine/world/memory-disk.ts';
import { createFakeRaft, type FakeRaft } from '../../../support/fake-raft.ts';
import { openLogOn } from '../../../support/logs.ts';
import { hostRows } from '../../../support/rows.ts';

const test = suite('shard leader');
const A = 'a' as BrokerId;
const SHARD = 0 as ShardId;
const START = 1_700_000_000_000;

function replica() {
  const clock = createVirtualClock({ startMs: START });
  let raft: FakeRaft | null = null;
  const heartbeats = new Channel<ShardHeartbeats>();
  const shard = createShard({
    id: SHARD,
    self: A,
    raft: (machine) => {
      raft = createFakeRaft(shardGroup(SHARD), [A], machine);
      return raft;
    },
    log: openLogOn(createMemoryDisk(clock), clock).log,
    clock,
    inspector: createInspector({ clock }),
    seriesMemory: new SeriesMemory(() => 0),
    seriesLimits: () => seriesLimitsOf(1_000, 0, 0),
    hasFormat: () => true,
    filedHosts: async () => [],
    filedCounters: async () => new Map(),
    budget: createWindowBudget(() => 1e9),
    keepsLog: false,
    heartbeats,
    heartbeatMs: () => 5_000,
    lostTime: () => ({ delayedMs: 0, deafMs: 0, forwarderLostAt: 0 }),
    schemas: createSchemaCache(),
    tick: new Tick(clock, 'propose'),
  });
  if (raft === null) throw new Error('a shard has a Raft member');
  const group: FakeRaft = raft;
  group.become({ role: 'leader', leader: A, serving: true });
  const outcomes: Outcome<unknown>[] = [];
  const propose = (proposal: RowProposal) => {
    shard.propose(proposal, (outcome) => outcomes.push(outcome));
    clock.advance(limits.shard.batchMs);
  };
  const hear = (hosts: HostHeartbeat[]) => heartbeats.next({ shard: SHARD, hosts, reportDuplicates() {} });
  return { clock, shard, raft: group, outcomes, propose, hear };
}

const series = (...metrics: string[]): SeriesDefinition[] =>
  metrics.map((metric) => ({ metric, labels: {}, unit: '1', kind: 'gauge' }));
const CPU = series('cpu');
const rows = (host: string, times: number[], columns: readonly SeriesDefinition[] = CPU): RowProposal => ({
  rows: [hostRows(host, columns, times, new Float64Array(times.length * columns.length).fill(7))],
  hosts: [],
});
/** Returns the timestamps in an entry. The CPU schema is registered first, because the entry may only refer to it. */
function timesOf(payload: Uint8Array | undefined): number[] {
  if (payload === undefined) return [];
  const schemas = createSchemaTable();
  schemas.noteUse(schemaOf(CPU), 1);
  return decodeEntry(1, payload, schemas, schemaOf).rows.flatMap(({ timestamps }) => timestamps);
}

test('every replica can apply an entry that was refused and then proposed again after another one', () => {
  const leader = replica();
  const follower = replica();
  leader.propose(rows('one', [START]));
  leader.propose(rows('two', [START]));
  const [first, second] = leader.raft.proposed.splice(0);
  first?.done(notDone('RESOURCE_EXHAUSTED', 'too much waits'));
  leader.raft.apply(second?.payload ?? new Uint8Array(0));
  second?.done({ outcome: 'done', value: 1 });
  leader.propose(rows('one', [START]));
  const again = leader.raft.proposed[0]?.payload ?? new Uint8Array(0);
  leader.raft.commit();
  for (const payload of [second?.payload ?? new Uint8Array(0), again]) follower.raft.apply(payload);
  for (const { shard } of [leader, follower])
    for (const host of ['one', 'two']) assert.is(shard.window.newest(host as HostId), START, host);
  assert.equal(
    leader.outcomes.map(({ outcome }) => outcome),
    ['notDone', 'done', 'done'],
  );
});

test('after a timeout the outcome of an entry is unknown, but its rows are not proposed again', () => {
  const { clock, raft, outcomes, propose, shard } = replica();
  propose(rows('one', [START]));
  clock.advance(limits.shard.proposalTimeoutMs);
  assert.equal(
    outcomes.map(({ outcome }) => outcome),
    ['unknown'],
  );
  propose(rows('one', [START, START + 1_000]));
  assert.equal(timesOf(raft.proposed[1]?.payload), [START + 1_000], 'only the row that is not in flight is proposed');
  propose(rows('one', [START]));
  assert.is(raft.proposed.length, 2);
  assert.is(outcomes.at(-1)?.outcome, 'unknown', 'a repeated request gets the known outcome at once');
  raft.commit();
  raft.commit();
  propose(rows('one', [START, START + 1_000]));
  assert.is(outcomes.at(-1)?.outcome, 'done');
  assert.is(shard.counters.rowsApplied, 2);
});

test('a new term settles pending entries: rows that are not in the log are proposed again', () => {
  const { clock, raft, propose } = replica();
  propose(rows('one', [START]));
  raft.become({ role: 'follower', serving: false });
  raft.become({ role: 'leader', term: 2, serving: true });
  raft.proposed.splice(0);
  propose(rows('one', [START]));
  clock.advance(1);
  assert.equal(timesOf(raft.proposed[0]?.payload), [START]);
});

test('no entry exceeds the limit of Raft, however many rows, schemas and hosts wait', () => {
  const { clock, raft, shard, outcomes } = replica();
  const wide = (host: number) =>
    series(...Array.from({ length: 200 }, (_, at) => `metric.of.some.length.${host}.${at}`));
  const hosts = 300;
  for (let host = 0; host < hosts; host++) {
    shard.propose(
      {
        ...rows(`host-${host}`, [START], wide(host)),
        hosts: [{ host: `host-${host}` as HostId, labels: { x: 'y'.repeat(900) } }],
      },
      (outcome) => outcomes.push(outcome),
    );
  }
  let largest = 0;
  for (let turn = 0; turn < 1_000 && outcomes.length < hosts; turn++) {
    clock.advance(limits.shard.batchMs);
    for (const { payload } of raft.proposed) largest = Math.max(largest, payload.length);
    while (raft.proposed.length > 0) raft.commit();
  }
  assert.is(shard.hosts.size, hosts);
  assert.ok(outcomes.every(({ outcome }) => outcome === 'done'));
  assert.ok(largest <= limits.raft.entryBytesMax, `${largest} bytes`);
});

test('simultaneous changes of labels and state do not undo each other', () => {
  const { clock, raft, shard, propose, hear } = replica();
  const host = 'one' as HostId;
  const beat = { host, agent: 'x', address: 'y', ageMs: 0, intervalMs: 5_000, clockSkewMs: 3, rowsEveryMs: 60_000 };
  // The heartbeat and the labels of a new host arrive before either is committed, in both orders.
  hear([beat]);
  clock.advance(limits.shard.batchMs);
  propose({ rows: [], hosts: [{ host, labels: { rack: '1' } }] });
  while (raft.proposed.length > 0) raft.commit();
  assert.is(shard.hosts.get(host)?.state, 'online');
  assert.equal(shard.hosts.get(host)?.labels, { rack: '1' });

  clock.advance(limits.shard.lastSeenEveryMs);
  while (raft.proposed.length > 0) raft.commit();
  assert.is(shard.hosts.get(host)?.state, 'offline');
  propose({ rows: [], hosts: [{ host, labels: { rack: '2' } }] });
  hear([beat]);
  clock.advance(limits.shard.batchMs);
  while (raft.proposed.length > 0) raft.commit();
  assert.is(shard.hosts.get(host)?.state, 'online');
  assert.equal(shard.hosts.get(host)?.labels, { rack: '2' });
  assert.is(shard.hosts.get(host)?.clockSkewMs, 3);
});

test('a change of state that was not committed is proposed again', () => {
  const { clock, raft, shard, hear } = replica();
  const host = 'one' as HostId;
  hear([{ host, agent: 'x', address: 'y', ageMs: 0, intervalMs: 5_000, clockSkewMs: 0, rowsEveryMs: 60_000 }]);
  clock.advance(limits.shard.batchMs);
  raft.proposed.shift()?.done(notDone('RESOURCE_EXHAUSTED', 'the disk is full'));
  assert.is(shard.hosts.get(host), undefined);
  for (let beats = 0; beats < limits.shard.lastSeenEveryMs / 1_000; beats++) {
    hear([{ host, agent: 'x', address: 'y', ageMs: 0, intervalMs: 5_000, clockSkewMs: 0, rowsEveryMs: 60_000 }]);
    clock.advance(1_000);
  }
  while (raft.proposed.length > 0) raft.commit();
  assert.is(shard.hosts.get(host)?.state, 'online');
});

test('an entry marks whether the state of a host has changed', () => {
  const { clock, raft, shard, hear } = replica();
  const host = 'one' as HostId;
  const records: { state: HostState; news: boolean }[] = [];
  shard.applied.subscribe(({ hosts }) => {
    for (const { state, stateKept } of hosts) records.push({ state, news: stateKept !== true });
  });
  for (let second = 0; second <= 2 * (limits.shard.lastSeenEveryMs / 1_000); second++) {
    hear([{ host, agent: 'x', address: 'y', ageMs: 0, intervalMs: 5_000, clockSkewMs: 0, rowsEveryMs: 60_000 }]);
    clock.advance(1_000);
    while (raft.proposed.length > 0) raft.commit();
  }
  assert.equal(records, [
    { state: 'online', news: true },
    { state: 'online', news: false },
    { state: 'online', news: false },
  ]);
});

test('an entry includes a schema that no recent entry used, so every replica can read it', () => {
  const leader = replica();
  const { recentEntries } = limits.schemas;
  const follower = replica();
  const bytes: number[] = [];
  const commit = (time: number, columns: readonly SeriesDefinition[]) => {
    leader.propose(rows('one', [START + time], columns));
    const payload = leader.raft.proposed[0]?.payload ?? new Uint8Array(0);
    bytes.push(payload.length);
    leader.raft.commit();
    follower.raft.apply(payload);
  };
  const wide = series('a.metric.with.a.long.name', 'another.metric.with.a.long.name');
  commit(1, wide);
  commit(2, wide);
  for (let entry = 0; entry < 3 * recentEntries; entry++) commit(3 + entry, CPU);
  commit(1e6, wide);
  commit(1e6 + 1, wide);
  const [first, second] = bytes;
  assert.ok((second ?? 0) < (first ?? 0), 'known');
  assert.ok((bytes.at(-2) ?? 0) > (second ?? 0), 'told again');
  assert.is(bytes.at(-1), second, 'known again');
  assert.is(follower.shard.window.newest('one' as HostId), START + 1e6 + 1);
});

test('the number of time marks is limited, and a search by time never skips an entry', () => {
  const stamps = createStampIndex(1, 64);
  for (let index = 1; index <= 10_000; index++) stamps.note(index, index * 10);
  for (const target of [1, 5_000, 9_000, 9_900, 9_990, 10_000]) {
    const found = stamps.atOrBefore(target * 10);
    assert.ok(found <= target, `${found} for ${target}`);
  }
  for (const target of [500, 5_000, 9_999]) {
    const found = stamps.atOrBefore(target * 10);
    assert.ok(target - found <= 2 * (10_000 / 32), `${found} is close to ${target}`);
  }
});

test('however long a shard has existed, the entries of its log are found by time', () => {
  const stamps = createStampIndex(1, 64);
  const logLength = 40;
  for (let index = 1; index <= 10_000; index++) {
    stamps.note(index, index * 10);
    if (index % 8 === 0) stamps.forgetBefore(index - logLength);
  }
  for (let target = 10_000 - logLength; target <= 10_000; target++) {
    const found = stamps.atOrBefore(target * 10);
    assert.ok(found <= target && found >= target - 1, `${found} for ${target}`);
  }
});

test('a host that sends two frames a second does not need a memory chunk for each', () => {
  const window = createHotWindow(createWindowBudget(() => 1e9));
  const [first, second] = [schemaOf(series('a', 'b')), schemaOf(series('c', 'd'))];
  for (let time = 0; time < 100; time++)
    for (const schema of time % 2 === 0 ? [first, second] : [second, first])
      window.add(hostRows('h', schema, [time], [time, time]));
  assert.ok(window.bytes < 4 * 128 * 3 * 8 + 1, `${window.bytes} bytes for 200 rows of two values`);
});

test.run();
