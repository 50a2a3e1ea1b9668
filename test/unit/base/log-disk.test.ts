// The log store on a bad disk: writes are interrupted between sectors, bits flip, the disk fills up and fails.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createLatency } from '../../../scenarios/engine/sim/storage/latency.ts';
import { createSimDisk, type SimDisk } from '../../../scenarios/engine/sim/storage/sim-disk.ts';
import type { LogEntry, LogStore } from '../../../src/actors/base/stores/log/log-store.ts';
import type { GroupId } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { createVirtualClock, type VirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { type LogOptions, openLogOn, settle } from '../../support/logs.ts';

const test = suite('log on a bad disk');
const SEGMENT = '/log/00000001.log';
const text = (payload: Uint8Array | undefined) => new TextDecoder().decode(payload);
const entry = (index: number, payload: string | Uint8Array, term = 1): LogEntry => ({
  index,
  term,
  kind: 'data',
  payload: typeof payload === 'string' ? new TextEncoder().encode(payload) : payload,
});

function createDisk(seed: number): SimDisk {
  const random = createRandom(seed);
  const options = { store: 'log', segmentBytes: 0, cacheBytes: 0, syncMinMs: 1, syncMeanMs: 0 } as const;
  return createSimDisk(random.fork('crashes'), createLatency(random.fork('latency'), options));
}

const open = (disk: SimDisk, clock: VirtualClock, options: LogOptions = {}) =>
  openLogOn(disk.mount(clock), clock, { preallocateBytes: 8_192, ...options });

function readOne(log: LogStore, clock: VirtualClock, group: GroupId, index: number): string {
  let found = 'nothing';
  log.read(group, index, index, 1_000_000, (error, [first]) => {
    found = error === null ? text(first?.payload) : String(error);
  });
  settle(clock);
  return found;
}

test('an interrupted write is removed, whichever of its sectors are missing; preallocated zeros are ignored', () => {
  let whole = 0;
  let cut = 0;
  for (let seed = 1; seed <= 90; seed++) {
    const clock = createVirtualClock();
    const disk = createDisk(seed);
    const first = open(disk, clock);
    first.log.write({ group: 'control', entries: [entry(1, 'kept')] }, () => {});
    settle(clock);
    const large = Uint8Array.from({ length: 3_000 }, (_, at) => 1 + (at % 255));
    first.log.write({ group: 'control', entries: [entry(2, large), entry(3, 'x')] }, () =>
      assert.unreachable('not synced'),
    );
    clock.step();
    clock.step();
    disk.crash();
    const again = open(disk, createVirtualClock());
    const { lastIndex } = again.log.recovered('control');
    assert.ok(
      lastIndex === 1 || lastIndex === 3,
      `seed ${seed}: the batch must be there completely or not at all, but the log ends at ${lastIndex}`,
    );
    if (lastIndex === 3) whole++;
    else cut += again.warnings.length;
  }
  assert.ok(whole > 5 && cut > 15, `${whole} complete, ${cut} removed`);
});

test('truncated entries do not stay in the cache forever', () => {
  const clock = createVirtualClock();
  const { log } = open(createDisk(1), clock, { cacheBytes: 10_000 });
  const large = new Uint8Array(900).fill(7);
  log.write({ group: 'shard-0', entries: [entry(1, 'first')] }, () => {});
  for (let round = 0; round < 50; round++) {
    log.write({ group: 'shard-0', truncateAfter: 1, entries: [entry(2, large), entry(3, large)] }, () => {});
    settle(clock);
  }
  for (let at = 4; at <= 9; at++) log.write({ group: 'shard-0', entries: [entry(at, large)] }, () => {});
  settle(clock);
  // Eight entries of a kilobyte fit in the cache: all are read synchronously.
  let answered = 0;
  for (let at = 2; at <= 9; at++) log.read('shard-0', at, at, 1, () => answered++);
  assert.is(answered, 8);
});

test('old entries leave a cache that is not full, and are read from the disk', () => {
  const clock = createVirtualClock();
  const { log } = open(createDisk(1), clock);
  for (const index of [1, 2, 3]) {
    log.write({ group: 'shard-0', entries: [entry(index, `entry ${index}`)] }, () => {});
    clock.advance(0.6 * limits.log.cacheMs);
  }
  const atOnce: number[] = [];
  for (const index of [1, 2, 3]) log.read('shard-0', index, index, 1, () => atOnce.push(index));
  assert.equal(atOnce, [2, 3]);
  assert.is(readOne(log, clock, 'shard-0', 1), 'entry 1');
});

test('while the disk is full nothing is acknowledged; the store continues by itself when there is space', () => {
  const clock = createVirtualClock();
  const disk = createDisk(2);
  const { log, failures, warnings } = open(disk, clock);
  const synced: number[] = [];
  const write = (at: number) =>
    log.write({ group: 'control', entries: [entry(at, `${at}`.repeat(700))] }, () => synced.push(at));
  write(1);
  clock.advance(100);
  disk.faults.freeBytes = 100;
  for (let at = 2; at <= 20; at++) {
    write(at);
    clock.advance(100);
  }
  const before = [...synced];
  assert.ok(before.length < 20, 'writes that do not fit are waiting');
  assert.ok(log.full);
  assert.ok(log.pendingBytes > 0);
  clock.advance(10_000);
  assert.equal(synced, before);
  assert.equal(failures, []);
  assert.is(warnings.filter((line) => /is full: writes are refused/.test(line)).length, 1, warnings.join('\n'));
  // If the process ends now, everything acknowledged is there.
  const image = disk.copy();
  const other = open(image, createVirtualClock()).log.recovered('control').lastIndex;
  assert.ok(other >= before.length);
  disk.faults.freeBytes = 1e12;
  clock.advance(3_000);
  assert.equal(
    synced,
    Array.from({ length: 20 }, (_, at) => at + 1),
  );
  assert.not(log.full);
  assert.is(log.pendingBytes, 0);
  assert.is(readOne(log, clock, 'control', 20), '20'.repeat(700));
  disk.crash();
  assert.is(open(disk, createVirtualClock()).log.recovered('control').lastIndex, 20);
});

test('busySince is the time when the disk began to hang; it is null while the disk is full', () => {
  const clock = createVirtualClock();
  const disk = createDisk(6);
  const { log } = open(disk, clock, { segmentBytes: 1_000 });
  assert.is(log.busySince, null);
  let synced = 0;
  const write = (at: number) => log.write({ group: 'control', entries: [entry(at, 'x'.repeat(600))] }, () => synced++);
  for (const [at, fault] of [
    [1, 'a write'],
    [3, 'creating a segment'],
  ] as const) {
    disk.faults.hang = true;
    const began = clock.monotonic();
    write(at);
    clock.advance(700);
    write(at + 1);
    clock.advance(700);
    const since = log.busySince ?? Number.NaN;
    assert.ok(since >= began && since < began + 10, `${fault}: since ${since}, not ${began}`);
    disk.faults.hang = false;
    clock.advance(100);
    assert.is(log.busySince, null, fault);
    assert.is(synced, at + 1);
  }
  disk.faults.freeBytes = 10;
  write(5);
  clock.advance(10_000);
  assert.is(log.busySince, null);
  assert.ok(log.full);
});

test('creating a segment is tried again if the disk is full; any other error is reported', () => {
  for (const fault of ['full', 'writes', 'syncs'] as const) {
    const clock = createVirtualClock();
    const disk = createDisk(3);
    const { log, failures } = open(disk, clock, { segmentBytes: 500, preallocateBytes: 0 });
    let synced = 0;
    log.write({ group: 'control', entries: [entry(1, 'x'.repeat(600))] }, () => synced++);
    clock.advance(100);
    if (fault === 'full') disk.faults.freeBytes = 10;
    else if (fault === 'writes') disk.faults.failWrites = true;
    else disk.faults.failSyncs = true;
    log.write({ group: 'control', entries: [entry(2, 'y'.repeat(600))] }, () => synced++);
    clock.advance(5_000);
    assert.is(synced, 1, fault);
    assert.is(failures.length, fault === 'full' ? 0 : 1, fault);
    Object.assign(disk.faults, { freeBytes: 1e12, failWrites: false, failSyncs: false });
    clock.advance(5_000);
    assert.is(synced, fault === 'full' ? 2 : 1, fault);
    disk.crash();
    const again = open(disk, createVirtualClock());
    assert.is(again.log.recovered('control').lastIndex, fault === 'full' ? 2 : 1);
  }
});

test('after a failed write or sync nothing more is acknowledged; the log can still be closed', () => {
  for (const fault of ['failWrites', 'failSyncs'] as const) {
    const clock = createVirtualClock();
    const disk = createDisk(4);
    const { log, failures } = open(disk, clock);
    disk.faults[fault] = true;
    const never = () => assert.unreachable('not durable');
    log.write({ group: 'control', entries: [entry(1, 'a')] }, never);
    settle(clock);
    disk.faults[fault] = false;
    log.write({ group: 'control', entries: [entry(2, 'b')] }, never);
    settle(clock);
    assert.is(failures.length, 1);
    assert.match(String(failures[0]), fault === 'failSyncs' ? /syncing .* failed/ : /writing to .* failed/);
    let closed = false;
    log.close(() => {
      closed = true;
    });
    settle(clock);
    assert.ok(closed);
  }
});

test('a flipped bit in the last batch is not taken for an interrupted write', () => {
  const clock = createVirtualClock();
  const disk = createDisk(5);
  const { log } = open(disk, clock);
  log.write({ group: 'control', entries: [entry(1, 'one')] }, () => {});
  settle(clock);
  log.write({ group: 'control', entries: [entry(2, 'acknowledged')] }, () => {});
  settle(clock);
  const lastBatch = 36 + 28 + 4 + 12 + (9 + 12 + 17) + 3;
  for (let at = lastBatch; at < lastBatch + 28 + 4 + 12 + (9 + 12 + 17) + 12; at++) {
    const image = disk.copy();
    image.damage(SEGMENT, at, (byte) => byte ^ 0x10);
    const { log: found, warnings } = open(image, createVirtualClock());
    assert.not(found.recovered('control').intact, `byte ${at}`);
    assert.match(warnings[0] ?? '', /is damaged at byte/);
  }
});

test.run();
