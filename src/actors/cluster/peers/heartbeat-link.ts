// What a broker remembers of the heartbeats to and from one peer (broker-heartbeats.ts).
import type { BrokerId, GroupId, LogIndex, Millis, Term } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { type FailureDetector, newDetector } from '../../../machines/raft/failure-detector.ts';
import type { BrokerHeartbeat, LedGroup } from '../../../streams/envelope.ts';
import type { RaftGroup } from '../raft/raft-group.ts';
import { createRoundTrip, type RoundTrip } from './round-trip.ts';

export interface Link {
  open: boolean;
  // The heartbeats to the peer.
  sentAt: Millis;
  /** The rest that the last one announced. */
  restMs: Millis;
  /** True if the peer waits to learn which groups this broker confirms. */
  owesReply: boolean;
  /** The list of groups that this broker leads, as it was last sent. */
  ledGroups: readonly LedGroup[];
  /** The version of that list. */
  version: number;
  /** The newest list that the peer has acknowledged; 0 for none. */
  acknowledged: number;
  /** The last list that the peer had, and when it last confirmed the groups in it. */
  confirmedGroups: { readonly version: number; readonly ledGroups: readonly LedGroup[] };
  confirmedAt: Millis;
  /** Groups that the peer does not confirm, and when it last did. */
  refused: ReadonlyMap<GroupId, Millis>;
  /** The newest heartbeat that the peer has answered. */
  answeredSeq: number;
  roundTrip: RoundTrip;
  // The heartbeats from the peer.
  isFull: boolean;
  isUnfit: boolean;
  peerRestMs: Millis;
  peerRunId: number;
  seq: number;
  heardVersion: number;
  heardGroups: readonly LedGroup[];
  heardTerms: ReadonlyMap<GroupId, Term>;
  heardAt: Millis;
  pulseAt: Millis;
  /** True if the groups were told that the peer is silent. */
  silent: boolean;
  /** The groups in the peer's list that this broker does not confirm. */
  refusing: readonly GroupId[];
  detector: FailureDetector;
}

export const NEVER: Millis = Number.NEGATIVE_INFINITY;

export const newLink = (heartbeatMs: Millis): Link => ({
  open: false,
  sentAt: NEVER,
  restMs: 0,
  owesReply: false,
  ledGroups: [],
  version: 1,
  acknowledged: 0,
  confirmedAt: NEVER,
  confirmedGroups: { version: 0, ledGroups: [] },
  refused: new Map(),
  answeredSeq: 0,
  roundTrip: createRoundTrip(heartbeatMs),
  isFull: false,
  isUnfit: false,
  peerRestMs: 0,
  ...nothingHeard(),
  detector: newDetector,
});
export const nothingHeard = () => ({
  peerRunId: 0,
  seq: 0,
  heardVersion: 0,
  heardGroups: [],
  heardTerms: new Map<GroupId, Term>(),
  heardAt: NEVER,
  pulseAt: NEVER,
  silent: true,
  refusing: [],
});

export const isResting = (link: Link): boolean => link.restMs > 0 && link.peerRestMs > 0;

/** The peer's silence begins when the rest after its last heartbeat is over. */
export const heardUntil = (link: Link, at: Millis): Millis => Math.min(at, link.heardAt + link.peerRestMs);

/** True if a heartbeat cannot wait for the shared tick. Timers are not exact, so a rest lasts until half an interval after its end. */
export function isUrgent(link: Link, at: Millis, heartbeatMs: Millis): boolean {
  const isSettled = link.acknowledged === link.version && link.refused.size === 0 && !link.owesReply;
  return !isResting(link) || !isSettled || at - link.sentAt > link.restMs + heartbeatMs / 2;
}

export function notePulse(link: Link | undefined, at: Millis): void {
  if (link !== undefined && at - heardUntil(link, at) <= limits.peers.busyMs) link.pulseAt = at;
}

/** With this as the normal silence, a follower's timeout begins at the last pulse, or after its rest. */
export const pulsedSilenceMs = ({ pulseAt, heardAt }: Link, electionMinMs: Millis): Millis =>
  pulseAt > heardAt ? electionMinMs + pulseAt - heardAt : 0;

/** Brings the list of the groups that this broker leads up to date. @returns the commit index of each. */
export function updateList(link: Link, peer: BrokerId, groups: ReadonlyMap<GroupId, RaftGroup>): LogIndex[] {
  const ledGroups: LedGroup[] = [];
  const commits: LogIndex[] = [];
  for (const [group, member] of groups) {
    const claim = member.claimTo(peer);
    if (claim === null) continue;
    ledGroups.push({ group, term: claim.term });
    commits.push(claim.commit);
  }
  if (!areEqual(ledGroups, link.ledGroups)) {
    link.ledGroups = ledGroups;
    link.version++;
  }
  return commits;
}

/** Finds the groups in the peer's list that this broker does not confirm. */
export function prepareReply(
  link: Link,
  peer: BrokerId,
  { ledGroups, commits }: BrokerHeartbeat,
  groups: ReadonlyMap<GroupId, RaftGroup>,
): void {
  const wasRefusing = link.refusing.length > 0;
  link.refusing = link.heardGroups
    .filter(({ group, term }, at) => groups.get(group)?.follows(peer, term, commits[at] ?? 0) !== true)
    .map(({ group }) => group);
  link.owesReply ||= ledGroups !== null || link.heardVersion === 0 || wasRefusing || link.refusing.length > 0;
}

/** Records which groups a reply confirms. @param askedAt when the heartbeat that it answers was sent. */
export function noteConfirmed(link: Link, ack: NonNullable<BrokerHeartbeat['ack']>, askedAt: Millis): void {
  link.acknowledged = ack.version;
  const before = link.confirmedGroups;
  if (ack.version === link.version && ack.version !== before.version)
    link.confirmedGroups = { version: link.version, ledGroups: link.ledGroups };
  const { version, ledGroups } = link.confirmedGroups;
  if (ack.version !== version) return;
  const { confirmedAt, refused } = link;
  const lastConfirmed = (group: GroupId): Millis => {
    const term = ledGroups.find((line) => line.group === group)?.term;
    const wasListed = before.ledGroups.some((line) => line.group === group && line.term === term);
    return wasListed ? (refused.get(group) ?? confirmedAt) : NEVER;
  };
  link.refused = new Map(ack.refused.map((group) => [group, lastConfirmed(group)]));
  link.confirmedAt = askedAt;
}

function areEqual(left: readonly LedGroup[], right: readonly LedGroup[]): boolean {
  return (
    left.length === right.length &&
    left.every(({ group, term }, at) => group === right[at]?.group && term === right[at].term)
  );
}
