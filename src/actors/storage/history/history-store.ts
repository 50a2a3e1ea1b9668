// The store that keeps rows after they have left a broker's memory. create-history-store.ts implements it.
// A part is a range of a shard's log entries whose rows are stored together (core/data/history/part-cutter.ts).
//
// Invariants
//   1. A part is stored as a whole or not at all. Storing it again changes nothing.
//   2. A sample that was sent twice is stored once.
//   3. Only `samples` and `series` see NaN and `STALE`.
//   4. Of two values for one series and time, all queries give the later one (core/data/history/corrections.ts).
//   5. No query gives a sample that is deleted (core/data/model/deletions.ts).
import type { FirstStretch } from '../../../core/data/compute/growth.ts';
import type { PartialResult } from '../../../core/data/compute/partial.ts';
import type { ReduceRequest } from '../../../core/data/compute/request.ts';
import type { HostEntry } from '../../../core/data/history/host-entries.ts';
import type { FileTimes, HistoryFile, Part } from '../../../core/data/history/files.ts';
import type {
  FoundSamples,
  FoundSeries,
  SampleSelection,
  SeriesSelection,
  TooMany,
} from '../../../core/data/history/found-series.ts';
import type { Retention, Usage } from '../../../core/data/history/retention.ts';
import type { OtlpCounters } from '../../../core/data/series/otlp-counters.ts';
import type { HostId, LogIndex, Millis, ShardId } from '../../../core/base/ids.ts';
import type { SeriesGroup } from '../../../core/data/series/series-index.ts';
import type { Pace } from '../../../streams/run-work.ts';
import type { Shard, WindowRead } from '../../cluster/shard/shard.ts';

/** Returns the next host entries of a part, in the order of the log; null at its end. */
export type RowSource = () => Promise<readonly HostEntry[] | null>;

/** A host that a query selects. */
export interface StoredHost {
  /** Those of its shard. */
  readonly otlpCounters?: OtlpCounters;
  readonly host: HostId;
  readonly labels: Readonly<Record<string, string>>;
}

export interface HistoryReduce {
  readonly shards: readonly ShardId[];
  /** The whole request, even if only a part of its range is reduced: steps are counted from its start. */
  readonly request: ReduceRequest;
  /** Only samples before this time, which is a whole minute, are reduced. */
  readonly beforeMs: Millis;
  readonly hosts: readonly StoredHost[];
  /** Rows that may not be stored yet. If some of them are stored after all, they count only once. */
  readonly recent: readonly HostEntry[];
  /** For `rate` and `increase`, the first stretch of each series from `beforeMs` on. The result includes them. */
  readonly next: readonly FirstStretch[];
}

export interface HistoryRead {
  readonly shard: ShardId;
  readonly host: HostId;
  /** Both inclusive. */
  readonly startMs: Millis;
  readonly endMs: Millis;
  readonly metrics: readonly string[];
  /** The result may end earlier, when it has the values for one response. */
  readonly maxRows: number;
  /** The result may lack the series of other groups. */
  readonly group?: SeriesGroup | undefined;
  /** Rows that may not be stored yet. */
  readonly recent: readonly HostEntry[];
}

export interface HistorySeries extends SeriesSelection {
  readonly shards: readonly ShardId[];
  /** Host entries that may not be stored yet, in the order of the log. */
  readonly recent: readonly HostEntry[];
}

export interface HistorySamples extends SampleSelection, Pick<HistorySeries, 'recent'> {
  readonly shard: ShardId;
}

export interface FiledHosts {
  /** For each of the shards. */
  readonly hosts: readonly (readonly HostId[])[];
  /** Files up to this time have expired or are damaged, so their hosts may be missing; null if none are. */
  readonly missingThroughMs: Millis | null;
}

/**
 * `raw` stays for `--retention`, and has samples. `minute` stays for `--retention-rollups`. It has their rollups of minutes, and the samples
 * that are smaller than their rollups would be. The files of a part are stored in this order.
 */
export const HISTORY_LEVELS = ['raw', 'minute'] as const;
export type HistoryLevel = (typeof HISTORY_LEVELS)[number];

export interface CopiedFile {
  readonly file: HistoryFile;
  /** Not checked yet. */
  readonly contents: Uint8Array;
}

/** The files that another broker has written for a part. */
export type PartCopy = Readonly<Record<HistoryLevel, CopiedFile>>;

/** The files of one level of a shard at another broker. */
export interface OfferedFiles {
  /** In the order of their entries. */
  readonly intact: readonly HistoryFile[];
  /** See `HistoryStore.readFile`. */
  readonly read: (file: HistoryFile, offset: number) => Promise<Uint8Array>;
}

export interface MissingFiles {
  /** Files of which there is no intact copy here. `adopt` can replace them with copies from other brokers. */
  readonly damaged: readonly HistoryFile[];
  /** The damaged files whose loss an admin has accepted. */
  readonly accepted: readonly HistoryFile[];
  /** The newest file that retention has removed. */
  readonly expired: HistoryFile | null;
}

/** How far the files of a shard follow its log. This outlasts a restart, and a backup reads it. */
export interface ShardProgress {
  /** The entries up to this one are stored, or have no new rows. If the log begins later, files must be copied from other brokers. */
  readonly settledThrough: LogIndex;
  /** Raises `settledThrough`, and ends a copy. */
  settle(through: LogIndex): void;
  /** Writes new deletions beside the files, for the commands that read them without the broker. */
  noteDeletions(): void;
  beginCopy(): void;
  /** If a copy has begun, marks the entries up to `through` that it has not brought as lost. @param toMs the time of their newest row. */
  abandonCopy(through: LogIndex, toMs: Millis): void;
  /** Forgets the loss of the newest parts if the log still has their entries, so that they are stored again. */
  rewind(log: Part): void;
}

/** What the files of a shard need to know of its replica. */
export type Replica = Pick<Shard, 'deletions' | 'appliedIndex'>;

export interface HistoryStore {
  /** From now on, the store asks these replicas what is deleted. Without a replica, the files of a shard are not merged. */
  follow(replicaOf: (shard: ShardId) => Replica | undefined): void;
  /** Null if everything is kept. */
  readonly retention: Retention | null;
  usage(): Usage;
  /** The last log entry of the shard whose rows are stored; 0 if there is none. */
  storedThrough(shard: ShardId): LogIndex;
  progress(shard: ShardId): ShardProgress;
  /** @param copy is stored instead of the rows, if it matches its checksums and continues the files here. */
  store(shard: ShardId, part: Part & Pick<FileTimes, 'gap'>, rows: RowSource, copy?: PartCopy | null): Promise<void>;
  /**
   * If rows in the range have expired or are in damaged files, the result says so in `missingThroughMs`.
   * @throws VedetteError UNAVAILABLE if the files cannot be read now; INVALID_ARGUMENT if the result would be too large, or a quantile
   *   needs expired samples.
   */
  reduce(query: HistoryReduce, pace: Pace): Promise<PartialResult>;
  /** @throws VedetteError UNAVAILABLE if the files cannot be read now. */
  read(query: HistoryRead, pace: Pace): Promise<WindowRead>;
  /** Finds the series that match. Their samples are read while the caller iterates. @throws like `read`. */
  samples(query: HistorySamples, pace: Pace): Promise<FoundSamples | TooMany>;
  /**
   * The series that match and have samples in the range, and perhaps some that have samples on both sides of it. It reads no values, and
   * reaches back as far as rollups do. @throws like `samples`.
   */
  series(query: HistorySeries, pace: Pace): Promise<FoundSeries | TooMany>;
  /** False if rows of the range have expired at both levels, or are in files that are damaged. Both ends are inclusive. */
  hasAll(shards: readonly ShardId[], startMs: Millis, endMs: Millis): boolean;
  /** The hosts in the files that overlap with a range. @throws like `read`. */
  hosts(shards: readonly ShardId[], startMs: Millis, endMs: Millis): Promise<FiledHosts>;
  /** Returns the shards that have files. */
  shards(): readonly ShardId[];
  /** Removes all files of a shard. */
  drop(shard: ShardId): void;
  /** Returns the files in the order of their entries. */
  files(shard: ShardId, level: HistoryLevel): readonly HistoryFile[];
  missing(shard: ShardId, level: HistoryLevel): MissingFiles;
  /** Notes that a file of another broker cannot be copied, so that answers say that its rows are missing. */
  markMissing(shard: ShardId, level: HistoryLevel, file: HistoryFile, reason: keyof MissingFiles): void;
  /** Looks for damage, and accepts the loss of all damaged files of these shards. Returns the number of those that were not accepted before. */
  acceptLoss(shards: readonly ShardId[]): Promise<number>;
  /** The time until the files will have filled their disk (core/data/history/growth.ts). */
  timeUntilFull(now: Millis): Millis;
  /** True if another broker's file has entries that are missing here, and have not expired. */
  lacks(shard: ShardId, level: HistoryLevel, file: HistoryFile): boolean;
  /** Reads a chunk of a file for another broker. The result is empty at the end of the file. */
  readFile(shard: ShardId, level: HistoryLevel, name: string, offset: number): Promise<Uint8Array>;
  /** Copies a file from another broker, with the neighbours that it needs. @throws VedetteError DATA_LOSS if one is damaged or missing. */
  adopt(shard: ShardId, level: HistoryLevel, file: HistoryFile, offered: OfferedFiles): Promise<void>;
  /**
   * Merges small files, removes old ones, and looks for damage in some of the others.
   * @param now the earliest time that it can be, and `latestMs` the latest (core/base/trusted-time.ts).
   * @param stays false for a shard that moves away. Such shards have a size limit of their own, because they need their room only briefly.
   */
  tidy(now: Millis, latestMs?: Millis, stays?: (shard: ShardId) => boolean): Promise<void>;
  stop(): void;
}
