// Keeps the answer of a panel up to date: with its queries, with the range, and with the time while the range is live.
import { type Accessor, createEffect, createMemo, createSignal, on, onCleanup, untrack } from 'solid-js';
import { isOverTime, queryIdAt } from '../../../src/core/features/saved-dashboards/model.ts';
import { type Answer, lastValue, mapAnswer } from '../answers/answer.ts';
import { createAnswer, type Reading } from '../answers/read.ts';
import type { TimeView } from '../charts/time-view.ts';
import { ApiError, client } from '../parts/api.ts';
import { askAgainIfEmpty, askAll, type Asking, askLive, type Results } from './ask.ts';
import { follow, streamPace } from './follow.ts';
import type { PanelSettings } from './panel-spec.ts';
import { gridFor } from './steps.ts';

type Kind = NonNullable<PanelSettings['kind']>;
type Limits = Readonly<Partial<Record<Kind, number>>>;

/**
 * The number of series that each query gets. The parts of a stack, a pie or a heat map are right only together, and a table may list the pods
 * of a large cluster. A chart has room for each core of a large host.
 */
const LARGEST: Limits = { stack: 500, table: 5_000, pie: 5_000, heatmap: 1_000 };
const LARGEST_OTHERWISE = 256;
/** In Explore, a first query often matches thousands of series. A chart has six colours and three patterns. */
const LARGEST_IN_EXPLORE: Limits = { chart: 18, table: 200, number: 12 };
const REFRESH_MS = 2_000;
/** Exporters are scraped less often than agents report, and their dashboards have many queries. */
const REFRESH_LIKE_GRAFANA_MS = 10_000;
const RETRY_MS = 5_000;
/** A query over a month may take a while. */
const PATIENCE_MS = 15_000;
/** Requests take over if the streams are late by this. */
const STREAM_LATE_MS = 5_000;
/** The pause after a query is at least this many times its duration, so that open pages cannot keep the brokers busy. */
const PAUSE_FACTOR = 4;
/** Only requests find out whether a query without series needs other steps or macros, and which unit it has. */
const RECHECK_EMPTY_MS = 60_000;
/** The range of a host that is offline stops moving. */
const BEHIND_MAX_MS = 15_000;

/** True if somebody sees the range, and it has a fixed length and ends now. */
const isSliding = (view: TimeView): boolean =>
  !document.hidden &&
  view.isLive() &&
  view.liveWindow?.() !== null &&
  Math.abs(client.serverNow() - 1000 * view.end()) < BEHIND_MAX_MS;

export interface PanelResults extends Results {
  readonly kind: Kind;
}

export interface PanelData {
  /** After a change, the results from before it stay, as old ones, until the new ones are there. */
  readonly answer: Accessor<Answer<PanelResults>>;
  /** True from a change until its answer or its failure. */
  readonly isOutdated: Accessor<boolean>;
  readonly reload: () => void;
}

interface Loaded extends PanelResults {
  readonly question: string;
  /** The end of the range that was asked for; the last step may be earlier. Null for results from streams. */
  readonly end: number | null;
  /** The step that the brokers could answer. That of a slow scrape may be longer, and must not become the usual one. */
  readonly step: number;
  readonly beganMs: number;
  /** The wait until the next request, or until streams begin. Infinity if the results cannot change. */
  readonly pauseMs: number;
  /** The time between the results of those streams; null without them. */
  readonly streamMs: number | null;
}

const paceOf = ({ likeGrafana }: PanelSettings): number => (likeGrafana ? REFRESH_LIKE_GRAFANA_MS : REFRESH_MS);

/** @throws ApiError if no query has a result, and that may pass. Otherwise a query that fails costs only itself. */
async function load(
  panel: PanelSettings,
  view: TimeView,
  asking: Asking,
  question: string,
  before?: Loaded,
): Promise<Loaded> {
  const { kind = 'chart', queries } = panel;
  const end = Math.min(view.range()[1], Math.max(view.end(), view.range()[0]));
  const grid = gridFor(panel, [view.range()[0], end], before?.step);
  const isWhole = before?.mayRecover === false && !before.results.some(({ isIncomplete }) => isIncomplete);
  if (isWhole && before.end === grid.end) return before;
  const beganMs = Date.now();
  const isLive = view.isLive();
  // The last whole step of a month may be hours ago, which is too old for the newest value.
  const first = await (isLive && isOverTime(kind) ? askLive : askAll)(queries, grid, asking);
  const answer = await askAgainIfEmpty(queries, first, asking);
  const { results, mayRecover } = answer;
  const hasFailed = results.every(({ problem }) => problem !== '');
  if (hasFailed && mayRecover) throw new ApiError('UNAVAILABLE', results[0]?.problem ?? '');
  const mayImprove = mayRecover || results.some(({ isIncomplete }) => isIncomplete);
  // A wrong query stays wrong.
  const usualMs = mayImprove ? RETRY_MS : isLive && !hasFailed ? paceOf(panel) : Infinity;
  return {
    ...answer,
    kind,
    question,
    end: grid.end,
    step: first.grid.step,
    beganMs,
    pauseMs: Math.max(usualMs, PAUSE_FACTOR * (Date.now() - beganMs)),
    streamMs: isSliding(view) ? streamPace(answer, paceOf(panel)) : null,
  };
}

/** Lets streams continue the results of a request, until the calling effect runs again. */
function continueWithStreams(
  first: Loaded,
  reading: Reading<Loaded>,
  view: TimeView,
  asking: Asking & { everyMs: number },
): void {
  let following: ReturnType<typeof follow> = null;
  const hasEmpty = first.results.some(({ series }) => series.length === 0);
  const ended = () => void reading.refresh();
  function show(next: Results): boolean {
    reading.take({ ...first, ...next, end: null, pauseMs: 0 });
    return isSliding(view) && !(hasEmpty && Date.now() - first.beganMs > RECHECK_EMPTY_MS);
  }
  const timer = setTimeout(() => {
    following = isSliding(view) ? follow(first, { ...asking, show, ended }) : null;
    if (following === null) ended();
  }, first.pauseMs);
  onCleanup(() => {
    clearTimeout(timer);
    following?.unsubscribe();
  });
}

export function createPanelData(
  spec: Accessor<PanelSettings>,
  view: TimeView,
  isWanted: Accessor<boolean> = () => true,
  limits = LARGEST_IN_EXPLORE,
): PanelData {
  const queries = createMemo(() =>
    spec()
      .queries.map((query, at) => ({ id: queryIdAt(at), ...query }))
      .filter(({ promql }) => promql.trim() !== ''),
  );
  const [turn, setTurn] = createSignal(0);
  const question = createMemo(() =>
    JSON.stringify([
      turn(),
      queries().map(({ promql, instant, stepMin, stepFactor }) => [promql, instant, stepMin, stepFactor]),
      spec().stepMin,
      spec().pointsMax,
      spec().kind,
      spec().reduce,
      spec().window,
      spec().shift,
      view.isLive() ? view.window() : view.range(),
    ]),
  );
  function asking(): Asking {
    const { kind = 'chart', likeGrafana } = spec();
    return { largest: limits[kind] ?? LARGEST[kind] ?? LARGEST_OTHERWISE, isBare: likeGrafana };
  }

  let newest: Loaded | undefined;
  const reading = createAnswer({
    input: question,
    isPaused: () => !isWanted(),
    ask: (asked: string, signal) =>
      load(
        { ...spec(), queries: queries() },
        view,
        { ...asking(), signal },
        asked,
        newest?.question === asked ? newest : undefined,
      ),
    everyMs: (last?: Loaded) =>
      last === undefined ? RETRY_MS : last.pauseMs + (last.streamMs === null ? 0 : last.streamMs + STREAM_LATE_MS),
    patienceMs: PATIENCE_MS,
    keepsPrevious: true,
    doubt: ({ results }) => results.find(({ isIncomplete }) => isIncomplete)?.warnings[0],
  });
  const loaded = createMemo(() => (newest = lastValue(reading())));
  const requested = createMemo((before?: Loaded) => (loaded()?.end === null ? before : loaded()));
  createEffect(
    on([requested, question, isWanted], ([first, asked, wanted]) => {
      if (wanted && first?.question === asked && first.streamMs !== null)
        continueWithStreams(first, reading, view, { ...asking(), everyMs: paceOf(spec()) });
    }),
  );

  const naming = createMemo(() => JSON.stringify([queries(), spec().unit]));
  const named = createMemo(() => {
    naming();
    const [given, unit] = untrack(() => [queries(), spec().unit] as const);
    const found = loaded();
    const results = found?.results.map((result, at) => ({
      ...result,
      ...(given[at]?.promql === result.promql && given[at]),
      unit: unit || result.unit,
    }));
    return found && results && { ...found, results };
  });
  const answer = createMemo(() => mapAnswer(reading(), (found): PanelResults => named() ?? found));
  return {
    answer,
    isOutdated: () => loaded()?.question !== question() && !(answer() as { reason?: string }).reason,
    reload: () => void setTurn(turn() + 1),
  };
}
