// A metric that is a state, as a band for each series; or one that holds facts or a time, as a list.
import { createMemo, createSignal, For, Index, onCleanup, onMount, Show } from 'solid-js';
import { AXIS_WIDTH, ChartFrame } from '../../charts/chart-frame.tsx';
import { timeMarks } from '../../charts/time-axis.ts';
import { ExploreLink, whenOf } from '../../panels/explore-link.tsx';
import { inOrder } from '../../parts/format.ts';
import { byDifferingLabels } from './metric-lines.ts';
import { type Spell, spellsOf, type StateKind, TIMES } from './state-metrics.ts';
import type { Drawn } from './stepped-chart.tsx';

const ROWS_MAX = 8;

const titleOf = (title: string, all: number): string => (all > ROWS_MAX ? `${title} · ${ROWS_MAX} of ${all}` : title);

export function StateBands(props: Drawn & { kind: StateKind }) {
  let axis!: HTMLDivElement;
  const [width, setWidth] = createSignal(0);
  onMount(() => {
    const resized = new ResizeObserver(() => setWidth(axis.clientWidth));
    resized.observe(axis);
    onCleanup(() => resized.disconnect());
  });
  const rows = createMemo(() => {
    const nameOf = byDifferingLabels(props.columns);
    const notable = props.kind.fn === 'min' ? 0 : 1;
    return props.columns
      .map(({ series, values }) => ({
        name: props.columns.length > 1 ? nameOf(series) : '',
        spells: spellsOf(props.times, values, props.end, props.step),
        rank: values.includes(notable) ? 0 : 1,
      }))
      .sort((a, b) => a.rank - b.rank || inOrder(a.name, b.name));
  });
  function share(time: number): number {
    const [from, to] = props.view.range();
    return 100 * Math.min(1, Math.max(0, (time - from) / (to - from)));
  }
  function wordOf(spells: readonly Spell[]): string {
    const time = props.view.cursor() ?? Math.min(props.end, props.view.range()[1]);
    return props.kind.words[spells.findLast(({ from, to }) => from <= time && time <= to)?.value ?? -1] ?? '–';
  }
  return (
    <ChartFrame
      title={titleOf(props.title, rows().length)}
      view={props.view}
      explore={props.explore}
      onAlert={props.onAlert}
      legend={null}
    >
      <div class="state-bands" style={{ 'grid-template-columns': `${AXIS_WIDTH}px minmax(0, 1fr)` }}>
        <Index each={rows().slice(0, ROWS_MAX)}>
          {(row) => (
            <>
              <span class="muted small">{row().name}</span>
              <b>{wordOf(row().spells)}</b>
              <div class="band">
                <Index each={row().spells.filter(({ from, to }) => share(to) > share(from))}>
                  {(spell) => (
                    <i
                      data-shade={props.kind.tones[spell().value]}
                      style={{ left: `${share(spell().from)}%`, right: `${100 - share(spell().to)}%` }}
                    />
                  )}
                </Index>
              </div>
            </>
          )}
        </Index>
        <div class="axis" ref={axis} aria-hidden="true">
          <Index each={timeMarks(...props.view.range(), width())}>
            {(mark) => <span style={{ left: `${share(mark().time)}%` }}>{mark().text}</span>}
          </Index>
        </div>
      </div>
    </ChartFrame>
  );
}

const timeText = (seconds = 0): string =>
  seconds === 0 ? 'never' : new Date(seconds * 1000).toLocaleString([], { dateStyle: 'medium', timeStyle: 'medium' });

/** Lists the current series first, so that after an upgrade the old version comes second. */
export function FactList(props: Drawn & { kind: StateKind }) {
  const facts = createMemo(() => {
    const all = props.columns.map(({ series, values }) => ({
      labels: Object.entries(series.labels).filter(([name]) => name !== 'job'),
      time: props.kind === TIMES ? timeText(values.findLast((value) => !Number.isNaN(value))) : '',
      isOver: (spellsOf(props.times, values, props.end, props.step).at(-1)?.to ?? 0) < props.end,
    }));
    return all.sort((a, b) => Number(a.isOver) - Number(b.isOver));
  });
  return (
    <figure class="card chart fact-list">
      <figcaption>
        <h2>{titleOf(props.title, facts().length)}</h2>
        <ExploreLink spec={{ ...props.explore, kind: 'table' }} when={whenOf(props.view)} about={props.title} />
      </figcaption>
      <ul>
        <Index each={facts().slice(0, ROWS_MAX)}>
          {(fact) => (
            <li>
              {fact().time}
              <For each={fact().labels} fallback={fact().time === '' && <span class="muted">It has no labels.</span>}>
                {([name, value]) => (
                  <span>
                    <span class="muted">{name}</span> {value}{' '}
                  </span>
                )}
              </For>
              <Show when={fact().isOver}>
                <span class="pill">no longer reported</span>
              </Show>
            </li>
          )}
        </Index>
      </ul>
    </figure>
  );
}
