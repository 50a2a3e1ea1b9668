// Measures the conditions of a member (machines/raft/conditions.ts): the heartbeats between brokers know the round trips, and this file
// times the member's writes.
import type { BrokerId, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Conditions } from '../../../machines/raft/conditions.ts';
import type { RaftContext } from '../../../machines/raft/context.ts';
import type { BeatLinks } from './raft-group.ts';

export interface MeasuredConditions {
  /** A write was requested at `beganAt`, and became durable at `at`. */
  wrote(beganAt: Millis, at: Millis): void;
  /** The current conditions; null if the statechart knows them already. */
  changed(context: RaftContext, links: BeatLinks | undefined, isFull: boolean): Conditions | null;
}

export function createMeasuredConditions(): MeasuredConditions {
  let lastWriteMs: Millis = 0;
  let lastEndedAt: Millis = Number.NEGATIVE_INFINITY;
  /** The shorter of the last two writes, so that a disk that hung once does not count as slow. */
  let usualWriteMs: Millis = 0;

  return {
    wrote(beganAt, at) {
      // Writes that overlap count once, because one hang or pause delays them all.
      if (beganAt < lastEndedAt) return;
      lastEndedAt = at;
      const tookMs = at - beganAt;
      usualWriteMs = Math.min(tookMs, lastWriteMs, limits.raft.measuredMaxMs);
      lastWriteMs = tookMs;
    },
    changed({ conditions, peers, options }, links, isFull) {
      // Times count in whole heartbeat intervals. The configured timeouts cover the rest, and small changes cause no events.
      const rounded = (ms: Millis): Millis => ms - (ms % options.heartbeatMs);
      const roundTripMs = rounded(longestRoundTripMs(peers, links));
      const writeMs = rounded(usualWriteMs);
      const isBehind = links?.isBehind === true;
      const isKnown =
        roundTripMs === conditions.roundTripMs &&
        writeMs === conditions.writeMs &&
        isFull === conditions.isFull &&
        isBehind === (conditions.isBehind === true);
      return isKnown ? null : { roundTripMs, writeMs, isFull, ...(isBehind && { isBehind }) };
    },
  };
}

function longestRoundTripMs(peers: readonly BrokerId[], links: BeatLinks | undefined): Millis {
  let longest = 0;
  for (const peer of peers) longest = Math.max(longest, links?.peers?.get(peer)?.roundTripMs ?? 0);
  return longest;
}
