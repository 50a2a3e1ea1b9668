// Sends the queries of a panel to the brokers.
import { NOT_REPORTED } from '../../../src/core/data/promql/warnings.ts';
import { reasonOf } from '../answers/words.ts';
import { ApiError, isTransient, type Json, request } from '../parts/api.ts';
import { hasHistograms, seriesFrom } from './histograms.ts';
import { unitOfMetric } from './metadata.ts';
import type { PanelQuery } from './panel-spec.ts';
import { readQuery } from './read-query.ts';
import { type Grid, numberOf, type Result, type ResultSeries } from './results.ts';
import { coarser, macroRangeOf, ownGrid, SLOW_RANGE, withMacros } from './steps.ts';
import { unitOfResult } from './units.ts';

const POINTS_MIN = 8;
/** Each metric costs a request for its metadata. */
const METRICS_MAX = 20;

export interface Asking {
  /** The number of series of each query; 0 for all. */
  readonly largest: number;
  /** True if the results need neither a unit nor the hints that the brokers give to the author of a query. */
  readonly isBare?: boolean | undefined;
  readonly signal?: AbortSignal;
}

export interface Results {
  readonly grid: Grid;
  readonly results: readonly Result[];
  /** True if a query has failed for a reason that may pass. */
  readonly mayRecover: boolean;
}

function seriesIn({ data }: Json<'PrometheusResult'>): ResultSeries[] {
  if (data.resultType === 'matrix' || data.resultType === 'vector') return data.result.map(seriesFrom);
  return [{ labels: {}, samples: [data.result] }];
}

/** The part of a result that changes with the time. */
export const contentOf = (answer: Json<'PrometheusResult'>, isBare = false) => ({
  series: seriesIn(answer),
  omitted: answer.omitted ?? 0,
  // Warnings about missing data come first, and are the only ones without this beginning.
  isIncomplete: answer.warnings?.[0]?.startsWith('PromQL ') === false,
  // A panel says by itself that it has no series, unless it expects gaps.
  warnings: [
    ...(answer.warnings ?? []).filter((text) => !text.startsWith(NOT_REPORTED)),
    ...((!isBare && answer.infos) || []),
  ],
});

async function askOne(query: PanelQuery, grid: Grid, { largest, isBare, signal }: Asking): Promise<Result> {
  const own = ownGrid(query, grid);
  const { start, end, step } = own;
  const sent = withMacros(query, grid);
  const facts = readQuery(sent);
  const isInstant = step === 0 || facts.isRaw || query.instant;
  const common = { query: sent, largest: `${largest}` };
  const metrics = facts.metrics.slice(0, isBare ? 0 : METRICS_MAX).map((name) => name.replace(/_bucket$/, '_sum'));
  const [answer, ofMetrics] = await Promise.all([
    // A query that names many hosts does not fit into a URL.
    isInstant
      ? request('POST /prometheus/api/v1/query', { form: { ...common, time: `${end}` }, signal })
      : request('POST /prometheus/api/v1/query_range', {
          form: { ...common, start: `${start}`, end: `${end}`, step: `${step}` },
          signal,
        }),
    Promise.all(metrics.map(unitOfMetric)),
  ]);
  const units = new Map(metrics.map((name, at) => [name, ofMetrics[at]]));
  const content = contentOf(answer, isBare);
  const ofMetric = (name: string) => units.get(name) ?? '';
  // The count of a histogram does not have the unit of its observations.
  const derived = facts.unit(content.series.some(hasHistograms) ? () => '' : ofMetric);
  const newest = content.series.map(({ samples }) => numberOf(samples.at(-1)?.[1] ?? '0'));
  return {
    promql: query.promql,
    type: answer.data.resultType === 'string' ? 'string' : facts.isRaw ? 'samples' : 'values',
    unit: isBare ? 'plain' : unitOfResult(derived, sent, newest),
    boundUnit: isBare ? 'plain' : facts.boundUnit(ofMetric),
    ...content,
    asked: { ...own, query: sent, step: isInstant ? 0 : step },
    ...(!query.instant && { step }),
    ...(query.isSlow && { isSlow: true, longerRange: macroRangeOf(query, grid) }),
    problem: '',
  };
}

const isEmpty = (result: Result | undefined): boolean => result?.series.length === 0 && result.problem === '';

/** The brokers name this field whenever series × steps exceed a limit. */
const hasTooManySteps = (error: unknown) => error instanceof ApiError && error.field === 'step';

/** Never rejects: a query that fails has a `problem`. The shortest steps become longer if a query has too many values. */
export async function askAll(queries: readonly PanelQuery[], grid: Grid, asking: Asking): Promise<Results> {
  const errors: unknown[] = [];
  const results = await Promise.all(
    queries.map((query) =>
      askOne(query, grid, asking).catch((error: unknown): Result => {
        errors.push(error);
        const { promql } = query;
        return { promql, type: 'values', unit: '', series: [], omitted: 0, warnings: [], problem: reasonOf(error) };
      }),
    ),
  );
  const { start, end, step } = grid;
  if (step > 0 && (end - start) / step > POINTS_MIN && errors.some(hasTooManySteps))
    return askAll(queries, coarser(grid), asking);
  const owns = queries.flatMap((query) => (query.instant ? [] : ownGrid(query, grid)));
  const [finest = grid] = owns.sort((a, b) => a.step - b.step);
  return { grid: finest, results, mayRecover: errors.some(isTransient) };
}

/**
 * Like `askAll`, for a range that moves with the time. Its steps are whole multiples of their length, so the brokers reuse those of the last
 * answer. If they show nothing, the given ones are asked for, so that even a month shows a series that has just begun.
 */
export async function askLive(queries: readonly PanelQuery[], grid: Grid, asking: Asking): Promise<Results> {
  const { start, end, step } = grid;
  const pastStep = step === 0 ? 0 : end % step;
  const answer = await askAll(queries, { ...grid, start: start - pastStep, end: end - pastStep }, asking);
  return answer.results.every(isEmpty) && pastStep > 0 ? askAll(queries, grid, asking) : answer;
}

/** Asks again, as for a scrape every minute, where a macro may have been too short for two samples. Returns `first` if that finds nothing. */
export async function askAgainIfEmpty(
  queries: readonly PanelQuery[],
  first: Results,
  asking: Asking,
): Promise<Results> {
  const slow = new Map(
    queries
      .filter((query, at) => isEmpty(first.results[at]) && macroRangeOf(query, first.grid) < SLOW_RANGE)
      .map((query): [PanelQuery, PanelQuery] => [query, { ...query, isSlow: true }]),
  );
  if (slow.size === 0) return first;
  const second = await askAll([...slow.values()], first.grid, asking);
  if (second.results.every(({ series }) => series.length === 0))
    return { ...first, mayRecover: first.mayRecover || second.mayRecover };
  const again = new Map([...slow.keys()].map((query, at) => [query, second.results[at]]));
  const results = queries.flatMap((query, at) => again.get(query) ?? first.results[at] ?? []);
  return {
    grid: slow.size < queries.length ? first.grid : second.grid,
    results,
    mayRecover: first.mayRecover || second.mayRecover,
  };
}
