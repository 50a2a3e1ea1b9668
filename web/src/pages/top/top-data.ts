// Subscribes to the top k query in the address, and to the rows of the hosts that are drawn. For a moment of the past, it asks once.
import { type Accessor, createEffect, createMemo, onCleanup } from 'solid-js';
import { type Answer, lastValue, LOADING } from '../../answers/answer.ts';
import { noteOf } from '../../answers/answered.tsx';
import { createFeed } from '../../answers/feed.ts';
import { createAnswer, createRouteAnswer } from '../../answers/read.ts';
import type { SparkData } from '../../charts/sparkline.tsx';
import { type Json, request } from '../../parts/api.ts';
import { duration } from '../../parts/format.ts';
import { type Trouble, troubleOf } from '../../parts/host-state.tsx';
import { createHostStates } from '../../store/fleet.ts';
import { silenceAt } from '../../store/gaps.ts';
import { createLiveRows } from '../../store/live-rows.ts';
import { aggregatedAs, isOfGrowth, type Metric, metricPoints, rowSelectors } from '../../store/metrics.ts';
import { LONG_PATIENCE_MS, moment, rangeUntil, stepSince } from '../../store/moment.ts';
import { withValues } from '../../store/points.ts';
import { subscribe, type TopResult } from '../../stream/connection.ts';
import type { Series } from '../../stream/rows.ts';
import { type Labels, labelsParameter } from './top-labels.tsx';

/** The terms of a top k query. */
export interface Terms {
  readonly metric: Metric;
  /** Has the unit and kind of a metric that is not a main one. */
  readonly series: Series | undefined;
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
export interface Ranking extends TopResult {
  readonly terms: Terms;
}

export interface Top {
  readonly answer: Accessor<Answer<Ranking>>;
  /** Says why small charts or states are missing; '' if they are not. */
  readonly note: Accessor<string>;
  /** The metric of a host in the result, over the last minutes. */
  readonly history: (hostId: string) => SparkData;
  /** A host keeps its rank after it has stopped reporting, for as long as the window has its values. */
  readonly troubleOf: (hostId: string) => Trouble | null;
}

/** The maximum length of a sparkline. */
export const SPARK_SECONDS = 300;

/** The interval between results. Long windows are read from disk, and hardly change within a second. */
export const refreshMs = (window: number): number => (window > 3600 ? 30_000 : 1_000);

/** A result is no longer live when the next one is this late. */
const LATE_MS = 6_000;
const SPARK_STEP = 5;

/** The ids of the hosts, from top to bottom. */
export const placesOf = (answer: Answer<Ranking>): string[] =>
  lastValue(answer)?.rows.flatMap(({ hostId, other }) => (other ? [] : hostId)) ?? [];

/** @param terms null while nothing is to be asked. @param drawn the hosts whose small charts are on the screen. */
export function createTop(terms: Accessor<Terms | null>, drawn: Accessor<readonly string[]>): Accessor<Top> {
  const isLive = createMemo(() => moment() === null);
  return createMemo(() => (isLive() ? createLiveTop(terms, drawn) : createPastTop(terms)));
}

export async function askTop(terms: Terms, signal: AbortSignal): Promise<Ranking & Pick<Json<'TopK'>, 'warnings'>> {
  const { metric, fn, labels, window, k, order, at } = terms;
  const query = {
    metric: aggregatedAs(metric),
    fn,
    k: `${k}`,
    order,
    other: 'true',
    ...labelsParameter(labels),
  } as const;
  const range = at === null ? { start: `-${window}s` } : rangeUntil(at, window);
  const found = await request('GET /api/v1/topk', { query: { ...query, ...range }, signal });
  return { ...found, atMs: (at ?? 0) * 1000, terms };
}

function createPastTop(terms: Accessor<Terms | null>): Top {
  const answer = createAnswer({ name: 'top', input: terms, ask: askTop, patienceMs: LONG_PATIENCE_MS });
  const end = () => moment() ?? 0;
  const step = () => stepSince(end() - SPARK_SECONDS, SPARK_STEP);
  const lines = createRouteAnswer('GET /api/v1/aggregate', {
    call() {
      const { metric, fn = '', labels = {} } = lastValue(answer())?.terms ?? {};
      const hosts = placesOf(answer()).join();
      if (metric === undefined || hosts === '') return null;
      const range = { step: `${step()}s`, ...rangeUntil(end(), SPARK_SECONDS) };
      const series = { metric: aggregatedAs(metric), hosts, ...labelsParameter(labels) };
      return { query: { fn: isOfGrowth(fn) ? 'rate' : metric.fn, by: 'host', ...series, ...range } };
    },
    patienceMs: LONG_PATIENCE_MS,
  });
  function history(hostId: string): SparkData {
    const line = lastValue(lines())?.series.find(({ group }) => group['host'] === hostId);
    return { times: line?.timestamps.map((ms) => ms / 1000) ?? [], values: line?.values ?? [], end: end() };
  }
  return {
    answer,
    note: () => noteOf(lines(), 'the small charts'),
    history,
    troubleOf(hostId) {
      const { times } = history(hostId);
      const silence = silenceAt(times, step(), end());
      if (lines().state !== 'fresh' || silence === 0) return null;
      return { text: times.length === 0 ? 'no values' : `no values for ${duration(silence * 1000)}`, tone: 'warn' };
    },
  };
}

function createLiveTop(terms: Accessor<Terms | null>, drawn: Accessor<readonly string[]>): Top {
  const feed = createFeed<Ranking>(() => refreshMs(terms()?.window ?? 0) + LATE_MS);
  createEffect(() => {
    const asked = terms();
    feed.reset();
    if (asked === null) return;
    const { metric, fn, labels, window, k, order } = asked;
    const query = { metric: aggregatedAs(metric), fn, labels, k, order, windowMs: window * 1000, other: true };
    const unsubscribe = subscribe(
      { kind: 'topk', ...query, everyMs: refreshMs(window) },
      { top: (result) => feed.take({ ...result, terms: asked }), error: (_code, message) => feed.fail(message) },
    );
    onCleanup(unsubscribe);
  });
  // The bars glide from the result of one query to that of the next.
  const answer = createMemo((before: Answer<Ranking> | undefined): Answer<Ranking> => {
    const value = before && lastValue(before);
    return feed().state === 'loading' && value ? { state: 'old', value, sinceMs: null, reason: '' } : feed();
  });
  const states = createHostStates(() => placesOf(answer()));
  const metric = createMemo(() => lastValue(answer())?.terms.metric, undefined, { equals: (a, b) => a?.id === b?.id });
  const live = createMemo(() => {
    const shown = metric();
    const onEvent = () => void states.refresh();
    return shown && createLiveRows({ hostIds: drawn, metrics: rowSelectors(shown), seconds: SPARK_SECONDS, onEvent });
  });
  return {
    answer,
    note: () => noteOf(states(), 'the states of the hosts') || noteOf(live()?.answer() ?? LOADING, 'the small charts'),
    history(hostId) {
      const table = live()?.rowsOf(hostId);
      const shown = metric();
      // Other series of the host may have other times.
      const { times, lines } = withValues(table?.times ?? [], [
        { points: table === undefined || shown === undefined ? [] : metricPoints(shown, table) },
      ]);
      return { times, values: lines[0]?.points ?? [], end: (lastValue(answer())?.atMs ?? 0) / 1000 };
    },
    troubleOf: (hostId) => troubleOf(states(), hostId),
  };
}
