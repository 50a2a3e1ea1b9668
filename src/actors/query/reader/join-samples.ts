// Joins the samples that a series has in memory. Of two samples with the same time, the one that was written later counts: the store wins
// over rows, and takes the value of a later row.
import type { Samples } from '../../../core/data/promql/samples.ts';
import { endsOf } from '../../../core/data/promql/staleness.ts';
import { isMeasured, STALE } from '../../../core/data/series/sample-record.ts';
import { filtered, NO_SAMPLES, overlaid, type TimesAndValues } from '../../../core/data/series/sorted-samples.ts';
import type { SeriesParts } from './find-series.ts';

const NONE = new Float64Array(0);

/** The result is valid as long as the parts are. */
const allOf = ({ rows, stored }: SeriesParts): TimesAndValues => overlaid(rows ?? NO_SAMPLES, stored ?? NO_SAMPLES);

/** Like `allOf`, but the result stays valid. */
export function copyOf(parts: SeriesParts): TimesAndValues {
  const all = allOf(parts);
  return all === parts.stored ? { times: all.times.slice(), values: all.values.slice() } : all;
}

/** The samples for rows and aggregates. They are valid as long as the parts are. */
export const measuredOf = (parts: SeriesParts): TimesAndValues => filtered(allOf(parts), isMeasured);

/** The samples for PromQL, with the times of stale markers as ends. A series without markers gets no ends: the caller guesses them. */
export function promqlSamplesOf(parts: SeriesParts): Samples {
  const { rows, stored } = parts;
  if (stored === null || stored.times.length === 0) return rows ?? NO_SAMPLES;
  const all = copyOf(parts);
  const hasMarkers = all.values.includes(STALE);
  const markers = hasMarkers ? filtered(all, (value) => value === STALE).times : NONE;
  const { times, values } = hasMarkers ? filtered(all, (value) => value !== STALE) : all;
  return { times, values, ends: rows === null ? markers : withGuessedEnds(markers, rows.times, stored.times[0] ?? 0) };
}

/** For a series whose older samples came as rows, which have no markers. */
export function withGuessedEnds(markers: Float64Array, rowTimes: Float64Array, storedFromMs: number): Float64Array {
  const guessed = endsOf(rowTimes, storedFromMs).filter((end) => end < storedFromMs);
  return Float64Array.from([...guessed, ...markers]).sort();
}
