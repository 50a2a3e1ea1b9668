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
import { present } from '../../../core/base/assert.ts';
import { cached } from '../../../core/base/cached.ts';
import type { BrokerId, GroupId, Millis, Term } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { LinkState, Confirmation } from '../../../machines/raft/events.ts';
import { arrived, normalSilenceMs } from '../../../machines/raft/failure-detector.ts';
import type { Clock, Timer } from '../../../streams/time/clock.ts';
import type { BrokerHeartbeat } from '../../../streams/envelope.ts';
import type { Random } from '../../../streams/random.ts';
import { alignedDelay } from '../../../streams/time/repeat.ts';
import type { PeerState, RaftGroup } from '../raft/raft-group.ts';
import {
  heardUntil,
  isResting,
  isUrgent,
  type Link,
  NEVER,
  newLink,
  noteConfirmed,
  notePulse,
  nothingHeard,
  prepareReply,
  pulsedSilenceMs,
  updateList,
} from './heartbeat-link.ts';
import { createProcessPauses } from './process-pauses.ts';
import { isSharedTick, restMsFor, untilMultiple } from './rests.ts';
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

export interface BrokerHeartbeatsPorts {
  readonly self: BrokerId;
  readonly groups: ReadonlyMap<GroupId, RaftGroup>;
  readonly clock: Clock;
  readonly random: Random;
  readonly heartbeatMs: Millis;
  /** Followers are told of a silence after half of this time. */
  readonly electionMinMs: Millis;
  /** Longer silences end in an election, so the failure detector counts them as this long. */
  readonly electionMaxMs: Millis;
  /** True if the disk of this broker has no space for proposals. */
  readonly isFull?: () => boolean;
  /** The number of other brokers in the cluster. Default: 1. */
  readonly peerCount?: (() => number) | undefined;
  /** Silences of this length count as normal, whatever was measured. */
  readonly patienceMs?: (() => Millis) | undefined;
  readonly send: (to: BrokerId, heartbeat: BrokerHeartbeat) => void;
}

/** The number of sent heartbeats to remember. Replies to older ones are ignored. By default, these are the last 25 s. */
const REMEMBERED = 512;
/** Two intervals for the heartbeat and two for its reply, as each can be up to one interval late. */
const CONFIRMED_FOR_INTERVALS = 4;
/** A broker that follows another one's timing waits this much longer than the interval, and then sends by itself. */
const FOLLOWER_INTERVAL_FACTOR = 1.1;
/** A broker without peers has nobody to tell that it lives. Its groups only look at their disk, together with its other periodic work. */
const ALONE_MS: Millis = 1_000;
const RUN_ID_MAX = 0x7fff_ffff;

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

export function createBrokerHeartbeats(ports: BrokerHeartbeatsPorts): BrokerHeartbeats {
  const { self, groups, clock, heartbeatMs, electionMinMs, electionMaxMs, peerCount = () => 1 } = ports;
  const links = new Map<BrokerId, Link>();
  const pauses = createProcessPauses(heartbeatMs / 2);
  const slowness = new Slowness();
  const fitness = fitnessOf(slowness, links, ports);
  const runId = ports.random.integer(1, RUN_ID_MAX);
  const sentAt = new Float64Array(REMEMBERED);
  /** The other brokers at the last tick. */
  const peers = new Map<BrokerId, PeerState>();
  let longestRoundTripMs: Millis = 0;
  let seq = 0;
  let stopped = false;
  let dueAt = clock.monotonic() + heartbeatMs;
  let timer: Timer = clock.after(heartbeatMs, tick);

  function linkTo(peer: BrokerId): Link {
    return cached(links, peer, () => newLink(heartbeatMs));
  }

  function tick(): void {
    const at = clock.monotonic();
    const pausedMs = pauses.ticked(dueAt, at);
    slowness.paused(pausedMs, at);
    const patienceMs = fitness.patienceMs();
    const restMs = restMsFor(peerCount(), heartbeatMs);
    const wait = nextWait(restMs);
    dueAt = at + wait;
    timer = clock.after(wait, tick);
    let longestNormalSilenceMs = links.size === 0 ? patienceMs : 0;
    longestRoundTripMs = 0;
    for (const [peer, link] of links) {
      // Half of the timeout, so that noticing it one tick late is still early enough.
      if (!link.silent && silenceMs(link, at) >= electionMinMs / 2) fallSilent(peer, link, at);
      const roundTripMs = link.roundTrip.tick(at);
      peers.set(peer, { roundTripMs, isHeard: !link.silent, isFull: link.isFull });
      longestRoundTripMs = Math.max(longestRoundTripMs, roundTripMs);
      longestNormalSilenceMs = Math.max(longestNormalSilenceMs, normalSilenceOf(peer, at));
    }
    for (const group of groups.values()) {
      group.beat({
        confirmation: (peer, term) => confirmation(peer, group.id, term, at),
        pausedMs,
        pausedSince: (since) => pauses.within(since, at, dueAt),
        isBehind: patienceMs > 0,
        normalSilenceMs: longestNormalSilenceMs,
        peers,
      });
    }
    seq++;
    sentAt[seq % REMEMBERED] = at;
    for (const [peer, link] of links) if (link.open) sendIfDue(peer, link, restMs, at);
  }

  function nextWait(restMs: Millis): Millis {
    if (peerCount() === 0) return alignedDelay(clock, ALONE_MS);
    if (pacemaker() !== null) return heartbeatMs * FOLLOWER_INTERVAL_FACTOR;
    return restMs > 0 ? untilMultiple(clock.now(), heartbeatMs) : heartbeatMs;
  }

  const roundTripTo = (peer: BrokerId): Millis => peers.get(peer)?.roundTripMs ?? 0;

  /** The usual gaps, and a round trip: a lost packet holds up the stream for that long, and an election would take longer. */
  function normalSilenceOf(peer: BrokerId, at: Millis): Millis {
    const link = links.get(peer);
    if (link === undefined) return 0;
    const learnedMs = normalSilenceMs(link.detector, at) + roundTripTo(peer);
    return link.open ? Math.max(learnedMs, fitness.patienceMs(), pulsedSilenceMs(link, electionMinMs)) : learnedMs;
  }

  /** The broker whose timing this one follows; null for none. */
  function pacemaker(): BrokerId | null {
    let lowest = self;
    for (const [peer, link] of links) if (link.open && !link.silent && !isResting(link) && peer < lowest) lowest = peer;
    return lowest === self ? null : lowest;
  }

  // ---------------------------------------------------------------- sending

  function sendIfDue(peer: BrokerId, link: Link, restMs: Millis, at: Millis): void {
    const commits = updateList(link, peer, groups);
    if (!isUrgent(link, at, heartbeatMs) && !isSharedTick(clock.now(), restMs, heartbeatMs)) return;
    const held = isResting(link) ? { heldMs: Math.round(at - link.heardAt) } : null;
    link.sentAt = at;
    link.restMs = restMs;
    link.owesReply = false;
    const { version, acknowledged } = link;
    ports.send(peer, {
      kind: 'brokerHeartbeat',
      runId,
      seq,
      version,
      ledGroups: acknowledged === version ? null : link.ledGroups,
      commits,
      ...(ports.isFull?.() === true ? { isFull: true } : {}),
      ...(slowness.isUnfit(clock.monotonic()) ? { isUnfit: true } : {}),
      ...(restMs > 0 ? { restMs } : {}),
      ack:
        link.peerRunId === 0
          ? null
          : { runId: link.peerRunId, seq: link.seq, version: link.heardVersion, refused: link.refusing, ...held },
    });
  }

  /** The peer's last confirmation of a group that this broker leads in this term; null if none is known. */
  function confirmation(peer: BrokerId, group: GroupId, term: Term, at: Millis): Confirmation | null {
    const link = links.get(peer);
    if (link?.confirmedGroups.ledGroups.some((line) => line.group === group && line.term === term) !== true)
      return null;
    const refusedAfter = link.refused.get(group);
    if (refusedAfter !== undefined) return refusedAfter === NEVER ? null : { at: refusedAfter, isRecent: false };
    // The rests of both ends are no silence.
    const confirmedAt = Math.min(at, link.confirmedAt + (isResting(link) ? link.restMs + link.peerRestMs : 0));
    const recentMs = CONFIRMED_FOR_INTERVALS * heartbeatMs + roundTripTo(peer);
    // If the list has changed and the reply to the new one is on its way, the peer is not silent.
    return { at: confirmedAt, isRecent: link.acknowledged === link.version && at - confirmedAt < recentMs };
  }

  // ---------------------------------------------------------------- receiving

  function receive(from: BrokerId, heartbeat: BrokerHeartbeat): void {
    if (stopped) return;
    const link = linkTo(from);
    const before = link.heardTerms;
    const at = clock.monotonic();
    const heardAt = heardUntil(link, at);
    const isListOmitted = heartbeat.ledGroups === null && heartbeat.runId === link.peerRunId;
    if (heartbeat.runId !== link.peerRunId) Object.assign(link, nothingHeard(), { peerRunId: heartbeat.runId });
    else if (heartbeat.seq <= link.seq) return;
    noteArrival(link, at);
    link.seq = heartbeat.seq;
    link.isFull = heartbeat.isFull === true;
    link.isUnfit = heartbeat.isUnfit === true;
    link.peerRestMs = heartbeat.restMs ?? 0;
    if (heartbeat.ledGroups !== null) {
      link.heardVersion = heartbeat.version;
      link.heardGroups = heartbeat.ledGroups;
      link.heardTerms = new Map(heartbeat.ledGroups.map(({ group, term }) => [group, term]));
    } else if (heartbeat.version !== link.heardVersion) {
      Object.assign(link, { heardVersion: 0, heardGroups: [], heardTerms: new Map() });
    }
    if (link.heardTerms !== before) {
      const until = isListOmitted ? withoutPauses(heardAt, at) : NEVER;
      for (const [group, term] of before)
        if (link.heardTerms.get(group) !== term) groups.get(group)?.linkSilent(from, term, until);
    }
    prepareReply(link, from, heartbeat, groups);
    noteAnswer(link, heartbeat.ack, at);
    if (dueAt - at > heartbeatMs / 2 || from !== pacemaker()) return;
    timer.cancel();
    tick();
  }

  function noteArrival(link: Link, at: Millis): void {
    if (link.heardAt !== NEVER) link.detector = arrived(link.detector, silenceMs(link, at), at, electionMaxMs);
    link.heardAt = at;
    link.silent = false;
  }

  function silenceMs(link: Link, at: Millis): Millis {
    const since = heardUntil(link, at);
    return at - since - pauses.within(since, at, dueAt);
  }

  function fallSilent(peer: BrokerId, link: Link, at: Millis): void {
    link.silent = true;
    const until = withoutPauses(heardUntil(link, at), at);
    for (const [group, term] of link.heardTerms) groups.get(group)?.linkSilent(peer, term, until);
  }

  /** `heardAt`, moved forward by the pauses of this process since then. */
  function withoutPauses(heardAt: Millis, at: Millis): Millis {
    return heardAt === NEVER ? NEVER : heardAt + pauses.within(heardAt, at, dueAt);
  }

  function noteAnswer(link: Link, ack: BrokerHeartbeat['ack'], at: Millis): void {
    if (ack === null || ack.runId !== runId || ack.seq <= seq - REMEMBERED || ack.seq > seq) return;
    const askedAt = present(sentAt[ack.seq % REMEMBERED], 'the time of every remembered heartbeat is known');
    // The peer answers with its next heartbeat, so up to one interval, or a rest, is not the link's delay.
    const heldMs = Math.max(ack.heldMs ?? 0, heartbeatMs * FOLLOWER_INTERVAL_FACTOR);
    if (ack.seq > link.answeredSeq) link.roundTrip.answered(at - askedAt - heldMs);
    link.answeredSeq = ack.seq;
    noteConfirmed(link, ack, askedAt);
  }

  return {
    opened(peer) {
      linkTo(peer).open = true;
      if (stopped || dueAt - clock.monotonic() <= 2 * heartbeatMs) return;
      timer.cancel();
      tick();
    },
    closed(peer) {
      const link = linkTo(peer);
      const { version, detector, roundTrip, confirmedAt, confirmedGroups, refused } = link;
      links.set(peer, { ...newLink(heartbeatMs), version, detector, roundTrip, confirmedAt, confirmedGroups, refused });
      fallSilent(peer, link, clock.monotonic());
    },
    receive,
    fitness,
    notePulse: (from) => notePulse(links.get(from), clock.monotonic()),
    linkState(leader, group, term, heardAt) {
      const at = clock.monotonic();
      const link = links.get(leader);
      const isInLedGroups = link?.heardTerms.get(group) === term;
      const last = isInLedGroups ? Math.max(heardAt, heardUntil(link, at)) : heardAt;
      return {
        heardAt: withoutPauses(last, at),
        normalSilenceMs: normalSilenceOf(leader, at),
        watched: isInLedGroups && !link.silent,
      };
    },
    roundTripMs: () => longestRoundTripMs,
    isFull(peer) {
      const state = peers.get(peer);
      return state !== undefined && state.isHeard && state.isFull;
    },
    stop() {
      stopped = true;
      timer.cancel();
    },
  };
}
