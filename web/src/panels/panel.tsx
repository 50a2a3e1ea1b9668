// A panel draws PromQL queries, or a text. It is live while its `TimeView` is, and shares that view's cursor and zoom. Unless it fills a place
// of its own, queries with different units get a chart each. Load this file on demand: it brings the parser of PromQL.
import { type Accessor, createMemo, createSignal, Index, mergeProps, onMount } from 'solid-js';
import { lastValue } from '../answers/answer.ts';
import { watchVisible } from '../charts/on-screen.ts';
import type { Range, TimeView } from '../charts/time-view.ts';
import { ownView, rangeText } from './own-range.ts';
import { Card, type PanelProps } from './panel-card.tsx';
import './panel.css';
import { createPanelData, type PanelResults, type PanelData } from './panel-data.ts';
import type { Result } from './results.ts';

/** A live chart is drawn again when it has moved by this share of its width, which is a pixel or two. */
const MOVE_MIN = 1 / 400;

/** A view that stands still while nobody can see it move, so that a long dashboard costs only what its visible panels cost. */
function calmView(view: TimeView, isVisible: Accessor<boolean>, newest: Accessor<number>): TimeView {
  const range = createMemo((before: Range): Range => {
    if (!isVisible()) return before;
    const [from, to] = view.range();
    const isClose = Math.max(Math.abs(from - before[0]), Math.abs(to - before[1])) < MOVE_MIN * (to - from);
    return view.isLive() && isClose && newest() <= before[1] ? before : view.range();
  }, view.range());
  return { ...view, range, cursor: createMemo(() => (isVisible() ? view.cursor() : null)) };
}

/** Sends its queries only while it is on the screen. */
export function Panel(props: PanelProps) {
  let place!: HTMLDivElement;
  const [isVisible, setVisible] = createSignal(false);
  onMount(() => watchVisible(place, setVisible));
  const asks = () => props.kind !== 'text' && !props.undrawn;
  const isWanted = createMemo(() => isVisible() && asks());
  const own = ownView(props, props.view);
  const data = createPanelData(() => props, own, isWanted, {});
  const ownRange = createMemo(() => rangeText(props, props.view));
  const view = calmView(own, isVisible, () => lastValue(data.answer())?.grid.end ?? 0);
  return (
    <div class="panel-place" data-fills={props.fills} ref={place}>
      <PanelCards {...mergeProps(props, { view, data, ownRange })} />
    </div>
  );
}

/** The results of each card. Those without series join the first one. */
function cardsOf({ results, kind }: PanelResults, isApart: boolean): Result[][] {
  const keyOf = ({ type, unit }: Result, at: number) =>
    isApart ? `${at}` : type !== 'values' ? type : kind === 'chart' || kind === 'stack' ? `in ${unit}` : '';
  const first = results.findIndex(({ series }) => series.length > 0);
  const cards = new Map<string, Result[]>();
  results.forEach((result, at) => {
    const key = result.series.length > 0 || isApart ? keyOf(result, at) : keyOf(results[first] ?? result, first);
    const card = first < 0 && !isApart ? '' : key;
    cards.set(card, [...(cards.get(card) ?? []), result]);
  });
  return [...cards.values()];
}

/** For a page that needs the answer itself. */
export function PanelCards(props: PanelProps & { data: PanelData; isApart?: boolean }) {
  const last = createMemo(() => lastValue(props.data.answer()));
  const asks = () => props.kind !== 'text' && !props.undrawn;
  const cards = createMemo(() => {
    const answer = last();
    if (answer === undefined || answer.results.length === 0) return [[]];
    const isOne = props.fills || props.likeGrafana || props.transformations !== undefined;
    return isOne ? [answer.results] : cardsOf(answer, props.isApart === true);
  });
  return (
    <div
      class="results"
      aria-busy={asks() && props.data.isOutdated()}
      data-answer={asks() ? props.data.answer().state : undefined}
      data-kind={props.kind ?? 'chart'}
    >
      <Index each={cards()}>
        {(results) => <Card panel={props} results={results()} answer={props.data.answer()} />}
      </Index>
    </div>
  );
}
