// A metric that is a state, as a band for each series; or one that holds facts or a time, as a list.
import { createMemo, For, Index, Show } from 'solid-js';
import { StateBands } from '../../charts/state-bands.tsx';
import { ExploreLink, whenOf } from '../../panels/explore-link.tsx';
import { inOrder } from '../../parts/format.ts';
import { byDifferingLabels } from './metric-lines.ts';
import { periodsOf, type StateKind, TIMES } from './state-metrics.ts';
import type { Drawn } from './stepped-chart.tsx';

const ROWS_MAX = 8;

const titleOf = (title: string, all: number): string => (all > ROWS_MAX ? `${title} · ${ROWS_MAX} of ${all}` : title);

export function FlagBands(props: Drawn & { kind: StateKind }) {
  const bands = createMemo(() => {
    const nameOf = byDifferingLabels(props.columns);
    const notable = props.kind.fn === 'min' ? 0 : 1;
    return props.columns
      .map(({ series, values }) => ({
        name: props.columns.length > 1 ? nameOf(series) : '',
        periods: periodsOf(props.kind, props, values),
        rank: values.includes(notable) ? 0 : 1,
      }))
      .sort((a, b) => a.rank - b.rank || inOrder(a.name, b.name));
  });
  return <StateBands {...props} title={titleOf(props.title, bands().length)} bands={bands().slice(0, ROWS_MAX)} />;
}

const timeText = (seconds = 0): string =>
  seconds === 0 ? 'never' : new Date(seconds * 1000).toLocaleString([], { dateStyle: 'medium', timeStyle: 'medium' });

/** Lists the current series first, so that after an upgrade the old version comes second. */
export function FactList(props: Drawn & { kind: StateKind }) {
  const facts = createMemo(() => {
    const all = props.columns.map(({ series, values }) => ({
      labels: Object.entries(series.labels).filter(([name]) => name !== 'job'),
      time: props.kind === TIMES ? timeText(values.findLast((value) => !Number.isNaN(value))) : '',
      isOver: !periodsOf(props.kind, props, values).at(-1)?.state,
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
