// How the groups of a broker share a turn of the event loop when they apply entries.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createApplier } from '../../../../src/actors/cluster/raft/applier.ts';
import type { LogStore } from '../../../../src/actors/base/stores/log/log-store.ts';
import { type ShardId, shardGroup } from '../../../../src/core/base/ids.ts';
import { limits } from '../../../../src/core/base/limits.ts';
import { createVirtualClock } from '../../../../src/streams/time/virtual-clock.ts';

const CHUNKS_IN_TURN = 4;

/** Each entry is a chunk of its own, and takes a quarter of a turn. */
function createGroups(count: number) {
  let chunks = 0;
  const deferred: (() => void)[] = [];
  const clock = {
    ...createVirtualClock(),
    monotonic: () => (chunks * limits.raft.applyTurnMs) / CHUNKS_IN_TURN,
    defer: (run: () => void) => void deferred.push(run),
  };
  const read: LogStore['read'] = (_group, index, _through, _bytes, done) =>
    done(null, [{ index, term: 1, kind: 'data', payload: new Uint8Array(0) }]);
  const appliers = Array.from({ length: count }, (_, shard) =>
    createApplier({
      group: shardGroup(shard as ShardId),
      from: 0,
      state: 0,
      log: { read } as LogStore,
      clock,
      machine: { apply: () => void chunks++ },
      onApplied() {},
      onError: (error) => assert.unreachable(error.message),
    }),
  );
  /** Returns the number of chunks that it has applied. */
  function turn(): number {
    const before = chunks;
    for (const run of deferred.splice(0)) run();
    return chunks - before;
  }
  return { appliers, turn, applied: () => appliers.map(({ applied }) => applied) };
}

test('sixteen groups that are behind apply a few chunks in each turn, and take turns', () => {
  const { appliers, turn, applied } = createGroups(16);
  for (const applier of appliers) applier.committed(10);
  assert.is(applied().filter((index) => index > 0).length, CHUNKS_IN_TURN);
  for (let count = 0; count < 50; count++) {
    // A group that goes on before the end of the turn has the rest of its time.
    assert.ok(turn() <= 2 * CHUNKS_IN_TURN);
    assert.ok(Math.max(...applied()) - Math.min(...applied()) <= 2, applied().join());
  }
  assert.equal(applied(), Array(16).fill(10));
});

test('a chunk that waits is dropped if its group stops, or gets another state', () => {
  const { appliers, turn, applied } = createGroups(CHUNKS_IN_TURN + 3);
  for (const applier of appliers) applier.committed(1);
  appliers.at(-3)?.stop();
  appliers.at(-2)?.pause();
  turn();
  assert.equal(applied().slice(-3), [0, 0, 1]);
});

test.run();
