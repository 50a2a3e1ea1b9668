// Quorums for the checkers and the faults: a majority of the voters, and also of the old voters during a membership change.
import type { BrokerId } from '../../../../src/core/base/ids.ts';
import type { Configuration } from '../../../../src/machines/raft/membership.ts';

const isMajority = (voters: readonly BrokerId[], has: (voter: BrokerId) => boolean): boolean =>
  voters.filter(has).length > voters.length / 2;

/** True if the members for which `has` is true are a quorum. */
export function isQuorum({ voters, outgoing }: Configuration, has: (voter: BrokerId) => boolean): boolean {
  return isMajority(voters, has) && (outgoing.length === 0 || isMajority(outgoing, has));
}

/** This runs after every turn of a member, and `sort` takes several times as long for so few values. */
function reachedByMajority(voters: readonly BrokerId[], valueOf: (voter: BrokerId) => number): number {
  const descending: number[] = [];
  for (const voter of voters) {
    const value = valueOf(voter);
    let at = descending.length;
    for (; at > 0 && (descending[at - 1] as number) < value; at--) descending[at] = descending[at - 1] as number;
    descending[at] = value;
  }
  return descending[Math.floor(voters.length / 2)] ?? 0;
}

/** The highest value that a quorum has reached. */
export function reachedByQuorum({ voters, outgoing }: Configuration, valueOf: (voter: BrokerId) => number): number {
  const reached = reachedByMajority(voters, valueOf);
  return outgoing.length === 0 ? reached : Math.min(reached, reachedByMajority(outgoing, valueOf));
}

/**
 * True if these members are enough to keep a committed entry. Every later leader has a majority of the voters of the newest committed
 * configuration, whether the change to it is finished or not. A leader that finishes the change counts only these voters, so its commits may
 * be on no other members.
 */
export function isKeptBy({ voters }: Configuration, has: (voter: BrokerId) => boolean): boolean {
  return isMajority(voters, has);
}

/**
 * True if these members stay a quorum while the `joining` learners become voters. They do so one at a time, and the worst case is that only
 * those for which `has` is false have done so.
 */
export function isQuorumThroughout(configuration: Configuration, has: (voter: BrokerId) => boolean): boolean {
  const others = configuration.joining.filter((id) => !has(id));
  return isQuorum(configuration, has) && isMajority([...configuration.voters, ...others], has);
}
