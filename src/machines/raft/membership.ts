// The configuration of a group (§4 of Ongaro's dissertation): its voters and learners, and how they change by joint consensus (§4.3).
//
//   {a b c} ──change──▶ joint: {a b c} and {b c d} ──once that is committed──▶ {b c d}
//                       needs a majority of each half             (appended by the leader at that time)
//
// A configuration is a log entry. A member uses it as soon as it is in its log, committed or not (§4.1). If the entry is
// truncated, the previous configuration is in force again. So a member remembers the newest applied configuration, and all later ones.
//
// Invariants
//   1. The history ascends by index and is never empty. Its last configuration is in force.
//   2. One change at a time: a leader appends a configuration only when the one in force is committed, and so is an entry of its
//      own term. (Without the latter, single-server changes are unsafe, as Ongaro reported in 2015.)
//   3. Only the votes and replies of voters, in either half, count. The leader promotes a learner that is to become a
//      voter (`joining`) once it has caught up.
import { present } from '../../core/base/assert.ts';
import type { BrokerId, LogIndex } from '../../core/base/ids.ts';

export interface Configuration {
  readonly voters: readonly BrokerId[];
  /** The previous voters, while a joint change is in progress; otherwise empty. */
  readonly outgoing: readonly BrokerId[];
  /** Members that receive all entries but have no vote. */
  readonly learners: readonly BrokerId[];
  /** Learners that will become voters. */
  readonly joining: readonly BrokerId[];
}

export interface PlacedConfiguration {
  /** The index of its entry; 0 for the configuration that the group was founded with. */
  readonly index: LogIndex;
  readonly configuration: Configuration;
}

export type ConfigurationHistory = readonly PlacedConfiguration[];

/** The members that a change asks for. */
export type MembershipTarget = Pick<Configuration, 'voters' | 'learners' | 'joining'>;

export const foundedBy = (voters: readonly BrokerId[]): ConfigurationHistory => [
  { index: 0, configuration: { voters: voters.toSorted(), outgoing: [], learners: [], joining: [] } },
];

export function inForce(history: ConfigurationHistory): PlacedConfiguration {
  return present(history.at(-1), 'a group has a configuration');
}

export const isJoint = ({ outgoing }: Configuration): boolean => outgoing.length > 0;

export function isVoterIn({ voters, outgoing }: Configuration, id: BrokerId): boolean {
  return voters.includes(id) || outgoing.includes(id);
}

export function isMemberOf(configuration: Configuration, id: BrokerId): boolean {
  return isVoterIn(configuration, id) || configuration.learners.includes(id);
}

/** The voters of both halves, sorted. */
export function votersOf({ voters, outgoing }: Configuration): readonly BrokerId[] {
  return outgoing.length === 0 ? voters : [...new Set([...voters, ...outgoing])].sort();
}

/** All members, sorted. */
export function membersOf(configuration: Configuration): readonly BrokerId[] {
  return [...new Set([...votersOf(configuration), ...configuration.learners])].sort();
}

/** The members that a leader replicates to. Includes those that an uncommitted configuration removes, so that they learn of it. */
export function peersIn(history: ConfigurationHistory, self: BrokerId, commit: LogIndex): readonly BrokerId[] {
  const { index, configuration } = inForce(history);
  const before = index > commit ? history.at(-2)?.configuration : undefined;
  const all = before === undefined ? membersOf(configuration) : [...membersOf(before), ...membersOf(configuration)];
  return [...new Set(all)].filter((member) => member !== self).sort();
}

/** Truncates the history after `cutAfter`, then adds the configurations of new entries. */
export function withEntries(
  history: ConfigurationHistory,
  added: readonly PlacedConfiguration[],
  cutAfter: LogIndex,
): ConfigurationHistory {
  // The usual case, for every message with entries. In all others the result is a new array, so the caller computes the peers again: with
  // several configurations, a commit can change them.
  if (added.length === 0 && history.length === 1) return history;
  const kept = history.filter(({ index }, at) => at === 0 || index <= cutAfter);
  const end = inForce(kept).index;
  return [...kept, ...added.filter(({ index }) => index > end)];
}

/** The configuration in force at `applied`, and all later ones. */
export function sinceApplied(history: ConfigurationHistory, applied: LogIndex): ConfigurationHistory {
  const last = history.findLastIndex(({ index }) => index <= applied);
  return last <= 0 ? history : history.slice(last);
}

/** The configuration in force at `index`. */
export function configurationAt(history: ConfigurationHistory, index: LogIndex): PlacedConfiguration {
  return history.findLast((placed) => placed.index <= index) ?? present(history[0], 'a group has a configuration');
}

/** The configuration to append for a change to `target`, or a message that says why the change is not possible. */
export function changeTo(current: Configuration, target: MembershipTarget): Configuration | string {
  const voters = [...new Set(target.voters)].sort();
  const learners = [...new Set(target.learners)].filter((id) => !voters.includes(id)).sort();
  const joining = [...new Set(target.joining)].filter((id) => learners.includes(id)).sort();
  if (voters.length === 0) return 'a group needs at least one voter';
  const votersStay = areSame(voters, current.voters);
  if (votersStay && areSame(learners, current.learners) && areSame(joining, current.joining))
    return 'the group already has these members';
  return { voters, outgoing: votersStay ? [] : current.voters, learners, joining };
}

/** The configuration that ends a joint one. */
export const afterJoint = ({ voters, learners, joining }: Configuration): Configuration => ({
  voters,
  outgoing: [],
  learners,
  joining,
});

/** Makes the learner `id` a voter. */
export function promoted(current: Configuration, id: BrokerId): Configuration {
  const others = (ids: readonly BrokerId[]) => ids.filter((other) => other !== id);
  return {
    voters: [...current.voters, id].sort(),
    outgoing: current.voters,
    learners: others(current.learners),
    joining: others(current.joining),
  };
}

const areSame = (left: readonly BrokerId[], right: readonly BrokerId[]): boolean =>
  left.length === right.length && left.every((id, at) => id === right[at]);
