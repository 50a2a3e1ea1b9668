// What a selection needs from files (core/data/history/detail.ts), and how it is computed from summaries.
//
// Some functions give the same result from rollups. The others get an estimate where the real samples have expired or are too many. If a
// range such as `[30s]` is then too short, it is made longer, and totals are scaled back to the requested length. Steps whose windows have
// only real samples stay exact.
import { type Detail, minutesAt, shareOf } from '../../../core/data/history/detail.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { splitFigure } from '../../../core/data/promql/native/figures.ts';
import { type Samples, timeOf } from '../../../core/data/promql/samples.ts';
import {
  isInstant,
  noValues,
  type Selected,
  type Selection,
  selectSteps,
  spanOf,
} from '../../../core/data/promql/select.ts';
import { OTLP_LEAD_MS } from '../../../core/data/promql/windows/otlp-windows.ts';
import { MINUTE_MS } from '../../../core/base/text/units.ts';
import type { Work } from '../../../core/base/work.ts';
import type { SampleQuery, SummarizedSamples, TimeRange } from '../reader/reader.ts';

/** The functions that need one summary between two edges of windows. */
const SUMMARIES: Readonly<Record<string, Detail['keep']>> = {
  ...{ min_over_time: 'min', max_over_time: 'max', sum_over_time: 'sum', count_over_time: 'sum', avg_over_time: 'sum' },
  ...{ last_over_time: 'last', ts_of_last_over_time: 'last', present_over_time: 'last' },
};

/** SUMS add up whole minutes. TOTALS are all functions whose result grows with the length of the range. */
const SUMS: ReadonlySet<string> = new Set(['sum_over_time', 'count_over_time']);
const TOTALS: ReadonlySet<string> = new Set([...SUMS, 'increase', 'delta']);
/** These give each sample the same weight, so a window must not mix summaries with the much denser samples. */
const UNWEIGHTED = /^(quantile_|mad_|std|deriv|predict_|double_)/;

/** An estimate has at least this many values in a window, and in all, if there are that many minutes. */
const WINDOW_VALUES = 10;
const SERIES_VALUES = 2_000;
/**
 * A rollup summarizes one minute, so a minute in which a window begins or ends must still be read sample by sample. If more than this
 * share of the needed minutes is cut in that way, reading the rollups as well does not pay, and only expired minutes come from them.
 * For example, `max_over_time(x[1h])` at steps of an hour cuts one minute in 60, and at steps of two minutes every second one.
 */
const CUT_SHARE_MAX = 1 / 4;
/** The end of an agent's series is guessed from its last intervals, which may be before the window. */
export const GUESS_LEAD_MS = MINUTE_MS;

const needsOneValue = (fn: string): boolean => isInstant(fn) || Object.hasOwn(SUMMARIES, fn);

const isGrowth = (fn: string): boolean => /^(?:rate|increase)\b/.test(fn);

/** The range that a function needs with one value for each minute. */
function roughRangeOf({ fn, rangeMs }: Selection): Millis {
  if (SUMS.has(fn)) return Math.max(1, Math.round(rangeMs / MINUTE_MS)) * MINUTE_MS;
  return Math.max(rangeMs, needsOneValue(fn) ? MINUTE_MS : 2 * MINUTE_MS);
}

function intervalOf(selection: Selection): Millis {
  if (needsOneValue(selection.fn)) return Number.POSITIVE_INFINITY;
  const { fromMs, toMs } = spanOf(selection);
  const enoughMs = Math.min(selection.rangeMs / WINDOW_VALUES, (toMs - fromMs) / SERIES_VALUES);
  return Math.max(1, Math.floor(enoughMs / MINUTE_MS)) * MINUTE_MS;
}

const endOf = ({ atMs, steps, offsetMs }: Selection, step: number): Millis => (atMs ?? timeOf(steps, step)) - offsetMs;

/** The times of the samples that a selection needs. */
export function rangeOf(selection: Selection): TimeRange {
  const { fromMs, toMs } = spanOf(selection);
  return { startMs: Math.floor(fromMs) + 1, endMs: Math.floor(toMs) };
}

/** @param guessesEnds true if the caller needs to know where agents' series end. */
export function samplesFor(selection: Selection, guessesEnds = isInstant(selection.fn)): Omit<SampleQuery, 'selector'> {
  const leadMs = Math.max(0, roughRangeOf(selection) - selection.rangeMs) + (guessesEnds ? GUESS_LEAD_MS : 0);
  // The reader adds this lead by itself where a series needs it, but the files must not skip its minutes.
  const otlpLeadMs = isGrowth(splitFigure(selection.fn).fn) ? OTLP_LEAD_MS : 0;
  return { ...rangeOf(selection), leadMs, detail: () => detailOf(selection, leadMs + otlpLeadMs) };
}

function detailOf(selection: Selection, leadMs: Millis): Detail {
  const { fn, rangeMs, steps, atMs } = selection;
  const count = atMs === null ? steps.count : 1;
  /** The starts of windows of these lengths, at all steps. */
  function edges(...lengths: readonly Millis[]): Float64Array {
    const all = new Float64Array(lengths.length * count);
    for (let at = 0; at < all.length; at++)
      all[at] = Math.floor(endOf(selection, at % count) - (lengths[Math.floor(at / count)] ?? 0));
    return lengths.length > 1 ? all.sort() : all;
  }
  const keep = Object.hasOwn(SUMMARIES, fn) ? SUMMARIES[fn] : undefined;
  const lengths = keep !== undefined ? [0, rangeMs, roughRangeOf(selection)] : isInstant(fn) ? [0] : [];
  const cuts = edges(...new Set(lengths));
  const needed = minutesAt(edges(rangeMs + leadMs), rangeMs + leadMs + 1);
  const { startMs, endMs } = rangeOf(selection);
  const isLong = endMs - startMs >= limits.history.minutesFromMs;
  const isUncut = keep !== undefined && isLong && shareOf(minutesAt(cuts)) <= CUT_SHARE_MAX * shareOf(needed);
  return {
    rollups: isUncut ? 'uncut' : 'expired',
    // Skipping a few minutes costs more than it saves.
    needed: shareOf(needed) < 1 / 2 ? needed : minutesAt([startMs - leadMs], endMs - startMs + leadMs),
    keep: keep ?? (isGrowth(fn) ? 'counter' : 'last'),
    cuts,
    intervalMs: intervalOf(selection),
  };
}

/** Like `selectSteps`, for samples that may be summaries. Native histograms never are. */
export function* selectSummarized(
  samples: SummarizedSamples,
  selection: Selection,
  into?: Selected,
): Work<Selected | null> {
  const { estimatedThroughMs = Number.NEGATIVE_INFINITY } = samples;
  const { fn, rangeMs, steps } = selection;
  const isRough = (step: number) => endOf(selection, step) - rangeMs < estimatedThroughMs;
  if (!isRough(0) && samples.counts === undefined) return yield* selectSteps(samples, selection, [], into);
  if (!isRough(0)) return yield* selectCounted(samples, selection);
  const roughRangeMs = roughRangeOf(selection);
  const even = UNWEIGHTED.test(fn) ? thinned(samples, intervalOf(selection)) : samples;
  const rough = yield* selectCounted(even, { ...selection, rangeMs: roughRangeMs });
  if (TOTALS.has(fn)) rough?.values.set(rough.values.map((value) => (value * rangeMs) / roughRangeMs));
  if (isRough(steps.count - 1) || (even === samples && roughRangeMs === rangeMs)) return rough;
  const exact = yield* selectCounted(samples, selection);
  const { values, has } = exact ?? noValues(steps);
  for (let step = 0; isRough(step); step++)
    [values[step], has[step]] = [rough?.values[step] ?? 0, rough?.has[step] ?? 0];
  return has.includes(1) ? { values, has } : null;
}

function* selectCounted(samples: SummarizedSamples, selection: Selection): Work<Selected | null> {
  const { times, counts } = samples;
  if (counts === undefined || selection.fn === 'sum_over_time') return yield* selectSteps(samples, selection);
  const summing = { ...selection, fn: 'sum_over_time' };
  const numbers = yield* selectSteps({ times, values: counts }, summing);
  if (numbers === null || selection.fn === 'count_over_time') return numbers;
  const sums = yield* selectSteps(samples, summing);
  return {
    ...numbers,
    values: numbers.values.map((count, step) => (count === 0 ? 0 : (sums?.values[step] ?? 0) / count)),
  };
}

/** Keeps the last sample of each interval. */
function thinned({ times, values }: Samples, intervalMs: Millis): Samples {
  const intervalAt = (at: number) => Math.floor((times[at] ?? Number.POSITIVE_INFINITY) / intervalMs);
  const isLast = (_: number, at: number) => intervalAt(at) !== intervalAt(at + 1);
  return { times: times.filter(isLast), values: values.filter(isLast) };
}
