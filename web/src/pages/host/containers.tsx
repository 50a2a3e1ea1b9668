// The resources that each container uses, the busiest first.
import { createMemo, createSignal, For, Show } from 'solid-js';
import { Sparkline } from '../../charts/sparkline.tsx';
import type { TimeView } from '../../charts/time-view.ts';
import { ExploreLink, whenOf } from '../../panels/explore-link.tsx';
import { bytes, count, percent } from '../../parts/format.ts';
import type { Column, Table } from '../../store/host-rows.ts';
import { columnsOf, newest } from '../../store/points.ts';
import type { WriteQuery } from './host-queries.ts';

const SHOWN_AT_FIRST = 8;
/** A host of the Collector may not report it. Then 100 % is one core. */
const CORES = 'system.cpu.logical.count';

interface Container {
  readonly name: string;
  /** The share of the whole host, 0 to 1. */
  readonly cpu: readonly number[];
  readonly memory: number | null;
}

const nameOf = ({ series }: Column) => series.labels['container.name'] ?? '?';
const mean = (values: readonly number[]) => {
  const present = values.filter((value) => !Number.isNaN(value));
  return present.reduce((sum, value) => sum + value, 0) / Math.max(1, present.length);
};

/** The containers that run at the end of the visible range, ordered by their use in it. */
function containersIn(table: Table): Container[] {
  const cores = newest(table.columns.get(CORES)?.values ?? []) ?? 1;
  const memory = new Map(columnsOf(table, 'container.memory.usage').map((column) => [nameOf(column), column.values]));
  return columnsOf(table, 'container.cpu.usage')
    .filter(({ values }) => newest(values.slice(-3)) !== null)
    .map((column) => ({
      name: nameOf(column),
      cpu: column.values.map((cpus) => cpus / cores),
      memory: newest(memory.get(nameOf(column)) ?? []),
    }))
    .sort((a, b) => mean(b.cpu) - mean(a.cpu));
}

export function Containers(props: { table: Table; view: TimeView; write: WriteQuery }) {
  const [showsAll, setShowsAll] = createSignal(false);
  const containers = createMemo(() => containersIn(props.table));
  const shown = createMemo(() => (showsAll() ? containers() : containers().slice(0, SHOWN_AT_FIRST)));
  /** One scale for all, so that they can be compared. */
  const highest = createMemo(() => {
    const values = containers().flatMap(({ cpu }) => cpu.filter((value) => !Number.isNaN(value)));
    return values.reduce((most, value) => Math.max(most, value), 0.01);
  });
  const containerNamed = (name: string) => containers().find((container) => container.name === name);
  function shares(): string {
    const cpus = props.write('avg', 'container.cpu.usage');
    return props.table.columns.has(CORES) ? `${cpus} / scalar(${props.write('avg', CORES)})` : cpus;
  }
  return (
    <Show when={containers().length > 0}>
      <section class="card panel">
        <header>
          <h2>Containers</h2>
          <span class="muted small">{containers().length} running</span>
          <ExploreLink
            spec={{ queries: [{ promql: shares(), name: '{{container_name}}' }], unit: '1' }}
            when={whenOf(props.view)}
            about="Containers"
          />
        </header>
        <table>
          <thead>
            <tr>
              <th>Name</th>
              <th class="number" title={props.table.columns.has(CORES) ? 'Of the whole host' : 'Of one core'}>
                CPU
              </th>
              <td />
              <th class="number">Memory</th>
            </tr>
          </thead>
          <tbody>
            <For each={shown().map(({ name }) => name)}>
              {(name) => (
                <tr>
                  <td class="name" title={name}>
                    {name}
                  </td>
                  <td class="number">{percent(newest(containerNamed(name)?.cpu ?? []))}</td>
                  <td class="bar-cell">
                    <Sparkline
                      data={() => ({
                        times: props.table.times,
                        values: containerNamed(name)?.cpu ?? [],
                        end: props.view.range()[1],
                      })}
                      seconds={props.view.range()[1] - props.view.range()[0]}
                      top={highest()}
                      label={`CPU of ${name}`}
                    />
                  </td>
                  <td class="number">{bytes(containerNamed(name)?.memory)}</td>
                </tr>
              )}
            </For>
          </tbody>
        </table>
        <Show when={containers().length > SHOWN_AT_FIRST && !showsAll()}>
          <button type="button" class="plain small" onClick={() => setShowsAll(true)}>
            Show {count(containers().length - SHOWN_AT_FIRST, 'more container')}
          </button>
        </Show>
      </section>
    </Show>
  );
}
