// The model's PromQL, after the documentation of Prometheus 3. There is no parser: an expression is its text and a function that evaluates
// it at one time.
import { cached } from '../../../src/core/base/cached.ts';
import type { Millis } from '../../../src/core/base/ids.ts';
import { average, deviation, growth, highest, lowest, sum } from './aggregates.ts';
import { isLastKnown, type Labels, labelsText, type Sample, type Series } from './model.ts';

/** The series of the model, for an answer that covers everything that was acknowledged by `moment`. */
export interface View {
  readonly series: readonly Series[];
  readonly moment: Millis;
}

interface Element {
  readonly labels: Labels;
  /** Null if the model cannot know the value, nor whether there is one. */
  readonly value: number | null;
}

export interface Expression {
  readonly text: string;
  at(view: View, time: Millis): Element[];
}

export interface Selector {
  readonly text: string;
  readonly matches: (labels: Labels) => boolean;
}

interface Point {
  readonly time: Millis;
  readonly value: number;
}

/** @param points at least one. The range is after `fromMs`, up to `toMs`. @returns undefined for no value. */
type RangeFunction = (points: readonly Point[], fromMs: Millis, toMs: Millis) => number | undefined;

const LOOKBACK_MS = 5 * 60_000;
/** A series of an agent lasts at least this long after a sample, and for three of its intervals (docs/grafana.md). */
const AGENT_LASTS_MS = 15_000;

export const samplesIn = ({ samples }: Series, fromMs: Millis, toMs: Millis): Sample[] =>
  samples.filter(({ time }) => time > fromMs && time <= toMs);

const withoutName = ({ __name__: _, ...labels }: Labels): Labels => labels;
const offsetText = (offsetMs: Millis): string => (offsetMs === 0 ? '' : ` offset ${offsetMs}ms`);

const overSeries = (text: string, { matches }: Selector, of: (series: Series, view: View, time: Millis) => Element[]) =>
  ({
    text,
    at: (view, time) => view.series.flatMap((series) => (matches(series.promql) ? of(series, view, time) : [])),
  }) satisfies Expression;

/** The sample that an instant selector takes. Null if that is unknown. */
function newest(series: Series, { moment }: View, time: Millis): Point | null | undefined {
  const [before, last] = [-2, -1].map((at) => samplesIn(series, time - LOOKBACK_MS, time).at(at));
  if (last === undefined) return undefined;
  if (!isLastKnown(last, moment)) return null;
  if (last.value === 'stale') return undefined;
  const intervalMs = before !== undefined && isLastKnown(before, moment) ? last.time - before.time : 0;
  const mayHaveEnded = !series.isMarked && time - last.time >= Math.max(AGENT_LASTS_MS, 3 * intervalMs);
  return mayHaveEnded ? null : { time: last.time, value: last.value };
}

export const instant = (selector: Selector, offsetMs: Millis = 0): Expression =>
  overSeries(selector.text + offsetText(offsetMs), selector, (series, view, time) => {
    const point = newest(series, view, time - offsetMs);
    return point === undefined ? [] : [{ labels: series.promql, value: point?.value ?? null }];
  });

export const timestamp = (selector: Selector): Expression =>
  overSeries(`timestamp(${selector.text})`, selector, (series, view, time) => {
    const point = newest(series, view, time);
    return point === undefined ? [] : [{ labels: withoutName(series.promql), value: point && point.time / 1000 }];
  });

const valuesOf = (points: readonly Point[]): number[] => points.map(({ value }) => value);
const ofValues = (fn: (values: number[]) => number) => (points: readonly Point[]) => fn(valuesOf(points));

/** NaN is the result only if there is nothing else. */
const skippingNaN = (fn: typeof lowest) => (values: readonly number[]) => {
  const numbers = values.filter((value) => !Number.isNaN(value));
  return numbers.length === 0 ? Number.NaN : fn(numbers);
};

const countPairs = (isCounted: (earlier: number, later: number) => boolean) =>
  ofValues((values) => values.slice(1).filter((later, at) => isCounted(values[at] ?? 0, later)).length);

/** The change between the first and the last sample, extended towards the ends of the range. */
const extrapolated =
  (isCounter: boolean): RangeFunction =>
  (points, fromMs, toMs) => {
    const [first, last] = [points[0], points.at(-1)];
    if (first === undefined || last === undefined || first === last) return undefined;
    const change = isCounter ? growth(valuesOf(points)) : last.value - first.value;
    const sampled = (last.time - first.time) / 1000;
    const interval = sampled / (points.length - 1);
    const extension = (ms: Millis) => (ms / 1000 >= interval * 1.1 ? interval / 2 : ms / 1000);
    const untilZero = isCounter && change > 0 ? sampled * (first.value / change) : Number.POSITIVE_INFINITY;
    const seconds = Math.min(extension(first.time - fromMs), untilZero) + sampled + extension(toMs - last.time);
    return (change * seconds) / sampled;
  };

const RANGE_FUNCTIONS = {
  increase: extrapolated(true),
  delta: extrapolated(false),
  rate(points, fromMs, toMs) {
    const increase = extrapolated(true)(points, fromMs, toMs);
    return increase === undefined ? undefined : increase / ((toMs - fromMs) / 1000);
  },
  irate(points) {
    const [before, last] = points.slice(-2);
    if (before === undefined || last === undefined) return undefined;
    return growth([before.value, last.value]) / ((last.time - before.time) / 1000);
  },
  resets: countPairs((earlier, later) => later < earlier),
  changes: countPairs((earlier, later) => !Object.is(earlier, later)),
  count_over_time: ({ length }) => length,
  sum_over_time: ofValues(sum),
  avg_over_time: ofValues(average),
  min_over_time: ofValues(skippingNaN(lowest)),
  max_over_time: ofValues(skippingNaN(highest)),
  stddev_over_time: ofValues(deviation),
  last_over_time: (points) => points.at(-1)?.value,
  present_over_time: () => 1,
} satisfies Record<string, RangeFunction>;

export type RangeFunctionName = keyof typeof RANGE_FUNCTIONS;

export const overRange = (fn: RangeFunctionName, selector: Selector, rangeMs: Millis, offsetMs: Millis = 0) =>
  overSeries(`${fn}(${selector.text}[${rangeMs}ms]${offsetText(offsetMs)})`, selector, (series, { moment }, time) => {
    const [fromMs, toMs] = [time - offsetMs - rangeMs, time - offsetMs];
    const samples = samplesIn(series, fromMs, toMs);
    const labels = fn === 'last_over_time' ? series.promql : withoutName(series.promql);
    if (!samples.every((sample) => isLastKnown(sample, moment))) return [{ labels, value: null }];
    const points = samples.filter((sample): sample is Sample & Point => sample.value !== 'stale');
    const value = points.length === 0 ? undefined : (RANGE_FUNCTIONS[fn] as RangeFunction)(points, fromMs, toMs);
    return value === undefined ? [] : [{ labels, value }];
  });

const OPERATORS = {
  sum,
  avg: average,
  min: skippingNaN(lowest),
  max: skippingNaN(highest),
  count: ({ length }: readonly number[]) => length,
};

export type OperatorName = keyof typeof OPERATORS;

function reduceGroups(elements: readonly Element[], groupOf: (labels: Labels) => Labels, operator: OperatorName) {
  const groups = new Map<string, { readonly labels: Labels; readonly values: (number | null)[] }>();
  for (const element of elements) {
    const labels = groupOf(element.labels);
    cached(groups, labelsText(labels), () => ({ labels, values: [] })).values.push(element.value);
  }
  return Array.from(groups.values(), ({ labels, values }): Element => {
    const known = values.filter((value) => value !== null);
    return { labels, value: known.length < values.length ? null : OPERATORS[operator](known) };
  });
}

export function aggregated(operator: OperatorName, by: readonly string[], inner: Expression): Expression {
  const groupOf = (labels: Labels) => Object.fromEntries(Object.entries(labels).filter(([name]) => by.includes(name)));
  return {
    text: `${operator} by (${by.join(', ')}) (${inner.text})`,
    at: (view, time) => reduceGroups(inner.at(view, time), groupOf, operator),
  };
}

export const above = (inner: Expression, limit: number): Expression => ({
  text: `${inner.text} > ${limit}`,
  at: (view, time) => inner.at(view, time).filter(({ value }) => value === null || value > limit),
});

/** A subquery. Its steps are at multiples of `stepMs`. */
export const highestOver = (inner: Expression, rangeMs: Millis, stepMs: Millis): Expression => ({
  text: `max_over_time((${inner.text})[${rangeMs}ms:${stepMs}ms])`,
  at(view, time) {
    const elements: Element[] = [];
    for (let step = time - (time % stepMs); step > time - rangeMs; step -= stepMs)
      elements.push(...inner.at(view, step));
    return reduceGroups(elements, withoutName, 'max');
  },
});
