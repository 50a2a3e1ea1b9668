// Names of history files. Each file has the rows of consecutive log entries of one shard, and its name has the first and last index:
//
//   1-8123.20261217T060000Z-20261217T070002Z.9f8e7d6c.block
//   └ entries  └ oldest and newest sample      │        └ format
//                                              └ CRC-32C of the contents
//
// A file with both imported and live samples has two ranges of time, so that queries of the time between them need not read it:
//
//   8124-8190.20261120T060000Z-20261120T080000Z.20261217T070002Z-20261217T070009Z.1a2b3c4d.block
//
// A converted block that is larger than its Parquet file has the size of that file after the checksum: NAME.9f8e7d6c.70123.converted.block
//
// Invariant: a file whose entries are all in another file of the same directory is left over from a merge, and is never read.
import type { LogIndex, Millis } from '../../base/ids.ts';
import { HOUR_MS } from '../../base/text/units.ts';

/** A run of log entries, both ends included. */
export interface Part {
  readonly first: LogIndex;
  readonly last: LogIndex;
}

/** There are no samples between these times. */
export interface TimeGap {
  readonly afterMs: Millis;
  readonly beforeMs: Millis;
}

export interface FileTimes {
  /** Whole seconds: at or before the oldest sample, and at or after the newest. */
  readonly fromMs: Millis;
  readonly toMs: Millis;
  readonly gap?: TimeGap | undefined;
}

/**
 * `block`: each series is in the files of one level, or in both (history/engine/write-part.ts). So the two files of a part belong together.
 * `parquet`: a file of an export, or of an earlier release. No running history has one. One level has all samples, and the other all rollups.
 * `converted.block`: the contents of one such file as a block.
 */
type FileFormat = 'block' | 'parquet' | 'converted.block';

export interface HistoryFile extends Part, FileTimes {
  readonly format: FileFormat;
  readonly name: string;
  readonly checksum: number;
  /** Only for a converted block: the size with which it counts toward the size limit, if that is less than its own. */
  readonly countedBytes?: number | undefined;
}

const NAME =
  /^(\d+)-(\d+)\.(\d{8}T\d{6}Z)-(?:(\d{8}T\d{6}Z)\.(\d{8}T\d{6}Z)-)?(\d{8}T\d{6}Z)\.([0-9a-f]{8})\.(?:(\d+)\.(?=converted))?(block|parquet|converted\.block)$/;

const timeText = (ms: Millis): string => new Date(ms).toISOString().replace(/[-:]|\.\d+/g, '');
const timeOf = (text: string): Millis =>
  Date.parse(text.replace(/^(....)(..)(..)T(..)(..)(..)Z$/, '$1-$2-$3T$4:$5:$6Z'));

const secondBefore = (ms: Millis): Millis => Math.floor(ms / 1000) * 1000;
const secondAfter = (ms: Millis): Millis => Math.ceil(ms / 1000) * 1000;

/** Keeps the gap only if it is long, and has samples on both sides. */
export function historyFile({
  first,
  last,
  fromMs,
  toMs,
  gap,
  checksum,
  format,
  countedBytes,
}: Omit<HistoryFile, 'name'>): HistoryFile {
  const [from, to] = [secondBefore(fromMs), secondAfter(toMs)];
  const [afterMs, beforeMs] = [secondAfter(gap?.afterMs ?? 0), secondBefore(gap?.beforeMs ?? 0)];
  const hasGap = afterMs >= from && beforeMs <= to && beforeMs - afterMs > HOUR_MS;
  const middle = hasGap ? `${timeText(afterMs)}.${timeText(beforeMs)}-` : '';
  const sum = (checksum >>> 0).toString(16).padStart(8, '0');
  const isCounted = countedBytes !== undefined && format === 'converted.block';
  const name = `${first}-${last}.${timeText(from)}-${middle}${timeText(to)}.${sum}.${isCounted ? `${countedBytes}.` : ''}${format}`;
  return {
    name,
    format,
    first,
    last,
    fromMs: from,
    toMs: to,
    ...(hasGap && { gap: { afterMs, beforeMs } }),
    checksum: checksum >>> 0,
    ...(isCounted && { countedBytes }),
  };
}

/** True if the file may have samples from `fromMs` to before `beforeMs`. */
export const mayHave = (file: FileTimes, fromMs: Millis, beforeMs: Millis): boolean =>
  file.toMs >= fromMs &&
  file.fromMs < beforeMs &&
  (file.gap === undefined || fromMs <= file.gap.afterMs || beforeMs > file.gap.beforeMs);

/** Returns null if the name is not that of a history file. */
export function parseHistoryFile(name: string): HistoryFile | null {
  const [, first = '', last = '', from = '', after, before = '', to = '', sum = '', counted, format] =
    NAME.exec(name) ?? [];
  if (first === '') return null;
  return {
    name,
    format: format as FileFormat,
    first: Number(first),
    last: Number(last),
    fromMs: timeOf(from),
    toMs: timeOf(to),
    ...(after !== undefined && { gap: { afterMs: timeOf(after), beforeMs: timeOf(before) } }),
    checksum: Number.parseInt(sum, 16),
    ...(counted !== undefined && { countedBytes: Number(counted) }),
  };
}

export const overlaps = (one: Part, other: Part): boolean => one.first <= other.last && one.last >= other.first;

export const entriesOf = (files: readonly Part[]): Part => ({
  first: Math.min(...files.map(({ first }) => first)),
  last: Math.max(...files.map(({ last }) => last)),
});

/** True if each entry of `part` is in one of `parts`. */
export function covers(parts: readonly Part[], part: Part): boolean {
  let next = part.first;
  for (const { first, last } of parts.toSorted((a, b) => a.first - b.first))
    if (first <= next) next = Math.max(next, last + 1);
  return next > part.last;
}

/** Sorts files by their entries, and separates the current ones from the leftovers of merges. */
export function sortFiles<File extends HistoryFile>(
  files: readonly File[],
): { readonly current: readonly File[]; readonly leftovers: readonly File[] } {
  const current: File[] = [];
  const leftovers: File[] = [];
  for (const file of files.toSorted((a, b) => a.first - b.first || b.last - a.last)) {
    if (file.last <= (current.at(-1)?.last ?? 0)) leftovers.push(file);
    else current.push(file);
  }
  return { current, leftovers };
}
