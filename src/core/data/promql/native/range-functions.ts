// Functions over a window that has native histograms. A window without any goes to the functions of numbers (../windows/range-functions.ts).
import { asGauge, emptyHistogram } from '../../histograms/arithmetic.ts';
import { areEqualHistograms } from '../../histograms/compare.ts';
import { HistogramSum } from '../../histograms/histogram-sum.ts';
import { isCustom } from '../../histograms/layout.ts';
import type { NativeHistogram } from '../../histograms/native-histogram.ts';
import { fromAnchor, growthFunctions, growthIn, rangeIn, smoothedValue, withLosses } from '../windows/edges.ts';
import { exactFrom } from '../windows/otlp-windows.ts';
import { extrapolate, isChange, RANGE_FUNCTIONS, type Window } from '../windows/range-functions.ts';
import { resultOfSum } from './aggregates.ts';
import { GAUGE, type HistogramLine, NUMBER, RESET } from './histogram-line.ts';
import type { Value } from './values.ts';

type NativeFunction = (line: HistogramLine, window: Window, parameter: number, second: number) => Value | undefined;

/** For a function that has no result if the window also has numbers. */
const unmixed =
  (compute: NativeFunction): NativeFunction =>
  (line, window, parameter, second) => {
    if ((line.kindsIn(window.from, window.to) & NUMBER) === 0) return compute(line, window, parameter, second);
    line.notes.add('mixedSamples');
    return undefined;
  };

/** Warns if the samples from `first` to `last` are not what the function is meant for. */
function checkKind(line: HistogramLine, first: number, last: number, isCounter: boolean): void {
  if (isCounter && (line.kindsIn(first, last + 1) & GAUGE) !== 0) line.notes.add('notCounter');
  if (!isCounter && !(line.isGauge(first) && line.isGauge(last))) line.notes.add('notGauge');
}

/** The change from one sample to a later one. */
function changeOf(line: HistogramLine, first: number, last: number, isCounter: boolean): NativeHistogram {
  checkKind(line, first, last, isCounter);
  if (!isCounter) return line.add(line.at(last), line.at(first), -1);
  // If a reset follows the first sample, that one does not count, and neither does its layout.
  const skipsFirst = line.isReset(first + 1);
  const start = skipsFirst ? emptyHistogram(line.at(first + 1)) : line.at(first);
  return withLosses(line, line.add(line.at(last), start, -1), first + Number(skipsFirst), last);
}

const extrapolated = (isCounter: boolean, isRate: boolean): NativeFunction =>
  unmixed((line, window) => {
    const { times, to, startMs, endMs } = window;
    const exact = isCounter ? exactFrom(window) : null;
    const from = exact === null || line.histograms[exact] === undefined ? window.from : exact;
    if (to - from < 2) return undefined;
    const change = changeOf(line, from, to - 1, isCounter);
    if (exact !== null) return asGauge(line.scale(change, 1, isRate ? (endMs - startMs) / 1000 : 1));
    // With the growth of the count as the unit, the result is the factor for all buckets.
    const first = change.count > 0 ? line.at(from).count / change.count : -1;
    const stretch = {
      count: to - from,
      firstMs: times[from] as number,
      first,
      lastMs: times[to - 1] as number,
      growth: 1,
    };
    return asGauge(line.scale(change, extrapolate(stretch, window, isCounter, isRate) ?? 1));
  });

/** `irate` and `idelta` see only the last two samples. */
function instant(fn: 'irate' | 'idelta'): NativeFunction {
  const ofHistograms = unmixed((line, { times, from }) => {
    const change = changeOf(line, from, from + 1, fn === 'irate');
    const seconds = ((times[from + 1] as number) - (times[from] as number)) / 1000;
    return asGauge(fn === 'irate' ? line.scale(change, 1, seconds) : change);
  });
  return (line, window) => {
    const { from, to } = window;
    if (to - from < 2) return undefined;
    if (line.kindsIn(to - 2, to) === NUMBER) return RANGE_FUNCTIONS[fn]?.(window, 0, 0);
    return ofHistograms(line, { ...window, from: to - 2 }, 0, 0);
  };
}

const total = (isMean: boolean): NativeFunction =>
  unmixed((line, { from, to }) => {
    const sum = new HistogramSum(line.at(from), isMean);
    for (let index = from; index < to; index++) sum.add(line.at(index));
    if ((line.kindsIn(from + 1, to) & (RESET | GAUGE)) === RESET) line.notes.add('someResets');
    return resultOfSum(sum, line.notes);
  });

/** Counts the samples that differ from the one before. A number after a histogram always does, and so does a histogram after a number. */
function countWhere(
  ofNumbers: (value: number, before: number) => boolean,
  ofHistograms: (line: HistogramLine, index: number) => boolean,
): NativeFunction {
  return (line, { values, from, to }) => {
    let count = 0;
    for (let index = from + 1; index < to; index++) {
      const kinds = line.kindsIn(index - 1, index + 1);
      if (kinds === NUMBER) count += Number(ofNumbers(values[index] as number, values[index - 1] as number));
      else count += Number((kinds & NUMBER) !== 0 || ofHistograms(line, index));
    }
    return count;
  };
}

const changes = countWhere(isChange, (line, index) => !areEqualHistograms(line.at(index - 1), line.at(index)));
const resets = countWhere(
  (value, before) => value < before,
  (line, index) => line.isReset(index),
);

/** A sample as it is. A sum of such samples must learn which of them follow a reset. */
export function sampleAt(line: HistogramLine, { values }: Window, index: number): Value {
  const histogram = line.histograms[index];
  if (histogram === undefined) return values[index] as number;
  return line.isReset(index) && !line.isGauge(index) ? { ...histogram, resetHint: 'reset' } : histogram;
}

const growthWithEdges = (fn: string): NativeFunction =>
  unmixed((line, window, rangeMs, afterMs) => {
    const range = rangeIn(window, rangeMs, afterMs);
    if (range === undefined || !haveOneKindOfBuckets(line, range.first, range.last)) return undefined;
    checkKind(line, range.first, range.last, fn !== 'delta');
    return asGauge(growthIn(line, range, fn));
  });

function haveOneKindOfBuckets(line: HistogramLine, first: number, last: number): boolean {
  for (let index = first; index < last; index++)
    line.hasFailed ||= isCustom(line.at(index)) !== isCustom(line.at(last));
  return !line.hasFailed;
}

const anchored =
  (count: NativeFunction): NativeFunction =>
  (line, window, rangeMs, afterMs) =>
    fromAnchor((narrowed) => count(line, narrowed, 0, 0))(window, rangeMs, afterMs);

const NATIVE_FUNCTIONS: Readonly<Record<string, NativeFunction>> = {
  rate: extrapolated(true, true),
  increase: extrapolated(true, false),
  delta: extrapolated(false, false),
  irate: instant('irate'),
  idelta: instant('idelta'),
  sum_over_time: total(false),
  avg_over_time: total(true),
  changes,
  resets,
  first_over_time: (line, window) => sampleAt(line, window, window.from),
  last_over_time: (line, window) => sampleAt(line, window, window.to - 1),
  ...growthFunctions(growthWithEdges),
  'changes anchored': anchored(changes),
  'resets anchored': anchored(resets),
  'value smoothed': unmixed((line, window, _, afterMs) =>
    smoothedValue(
      line,
      window,
      afterMs,
      (index) => haveOneKindOfBuckets(line, index - 1, index) && !(line.isGauge(index - 1) && line.isGauge(index)),
    ),
  ),
};

/** These read only the times of the samples. */
const OF_TIMES = /^(?:count|present|ts_of_first|ts_of_last)_over_time$/;

/** Any function that is not listed here leaves the histograms out. So a new one never takes them for NaN. */
export function nativeFunctionOf(fn: string): NativeFunction {
  if (Object.hasOwn(NATIVE_FUNCTIONS, fn)) return NATIVE_FUNCTIONS[fn] as NativeFunction;
  const ofNumbers = RANGE_FUNCTIONS[fn];
  if (OF_TIMES.test(fn)) return (_, window) => ofNumbers?.(window, 0, 0);
  return (line, window, parameter, second) => {
    const { from, to } = window;
    if ((line.kindsIn(from, to) & NUMBER) === 0) return undefined;
    line.notes.add('ignored');
    const numbersOf = (list: Float64Array) =>
      list.subarray(from, to).filter((_, at) => line.histograms[from + at] === undefined);
    const times = numbersOf(window.times);
    const numbers = { ...window, times, values: numbersOf(window.values), from: 0, to: times.length, extremeAt: -1 };
    return ofNumbers?.(numbers, parameter, second);
  };
}
