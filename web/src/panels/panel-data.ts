// Keeps the answer of a panel up to date: with its queries, with the range, and with the time while the range is live.
import { type Accessor, createEffect, createMemo, createSignal, onCleanup, untrack } from 'solid-js';
import type { TimeView } from '../charts/time-view.ts';
import { type Answer, askAll, askLive, gridOf } from './ask.ts';
import type { PanelKind, PanelSpec } from './panel-spec.ts';

/** The number of series that each query gets. A chart has six colours and three patterns. */
const LARGEST: Readonly<Record<PanelKind, number>> = { chart: 18, stack: 18, table: 200, number: 12 };
const REFRESH_MS = 2_000;
const RETRY_MS = 5_000;
/** The pause after a query is at least this many times its duration, so that open pages cannot keep the brokers busy. */
const PAUSE_FACTOR = 4;

export interface PanelAnswer extends Answer {
  readonly kind: PanelKind;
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
}

const isDrawn = (kind: PanelKind) => kind === 'chart' || kind === 'stack';

export function createPanelData(
  spec: Accessor<PanelSpec>,
  view: TimeView,
  isWanted: Accessor<boolean> = () => true,
): PanelData {
  const [loaded, setLoaded] = createSignal<Loaded | null>(null);
  const queries = createMemo(() => spec().queries.filter(({ promql }) => promql.trim() !== ''));
  const [turn, setTurn] = createSignal(0);
  const question = createMemo(() =>
    JSON.stringify([
      turn(),
      queries().map(({ promql }) => promql),
      spec().kind,
      view.isLive() ? view.window() : view.range(),
    ]),
  );

  createEffect(() => {
    const asked = question();
    if (!isWanted()) return;
    let timer: ReturnType<typeof setTimeout> | undefined;
    let isOver = false;
    onCleanup(() => {
      isOver = true;
      clearTimeout(timer);
    });
    async function load(): Promise<void> {
      const { kind = 'chart' } = spec();
      const before = loaded()?.question === asked ? loaded() : null;
      const end = Math.min(view.range()[1], Math.max(view.end(), view.range()[0]));
      const grid = isDrawn(kind) ? gridOf([view.range()[0], end], before?.grid.step) : { start: end, end, step: 0 };
      const beganMs = Date.now();
      if (before === null || before.mayRecover || (before.end !== grid.end && !document.hidden)) {
        const texts = queries().map(({ promql }) => promql);
        const answer = await (view.isLive() ? askLive : askAll)(texts, grid, LARGEST[kind]);
        if (isOver) return;
        setLoaded({ ...answer, kind, question: asked, end: grid.end });
      }
      const { mayRecover = false, results = [] } = loaded() ?? {};
      // A wrong query stays wrong.
      if (!mayRecover && (!view.isLive() || results.every(({ problem }) => problem !== ''))) return;
      const pauseMs = Math.max(mayRecover ? RETRY_MS : REFRESH_MS, PAUSE_FACTOR * (Date.now() - beganMs));
      timer = setTimeout(() => void load(), pauseMs);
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
