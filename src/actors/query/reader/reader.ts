// The reader gives the data of this broker's replicas to all kinds of queries. Only it knows where the data is. This file is all that queries
// may import of it (scripts/walls.mjs).
//
//   host pages ─ rows ───────────────────┐           ┌─ memory: the windows and the series stores of the shards
//   PromQL ─ windows, samples, lists ────┼─ reader ──┼─ files, and the log for rows that are in no file yet
//   aggregates, top k ─ reduce ──────────┘           └─ Redis, with `?read=redis`
//
// The windows, the series stores and the files have one interface (core/data/series/store.ts).
//
// Invariants
//   1. A series is in a result once, and so is each of its samples, wherever they are kept.
//   2. If a source fails, the others answer. `missingThroughMs` then says which rows the result may lack.
import type { PartialResult, ReduceResult } from '../../../core/data/compute/partial.ts';
import type { ReduceRequest } from '../../../core/data/compute/request.ts';
import type { WindowRequest } from '../../../core/data/compute/windows.ts';
import type { HostRecord, SeriesDefinition } from '../../../core/data/model/frame.ts';
import type { UnreadRows } from '../../../core/data/model/series-filter.ts';
import type { Detail } from '../../../core/data/history/detail.ts';
import type { HostId, Millis } from '../../../core/base/ids.ts';
import type { Selector } from '../../../core/data/prometheus/selector.ts';
import type { Labels, Samples } from '../../../core/data/promql/samples.ts';
import type { SeriesGroup } from '../../../core/data/series/series-index.ts';
import type { Pace } from '../../../streams/run-work.ts';
import type { TimeRange } from '../../../core/data/series/store.ts';
import type { RecordStore, Shard, WindowRead } from '../../cluster/shard/shard.ts';

export type { TimeRange };

export interface ReadableShard extends Pick<Shard, 'id' | 'window' | 'hosts' | 'hasDropped' | 'isStopped'> {
  readonly series: RecordStore;
  /** Within the reader: the targets in the files of a query's range that memory may no longer know (gone-targets.ts). */
  readonly gone?: ReadonlySet<HostId>;
  /** Their labels, if the query needs them (gone-labels.ts). */
  readonly goneLabels?: ReadonlyMap<HostId, Labels>;
}

export interface RowQuery extends TimeRange {
  readonly host: HostId;
  /** Series selectors (core/data/model/names.ts). Empty selects all. */
  readonly metrics: readonly string[];
  readonly maxRows: number;
  /** True if Redis must not answer, because the caller compares the result with it. */
  readonly ownRows: boolean;
  /** Selects only the series of this group. Rows may then be empty. */
  readonly group?: SeriesGroup | undefined;
}

export interface SeriesQuery extends TimeRange {
  readonly selector: Selector;
  /** Ends the wait for files. */
  readonly signal?: AbortSignal | undefined;
}

export interface SampleQuery extends SeriesQuery {
  /** Samples of this time before the range are given, too, as far as they are at hand. */
  readonly leadMs?: Millis;
  /** Called only if files are read. Without it, the result has all samples or says that they are missing, and has no summaries. */
  readonly detail?: () => Detail;
  /** True if the caller is done with the values of a batch when it asks for the next one. That saves copying them. */
  readonly mayBorrow?: boolean;
  /**
   * Takes the rows of a range from the files alone if they reach that far, which is quicker than joining them with memory. If the files
   * fail, all of the range is then missing. Set it only if `reducesAfter` has given a time.
   */
  readonly prefersFiles?: boolean;
}

export interface WindowQuery extends SampleQuery {
  readonly reduced: WindowRequest;
}

export interface HostSeries {
  readonly host: HostId;
  /** As PromQL names them, without `instance`. */
  readonly labels: Labels;
}

/** Samples of which some may be summaries (core/data/history/detail.ts). */
export interface SummarizedSamples extends Samples {
  /** If some values are sums, the number of samples in each value. */
  readonly counts?: Float64Array;
  /** A window that has a time up to this one gives only an estimate. */
  readonly estimatedThroughMs?: Millis;
}

/** The `ends` are the times of stale markers. A series that came as rows has no markers, and no `ends`. */
export type HostSamples = HostSeries & SummarizedSamples & { readonly definition: SeriesDefinition };

/** A series whose windows are reduced (core/data/compute/windows.ts). */
export interface HostWindows extends HostSeries {
  readonly windows: Float64Array;
  /** The number of samples that were read. */
  readonly samples: number;
}

/** Series that are read while the caller iterates. A caller that leaves the loop ends the read. */
export interface SeriesSet<Series> {
  /** Can be iterated once. Those of `series` and `samples` have all series of a host in a row. */
  readonly batches: AsyncIterable<readonly Series[]> | Iterable<readonly Series[]>;
  /** Rows up to this time may be missing; null if none are. Call it after the last batch. */
  missingThroughMs(): Millis | null;
}

export interface SampleSet<Series = HostSamples> extends SeriesSet<Series> {
  /** True if rollups stood in for samples that have expired or are too many. Call it after the last batch. */
  isEstimate(): boolean;
}

/** The samples that PromQL has got since the start. */
export interface ReadFigures {
  /** From files, or from the log. */
  fileSamples: number;
  memorySamples: number;
}

export const readerFor = (reader: Reader, request: { readonly overGaps?: boolean }): Reader =>
  request.overGaps === true ? (reader.overGaps ?? reader) : reader;

export interface Reader {
  readonly figures: Readonly<ReadFigures>;
  /** The same reader, but it does not report the gaps of restores and recoveries as missing (with-losses.ts). */
  readonly overGaps?: Reader;
  /** The first rows of a host in a range. @throws VedetteError RESOURCE_EXHAUSTED if too many queries wait for files. */
  rows(shard: Shard, query: RowQuery, pace?: Pace): Promise<WindowRead>;
  /** The rows that a host has sent for a range, with their own schemas, oldest first. Null if some have left memory. Read them at once. */
  frames(shard: ReadableShard, host: HostId, range: TimeRange): readonly UnreadRows[] | null;
  /** The number of groups in which the labels of the selected series fit into responses. */
  groups(shard: ReadableShard, query: RowQuery, pace: Pace): Promise<number>;
  /** The time of the row that shows the host's current values. @param metrics as in `RowQuery`. */
  newestRow(shard: ReadableShard, host: HostId, metrics: readonly string[], pace: Pace): Promise<Millis | undefined>;
  /** The time of the host's newest row or sample. */
  newest(shard: ReadableShard, host: HostId): Millis | undefined;
  /** True if the files have samples of a target that is gone. */
  isInFiles(shard: ReadableShard, host: HostId): Promise<boolean>;
  /** False if the range has expired with its rollups, or if its samples are in lost files or have left the memory of a broker that has no files. */
  hasAll(shards: readonly ReadableShard[], range: TimeRange): boolean;
  /** Calls `read` once more if it lacks samples because they have left memory meanwhile. */
  despiteEviction<Result extends { readonly missingThroughMs: Millis | null }>(
    shards: readonly ReadableShard[],
    range: TimeRange,
    read: () => Promise<Result>,
  ): Promise<Result>;
  /** The series that have samples in the range, or shortly before or after it. */
  series(shards: readonly ReadableShard[], query: SeriesQuery, pace: Pace): Promise<SeriesSet<HostSeries>>;
  /** The values that these series have for a label, `instance` included, each once. @param name null gives the names of their labels. */
  labels(
    shards: readonly ReadableShard[],
    query: SeriesQuery,
    name: string | null,
    pace: Pace,
  ): Promise<SeriesSet<string>>;
  /** @throws VedetteError INVALID_ARGUMENT if even an estimate needs too much; RESOURCE_EXHAUSTED like `reduce`. The batches may throw, too. */
  samples(shards: readonly ReadableShard[], query: SampleQuery, pace: Pace): Promise<SampleSet>;
  /** Like `samples`, but a series may come with its windows instead. The batches throw what `samples` would. */
  windows(
    shards: readonly ReadableShard[],
    query: WindowQuery,
    pace: Pace,
  ): Promise<SampleSet<HostSamples | HostWindows>>;
  /** If a range begins in files: the time after which `windows` would be quicker than `samples`. Otherwise, or if it never would, null. */
  reducesAfter(shards: readonly ReadableShard[], query: SeriesQuery, pace: Pace): Promise<Millis | null>;
  /**
   * Reduces the rows that these shards have applied so far. `merge` (core/data/compute/partial.ts) makes a result of it.
   * @throws VedetteError INVALID_ARGUMENT naming the field; RESOURCE_EXHAUSTED if memory is short, or too many queries are waiting.
   */
  reduce(shards: readonly ReadableShard[], request: ReduceRequest, pace?: Pace): Promise<PartialResult>;
  /** Offers a result to other programs, if there is a Redis. */
  publish(request: ReduceRequest, result: ReduceResult): void;
  /** The first of these shards' hosts by name, from a copy that may be some seconds old. Null if there is no copy that has all of them. */
  hosts(
    shards: readonly ReadableShard[],
    wanted: (host: HostId) => boolean,
    limit: number,
  ): Promise<readonly HostRecord[] | null>;
}
