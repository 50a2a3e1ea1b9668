// Answers what Raft members ask about the heartbeats between brokers (broker-heartbeats.ts). A follower asks when it last heard its leader,
// and a leader asks when a follower last confirmed it. This file only reads the links, apart from their estimates of the round trip.
import type { BrokerId, GroupId, Millis, Term } from '../../../core/base/ids.ts';
import type { Confirmation, LinkState } from '../../../machines/raft/events.ts';
import { normalSilenceMs } from '../../../machines/raft/failure-detector.ts';
import type { PeerState } from '../raft/raft-group.ts';
import { heardUntil, isResting, type Link, NEVER, pulsedSilenceMs } from './heartbeat-link.ts';
import type { Pauses } from './heartbeat-timer.ts';

interface LinkReports {
  /** The other brokers at the last tick. */
  readonly peers: ReadonlyMap<BrokerId, PeerState>;
  /** Call this at each tick, to update `peers`. @returns the round trip to the peer. */
  measure(peer: BrokerId, link: Link, at: Millis): Millis;
  /** Silences of the peer up to this long are normal at the moment. */
  normalSilenceOf(peer: BrokerId, at: Millis): Millis;
  /** The peer's last confirmation of a group that this broker leads in this term; null if none is known. */
  confirmation(peer: BrokerId, group: GroupId, term: Term, at: Millis): Confirmation | null;
  /** The state of the link to a leader. @param heardAt the time of the last message of the group itself. */
  linkState(leader: BrokerId, group: GroupId, term: Term, heardAt: Millis, at: Millis): LinkState;
}

/** Two intervals for the heartbeat and two for its reply, as each can be up to one interval late. */
const CONFIRMED_FOR_INTERVALS = 4;

/** @param patienceMs silences of this length count as normal, because this broker is behind. */
export function createLinkReports(
  { heartbeatMs, electionMinMs }: { readonly heartbeatMs: Millis; readonly electionMinMs: Millis },
  links: ReadonlyMap<BrokerId, Link>,
  pauses: Pauses,
  patienceMs: () => Millis,
): LinkReports {
  const peers = new Map<BrokerId, PeerState>();
  const roundTripTo = (peer: BrokerId): Millis => peers.get(peer)?.roundTripMs ?? 0;

  /** The usual gaps, and a round trip: a lost packet holds up the stream for that long, and an election would take longer. */
  function normalSilenceOf(peer: BrokerId, at: Millis): Millis {
    const link = links.get(peer);
    if (link === undefined) return 0;
    const learnedMs = normalSilenceMs(link.detector, at) + roundTripTo(peer);
    return link.open ? Math.max(learnedMs, patienceMs(), pulsedSilenceMs(link, electionMinMs)) : learnedMs;
  }

  return {
    peers,
    measure(peer, link, at) {
      const roundTripMs = link.roundTrip.tick(at);
      peers.set(peer, { roundTripMs, isHeard: !link.silent, isFull: link.isFull });
      return roundTripMs;
    },
    normalSilenceOf,
    confirmation(peer, group, term, at) {
      const link = links.get(peer);
      if (link?.confirmedGroups.ledGroups.some((line) => line.group === group && line.term === term) !== true)
        return null;
      const refusedAfter = link.refused.get(group);
      if (refusedAfter !== undefined) return refusedAfter === NEVER ? null : { at: refusedAfter, isRecent: false };
      // The rests that both ends have announced do not count as silence.
      const confirmedAt = Math.min(at, link.confirmedAt + (isResting(link) ? link.restMs + link.peerRestMs : 0));
      const recentMs = CONFIRMED_FOR_INTERVALS * heartbeatMs + roundTripTo(peer);
      // If the list has changed and the reply to the new one is on its way, the peer is not silent.
      return { at: confirmedAt, isRecent: link.acknowledged === link.version && at - confirmedAt < recentMs };
    },
    linkState(leader, group, term, heardAt, at) {
      const link = links.get(leader);
      const isInLedGroups = link?.heardTerms.get(group) === term;
      const last = isInLedGroups ? Math.max(heardAt, heardUntil(link, at)) : heardAt;
      return {
        heardAt: pauses.withoutPauses(last, at),
        normalSilenceMs: normalSilenceOf(leader, at),
        watched: isInLedGroups && !link.silent,
      };
    },
  };
}
