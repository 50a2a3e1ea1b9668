// Old samples are those of an import or a backfill. They may come much faster than live ones, so they need room in the history first.
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { seriesBytes } from '../model/series-codec.ts';
import { MINUTE_MS } from '../../base/text/units.ts';
import { type HostEntry, timesOf, valueCountOf } from './host-entries.ts';

/** The sizes without any compression: a time and a value, and the ten numbers of a rollup. */
const SAMPLE_BYTES = 16;
const ROLLUP_BYTES = 80;

/** True if only a raised `frames.pastMaxMs` lets a sample of this time in. */
export const isBackfill = (timeMs: Millis, now: Millis): boolean => timeMs < now - limits.frames.pastMaxMs;

/** The most that these host entries add to the files. Samples and rollups each have the labels of their series. */
export function fileBytesAtMost(entries: readonly HostEntry[]): number {
  let bytes = 0;
  for (const entry of entries) {
    const { series } = entry.schema;
    const times = timesOf(entry);
    const values = valueCountOf(entry);
    const minutes = Math.ceil(((times[times.length - 1] ?? 0) - (times[0] ?? 0)) / MINUTE_MS) + 1;
    bytes += SAMPLE_BYTES * values + ROLLUP_BYTES * Math.min(values, minutes * series.length);
    bytes += Math.ceil(2 * seriesBytes(series) * Math.min(1, values / series.length));
  }
  return bytes;
}
