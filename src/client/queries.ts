// The common queries, with parameters as programs have them: lists, records and dates.
import type { Json } from '../actors/base/api/table/json.ts';
import { ApiError } from './api-error.ts';
import type { Cancellable, Request } from './request.ts';

/** Milliseconds since 1970, a Date, an RFC 3339 time, or a duration before now such as `-5m`. */
export type Time = number | Date | string;
/** Milliseconds, or a text such as `10s`. */
export type Duration = number | string;

type Quantile = `p${50 | 75 | 90 | 95 | 99 | 999}`;
type Plain = 'avg' | 'min' | 'max' | 'sum' | 'count' | 'first' | 'last' | 'stddev' | 'rate' | 'increase';
/** Editors complete these names. Any string compiles, because programs pass on their users' input; the server checks it. */
export type FunctionName = Plain | Quantile | (string & {});

export interface Range extends Cancellable {
  readonly start?: Time;
  readonly end?: Time;
}

export interface RowsQuery extends Range {
  /** Names, globs, or `name{label=value}`. By default, all. */
  readonly metrics?: readonly string[];
  readonly step?: Duration;
  readonly fn?: FunctionName;
}

export interface Selection {
  readonly metric: string;
  readonly fn?: FunctionName;
  /** Names or globs. By default, all. */
  readonly hosts?: readonly string[];
  readonly labels?: Readonly<Record<string, string>>;
}

export interface Grouping {
  /** `host`, `metric`, `series`, or any label. */
  readonly by?: string | readonly string[];
}

export interface Ranking {
  readonly k?: number;
  readonly order?: 'desc' | 'asc';
  /** Adds a row for all other hosts together. */
  readonly other?: boolean;
}

export interface Queries {
  hosts(options?: Cancellable): Promise<Json<'HostList'>>;
  /** The rows of a host in a range. Without a range, its newest row. */
  rows(hostId: string, query?: RowsQuery): Promise<Json<'HostMetrics'>>;
  /** Aggregates a metric over hosts, by default for the last hour. */
  aggregate(query: Selection & Grouping & Range & { readonly step?: Duration }): Promise<Json<'Aggregate'>>;
  /** Ranks the hosts by a metric, by default for the last hour. */
  topK(query: Selection & Ranking & Range): Promise<Json<'TopK'>>;
  /** Evaluates PromQL at one time, by default now. */
  promql(query: string, options?: Cancellable & { readonly time?: Time }): Promise<Json<'PrometheusResult'>>;
  /** Evaluates PromQL at each step from `start` to `end`, which is now by default. */
  promqlRange(
    query: string,
    range: Range & { readonly start: Time; readonly step: Duration },
  ): Promise<Json<'PrometheusMatrix'>>;
}

const UNIT_MS: Readonly<Record<string, number>> = { ms: 1, s: 1e3, m: 6e4, h: 36e5, d: 864e5 };

const timeOf = (time: Time | undefined) => (time instanceof Date ? time.getTime() : time);
const rangeOf = ({ start, end }: Range) => ({ start: timeOf(start), end: timeOf(end) });

/** Prometheus's API takes seconds, and no times before now. */
function prometheusTime(time: Time, now: number): number | string {
  if (typeof time !== 'string') return Number(time) / 1000;
  if (!/^-(?:[\d.]+(?:ms|[smhd]))+$/.test(time)) return time;
  const parts = [...time.matchAll(/([\d.]+)(ms|[smhd])/g)];
  return parts.reduce((ms, [, count, unit = '']) => ms - Number(count) * (UNIT_MS[unit] ?? 0), now) / 1000;
}

function selectionOf<Query extends Selection & Range>({ labels = {}, signal: _, ...query }: Query) {
  const pairs = Object.entries(labels).map(([name, value]) => `${name}=${value}`);
  const split = pairs.find((pair) => pair.includes(','));
  // The server would read two labels.
  if (split !== undefined)
    throw new ApiError('INVALID_ARGUMENT', `the label ${split} has a comma; write ? in its place`, 'labels');
  return { ...query, ...rangeOf(query as Range), labels: pairs };
}

export const createQueries = (request: Request): Queries => ({
  hosts: (options = {}) => request('GET /api/v1/hosts', options),
  rows: (id, { signal, ...query } = {}) =>
    request('GET /api/v1/hosts/{id}/metrics', { params: { id }, query: { ...query, ...rangeOf(query) }, signal }),
  aggregate: async (query) => request('GET /api/v1/aggregate', { query: selectionOf(query), signal: query.signal }),
  topK: async (query) => request('GET /api/v1/topk', { query: selectionOf(query), signal: query.signal }),
  promql(query, { time, signal } = {}) {
    const form = { query, time: time === undefined ? time : prometheusTime(time, Date.now()) };
    return request('POST /prometheus/api/v1/query', { form, signal });
  },
  promqlRange(query, { start, end, step, signal }) {
    const now = Date.now();
    const range = { start: prometheusTime(start, now), end: prometheusTime(end ?? now, now) };
    const form = { query, ...range, step: typeof step === 'number' ? step / 1000 : step };
    return request('POST /prometheus/api/v1/query_range', { form, signal });
  },
});
