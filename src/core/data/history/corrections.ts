// Of two values for one series and time, the one that is later in the log counts. Files never change, so a later file has it as a mark, and
// every reader applies the marks. NaN or a stale marker in place of a sample removes it from all but PromQL.
//
// A rollup cannot be corrected, and outlasts its samples. So a mark that replaces a rolled-up sample comes with marks for all other samples of
// its minute (history/engine/fresh-runs.ts), and readers take these instead of the rollup.
import { type Chunk, MARKS, ROLLUPS, SAMPLES } from '../blocks/format.ts';
import { ROLLUP_COLUMNS, type RollupField, type Rollups } from '../blocks/rollup-chunk.ts';
import { byFirstTime, type LoadedChunks, type Unpacker } from '../blocks/unpacker.ts';
import type { Millis } from '../../base/ids.ts';
import { isMeasured } from '../series/sample-record.ts';
import { filtered, overlaid, type TimesAndValues } from '../series/sorted-samples.ts';
import type { Work } from '../../base/work.ts';
import type { SeriesChunks } from './found-series.ts';
import { firstAtLeast } from './series-runs.ts';

export const isMarks = ({ kind }: Chunk): boolean => kind === MARKS;

export const hasTime = ({ times }: TimesAndValues, time: Millis): boolean => times[firstAtLeast(times, time)] === time;

/** Adds later values to samples. The result has neither NaN nor stale markers, and is the first argument if nothing changes. */
export function withLater(samples: TimesAndValues, later: TimesAndValues): TimesAndValues {
  const changes = filtered(later, (value, time) => isMeasured(value) || hasTime(samples, time));
  const all = overlaid(samples, changes);
  return changes.values.every(isMeasured) ? all : filtered(all, isMeasured);
}

/** The chunks that `measuredSamples` needs. */
export const measuredChunks = ({ chunks }: SeriesChunks): Chunk[] => chunks.filter(({ kind }) => kind !== ROLLUPS);

/** The samples of the chunks, with the recent ones. @param series has its `measuredChunks`, in the order of their files. */
export function* measuredSamples(
  unpacker: Unpacker,
  loaded: LoadedChunks,
  series: Omit<SeriesChunks, 'chunks'> & { readonly chunks: readonly Chunk[] },
  endMs: Millis,
): Work<TimesAndValues> {
  const ofKind = (kind: Chunk['kind']) => series.chunks.filter((chunk) => chunk.kind === kind && loaded.has(chunk));
  const stored = yield* unpacker.samples(loaded, ofKind(SAMPLES).sort(byFirstTime), endMs);
  const marks = yield* unpacker.samples(loaded, ofKind(MARKS), endMs);
  return withLater(stored, overlaid(marks, series.recent));
}

/** Adds the fields that `replacedRows` needs. */
export const fieldsFor = (marks: TimesAndValues, fields: readonly RollupField[]): readonly RollupField[] =>
  marks.times.length === 0 ? fields : [...new Set([...fields, 'lastTimes', 'counts'] as const)];

/** The rows of the rollups that have a mark for each of their samples, ascending. */
export function replacedRows({ firstTimes, lastTimes, counts }: Rollups, { times }: TimesAndValues): number[] {
  const rows: number[] = [];
  for (const [first, time] of times.entries())
    for (let row = firstAtLeast(firstTimes, time); firstTimes[row] === time; row++) {
      const last = firstAtLeast(times, lastTimes[row] ?? 0);
      if (times[last] === lastTimes[row] && last - first + 1 >= (counts[row] ?? 0)) rows.push(row);
    }
  return rows;
}

/**
 * Applies marks to what outlasts the samples of a series. The samples of the result are the lasting ones, and those of the replaced rollups.
 * @param lasting the samples that have no rollups.
 */
export function correctRollups(
  rollups: Rollups,
  lasting: TimesAndValues,
  marks: TimesAndValues,
): { readonly rollups: Rollups; readonly samples: TimesAndValues } {
  if (marks.times.length === 0) return { rollups, samples: lasting };
  const replaced = new Set(replacedRows(rollups, marks));
  const standIns = new Set<Millis>();
  for (const row of replaced) {
    const from = firstAtLeast(marks.times, rollups.firstTimes[row] ?? 0);
    const last = firstAtLeast(marks.times, rollups.lastTimes[row] ?? 0);
    for (const time of marks.times.subarray(from, last + 1)) standIns.add(time);
  }
  const kept = { ...rollups };
  if (replaced.size > 0)
    for (const field of ROLLUP_COLUMNS) kept[field] = rollups[field].filter((_, row) => !replaced.has(row));
  const later = filtered(marks, (_, time) => standIns.has(time) || hasTime(lasting, time));
  return { rollups: kept, samples: withLater(lasting, later) };
}
