// Estimates the round trip to another broker, from the age of the heartbeats that it answers. The estimate includes queues on the way,
// and pauses of either process: a request would wait for them, too.
//
// Invariants
//   1. The estimate is the second longest of the recent samples. So it follows a slow link after two heartbeats, but ignores one pause.
//   2. Samples halve every HALF_LIFE_INTERVALS. So the estimate comes back when the link does, or when the other broker is gone.
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import {
  arrived,
  type FailureDetector,
  newDetector,
  secondLongestMs,
} from '../../../machines/raft/failure-detector.ts';

export interface RoundTrip {
  /** The other broker has answered a heartbeat after this time. */
  answered(afterMs: Millis): void;
  /** Call this once in each heartbeat interval. @returns the estimate. */
  tick(at: Millis): Millis;
}

/** Long enough to remember the peaks of a link with jitter. By default it is 3 s, so a round trip of 2 s is forgotten within 20 s. */
const HALF_LIFE_INTERVALS = 60;

export function createRoundTrip(heartbeatMs: Millis): RoundTrip {
  const halfLifeMs = HALF_LIFE_INTERVALS * heartbeatMs;
  let samples: FailureDetector = newDetector;
  /** Only the last answer of an interval counts: after an interruption, many old ones arrive at once. */
  let newestMs: Millis = 0;

  return {
    answered(afterMs) {
      newestMs = afterMs;
    },
    tick(at) {
      if (newestMs > 0) samples = arrived(samples, newestMs, at, limits.raft.measuredMaxMs, halfLifeMs);
      newestMs = 0;
      return Math.floor(secondLongestMs(samples, at, halfLifeMs));
    },
  };
}
