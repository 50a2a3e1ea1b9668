// Reading a shard's entries from a position, from the log and then live.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import type { Gap, ReadFrom } from '../../../../src/actors/cluster/shard/shard-reader.ts';
import { createShardReaders } from '../../../../src/actors/cluster/shard/shard-readers.ts';
import type { BrokerId } from '../../../../src/core/base/ids.ts';
import { limits } from '../../../../src/core/base/limits.ts';
import { createVirtualClock } from '../../../../src/streams/time/virtual-clock.ts';
import { createFakeReplica, FakeLog, series } from '../../../support/fake-shard.ts';
import { hostRows } from '../../../support/rows.ts';

const { skewMs } = limits.subscriptions;

/** A shard whose log gets entries with one row each. The row's time is its number. */
function shard() {
  const clock = createVirtualClock();
  const log = new FakeLog(0);
  const broker = 'broker-1' as BrokerId;
  const replica = createFakeReplica({ log, clock, members: [broker] });
  replica.setStatus({ role: 'leader', leader: broker });
  const readers = createShardReaders({ shards: new Map([[0, replica]]) }, clock);
  let rows = 0;
  return {
    clock,
    log,
    replica,
    write(stampMs = clock.now()) {
      log.append(stampMs, [hostRows('a', [series('cpu')], [++rows], [rows])]);
      replica.applyTo(log.entries.length);
    },
    read(from: ReadFrom) {
      const times: number[] = [];
      const gaps: Gap[] = [];
      const drain = (): void => {
        for (let next = reader?.peek(); next; next = reader?.peek()) {
          if (next.kind === 'gap') gaps.push(next.gap);
          else times.push(...next.entry.rows.flatMap(({ timestamps }) => timestamps));
          reader?.take();
        }
        if (reader?.isBehind === true) reader.readMore();
      };
      readers.onNewEntries(drain);
      const reader = readers.open(0, { from, ready: () => clock.defer(drain), failed: assert.fail });
      clock.defer(drain);
      clock.advance(50);
      return { times, gaps };
    },
  };
}

/** Ten entries, one each second, of which the first five have been removed. */
function compacted() {
  const fixture = shard();
  const stamps = Array.from({ length: 10 }, () => {
    fixture.clock.advance(1_000);
    fixture.write();
    return fixture.clock.now();
  });
  fixture.clock.advance(1_000);
  fixture.replica.firstReadable = 6;
  return { ...fixture, stamps };
}

test('a reader that starts now returns new entries, whatever the clock of the leader says', () => {
  const { clock, write, read } = shard();
  write();
  clock.advance(2 * skewMs);
  const { times } = read('now');
  write(clock.now() - 3_600_000);
  clock.advance(50);
  assert.deepEqual(times, [2]);
});

test('entries that a replica applies after its start are not new', () => {
  const { clock, log, replica, write, read } = shard();
  for (let n = 1; n <= 5; n++) log.append(clock.now() - 60_000, [hostRows('a', [series('cpu')], [100 + n], [n])]);
  replica.setStatus({ leader: null });
  const { times } = read('now');
  write();
  clock.advance(50);
  assert.deepEqual(times, [1]);
});

test('if the position has left the log, the missing time is a gap, and the rest follows', () => {
  const { clock, stamps, write, read } = compacted();
  const coveredMs = clock.now() - 12_000;
  const { times, gaps } = read({ after: 0, coveredMs });
  write();
  clock.advance(50);
  assert.deepEqual(times, [6, 7, 8, 9, 10, 11]);
  const reason = 'the log of shard 0 starts at entry 6; older entries were removed';
  assert.deepEqual(gaps, [{ fromMs: coveredMs, toMs: stamps[5], reason }]);
});

test('if nothing is left in the log, the gap ends now', () => {
  const { clock, replica, write, read } = compacted();
  replica.firstReadable = 11;
  const began = clock.now();
  const { times, gaps } = read({ after: 0, coveredMs: 0 });
  write();
  clock.advance(50);
  assert.deepEqual(times, [11]);
  assert.equal(gaps.length, 1);
  assert.ok((gaps[0]?.toMs ?? 0) >= began);
});

test('a reader that starts at a given time reports a gap only if entries since then were removed', () => {
  const { clock, stamps, read } = compacted();
  const now = clock.now();
  const long = read({ sinceMs: now - 9_500 });
  const short = read({ sinceMs: now - 3_500 });
  assert.deepEqual(
    [long.times, short.times],
    [
      [6, 7, 8, 9, 10],
      [8, 9, 10],
    ],
  );
  assert.deepEqual([long.gaps.map(({ fromMs, toMs }) => [fromMs, toMs]), short.gaps], [[[now - 9_500, stamps[5]]], []]);
});

test('a reader that is ahead of the replica waits, and readers at one position share a read of the log', () => {
  const { clock, replica, write, read } = shard();
  const ahead = read({ after: 3, coveredMs: 0 });
  for (let n = 0; n < 5; n++) write();
  clock.advance(50);
  assert.deepEqual(ahead.times, [4, 5]);
  replica.readMs = 5;
  const all = Array.from({ length: 20 }, () => read({ after: 0, coveredMs: 0 }));
  assert.ok(all.every(({ times }) => times.length === 5));
  assert.ok(replica.reads <= 1);
});

test.run();
