// Takes the heartbeats of other brokers (broker-heartbeats.ts), and tells a follower when they no longer confirm its leader. That is the
// case if the leader's broker is silent, if its stream has ended, or if its list no longer has the group in that term.
import type { BrokerId, GroupId, Millis } from '../../../core/base/ids.ts';
import { arrived } from '../../../machines/raft/failure-detector.ts';
import type { BrokerHeartbeat } from '../../../streams/envelope.ts';
import type { RaftGroup } from '../raft/raft-group.ts';
import { heardUntil, type Link, NEVER, nothingHeard, prepareReply } from './heartbeat-link.ts';
import type { Pauses } from './heartbeat-timer.ts';

interface HeartbeatReceiver {
  /** Records a heartbeat in the link, and prepares the reply. @returns false if it is ignored, because it is not newer than the last. */
  take(from: BrokerId, link: Link, heartbeat: BrokerHeartbeat, at: Millis): boolean;
  /** Call this at each tick. It calls `fallSilent` once if the peer has been silent for too long. */
  checkSilence(peer: BrokerId, link: Link, at: Millis): void;
  /** Tells the followers of all groups that the peer leads. */
  fallSilent(peer: BrokerId, link: Link, at: Millis): void;
}

export interface HeartbeatReceiverPorts {
  readonly groups: ReadonlyMap<GroupId, RaftGroup>;
  /** Followers are told of a silence after half of this time. */
  readonly electionMinMs: Millis;
  /** Longer silences end in an election, so the failure detector counts them as this long. */
  readonly electionMaxMs: Millis;
}

export function createHeartbeatReceiver(
  { groups, electionMinMs, electionMaxMs }: HeartbeatReceiverPorts,
  pauses: Pauses,
): HeartbeatReceiver {
  function take(from: BrokerId, link: Link, heartbeat: BrokerHeartbeat, at: Millis): boolean {
    const before = link.heardTerms;
    const heardAt = heardUntil(link, at);
    const isListOmitted = heartbeat.ledGroups === null && heartbeat.runId === link.peerRunId;
    if (heartbeat.runId !== link.peerRunId) Object.assign(link, nothingHeard(), { peerRunId: heartbeat.runId });
    else if (heartbeat.seq <= link.seq) return false;
    noteArrival(link, at);
    noteContents(link, heartbeat);
    if (link.heardTerms !== before) {
      // A peer that has omitted its list may still lead, so what was heard before counts. Otherwise it has said that it does not.
      const until = isListOmitted ? pauses.withoutPauses(heardAt, at) : NEVER;
      for (const [group, term] of before)
        if (link.heardTerms.get(group) !== term) groups.get(group)?.linkSilent(from, term, until);
    }
    prepareReply(link, from, heartbeat, groups);
    return true;
  }

  function noteArrival(link: Link, at: Millis): void {
    if (link.heardAt !== NEVER) link.detector = arrived(link.detector, silenceMs(link, at), at, electionMaxMs);
    link.heardAt = at;
    link.silent = false;
  }

  function silenceMs(link: Link, at: Millis): Millis {
    const since = heardUntil(link, at);
    return at - since - pauses.pausedMs(since, at);
  }

  function fallSilent(peer: BrokerId, link: Link, at: Millis): void {
    link.silent = true;
    const until = pauses.withoutPauses(heardUntil(link, at), at);
    for (const [group, term] of link.heardTerms) groups.get(group)?.linkSilent(peer, term, until);
  }

  return {
    take,
    checkSilence(peer, link, at) {
      // Half of the timeout, so that noticing it one tick late is still early enough.
      if (!link.silent && silenceMs(link, at) >= electionMinMs / 2) fallSilent(peer, link, at);
    },
    fallSilent,
  };
}

/** Copies what the peer says of itself. If it names a version of its list that this broker lacks, the old list is forgotten. */
function noteContents(link: Link, heartbeat: BrokerHeartbeat): void {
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
}
