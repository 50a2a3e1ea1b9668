// The sources of samples that are no machines. They have no figures in common, so the table has only their labels and states.
import { For, Show } from 'solid-js';
import { labelsOfHost, splitValues } from '../../../../src/core/data/model/labels.ts';
import { shownState } from '../../../../src/core/data/model/quiet-targets.ts';
import { link } from '../../frame/address.ts';
import { count } from '../../parts/format.ts';
import { StateMark } from '../../parts/host-state.tsx';
import { alertsOf } from '../../store/alerts.ts';
import { type Host, hostName } from '../../store/host.ts';
import { hostPathUntilMoment } from '../../store/moment.ts';
import type { FleetView } from './fleet-view.tsx';

/** Thousands of rows at once would take seconds. */
const ROWS_MAX = 500;

/** Those with alerts come first, and quiet and removed ones last. */
const rankOf = (target: Host): number =>
  alertsOf(target.hostId).length > 0 ? 0 : 2 + ['online', 'quiet', 'removed'].indexOf(shownState(target));

const labelsText = (target: Host): string =>
  Object.entries(labelsOfHost(target))
    .map(([name, text]) => `${name}=${splitValues(text).join(',')}`)
    .join(' ');

export function TargetTable(props: { fleet: FleetView; targets: readonly Host[] }) {
  const sorted = () => props.targets.toSorted((a, b) => rankOf(a) - rankOf(b));
  return (
    <div class="card targets">
      <table>
        <caption class="muted small">
          Every source of samples that is no machine, whether an agent scrapes it or another program sends them. It is
          listed while it reports, and for an hour or two afterwards.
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
      <td class="muted small">{labelsText(props.target)}</td>
      <td class="note">
        <Notes />
      </td>
    </tr>
  );
}
