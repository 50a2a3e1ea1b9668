// Old segments are removed in order, durably, and only when no group needs them. The entries of a slow group are copied first.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createLatency } from '../../../scenarios/engine/sim/storage/latency.ts';
import { createSimDisk, type SimDisk } from '../../../scenarios/engine/sim/storage/sim-disk.ts';
import type { LogStore } from '../../../src/actors/base/stores/log/log-store.ts';
import { groupFromNumber } from '../../../src/core/base/ids.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { createVirtualClock, type VirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import {
  entriesIn,
  entryOf,
  type LogOptions,
  openLogOn,
  put,
  recoveredEntries,
  segmentPath,
  settle,
} from '../../support/logs.ts';
import { createMemoryDisk } from '../../../scenarios/engine/world/memory-disk.ts';

const test = suite('log cleaner');
const SEGMENT_BYTES = 16 * 1024;
const OPTIONS: LogOptions = { segmentBytes: SEGMENT_BYTES, copyBytes: 2_000, cacheBytes: 1_000, spareSegments: 2 };

function createDisk(seed: number): SimDisk {
  const random = createRandom(seed);
  const options = { store: 'log', segmentBytes: 0, cacheBytes: 0, syncMinMs: 1, syncMeanMs: 0 } as const;
  return createSimDisk(random.fork('crashes'), createLatency(random.fork('latency'), options));
}

const segmentsOn = (disk: SimDisk, clock: VirtualClock): string[] =>
  disk
    .mount(clock)
    .list('/log')
    .filter((name) => name.endsWith('.log'));

const payload = (index: number) => `${index} `.repeat(30);

/** Appends entry `index` to `count` groups. All but group 1 compact their log up to the entry before. */
function round(log: LogStore, index: number, count: number): void {
  for (let number = 0; number < count; number++) {
    const group = groupFromNumber(number);
    const entries = [entryOf(index, payload(index))];
    log.write({ group, ...(number === 1 ? {} : { compactTo: { index: index - 1, term: 1 } }), entries }, () => {});
  }
}

/** Writes many segments of entries, each of which makes the one before obsolete. */
function busyControlGroup(log: LogStore, clock: VirtualClock): void {
  for (let index = 1; index <= 2_000; index++) {
    log.write(
      { group: 'control', compactTo: { index: index - 1, term: 1 }, entries: [entryOf(index, payload(index))] },
      () => {},
    );
    if (index % 10 === 0) settle(clock);
  }
  settle(clock);
}

test('one slow group among 32 does not keep old segments on disk, and loses no entries', () => {
  const clock = createVirtualClock();
  const disk = createDisk(1);
  const { log } = openLogOn(disk.mount(clock), clock, OPTIONS);
  let most = 0;
  const ROUNDS = 200;
  for (let index = 1; index <= ROUNDS; index++) {
    round(log, index, 32);
    settle(clock);
    most = Math.max(most, segmentsOn(disk, clock).length);
  }
  const live = ROUNDS * (payload(ROUNDS).length + 17);
  const written = 32 * live;
  assert.ok(written > 30 * SEGMENT_BYTES, 'there were enough segments to remove');
  assert.ok(most <= Math.ceil((3 * live) / SEGMENT_BYTES) + 4, `${most} segments for ${live} bytes in the log`);
  assert.not(segmentsOn(disk, clock).includes('00000001.log'));
  disk.crash();
  const again = openLogOn(disk.mount(clock), clock, OPTIONS);
  assert.equal(again.warnings, []);
  for (let number = 0; number < 32; number++) assert.ok(again.log.recovered(groupFromNumber(number)).intact);
  const expected = Array.from({ length: ROUNDS }, (_, at) => `${at + 1}/1:${payload(at + 1)}`);
  assert.equal(recoveredEntries(again.log, clock, 'shard-0'), expected);
});

test('a configuration entry is recovered even if only a copy of it is left', () => {
  const clock = createVirtualClock();
  const disk = createDisk(6);
  const { log } = openLogOn(disk.mount(clock), clock, OPTIONS);
  const configuration = { ...entryOf(2, 'the members'), kind: 'configuration' } as const;
  put(log, clock, { group: 'shard-0', entries: [entryOf(1, 'a'), configuration, entryOf(3, 'b')] });
  busyControlGroup(log, clock);
  assert.not(segmentsOn(disk, clock).includes('00000001.log'), 'the original was removed');
  const expected = [{ index: 2, payload: configuration.payload }];
  const again = openLogOn(disk.copy().mount(clock), clock, OPTIONS).log;
  assert.equal(again.recovered('shard-0').configurations, expected);
});

test('a quiet group does not keep old segments: each new one repeats its hard state', () => {
  const clock = createVirtualClock();
  const disk = createDisk(2);
  const { log } = openLogOn(disk.mount(clock), clock, OPTIONS);
  put(log, clock, {
    group: 'shard-5',
    hard: { term: 9, votedFor: null },
    intact: false,
    entries: [entryOf(1, 'a', 3)],
  });
  put(log, clock, { group: 'shard-5', compactTo: { index: 1, term: 3 } });
  put(log, clock, { group: 'shard-6', entries: [entryOf(1, 'kept', 2)] });
  busyControlGroup(log, clock);
  assert.ok(segmentsOn(disk, clock).length <= 4, segmentsOn(disk, clock).join(' '));
  const again = openLogOn(disk.copy().mount(clock), clock, OPTIONS).log;
  assert.equal(again.recovered('shard-5'), {
    isNew: false,
    hard: { term: 9, votedFor: null },
    intact: false,
    firstIndex: 2,
    previousTerm: 3,
    lastIndex: 1,
    runs: [],
    configurations: [],
  });
  assert.equal(recoveredEntries(again, clock, 'shard-6'), ['1/2:kept']);
});

test('a forgotten group does not keep old segments', () => {
  const clock = createVirtualClock();
  const disk = createDisk(2);
  const { log } = openLogOn(disk.mount(clock), clock, OPTIONS);
  for (let index = 1; index <= 20; index++)
    log.write({ group: 'shard-5', entries: [entryOf(index, payload(index))] }, () => {});
  put(log, clock, { group: 'shard-5', forget: true });
  busyControlGroup(log, clock);
  assert.not(segmentsOn(disk, clock).includes('00000001.log'));
  const again = openLogOn(disk.copy().mount(clock), clock, OPTIONS).log;
  assert.equal(again.groups, ['control']);
  assert.is(again.recovered('shard-5').intact, false);
});

test('a crash at any moment of copying or removing loses nothing durable, and all groups stay intact', () => {
  let copied = 0;
  for (let seed = 1; seed <= 40; seed++) {
    const clock = createVirtualClock();
    const disk = createDisk(seed);
    const { log } = openLogOn(disk.mount(clock), clock, { ...OPTIONS, segmentBytes: 2_500, spareSegments: 1 });
    const random = createRandom(`steps ${seed}`);
    let durable = 0;
    for (let index = 1; index <= 60; index++) {
      round(log, index, 4);
      log.write({ group: 'shard-7', hard: { term: index, votedFor: null } }, () => {
        durable = index;
      });
      for (let steps = random.integer(0, 30); steps > 0; steps--) clock.step();
      if (durable > 20 && random.next() < 0.05) break;
    }
    disk.crash();
    const nextClock = createVirtualClock();
    if (!segmentsOn(disk, nextClock).includes('00000001.log')) copied++;
    const { log: again, warnings } = openLogOn(disk.mount(nextClock), nextClock, OPTIONS);
    for (let number = 0; number < 4; number++) {
      const group = groupFromNumber(number);
      const { intact, firstIndex, lastIndex } = again.recovered(group);
      assert.ok(intact, `seed ${seed}: ${group}: ${warnings.join('; ')}`);
      assert.ok(lastIndex >= durable, `seed ${seed}: ${group} ends at ${lastIndex}, ${durable} are durable`);
      const expected = Array.from({ length: lastIndex - firstIndex + 1 }, (_, at) => firstIndex + at);
      assert.equal(
        recoveredEntries(again, nextClock, group),
        expected.map((index) => `${index}/1:${payload(index)}`),
      );
      if (number === 1) assert.is(firstIndex, 1, 'the slow group has all its entries');
    }
    assert.ok(again.recovered('shard-7').hard.term >= durable);
  }
  assert.ok(copied > 12, `the first segment was removed in only ${copied} of 40 runs`);
});

test('a segment is removed only when the write that made it obsolete is durable', () => {
  for (let steps = 0; steps < 25; steps++) {
    const clock = createVirtualClock();
    const disk = createMemoryDisk(clock);
    const { log } = openLogOn(disk, clock, { segmentBytes: 900, spareSegments: 100 });
    put(log, clock, { group: 'shard-0', entries: [entryOf(1, 'needed')] });
    for (let index = 1; index <= 4; index++)
      put(log, clock, { group: 'control', entries: [entryOf(index, 'x'.repeat(1_000))] });
    put(log, clock, { group: 'control', hard: { term: 1, votedFor: null } });
    // The first compaction is being written and triggers the cleaner; the second one has not begun.
    log.write({ group: 'control', compactTo: { index: 3, term: 1 } }, () => {});
    clock.step();
    log.write({ group: 'shard-0', compactTo: { index: 1, term: 1 } }, () => {});
    for (let step = 0; step < steps; step++) clock.step();
    disk.crash();
    const { log: again, warnings } = openLogOn(disk, clock);
    assert.ok(again.recovered('shard-0').intact, `after ${steps} steps: ${warnings.join('; ')}`);
    assert.is(again.recovered('shard-0').lastIndex, 1);
  }
});

test('an unreadable entry is reported with its file and offset; its segment stays, and other groups are not affected', () => {
  const clock = createVirtualClock();
  const disk = createDisk(3);
  const { log, warnings, failures } = openLogOn(disk.mount(clock), clock, OPTIONS);
  round(log, 1, 4);
  settle(clock);
  const mount = disk.mount(clock);
  const bytes = mount.open(segmentPath(1), 'read').readSync(0, SEGMENT_BYTES);
  const at = new TextDecoder('latin1').decode(bytes).indexOf(payload(1));
  for (let index = 2; index <= 20; index++) round(log, index, 4);
  settle(clock);
  // Damages the first entry of each group, among them the slow one.
  for (let copy = 0; copy < 4; copy++)
    disk.damage(segmentPath(1), at + copy * payload(1).length + 2, (byte) => byte ^ 1);
  let failure: unknown = null;
  log.read('shard-0', 1, 20, 1 << 20, (error) => {
    failure = error;
  });
  settle(clock);
  assert.match(String(failure), /00000001\.log is damaged at byte \d+: entry 1 has a wrong checksum/);
  for (let index = 21; index <= 400; index++) {
    round(log, index, 4);
    if (index % 5 === 0) settle(clock);
  }
  settle(clock);
  assert.ok(segmentsOn(disk, clock).includes('00000001.log'));
  assert.is(
    warnings.filter((line) => /old log segments cannot be removed, because shard-0 has entries/.test(line)).length,
    1,
  );
  assert.equal(failures, []);
  assert.is(entriesIn(log, clock, 'shard-0', 2, 400).length, 399);
  assert.is(openLogOn(disk.copy().mount(clock), clock, OPTIONS).log.recovered('shard-0').intact, false);
});

test('the log can be closed at any moment, also while the disk is full, and loses nothing durable', () => {
  for (let steps = 0; steps < 300; steps += 13) {
    const clock = createVirtualClock();
    const disk = createDisk(steps + 1);
    const { log } = openLogOn(disk.mount(clock), clock, { ...OPTIONS, segmentBytes: 2_500, spareSegments: 1 });
    let durable = 0;
    for (let index = 1; index <= 40; index++) {
      round(log, index, 4);
      log.write({ group: 'shard-7', hard: { term: index, votedFor: null } }, () => {
        durable = index;
      });
      for (let step = 0; step < 8; step++) clock.step();
    }
    const isFull = steps % 2 === 1;
    if (isFull) disk.faults.freeBytes = 0;
    for (let step = 0; step < steps; step++) clock.step();
    let closed = false;
    log.close(() => {
      closed = true;
    });
    settle(clock);
    assert.ok(closed, `after ${steps} steps`);
    if (!isFull) assert.is(durable, 40);
    const again = openLogOn(disk.mount(clock), clock, OPTIONS).log;
    assert.ok(again.recovered('shard-0').lastIndex >= durable);
    assert.ok(again.recovered('shard-0').intact);
  }
});

test.run();
