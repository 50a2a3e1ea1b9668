// Older rows of a host. The brokers reduce them to about as many points as a chart has pixels:
//
//   table     the averages of the steps, and for counters their rates
//   extremes  the lowest and highest values within the steps, so that a short peak stays visible
import { type Call, type Json, request } from '../../parts/api.ts';
import { isHistogramPart, TRAFFIC } from '../../store/agent-series.ts';
import { createHostRows, type HostRows, rowsOf, type Table } from '../../store/host-rows.ts';
import type { MetricFacts } from './metric-lines.ts';
import type { Series } from '../../stream/rows.ts';

const STEPS = 600;
/** The maximum number of short steps for counters, whose peaks show only in shorter steps. The brokers refuse more than 11,000. */
const FINE_STEPS = 10_000;
const MINUTE = 60;

const GAUGES =
  'system.cpu.utilization,system.memory.usage,system.cpu.load_average.*,system.paging.usage,hw.temperature';
const COUNTERS = TRAFFIC.join();

/** Pairs of tables, with the lowest and the highest values. For counters, both are the same table, which has many rows for each step. */
export type Extremes = readonly (readonly [low: Table, high: Table])[];

/** `start` and `end` are in seconds since 1970. */
export interface PastRange {
  readonly start: number;
  readonly end: number;
  /** In seconds. */
  readonly step: number;
}

/** @property doubt why the brokers could not read all rows. */
export type PastRows = HostRows & { readonly doubt: string | undefined };

type Query = NonNullable<Call<'GET /api/v1/hosts/{id}/metrics'>['query']>;

/** Widens a range to whole steps of at least `least` seconds. `isByMinutes` is true if only one-minute rollups remain of that time. */
export function pastRange([from, to]: readonly [number, number], isByMinutes: boolean, least = 1): PastRange {
  const step = stepFor(Math.max(least, (to - from) / STEPS), isByMinutes);
  return { start: Math.floor(from / step) * step, end: Math.ceil(to / step) * step, step };
}

/** Steps of more than half a minute become whole minutes. These are summarised already, so brokers answer faster. */
function stepFor(seconds: number, isByMinutes: boolean): number {
  return seconds <= MINUTE / 2 && !isByMinutes ? Math.max(1, Math.ceil(seconds)) : Math.ceil(seconds / MINUTE) * MINUTE;
}

/** @param metrics the selectors of the series; '' selects all. */
export async function askPast(hostId: string, metrics: string, { start, end, step }: PastRange): Promise<PastRows> {
  const query = { step: `${step}s`, ...between(start, end) };
  const [averages, rates] = await Promise.all([
    askColumns(hostId, { ...query, fn: 'avg', metrics }),
    askColumns(hostId, { ...query, fn: 'rate', metrics: metrics === '' ? '*_total' : `system.cpu.time,${COUNTERS}` }),
  ]);
  // A program may send these metrics without saying that they are counters.
  const rated = new Set(rates.columns.map(({ metric }) => metric));
  const columns = averages.columns.filter(({ kind, metric }) => kind !== 'counter' && !rated.has(metric));
  return tableOf({ ...averages, columns }, rates);
}

export type StepFunction = 'rate' | 'increase' | 'avg' | 'min' | 'max';

export const askMetric = (hostId: string, metrics: string, fn: StepFunction, { start, end, step }: PastRange) =>
  ask(hostId, { fn, step: `${step}s`, metrics }, start, end);

export interface LastValue extends Pick<Series, 'metric' | 'labels'> {
  readonly value: number;
}

/** @throws Error if the answer is empty and incomplete, which must not pass for "there is none". */
export async function askSeries(query: NonNullable<Call<'GET /api/v1/aggregate'>['query']>) {
  const { series, incompleteReason } = await request('GET /api/v1/aggregate', { query });
  if (series.length === 0 && incompleteReason !== undefined) throw new Error(incompleteReason);
  return series;
}

/** The last value of each series in the range. */
export async function askLast(
  hostId: string,
  metric: string,
  { start, end }: Omit<PastRange, 'step'>,
): Promise<LastValue[]> {
  const query = { metric, hosts: hostId, by: 'series', fn: 'last', ...between(start, end) };
  const series = await askSeries(query);
  return series.map(({ group: { metric = '', ...labels }, values }) => ({
    metric,
    labels,
    value: values[0] ?? Number.NaN,
  }));
}

/**
 * All metrics with a sample in the `within` seconds before `end`. `end` is in seconds since 1970, or null for the present. The answer has one group for
 * each metric, because a host may have too many series to list.
 */
export async function askMetricNames(hostId: string, end: number | null, within: number): Promise<string[]> {
  const range = end === null ? { start: `-${within}s` } : between(end - within, end);
  const query = { metric: '*', hosts: hostId, by: 'metric', fn: 'count', ...range };
  const series = await askSeries(query);
  return series.flatMap(({ group }) => group['metric'] ?? []);
}

/** The unit and kind of one metric. Null if it has no sample in the range. */
export async function askFacts(hostId: string, name: string, { start, end }: PastRange): Promise<MetricFacts | null> {
  const { columns } = await askColumns(hostId, { fn: 'last', metrics: name, ...between(start, end) });
  const last = columns.find(isHistogramPart) ?? columns.at(-1);
  return last ? { unit: last.unit, isCounter: last.kind === 'counter', isHistogram: isHistogramPart(last) } : null;
}

export async function askExtremes(hostId: string, { start, end, step }: PastRange): Promise<Extremes> {
  if (step === 1) return [];
  const fine = step < MINUTE ? 1 : Math.ceil((end - start) / FINE_STEPS / MINUTE) * MINUTE;
  const [low, high, counters] = await Promise.all([
    ask(hostId, { fn: 'min', step: `${step}s`, metrics: GAUGES }, start, end),
    ask(hostId, { fn: 'max', step: `${step}s`, metrics: GAUGES }, start, end),
    ask(hostId, { fn: 'rate', step: `${fine}s`, metrics: COUNTERS }, start, end),
  ]);
  return [
    [low, high],
    [counters, counters],
  ];
}

async function ask(hostId: string, query: Query, start: number, end: number): Promise<PastRows> {
  return tableOf(await askColumns(hostId, { ...query, ...between(start, end) }));
}

function tableOf(...answers: readonly Json<'HostMetrics'>[]): PastRows {
  const rows = createHostRows(Number.POSITIVE_INFINITY);
  for (const answer of answers) if (answer.timestamps.length > 0) rows.add(rowsOf(answer, true));
  return Object.assign(rows, { doubt: answers.find(({ complete }) => !complete)?.incompleteReason });
}

/** Converts seconds to a range that leaves out its end. */
const between = (start: number, end: number) => ({ start: `${start * 1000}`, end: `${end * 1000 - 1}` });

export const askColumns = (id: string, query: Query) =>
  request('GET /api/v1/hosts/{id}/metrics', { params: { id }, query });
