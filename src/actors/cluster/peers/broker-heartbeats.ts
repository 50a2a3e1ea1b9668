// One heartbeat per pair of brokers, for all the Raft groups that they share.
//
//   A ── seq 7, list 3: "I lead control in term 4 and shard 9 in term 2" ──▶ B    B follows A in control, but not in shard 9
//   A ◀── seq 9, reply to seq 7: list 3, except shard 9 ──────────────────── B    A knows that its follower in control is alive
//
// `seq` counts a broker's heartbeats. "list 3" is version 3 of the list of groups that A leads and B is a member of.
//
// While a group is idle, its statecharts do not handle these heartbeats. A member asks for the state of the link when it needs it: a
// follower when its election timer fires or a candidate asks for its vote (LinkState), a leader at its heartbeat interval (Confirmation).
// A follower is told when heartbeats no longer confirm its leader. If a follower does not confirm the leader, the leader sends heartbeats
// of the group itself until it does.
//
// This file sets the pace. The other parts are heartbeat-timer.ts, heartbeat-sender.ts, heartbeat-receiver.ts, and link-reports.ts, which
// answers the members. What is known of one peer is in heartbeat-link.ts.
//
// Invariants
//   1. These heartbeats only show that a process is alive. Votes, commits and reads rely on the messages of each group.
//   2. A broker confirms a group only if its member follows the sender in that term and knows the commit index in the heartbeat. A
//      voter's reply counts from the time when the heartbeat that it answers was sent.
//   3. Heartbeats belong to one stream of one process. When the stream ends, nothing is confirmed any more. What was received before
//      still counts, like the last heartbeat before a silence. So a short interruption causes no election, unless the Raft option
//      `closedConnectionHint` is set.
//   4. A pause of this process does not count as silence of the others.
//   5. Brokers send at the same time: each follows the lowest id, or the wall clock if its links rest. Waking an idle process costs more
//      than the work it does then, so it should wake once per interval, not once for each broker.
//   6. If a follower relies on these heartbeats (`LinkState.watched`), it is told once when they end: after half of the minimum election
//      timeout without a heartbeat, when the stream ends, and when the leader no longer lists the group.
//   7. The replies measure the round trip to each broker (round-trip.ts). Each heartbeat also says whether the sender's disk is full.
//   8. While a peer's pulses arrive (transports/grpc/pulses.ts), its heartbeats may be up to `busyMs` late. A process that is killed,
//      stopped or cut off sends no pulses either, so it is replaced as quickly as without them.
//   9. In a large cluster, each heartbeat announces a rest (rests.ts), which does not count as silence. A link rests only if both ends
//      announce one, and agree on who leads.
import { cached } from '../../../core/base/cached.ts';
import type { BrokerId, GroupId, Millis, Term } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { LinkState } from '../../../machines/raft/events.ts';
import type { BrokerHeartbeat } from '../../../streams/envelope.ts';
import { alignedDelay } from '../../../streams/time/repeat.ts';
import { isResting, type Link, newLink, notePulse } from './heartbeat-link.ts';
import { createHeartbeatReceiver, type HeartbeatReceiverPorts } from './heartbeat-receiver.ts';
import { createHeartbeatSender, FOLLOWER_INTERVAL_FACTOR, type HeartbeatSenderPorts } from './heartbeat-sender.ts';
import { startHeartbeatTimer } from './heartbeat-timer.ts';
import { createLinkReports } from './link-reports.ts';
import { restMsFor, untilMultiple } from './rests.ts';
import { Slowness } from './slowness.ts';

/** What the pauses of the brokers say about them (slowness.ts). */
export interface Fitness {
  /** True if this broker keeps stalling. */
  readonly isStalling: () => boolean;
  /** True if pauses have lately taken much of its time. */
  readonly isSlow: () => boolean;
  /** True if another broker is heard, and may be given groups. */
  readonly isFit: (peer: BrokerId) => boolean;
  /** Silences of this length count as normal, because this broker is behind; 0 if it is not. */
  readonly patienceMs: () => Millis;
}

export interface BrokerHeartbeats {
  /** Call this when the stream to a peer has opened. */
  opened(peer: BrokerId): void;
  closed(peer: BrokerId): void;
  receive(from: BrokerId, heartbeat: BrokerHeartbeat): void;
  readonly notePulse: (from: BrokerId) => void;
  /** The state of the link to a leader. @param heardAt the time of the last message of the group itself. */
  linkState(leader: BrokerId, group: GroupId, term: Term, heardAt: Millis): LinkState;
  /** The longest round trip to another broker; about 0 on a quick network. */
  roundTripMs(): Millis;
  /** True if a peer is heard, and says that its disk is full. */
  isFull(peer: BrokerId): boolean;
  readonly fitness: Fitness;
  stop(): void;
}

export interface BrokerHeartbeatsPorts extends HeartbeatSenderPorts, HeartbeatReceiverPorts {
  readonly self: BrokerId;
  /** The number of other brokers in the cluster. Default: 1. */
  readonly peerCount?: (() => number) | undefined;
  /** Silences of this length count as normal, whatever was measured. */
  readonly patienceMs?: (() => Millis) | undefined;
}

/** A broker without peers has nobody to tell that it lives. Its groups only look at their disk, together with its other periodic work. */
const ALONE_MS: Millis = 1_000;

function fitnessOf(
  slowness: Slowness,
  links: ReadonlyMap<BrokerId, Link>,
  { clock, patienceMs }: BrokerHeartbeatsPorts,
): Fitness {
  return {
    isStalling: () => slowness.isStalling(clock.monotonic()),
    isSlow: () => slowness.isSlow(clock.monotonic()),
    isFit(peer) {
      const link = links.get(peer);
      return link !== undefined && !link.silent && !link.isUnfit;
    },
    patienceMs: () => (slowness.isSlow(clock.monotonic()) ? limits.pacing.patienceMs : (patienceMs?.() ?? 0)),
  };
}

/** The broker whose timing this one follows (invariant 5); null for none. */
function pacemakerOf(self: BrokerId, links: ReadonlyMap<BrokerId, Link>): BrokerId | null {
  let lowest = self;
  for (const [peer, link] of links) if (link.open && !link.silent && !isResting(link) && peer < lowest) lowest = peer;
  return lowest === self ? null : lowest;
}

/** The link after its stream has ended. It keeps its measurements, and what the peer has confirmed so far (invariant 3). */
function closedLink(link: Link, heartbeatMs: Millis): Link {
  const { version, detector, roundTrip, confirmedAt, confirmedGroups, refused } = link;
  return { ...newLink(heartbeatMs), version, detector, roundTrip, confirmedAt, confirmedGroups, refused };
}

export function createBrokerHeartbeats(ports: BrokerHeartbeatsPorts): BrokerHeartbeats {
  const { self, groups, clock, heartbeatMs, peerCount = () => 1 } = ports;
  const links = new Map<BrokerId, Link>();
  const slowness = new Slowness();
  const fitness = fitnessOf(slowness, links, ports);
  const sender = createHeartbeatSender(ports, slowness);
  const timer = startHeartbeatTimer(clock, heartbeatMs, tick);
  const receiver = createHeartbeatReceiver(ports, timer);
  const reports = createLinkReports(ports, links, timer, fitness.patienceMs);
  let longestRoundTripMs: Millis = 0;
  let stopped = false;

  function linkTo(peer: BrokerId): Link {
    return cached(links, peer, () => newLink(heartbeatMs));
  }

  function tick(): void {
    const at = clock.monotonic();
    const pausedMs = timer.ticked(at);
    slowness.paused(pausedMs, at);
    const patienceMs = fitness.patienceMs();
    const restMs = restMsFor(peerCount(), heartbeatMs);
    timer.schedule(at, nextWait(restMs));
    let longestNormalSilenceMs = links.size === 0 ? patienceMs : 0;
    longestRoundTripMs = 0;
    for (const [peer, link] of links) {
      receiver.checkSilence(peer, link, at);
      longestRoundTripMs = Math.max(longestRoundTripMs, reports.measure(peer, link, at));
      longestNormalSilenceMs = Math.max(longestNormalSilenceMs, reports.normalSilenceOf(peer, at));
    }
    for (const group of groups.values()) {
      group.beat({
        confirmation: (peer, term) => reports.confirmation(peer, group.id, term, at),
        pausedMs,
        pausedSince: (since) => timer.pausedMs(since, at),
        isBehind: patienceMs > 0,
        normalSilenceMs: longestNormalSilenceMs,
        peers: reports.peers,
      });
    }
    sender.sendRound(links, restMs, at);
  }

  function nextWait(restMs: Millis): Millis {
    if (peerCount() === 0) return alignedDelay(clock, ALONE_MS);
    if (pacemakerOf(self, links) !== null) return heartbeatMs * FOLLOWER_INTERVAL_FACTOR;
    return restMs > 0 ? untilMultiple(clock.now(), heartbeatMs) : heartbeatMs;
  }

  return {
    opened(peer) {
      linkTo(peer).open = true;
      // A broker that was alone ticks rarely, and its first peer must not wait for that.
      if (!stopped && timer.dueInMs(clock.monotonic()) > 2 * heartbeatMs) timer.tickEarly();
    },
    closed(peer) {
      const link = linkTo(peer);
      links.set(peer, closedLink(link, heartbeatMs));
      receiver.fallSilent(peer, link, clock.monotonic());
    },
    receive(from, heartbeat) {
      if (stopped) return;
      const link = linkTo(from);
      const at = clock.monotonic();
      if (!receiver.take(from, link, heartbeat, at)) return;
      sender.noteAnswer(link, heartbeat.ack, at);
      // The pacemaker's heartbeat has woken this process, so a tick that is due soon runs now (invariant 5).
      if (timer.dueInMs(at) <= heartbeatMs / 2 && from === pacemakerOf(self, links)) timer.tickEarly();
    },
    fitness,
    notePulse: (from) => notePulse(links.get(from), clock.monotonic()),
    linkState: (leader, group, term, heardAt) => reports.linkState(leader, group, term, heardAt, clock.monotonic()),
    roundTripMs: () => longestRoundTripMs,
    isFull(peer) {
      const state = reports.peers.get(peer);
      return state !== undefined && state.isHeard && state.isFull;
    },
    stop() {
      stopped = true;
      timer.stop();
    },
  };
}
