// The modifiers `anchored` and `smoothed`. With them, a function takes the values of a series at the edges of its range, and does not
// extrapolate. For that, it needs the samples next to the range:
//
//   window     ├─ lookback ─┼──── range ────┼─ lookback, if smoothed ─┤
//   samples       ·     ·   │ ·    ·    ·   │ ·     ·
//   anchored            ▲               ▲                 the last sample up to each edge
//   smoothed                ▲               ▲             on the line between the samples beside each edge
//
// Invariant: the range and the offset of a selection describe the whole window. So whatever reads, thins or keeps its steps need not know
// the modifiers. The function is named like `rate smoothed`, and its parameters say where the range is within the window.
import type { Millis } from '../../../base/ids.ts';
import type { Samples } from '../samples.ts';
import type { Selection } from '../select.ts';
import type { Edges } from '../syntax.ts';
import { firstAfter } from './first-after.ts';
import { RANGE_FUNCTIONS, type Window, type WindowFunction } from './range-functions.ts';

/** The functions that may have each modifier. */
export const TAKE_EDGES: Readonly<Record<Edges, readonly string[]>> = {
  anchored: ['changes', 'delta', 'increase', 'rate', 'resets'],
  smoothed: ['delta', 'increase', 'rate'],
};

export function withEdges(selection: Selection, edges: Edges, lookbackMs: Millis): Selection {
  const { fn, rangeMs, offsetMs } = selection;
  const afterMs = edges === 'smoothed' ? lookbackMs : 0;
  return {
    ...selection,
    fn: `${fn} ${edges}`,
    parameters: [rangeMs, afterMs],
    rangeMs: lookbackMs + rangeMs + afterMs,
    offsetMs: offsetMs - afterMs,
  };
}

/** The values of a series, numbers or histograms, and their arithmetic. */
export interface Line<T> {
  at(index: number): T;
  /** True if a counter was reset between the sample before and this one. */
  isReset(index: number): boolean;
  add(a: T, b: T, sign: 1 | -1): T;
  scale(value: T, factor: number, divisor?: number): T;
}

class Numbers implements Line<number> {
  readonly #values: Float64Array;

  constructor(values: Float64Array) {
    this.#values = values;
  }
  at(index: number): number {
    return this.#values[index] as number;
  }
  isReset(index: number): boolean {
    return this.at(index) < this.at(index - 1);
  }
  add(a: number, b: number, sign: number): number {
    return a + sign * b;
  }
  scale(value: number, factor: number, divisor = 1): number {
    return (value * factor) / divisor;
  }
}

/** The edges of a range, and the samples that give the values there. */
export interface Range {
  readonly times: Float64Array;
  readonly startMs: Millis;
  readonly endMs: Millis;
  readonly first: number;
  readonly last: number;
  readonly isSmoothed: boolean;
}

/** Undefined if all samples of the window are on one side of the range. @param rangeMs and `afterMs` are the parameters from `withEdges`. */
export function rangeIn(
  window: Pick<Window, 'times' | 'from' | 'to' | 'endMs'>,
  rangeMs: Millis,
  afterMs: Millis,
): Range | undefined {
  const { times, from, to } = window;
  const endMs = window.endMs - afterMs;
  const startMs = endMs - rangeMs;
  if (from === to || (times[to - 1] as number) <= startMs || (times[from] as number) > endMs) return undefined;
  const after = firstAfter(times, endMs, to - 1);
  const first = Math.max(from, firstAfter(times, startMs, from) - 1);
  const last = after === to || times[after - 1] === endMs ? after - 1 : after;
  return { times, startMs, endMs, first, last, isSmoothed: afterMs > 0 };
}

/** The value at a time between a sample and the one before. After a reset, a counter is taken to have risen from zero. */
function between<T>(line: Line<T>, times: Float64Array, index: number, timeMs: Millis, isCounter: boolean): T {
  const beforeMs = times[index - 1] as number;
  const share = (value: T) => line.scale(value, timeMs - beforeMs, (times[index] as number) - beforeMs);
  if (isCounter && line.isReset(index)) return share(line.at(index));
  return line.add(share(line.add(line.at(index), line.at(index - 1), -1)), line.at(index - 1), 1);
}

const startsBetween = ({ times, first, startMs, isSmoothed }: Range): boolean =>
  isSmoothed && (times[first] as number) < startMs;

const atStart = <T>(line: Line<T>, range: Range, isCounter: boolean): T =>
  startsBetween(range) ? between(line, range.times, range.first + 1, range.startMs, isCounter) : line.at(range.first);

const atEnd = <T>(line: Line<T>, { times, last, endMs }: Range, isCounter: boolean): T =>
  (times[last] as number) > endMs ? between(line, times, last, endMs, isCounter) : line.at(last);

/** Adds what a counter has lost by its resets between the samples `first` and `last`. */
export function withLosses<T>(line: Line<T>, growth: T, first: number, last: number): T {
  let sum = growth;
  for (let index = first + 1; index <= last; index++)
    if (line.isReset(index)) sum = line.add(sum, line.at(index - 1), 1);
  return sum;
}

/** @param fn `rate`, `increase` or `delta`. */
export function growthIn<T>(line: Line<T>, range: Range, fn: string): T {
  const change = line.add(atEnd(line, range, fn !== 'delta'), atStart(line, range, fn !== 'delta'), -1);
  if (fn === 'delta') return change;
  // A value between two samples allows for their reset already.
  const growth = withLosses(line, change, range.first + Number(startsBetween(range)), range.last);
  return fn === 'rate' ? line.scale(growth, 1, (range.endMs - range.startMs) / 1000) : growth;
}

/** `x smoothed`. After the last sample, its value stays. @param isCounter for the samples up to this index and from it. */
export function smoothedValue<T>(
  line: Line<T>,
  window: Window,
  afterMs: Millis,
  isCounter: (index: number) => boolean,
): T | undefined {
  const { times, from, to } = window;
  const timeMs = window.endMs - afterMs;
  const next = firstAfter(times, timeMs, from);
  if (next === from) return undefined;
  return next === to || times[next - 1] === timeMs
    ? line.at(next - 1)
    : between(line, times, next, timeMs, isCounter(next));
}

/** `changes` and `resets` begin with the sample at the start of the range. */
export const fromAnchor =
  <T>(count: (window: Window, ...parameters: [number, number]) => T) =>
  (window: Window, rangeMs: Millis, afterMs: Millis): T | undefined => {
    const range = rangeIn(window, rangeMs, afterMs);
    return range && count({ ...window, from: range.first }, rangeMs, afterMs);
  };

const growthOfNumbers =
  (fn: string): WindowFunction =>
  (window, rangeMs, afterMs) => {
    const range = rangeIn(window, rangeMs, afterMs);
    return range && growthIn(new Numbers(window.values), range, fn);
  };

/** A table with a function for `rate`, `increase` and `delta` with each modifier. */
export const growthFunctions = <T>(create: (fn: string) => T): Record<string, T> =>
  Object.fromEntries(
    TAKE_EDGES.smoothed.flatMap((fn) => Object.keys(TAKE_EDGES).map((edges) => [`${fn} ${edges}`, create(fn)])),
  );

/** Like `RANGE_FUNCTIONS`. */
export const EDGE_FUNCTIONS: Readonly<Record<string, WindowFunction>> = {
  ...growthFunctions(growthOfNumbers),
  'changes anchored': fromAnchor(RANGE_FUNCTIONS['changes'] as WindowFunction),
  'resets anchored': fromAnchor(RANGE_FUNCTIONS['resets'] as WindowFunction),
  'value smoothed': (window, _, afterMs) => smoothedValue(new Numbers(window.values), window, afterMs, () => false),
};

/** The result of a query such as `x[5m] smoothed`: the samples within the range, and one at each edge. @param samples those of the window. */
export function samplesWithEdges(
  { times, values }: Samples,
  endMs: Millis,
  [rangeMs = 0, afterMs = 0]: readonly number[],
): Samples {
  const range = rangeIn({ times, from: 0, to: times.length, endMs }, rangeMs, afterMs);
  if (range === undefined) return { times: times.subarray(0, 0), values: values.subarray(0, 0) };
  const from = firstAfter(times, range.startMs, range.first);
  const to = (times[range.last] as number) < range.endMs ? range.last + 1 : range.last;
  function framed(list: Float64Array, start: number, end: number): Float64Array {
    const all = new Float64Array(to - from + 2).fill(end);
    all[0] = start;
    all.set(list.subarray(from, to), 1);
    return all;
  }
  const line = new Numbers(values);
  return {
    times: framed(times, range.startMs, range.endMs),
    values: framed(values, atStart(line, range, false), atEnd(line, range, false)),
  };
}
