// The rows of one host in a range of time, page by page. If the labels of its series do not fit into one page, all pages of the first group of
// series come first, then those of the second, and so on (reader/series-groups.ts).
import { invalidArgument, notFound } from '../../../core/base/errors.ts';
import { type HostId, type Millis, parseHostId } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { matchSeries } from '../../../core/data/model/names.ts';
import { vedette } from '../../../core/data/proto/proto.ts';
import type { SeriesGroup } from '../../../core/data/series/series-index.ts';
import type { Pace } from '../../../streams/run-work.ts';
import type { Reader } from '../reader/reader.ts';
import type { Shard, WindowRead } from '../../cluster/shard/shard.ts';
import { checkPatterns, missingRows } from './check-request.ts';
import { decodePageToken, encodePageToken } from './page-token.ts';
import { ceilMillis, floorMillis, isAfter, parseInstant } from './timestamps.ts';

export interface RowsQuery {
  readonly host: HostId;
  readonly metrics: readonly string[];
  readonly ownRows: boolean;
  /** True if all series are selected. Then every row is returned. */
  readonly isAllSeries: boolean;
  /** Both inclusive. Null: the newest row. */
  readonly range: { readonly startMs: Millis; readonly endMs: Millis } | null;
  /** Null for the first page. */
  readonly page: Page | null;
  readonly maxRows: number;
  /** The parts of the request that are the same for all pages. */
  readonly identity: string;
}

interface Page {
  readonly startMs: Millis;
  /** The end of the range is in the token, so that "now" is the same for all pages. */
  readonly endMs: Millis;
  /** `startMs` is the start of each group's first page. */
  readonly group?: SeriesGroup & { readonly startMs: Millis };
}

const { rowsMax, valuesMax } = limits.queries;

/**
 * @param now the end of the range if the request has none.
 * @throws VedetteError INVALID_ARGUMENT naming the field.
 */
export function parseRowsQuery(request: vedette.v1.MetricsRequest, now: Millis): RowsQuery {
  const host = parseHostId(request.hostId);
  const start = parseInstant(request.startTime, 'start_time');
  const end = parseInstant(request.endTime, 'end_time');
  if (start !== null && end !== null && isAfter(start, end))
    throw invalidArgument(
      'start_time',
      `start_time (${floorMillis(start)} ms) is after end_time (${floorMillis(end)} ms)`,
    );
  checkPatterns(request.metrics, 'metrics');
  matchSeries(request.metrics);
  if (request.maxRows > rowsMax)
    throw invalidArgument('max_rows', `max_rows is ${request.maxRows}; at most ${rowsMax}: use page_token for more`);
  const identity = JSON.stringify([host, request.metrics, start, end]);
  const page = request.pageToken === '' ? null : parseNext(decodePageToken(request.pageToken, identity));
  const startMs = start === null ? Number.NEGATIVE_INFINITY : ceilMillis(start);
  const endMs = end === null ? now : floorMillis(end);
  return {
    host,
    metrics: request.metrics,
    ownRows: request.ownRows,
    isAllSeries: request.metrics.length === 0,
    range: page ?? (start === null && end === null ? null : { startMs, endMs }),
    page,
    maxRows: request.maxRows === 0 ? rowsMax : request.maxRows,
    identity,
  };
}

function nextAfter({ endMs, group }: Page, { more, timestamps }: WindowRead): string | null {
  const last = more ? timestamps.at(-1) : undefined;
  if (group === undefined) return last === undefined ? null : `${last + 1} ${endMs}`;
  const [startMs, index] = last === undefined ? [group.startMs, group.index + 1] : [last + 1, group.index];
  return index === group.count ? null : `${startMs} ${endMs} ${index} ${group.count} ${group.startMs}`;
}

function parseNext(next: string): Page {
  const [startMs = Number.NaN, endMs = Number.NaN, index, count = 0, firstMs = Number.NaN] = next
    .split(' ')
    .map(Number);
  // A range without a start begins at minus infinity.
  const isRange = startMs < Number.POSITIVE_INFINITY && Number.isFinite(endMs);
  if (isRange && index === undefined) return { startMs, endMs };
  if (
    isRange &&
    index !== undefined &&
    [index, count].every(Number.isSafeInteger) &&
    index >= 0 &&
    index < count &&
    firstMs <= startMs
  )
    return { startMs, endMs, group: { index, count, startMs: firstMs } };
  throw invalidArgument('page_token', 'the page token is malformed');
}

/** @throws VedetteError NOT_FOUND for a host that was never seen, and like `Reader.rows`. */
export async function readPage(
  reader: Reader,
  shard: Shard,
  query: RowsQuery,
  pace: Pace,
): Promise<vedette.v1.IMetricsResponse> {
  const { host, metrics, maxRows, ownRows } = query;
  if (reader.newest(shard, host) === undefined && !shard.hosts.has(host) && !(await reader.isInFiles(shard, host)))
    throw notFound('host_id', `there is no host ${JSON.stringify(host)}`);
  const newest = query.range === null ? await reader.newestRow(shard, host, metrics, pace) : undefined;
  const range = query.range ?? (newest === undefined ? null : { startMs: newest, endMs: newest });
  if (range === null || range.startMs > range.endMs) return answer(query, NO_ROWS, null);
  const rows = { host, ...range, metrics, maxRows, ownRows };
  // A comparison with Redis needs whole rows.
  const count = query.page !== null || ownRows ? 1 : await reader.groups(shard, rows, pace);
  const page: Page = count === 1 ? range : { ...range, group: { index: 0, count, startMs: range.startMs } };
  const read = limitValues(await reader.rows(shard, { ...rows, ...page }, pace));
  const isAllSeries = query.isAllSeries && page.group === undefined;
  return answer({ ...query, isAllSeries }, read, nextAfter(page, read));
}

const NO_ROWS: WindowRead = { timestamps: new Float64Array(0), columns: [], more: false, missingThroughMs: null };

/** Limits the rows to what fits into one response, but returns at least one. */
function limitValues(read: WindowRead): WindowRead {
  const rows = Math.max(1, Math.floor(valuesMax / Math.max(1, read.columns.length)));
  if (read.timestamps.length <= rows) return read;
  return {
    timestamps: read.timestamps.subarray(0, rows),
    columns: read.columns.map(({ series, values }) => ({ series, values: values.subarray(0, rows) })),
    more: true,
    missingThroughMs: read.missingThroughMs,
  };
}

function answer(
  { host, isAllSeries, identity }: RowsQuery,
  read: WindowRead,
  next: string | null,
): vedette.v1.IMetricsResponse {
  const { timestamps, columns } = isAllSeries ? read : withoutEmptyRows(read);
  const missing = read.missingThroughMs;
  return {
    frame: {
      hostId: host,
      timestampsMs: Array.from(timestamps),
      columns: columns.map(({ series: { metric, labels, unit, kind }, values }) => ({
        metric,
        labels: { ...labels },
        unit,
        values: Array.from(values),
        kind: kind === 'counter' ? vedette.v1.MetricKind.COUNTER : vedette.v1.MetricKind.GAUGE,
      })),
    },
    complete: missing === null,
    incompleteReason: missing === null ? '' : missingRows(missing),
    nextPageToken: next === null ? '' : encodePageToken(identity, next),
  };
}

/** Leaves out rows that have none of the selected series. */
function withoutEmptyRows(read: WindowRead): Pick<WindowRead, 'timestamps' | 'columns'> {
  const kept: number[] = [];
  read.timestamps.forEach((_, r) => {
    if (read.columns.some(({ values }) => !Number.isNaN(values[r] ?? Number.NaN))) kept.push(r);
  });
  if (kept.length === read.timestamps.length) return read;
  const pick = (values: Float64Array) => Float64Array.from(kept, (r) => values[r] ?? Number.NaN);
  return {
    timestamps: pick(read.timestamps),
    columns: read.columns.map(({ series, values }) => ({ series, values: pick(values) })),
  };
}
