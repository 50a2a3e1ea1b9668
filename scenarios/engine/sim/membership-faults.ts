// Membership changes and leadership transfers. They are requested from the current leader, based on the configuration that it knows.
import { type Configuration, type MembershipTarget, votersOf } from '../../../src/machines/raft/membership.ts';
import type { BrokerId, Millis } from '../../../src/core/base/ids.ts';
import type { Cluster } from './cluster.ts';
import { isQuorumThroughout } from './checks/quorums.ts';
import type { MembershipFault } from './schedule.ts';

const without = (ids: readonly BrokerId[], gone: readonly BrokerId[]) => ids.filter((id) => !gone.includes(id));
const union = (ids: readonly BrokerId[], more: readonly BrokerId[]) => [...ids, ...without(more, ids)];

function targetOf(
  kind: 'add' | 'remove' | 'set',
  { voters, learners, joining }: Configuration,
  named: readonly BrokerId[],
): MembershipTarget {
  switch (kind) {
    case 'add': {
      const added = without(named, voters);
      return { voters, learners: union(learners, added), joining: union(joining, added) };
    }
    case 'remove':
      return { voters: without(voters, named), learners: without(learners, named), joining: without(joining, named) };
    case 'set':
      return { voters: named, learners: without(learners, named), joining: without(joining, named) };
  }
}

/**
 * Does not request a change after which the group might need a member that may have lost entries. That member has no vote until a quorum
 * without it has committed an entry (src/machines/raft/repair.ts), so the group would be stuck.
 * @param isOver returns true when no more changes may be requested. @param done called if the request had an effect, or may have had one.
 */
export function askForMembers(
  cluster: Cluster,
  { kind, group }: MembershipFault,
  members: readonly number[],
  timeoutMs: Millis,
  isOver: () => boolean,
  done: () => void,
): void {
  const leader = cluster.leaderOf(group);
  const checker = cluster.checkers[group];
  if (leader === undefined || checker === undefined) return;
  const process = cluster.process(leader);
  const named = members.flatMap((member) => cluster.names[member] ?? []);
  process.enter(() => {
    const raft = process.group(group);
    // A paused process gets the request late.
    if (raft === undefined || isOver()) return;
    if (kind === 'transfer') {
      const [to] = named;
      if (to !== undefined) raft.transfer(to, (error) => error === null && done());
      return;
    }
    const { index, configuration } = raft.status.configuration;
    const target = targetOf(kind, configuration, named);
    const intact = (id: BrokerId) => !checker.mayBeUncertain(cluster.names.indexOf(id));
    const joint: Configuration = { ...target, outgoing: votersOf(configuration) };
    if (target.voters.length === 0 || !isQuorumThroughout(joint, intact)) return;
    raft.changeMembership(index, target, timeoutMs, ({ outcome }) => outcome !== 'notDone' && done());
  });
}
