// The names and units of the series that hosts report.
import { type Accessor, createMemo } from 'solid-js';
import { type Answer, fresh, lastValue } from '../answers/answer.ts';
import { createAnswer } from '../answers/read.ts';
import { rangeOf, selector, translate } from '../panels/write-query.ts';
import { request } from '../parts/api.ts';
import type { Series } from '../stream/rows.ts';
import { isHistogramPart } from './agent-series.ts';
import { rowsOf } from './host-rows.ts';
import { fetchHosts } from './long-lists.ts';
import { mainMetrics, type Metric } from './metrics.ts';
import { LONG_PATIENCE_MS, moment, rangeUntil } from './moment.ts';

export interface SeriesName {
  /** `name`, or `name{label=value}` with a label that is a state, a mode or a direction. */
  readonly id: string;
  readonly isCounter: boolean;
  /** Only for a native histogram, which has no single value to compare: the query for it in Explore. */
  readonly promql?: string;
}

const HOSTS_SAMPLED = 12;
/** Exporters are scraped about once a minute at worst. */
const RECENT = '-2m';
/** A metric that no host reports may appear at any time. */
const MISSING_EVERY_MS = 10_000;
const KNOWN = fresh(undefined);
const KIND_LABEL = /\.(state|mode|direction)$/;

function namesOf(series: Series): SeriesName[] {
  const { metric, labels, isCounter } = series;
  if (isHistogramPart(series)) {
    const found = Object.hasOwn(labels, '__utf8__') ? selector(metric) : translate(metric, [], series);
    return [
      { id: metric, isCounter, promql: `histogram_quantile(0.99, sum by (instance) (rate(${found}${rangeOf(300)})))` },
    ];
  }
  const kinds = Object.entries(labels).filter(([key]) => KIND_LABEL.test(key));
  return [metric, ...kinds.map(([key, value]) => `${metric}{${key}=${value}}`)].map((id) => ({ id, isCounter }));
}

function spread<Item>(items: readonly Item[], count: number): Item[] {
  const step = Math.max(1, items.length / count);
  return Array.from({ length: Math.min(count, items.length) }, (_, at) => items[Math.floor(at * step)] as Item);
}

interface Sought {
  readonly metric: string;
  readonly start: string;
}

async function askSeries({ metric, ...range }: Sought, signal: AbortSignal): Promise<Series | null> {
  const top = await request('GET /api/v1/topk', { query: { metric, fn: 'count', k: '1', ...range }, signal });
  const id = top.rows[0]?.hostId;
  if (id === undefined && !top.complete) throw new Error(top.incompleteReason);
  if (id === undefined) return null;
  const query = { metrics: metric, fn: 'last', ...range };
  const found = await request('GET /api/v1/hosts/{id}/metrics', { params: { id }, query, signal });
  // The brokers compute some metrics only for rankings.
  return rowsOf(found).series[0] ?? { metric, labels: {}, unit: '', isCounter: false };
}

/**
 * Finds a series of the metric, which has its unit and kind. Null if no host reports one, and undefined for the main metrics, which are known.
 * @param window the series is from this many seconds before the moment of the page.
 */
export function useSeries(
  metric: Accessor<Metric>,
  window: Accessor<number>,
): Accessor<Answer<Series | null | undefined>> {
  const isMain = createMemo(() => mainMetrics.includes(metric()));
  const found = createAnswer({
    name: 'a series of a metric',
    input(): Sought | null {
      const at = moment();
      const range = at === null ? { start: `-${window()}s` } : rangeUntil(at, window());
      return isMain() ? null : { metric: metric().selector, ...range };
    },
    ask: askSeries,
    everyMs: (last) => (last ? Infinity : MISSING_EVERY_MS),
    patienceMs: LONG_PATIENCE_MS,
  });
  return () => (isMain() ? KNOWN : found());
}

async function askNames(_: undefined, signal: AbortSignal): Promise<SeriesName[]> {
  const { hosts } = await fetchHosts();
  const reporting = hosts.filter(({ state }) => state !== 'offline' && state !== 'removed');
  const requests = spread(reporting, HOSTS_SAMPLED).map(({ hostId }) => ({ hostId, fn: 'last', start: RECENT }));
  const { results } = await request('POST /api/v1/query/batch', { body: { requests }, signal });
  const names = results.flatMap((one) => ('response' in one ? rowsOf(one.response).series.flatMap(namesOf) : []));
  return [...new Map(names.map((name) => [name.id, name])).values()].sort((a, b) => (a.id < b.id ? -1 : 1));
}

/**
 * The names of series, sorted. They are requested from a few hosts in different places of the list, because kinds of hosts have different
 * series. Until they arrive, users can choose a main metric, or type a name.
 */
export function useSeriesNames(): Accessor<readonly SeriesName[]> {
  const names = createAnswer({ name: 'names of series', ask: askNames });
  return () => lastValue(names()) ?? [];
}
