import { createMemo, createSignal, For, onCleanup, onMount, Show } from 'solid-js';
import { lastValue } from '../../answers/answer.ts';
import { noteOf } from '../../answers/answered.tsx';
import { Sparkline } from '../../charts/sparkline.tsx';
import { link } from '../../frame/address.ts';
import { bytesPerSecond, percent, plainNumber } from '../../parts/format.ts';
import { StateMark } from '../../parts/host-state.tsx';
import { type Host, hostName } from '../../store/host.ts';
import { type SortKey, sortHosts } from './choose-hosts.ts';
import { hostPathUntilMoment } from '../../store/moment.ts';
import type { FleetView, Order } from './fleet-view.tsx';
import { SelectHost } from './selection.tsx';

export const COLUMNS: readonly { key: SortKey; label: string; span?: number }[] = [
  { key: 'name', label: 'Host' },
  { key: 'cpu', label: 'CPU', span: 2 },
  { key: 'memory', label: 'Memory', span: 2 },
  { key: 'disk', label: 'Disk' },
  { key: 'in', label: 'In' },
  { key: 'out', label: 'Out' },
  { key: 'load', label: 'Load' },
];
const SORTED_BY: Readonly<Record<SortKey, string>> = {
  name: 'name',
  cpu: 'the mean CPU of the last minute',
  memory: 'the mean memory of the last minute',
  disk: 'the fullest disk',
  in: 'the mean incoming traffic of the last two minutes',
  out: 'the mean outgoing traffic of the last two minutes',
  load: 'the mean load of the last minute',
};
/** The widths of the columns, in percent. CPU and memory have two each. The last one is for notes. */
const WIDTHS = [16, 5, 12, 6, 12, 11, 8, 8, 6, 16];
/** Rows are added while the user scrolls, because thousands at once would take seconds. */
const ROWS_AT_ONCE = 250;
const SPARK_SECONDS = 120;
const DISK_NEARLY_FULL = 0.85;

export function HostTable(props: {
  fleet: FleetView;
  hosts: readonly Host[];
  sort: SortKey;
  isReversed: boolean;
  onSort: (key: SortKey) => void;
}) {
  const [shown, setShown] = createSignal(ROWS_AT_ONCE);
  const sorted = useStableOrder(props);
  const isAscending = () => (props.sort === 'name') !== props.isReversed;
  const caption = () => {
    if (props.sort === 'name' || props.sort === 'disk') return SORTED_BY[props.sort];
    return props.fleet.isLive
      ? `${SORTED_BY[props.sort]}. The rows show the newest values`
      : 'the values at that moment';
  };
  return (
    <div class="card fleet">
      <table>
        <caption class="muted small">{sorted.note() || `Sorted by ${caption()}.`}</caption>
        {/* Fixed widths, so that columns do not move when values change. */}
        <colgroup>
          <For each={WIDTHS}>{(width) => <col style={{ width: `${width}%` }} />}</For>
        </colgroup>
        <thead>
          <tr>
            <For each={COLUMNS}>
              {({ key, label, span }) => (
                <th
                  colspan={span}
                  class={span === undefined && key !== 'name' ? 'number' : undefined}
                  aria-sort={props.sort === key ? (isAscending() ? 'ascending' : 'descending') : undefined}
                >
                  <button type="button" onClick={() => props.onSort(key)}>
                    {label}
                    <Show when={props.sort === key}>{isAscending() ? ' ↑' : ' ↓'}</Show>
                  </button>
                </th>
              )}
            </For>
            <th class="number">Note</th>
          </tr>
        </thead>
        <tbody onPointerEnter={() => sorted.hold(true)} onPointerLeave={() => sorted.hold(false)}>
          <For each={sorted.hosts().slice(0, shown())}>{(host) => <Row fleet={props.fleet} host={host} />}</For>
        </tbody>
      </table>
      <Show when={shown() < sorted.hosts().length}>
        <More onSeen={() => setShown((count) => count + ROWS_AT_ONCE)} />
      </Show>
    </div>
  );
}

/** New values do not change the order while the pointer is on the rows. New hosts change it at once. */
function useStableOrder(props: { fleet: FleetView; hosts: readonly Host[]; sort: SortKey; isReversed: boolean }) {
  const answer = props.fleet.useOrder(() => (props.sort === 'name' ? null : props.sort));
  const [isHeld, hold] = createSignal(false);
  const order = createMemo((before: Order | undefined) => {
    const newest = lastValue(answer());
    return isHeld() && newest?.key === before?.key ? before : newest;
  });
  // Rows in another order would load the figures of hosts that leave the screen at once.
  const isAwaited = createMemo(() => props.sort !== 'name' && answer().state === 'loading');
  const hosts = createMemo(() =>
    isAwaited()
      ? []
      : sortHosts(props.hosts, props.sort, ({ hostId }) => order()?.values.get(hostId) ?? null, props.isReversed),
  );
  return { hosts, hold, note: () => (isAwaited() ? 'Sorting …' : noteOf(answer(), 'the order')) };
}

function More(props: { onSeen: () => void }) {
  let end!: HTMLParagraphElement;
  onMount(() => {
    const seen = new IntersectionObserver(([entry]) => entry?.isIntersecting === true && props.onSeen(), {
      rootMargin: '800px',
    });
    seen.observe(end);
    onCleanup(() => seen.disconnect());
  });
  return (
    <p class="muted more" ref={end}>
      More hosts below
    </p>
  );
}

function Row(props: { fleet: FleetView; host: Host }) {
  const shown = props.fleet.show(props.host);
  const seconds = props.fleet.isLive ? SPARK_SECONDS : props.fleet.seconds;
  const spark = (figure: 'cpu' | 'memory', name: string, colour: string) => (
    <Sparkline
      data={() => shown.history(figure)}
      seconds={seconds}
      top={1}
      colour={colour}
      isOld={shown.isOld()}
      label={`${name} of ${props.host.hostId}, ${seconds / 60} minutes`}
    />
  );
  return (
    <tr
      ref={shown.watch}
      data-host={props.host.hostId}
      data-state={props.fleet.stateOf(props.host)}
      data-old={shown.isOld()}
    >
      <th scope="row">
        <SelectHost hostId={props.host.hostId} />
        <a href={link(hostPathUntilMoment(props.host.hostId, props.fleet.seconds))}>
          <StateMark state={props.fleet.stateOf(props.host)} />
          {hostName(props.host.hostId)}
        </a>
      </th>
      <td class="number figure">{percent(shown.figures().cpu)}</td>
      <td class="spark">{spark('cpu', 'CPU', '--series-1')}</td>
      <td class="number figure small-line" data-label="mem">
        {percent(shown.figures().memory)}
      </td>
      <td class="spark wide-only">{spark('memory', 'Memory', '--series-3')}</td>
      <td class="number small-line" data-label="disk">
        {percent(shown.figures().disk)}
        <span class="meter" data-full={(shown.figures().disk ?? 0) > DISK_NEARLY_FULL}>
          <i style={{ transform: `scaleX(${shown.figures().disk ?? 0})` }} />
        </span>
      </td>
      <td class="number small-line" data-label="in">
        {bytesPerSecond(shown.figures().in)}
      </td>
      <td class="number wide-only">{bytesPerSecond(shown.figures().out)}</td>
      <td class="number wide-only">{plainNumber(shown.figures().load)}</td>
      <td class="number note">
        <shown.Notes />
      </td>
    </tr>
  );
}
