// Sends the queries of a panel to the brokers.
import type { Range } from '../charts/time-view.ts';
import { ApiError, isTransient, type Json, messageOf, request } from '../parts/api.ts';
import { unitOfMetric } from './metadata.ts';
import { readQuery } from './read-query.ts';
import type { Grid, Result, ResultSeries } from './results.ts';

const STEPS = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 14_400, 21_600, 43_200, 86_400];
const POINTS = 480;
const POINTS_MIN = 8;
/** Each metric costs a request for its metadata. */
const METRICS_MAX = 20;

/** The last step is at most a minute before the end. */
export function gridOf([from, to]: Range, leastStep = 1): Grid {
  const least = Math.max(leastStep, (to - from) / POINTS);
  const step = STEPS.find((seconds) => seconds >= least) ?? Math.ceil(least / 86_400) * 86_400;
  const grain = Math.min(step, 60);
  const end = Math.floor(to / grain) * grain;
  return { start: end - Math.max(0, Math.ceil((end - from) / step)) * step, end, step };
}

export interface Answer {
  readonly grid: Grid;
  readonly results: readonly Result[];
  /** True if a query has failed for a reason that may pass. */
  readonly mayRecover: boolean;
}

function seriesIn({ data }: Json<'PrometheusResult'>): ResultSeries[] {
  if (data.resultType === 'matrix')
    return data.result.map(({ metric, values }) => ({ labels: metric, samples: values }));
  if (data.resultType === 'vector')
    return data.result.map(({ metric, value }) => ({ labels: metric, samples: [value] }));
  return [{ labels: {}, samples: [data.result] }];
}

async function askOne(promql: string, { start, end, step }: Grid, largest: number): Promise<Result> {
  const facts = readQuery(promql);
  const common = { query: promql, largest: `${largest}` };
  const metrics = facts.metrics.slice(0, METRICS_MAX).map((name) => name.replace(/_bucket$/, '_sum'));
  const [answer, ofMetrics] = await Promise.all([
    // A query that names many hosts does not fit into a URL.
    step === 0 || facts.isRaw
      ? request('POST /prometheus/api/v1/query', { form: { ...common, time: `${end}` } })
      : request('POST /prometheus/api/v1/query_range', {
          form: { ...common, start: `${start}`, end: `${end}`, step: `${step}` },
        }),
    Promise.all(metrics.map(unitOfMetric)),
  ]);
  const units = new Map(metrics.map((name, at) => [name, ofMetrics[at]]));
  return {
    promql,
    type: answer.data.resultType === 'string' ? 'string' : facts.isRaw ? 'samples' : 'values',
    unit: facts.unit((name) => units.get(name) ?? ''),
    series: seriesIn(answer),
    omitted: answer.omitted ?? 0,
    warnings: [...(answer.warnings ?? []), ...(answer.infos ?? [])],
    problem: '',
  };
}

/** The brokers name this field whenever series × steps exceed a limit. */
const hasTooManySteps = (error: unknown) => error instanceof ApiError && error.field === 'step';

/**
 * Never rejects: a query that fails has a `problem`. All queries get the same steps, which become longer if one has too many values.
 * @param largest the number of series of each query; 0 for all.
 */
export async function askAll(queries: readonly string[], grid: Grid, largest: number): Promise<Answer> {
  const errors: unknown[] = [];
  const results = await Promise.all(
    queries.map((promql) =>
      askOne(promql, grid, largest).catch((error: unknown): Result => {
        errors.push(error);
        return { promql, type: 'values', unit: '', series: [], omitted: 0, warnings: [], problem: messageOf(error) };
      }),
    ),
  );
  const { start, end, step } = grid;
  if (step > 0 && (end - start) / step > POINTS_MIN && errors.some(hasTooManySteps))
    return askAll(queries, gridOf([start, end], 2 * step), largest);
  return { grid, results, mayRecover: errors.some(isTransient) };
}

/**
 * Like `askAll`, for a range that moves with the time. Its steps are whole multiples of their length, so the brokers reuse those of the last
 * answer. If they show nothing, the given ones are asked for, so that even a month shows a series that has just begun.
 */
export async function askLive(queries: readonly string[], grid: Grid, largest: number): Promise<Answer> {
  const { start, end, step } = grid;
  const pastStep = step === 0 ? 0 : end % step;
  const answer = await askAll(queries, { start: start - pastStep, end: end - pastStep, step }, largest);
  const isEmpty = answer.results.every(({ series, problem }) => series.length === 0 && problem === '');
  return isEmpty && pastStep > 0 ? askAll(queries, grid, largest) : answer;
}
