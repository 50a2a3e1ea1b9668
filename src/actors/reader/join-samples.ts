// Joins the samples that a series has in several places. Of two samples with the same time, the one that was written later counts: memory
// wins over files, and the store over rows.
import type { Samples } from '../../core/promql/samples.ts';
import { endsOf } from '../../core/promql/staleness.ts';
import { isMeasured, STALE } from '../../core/series/sample-record.ts';
import { NO_SAMPLES, overlaid, type TimesAndValues } from '../../core/series/sorted-samples.ts';
import type { SeriesParts } from './find-series.ts';

const NONE = new Float64Array(0);

export const mergeByTime = (first: TimesAndValues | null, winner: TimesAndValues | null): TimesAndValues =>
  overlaid(first ?? NO_SAMPLES, winner ?? NO_SAMPLES);

/** Returns its argument if all samples stay. */
function filtered(samples: TimesAndValues, keep: (value: number) => boolean): TimesAndValues {
  const { times, values } = samples;
  let kept = 0;
  while (kept < values.length && keep(values[kept] ?? 0)) kept++;
  if (kept === values.length) return samples;
  return { times: times.filter((_, at) => keep(values[at] ?? 0)), values: values.filter(keep) };
}

/** The samples for rows and aggregates. They are valid as long as the parts are. */
export const measuredOf = ({ rows, stored }: SeriesParts): TimesAndValues =>
  filtered(mergeByTime(rows, stored), isMeasured);

/**
 * The samples for PromQL, with the times of stale markers as ends. A series without markers gets no ends: the caller guesses them.
 * @param filed like `stored`, it is not part of the result.
 * @param isMarked true if the filed samples came from a sender that marks ends, even if they have no marker.
 */
export function promqlSamplesOf(
  { rows, stored }: SeriesParts,
  filed: TimesAndValues | null,
  isMarked: boolean,
): Samples {
  if (stored === null && filed === null) return rows ?? NO_SAMPLES;
  const all = mergeByTime(mergeByTime(filed, rows), stored);
  const storedFromMs = stored?.times[0] ?? Number.POSITIVE_INFINITY;
  const owned = (some: TimesAndValues) =>
    some === stored || some === filed ? { times: some.times.slice(), values: some.values.slice() } : some;
  const hasMarkers = all.values.includes(STALE);
  if (!hasMarkers && !isMarked && storedFromMs === Number.POSITIVE_INFINITY) return owned(all);
  const markers = hasMarkers ? all.times.filter((_, at) => all.values[at] === STALE) : NONE;
  const { times, values } = owned(hasMarkers ? filtered(all, (value) => value !== STALE) : all);
  if (rows === null) return { times, values, ends: markers };
  const guessed = endsOf(mergeByTime(filed, rows).times, storedFromMs).filter((end) => end < storedFromMs);
  return { times, values, ends: Float64Array.from([...guessed, ...markers]).sort() };
}
