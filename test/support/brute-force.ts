// Aggregates computed from a list of samples in the most obvious way, to test the faster functions against.
import { rateOf } from '../../scenarios/engine/model/rates.ts';
import type { ReduceRequest } from '../../src/core/data/compute/request.ts';

export interface Sample {
  readonly host: string;
  readonly series: string;
  readonly group: string;
  readonly time: number;
  readonly value: number;
}

export interface Expected {
  readonly value: number;
  readonly samples: number;
}

/** Results by `GROUP/STEP`. If two samples of a series have the same time, the later one in the list counts. */
export function bruteForce(request: ReduceRequest, all: readonly Sample[]): Map<string, Expected> {
  const { startMs, endMs, stepMs } = request;
  const latest = new Map(all.map((sample) => [`${sample.host} ${sample.series} ${sample.time}`, sample]));
  const inRange = [...latest.values()].filter(({ time }) => time >= startMs && time <= endMs);
  inRange.sort((a, b) => a.time - b.time);
  const cellOf = ({ group, time }: Sample) =>
    `${group}/${stepMs === null ? 0 : Math.floor(time / stepMs) - Math.floor(startMs / stepMs)}`;
  return new Map(
    [...groupBy(inRange, cellOf)].map(([cell, samples]) => [
      cell,
      { value: reduceSamples(request, samples, inRange), samples: samples.length },
    ]),
  );
}

function groupBy<T>(items: readonly T[], keyOf: (item: T) => string): Map<string, T[]> {
  const groups = new Map<string, T[]>();
  for (const item of items) groups.set(keyOf(item), [...(groups.get(keyOf(item)) ?? []), item]);
  return groups;
}

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);
const average = (values: readonly number[]): number => sum(values) / values.length;

function reduceSamples(request: ReduceRequest, samples: readonly Sample[], all: readonly Sample[]): number {
  const { fn } = request;
  const values = samples.map(({ value }) => value);
  const valuesAt = (time: number | undefined) =>
    samples.filter((sample) => sample.time === time).map(({ value }) => value);
  switch (fn.kind) {
    case 'avg':
      return average(values);
    case 'min':
      return Math.min(...values);
    case 'max':
      return Math.max(...values);
    case 'sum':
      return sum(values);
    case 'count':
      return values.length;
    case 'first':
      return average(valuesAt(samples[0]?.time));
    case 'last':
      return average(valuesAt(samples.at(-1)?.time));
    case 'stddev':
      return Math.sqrt(average(values.map((value) => (value - average(values)) ** 2)));
    case 'quantile':
      return values.toSorted((a, b) => a - b)[Math.floor(fn.quantile * (values.length - 1))] ?? Number.NaN;
    case 'rate':
    case 'increase':
      return growth(request, samples, all);
  }
}

/** The growth of each series since the last sample before the step. */
function growth(request: ReduceRequest, samples: readonly Sample[], all: readonly Sample[]): number {
  const each = [...groupBy(samples, ({ host, series }) => `${host} ${series}`).values()].flatMap((own) => {
    const [first] = own;
    const before = all.filter(
      (sample) => sample.host === first?.host && sample.series === first.series && sample.time < first.time,
    );
    const run = [...before.slice(-1), ...own];
    if (run.length < 2) return [];
    function grown(from: number, to: number): number {
      let total = 0;
      for (let at = from + 1; at <= to; at++) {
        const [earlier = 0, later = 0] = [run[at - 1]?.value, run[at]?.value];
        total += later >= earlier ? later - earlier : later;
      }
      return total;
    }
    const lastMs = run.at(-1)?.time ?? 0;
    const rest = all.filter(
      ({ host, series, time }) => host === first?.host && series === first.series && time > lastMs,
    );
    return [{ times: run.map(({ time }) => time), growth: grown, later: rest.map(({ time }) => time) }];
  });
  if (each.length === 0) return Number.NaN;
  return request.fn.kind === 'rate'
    ? rateOf(each, { ...request, stepMs: request.stepMs ?? 0 })
    : sum(each.map((one) => one.growth(0, one.times.length - 1)));
}
