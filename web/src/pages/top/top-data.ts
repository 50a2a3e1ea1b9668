// Subscribes to the top k query in the address, and to the rows of the hosts in its result. For a moment of the past, it asks once.
import { type Accessor, createEffect, createMemo, createSignal, on, onCleanup } from 'solid-js';
import { createStore } from 'solid-js/store';
import type { SparkData } from '../../charts/sparkline.tsx';
import { type Json, request } from '../../parts/api.ts';
import { createHostRows, type HostRows } from '../../store/host-rows.ts';
import { aggregatedAs, type Metric, metricPoints, rowSelectors } from '../../store/metrics.ts';
import { rangeUntil, stepSince, usePastAnswer } from '../../store/moment.ts';
import { withValues } from '../../store/points.ts';
import { subscribe, type TopResult } from '../../stream/connection.ts';
import { nextPlaces } from './places.ts';
import { type Labels, labelsParameter } from './top-labels.tsx';

/** The terms of a top k query. */
export interface Terms {
  readonly metric: Metric;
  readonly fn: string;
  readonly labels: Labels;
  /** Seconds. */
  readonly window: number;
  readonly k: number;
  readonly order: 'desc' | 'asc';
  /** The end of the window in seconds since 1970; null for the present. */
  readonly at: number | null;
}

/** A result with its query. After the query has changed, the old result is shown with its own labels until the new one arrives. */
export interface Answer extends TopResult {
  readonly terms: Terms;
  /** Host ids from top to bottom. */
  readonly places: readonly string[];
}

export interface Top {
  readonly answer: Accessor<Answer | null>;
  readonly problem: Accessor<string | null>;
  /** The metric of a host in the result, over the last minutes. */
  readonly history: (hostId: string) => SparkData;
}

/** The maximum length of a sparkline. */
export const SPARK_SECONDS = 300;

/** The interval between results. Long windows are read from disk, and hardly change within a second. */
export const refreshMs = (window: number): number => (window > 3600 ? 30_000 : 1_000);

export function createTop(terms: Accessor<Terms>): Top {
  const isLive = createMemo(() => terms().at === null);
  const top = createMemo(() => (isLive() ? createLiveTop(terms) : createPastTop(terms)));
  return { answer: () => top().answer(), problem: () => top().problem(), history: (hostId) => top().history(hostId) };
}

const SPARK_STEP = 5;

export async function askTop(asked: Terms): Promise<Answer & Pick<Json<'TopK'>, 'warnings'>> {
  const { metric, fn, labels, window, k, order, at } = asked;
  const query = { metric: aggregatedAs(metric), fn, k: `${k}`, order, other: 'true' } as const;
  const range = at === null ? { start: `-${window}s` } : rangeUntil(at, window);
  const found = await request('GET /api/v1/topk', { query: { ...query, ...labelsParameter(labels), ...range } });
  const places = found.rows.flatMap(({ hostId, other }) => (other ? [] : hostId));
  return { ...found, atMs: (at ?? 0) * 1000, terms: asked, places };
}

function createPastTop(terms: Accessor<Terms>): Top {
  const { answer, problem } = usePastAnswer(() => askTop(terms()));
  const lines = usePastAnswer(() => {
    const found = answer();
    if (found === null || found.places.length === 0) return null;
    const { metric, fn, labels } = found.terms;
    const end = found.atMs / 1000;
    const query = {
      ...{ metric: aggregatedAs(metric), hosts: found.places.join(), by: 'host', ...labelsParameter(labels) },
      fn: fn === 'rate' || fn === 'increase' ? 'rate' : metric.fn,
      step: `${stepSince(end - SPARK_SECONDS, SPARK_STEP)}s`,
    };
    return request('GET /api/v1/aggregate', { query: { ...query, ...rangeUntil(end, SPARK_SECONDS) } });
  });
  function history(hostId: string): SparkData {
    const line = lines.answer()?.series.find(({ group }) => group['host'] === hostId);
    return { times: line?.timestamps.map((ms) => ms / 1000) ?? [], values: line?.values ?? [], end: terms().at ?? 0 };
  }
  return { answer, problem, history };
}

function createLiveTop(terms: Accessor<Terms>): Top {
  const [answer, setAnswer] = createSignal<Answer | null>(null);
  const [problem, setProblem] = createSignal<string | null>(null);
  createEffect(() => {
    const requested = terms();
    const { metric, fn, labels, window, k, order } = requested;
    const query = { metric: aggregatedAs(metric), fn, labels, k, order, windowMs: window * 1000, other: true };
    const everyMs = refreshMs(window);
    setProblem(null);
    const unsubscribe = subscribe(
      { kind: 'topk', ...query, everyMs },
      {
        top(result) {
          setAnswer((before) => ({
            ...result,
            terms: requested,
            places: nextPlaces(
              before?.terms === requested ? before.places : [],
              result.rows.filter(({ other }) => !other),
            ),
          }));
        },
        error(_code, message) {
          setProblem(message);
          // The result of an earlier query would look like the answer to this one.
          if (answer()?.terms !== requested) setAnswer(null);
        },
      },
    );
    onCleanup(unsubscribe);
  });
  return { answer, problem, history: useRows(answer) };
}

function useRows(answer: Accessor<Answer | null>): Top['history'] {
  const [versions, setVersions] = createStore<Record<string, number>>({});
  const metric = createMemo(() => answer()?.terms.metric);
  const hosts = createMemo(() => [...(answer()?.places ?? [])].sort().join('\n'));
  let rows = new Map<string, HostRows>();
  createEffect(
    on(metric, () => {
      rows = new Map();
    }),
  );
  createEffect(() => {
    const shown = metric();
    if (shown === undefined || hosts() === '') return;
    const options = { hosts: hosts().split('\n'), metrics: rowSelectors(shown), backfillMs: SPARK_SECONDS * 1000 };
    const unsubscribe = subscribe(
      { ...options, delivery: 'latest' },
      {
        data(message) {
          for (const part of message.rows) {
            const hostRows = rows.get(part.hostId) ?? createHostRows(SPARK_SECONDS);
            rows.set(part.hostId, hostRows);
            hostRows.add(part);
            setVersions(part.hostId, (version = 0) => version + 1);
          }
        },
      },
    );
    onCleanup(unsubscribe);
  });
  return (hostId) => {
    void versions[hostId];
    const [table, shown] = [rows.get(hostId), metric()];
    // Other series of the host may have other times.
    const { times, lines } = withValues(table?.times ?? [], [
      { points: table === undefined || shown === undefined ? [] : metricPoints(shown, table) },
    ]);
    return { times, values: lines[0]?.points ?? [], end: (answer()?.atMs ?? 0) / 1000 };
  };
}
