// The rate of a step begins at the last sample before the step. A reduction that begins after that sample takes the series for a new one.
// This looks for such samples in the files, and corrects the rates of the series that were only silent.
import { cached } from '../../../core/base/cached.ts';
import { addTo, CELL, momentOf, valueOf } from '../../../core/data/compute/cells.ts';
import { parseFunction } from '../../../core/data/compute/functions.ts';
import type { PartialGroup, PartialResult } from '../../../core/data/compute/partial.ts';
import { type ReduceRequest, stepsOf } from '../../../core/data/compute/request.ts';
import { encodeSeries, groupIdentity } from '../../../core/data/compute/series-group.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { each } from '../../../core/base/work.ts';
import { type Pace, runPaced } from '../../../streams/run-work.ts';
import type { FirstSamples } from './first-samples.ts';

/** The first step in which a reduction saw a series. */
export interface FirstStep {
  readonly host: string;
  /** As in the key of a group by `series`. */
  readonly series: string;
  readonly firstMs: Millis;
  readonly first: number;
  readonly lastMs: Millis;
  /** From the first sample to the last one. */
  readonly growth: number;
}

/** A counter that falls was reset to zero. */
const growthOf = (earlier: number, later: number): number => (later < earlier ? later : later - earlier);

export function firstStepOfSamples({ host, definition, times, values }: FirstSamples): FirstStep {
  const growth = values.reduce((sum, value, at) => sum + growthOf(values[at - 1] ?? value, value), 0);
  const [firstMs = 0, first = 0, lastMs = 0] = [times[0], values[0], times.at(-1)];
  return { host, series: encodeSeries(definition), firstMs, first, lastMs, growth };
}

/** The same request, with a group for each series. Its keys begin with those of the request. */
export const bySeries = (request: ReduceRequest): ReduceRequest => ({
  ...request,
  by: [...new Set([...request.by, 'host', 'series'])],
  top: null,
});

export const hostAndSeries = ({ by }: ReduceRequest, key: readonly string[]): readonly string[] =>
  ['host', 'series'].map((name) => key[by.indexOf(name)] ?? '');

export interface Resumption {
  readonly request: ReduceRequest;
  /** The result so far. Its cells are changed. */
  readonly groups: readonly PartialGroup[];
  readonly reduce: (request: ReduceRequest) => Promise<PartialResult>;
  readonly pace: Pace;
}

/** @param fromMs the time at which the reduction began that saw these steps first. */
export async function resumeRates(
  { request, groups, reduce, pace }: Resumption,
  steps: readonly FirstStep[],
  fromMs: Millis,
): Promise<void> {
  const { startMs } = request;
  if (steps.length === 0 || fromMs <= startMs) return;
  const hosts = [...new Set(steps.map(({ host }) => host))];
  const before = { ...bySeries(request), fn: parseFunction('last'), hosts, endMs: fromMs - 1, stepMs: null };
  const lasts = await reduce(before);
  const [seriesId, groupId] = [groupIdentity({ ...request, by: ['host', 'series'] }), groupIdentity(request)];
  const stepsOfSeries = new Map<string, FirstStep>();
  const parts = new Map<string, Float64Array[]>();

  function correct({ key, cells: last }: PartialGroup): void {
    const step = key === null || last[0] === 0 ? undefined : stepsOfSeries.get(seriesId(hostAndSeries(before, key)));
    if (key === null || step === undefined) return;
    const { firstMs, first, lastMs, growth } = step;
    const at = CELL * (stepsOf({ ...request, endMs: firstMs }) - 1);
    const cells = parts.get(groupId(key.slice(0, request.by.length)))?.find((one) => one[at] !== 0);
    if (cells === undefined) return;
    // A single sample had no rate.
    if (lastMs === firstMs) cells[at + 3] = (cells[at + 3] ?? 0) + 1;
    else addTo(cells, at + 1, -growth / ((lastMs - firstMs) / 1000));
    const grown = growthOf(valueOf(before.fn, last, 0), first) + growth;
    addTo(cells, at + 1, grown / ((lastMs - momentOf(last, 0)) / 1000));
  }

  function* correctAll() {
    yield* each(steps, 300, (step) => stepsOfSeries.set(seriesId([step.host, step.series]), step));
    yield* each(groups, 300, ({ key, cells }) => key !== null && cached(parts, groupId(key), () => []).push(cells));
    yield* each(lasts.groups, 600, correct);
  }
  await runPaced(correctAll(), pace);
}
