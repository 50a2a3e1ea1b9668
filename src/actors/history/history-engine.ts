// The interface of the history's child process. It reads and writes files, and knows nothing of shards and logs. Each call is a message; the
// arguments and results are plain data. A call that finds a damaged file throws DATA_LOSS, with the path as its field.
import type { PartialResult } from '../../core/compute/partial.ts';
import type { FoundSamples, FoundSeries, TooMany } from '../../core/history/found-series.ts';
import type { HostId, Millis } from '../../core/ids.ts';
import type { WindowRead } from '../shard/shard.ts';
import type { HistoryRead, HistoryReduce, HistorySamples, HistorySeries } from './history-store.ts';
import type { PartChunk } from './part-chunks.ts';

export interface WrittenFile {
  readonly checksum: number;
  readonly bytes: number;
}

/** The same samples twice: all of them, and a rollup of each minute. */
export interface WrittenPart {
  readonly raw: WrittenFile;
  readonly minute: WrittenFile;
  readonly fromMs: Millis;
  readonly toMs: Millis;
}

export interface Files {
  /** Paths of files with samples. */
  readonly raw: readonly string[];
  /** Paths of files with rollups of minutes. */
  readonly minute: readonly string[];
}

export interface ReduceFiles extends Omit<HistoryReduce, 'shards'> {
  readonly files: Files;
  /** For each level, the time from which all files are kept. Older ones were removed. */
  readonly keptFromMs: Readonly<Record<keyof Files, Millis>>;
}

export interface ReadFiles extends Omit<HistoryRead, 'shard'> {
  readonly files: readonly string[];
}

export interface KeptFiles {
  readonly files: Files;
  /** The time from which all files of samples are kept. */
  readonly samplesFromMs: Millis;
  /** False if some samples in the range have no rollups, because those have expired first or are damaged. */
  readonly hasAllRollups: boolean;
}

export interface SeriesInFiles extends Omit<HistorySeries, 'shards'>, KeptFiles {}

export interface SamplesInFiles extends Omit<HistorySamples, 'shards'>, KeptFiles {}

/** The files whose rows are looked at, and those whose NaN and stale markers are. */
export type HostsInFiles = Readonly<Record<'rows' | 'marks', readonly string[]>>;

export interface HistoryEngine {
  /** Keeps rows for `write`. @param part a name for the rows that go into one file. @param chunk counts the calls for this part, from 0. */
  add(part: string, chunk: number, rows: PartChunk): Promise<void>;
  /**
   * Writes the rows of a part, and forgets them. The contents of both files are synced to disk, but their directories are not. Returns null if
   * there was nothing to write.
   * @param stored the shard's files of samples. A sample that one of them has is left out.
   * @throws VedetteError UNAVAILABLE if chunks are missing, because the process has ended since they were added.
   */
  write(
    part: { readonly name: string; readonly chunks: number },
    paths: { readonly raw: string; readonly minute: string },
    stored: readonly string[],
  ): Promise<WrittenPart | null>;
  forget(part: string): Promise<void>;
  /** Merges several files into one. The new file is synced to disk, but its directory is not. */
  merge(paths: readonly string[], path: string): Promise<WrittenFile>;
  /** @throws VedetteError INVALID_ARGUMENT if the result would be too large, or a quantile needs expired samples. */
  reduce(query: ReduceFiles): Promise<PartialResult>;
  read(query: ReadFiles): Promise<WindowRead>;
  hosts(groups: readonly HostsInFiles[]): Promise<HostId[][]>;
  /** These two may throw any error once the signal is aborted. They leave `missingThroughMs` to the caller. */
  samples(query: SamplesInFiles, signal: AbortSignal): Promise<FoundSamples | TooMany>;
  series(query: SeriesInFiles, signal: AbortSignal): Promise<FoundSeries | TooMany>;
}
