// Moves a shard to the brokers that the layout names. The shard's leader asks for the next step, carries it out, and asks again
// until there is nothing left to do.
//
//   wanted, not a member ──▶ learner ──caught up (the leader's Raft chart promotes it)──▶ voter ──▶ one voter too many
//   voter, not wanted ──▶ leader? hands over ──▶ removed
//   all as wanted ──▶ the first wanted broker becomes the leader (if `isQuiet`)
//
// Invariants
//   1. No step while a membership change is in progress.
//   2. A voter is removed only after another one has replaced it, or if it needs no replacement. Wanted voters are never removed.
//   3. A voter is removed only if a majority of the remaining ones can be reached and has nearly caught up. So a change never
//      stops the group.
//   4. There is at most one voter more than wanted, unless there were more before. Of the unwanted voters, unreachable ones are removed first,
//      and the leader last.
//   5. Only brokers that can be reached now are added. If a wanted broker is down, the move waits for it.
//   6. A voter that can be reached is removed only when all reachable wanted voters have the shard's history: it may have the only copy.
//   7. The steps come to an end if nothing else changes.
import type { BrokerId } from '../core/base/ids.ts';
import type { Configuration, MembershipTarget } from './raft/membership.ts';

export interface ShardSituation {
  /** This broker, which leads the shard. */
  readonly self: BrokerId;
  /** The committed configuration; null while a change is in progress. */
  readonly configuration: Configuration | null;
  /** The brokers that the layout names; the first one should lead. */
  readonly wanted: readonly BrokerId[];
  readonly isLinked: (broker: BrokerId) => boolean;
  /** True if the broker holds nearly everything that is committed. */
  readonly keepsUp: (broker: BrokerId) => boolean;
  /** True if the broker has copied and verified the history files of the shard. */
  readonly hasHistory: (broker: BrokerId) => boolean;
  /** True if leadership may move to the first wanted broker: nothing has changed for a while, and it would not be overloaded. */
  readonly isQuiet: boolean;
}

export type ShardStep =
  /** A new replica starts to copy the shard's data. */
  | { readonly step: 'add'; readonly target: MembershipTarget }
  | { readonly step: 'change'; readonly target: MembershipTarget }
  | { readonly step: 'handOver'; readonly to: BrokerId; readonly why: string };

/** The next step; null if there is nothing to do, or the group has to wait. */
export function nextShardStep(situation: ShardSituation): ShardStep | null {
  const { configuration, wanted } = situation;
  if (configuration === null || wanted.length === 0) return null;
  return (
    dismissal(situation, configuration) ??
    removal(situation, configuration) ??
    addition(situation, configuration) ??
    leadership(situation, configuration)
  );
}

/** Removes unwanted learners, and marks the others for promotion. */
function dismissal({ wanted }: ShardSituation, { voters, learners, joining }: Configuration): ShardStep | null {
  const kept = learners.filter((id) => wanted.includes(id));
  if (kept.length === learners.length && kept.length === joining.length) return null;
  return { step: 'change', target: { voters, learners: kept, joining: kept } };
}

/** Removes one unwanted voter, or hands over its leadership first. */
function removal(situation: ShardSituation, { voters, learners, joining }: Configuration): ShardStep | null {
  const { self, wanted } = situation;
  const surplus = voters.filter((id) => !wanted.includes(id));
  const isReplaced = voters.length > wanted.length || wanted.every((id) => voters.includes(id));
  if (surplus.length === 0 || !isReplaced) return null;
  const removed = surplus.find((id) => !isReachable(situation, id)) ?? surplus.find((id) => id !== self) ?? self;
  const successors = wanted.filter((id) => voters.includes(id) && isReachable(situation, id));
  // Unlike `every`, `filter` calls `hasHistory` for each of them, so all are asked at once.
  if (isReachable(situation, removed) && successors.filter(situation.hasHistory).length < successors.length)
    return null;
  if (removed === self) return handOver(situation, voters);
  const remaining = voters.filter((id) => id !== removed);
  const ready = remaining.filter((id) => isReady(situation, id));
  if (ready.length <= remaining.length / 2) return null;
  return { step: 'change', target: { voters: remaining, learners, joining } };
}

/** Hands over leadership to the first wanted voter that is ready. */
function handOver(situation: ShardSituation, voters: readonly BrokerId[]): ShardStep | null {
  const to = situation.wanted.find((id) => id !== situation.self && voters.includes(id) && isReady(situation, id));
  return to === undefined ? null : { step: 'handOver', to, why: `the shard moves away from ${situation.self}` };
}

/** Adds the next wanted broker as a learner. It replaces a learner that has become unreachable, which is added again when it returns. */
function addition(situation: ShardSituation, { voters, learners, joining }: Configuration): ShardStep | null {
  const { wanted } = situation;
  const isCopying = joining.some((id) => isReachable(situation, id));
  const next = wanted.find((id) => !voters.includes(id) && !learners.includes(id) && isReachable(situation, id));
  if (next === undefined || isCopying || voters.length > wanted.length) return null;
  return { step: 'add', target: { voters, learners: [next], joining: [next] } };
}

/** Once all replicas are in place, transfers leadership to the first wanted broker. */
function leadership(situation: ShardSituation, { voters }: Configuration): ShardStep | null {
  const { self, wanted, isQuiet } = situation;
  const [first] = wanted;
  if (!isQuiet || first === undefined || first === self || !wanted.every((id) => voters.includes(id))) return null;
  if (!isReady(situation, first) || !situation.hasHistory(first)) return null;
  return { step: 'handOver', to: first, why: 'that is its usual leader' };
}

const isReachable = ({ self, isLinked }: ShardSituation, id: BrokerId): boolean => id === self || isLinked(id);
const isReady = ({ self, isLinked, keepsUp }: ShardSituation, id: BrokerId): boolean =>
  id === self || (isLinked(id) && keepsUp(id));
