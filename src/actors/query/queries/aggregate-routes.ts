// GET /api/v1/aggregate and /api/v1/topk. Results may be up to a second old, so that many viewers of one chart need only one query.
import { invalidArgument, renameField } from '../../../core/base/errors.ts';
import { foreignLabelWarnings } from '../../../core/base/text/foreign-patterns.ts';
import { timeoutFactorFor } from '../../../core/data/history/timeout-factor.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { hostMetrics } from '../../../core/data/model/host-metrics.ts';
import { labelsFrom } from '../../../core/data/model/names.ts';
import { vedette } from '../../../core/data/proto/proto.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { toTimestamp } from './timestamps.ts';
import type { Route } from '../../base/api/http-route.ts';
import { nameWarnings, respelled } from './name-warnings.ts';
import type { QueryPool } from '../../base/api/query-client.ts';
import { checkParameters, choiceOf, listOf, stepOf, timeOf } from '../../base/api/query-parameters.ts';
import { route } from '../../base/api/route.ts';

const DEFAULT_K = 10;

/** The URL parameter for each field of the messages. */
const FIELDS = { host_ids: 'hosts', start_time: 'start', end_time: 'end', label_filters: 'labels' };
const AGGREGATE_FIELDS = { ...FIELDS, step_ms: 'step', function: 'fn', group_by: 'by' };
const TOP_K_FIELDS = { ...FIELDS, by: 'fn' };

export function aggregateRoutes(pool: QueryPool, clock: Clock): Route[] {
  async function aggregate(query: URLSearchParams, signal: AbortSignal | undefined) {
    const by = listOf(query, 'by');
    const request = {
      ...commonOf(query, clock.now()),
      function: query.get('fn') ?? '',
      groupBy: by,
      stepMs: stepOf(query),
    };
    const answer = aggregateJson(await askAggregate(pool, clock.now(), request, signal));
    const isEmpty = answer.series.length === 0;
    return {
      ...answer,
      ...(await warningsJson(pool, clock, namesIn(query, signal), isEmpty, unusedLabels(by, answer))),
    };
  }

  async function topK(query: URLSearchParams, signal: AbortSignal | undefined) {
    const request = {
      ...commonOf(query, clock.now()),
      k: countOf(query.get('k') ?? String(DEFAULT_K)),
      by: query.get('fn') ?? '',
      ascending: choiceOf(query, 'order', ['desc', 'asc']) === 'asc',
      includeOther: ['true', '1'].includes(choiceOf(query, 'other', ['false', 'true', '0', '1'])),
    };
    const answer = topKJson(await askTopK(pool, clock.now(), request, signal));
    return { ...answer, ...(await warningsJson(pool, clock, namesIn(query, signal), answer.rows.length === 0, [])) };
  }

  return [
    route('GET /api/v1/aggregate', async ({ query, signal }) => {
      checkParameters(query, 'GET /api/v1/aggregate');
      return withGaugeWarnings(query, await inEitherSpelling({ pool, clock, signal }, query, 'metric', aggregate));
    }),
    route('GET /api/v1/topk', async ({ query, signal }) => {
      checkParameters(query, 'GET /api/v1/topk');
      return withGaugeWarnings(query, await inEitherSpelling({ pool, clock, signal }, query, 'metric', topK));
    }),
  ];
}

/** Only the agent's own metrics are surely gauges: a counter of another program is stored as one if it comes without its type. */
const GAUGES: ReadonlySet<string> = new Set(
  Object.entries(hostMetrics).flatMap(([name, { kind }]) => (kind === 'gauge' ? name : [])),
);

function withGaugeWarnings<Answer extends { readonly warnings?: readonly string[] }>(
  query: URLSearchParams,
  answer: Answer,
): Answer {
  const fn = query.get('fn');
  if (fn !== 'rate' && fn !== 'increase') return answer;
  const names = new Set(listOf(query, 'metric').map((selector) => selector.split('{')[0] ?? ''));
  const warnings = [...names]
    .filter((name) => GAUGES.has(name))
    .map((name) => `${name} is a gauge, but ${fn} is for counters, and takes each fall for a reset; use avg or max`);
  return warnings.length === 0 ? answer : { ...answer, warnings: [...(answer.warnings ?? []), ...warnings] };
}

/** Asks again if the answer warns about a name, and the metrics in the parameter `field` are stored in their other spelling. */
export async function inEitherSpelling<Answer extends { readonly warnings?: readonly string[] }>(
  {
    pool,
    clock,
    signal,
  }: { readonly pool: QueryPool; readonly clock: Clock; readonly signal: AbortSignal | undefined },
  query: URLSearchParams,
  field: 'metric' | 'metrics',
  ask: (query: URLSearchParams, signal: AbortSignal | undefined) => Promise<Answer>,
  hosts: readonly string[] = listOf(query, 'hosts'),
): Promise<Answer> {
  const answer = await ask(query, signal);
  const metrics = answer.warnings && (await respelled(pool, clock, { metrics: listOf(query, field), hosts }, signal));
  if (!metrics) return answer;
  const again = new URLSearchParams(query);
  again.set(field, metrics.join());
  return ask(again, signal);
}

/** The values of `by` that are not label names. */
const BUILT_IN_GROUPS: ReadonlySet<string> = new Set(['host', 'metric', 'series']);

/** The labels in `by` that no group has. */
export const unusedLabels = (by: readonly string[], { series }: ReturnType<typeof aggregateJson>): string[] =>
  by.filter((name) => !BUILT_IN_GROUPS.has(name) && series.every(({ group }) => !group[name]));

const namesIn = (query: URLSearchParams, signal: AbortSignal | undefined) => ({
  metrics: listOf(query, 'metric'),
  hosts: listOf(query, 'hosts'),
  labels: labelsFrom(listOf(query, 'labels'), 'labels'),
  signal,
});

export async function warningsJson(
  pool: QueryPool,
  clock: Clock,
  { signal, ...names }: ReturnType<typeof namesIn>,
  isEmpty: boolean,
  unused: readonly string[],
): Promise<{ warnings?: readonly string[] }> {
  const { metrics, hosts } = isEmpty ? names : { metrics: [], hosts: [] };
  const labels = isEmpty ? Object.entries(names.labels) : [];
  const by = [...unused, ...labels.map(([name]) => name)];
  const warnings = [
    ...foreignLabelWarnings('labels', labels),
    ...(await nameWarnings(pool, clock, { metrics, hosts, by, hasLabels: true }, signal)),
  ];
  return warnings.length === 0 ? {} : { warnings };
}

/** @throws VedetteError that names the parameter. */
export async function askAggregate(
  pool: QueryPool,
  now: Millis,
  request: vedette.v1.IAggregateRequest,
  signal?: AbortSignal,
): Promise<vedette.v1.AggregateResponse> {
  const consistency = vedette.v1.Consistency.EVENTUAL;
  return pool
    .call(
      (client, deadlineMs, cancelled) =>
        client.aggregate({ ...request, consistency }, { deadlineMs, signal: cancelled }),
      timeoutFactorOf(request, now),
      { signal, hedges: false },
    )
    .catch((error: unknown) => Promise.reject(renameField(error, AGGREGATE_FIELDS)));
}

/** @throws VedetteError that names the parameter. */
export async function askTopK(
  pool: QueryPool,
  now: Millis,
  request: vedette.v1.ITopKRequest,
  signal?: AbortSignal,
): Promise<vedette.v1.TopKResponse> {
  const consistency = vedette.v1.Consistency.EVENTUAL;
  return pool
    .call(
      (client, deadlineMs, cancelled) => client.topK({ ...request, consistency }, { deadlineMs, signal: cancelled }),
      timeoutFactorOf(request, now),
      { signal, hedges: false },
    )
    .catch((error: unknown) => Promise.reject(renameField(error, TOP_K_FIELDS)));
}

/** A query with an early start may have to read from disk, so it may take longer. */
export const timeoutFactorOf = ({ startTime }: Pick<vedette.v1.IAggregateRequest, 'startTime'>, now: Millis): number =>
  timeoutFactorFor(startTime ? (startTime.seconds ?? 0) * 1000 : null, now);

/** Parses the time range. Also used for the metrics of a host. */
export function rangeOf(query: URLSearchParams, now: Millis) {
  const [start, end] = [timeOf(query, 'start', now), timeOf(query, 'end', now)];
  if (start !== null && start > (end ?? now)) throw invalidArgument('start', `start (${start}) is after end`);
  return {
    ...(start === null ? {} : { startTime: toTimestamp(start) }),
    ...(end === null ? {} : { endTime: toTimestamp(end) }),
  };
}

function commonOf(query: URLSearchParams, now: Millis) {
  const labelFilters = labelsFrom(listOf(query, 'labels'), 'labels');
  return {
    metric: listOf(query, 'metric').join(),
    hostIds: listOf(query, 'hosts'),
    labelFilters,
    ...rangeOf(query, now),
  };
}

function countOf(text: string): number {
  const count = /^\d{1,9}$/.test(text) ? Number(text) : Number.NaN;
  if (Number.isNaN(count)) throw invalidArgument('k', `k is ${JSON.stringify(text)}; it must be a whole number`);
  return count;
}

/** The fields that say whether a result is complete. Only an incomplete one has a reason. */
export const completeJson = ({ complete, incompleteReason }: { complete: boolean; incompleteReason: string }) =>
  complete ? { complete } : { complete, incompleteReason };

export const estimateJson = ({ estimateReason }: { estimateReason: string }) =>
  estimateReason ? { estimateReason } : {};

export const aggregateJson = (response: vedette.v1.AggregateResponse) => ({
  series: response.series.map(({ group, timestampsMs, values, counts }) => ({
    group: group ?? {},
    timestamps: timestampsMs ?? [],
    values: values ?? [],
    counts: counts ?? [],
  })),
  ...completeJson(response),
  ...estimateJson(response),
});

export const topKJson = (response: vedette.v1.TopKResponse) => ({
  rows: response.rows.map(({ hostId, value, samples, other }) => ({
    hostId: hostId ?? '',
    value: value ?? 0,
    samples: samples ?? 0,
    other: other ?? false,
  })),
  hostsConsidered: response.hostsConsidered,
  ...completeJson(response),
  ...estimateJson(response),
});
