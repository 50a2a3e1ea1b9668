// A panel draws PromQL queries as a chart, a table or numbers. It is live while its `TimeView` is, and shares that view's cursor and zoom.
// Queries with different units get a chart each. Load this file on demand: it brings the parser of PromQL.
import { createMemo, createSignal, For, Index, Match, onMount, Show, Switch } from 'solid-js';
import { watchVisible } from '../charts/on-screen.ts';
import type { TimeView } from '../charts/time-view.ts';
import { count } from '../parts/format.ts';
import { ExploreLink, whenOf } from './explore-link.tsx';
import { PanelChart, type Threshold } from './panel-chart.tsx';
import { createPanelData, type PanelAnswer, type PanelData } from './panel-data.ts';
import { asWritten, KINDS, type PanelSettings, type PanelSpec } from './panel-spec.ts';
import { momentText, PanelNumbers, PanelTable } from './panel-values.tsx';
import './panel.css';
import { numberOf, type Result } from './results.ts';

export interface PanelProps extends PanelSettings {
  readonly title: string;
  /** True if the panel is one card that is as high as its parent, which must have a definite height. */
  readonly fills?: boolean;
  readonly view: TimeView;
  /** The top of the axis. By default it follows the values. */
  readonly top?: number | undefined;
  readonly threshold?: Threshold | undefined;
  readonly onAlert?: (() => void) | undefined;
  /** True if the caller shows the errors of the queries itself. */
  readonly hidesProblems?: boolean;
}

const specOf = ({ queries, kind, unit, hosts }: PanelSettings): PanelSpec => ({
  queries,
  kind: KINDS.find(([known]) => known === kind)?.[0],
  unit,
  hosts,
});

/** Sends its queries only while it is on the screen. */
export function Panel(props: PanelProps) {
  let place!: HTMLDivElement;
  const [isVisible, setVisible] = createSignal(false);
  onMount(() => watchVisible(place, setVisible));
  const data = createPanelData(() => specOf(props), props.view, isVisible);
  return (
    <div class="panel-place" data-fills={props.fills} ref={place}>
      <PanelCards {...props} data={data} />
    </div>
  );
}

/** The results of each card. Those without series join the first one. */
function cardsOf({ results, kind }: PanelAnswer, isApart: boolean): Result[][] {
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

const thousands = (amount: number) => amount.toLocaleString('en');

/** Everything that makes the picture less than the whole truth. */
function notesOf({ series, omitted, warnings, type, problem, promql }: Result, { kind }: PanelAnswer): string[] {
  const isDrawn = (kind === 'chart' || kind === 'stack') && type === 'values';
  const values = isDrawn ? series.flatMap(({ samples }) => samples.map(([, text]) => numberOf(text))) : [];
  const undrawn = values.filter((value) => !Number.isFinite(value)).length;
  const hint = /\b(?:i?rate|increase|i?delta|deriv)\s*\(/.test(promql)
    ? ' A rate needs two samples within its range.'
    : '';
  return [
    series.length === 0 && problem === '' && `No series ${isDrawn ? 'in this range' : 'at this time'}.${hint}`,
    omitted > 0 &&
      `These are the ${series.length} largest of ${thousands(series.length + omitted)} series; ${thousands(omitted)} ${omitted === 1 ? 'is' : 'are'} left out.`,
    undrawn > 0 && `${count(undrawn, 'value is', 'values are')} NaN or infinite, and not drawn.`,
    kind === 'stack' && values.some((value) => value < 0) && 'Negative values cannot be stacked.',
    type === 'samples' &&
      kind !== 'table' &&
      'These are raw samples. To draw them, remove the range in brackets, or add a function such as rate.',
    ...warnings,
  ].filter((note) => note !== false);
}

/** For a page that needs the answer itself. */
export function PanelCards(props: PanelProps & { data: PanelData; isApart?: boolean; isInExplore?: boolean }) {
  const cards = createMemo(() => {
    const answer = props.data.answer();
    return answer === null || answer.results.length === 0 ? [[]] : cardsOf(answer, props.isApart === true);
  });
  const explore = () => (props.isInExplore ? undefined : specOf(props));

  function Card(card: { results: readonly Result[] }) {
    const { answer } = props.data;
    const title = () =>
      props.title ||
      (card.results.length > 0 ? card.results : props.queries)
        .map((result) => (result.name?.includes('{{') === false ? result.name : asWritten(result)))
        .join(', ');
    const form = createMemo(() => {
      const type = card.results.find(({ series }) => series.length > 0)?.type;
      const kind = answer()?.kind;
      if (type === undefined) return 'empty';
      return type === 'samples' || kind === 'table'
        ? 'table'
        : type === 'string' || kind === 'number'
          ? 'number'
          : 'chart';
    });
    const about = (result: Result, text: string) =>
      card.results.length > 1 ? `${result.name || asWritten(result)}: ${text}` : text;
    const notes = createMemo(() => {
      const found = answer();
      return found === null
        ? []
        : card.results.flatMap((result) =>
            notesOf(result, found).map((text) => ({
              text: about(result, text),
              isWarning: result.warnings.includes(text),
            })),
          );
    });
    const problems = () =>
      props.hidesProblems
        ? []
        : card.results.flatMap((result) => (result.problem === '' ? [] : about(result, result.problem)));
    const Notes = () => (
      <div class="result-notes small">
        <For each={problems()}>
          {(text) => (
            <p class="notice" data-tone="bad" role="alert">
              {text}
            </p>
          )}
        </For>
        <Index each={notes()}>{(note) => <p class={note().isWarning ? 'notice' : 'muted'}>{note().text}</p>}</Index>
      </div>
    );
    return (
      <Show
        when={form() === 'chart' && answer()}
        fallback={
          <figure class="card chart-place result" data-form={form()}>
            <figcaption>
              <h2 title={title()}>{title()}</h2>
              <Show when={explore()}>
                {(spec) => <ExploreLink spec={spec()} when={whenOf(props.view)} about={title()} />}
              </Show>
              <Show when={form() !== 'empty' && !props.view.isLive()}>
                <span class="muted small">at {momentText(answer()?.grid.end ?? null)}</span>
              </Show>
            </figcaption>
            <Switch>
              <Match when={form() === 'table'}>
                <PanelTable results={card.results} />
              </Match>
              <Match when={form() === 'number'}>
                <PanelNumbers results={card.results} title={props.title} />
              </Match>
              <Match when={card.results.length === 0 && props.data.isOutdated()}>
                <p class="muted small">Waiting for the brokers …</p>
              </Match>
            </Switch>
            <Notes />
          </figure>
        }
      >
        {(found) => (
          <PanelChart
            title={title()}
            grid={found().grid}
            results={card.results}
            isStacked={found().kind === 'stack'}
            view={props.view}
            top={props.top}
            threshold={props.threshold}
            explore={explore()}
            onAlert={props.onAlert}
            notes={<Notes />}
          />
        )}
      </Show>
    );
  }

  return (
    <div class="results" aria-busy={props.data.isOutdated()} data-kind={props.kind ?? 'chart'}>
      <Index each={cards()}>{(results) => <Card results={results()} />}</Index>
    </div>
  );
}
