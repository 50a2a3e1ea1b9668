// A restore that is interrupted must free the memory of the state that it has loaded so far.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { createLatency } from '../../../../scenarios/engine/sim/storage/latency.ts';
import { createSimDisk } from '../../../../scenarios/engine/sim/storage/sim-disk.ts';
import {
  createGroupSnapshots,
  type GroupSnapshotsPorts,
} from '../../../../src/actors/cluster/raft/snapshots/group-snapshots.ts';
import { openSnapshots, type SnapshotMeta } from '../../../../src/actors/base/stores/snapshots/snapshots.ts';
import { crc32c } from '../../../../src/core/base/crc32c.ts';
import { createRandom } from '../../../../src/streams/random.ts';
import { createVirtualClock } from '../../../../src/streams/time/virtual-clock.ts';

/** A group that has loaded the first of two chunks. `calls` has the calls to each new state. */
function halfRestored() {
  const clock = createVirtualClock();
  const random = createRandom(1);
  const options = { store: 'log', segmentBytes: 0, cacheBytes: 0, syncMinMs: 1, syncMeanMs: 0 } as const;
  const disk = createSimDisk(random, createLatency(random, options)).mount(clock);
  const common = { clock, failed: assert.ifError };
  const store = openSnapshots({ ...common, disk, directory: '/snapshots', crc32c, cluster: '', warn: assert.fail });
  const configuration = { index: 1, configuration: { voters: [], outgoing: [], learners: [], joining: [] } };
  const meta: SnapshotMeta = { group: 'shard-0', index: 5, term: 1, cluster: '', configuration };
  store.save(() => ({ meta, chunks: [new Uint8Array(1), new Uint8Array(1)] }), assert.ok);
  clock.advance(1_000);
  const calls: string[][] = [];
  function restore() {
    const own: string[] = [];
    calls.push(own);
    return { take: () => own.push('take'), finish: () => own.push('finish'), abandon: () => own.push('abandon') };
  }
  const snapshots = createGroupSnapshots({
    ...common,
    group: meta.group,
    store,
    state: { restore },
    applier: { applied: 0, pause() {}, restored() {} },
    restored() {},
  } as unknown as GroupSnapshotsPorts);
  snapshots.restore(5);
  while (calls[0]?.[0] === undefined) assert.ok(clock.step());
  return { clock, snapshots, calls };
}

test('a second restore discards the state that the first has half loaded', () => {
  const { clock, snapshots, calls } = halfRestored();
  snapshots.restore(5);
  clock.advance(1_000);
  snapshots.stop();
  assert.deepEqual(calls, [
    ['take', 'abandon'],
    ['take', 'take', 'finish'],
  ]);
});

test('a group that stops discards the state that it has half loaded', () => {
  const { clock, snapshots, calls } = halfRestored();
  snapshots.stop();
  clock.advance(1_000);
  assert.deepEqual(calls, [['take', 'abandon']]);
});

test.run();
