// Reads the samples of a series for each step of a query. This usually runs on the broker that has the samples, so that it sends a few
// values instead of all samples.
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { SLICE, type Work } from '../../base/work.ts';
import type { Grouping } from './aggregate.ts';
import { FIGURES, hasFigure, splitFigure } from './native/figures.ts';
import type { Note } from './native/notes.ts';
import { type NativeWindows, nativeWindows } from './native/windows.ts';
import { type Histograms, type Samples, type Steps, timeOf, tooManySteps } from './samples.ts';
import { hasEnded } from './staleness.ts';
import type { Matcher } from './syntax.ts';
import { EDGE_FUNCTIONS } from './windows/edges.ts';
import { firstAfter } from './windows/first-after.ts';
import { RANGE_FUNCTIONS, unitsPerSample, type Window, type WindowFunction } from './windows/range-functions.ts';

/** The samples or values that a selector needs of each series that it matches. */
export interface Selection {
  readonly matchers: readonly Matcher[];
  /**
   * `value`: the newest sample that is not older than the range; `timestamp`: its time; `samples`: all samples of the range that ends at the
   * only step; `series`: only the labels; or a function over the range (windows/range-functions.ts). A modifier may follow
   * (windows/edges.ts), and a function of histograms may go before (native/figures.ts): `histogram_count:rate smoothed`.
   */
  readonly fn: string;
  readonly parameters: readonly number[];
  readonly rangeMs: Millis;
  readonly offsetMs: Millis;
  /** The time to evaluate at, instead of each step. */
  readonly atMs: Millis | null;
  readonly steps: Steps;
  /** The aggregation that takes the series. A broker may then answer with one series for each group, or with its best k. */
  readonly grouping?: Grouping | undefined;
  /** True if a broker may answer with steps that it has kept from an earlier selection. */
  readonly mayReuse?: boolean;
  /** As in `ReduceRequest`. */
  readonly overGaps?: boolean;
}

/** True if a selection needs only the newest sample of each step. */
export const isInstant = (fn: string): boolean => fn === 'value' || fn === 'timestamp';

const WINDOW_FUNCTIONS: ReadonlyMap<string, WindowFunction> = new Map(
  Object.entries({ ...RANGE_FUNCTIONS, ...EDGE_FUNCTIONS }),
);

export function isKnownFunction(both: string): boolean {
  const { figure, fn } = splitFigure(both);
  if (fn === 'samples' || fn === 'series') return figure === '';
  return (figure === '' || Object.hasOwn(FIGURES, figure)) && (isInstant(fn) || WINDOW_FUNCTIONS.has(fn));
}

/** The samples that a selection needs are after `fromMs`, up to `toMs`. */
export function spanOf({ steps, atMs, offsetMs, rangeMs }: Selection): {
  readonly fromMs: Millis;
  readonly toMs: Millis;
} {
  const first = (atMs ?? steps.startMs) - offsetMs;
  const last = (atMs ?? timeOf(steps, steps.count - 1)) - offsetMs;
  return { fromMs: first - rangeMs, toMs: last };
}

export interface Selected {
  readonly values: Float64Array;
  readonly has: Uint8Array;
  readonly histograms?: Histograms | undefined;
  /** What the user must know about the histograms of the series. With notes, it may be that no step has a value. */
  readonly notes?: readonly Note[] | undefined;
}

export const noValues = ({ count }: Steps): Selected => ({
  values: new Float64Array(count),
  has: new Uint8Array(count),
});

function visitsOf(selection: Selection, samples: number): readonly [visited: number, visitedMax: number] {
  const { fn, rangeMs, steps } = selection;
  const { fromMs, toMs } = spanOf(selection);
  const visited = Math.round(steps.count * samples * (rangeMs / (toMs - fromMs)));
  return [visited, Math.floor(limits.promql.windowUnitsMax / unitsPerSample(fn))];
}

/** True if `checkWindows` would pass. */
export function windowsFit(selection: Selection, samples: number): boolean {
  const [visited, visitedMax] = visitsOf(selection, samples);
  return visited <= visitedMax;
}

/**
 * Refuses a function that could not go through all its windows before the deadline.
 * @param samples the number of samples of all series. They are taken to be spread evenly over the span of the selection.
 * @throws VedetteError INVALID_ARGUMENT
 */
export function checkWindows(selection: Selection, samples: number): void {
  const { fn } = selection;
  const [visited, visitedMax] = visitsOf(selection, samples);
  if (visited > visitedMax)
    throw tooManySteps(
      `${fn} would read about ${visited} samples (series × steps × samples in the range); at most ${visitedMax} are allowed: use a longer step, a shorter range in the brackets, or fewer series`,
    );
}

/**
 * @param varying parameters that differ from step to step, instead of those of the selection.
 * @param into arrays with a place for each step, which the result may use.
 * @returns null if no step has a value, and there are no notes.
 * @throws VedetteError like `checkWindows`.
 */
export function selectSteps(
  samples: Samples,
  selection: Selection,
  varying: readonly Float64Array[] = [],
  into?: Selected,
): Work<Selected | null> {
  if (samples.histograms !== undefined || hasFigure(selection.fn)) return selectHistograms(samples, selection, varying);
  return selectWith(samples, selection, varying, into, null);
}

function* selectHistograms(
  samples: Samples,
  selection: Selection,
  varying: readonly Float64Array[],
): Work<Selected | null> {
  const { times, histograms } = samples;
  if (histograms === undefined) return null;
  const inner = { ...selection, fn: splitFigure(selection.fn).fn };
  const native = yield* nativeWindows(
    samples,
    histograms,
    selection.fn,
    selection.steps,
    WINDOW_FUNCTIONS.get(inner.fn),
  );
  // A bucket counts as a sample.
  checkWindows(inner, (times.length * native.sampleSize) / 2);
  yield* selectWith(samples, inner, varying, undefined, native);
  return native.result();
}

function* selectWith(
  { times, values, ends, otlp }: Samples,
  selection: Selection,
  varying: readonly Float64Array[],
  into: Selected | undefined,
  native: NativeWindows | null,
): Work<Selected | null> {
  const { fn, steps } = selection;
  checkWindows(selection, times.length);
  into?.has.fill(0);
  const result = into ?? noValues(steps);
  const window: Window = {
    times,
    values,
    ends,
    otlp,
    from: 0,
    to: 0,
    startMs: 0,
    endMs: 0,
    evalTimeMs: 0,
    drops: COUNTER_FUNCTIONS.has(fn) && windowsCoverAll(selection) ? dropsOf(values) : null,
    extremeAt: -1,
    searchedTo: 0,
  };
  const progress = { step: firstStepWith(times[0] ?? 0, selection), units: 0 };
  do {
    computeSteps(window, selection, varying, result, progress, native);
    yield progress.units + (progress.step === steps.count ? 150 + times.length : 0);
  } while (progress.step < steps.count);
  return result.has.includes(1) ? result : null;
}

/** The windows of earlier steps end before this time. Many series live only for a short part of a long range. */
function firstStepWith(timeMs: Millis, { steps, atMs, offsetMs }: Selection): number {
  const step = Math.floor((timeMs + offsetMs - steps.startMs) / steps.stepMs) - 1;
  return atMs === null && step > 0 ? Math.min(step, steps.count) : 0;
}

/** Continues at `progress.step` for one slice of work. It is no generator, because V8 makes the loops of plain functions faster. */
function computeSteps(
  window: Window,
  { fn, rangeMs, offsetMs, atMs, steps, parameters }: Selection,
  varying: readonly Float64Array[],
  result: Selected,
  progress: { step: number; units: number },
  native: NativeWindows | null,
): void {
  const { times, values, ends } = window;
  const { length } = times;
  const compute = native?.compute ?? WINDOW_FUNCTIONS.get(fn);
  const perSample =
    unitsPerSample(fn) + (COUNTER_FUNCTIONS.has(fn) ? resetUnits(window) : 0) + 4 * (native?.sampleSize ?? 0);
  const [first = Number.NaN, second = Number.NaN] = parameters;
  const [firsts, seconds] = varying;
  let { step } = progress;
  let { from, to } = window;
  let stride = 0;
  let units = 0;
  for (; step < steps.count && units < SLICE; step++) {
    const evalTimeMs = steps.startMs + step * steps.stepMs;
    const endMs = atMs === null ? evalTimeMs - offsetMs : atMs - offsetMs;
    const startMs = endMs - rangeMs;
    // A window usually moves as far as the one before did, and has as many samples. The guesses are tested here, because a broker
    // inlines little (cli/common/process/inlining.ts), and a call would put its time on the heap.
    let next = to + stride;
    if (!(next > 0 && next < length && (times[next - 1] as number) <= endMs && (times[next] as number) > endMs))
      next = firstAfter(times, endMs, next);
    stride = next - to;
    from += stride;
    if (!(from > 0 && from < length && (times[from - 1] as number) <= startMs && (times[from] as number) > startMs))
      from = Math.min(next, firstAfter(times, startMs, from));
    to = next;
    units += 3 + perSample * (to - from);
    // The windows of all later steps are empty, too.
    if (from === length) step = steps.count - 1;
    if (from === to) continue;
    window.evalTimeMs = evalTimeMs;
    window.startMs = startMs;
    window.endMs = endMs;
    window.from = from;
    window.to = to;
    const last = to - 1;
    let value: number | undefined;
    if (compute !== undefined) value = compute(window, firsts?.[step] ?? first, seconds?.[step] ?? second);
    else if (ends === undefined || ends.length === 0 || !hasEnded(ends, times[last] ?? 0, endMs))
      value = fn === 'timestamp' ? (times[last] ?? 0) / 1000 : values[last];
    if (value === undefined) continue;
    result.values[step] = value;
    result.has[step] = 1;
  }
  window.from = from;
  window.to = to;
  progress.step = step;
  progress.units = units;
}

/** These make up for the resets of a counter. */
const COUNTER_FUNCTIONS: ReadonlySet<string> = new Set(['rate', 'increase']);

/** True if no sample is between two windows. One pass over all samples then finds the resets with less work than a pass over each window. */
const windowsCoverAll = ({ steps, atMs, rangeMs }: Selection): boolean =>
  steps.count > 1 && (atMs !== null || rangeMs >= steps.stepMs);

/** The units of work for each sample of a window, to find its resets. */
const resetUnits = ({ drops, times }: Window): number => (drops === null ? 0.2 : drops.length / (times.length + 1));

function dropsOf(values: Float64Array): number[] {
  const drops: number[] = [];
  for (let at = nextDrop(values, 1); at < values.length; at = nextDrop(values, at + 1)) drops.push(at);
  return drops;
}

/** This loop has no call, so V8 checks the array only once. */
function nextDrop(values: Float64Array, from: number): number {
  const { length } = values;
  let at = from;
  while (at < length && !((values[at] as number) < (values[at - 1] as number))) at++;
  return at;
}
