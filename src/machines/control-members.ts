// Chooses which brokers vote in the control group. The group's leader asks for the next step, carries it out, and asks again
// until there is nothing left to do.
//
//   added ──▶ learner ──▶ joining ──caught up (the leader's Raft chart promotes it)──▶ voter ─┐
//                ▲                                                                            │ one voter too many, or leaving
//                └────────────────────────────────────────────────────────────────────────────┘
//   leaving: leader? ─▶ hands over;  voter? ─▶ is replaced, and becomes a learner;  holds no replicas ─▶ removed ─▶ forgotten
//
// Invariants
//   1. No step is taken while a membership change is in progress.
//   2. There are at most `votersMax` voters, including those being promoted. Their number is odd if possible, because adding
//      one voter to an odd number does not let the group survive more failures. With two brokers, both vote, so that the state survives the loss
//      of a disk.
//   3. A voter is removed only if a majority of the remaining ones can be reached now. So a change never stops the group.
//   4. Voters stay voters unless they are leaving, there are too many, or their zone has too many (6). In the last two cases, the leader stays.
//   5. A leaving broker is forgotten (dropped from the list of brokers) once it is no member of the group and holds no replica of any shard.
//   6. If possible, voters are spread over the zones of the brokers, so that the group survives the loss of a zone.
//   7. The steps come to an end if nothing else changes.
import type { BrokerId } from '../core/base/ids.ts';
import { limits } from '../core/base/limits.ts';
import { type Configuration, isMemberOf, type MembershipTarget } from './raft/membership.ts';

export interface MembersSituation {
  /** This broker, which leads the control group. */
  readonly self: BrokerId;
  /** The group's voters and learners (raft/membership.ts); null while a change is in progress. */
  readonly configuration: Configuration | null;
  readonly brokers: ReadonlyMap<
    BrokerId,
    {
      /** True if it is being removed from the cluster. */
      readonly leaving: boolean;
      readonly hasConnected: boolean;
      /** '' if it has none. */
      readonly zone: string;
    }
  >;
  /** The state of the link to a broker. `away` means that it was lost only a moment ago. */
  readonly link: (broker: BrokerId) => 'up' | 'away' | 'down';
  readonly holdsReplicas: (broker: BrokerId) => boolean;
  /** Incremented after each failed transfer of leadership, to try another successor. */
  readonly turn: number;
}

export type MembersStep =
  | { readonly step: 'change'; readonly target: MembershipTarget }
  | { readonly step: 'handOver'; readonly to: BrokerId }
  | { readonly step: 'forget'; readonly broker: BrokerId };

const { votersMax } = limits.control;

/** The next step; null if there is nothing to do, or nothing can be done now. */
export function nextMembersStep(situation: MembersSituation): MembersStep | null {
  const { self, configuration, brokers, turn } = situation;
  if (configuration === null) return null;
  const gone = [...brokers.keys()].find((id) => hasMovedOut(situation, id) && !isMemberOf(configuration, id));
  if (gone !== undefined) return { step: 'forget', broker: gone };
  if (!isStaying(situation, self)) {
    const successors = configuration.voters.filter((id) => isStaying(situation, id) && isReachable(situation, id));
    const to = successors[turn % Math.max(1, successors.length)];
    if (to !== undefined) return { step: 'handOver', to };
  }
  const target = targetOf(situation, configuration);
  return isSame(target, configuration) ? null : { step: 'change', target };
}

const isStaying = ({ brokers }: MembersSituation, id: BrokerId): boolean => brokers.get(id)?.leaving === false;
const isReachable = ({ self, link }: MembersSituation, id: BrokerId): boolean => id === self || link(id) === 'up';

/** True if the broker is leaving and holds no replicas. */
const hasMovedOut = ({ brokers, holdsReplicas }: MembersSituation, id: BrokerId): boolean =>
  brokers.get(id)?.leaving === true && !holdsReplicas(id);

function wantedVoters(available: number): number {
  if (available <= 2) return available;
  const most = Math.min(available, votersMax);
  return most % 2 === 0 ? most - 1 : most;
}

function targetOf(situation: MembersSituation, current: Configuration): MembershipTarget {
  const candidates = candidatesFor(situation, current);
  const staying = current.voters.filter((id) => isStaying(situation, id));
  const wanted = wantedVoters(staying.length + candidates.length);
  const remaining = withoutSurplus(situation, staying, staying.length - wanted);
  const kept = remaining.length === wanted ? withoutCrowd(situation, remaining, candidates) : remaining;
  const missing = Math.max(0, wanted - kept.length);
  // A voter that leaves, or gives way to another zone, keeps its vote until it is replaced, if there is room for both.
  const leaving = current.voters.filter(
    (id) => !isStaying(situation, id) || (remaining.includes(id) && !kept.includes(id)),
  );
  const room = missing === 0 ? 0 : votersMax - kept.length - missing;
  const overlap = bestFirst(situation, leaving).slice(0, Math.max(kept.length === 0 ? 1 : 0, room));
  const reached = overlap.filter((id) => isReachable(situation, id));
  const choices = [[...kept, ...overlap], [...kept, ...reached], kept];
  const allowed = choices.find((voters) => hasMajority(situation, voters)) ?? current.voters;
  const places = Math.max(0, votersMax - allowed.length);
  const { joining } = current;
  const next = [
    ...candidates.filter((id) => joining.includes(id)),
    ...byZone(
      situation,
      candidates.filter((id) => !joining.includes(id)),
      allowed,
    ),
  ];
  return withOthers(situation, allowed, next.slice(0, Math.min(missing, places)));
}

/** Learners that can become voters; those being promoted come first. */
function candidatesFor(situation: MembersSituation, { voters, joining }: Configuration): BrokerId[] {
  const { brokers, link } = situation;
  const isStillJoining = (id: BrokerId) => joining.includes(id) && link(id) !== 'down';
  return [...brokers]
    .filter(([id, { hasConnected, leaving }]) => hasConnected && !leaving && !voters.includes(id))
    .map(([id]) => id)
    .filter((id) => isReachable(situation, id) || isStillJoining(id))
    .sort((a, b) => Number(joining.includes(b)) - Number(joining.includes(a)) || (a < b ? -1 : 1));
}

function withoutSurplus(situation: MembersSituation, voters: readonly BrokerId[], surplus: number): BrokerId[] {
  const ordered = bestFirst(situation, voters);
  const reached = byZone(
    situation,
    ordered.filter((id) => isReachable(situation, id)),
  );
  return [...reached, ...ordered.filter((id) => !reached.includes(id))].slice(0, voters.length - Math.max(0, surplus));
}

/**
 * Leaves out one voter of the zone with the most voters, if it has at least two more than the zone of a candidate. The candidate then takes
 * its place. The leader is never left out.
 */
function withoutCrowd(
  situation: MembersSituation,
  voters: readonly BrokerId[],
  candidates: readonly BrokerId[],
): readonly BrokerId[] {
  const inZoneOf = (id: BrokerId) => voters.filter((other) => zoneOf(situation, other) === zoneOf(situation, id));
  const fewest = Math.min(...candidates.filter((id) => isReachable(situation, id)).map((id) => inZoneOf(id).length));
  const others = bestFirst(situation, voters).filter((id) => id !== situation.self);
  const most = Math.max(...others.map((id) => inZoneOf(id).length));
  const replaced = most < fewest + 2 ? undefined : others.findLast((id) => inZoneOf(id).length === most);
  return replaced === undefined ? voters : voters.filter((id) => id !== replaced);
}

const zoneOf = ({ brokers }: MembersSituation, id: BrokerId): string => brokers.get(id)?.zone ?? '';

/** Orders brokers so that their zones take turns. @param chosen brokers that were chosen before, whose zones count, too. */
function byZone(
  situation: MembersSituation,
  ids: readonly BrokerId[],
  chosen: readonly BrokerId[] = [],
): readonly BrokerId[] {
  const turnOf = (id: BrokerId, at: number) =>
    [...chosen, ...ids.slice(0, at)].filter((other) => zoneOf(situation, other) === zoneOf(situation, id)).length;
  return ids
    .map((id, at) => ({ id, turn: turnOf(id, at) }))
    .sort((a, b) => a.turn - b.turn)
    .map(({ id }) => id);
}

/** The leader first, then brokers that can be reached, then by id. */
function bestFirst(situation: MembersSituation, ids: readonly BrokerId[]): BrokerId[] {
  return ids.toSorted(
    (a, b) =>
      Number(b === situation.self) - Number(a === situation.self) ||
      Number(isReachable(situation, b)) - Number(isReachable(situation, a)) ||
      (a < b ? -1 : 1),
  );
}

function hasMajority(situation: MembersSituation, voters: readonly BrokerId[]): boolean {
  return voters.filter((id) => isReachable(situation, id)).length * 2 > voters.length;
}

/** Adds all other brokers as learners, except those that have moved out. */
function withOthers(
  situation: MembersSituation,
  voters: readonly BrokerId[],
  joining: readonly BrokerId[],
): MembershipTarget {
  const learners = [...situation.brokers.keys()].filter((id) => !voters.includes(id) && !hasMovedOut(situation, id));
  return { voters: voters.toSorted(), learners: learners.sort(), joining: joining.toSorted() };
}

const isSame = (target: MembershipTarget, current: Configuration): boolean =>
  isSameSet(target.voters, current.voters) &&
  isSameSet(target.learners, current.learners) &&
  isSameSet(target.joining, current.joining);

const isSameSet = (left: readonly BrokerId[], right: readonly BrokerId[]): boolean =>
  left.length === right.length && left.every((id) => right.includes(id));
