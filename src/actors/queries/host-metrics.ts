// The metrics of one host: its rows, or aggregated values if `step` or `fn` is given. Also handles batches of such requests.
import { cached } from '../../core/cached.ts';
import { invalidArgument, VedetteError } from '../../core/errors.ts';
import { type Millis, parseHostId } from '../../core/ids.ts';
import { limits } from '../../core/limits.ts';
import { matchSeries } from '../../core/names.ts';
import { vedette } from '../../core/proto.ts';
import { seriesFromProto } from '../../core/series-codec.ts';
import type { Clock } from '../../streams/clock.ts';
import { runBatch } from './many-metrics.ts';
import type { Route } from '../api/http-route.ts';
import { askAggregate, completeJson, timeoutFactorOf, rangeOf } from './aggregate-routes.ts';
import { nameWarnings } from './name-warnings.ts';
import type { QueryPool } from '../api/query-client.ts';
import { checkParameters, listOf, stepOf } from '../api/query-parameters.ts';
import { route } from '../api/route.ts';
import type { Json } from '../api/table/json.ts';

const PAGE_ROWS = 10_000;

type HostMetrics = Json<'HostMetrics'>;

interface Column extends Json<'Column'> {
  /** One value per timestamp; NaN if there is none. */
  readonly values: number[];
}

export function hostMetricsRoutes(pool: QueryPool, clock: Clock): Route[] {
  return [
    route('GET /api/v1/hosts/{id}/metrics', async ({ params, query }) => {
      const answer = await hostMetrics(pool, clock, params.id, query, limits.dashboard.answerValuesMax);
      const missing = listOf(query, 'metrics').filter((selector) => {
        const isWanted = matchSeries([selector]);
        return !answer.columns.some((column) => isWanted(column));
      });
      const warnings = await nameWarnings(pool, clock.now(), { metrics: missing, hosts: [answer.hostId], by: [] });
      return warnings.length === 0 ? answer : { ...answer, warnings };
    }),
    route('POST /api/v1/query/batch', ({ body }) => batch(pool, clock, body)),
  ];
}

async function hostMetrics(
  pool: QueryPool,
  clock: Clock,
  id: string,
  query: URLSearchParams,
  valuesMax: number,
): Promise<HostMetrics> {
  const hostId = parseHostId(id, 'id');
  checkParameters(query, 'GET /api/v1/hosts/{id}/metrics');
  const request = { hostId, metrics: listOf(query, 'metrics'), ...rangeOf(query, clock.now()) };
  if (query.has('step') || query.has('fn')) return readAggregated(pool, clock.now(), request, query);
  try {
    return await readPages(pool, clock.now(), request, valuesMax);
  } catch (error) {
    if (!(error instanceof VedetteError) || error.code !== 'UNAVAILABLE') throw error;
    // If the leader is unavailable, use the data of one replica.
    const fromReplica = await readPages(
      pool,
      clock.now(),
      { ...request, consistency: vedette.v1.Consistency.EVENTUAL },
      valuesMax,
    );
    return { ...fromReplica, complete: false, incompleteReason: error.message };
  }
}

async function readPages(
  pool: QueryPool,
  now: Millis,
  request: vedette.v1.IMetricsRequest & { readonly hostId: string },
  valuesMax: number,
): Promise<HostMetrics> {
  const { hostId } = request;
  const merged = createMerge();
  let incomplete: vedette.v1.MetricsResponse | null = null;
  let pageToken = '';
  do {
    const pageRequest: vedette.v1.IMetricsRequest = { ...request, maxRows: PAGE_ROWS, pageToken };
    const page = await pool.call(
      (client, deadlineMs) => client.getMetrics(pageRequest, { deadlineMs }),
      timeoutFactorOf(request, now),
    );
    if (page.frame !== null && page.frame !== undefined) merged.add(page.frame);
    if (merged.values > valuesMax) throw tooManyValues(valuesMax);
    if (!page.complete) incomplete ??= page;
    pageToken = page.nextPageToken;
  } while (pageToken !== '');
  return { hostId, ...completeJson(incomplete ?? { complete: true, incompleteReason: '' }), ...merged.result() };
}

function tooManyValues(valuesMax: number): VedetteError {
  const message = `the range has more than ${valuesMax} values; select fewer metrics, or a shorter range with start and end`;
  return new VedetteError('RESOURCE_EXHAUSTED', message, { field: 'start' });
}

/** Makes one column for each series. Steps without any value are left out. */
async function readAggregated(
  pool: QueryPool,
  now: Millis,
  { metrics, hostId, ...range }: { hostId: string; metrics: string[] } & ReturnType<typeof rangeOf>,
  query: URLSearchParams,
): Promise<HostMetrics> {
  const answer = await askAggregate(pool, now, {
    ...range,
    metric: metrics.join() || '*',
    hostIds: [hostId],
    groupBy: ['series'],
    function: query.get('fn') ?? '',
    stepMs: stepOf(query),
  });
  const { series } = answer;
  // An empty aggregate may mean an unknown host. This call throws if so.
  if (series.length === 0) await pool.call((client, deadlineMs) => client.getMetrics({ hostId }, { deadlineMs }));
  const timestamps = [...new Set(series.flatMap(({ timestampsMs }) => timestampsMs ?? []))].sort((a, b) => a - b);
  const columns = series.map(({ group, unit, kind, timestampsMs, values }): Column => {
    const { metric = '', ...labels } = group ?? {};
    const byTime = new Map((timestampsMs ?? []).map((time, at) => [time, values?.[at] ?? Number.NaN]));
    const { COUNTER } = vedette.v1.MetricKind;
    const series = { metric, labels, unit: unit ?? '', kind: kind === COUNTER ? 'counter' : 'gauge' } as const;
    return { ...series, values: timestamps.map((time) => byTime.get(time) ?? Number.NaN) };
  });
  return { hostId, ...completeJson(answer), timestamps, columns };
}

/** Joins pages. If a page lacks a series, its values are NaN. */
function createMerge() {
  const timestamps: number[] = [];
  const columns = new Map<string, Column>();
  return {
    /** The number of values so far. */
    get values() {
      return timestamps.length * columns.size;
    },
    add(frame: vedette.v1.IHostFrame) {
      const before = timestamps.length;
      timestamps.push(...(frame.timestampsMs ?? []));
      for (const sent of frame.columns ?? []) {
        const series = seriesFromProto(sent);
        const key = JSON.stringify([series.metric, Object.entries(series.labels)]);
        const column = cached(columns, key, () => ({ ...series, values: [] }));
        while (column.values.length < before) column.values.push(Number.NaN);
        column.values.push(...(sent.values ?? []));
      }
    },
    result() {
      for (const { values } of columns.values()) while (values.length < timestamps.length) values.push(Number.NaN);
      return { timestamps, columns: [...columns.values()] };
    },
  };
}

async function batch(pool: QueryPool, clock: Clock, body: unknown): Promise<Json<'BatchResults'>> {
  const results = await runBatch(requestsOf(body), limits.dashboard.answerValuesMax, async (request, valuesMax) => {
    const { hostId, query } = batchedRequest(request);
    return hostMetrics(pool, clock, hostId, query, valuesMax);
  });
  return { results };
}

function requestsOf(body: unknown): readonly unknown[] {
  const requests: unknown = typeof body === 'object' && body !== null ? Reflect.get(body, 'requests') : undefined;
  if (Array.isArray(requests)) return requests;
  throw invalidArgument('requests', 'the body must be {"requests": [{"hostId": "…", "metrics": ["…"]}, …]}');
}

/** Converts one request of a batch. Its fields are the URL parameters of a single request. */
function batchedRequest(request: unknown): { hostId: string; query: URLSearchParams } {
  if (typeof request !== 'object' || request === null) throw invalidArgument('requests', 'a request must be an object');
  const { hostId, ...fields } = request as Record<string, unknown>;
  if (typeof hostId !== 'string') throw invalidArgument('hostId', 'hostId must be a string');
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(fields)) {
    if (value === null || value === undefined) continue;
    for (const item of Array.isArray(value) ? value : [value]) query.append(name, String(item));
  }
  return { hostId, query };
}
