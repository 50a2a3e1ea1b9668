// Disk faults that overlap are independent: each lasts until its own end, and counts the operations that it affects.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { drawOptions } from '../../../scenarios/engine/sim/options.ts';
import { createLogOverDisk } from '../../../scenarios/engine/sim/storage/log-over-disk.ts';
import type { DiskTrouble } from '../../../scenarios/engine/sim/storage/store.ts';
import { createMemoryDisk } from '../../../scenarios/engine/world/memory-disk.ts';
import { createDiskFaults } from '../../../src/actors/base/faults/disk-faults.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';

const trouble = (kind: 'full' | 'fsync-error'): DiskTrouble => ({ kind, touched: 0 });

function openStore() {
  const clock = createVirtualClock();
  const store = createLogOverDisk(createRandom(1), drawOptions(1).disk);
  const failures: Error[] = [];
  const log = store.open(
    clock,
    (error) => failures.push(error),
    () => {},
  );
  const write = () => {
    log.write({ group: 'control', hard: { term: 1, votedFor: null } }, () => {});
    clock.advance(2_000);
  };
  return { clock, store, log, failures, write };
}

test('a disk stays full until the last fault has ended', () => {
  const { clock, store, log } = openStore();
  const [first, second] = [trouble('full'), trouble('full')];
  store.inject(first);
  store.inject(second);
  store.lift(first);
  clock.advance(2_000);
  assert.is(log.full, true);
  store.lift(second);
  clock.advance(2_000);
  assert.is(log.full, false);
});

test('syncs fail until the last fault has ended', () => {
  const { store, failures, write } = openStore();
  const [first, second] = [trouble('fsync-error'), trouble('fsync-error')];
  store.inject(first);
  store.inject(second);
  store.lift(first);
  write();
  assert.is(failures.length, 1);
});

test('an operation counts for the faults that affect it, and for no others', () => {
  const { clock, store, log } = openStore();
  const troubles = [trouble('full'), trouble('full'), trouble('fsync-error')];
  for (const each of troubles) store.inject(each);
  clock.advance(2_000);
  assert.is(log.full, true);
  assert.equal(
    troubles.map(({ touched }) => touched > 0),
    [true, true, false],
  );
});

test('in a scenario, the slowest of two slow disks counts, and both have an effect', () => {
  const clock = createVirtualClock();
  const faults = createDiskFaults();
  const disk = faults.wrap(createMemoryDisk(clock), clock, () => {});
  const active = [100, 500].map((delayMs) => faults.inject({ kind: 'slow', delayMs }));
  let tookMs = 0;
  disk.discard('/missing', () => (tookMs = clock.monotonic()));
  clock.advance(2_000);
  assert.ok(tookMs >= 500, `it took ${tookMs} ms`);
  assert.ok(active.every(({ touched }) => touched > 0));
});

test.run();
