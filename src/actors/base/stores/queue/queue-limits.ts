// Keeps a queue (queue.ts) within its limits of age and size, by dropping its oldest segments. The last segment always stays.
//
// The age of a record follows a jump of the host's clock only after a day. If the clock is set a year ahead by mistake, the rows of the
// last minute are still a minute old (core/base/trusted-time.ts).
import type { Millis } from '../../../../core/base/ids.ts';
import {
  advanceTrusted,
  isAheadOf,
  rangeBetween,
  trustedAt,
  type TrustedTime,
} from '../../../../core/base/trusted-time.ts';
import type { QueueSegments, Segment } from './queue-segments.ts';
import type { QueuePorts } from './queue.ts';

interface QueueLimits {
  /** Call this before a record is added. @param newestMs the time of its newest row. */
  enforce(newestMs: Millis): void;
}

/** Counts the time that the records show, without their jumps. Null if there are no records. */
function countedFrom(segments: readonly Segment[]): TrustedTime | null {
  let time: TrustedTime | null = null;
  let lastMs = Number.POSITIVE_INFINITY;
  for (const { newestMs } of segments.flatMap(({ places }) => places)) {
    const elapsedMs = isAheadOf(newestMs, lastMs) ? 0 : Math.max(0, newestMs - lastMs);
    time = advanceTrusted(time ?? trustedAt(newestMs), newestMs, elapsedMs);
    lastMs = newestMs;
  }
  return time;
}

export function createQueueLimits(ports: Pick<QueuePorts, 'clock' | 'limits'>, segments: QueueSegments): QueueLimits {
  const { clock } = ports;
  let time = countedFrom(segments.all());
  let countedAt = clock.monotonic();

  /** Returns the earliest time that may be true. */
  function advanceTime(newestMs: Millis): Millis {
    const at = clock.monotonic();
    time = advanceTrusted(time ?? trustedAt(newestMs), newestMs, time === null ? 0 : at - countedAt);
    countedAt = at;
    return rangeBetween(time, newestMs).earliestMs;
  }

  function limitAgeAndSize(now: Millis): void {
    const { queueAgeMaxMs, queueBytesMax } = ports.limits;
    const all = segments.all();
    for (;;) {
      const places = all[0]?.places ?? [];
      if (places.length === 0 || all.length === 1) break;
      // The last record is not the newest one if the clock was set back.
      const tooOld = places.findLast(({ newestMs }) => now - newestMs <= queueAgeMaxMs) === undefined;
      if (!tooOld && segments.totalBytes() <= queueBytesMax) break;
      segments.drop(0, tooOld ? 'they are too old' : 'the queue is full');
    }
  }

  function limitMemory(): void {
    const all = segments.all();
    while (segments.bytesInMemory() > ports.limits.queueMemoryBytesMax) {
      const oldest = all.findIndex(({ stored }) => stored === null);
      if (oldest === all.length - 1) break;
      segments.drop(oldest, 'the disk accepts no writes, and the queue in memory is full');
    }
  }

  return {
    enforce(newestMs) {
      limitAgeAndSize(advanceTime(newestMs));
      limitMemory();
    },
  };
}
