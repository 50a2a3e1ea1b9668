// The rows of the table of minutes for a series in blocks.
import { ROLLUP_COLUMNS, type Rollups } from '../../../../core/data/blocks/rollup-chunk.ts';
import { type Rollup, rollUp } from '../../../../core/data/history/rollup.ts';
import { joined } from '../../../../core/data/history/series-runs.ts';
import type { TimesAndValues } from '../../../../core/data/series/sorted-samples.ts';
import { MINUTE_MS } from '../../../../core/base/text/units.ts';

/** Sorts the rows by the first column. Equal ones keep their order. */
export function byFirstTimes(columns: readonly Float64Array[]): readonly Float64Array[] {
  const [times = new Float64Array(0)] = columns;
  if (times.every((time, at) => time >= (times[at - 1] ?? time))) return columns;
  const order = Array.from(times.keys()).sort((a, b) => (times[a] ?? 0) - (times[b] ?? 0));
  return columns.map((column) => Float64Array.from(order, (at) => column[at] ?? 0));
}

/** The stored rollups and those of the samples, in new arrays. @param lasting the samples that have no rollups. */
export function minutesOf(stored: Rollups, lasting: TimesAndValues): Rollup {
  const computed = rollUp(lasting, MINUTE_MS);
  if (stored.counts.length === 0) return computed;
  const columns = byFirstTimes(ROLLUP_COLUMNS.map((field) => joined([stored[field], computed[field]])));
  const all = Object.fromEntries(ROLLUP_COLUMNS.map((field, at) => [field, columns[at]])) as Rollups;
  return { ...all, times: all.firstTimes.map((time) => Math.floor(time / MINUTE_MS) * MINUTE_MS) };
}
