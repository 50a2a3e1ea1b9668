// Chooses the files of a shard to merge into one. With fewer files, queries are faster. But a large file costs more to write again.
//
// Invariant: the plan follows from the files alone, so replicas with equal files merge them alike.
import type { Millis } from '../../base/ids.ts';
import { DAY_MS } from '../../base/text/units.ts';
import { type FileTimes, type HistoryFile, historyFile, type TimeGap } from './files.ts';

export interface SizedFile extends HistoryFile {
  readonly bytes: number;
}

export const sizedFile = (
  file: Omit<HistoryFile, 'name' | 'checksum'>,
  { checksum, bytes }: Pick<SizedFile, 'checksum' | 'bytes'>,
): SizedFile => ({ ...historyFile({ ...file, checksum }), bytes });

/** The number of files that are merged into one. */
const WIDTH = 8;
/** Files below this size are merged first, then those below eight times this size, and so on. */
const SMALLEST_BYTES = 512 * 1024;
/** A file of this size is not merged any more. */
const LARGEST_BYTES = 32 * 1024 * 1024;

/**
 * @param files the candidates, in the order of their entries.
 * @param spanMs the maximum time from the start of the first file to the end of the last one. A file is removed only when its newest sample
 *   has expired, so its oldest samples are kept up to this much longer.
 * @param mergedBytesMax for the files together.
 * @returns adjacent files, small ones first; null if nothing is to be merged.
 */
export function planMerge<File extends SizedFile>(
  files: readonly File[],
  spanMs: Millis,
  mergedBytesMax = Number.POSITIVE_INFINITY,
): readonly File[] | null {
  for (let bytesMax = SMALLEST_BYTES; bytesMax <= LARGEST_BYTES; bytesMax *= WIDTH) {
    let run: File[] = [];
    for (const file of files) {
      // A file that was merged across a gap would seem to have the rows of the gap.
      const isNext = file.first === (run.at(-1)?.last ?? 0) + 1;
      run = file.bytes >= bytesMax ? [] : isNext && isNear(run, file, spanMs) ? [...run, file] : [file];
      if (run.length < WIDTH) continue;
      if (run.reduce((sum, { bytes }) => sum + bytes, 0) <= mergedBytesMax) return run;
      run = run.slice(1);
    }
  }
  return null;
}

function isNear(run: readonly FileTimes[], file: FileTimes, spanMs: Millis): boolean {
  const { fromMs, toMs, gap } = mergedTimes([...run, file]);
  if (gap !== undefined) return gap.afterMs - fromMs <= spanMs && toMs - gap.beforeMs <= spanMs;
  // Late rows may be a day older than those before them. An import must not join the live files before it.
  return file.toMs - (run[0]?.fromMs ?? file.toMs) <= spanMs && toMs - file.fromMs <= spanMs + 2 * DAY_MS;
}

/** The times of a merged file. It gets the longest gap, but only if one of the files has a gap: all releases must give it the same name. */
export function mergedTimes(files: readonly FileTimes[]): FileTimes {
  const ranges = files
    .flatMap(({ fromMs, toMs, gap }) =>
      gap === undefined
        ? [{ fromMs, toMs }]
        : [
            { fromMs, toMs: gap.afterMs },
            { fromMs: gap.beforeMs, toMs },
          ],
    )
    .sort((a, b) => a.fromMs - b.fromMs);
  const fromMs = ranges[0]?.fromMs ?? 0;
  let toMs = fromMs;
  let gap: TimeGap = { afterMs: 0, beforeMs: 0 };
  for (const range of ranges) {
    if (range.fromMs - toMs > gap.beforeMs - gap.afterMs) gap = { afterMs: toMs, beforeMs: range.fromMs };
    toMs = Math.max(toMs, range.toMs);
  }
  return ranges.length > files.length && gap.beforeMs > 0 ? { fromMs, toMs, gap } : { fromMs, toMs };
}
