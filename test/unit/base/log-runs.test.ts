// The marks by which a log is known to be an old copy.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { createMemoryDisk, type MemoryDisk } from '../../../scenarios/engine/world/memory-disk.ts';
import { present } from '../../../src/core/base/assert.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { openLogOn, put } from '../../support/logs.ts';

const clock = createVirtualClock();
let starts = 0;

function start(disk: MemoryDisk = createMemoryDisk(clock)) {
  const { log } = openLogOn(disk, clock, {}, `start ${++starts}`);
  const mark = () => present(log.runs.mark(), 'the log has a mark');
  function write() {
    put(log, clock, { group: 'control', hard: { term: 1, votedFor: null } });
    return mark();
  }
  return { disk, log, runs: log.runs, mark, write };
}

test('a copy lacks the later marks of its run, however much it writes itself', () => {
  const original = start();
  const before = original.write();
  const disk = original.disk.copy();
  const after = original.write();
  for (let restarts = 0; restarts < 2; restarts++) {
    const copy = start(disk);
    for (let batches = 0; batches < 5; batches++) copy.write();
    assert.deepEqual(copy.runs.lacks(before), []);
    assert.deepEqual(copy.runs.lacks(after), ['control']);
  }
});

test('a process that was put back with its memory lacks the marks ahead of it', () => {
  const { runs, write } = start();
  const mark = write();
  assert.deepEqual(runs.lacks({ ...mark, batches: mark.batches + 1 }), ['control']);
});

test('a copy lacks a later run in which nothing was written, until that loss is settled', () => {
  const { disk, write } = start();
  write();
  const copied = disk.copy();
  const later = start(disk).mark();
  const copy = start(copied);
  assert.equal(copy.mark().run, later.run);
  assert.deepEqual(copy.runs.lacks(later), ['control']);

  copy.runs.settle([later]);
  assert.ok(copy.mark().run > later.run);
  copied.crash();
  const { runs } = start(copied);
  assert.deepEqual(runs.lacks({ ...later, groups: ['control', 'shard-0'] }), ['shard-0']);
});

test('a mark leaves out the groups that are uncertain', () => {
  const { log, write } = start();
  put(log, clock, { group: 'shard-0', intact: false });
  assert.deepEqual(write().groups, ['control']);
});

test('a write that is not synced yet is in no mark, so a loss of power takes none', () => {
  const { disk, log, mark, write } = start();
  write();
  log.write({ group: 'control', hard: { term: 2, votedFor: null } }, () => {});
  clock.step();
  const last = mark();
  disk.crash();
  assert.deepEqual(start(disk).runs.lacks(last), []);
});

test('there is no mark until its run is on the disk', () => {
  const { disk, runs, write } = start();
  disk.faults.failWrites = true;
  assert.equal(runs.mark(), null);
  disk.faults.failWrites = false;
  const mark = write();
  disk.crash();
  assert.deepEqual(start(disk).runs.lacks(mark), []);
});

test('a broker that has restarted very often is not accused by one that was away', () => {
  const { disk, write } = start();
  const first = write();
  for (let restarts = 0; restarts < 150; restarts++) start(disk).mark();
  assert.deepEqual(start(disk).runs.lacks(first), []);
  assert.ok(disk.size('/log/runs.json') < 10_000);
});

test('a copy from a release without runs, or with a damaged file, lacks every mark', () => {
  const { disk, write } = start();
  const mark = write();
  disk.damage('/log/runs.json', 0, () => 0);
  assert.deepEqual(start(disk).runs.lacks(mark), ['control']);
  disk.remove('/log/runs.json');
  assert.deepEqual(start(disk).runs.lacks(mark), ['control']);
});

test.run();
