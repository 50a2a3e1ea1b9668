// The containers of a host by project, with their states and the resources that they use.
import { createMemo, createSignal, For, Show } from 'solid-js';
import { Sparkline } from '../../charts/sparkline.tsx';
import type { TimeView } from '../../charts/time-view.ts';
import { ExploreLink, whenOf } from '../../panels/explore-link.tsx';
import { bytes, count, percent } from '../../parts/format.ts';
import type { Table } from '../../store/host-rows.ts';
import { newest } from '../../store/points.ts';
import { type Container, containersIn, CORES } from './container-list.ts';
import type { WriteQuery } from './host-queries.ts';

const SHOWN_AT_FIRST = 8;
const RUNS = /^(?:|running|starting|healthy|unhealthy)$/;

function Row(props: {
  container: Container | undefined;
  hasStates: boolean;
  highest: number;
  table: Table;
  view: TimeView;
}) {
  const cpu = () => props.container?.cpu ?? [];
  return (
    <tr>
      <td class="name" title={props.container?.name}>
        {props.container?.name}
      </td>
      <Show when={props.hasStates}>
        <td>
          <Show when={props.container?.state}>
            <span class="pill" data-tone={props.container?.tone}>
              {props.container?.state}
            </span>
          </Show>
        </td>
        <td class="number optional">{props.container?.restarts}</td>
        <td class="name muted optional" title={props.container?.image}>
          {props.container?.image}
        </td>
      </Show>
      <td class="number">{percent(newest(cpu()))}</td>
      <td class="bar-cell">
        <Show when={cpu().length > 0}>
          <Sparkline
            data={() => ({ times: props.table.times, values: cpu(), end: props.view.range()[1] })}
            seconds={props.view.range()[1] - props.view.range()[0]}
            top={props.highest}
            label={`CPU of ${props.container?.name}`}
          />
        </Show>
      </td>
      <td class="number memory">{bytes(props.container?.memory)}</td>
    </tr>
  );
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
  const hasStates = createMemo(() => containers().some(({ state }) => state !== ''));
  const running = () => containers().filter(({ state }) => RUNS.test(state));
  /** Those of no project come first, because they have no heading. */
  const projects = createMemo(() => [...new Set(shown().map(({ project }) => project))].sort());
  const namesIn = (wanted: string) => shown().flatMap(({ name, project }) => (project === wanted ? name : []));
  function shares(): string {
    const cpus = props.write('avg', 'container.cpu.usage');
    return props.table.columns.has(CORES) ? `${cpus} / scalar(${props.write('avg', CORES)})` : cpus;
  }
  return (
    <Show when={containers().length > 0}>
      <section class="card panel containers" classList={{ 'with-states': hasStates() }}>
        <header>
          <h2>Containers</h2>
          <span class="muted small">
            {running().length}
            {running().length < containers().length && ` of ${containers().length}`} running
          </span>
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
              <Show when={hasStates()}>
                <th>State</th>
                <th class="number optional">Restarts</th>
                <th class="optional">Image</th>
              </Show>
              <th class="number" title={props.table.columns.has(CORES) ? 'Of the whole host' : 'Of one core'}>
                CPU
              </th>
              <td class="bar-cell" />
              <th class="number memory">Memory</th>
            </tr>
          </thead>
          <For each={projects()}>
            {(project) => (
              <tbody>
                <Show when={project !== ''}>
                  <tr>
                    <th class="project" scope="rowgroup" colSpan={7}>
                      {project}
                    </th>
                  </tr>
                </Show>
                <For each={namesIn(project)}>
                  {(name) => (
                    <Row {...props} container={containerNamed(name)} hasStates={hasStates()} highest={highest()} />
                  )}
                </For>
              </tbody>
            )}
          </For>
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
