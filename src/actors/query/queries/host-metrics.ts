// The metrics of one host: its rows, or aggregated values if `step` or `fn` is given. Also handles batches of such requests.
import { cached } from '../../../core/base/cached.ts';
import { hasCode, invalidArgument, VedetteError } from '../../../core/base/errors.ts';
import { parseHostId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { partOf, SHAPE_PART } from '../../../core/data/histograms/parts.ts';
import { matchSeries } from '../../../core/data/model/names.ts';
import { vedette } from '../../../core/data/proto/proto.ts';
import { seriesFromProto } from '../../../core/data/model/series-codec.ts';
import { each, mapped, SLICE, type Work } from '../../../core/base/work.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { createPace, type Pace, runPaced } from '../../../streams/run-work.ts';
import { runBatch } from './many-metrics.ts';
import type { Route } from '../../base/api/http-route.ts';
import {
  askAggregate,
  completeJson,
  estimateJson,
  inEitherSpelling,
  timeoutFactorOf,
  rangeOf,
} from './aggregate-routes.ts';
import { nameWarnings } from './name-warnings.ts';
import type { QueryPool } from '../../base/api/query-client.ts';
import { checkParameters, listOf, stepOf } from '../../base/api/query-parameters.ts';
import { route } from '../../base/api/route.ts';
import type { Json } from '../../base/api/table/json.ts';

const PAGE_ROWS = 10_000;

type HostMetrics = Json<'HostMetrics'>;
type Table = Pick<HostMetrics, 'timestamps' | 'columns'>;

interface Column extends Json<'Column'> {
  /** One value per timestamp; NaN if there is none. */
  readonly values: number[];
}

/** What the reads of one HTTP request share. */
interface Call {
  readonly pool: QueryPool;
  readonly clock: Clock;
  readonly signal: AbortSignal | undefined;
  readonly pace: Pace;
}

export function hostMetricsRoutes(pool: QueryPool, clock: Clock): Route[] {
  const callOf = (signal?: AbortSignal): Call => ({ pool, clock, signal, pace: createPace(clock, signal) });
  return [
    route('GET /api/v1/hosts/{id}/metrics', ({ params, query, signal }) => {
      const call = callOf(signal);
      return inEitherSpelling(call, query, 'metrics', (asked) => withWarnings(call, params.id, asked), [params.id]);
    }),
    route('POST /api/v1/query/batch', ({ body, signal }) => batch(callOf(signal), body)),
  ];
}

async function withWarnings(call: Call, id: string, query: URLSearchParams): Promise<HostMetrics> {
  const { pool, clock, signal } = call;
  const answer = await hostMetrics(call, id, query, limits.dashboard.answerValuesMax);
  const missing = await runPaced(unmatched(listOf(query, 'metrics'), answer.columns), call.pace);
  const warnings = await nameWarnings(pool, clock, { metrics: missing, hosts: [answer.hostId], by: [] }, signal);
  return warnings.length === 0 ? answer : { ...answer, warnings };
}

function* unmatched(selectors: readonly string[], columns: HostMetrics['columns']): Work<string[]> {
  const missing: string[] = [];
  for (const selector of selectors) {
    const isWanted = matchSeries([selector]);
    if (!columns.some((column) => isWanted(column))) missing.push(selector);
    yield 20 * columns.length;
  }
  return missing;
}

async function hostMetrics(call: Call, id: string, query: URLSearchParams, valuesMax: number): Promise<HostMetrics> {
  // A broker can answer its own calls within one turn, so a batch must pause between them.
  await call.pace(SLICE);
  const hostId = parseHostId(id, 'id');
  checkParameters(query, 'GET /api/v1/hosts/{id}/metrics');
  const request = { hostId, metrics: listOf(query, 'metrics'), ...rangeOf(query, call.clock.now()) };
  if (query.has('step') || query.has('fn')) return readAggregated(call, request, query, valuesMax);
  try {
    return await readPages(call, request, valuesMax);
  } catch (error) {
    if (!hasCode(error, 'UNAVAILABLE')) throw error;
    // If the leader is unavailable, use the data of one replica.
    const fromReplica = await readPages(call, { ...request, consistency: vedette.v1.Consistency.EVENTUAL }, valuesMax);
    return { ...fromReplica, complete: false, incompleteReason: error.message };
  }
}

async function readPages(
  { pool, clock, signal, pace }: Call,
  request: vedette.v1.IMetricsRequest & { readonly hostId: string },
  valuesMax: number,
): Promise<HostMetrics> {
  const { hostId } = request;
  const merged = createMerge(valuesMax);
  let incomplete: vedette.v1.MetricsResponse | null = null;
  let pageToken = '';
  do {
    const pageRequest: vedette.v1.IMetricsRequest = { ...request, maxRows: PAGE_ROWS, pageToken };
    const page = await pool.call(
      (client, deadlineMs, cancelled) => client.getMetrics(pageRequest, { deadlineMs, signal: cancelled }),
      timeoutFactorOf(request, clock.now()),
      { signal },
    );
    if (page.frame !== null && page.frame !== undefined) await runPaced(merged.add(page.frame), pace);
    if (!page.complete) incomplete ??= page;
    pageToken = page.nextPageToken;
  } while (pageToken !== '');
  const table = await runPaced(merged.result(), pace);
  return { hostId, ...completeJson(incomplete ?? { complete: true, incompleteReason: '' }), ...table };
}

function tooManyValues(valuesMax: number): VedetteError {
  const message = `the range has more than ${valuesMax} values; select fewer metrics, a longer step, or a shorter range with start and end`;
  return new VedetteError('RESOURCE_EXHAUSTED', message, { field: 'start' });
}

async function readAggregated(
  { pool, clock, signal, pace }: Call,
  { metrics, hostId, ...range }: { hostId: string; metrics: string[] } & ReturnType<typeof rangeOf>,
  query: URLSearchParams,
  valuesMax: number,
): Promise<HostMetrics> {
  const request = {
    ...range,
    metric: metrics.join() || '*',
    hostIds: [hostId],
    groupBy: ['series'],
    function: query.get('fn') ?? '',
    stepMs: stepOf(query),
  };
  const answer = await askAggregate(pool, clock.now(), request, signal);
  // An empty aggregate may mean an unknown host. This call throws if so.
  if (answer.series.length === 0)
    await pool.call((client, deadlineMs) => client.getMetrics({ hostId }, { deadlineMs }), 1, { signal });
  return {
    hostId,
    ...completeJson(answer),
    ...estimateJson(answer),
    ...(await runPaced(tableOf(answer.series, valuesMax), pace)),
  };
}

/** Makes one column for each series. Steps without any value are left out. */
function* tableOf(series: vedette.v1.AggregateResponse['series'], valuesMax: number): Work<Table> {
  const times = new Set<number>();
  yield* each(
    series,
    ({ timestampsMs }) => 5 * (timestampsMs?.length ?? 0),
    ({ timestampsMs }) => timestampsMs?.forEach((time) => times.add(time)),
  );
  if (times.size * series.length > valuesMax) throw tooManyValues(valuesMax);
  const timestamps = [...times].sort((a, b) => a - b);
  const rowOf = new Map(timestamps.map((time, row) => [time, row]));
  const columns = yield* mapped(series, 100 + 5 * times.size, ({ group, unit, kind, timestampsMs, values }): Column => {
    const { metric = '', ...labels } = group ?? {};
    const column = timestamps.map(() => Number.NaN);
    timestampsMs?.forEach((time, at) => {
      column[rowOf.get(time) ?? 0] = values?.[at] ?? Number.NaN;
    });
    const isCounter = kind === vedette.v1.MetricKind.COUNTER;
    return { metric, labels, unit: unit ?? '', kind: isCounter ? 'counter' : 'gauge', values: column };
  });
  return { timestamps, columns };
}

/** Joins pages. If a page lacks a series, its values are NaN. The pages of a large host repeat the times for each group of series. */
function createMerge(valuesMax: number) {
  const rowOf = new Map<number, number>();
  const columns = new Map<string, Column>();
  let received = 0;
  return {
    *add(frame: vedette.v1.IHostFrame): Work<void> {
      const rows = (frame.timestampsMs ?? []).map((time) => cached(rowOf, time, () => rowOf.size));
      for (const sent of frame.columns ?? []) {
        const series = seriesFromProto(sent);
        if (partOf(series) === SHAPE_PART) continue;
        const key = JSON.stringify([series.metric, Object.entries(series.labels)]);
        const { values } = cached(columns, key, () => ({ ...series, values: [] }));
        received += rows.length;
        if (Math.max(received, rowOf.size * columns.size) > valuesMax) throw tooManyValues(valuesMax);
        const added = rowOf.size - values.length;
        while (values.length < rowOf.size) values.push(Number.NaN);
        rows.forEach((row, at) => {
          const value = sent.values?.[at] ?? Number.NaN;
          if (!Number.isNaN(value)) values[row] = value;
        });
        yield 200 + 2 * (added + rows.length);
      }
    },
    *result(): Work<Table> {
      const timestamps = [...rowOf.keys()].sort((a, b) => a - b);
      const rows = timestamps.map((time) => rowOf.get(time) ?? 0);
      const inOrder = (column: Column) => ({ ...column, values: rows.map((row) => column.values[row] ?? Number.NaN) });
      return { timestamps, columns: yield* mapped(columns.values(), 20 + 2 * rows.length, inOrder) };
    },
  };
}

async function batch(call: Call, body: unknown): Promise<Json<'BatchResults'>> {
  const results = await runBatch(requestsOf(body), limits.dashboard.answerValuesMax, async (request, valuesMax) => {
    const { hostId, query } = batchedRequest(request);
    // Node.js warns if more than ten calls listen to one signal.
    const signal = call.signal && AbortSignal.any([call.signal]);
    return hostMetrics({ ...call, signal }, hostId, query, valuesMax);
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
