// The containers of a host by project, with their states and the resources that they use.
import { createMemo, createSignal, For, Show } from 'solid-js';
import { Sparkline } from '../../charts/sparkline.tsx';
import { ExploreLink, whenOf } from '../../panels/explore-link.tsx';
import { bytes, count, percent } from '../../parts/format.ts';
import { newest } from '../../store/points.ts';
import { type Container, CORES } from './container-list.ts';
import { AlertRows, LogsLink } from './lists/thing-list.tsx';
import { isBroken } from './lists/things.ts';
import type { ShownHost } from './shown-host.ts';

const SHOWN_AT_FIRST = 30;
const RUNS = /^(?:|running|starting|healthy|unhealthy)$/;

function Row(props: { container: Container | undefined; hasStates: boolean; highest: number; host: ShownHost }) {
  const { table, view } = props.host;
  const name = () => props.container?.name ?? '';
  const cpu = () => props.container?.cpu ?? [];
  return (
    <>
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
              data={() => ({ times: table().times, values: cpu(), end: view.range()[1] })}
              seconds={view.range()[1] - view.range()[0]}
              top={props.highest}
              label={`CPU of ${props.container?.name}`}
            />
          </Show>
        </td>
        <td class="number memory">{bytes(props.container?.memory)}</td>
        <td class="number">
          <LogsLink host={props.host} of="container" name={name()} />
        </td>
      </tr>
      <AlertRows hostId={props.host.id} labels={{ 'container.name': name() }} columns={8} />
    </>
  );
}

export function Containers(props: { host: ShownHost }) {
  const { containers, table, view, write } = props.host;
  const [showsAll, setShowsAll] = createSignal(false);
  const shown = createMemo(() => (showsAll() ? containers() : containers().slice(0, SHOWN_AT_FIRST)));
  /** One scale for all, so that they can be compared. */
  const highest = createMemo(() => {
    const values = containers().flatMap(({ cpu }) => cpu.filter((value) => !Number.isNaN(value)));
    return values.reduce((most, value) => Math.max(most, value), 0.01);
  });
  const containerNamed = (name: string) => containers().find((container) => container.name === name);
  const hasStates = createMemo(() => containers().some(({ state }) => state !== ''));
  const running = () => containers().filter(({ state }) => RUNS.test(state));
  /** Those with a broken container come first. */
  const projects = createMemo(() => {
    const namesOf = (some: readonly Container[]) => some.map(({ project }) => project).sort();
    return [...new Set([...namesOf(shown().filter(isBroken)), ...namesOf(shown())])];
  });
  const namesIn = (wanted: string) => shown().flatMap(({ name, project }) => (project === wanted ? name : []));
  function shares(): string {
    const cpus = write()('avg', 'container.cpu.usage');
    return table().columns.has(CORES) ? `${cpus} / scalar(${write()('avg', CORES)})` : cpus;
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
            when={whenOf(view)}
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
              <th class="number" title={table().columns.has(CORES) ? 'Of the whole host' : 'Of one core'}>
                CPU
              </th>
              <td class="bar-cell" />
              <th class="number memory">Memory</th>
              <td />
            </tr>
          </thead>
          <For each={projects()}>
            {(project) => (
              <tbody>
                <Show when={project !== '' || projects().length > 1}>
                  <tr>
                    <th class="project" scope="rowgroup" colSpan={8}>
                      {project || 'No project'}
                    </th>
                  </tr>
                </Show>
                <For each={namesIn(project)}>
                  {(name) => (
                    <Row
                      host={props.host}
                      container={containerNamed(name)}
                      hasStates={hasStates()}
                      highest={highest()}
                    />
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
