// Which brokers take over the groups that a stopping broker leads. test/sim/cluster/raft-groups.test.ts tests this with whole groups.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { handOver, type HandOverPorts } from '../../../../src/actors/broker/handover.ts';
import type { RaftGroup } from '../../../../src/actors/cluster/raft/raft-group.ts';
import type { BrokerId, GroupId } from '../../../../src/core/base/ids.ts';
import { limits } from '../../../../src/core/base/limits.ts';
import { createVirtualClock } from '../../../../src/streams/time/virtual-clock.ts';
import { createFakeRaft } from '../../../support/fake-raft.ts';

const [A, B, C, D] = ['a', 'b', 'c', 'd'] as [BrokerId, BrokerId, BrokerId, BrokerId];

interface Settings {
  readonly wanted?: HandOverPorts['wanted'];
  readonly isLinked?: HandOverPorts['isLinked'];
}

/** Returns the new leader of each group. @param upToDate the brokers that keep up with the leader. */
function successors(ids: readonly GroupId[], upToDate: readonly BrokerId[], settings: Settings = {}): BrokerId[] {
  const clock = createVirtualClock();
  const newLeaders: BrokerId[] = [];
  const groups = ids.map((id): RaftGroup => {
    const raft = createFakeRaft(id, [A, B, C, D], { apply() {} });
    raft.become({ role: 'leader' });
    return Object.assign(raft, {
      keepsUp: (peer: BrokerId) => upToDate.includes(peer),
      transfer: (to: BrokerId, done: (error: Error | null) => void) => {
        newLeaders.push(to);
        clock.defer(() => done(null));
      },
    });
  });
  let ends = 0;
  const { wanted = () => [], isLinked = () => true } = settings;
  handOver({ groups, wanted, isLinked, clock }, () => ends++);
  clock.advance(limits.supervisor.handOverMs - 1);
  assert.is(ends, 1);
  assert.is(clock.pending, 0, 'no timer is left');
  return newLeaders;
}

test('each shard goes to the next broker in its layout that can lead it', () => {
  const layout: Record<string, BrokerId[]> = { 'shard-0': [A, D, B], 'shard-1': [A, B, C], 'shard-2': [A, C, D] };
  const wanted = (group: GroupId) => layout[group] ?? [];
  assert.equal(successors(['shard-0', 'shard-1', 'shard-2'], [B, C, D], { wanted }), [D, B, C]);
  assert.equal(successors(['shard-0', 'shard-1', 'shard-2'], [B, C], { wanted }), [B, B, C], 'd does not keep up');
  const isLinked = (broker: BrokerId) => broker !== B;
  assert.equal(
    successors(['shard-0', 'shard-1', 'shard-2'], [B, C, D], { wanted, isLinked }),
    [D, C, C],
    'b cannot be reached',
  );
});

test('if no broker in the layout can lead a group, groups are distributed by their numbers', () => {
  const ids: GroupId[] = ['control', 'shard-0', 'shard-1', 'shard-2', 'shard-3', 'shard-4'];
  assert.equal(successors(ids, [B, C, D]), [B, C, D, B, C, D]);
  assert.equal(successors(ids, [C]), [C, C, C, C, C, C]);
  assert.equal(successors(ids, []), []);
});

test.run();
