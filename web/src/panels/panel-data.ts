// Keeps the answer of a panel up to date: with its queries, with the range, and with the time while the range is live.
import { type Accessor, createEffect, createMemo, createSignal, onCleanup, untrack } from 'solid-js';
import { isOverTime, queryIdAt } from '../../../src/core/features/saved-dashboards/model.ts';
import type { TimeView } from '../charts/time-view.ts';
import { client } from '../parts/api.ts';
import { type Answer, askAgainIfEmpty, askAll, askLive } from './ask.ts';
import { follow } from './follow.ts';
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

export interface PanelAnswer extends Answer {
  readonly kind: Kind;
}

export interface PanelData {
  /** Null until the first one has arrived. After a change, the old one stays until the new one is there. */
  readonly answer: Accessor<PanelAnswer | null>;
  /** True from a change until its answer. */
  readonly isOutdated: Accessor<boolean>;
  readonly reload: () => void;
}

interface Loaded extends PanelAnswer {
  readonly question: string;
  /** The end of the range that was asked for. The last step may be earlier. */
  readonly end: number;
  /** The step that the brokers could answer. That of a slow scrape may be longer, and must not become the usual one. */
  readonly step: number;
}

export function createPanelData(
  spec: Accessor<PanelSettings>,
  view: TimeView,
  isWanted: Accessor<boolean> = () => true,
  limits = LARGEST_IN_EXPLORE,
): PanelData {
  const [loaded, setLoaded] = createSignal<Loaded | null>(null);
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

  createEffect(() => {
    const asked = question();
    if (!isWanted()) return;
    let timer: ReturnType<typeof setTimeout> | undefined;
    let isOver = false;
    let following: ReturnType<typeof follow> = null;
    onCleanup(() => {
      isOver = true;
      clearTimeout(timer);
      following?.unsubscribe();
    });
    async function load(): Promise<void> {
      const { kind = 'chart', likeGrafana } = spec();
      const asking = { largest: limits[kind] ?? LARGEST[kind] ?? LARGEST_OTHERWISE, isBare: likeGrafana };
      const before = loaded()?.question === asked ? loaded() : null;
      const end = Math.min(view.range()[1], Math.max(view.end(), view.range()[0]));
      const grid = gridFor(spec(), [view.range()[0], end], before?.step);
      const beganMs = Date.now();
      if (before === null || before.mayRecover || (before.end !== grid.end && !document.hidden)) {
        // The last whole step of a month may be hours ago, which is too old for the newest value.
        const ask = view.isLive() && isOverTime(kind) ? askLive : askAll;
        const sent = queries();
        const first = await ask(sent, grid, asking);
        if (isOver) return;
        const answer = await askAgainIfEmpty(sent, first, asking);
        if (isOver) return;
        setLoaded({ ...answer, kind, question: asked, end: grid.end, step: first.grid.step });
      }
      const { mayRecover = false, results = [] } = loaded() ?? {};
      // A wrong query stays wrong.
      if (!mayRecover && (!view.isLive() || results.every(({ problem }) => problem !== ''))) return;
      const usualMs = likeGrafana ? REFRESH_LIKE_GRAFANA_MS : REFRESH_MS;
      const pauseMs = Math.max(mayRecover ? RETRY_MS : usualMs, PAUSE_FACTOR * (Date.now() - beganMs));
      timer = setTimeout(() => {
        const first = loaded();
        const ended = () => void load();
        if (first === null || !isSliding(view)) return ended();
        const hasEmpty = results.some(({ series }) => series.length === 0);
        const show = (next: Answer): boolean => {
          // No range ends at 0, so the next `load` asks.
          setLoaded({ ...first, ...next, end: 0 });
          return isSliding(view) && !(hasEmpty && Date.now() - beganMs > RECHECK_EMPTY_MS);
        };
        following = follow(first, { ...asking, everyMs: usualMs, show, ended });
        if (following === null) ended();
      }, pauseMs);
    }
    void untrack(load);
  });

  const naming = createMemo(() => JSON.stringify([queries(), spec().unit]));
  const answer = createMemo((): PanelAnswer | null => {
    const found = loaded();
    naming();
    const [given, unit] = untrack(() => [queries(), spec().unit] as const);
    if (found === null) return null;
    const results = found.results.map((result, at) => ({
      ...result,
      ...(given[at]?.promql === result.promql && given[at]),
      unit: unit || result.unit,
    }));
    return { ...found, results };
  });
  return { answer, isOutdated: () => loaded()?.question !== question(), reload: () => void setTurn(turn() + 1) };
}
