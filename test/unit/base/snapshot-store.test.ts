// The snapshot store on a bad disk: writes are interrupted, bits flip, the disk fills up and fails, and the process crashes at every step.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createLatency } from '../../../scenarios/engine/sim/storage/latency.ts';
import { createSimDisk, type SimDisk } from '../../../scenarios/engine/sim/storage/sim-disk.ts';
import type { Disk } from '../../../src/actors/base/stores/disk/disk.ts';
import {
  openSnapshots,
  type SnapshotMeta,
  type SnapshotStore,
  type StoredSnapshot,
} from '../../../src/actors/base/stores/snapshots/snapshots.ts';
import { crc32c } from '../../../src/core/base/crc32c.ts';
import type { VedetteError } from '../../../src/core/base/errors.ts';
import type { BrokerId, ClusterId, GroupId } from '../../../src/core/base/ids.ts';
import { createClockView } from '../../../src/streams/time/clock-view.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { createVirtualClock, type VirtualClock } from '../../../src/streams/time/virtual-clock.ts';

const test = suite('snapshot store');
const DIRECTORY = '/data/snapshots';

function createDisk(seed: number): SimDisk {
  const random = createRandom(seed);
  const options = { store: 'log', segmentBytes: 0, cacheBytes: 0, syncMinMs: 1, syncMeanMs: 0 } as const;
  return createSimDisk(random.fork('crashes'), createLatency(random.fork('latency'), options));
}

const metaOf = (group: GroupId, index: number): SnapshotMeta => ({
  group,
  index,
  term: 3,
  cluster: 'c1' as ClusterId,
  configuration: {
    index: 7,
    configuration: {
      voters: ['b1', 'b2'] as BrokerId[],
      outgoing: ['b1'] as BrokerId[],
      learners: ['b3'] as BrokerId[],
      joining: ['b3'] as BrokerId[],
    },
  },
});
const chunksOf = (index: number, count = 3): Uint8Array[] =>
  Array.from({ length: count }, (_, at) => new Uint8Array(700 + at).fill(index + at));

function open(
  disk: SimDisk,
  clock: VirtualClock,
  cluster = '',
  change: Partial<Disk> = {},
  formerly: readonly string[] = [],
) {
  const warnings: string[] = [];
  const failures: VedetteError[] = [];
  const view = createClockView(clock, { turn: (run) => run(), driftPpm: 0 });
  const store = openSnapshots({
    disk: { ...disk.mount(view), ...change },
    directory: DIRECTORY,
    clock: view,
    crc32c,
    cluster: cluster as ClusterId | '',
    formerly: formerly as ClusterId[],
    warn: (message) => warnings.push(message),
    failed: (error) => failures.push(error),
  });
  return { store, warnings, failures, view, names: () => disk.mount(clock).list(DIRECTORY) };
}

function settle(clock: VirtualClock): void {
  for (let steps = 0; clock.step(); steps++) if (steps > 100_000) throw new Error('the clock never runs out of timers');
}

function save(store: SnapshotStore, group: GroupId, index: number, chunks = chunksOf(index)): StoredSnapshot[] {
  const done: StoredSnapshot[] = [];
  store.save(
    () => ({ meta: metaOf(group, index), chunks }),
    (stored) => {
      if (stored !== null) done.push(stored);
    },
  );
  return done;
}

function contentOf(store: SnapshotStore, snapshot: StoredSnapshot | null): number[][] {
  assert.ok(snapshot);
  const reader = store.read(snapshot);
  const chunks = snapshot.offsets.map((_, number) => [...reader.readSync(number).payload]);
  reader.close();
  return chunks;
}
const expected = (index: number, count = 3) => chunksOf(index, count).map((chunk) => [...chunk]);

test('snapshots and their headers survive a restart; the last two of a group are kept', () => {
  const clock = createVirtualClock();
  const disk = createDisk(1);
  const first = open(disk, clock);
  const done = [5, 9, 14].map((index) => save(first.store, 'shard-3', index));
  const other = save(first.store, 'control', 2, []);
  settle(clock);
  assert.ok([...done, other].every(({ length }) => length === 1));
  const again = open(disk, createVirtualClock()).store;
  assert.equal(
    again.kept('shard-3').map(({ meta }) => meta),
    [metaOf('shard-3', 14), metaOf('shard-3', 9)],
  );
  assert.equal(contentOf(again, again.newest('shard-3')), expected(14));
  assert.equal(contentOf(again, again.newest('control')), []);
  assert.is(again.newest('shard-1'), null);
});

test('chunks are requested one at a time, and one group after another', () => {
  const clock = createVirtualClock();
  const { store } = open(createDisk(2), clock);
  const events: string[] = [];
  const lazily = (group: GroupId) =>
    store.save(
      () => ({
        meta: metaOf(group, 1),
        chunks: (function* () {
          for (let at = 0; at < 3; at++) {
            events.push(`${group} ${at}`);
            yield new Uint8Array(10);
          }
        })(),
      }),
      () => events.push(`${group} done`),
    );
  lazily('shard-0');
  lazily('shard-1');
  assert.equal(events, ['shard-0 0'], 'the next chunk is requested when the one before is written');
  settle(clock);
  const eventsOf = (group: string) => [0, 1, 2, 'done'].map((what) => `${group} ${what}`);
  assert.equal(events, [...eventsOf('shard-0'), ...eventsOf('shard-1')]);
});

test('after a crash at any step the old or the new snapshot is there, complete, and no other file is left', () => {
  let old = 0;
  let fresh = 0;
  for (let steps = 0; steps < 24; steps++) {
    for (let seed = 0; seed < 4; seed++) {
      const clock = createVirtualClock();
      const disk = createDisk(100 * steps + seed);
      const first = open(disk, clock);
      save(first.store, 'control', 4);
      settle(clock);
      const done = save(first.store, 'control', 8);
      for (let n = 0; n < steps; n++) clock.step();
      first.view.revoke();
      disk.crash();
      const again = open(disk, createVirtualClock());
      const newest = again.store.newest('control');
      assert.ok(done.length === 0 || newest?.meta.index === 8, 'a snapshot that was reported as durable is there');
      assert.equal(contentOf(again.store, newest), expected(newest?.meta.index ?? 0));
      assert.equal(again.warnings, [], 'a crash does not damage snapshots');
      assert.ok(
        again.names().every((name) => name.endsWith('.snap')),
        again.names().join(),
      );
      if (newest?.meta.index === 8) fresh++;
      else old++;
    }
  }
  assert.ok(old > 20 && fresh > 4, `${old} old, ${fresh} new`);
});

test('a damaged snapshot is renamed, with a warning, and the older one is used, whichever byte is damaged', () => {
  const clock = createVirtualClock();
  const original = createDisk(3);
  const first = open(original, clock);
  save(first.store, 'control', 4);
  save(first.store, 'control', 8);
  settle(clock);
  const path = first.store.newest('control')?.path ?? '';
  const size = first.store.newest('control')?.bytes ?? 0;
  for (let position = 0; position < size; position += position < 80 ? 1 : 37) {
    const disk = original.copy();
    disk.damage(path, position, (byte) => byte ^ 0x10);
    const { store, warnings, names } = open(disk, createVirtualClock());
    const newest = store.newest('control');
    assert.ok(newest);
    if (newest.meta.index === 8) {
      // Chunks are checked when they are read.
      assert.throws(() => contentOf(store, newest), /chunk \d has a wrong checksum/);
      store.setAside(newest, 'a chunk is damaged');
    }
    assert.is(warnings.length, 1, `byte ${position}`);
    assert.match(warnings[0] ?? '', `${path} is damaged`);
    assert.equal(contentOf(store, store.newest('control')), expected(4));
    assert.ok(names().includes('control-0000000000000008.snap.broken'));
    const { store: later, warnings: again } = open(disk, createVirtualClock());
    assert.is(later.newest('control')?.meta.index, 4);
    assert.equal(again, [], 'there is only one warning');
  }
});

test('a file that was just found damaged is kept, whatever older ones there are', () => {
  const clock = createVirtualClock();
  const first = open(createDisk(3), clock);
  for (const group of ['control', 'shard-1', 'shard-2', 'shard-3', 'shard-4', 'shard-5'] as const) {
    save(first.store, group, 4);
    settle(clock);
    const newest = first.store.newest(group);
    assert.ok(newest);
    first.store.setAside(newest, 'a chunk is damaged');
    assert.ok(first.names().includes(`${group}-0000000000000004.snap.broken`));
  }
  assert.is(first.names().filter((name) => name.endsWith('.broken')).length, 4);
});

test('a snapshot whose configuration has no voters counts as damaged', () => {
  const clock = createVirtualClock();
  const disk = createDisk(3);
  const first = open(disk, clock);
  save(first.store, 'control', 4);
  const meta = metaOf('control', 8);
  const configuration = { ...meta.configuration.configuration, voters: [] };
  first.store.save(
    () => ({ meta: { ...meta, configuration: { ...meta.configuration, configuration } }, chunks: chunksOf(8) }),
    () => {},
  );
  settle(clock);
  const { store, warnings } = open(disk, createVirtualClock());
  assert.is(store.newest('control')?.meta.index, 4);
  assert.match(warnings.join(), /control-0000000000000008\.snap is damaged .*its configuration has no voters/);
});

test('an incomplete file is not used', () => {
  const clock = createVirtualClock();
  const original = createDisk(4);
  save(open(original, clock).store, 'control', 8);
  settle(clock);
  const path = `${DIRECTORY}/control-0000000000000008.snap`;
  const size = original.mount(clock).open(path, 'read').size();
  for (let length = 0; length < size; length += 1 + (length >> 4)) {
    const disk = original.copy();
    disk.mount(clock).open(path, 'readWrite').truncateSync(length);
    const { store, warnings } = open(disk, createVirtualClock());
    assert.is(store.newest('control'), null, `${length} of ${size} bytes`);
    assert.is(warnings.length, 1);
  }
});

test('if the disk is full, the new snapshot is dropped with a warning and the old one stays; the next one works again', () => {
  for (let room = 0; room < 2200; room += 550) {
    const clock = createVirtualClock();
    const disk = createDisk(5);
    const { store, warnings, failures, names } = open(disk, clock);
    save(store, 'control', 4);
    settle(clock);
    disk.faults.freeBytes = room;
    const done = save(store, 'control', 8);
    const other = save(store, 'shard-0', 3, []);
    settle(clock);
    assert.equal(done, []);
    assert.is(other.length, names().length - 1);
    assert.is(store.newest('control')?.meta.index, 4);
    assert.match(warnings[0] ?? '', /the disk is full: .*control-0000000000000008\.snap was not written/);
    assert.ok(names().every((name) => name.endsWith('.snap')));
    disk.faults.freeBytes = 1e9;
    save(store, 'control', 9);
    settle(clock);
    assert.equal(contentOf(store, store.newest('control')), expected(9));
    assert.equal(failures, []);
  }
});

test('if the disk is too full to create a file, only that snapshot is lost', () => {
  const clock = createVirtualClock();
  const disk = createDisk(5);
  let isFull = true;
  const { store, warnings, failures } = open(disk, clock, '', {
    open(path, mode) {
      if (isFull) throw Object.assign(new Error('no space left on device'), { code: 'ENOSPC' });
      return disk.mount(clock).open(path, mode);
    },
  });
  const outcomes: unknown[] = [];
  const note = (outcome: unknown) => void outcomes.push(outcome);
  store.save(() => ({ meta: metaOf('control', 4), chunks: chunksOf(4) }), note);
  store.receive(metaOf('shard-0', 3)).add(new Uint8Array(1), 0, note);
  assert.equal(outcomes, [], 'no callback is synchronous');
  settle(clock);
  assert.equal(outcomes, [null, false]);
  assert.is(warnings.filter((warning) => warning.startsWith('the disk is full')).length, 2);
  isFull = false;
  save(store, 'control', 9);
  settle(clock);
  assert.equal(contentOf(store, store.newest('control')), expected(9));
  assert.equal(failures, []);
});

test('a failed write or sync is reported once, and the snapshot is not reported as saved', () => {
  for (const fault of ['failWrites', 'failSyncs'] as const) {
    const clock = createVirtualClock();
    const disk = createDisk(6);
    const { store, failures } = open(disk, clock);
    disk.faults[fault] = true;
    const done = save(store, 'control', 4);
    settle(clock);
    assert.equal(done, []);
    assert.is(failures.length, 1);
    assert.match(failures[0]?.message ?? '', /control-0000000000000004\.snap failed/);
    assert.is(store.newest('control'), null);
  }
});

test('forgetting a group removes all its snapshots, including the one being written; other groups are not affected', () => {
  for (let steps = 0; steps < 12; steps++) {
    const clock = createVirtualClock();
    const { store, names } = open(createDisk(5), clock);
    save(store, 'shard-0', 1);
    save(store, 'shard-1', 1);
    settle(clock);
    save(store, 'shard-0', 5, chunksOf(5));
    const other = save(store, 'shard-1', 5);
    for (let step = 0; step < steps; step++) clock.step();
    store.forget('shard-0');
    assert.is(store.newest('shard-0'), null);
    settle(clock);
    assert.equal(store.groups(), ['shard-1']);
    assert.is(other.length, 1, `forgotten after ${steps} steps`);
    assert.equal(
      names().filter((name) => name.startsWith('shard-1')),
      ['shard-1-0000000000000001.snap', 'shard-1-0000000000000005.snap'],
    );
  }
});

test('an old snapshot is removed without blocking', () => {
  const clock = createVirtualClock();
  const blocking: string[] = [];
  const { store, names } = open(createDisk(9), clock, '', { remove: (path) => void blocking.push(path) });
  for (const index of [1, 5, 9, 14]) save(store, 'shard-0', index);
  settle(clock);
  assert.equal(blocking, []);
  assert.is(names().length, 2);
});

test('a file that cannot be removed causes a warning, and nothing else', () => {
  const clock = createVirtualClock();
  const disk = createDisk(9);
  const remove = (path: string) => {
    throw new Error(`EPERM ${path}`);
  };
  const discard: Disk['discard'] = (path, done) => clock.defer(() => done(new Error(`EPERM ${path}`)));
  const { store, warnings, names } = open(disk, clock, '', { remove, discard });
  for (const index of [1, 5]) save(store, 'shard-0', index);
  settle(clock);
  save(store, 'shard-0', 9);
  const other = save(store, 'shard-1', 3);
  store.forget('shard-0');
  settle(clock);
  assert.equal(store.groups(), ['shard-1']);
  assert.is(other.length, 1, 'other groups are not affected');
  assert.is(names().length, 4);
  assert.is(warnings.length, 3);
  assert.match(
    warnings.join(),
    /shard-0-0000000000000005\.snap is no longer needed, but could not be removed: .*EPERM/,
  );
  const again = open(disk, createVirtualClock(), '', { remove });
  assert.match(again.warnings.join(), /9\.snap\.\d+\.new is no longer needed/);
  again.store.forget('shard-0');
  assert.equal(again.store.groups(), ['shard-1']);
});

test('a received snapshot is available when it is complete; an abandoned one leaves no file', () => {
  const clock = createVirtualClock();
  const { store, names } = open(createDisk(7), clock);
  const abandoned = store.receive(metaOf('shard-0', 7));
  abandoned.add(new Uint8Array(9), crc32c(new Uint8Array(9)), () => assert.unreachable('the writer was abandoned'));
  abandoned.abandon();
  // The caller may not know yet that the writer was abandoned.
  abandoned.add(new Uint8Array(9), crc32c(new Uint8Array(9)), () => assert.unreachable('the writer was abandoned'));
  abandoned.finish(() => assert.unreachable('the writer was abandoned'));
  const writer = store.receive(metaOf('shard-0', 7));
  const chunks = chunksOf(7);
  const more = () => {
    const chunk = chunks[writer.chunks()];
    if (chunk === undefined) writer.finish((stored) => assert.ok(stored));
    else writer.add(chunk, crc32c(chunk), (written) => written && more());
  };
  more();
  settle(clock);
  assert.equal(contentOf(store, store.newest('shard-0')), expected(7));
  assert.equal(names(), ['shard-0-0000000000000007.snap']);
});

/** Receives an empty snapshot of shard 0, and abandons it during its rename. @returns the files that are left. */
function abandonDuringRename(disk: SimDisk, index: number): string[] {
  const clock = createVirtualClock();
  const publish: Disk['publish'] = (from, to, done) => {
    disk.mount(clock).publish(from, to, done);
    writer.abandon();
  };
  const { store, names } = open(disk, clock, '', { publish });
  const writer = store.receive(metaOf('shard-0', index));
  writer.finish(() => assert.unreachable('the writer was abandoned'));
  settle(clock);
  return [...names()];
}

test('a snapshot that is abandoned during its rename leaves no file, unless it has replaced one that is kept', () => {
  const clock = createVirtualClock();
  const disk = createDisk(7);
  assert.equal(abandonDuringRename(disk, 7), []);
  save(open(disk, clock).store, 'shard-0', 7, []);
  settle(clock);
  assert.equal(abandonDuringRename(disk, 7), ['shard-0-0000000000000007.snap']);
});

test('snapshots of another cluster or of a newer version are refused', () => {
  const clock = createVirtualClock();
  const disk = createDisk(8);
  save(open(disk, clock).store, 'control', 4);
  settle(clock);
  assert.throws(() => open(disk, createVirtualClock(), 'c2'), /belongs to cluster c1, but this broker belongs to c2/);
  const { store } = open(disk, createVirtualClock(), 'c2', {}, ['c0', 'c1']);
  assert.is(store.newest('control')?.meta.cluster, 'c2', 'c1 is an earlier id of the same cluster');
  const path = `${DIRECTORY}/control-0000000000000004.snap`;
  const file = disk.mount(clock).open(path, 'readWrite');
  const head = file.readSync(0, 16);
  const view = new DataView(head.buffer, head.byteOffset);
  view.setUint32(4, 9, true);
  const header = file.readSync(16, view.getUint32(8, true));
  view.setUint32(12, crc32c(header, crc32c(head.subarray(0, 12))), true);
  file.writeSync(head, 0);
  assert.throws(() => open(disk, createVirtualClock()), /written by a newer version/);
});

test.run();
