// The names and units of the series that hosts report.
import { type Accessor, createEffect, createMemo, createSignal, onCleanup } from 'solid-js';
import { request } from '../parts/api.ts';
import { subscribe } from '../stream/connection.ts';
import type { Series } from '../stream/rows.ts';
import { mainMetrics, type Metric } from './metrics.ts';
import { moment, rangeUntil, usePastAnswer } from './moment.ts';

export interface SeriesName {
  /** `name`, or `name{label=value}` with a label that is a state, a mode or a direction. */
  readonly id: string;
  readonly isCounter: boolean;
}

const HOSTS_SAMPLED = 12;
const BACKFILL_MS = 15_000;
const KIND_LABEL = /\.(state|mode|direction)$/;

function namesOf({ metric, labels, isCounter }: Series): SeriesName[] {
  const kinds = Object.entries(labels).filter(([key]) => KIND_LABEL.test(key));
  return [metric, ...kinds.map(([key, value]) => `${metric}{${key}=${value}}`)].map((id) => ({ id, isCounter }));
}

function spread<Item>(items: readonly Item[], count: number): Item[] {
  const step = Math.max(1, items.length / count);
  return Array.from({ length: Math.min(count, items.length) }, (_, at) => items[Math.floor(at * step)] as Item);
}

async function askSeries(selector: string, range: ReturnType<typeof rangeUntil>): Promise<Series | undefined> {
  const { rows } = await request('GET /api/v1/topk', { query: { metric: selector, fn: 'count', k: '1', ...range } });
  const id = rows[0]?.hostId;
  if (id === undefined) return undefined;
  const query = { metrics: selector, fn: 'last', ...range };
  const [column] = (await request('GET /api/v1/hosts/{id}/metrics', { params: { id }, query })).columns;
  return column && { ...column, isCounter: column.kind === 'counter' };
}

/**
 * Finds a series of the metric, which has its unit and kind. Undefined until a host has reported one, and for the main metrics, which are
 * known.
 * @param window at a moment of the past, the series is from this many seconds before it.
 */
export function useSeries(metric: Accessor<Metric>, window: Accessor<number>): Accessor<Series | undefined> {
  const [series, setSeries] = createSignal<Series>();
  const selector = createMemo(() => (mainMetrics.includes(metric()) ? null : metric().selector));
  const [at, seconds] = [createMemo(moment), createMemo(window)];
  const past = usePastAnswer(() => {
    const [name, time] = [selector(), at()];
    return name === null || time === null ? null : askSeries(name, rangeUntil(time, seconds()));
  });
  createEffect(() => {
    setSeries(undefined);
    const name = selector();
    if (name === null || at() !== null) return;
    const unsubscribe = subscribe(
      { hosts: ['*'], metrics: [name], delivery: 'latest', backfillMs: BACKFILL_MS },
      {
        data({ rows }) {
          const found = rows.flatMap((part) => part.series)[0];
          if (found === undefined) return;
          setSeries(found);
          unsubscribe();
        },
      },
    );
    onCleanup(unsubscribe);
  });
  return () => past.answer() ?? series();
}

/**
 * The names of series, sorted. They are requested from a few hosts in different places of the list, because kinds of hosts have different
 * series. The list grows as responses arrive.
 */
export function useSeriesNames(): Accessor<readonly SeriesName[]> {
  const [names, setNames] = createSignal<readonly SeriesName[]>([]);
  const found = new Map<string, SeriesName>();
  let unsubscribe: (() => void) | null = null;
  let isGone = false;

  async function ask(): Promise<void> {
    const { hosts } = await request('GET /api/v1/hosts');
    const sampled = spread(hosts, HOSTS_SAMPLED).map(({ hostId }) => hostId);
    if (isGone || sampled.length === 0) return;
    const silent = new Set(sampled);
    unsubscribe = subscribe(
      { hosts: sampled, metrics: [], delivery: 'latest', backfillMs: BACKFILL_MS },
      {
        data({ rows }) {
          for (const { hostId, series } of rows) {
            if (!silent.delete(hostId)) continue;
            for (const name of series.flatMap(namesOf)) found.set(name.id, name);
          }
          setNames([...found.values()].sort((a, b) => (a.id < b.id ? -1 : 1)));
          if (silent.size === 0) unsubscribe?.();
        },
      },
    );
  }

  // If the request fails, users can choose a main metric, or type a name.
  ask().catch(() => {});
  onCleanup(() => {
    isGone = true;
    unsubscribe?.();
  });
  return names;
}
