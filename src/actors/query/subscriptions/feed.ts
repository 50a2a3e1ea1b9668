// A source of rows for a subscription: the log of a replica on this broker, or a stream from another broker that has one.
import { NOT_BEGUN } from '../../../core/data/cluster/cursor.ts';
import type { HostRows } from '../../../core/data/model/frame.ts';
import type { LogIndex, Millis, ShardId } from '../../../core/base/ids.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';

/** Rows of one host. */
export interface Piece extends HostRows {
  /** True if other pieces may have more samples of the same series list and times. That is so for samples of other programs. */
  readonly isPartial?: boolean;
}

/** The smallest unit of delivery: the rows of one or more whole log entries, or one response of another broker. */
export interface FeedItem {
  readonly pieces: readonly Piece[];
  readonly events: readonly vedette.v1.IEvent[];
  readonly bytes: number;
  /** A time range whose rows cannot be delivered. */
  readonly gap: vedette.v1.IGap | null;
  /** The number of rows that another broker skipped. */
  readonly conflatedRows: number;
}

export interface Feed {
  readonly shards: readonly ShardId[];
  /** True once the start position of each of its shards is known. */
  readonly answered: boolean;
  /** True if all available rows were taken. */
  readonly caughtUp: boolean;
  /** True if the next entry is not among the newest, so that `readMore` must get it. Always false for a stream from another broker. */
  readonly behind: boolean;
  /** True while a read that `readMore` started is in progress. */
  readonly reading: boolean;
  /** True if the feed has an end, and has delivered everything up to it. */
  readonly ended: boolean;
  /** The bytes that were received from another broker, but not taken yet. */
  readonly waitingBytes: number;
  /** True if another broker has already applied the maximum rate. */
  readonly isThinned: boolean;
  /** Returns the next rows; null if there are none at the moment. Skips rows that are not selected. */
  peek(): FeedItem | null;
  /** Moves the positions past the result of `peek`. */
  take(): void;
  /** Starts to read the next entries, unless it is already doing so. */
  readMore(): void;
  close(): void;
}

export interface Positions {
  /** For each shard, the last entry that was taken, or NOT_BEGUN. */
  readonly indexes: LogIndex[];
  /** For each shard, a time: all entries with earlier timestamps were taken. */
  readonly stamps: Millis[];
}

export function createPositions(shards: number, coveredMs: Millis): Positions {
  return {
    indexes: Array.from({ length: shards }, () => NOT_BEGUN),
    stamps: Array.from({ length: shards }, () => coveredMs),
  };
}
