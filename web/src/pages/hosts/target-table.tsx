// The sources of samples that are no machines. They have no figures in common, so the table has only their states.
import { For, Show } from 'solid-js';
import { link } from '../../frame/address.ts';
import { count } from '../../parts/format.ts';
import { StateMark } from '../../parts/host-state.tsx';
import { type Host, hostName } from '../../store/host.ts';
import { hostPathUntilMoment } from '../../store/moment.ts';
import type { FleetView } from './fleet-view.tsx';

/** Thousands of rows at once would take seconds. */
const ROWS_MAX = 500;

export function TargetTable(props: { fleet: FleetView; targets: readonly Host[] }) {
  const isOnline = (target: Host) => Number(target.state === 'online');
  const sorted = () => props.targets.toSorted((a, b) => isOnline(a) - isOnline(b));
  return (
    <div class="card targets">
      <table>
        <caption class="muted small">
          A target sends samples, but is no machine. It is listed while it reports, and for an hour or two afterwards.
        </caption>
        <tbody>
          <For each={sorted().slice(0, ROWS_MAX)}>{(target) => <Row fleet={props.fleet} target={target} />}</For>
        </tbody>
      </table>
      <Show when={props.targets.length > ROWS_MAX}>
        <p class="muted small">
          {count(props.targets.length - ROWS_MAX, 'more target is', 'more targets are')} left out. Search to find them.
        </p>
      </Show>
    </div>
  );
}

function Row(props: { fleet: FleetView; target: Host }) {
  const { Notes } = props.fleet.show(props.target);
  return (
    <tr data-target={props.target.hostId}>
      <th scope="row">
        <a href={link(hostPathUntilMoment(props.target.hostId, props.fleet.seconds))}>
          <StateMark state={props.fleet.stateOf(props.target)} />
          {hostName(props.target.hostId)}
        </a>
      </th>
      <td class="note">
        <Notes />
      </td>
    </tr>
  );
}
