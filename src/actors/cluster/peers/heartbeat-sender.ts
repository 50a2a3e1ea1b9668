// Sends this broker's heartbeats (broker-heartbeats.ts), and matches the replies to them. It remembers when it sent each `seq`. So a reply
// to seq 7 gives the round trip, and confirms this broker's groups as of the time when seq 7 left.
import { present } from '../../../core/base/assert.ts';
import type { BrokerId, GroupId, Millis } from '../../../core/base/ids.ts';
import type { BrokerHeartbeat } from '../../../streams/envelope.ts';
import type { Random } from '../../../streams/random.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import type { RaftGroup } from '../raft/raft-group.ts';
import { isResting, isUrgent, type Link, noteConfirmed, updateList } from './heartbeat-link.ts';
import { isSharedTick } from './rests.ts';
import type { Slowness } from './slowness.ts';

interface HeartbeatSender {
  /** Sends the heartbeat of this tick on each open link, unless the link rests. @param restMs the rest to announce (rests.ts). */
  sendRound(links: ReadonlyMap<BrokerId, Link>, restMs: Millis, at: Millis): void;
  /** Takes the reply in a peer's heartbeat. A reply to another process, or to a heartbeat that is forgotten, is ignored. */
  noteAnswer(link: Link, ack: BrokerHeartbeat['ack'], at: Millis): void;
}

export interface HeartbeatSenderPorts {
  readonly groups: ReadonlyMap<GroupId, RaftGroup>;
  readonly clock: Clock;
  readonly random: Random;
  readonly heartbeatMs: Millis;
  /** True if the disk of this broker has no space for proposals. */
  readonly isFull?: () => boolean;
  readonly send: (to: BrokerId, heartbeat: BrokerHeartbeat) => void;
}

/** A broker that follows another one's timing waits this much longer than the interval, and then sends by itself. */
export const FOLLOWER_INTERVAL_FACTOR = 1.1;
/** The number of sent heartbeats to remember. Replies to older ones are ignored. By default, these are the last 25 s. */
const REMEMBERED = 512;
const RUN_ID_MAX = 0x7fff_ffff;

export function createHeartbeatSender(ports: HeartbeatSenderPorts, slowness: Slowness): HeartbeatSender {
  const { groups, clock, heartbeatMs } = ports;
  const runId = ports.random.integer(1, RUN_ID_MAX);
  const sentAt = new Float64Array(REMEMBERED);
  let seq = 0;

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

  return {
    sendRound(links, restMs, at) {
      seq++;
      sentAt[seq % REMEMBERED] = at;
      for (const [peer, link] of links) if (link.open) sendIfDue(peer, link, restMs, at);
    },
    noteAnswer(link, ack, at) {
      if (ack === null || ack.runId !== runId || ack.seq <= seq - REMEMBERED || ack.seq > seq) return;
      const askedAt = present(sentAt[ack.seq % REMEMBERED], 'the time of every remembered heartbeat is known');
      // The peer answers with its next heartbeat, so up to one interval, or a rest, is not the link's delay.
      const heldMs = Math.max(ack.heldMs ?? 0, heartbeatMs * FOLLOWER_INTERVAL_FACTOR);
      if (ack.seq > link.answeredSeq) link.roundTrip.answered(at - askedAt - heldMs);
      link.answeredSeq = ack.seq;
      noteConfirmed(link, ack, askedAt);
    },
  };
}
