// The model's rows and aggregates, as docs/protocol.md defines them.
import { cached } from '../../../src/core/base/cached.ts';
import type { Millis } from '../../../src/core/base/ids.ts';
import { type Expected, UNKNOWN } from './cells.ts';
import { isLastKnown, isNumber, type Sample, type Series } from './model.ts';
import { type Grown, isLongGap, rateOf } from './rates.ts';

/** Both ends are inclusive. */
export interface Range {
  readonly startMs: Millis;
  readonly endMs: Millis;
}

export const measuredIn = ({ samples }: Series, { startMs, endMs }: Range): Sample[] =>
  samples.filter(({ time, values }) => time >= startMs && time <= endMs && values.some(isNumber));

/** @param moment the answer covers everything that was acknowledged by then. */
export function cellOf(sample: Sample, moment: Millis): Expected {
  const { value, values, storedAt } = sample;
  if (isLastKnown(sample, moment) && isNumber(value)) return value;
  return (got) => (got === undefined ? storedAt > moment || !values.every(isNumber) : values.includes(got));
}

/** The samples of one series in a step, its last one before the step, and those after it that a rate needs. */
interface Run {
  readonly before: Sample | undefined;
  readonly samples: Sample[];
  after: readonly Sample[];
}

export const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);
export const average = (values: readonly number[]): number => sum(values) / values.length;
export const lowest = (values: readonly number[]): number => values.reduce((one, other) => Math.min(one, other));
export const highest = (values: readonly number[]): number => values.reduce((one, other) => Math.max(one, other));

export function deviation(values: readonly number[]): number {
  const mean = average(values);
  return Math.sqrt(average(values.map((value) => (value - mean) ** 2)));
}

/** A counter that falls was reset to zero. */
export const growth = (values: readonly number[]): number =>
  sum(values.slice(1).map((value, at) => (value < (values[at] ?? 0) ? value : value - (values[at] ?? 0))));

const valuesOf = (samples: readonly Sample[]): number[] => samples.map(({ value }) => Number(value));
const allOf = (runs: readonly Run[]): Sample[] => runs.flatMap(({ samples }) => samples);
const ofValues = (fn: (values: number[]) => number) => (runs: readonly Run[]) => fn(valuesOf(allOf(runs)));

const atOneTime = (pick: typeof lowest) => (runs: readonly Run[]) => {
  const time = pick(allOf(runs).map((sample) => sample.time));
  return average(valuesOf(allOf(runs).filter((sample) => sample.time === time)));
};

const ofEachSeries = (fn: (each: Grown[], query: Steps) => number) => (runs: readonly Run[], query: Steps) => {
  const each = runs
    .map(({ before, samples, after }) => ({ all: before === undefined ? samples : [before, ...samples], after }))
    .filter(({ all }) => all.length > 1)
    .map(({ all, after }) => ({
      times: all.map(({ time }) => time),
      growth: (from: number, to: number) => growth(valuesOf(all.slice(from, to + 1))),
      later: after.map(({ time }) => time),
    }));
  return each.length === 0 ? Number.NaN : fn(each, query);
};

const quantile = (share: number) =>
  ofValues((values) => values.sort((a, b) => a - b)[Math.floor(share * (values.length - 1))] ?? Number.NaN);

/** NaN is no value. */
const FUNCTIONS = {
  avg: ofValues(average),
  min: ofValues(lowest),
  max: ofValues(highest),
  sum: ofValues(sum),
  count: ofValues(({ length }) => length),
  stddev: ofValues(deviation),
  first: atOneTime(lowest),
  last: atOneTime(highest),
  increase: ofEachSeries((each) => sum(each.map((one) => one.growth(0, one.times.length - 1)))),
  rate: ofEachSeries(rateOf),
  p50: quantile(0.5),
  p95: quantile(0.95),
};

export type FunctionName = keyof typeof FUNCTIONS;
export const FUNCTION_NAMES = Object.keys(FUNCTIONS) as FunctionName[];

interface Steps extends Range {
  /** 0: one step for the whole range. */
  readonly stepMs: Millis;
}

export interface Aggregation extends Steps {
  readonly fn: FunctionName;
}

/** The later samples on which the rate of a step depends: the next one, and after a long gap those that show the interval. */
function neededAfter({ before, samples }: Run, later: readonly Sample[]): Sample[] {
  const times = [before ?? [], samples, later.slice(0, 1)].flat().map(({ time }) => time);
  if (!times.some((time, at) => isLongGap(time - (times[at - 1] ?? time)))) return later.slice(0, 1);
  return later.filter(({ time }, at) => at < 2 || !isLongGap(time - (later[0]?.time ?? 0)));
}

/** The value of each step that may have one, by the start of the step. */
export function aggregate(
  group: readonly Series[],
  { fn, stepMs, ...range }: Aggregation,
  moment: Millis,
): Map<Millis, Expected> {
  const steps = new Map<Millis, Run[]>();
  for (const series of group) {
    const runs = new Map<Millis, Run>();
    const all = measuredIn(series, range);
    all.forEach((sample, at) => {
      const step = stepMs === 0 ? range.startMs : sample.time - (sample.time % stepMs);
      const before = fn === 'rate' || fn === 'increase' ? all[at - 1] : undefined;
      const run = cached(runs, step, (): Run => ({ before, samples: [], after: [] }));
      run.samples.push(sample);
    });
    let end = 0;
    for (const [step, run] of runs) {
      end += run.samples.length;
      if (fn === 'rate') run.after = neededAfter(run, all.slice(end));
      cached(steps, step, () => []).push(run);
    }
  }
  const values = new Map<Millis, Expected>();
  for (const [step, runs] of steps) {
    const used = [...allOf(runs), ...runs.flatMap(({ before, after }) => [before ?? [], after].flat())];
    const value = used.every((sample) => isLastKnown(sample, moment) && isNumber(sample.value))
      ? FUNCTIONS[fn](runs, { stepMs, ...range })
      : UNKNOWN;
    if (!Number.isNaN(value)) values.set(step, value);
  }
  return values;
}
