// Damage that cannot come from an interrupted write. Groups that may have lost entries become uncertain until a write says otherwise, other
// groups are not affected, and damaged files are kept.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { LogStore } from '../../../src/actors/base/stores/log/log-store.ts';
import type { BrokerId, GroupId } from '../../../src/core/base/ids.ts';
import { createVirtualClock, type VirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { entryOf, openLogOn, put, recoveredEntries, segmentPath, settle } from '../../support/logs.ts';
import { createMemoryDisk, type MemoryDisk } from '../../../scenarios/engine/world/memory-disk.ts';

const test = suite('log quarantine');
const HEADER = 36;
const flip = (byte: number): number => byte ^ 0x40;

interface Scene {
  readonly clock: VirtualClock;
  readonly disk: MemoryDisk;
  readonly log: LogStore;
  /** The offset of the next batch in the last segment. */
  end(): number;
}

function scene(segmentBytes = 1 << 20): Scene {
  const clock = createVirtualClock();
  const disk = createMemoryDisk(clock);
  // Many spare segments, so that nothing is copied and the damage stays where it is.
  const { log } = openLogOn(disk, clock, { segmentBytes, spareSegments: 100 });
  const last = () => disk.list('/log').filter((name) => name.endsWith('.log')).length;
  return { clock, disk, log, end: () => disk.size(segmentPath(last())) };
}

/** A group as 'intact FIRST…LAST' or 'uncertain FIRST…LAST'. */
function describe(log: LogStore, group: GroupId): string {
  const { intact, firstIndex, lastIndex } = log.recovered(group);
  return `${intact ? 'intact' : 'uncertain'} ${firstIndex}…${lastIndex}`;
}

/** Opens the log twice, and checks that the groups are the same both times. @returns the second log. */
function reopened({ disk, clock }: Pick<Scene, 'disk' | 'clock'>, groups: readonly GroupId[]) {
  const first = openLogOn(disk, clock);
  const found = groups.map((group) => describe(first.log, group));
  const second = openLogOn(disk, clock);
  assert.equal(
    groups.map((group) => describe(second.log, group)),
    found,
  );
  return { found, log: second.log, warnings: first.warnings, again: second.warnings };
}

/** Writes to both groups, then only to the control group, then to both again. @returns the start and end of the middle batch. */
function threeBatches({ log, clock, end }: Scene): readonly [number, number] {
  put(log, clock, { group: 'control', hard: { term: 1, votedFor: null }, entries: [entryOf(1, 'one')] });
  put(log, clock, { group: 'shard-0', entries: [entryOf(1, 'one')] });
  const begin = end();
  put(log, clock, { group: 'control', entries: [entryOf(2, 'two')] });
  const batchEnd = end();
  log.write({ group: 'shard-0', entries: [entryOf(2, 'two')] }, () => {});
  put(log, clock, {
    group: 'control',
    hard: { term: 7, votedFor: 'b-2' as BrokerId },
    entries: [entryOf(3, 'three')],
  });
  return [begin, batchEnd];
}

test('a damaged batch in the middle: the group in it is uncertain, keeps its first entries and has the newest hard state; the other one is intact', () => {
  const original = scene();
  const [begin, batchEnd] = threeBatches(original);
  for (let at = begin; at < batchEnd; at++) {
    const disk = original.disk.copy();
    disk.damage(segmentPath(1), at, flip);
    const { clock } = original;
    const { found, log, warnings } = reopened({ disk, clock }, ['control', 'shard-0']);
    assert.equal(found, ['uncertain 1…1', 'intact 1…2'], `byte ${at}`);
    assert.equal(log.recovered('control').hard, { term: 7, votedFor: 'b-2' });
    assert.equal(recoveredEntries(log, clock, 'control'), ['1/1:one']);
    assert.equal(recoveredEntries(log, clock, 'shard-0'), ['1/1:one', '2/1:two']);
    assert.ok(warnings.some((line) => line.includes(`${segmentPath(1)} is damaged at byte ${begin}`)));
    assert.ok(warnings.some((line) => /records of .*control.* may be lost/.test(line)));
  }
});

test('groups without records after the damage are uncertain, also those that were never seen', () => {
  const { clock, disk, log, end } = scene();
  put(log, clock, { group: 'shard-1', entries: [entryOf(1, 'quiet')] });
  const begin = end();
  put(log, clock, { group: 'control', entries: [entryOf(1, 'one')] });
  put(log, clock, { group: 'control', entries: [entryOf(2, 'two')] });
  disk.damage(segmentPath(1), begin + 2, flip);
  const { found } = reopened({ disk, clock }, ['control', 'shard-1', 'shard-9']);
  assert.equal(found, ['uncertain 1…0', 'uncertain 1…1', 'uncertain 1…0']);
});

test('a damaged payload affects only its own group, not others in the same batch', () => {
  const { clock, disk, log, end } = scene();
  log.write({ group: 'control', entries: [entryOf(1, 'of the control group')] }, () => {});
  put(log, clock, { group: 'shard-0', entries: [entryOf(1, 'a'), entryOf(2, 'of the shard')] });
  disk.damage(segmentPath(1), end() - 1, flip);
  const { found, log: again } = reopened({ disk, clock }, ['control', 'shard-0', 'shard-9']);
  assert.equal(found, ['intact 1…1', 'uncertain 1…1', 'intact 1…0']);
  assert.equal(recoveredEntries(again, clock, 'shard-0'), ['1/1:a']);
});

test('a damaged payload does no harm if its entry was truncated later', () => {
  const { clock, disk, log, end } = scene();
  put(log, clock, { group: 'shard-0', entries: [entryOf(1, 'to be truncated')] });
  const at = end() - 1;
  put(log, clock, { group: 'shard-0', truncateAfter: 0, entries: [entryOf(1, 'instead', 2)] });
  disk.damage(segmentPath(1), at, flip);
  const { found, log: again, again: warnings } = reopened({ disk, clock }, ['shard-0']);
  assert.equal(found, ['intact 1…1']);
  assert.equal(recoveredEntries(again, clock, 'shard-0'), ['1/2:instead']);
  assert.is(warnings.length, 1, 'every start warns of the damage');
});

/** Several segments. The control group has entries in each, the shard only in the first and the last one. */
function severalSegments(): Scene & { readonly count: number } {
  const made = scene(300);
  const { log, clock, disk } = made;
  put(log, clock, { group: 'shard-0', entries: [entryOf(1, 'one')] });
  for (let at = 1; at <= 8; at++) put(log, clock, { group: 'control', entries: [entryOf(at, 'x'.repeat(150))] });
  put(log, clock, { group: 'shard-0', entries: [entryOf(2, 'two')] });
  return { ...made, count: disk.list('/log').filter((name) => name.endsWith('.log')).length };
}

test('after damage in an earlier segment, the next segment has the state of every group, also of quiet ones', () => {
  const { clock, disk, count } = severalSegments();
  assert.ok(count >= 4, `${count} segments`);
  disk.damage(segmentPath(2), HEADER + 4, flip);
  const { found } = reopened({ disk, clock }, ['control', 'shard-0', 'shard-9']);
  assert.match(found[0] ?? '', /^uncertain 1…[12]$/);
  assert.equal(found.slice(1), ['intact 1…2', 'intact 1…0']);
});

test('if the state of all groups is damaged, groups without records in that batch stay intact, and the log cannot begin there', () => {
  const { clock, disk, log } = scene(2_000);
  put(log, clock, { group: 'shard-1', entries: [entryOf(1, 'first')] });
  put(log, clock, { group: 'control', entries: [entryOf(1, 'x'.repeat(2_000))] });
  put(log, clock, { group: 'control', truncateAfter: 0, entries: [entryOf(1, 'short', 2)] });
  put(log, clock, { group: 'shard-0', entries: [entryOf(1, 'here')] });
  put(log, clock, { group: 'control', entries: [entryOf(2, 'x'.repeat(2_000), 2)] });
  put(log, clock, { group: 'control', hard: { term: 3, votedFor: null } });
  disk.damage(segmentPath(2), HEADER + 1, flip);
  const { found } = reopened({ disk, clock }, ['control', 'shard-0', 'shard-9']);
  assert.equal(found, ['uncertain 1…0', 'intact 1…1', 'intact 1…0']);
  const opened = openLogOn(disk, clock).log;
  put(opened, clock, { group: 'control', compactTo: { index: 2, term: 2 }, intact: true });
  put(opened, clock, { group: 'shard-1', compactTo: { index: 1, term: 1 } });
  assert.ok(disk.exists(segmentPath(1)), 'without it, the entries of shard-0 in the second segment would be lost');
  assert.is(describe(openLogOn(disk, clock).log, 'shard-0'), 'intact 1…1');
  put(opened, clock, { group: 'shard-0', compactTo: { index: 1, term: 1 } });
  assert.equal(
    disk.list('/log').filter((name) => name <= '00000003'),
    ['00000002.log.damaged'],
  );
});

test('after a damaged segment header all batches are still read, whichever byte is damaged', () => {
  const original = severalSegments();
  for (const segment of [1, 2, original.count]) {
    for (let at = 0; at < HEADER; at++) {
      const disk = original.disk.copy();
      disk.damage(segmentPath(segment), at, flip);
      const { found, warnings } = reopened({ disk, clock: original.clock }, ['control', 'shard-0']);
      assert.equal(found, ['intact 1…8', 'intact 1…2'], `segment ${segment}, byte ${at}`);
      assert.match(warnings[0] ?? '', /its header cannot be read/);
    }
  }
});

test('if a segment is missing or too short, the groups with entries in it are uncertain', () => {
  const original = severalSegments();
  const missing = original.disk.copy();
  missing.remove(segmentPath(2));
  const gap = reopened({ disk: missing, clock: original.clock }, ['control', 'shard-0', 'shard-9']);
  assert.match(gap.found[0] ?? '', /^uncertain 1…[12]$/);
  assert.equal(gap.found.slice(1), ['intact 1…2', 'intact 1…0']);
  assert.match(gap.warnings[0] ?? '', /log segments between .*00000001\.log and .*00000003\.log are missing/);
  for (const length of [0, 10, HEADER, HEADER + 40]) {
    const short = original.disk.copy();
    short.open(segmentPath(2), 'readWrite').truncateSync(length);
    const { found } = reopened({ disk: short, clock: original.clock }, ['control', 'shard-0', 'shard-9']);
    assert.match(found[0] ?? '', /^uncertain 1…[12]$/, `cut at ${length}`);
    assert.equal(found.slice(1), ['intact 1…2', 'intact 1…0']);
  }
});

test('wherever the log loses its end, all groups are uncertain, and keep what comes before', () => {
  const original = scene();
  threeBatches(original);
  const size = original.end();
  for (let kept = 0; kept < size; kept += kept < 50 ? 1 : 7) {
    for (const zeros of [0, size - kept]) {
      const disk = original.disk.copy();
      const file = disk.open(segmentPath(1), 'readWrite');
      file.truncateSync(kept);
      file.writeSync(new Uint8Array(zeros), kept);
      // Part of a header, followed by zeros, is taken for another program's file.
      if (zeros > 0 && kept > 0 && kept < 8) continue;
      const { found, warnings } = reopened({ disk, clock: original.clock }, ['control', 'shard-0', 'shard-9']);
      // Zeros in the payloads of the last batch are damage that concerns only their groups.
      if (zeros > 0 && zeros <= 'twothree'.length) assert.is(found[0], 'uncertain 1…2');
      else assert.match(found.join(), /^uncertain 1…[0-3],uncertain 1…[0-2],uncertain 1…0$/, `${kept}, ${zeros} zeros`);
      assert.match(warnings.join('\n'), /has lost its end|is damaged/);
    }
  }
});

test('if the last segment is gone, all groups are uncertain, also on a disk that is too full to record it', () => {
  const { disk, clock, count } = severalSegments();
  disk.remove(segmentPath(count));
  const full = {
    ...disk,
    open(path: string, mode: Parameters<MemoryDisk['open']>[1]) {
      if (mode === 'create') throw Object.assign(new Error('no inodes'), { code: 'ENOSPC' });
      return disk.open(path, mode);
    },
  };
  const { log } = openLogOn(full, clock);
  assert.is(describe(log, 'shard-0'), 'uncertain 1…1');
  put(log, clock, { group: 'control', intact: true });
  const { found } = reopened({ disk, clock }, ['control', 'shard-0']);
  assert.match(found.join(), /^intact 1…\d,uncertain 1…1$/);
});

test('a repaired log stays intact if a loss of power brings back the mark from before it lost its end', () => {
  const { disk, clock, count } = severalSegments();
  for (const writes of [5, 1]) {
    disk.open('/log/end', 'readWrite').syncSync();
    disk.remove(segmentPath(count));
    const { log } = openLogOn(disk, clock);
    for (let write = 0; write < writes; write++) put(log, clock, { group: 'control', intact: true });
  }
  disk.crash();
  assert.ok(openLogOn(disk, clock).log.recovered('control').intact);
});

test('after damage at the end of the log all groups are uncertain', () => {
  const { clock, disk, log, end } = scene();
  put(log, clock, { group: 'shard-0', entries: [entryOf(1, 'one')] });
  const begin = end();
  put(log, clock, { group: 'control', entries: [entryOf(1, 'acknowledged')] });
  disk.damage(segmentPath(1), begin + 5, flip);
  const { found, log: again } = reopened({ disk, clock }, ['control', 'shard-0', 'shard-9']);
  assert.equal(found, ['uncertain 1…0', 'uncertain 1…1', 'uncertain 1…0']);
  // The damaged batch becomes readable again, and must not count as a later one.
  disk.damage(segmentPath(1), begin + 5, flip);
  assert.is(describe(again, 'control'), 'uncertain 1…0');
  assert.is(describe(openLogOn(disk, clock).log, 'control'), 'uncertain 1…0');
});

test('an uncertain group can be written, and stays uncertain across restarts until a write says that it is intact', () => {
  const original = scene();
  const [begin] = threeBatches(original);
  const { clock, disk } = original;
  disk.damage(segmentPath(1), begin + 40, flip);
  const { log } = openLogOn(disk, clock);
  put(log, clock, { group: 'control', truncateAfter: 0, entries: [entryOf(1, 'other', 5), entryOf(2, 'repaired', 5)] });
  disk.crash();
  const during = openLogOn(disk, clock).log;
  assert.is(describe(during, 'control'), 'uncertain 1…2');
  assert.equal(recoveredEntries(during, clock, 'control'), ['1/5:other', '2/5:repaired']);
  put(during, clock, { group: 'control', intact: true, entries: [entryOf(3, 'confirmed', 5)] });
  const { found, log: after } = reopened({ disk, clock }, ['control', 'shard-0']);
  assert.equal(found, ['intact 1…3', 'intact 1…2']);
  assert.equal(recoveredEntries(after, clock, 'control'), ['1/5:other', '2/5:repaired', '3/5:confirmed']);
});

test('a group that lost everything stays uncertain across restarts, also after new writes', () => {
  const { clock, disk, log, end } = scene();
  const begin = end();
  put(log, clock, { group: 'shard-0', entries: [entryOf(1, 'all there is')] });
  disk.damage(segmentPath(1), begin + 1, flip);
  const first = openLogOn(disk, clock).log;
  assert.is(describe(first, 'shard-0'), 'uncertain 1…0');
  put(first, clock, { group: 'shard-0', hard: { term: 3, votedFor: null }, entries: [entryOf(1, 'sent again')] });
  const second = openLogOn(disk, clock).log;
  assert.is(describe(second, 'shard-0'), 'uncertain 1…1');
  put(second, clock, { group: 'shard-0', intact: true });
  assert.is(describe(openLogOn(disk, clock).log, 'shard-0'), 'intact 1…1');
});

test('a member that lost its directory records that in its first write', () => {
  const { clock, disk, log } = scene();
  put(log, clock, { group: 'control', intact: false });
  put(log, clock, { group: 'control', hard: { term: 2, votedFor: null }, entries: [entryOf(1, 'one')] });
  assert.is(describe(openLogOn(disk, clock).log, 'control'), 'uncertain 1…1');
  assert.is(describe(openLogOn(disk, clock).log, 'shard-0'), 'intact 1…0');
});

test('after a crash before the result of recovery is durable, the next start comes to the same result', () => {
  const original = scene();
  const [begin] = threeBatches(original);
  const { clock } = original;
  original.disk.damage(segmentPath(1), begin + 3, flip);
  const after = original.disk.copy();
  openLogOn(after, clock);
  const size = after.size(segmentPath(2));
  assert.ok(size > HEADER);
  for (let kept = 0; kept < size; kept++) {
    const disk = after.copy();
    disk.open(segmentPath(2), 'readWrite').truncateSync(kept);
    // The mark is written after the sync.
    disk.remove('/log/end');
    const { found } = reopened({ disk, clock }, ['control', 'shard-0']);
    assert.equal(found, ['uncertain 1…1', 'intact 1…2'], `${kept} bytes of it`);
  }
});

test('a group that was compacted after the damage is intact; the damaged segment is renamed when no group needs it', () => {
  const { clock, disk, log } = severalSegments();
  put(log, clock, { group: 'control', compactTo: { index: 20, term: 4 } });
  disk.damage(segmentPath(1), HEADER + 2, flip);
  const opened = openLogOn(disk, clock, { segmentBytes: 300 });
  const { intact, firstIndex, previousTerm, lastIndex } = opened.log.recovered('control');
  assert.equal(
    [intact, firstIndex, previousTerm, lastIndex],
    [true, 21, 4, 20],
    'its full state was recorded after the damage',
  );
  assert.is(describe(opened.log, 'shard-0'), 'uncertain 1…0');
  put(opened.log, clock, { group: 'shard-0', intact: true, compactTo: { index: 2, term: 1 } });
  settle(clock);
  assert.ok(disk.exists(`${segmentPath(1)}.damaged`));
  assert.not(disk.exists(segmentPath(1)));
  const { found, again } = reopened({ disk, clock }, ['control', 'shard-0']);
  assert.equal(found, ['intact 21…20', 'intact 3…2']);
  assert.equal(again, []);
});

test('a segment of another log is refused', () => {
  const first = severalSegments();
  const second = scene(300);
  for (let at = 1; at <= 8; at++)
    put(second.log, second.clock, { group: 'control', entries: [entryOf(at, 'y'.repeat(150), 2)] });
  const from = second.disk.open(segmentPath(2), 'read');
  first.disk.remove(segmentPath(2));
  const to = first.disk.open(segmentPath(2), 'create');
  to.writeSync(from.readSync(0, from.size()), 0);
  to.syncSync();
  assert.throws(() => openLogOn(first.disk, first.clock), /does not follow the one before it/);
});

test.run();
