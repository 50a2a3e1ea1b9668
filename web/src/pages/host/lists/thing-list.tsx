// A list of a host's parts with their states, the broken ones first. Below each are its alerts, with their last log lines.
import { createMemo, createSignal, For, Index, Show } from 'solid-js';
import { link } from '../../../frame/address.ts';
import { activeAlerts } from '../../../store/alerts.ts';
import { alertAddress } from '../../alerts/alert-address.ts';
import { LogLines } from '../../alerts/log-lines.tsx';
import type { ShownHost } from '../shown-host.ts';
import { hasContent, tabPath } from '../tabs.ts';
import { brokenFirst, isBroken, type Thing } from './things.ts';

/** Broken ones are always shown. */
const SHOWN_AT_FIRST = 15;

/** A row for each alert of the host that has these labels. */
export function AlertRows(props: { hostId: string; labels: Thing['labels']; columns: number }) {
  const alerts = () =>
    activeAlerts().filter(
      ({ host, state, labels }) =>
        host === props.hostId &&
        (state === 'firing' || state === 'silenced') &&
        props.labels !== undefined &&
        Object.entries(props.labels).every(([name, value]) => labels[name] === value),
    );
  return (
    <For each={alerts()}>
      {(alert) => (
        <tr class="thing-alert">
          <td colSpan={props.columns}>
            <a class="small" href={link(alertAddress(alert))}>
              {alert.text}
            </a>
            <LogLines alert={alert} />
          </td>
        </tr>
      )}
    </For>
  );
}

export const LogsLink = (props: { host: ShownHost; of: 'unit' | 'container'; name: string }) => (
  <Show when={hasContent(props.host, 'logs')}>
    <a href={link(tabPath(props.host.id, 'logs', { [props.of]: props.name }))} aria-label={`Logs of ${props.name}`}>
      Logs
    </a>
  </Show>
);

function Row(props: { host: ShownHost; thing: Thing; columns: readonly string[] }) {
  return (
    <>
      <tr>
        <th scope="row">
          <Show when={props.thing.path} fallback={props.thing.name}>
            {(path) => (
              <a href={link(path())} aria-current={props.thing.isChosen || undefined}>
                {props.thing.name}
              </a>
            )}
          </Show>
          <small class="muted">{props.thing.detail}</small>
        </th>
        <td>
          <span class="pill" data-tone={props.thing.tone}>
            {props.thing.state}
          </span>
        </td>
        <Index each={props.columns}>
          {(_, at) => <td class="number wide-only">{props.thing.figures?.[at] ?? '–'}</td>}
        </Index>
        <td class="number">
          <Show when={props.thing.unit}>{(unit) => <LogsLink host={props.host} of="unit" name={unit()} />}</Show>
        </td>
      </tr>
      <AlertRows hostId={props.host.id} labels={props.thing.labels} columns={props.columns.length + 3} />
    </>
  );
}

export function ThingList(props: {
  host: ShownHost;
  title: string;
  about?: string;
  /** The heading of the names. */
  head: string;
  columns?: readonly string[];
  things: readonly Thing[];
  /** Without this text, an empty list is left out. */
  nothing?: string | undefined;
}) {
  const [showsAll, setShowsAll] = createSignal(false);
  const all = createMemo(() => brokenFirst(props.things));
  const atFirst = () => Math.max(SHOWN_AT_FIRST, all().filter(isBroken).length);
  return (
    <Show when={all().length > 0 || props.nothing}>
      <section class="card panel things" aria-label={props.title} data-answer={props.host.states.answer().state}>
        <header>
          <h2>{props.title}</h2>
          <span class="muted small">{props.about}</span>
        </header>
        <Show when={all().length > 0} fallback={<p class="muted">{props.nothing}</p>}>
          <table>
            <thead>
              <tr>
                <th>{props.head}</th>
                <th>State</th>
                <Index each={props.columns}>{(column) => <th class="number wide-only">{column()}</th>}</Index>
                <td />
              </tr>
            </thead>
            <tbody>
              <Index each={showsAll() ? all() : all().slice(0, atFirst())}>
                {(thing) => <Row host={props.host} thing={thing()} columns={props.columns ?? []} />}
              </Index>
            </tbody>
          </table>
        </Show>
        <Show when={all().length > atFirst()}>
          <button type="button" class="plain small" aria-expanded={showsAll()} onClick={() => setShowsAll(!showsAll())}>
            {showsAll() ? 'Show fewer' : `Show all ${all().length}`}
          </button>
        </Show>
      </section>
    </Show>
  );
}
