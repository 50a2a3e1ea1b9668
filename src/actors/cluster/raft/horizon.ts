// Decides how many applied entries stay in the log for its readers: subscribers that resume, and members that were away.
//
//   first ─────────── may be removed ───────────┤── kept: younger than horizonMs, at least tailBytesMin, at most tailBytesMax ── applied
//
// Marks record how many bytes were applied by which time. The age of an entry counts from when this member applied it. That is never
// earlier than its timestamp from the leader, apart from clock differences, so entries whose timestamp is younger than the
// horizon are kept.
import type { LogIndex, Millis } from '../../../core/base/ids.ts';
import type { LogEntry } from '../../base/stores/log/log-store.ts';

export interface Horizon {
  /** Payload bytes applied since the start, with an estimate for overhead. */
  bytes(): number;
  /** Called when entries were applied. */
  note(entries: readonly LogEntry[], at: Millis): void;
  /** The last entry that readers no longer need. */
  removableThrough(at: Millis): LogIndex;
  /** The state was replaced: the log now starts after `index`. */
  beginAfter(index: LogIndex, at: Millis): void;
}

export interface HorizonOptions {
  readonly horizonMs: Millis;
  readonly tailBytesMax: number;
  readonly tailBytesMin: number;
}

/** Entries up to `index`, with `bytes` in total, had been applied at the time `at`. */
interface Mark {
  readonly index: LogIndex;
  readonly bytes: number;
  readonly at: Millis;
}

/** Number of marks per horizon, and per `tailBytesMax`. */
const MARKS = 64;
/** Estimated overhead of an entry. */
const ENTRY_BYTES = 32;

export function createHorizon(options: HorizonOptions, from: LogIndex, at: Millis): Horizon {
  const { horizonMs, tailBytesMax, tailBytesMin } = options;
  let marks: Mark[] = [{ index: from, bytes: 0, at }];
  let removableIndex: LogIndex = from;
  let bytes = 0;

  return {
    bytes: () => bytes,
    note(entries, now) {
      for (const { payload } of entries) bytes += payload.length + ENTRY_BYTES;
      const index = entries.at(-1)?.index;
      const last = marks.at(-1);
      if (index === undefined) return;
      const isNear =
        last !== undefined && bytes - last.bytes < tailBytesMax / MARKS && now - last.at < horizonMs / MARKS;
      if (!isNear) marks.push({ index, bytes, at: now });
    },
    removableThrough(now) {
      const isRemovable = (mark: Mark) => {
        const bytesAfter = bytes - mark.bytes;
        return bytesAfter >= tailBytesMin && (now - mark.at >= horizonMs || bytesAfter >= tailBytesMax);
      };
      const first = marks.findIndex((mark) => !isRemovable(mark));
      const removed = first === -1 ? marks : marks.slice(0, first);
      removableIndex = removed.at(-1)?.index ?? removableIndex;
      if (removed.length > 0) marks = marks.slice(removed.length);
      return removableIndex;
    },
    beginAfter(index, now) {
      removableIndex = index;
      marks = [{ index, bytes, at: now }];
    },
  };
}
