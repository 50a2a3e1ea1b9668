// The facts about a host. Those that it does not report are left out.
import { For, Index, Show } from 'solid-js';
import { hostPath, link } from '../../frame/address.ts';
import { bytes, count, longDuration } from '../../parts/format.ts';
import type { Table } from '../../store/host-rows.ts';
import { brokerOf, type Host, hostName } from '../../store/host.ts';
import { newest } from '../../store/points.ts';

/** Each network of containers adds one. */
const ADDRESSES_SHOWN = 2;

const joined = (...parts: readonly (string | undefined)[]): string => parts.filter(Boolean).join(', ');

function factsOf(host: Host, table: Table): { name: string; text: string; title?: string }[] {
  function figure(metric: string, format: (value: number) => string): string {
    const value = newest(table.columns.get(metric)?.values ?? []);
    return value === null ? '' : format(value);
  }
  const addresses = (host.addresses ?? []).toSorted((a, b) => Number(a.includes(':')) - Number(b.includes(':')));
  const more = addresses.length > ADDRESSES_SHOWN ? ` and ${addresses.length - ADDRESSES_SHOWN} more` : '';
  const cores = figure('system.cpu.logical.count', (amount) => count(Math.round(amount), 'core'));
  return [
    { name: 'Address', text: joined(...addresses.slice(0, ADDRESSES_SHOWN)) + more, title: joined(...addresses) },
    { name: 'System', text: joined(host.distribution ?? host.labels['os.type'], host.labels['host.arch']) },
    { name: 'Kernel', text: host.kernel ?? '' },
    { name: 'Size', text: joined(cores, figure('system.memory.limit', bytes)) },
    { name: 'Up', text: figure('system.uptime', (seconds) => longDuration(seconds * 1000)) },
    { name: brokerOf(host.hostId) === '' ? 'Agent' : 'Version', text: host.agentVersion ?? '' },
    { name: 'Shard', text: String(host.shard) },
  ].filter(({ text }) => text !== '');
}

export const Facts = (props: { host: Host; table: Table }) => (
  <dl class="host-facts">
    <Index each={factsOf(props.host, props.table)}>
      {(fact) => (
        <div>
          <dt>{fact().name}</dt> <dd title={fact().title}>{fact().text}</dd>
        </div>
      )}
    </Index>
  </dl>
);

const lastHourOf = ({ hostId, lastSeen }: Host): string =>
  `${hostPath(hostId)}?from=${Math.round(lastSeen) - 3_600_000}&to=${Math.round(lastSeen)}`;

const Links = (props: { ids: readonly string[] }) => (
  <For each={props.ids}>
    {(id, at) => (
      <>
        {at() > 0 && ', '}
        <a href={link(hostPath(id))}>{hostName(id)}</a>
      </>
    )}
  </For>
);

/** Leads from a host to its former names and its exporters, and from each of these to the host. */
export const OtherNames = (props: { host: Host }) => (
  <>
    <Show when={props.host.sameAs}>
      {(id) => (
        <p class="notice" role="status">
          {props.host.kind === 'target' ? 'This exporter describes the host ' : 'This host is now called '}
          <Links ids={[id()]} />.{' '}
          <Show when={props.host.kind === 'host'}>
            This page has <a href={link(lastHourOf(props.host))}>the time before that</a>.
          </Show>
        </p>
      )}
    </Show>
    <Show when={props.host.formerNames ?? props.host.exporters}>
      <p class="muted">
        <Show when={props.host.formerNames}>
          {(ids) => (
            <>
              For earlier samples, see what it was called before: <Links ids={ids()} />.{' '}
            </>
          )}
        </Show>
        <Show when={props.host.exporters}>
          {(ids) => (
            <>
              Its node_exporter is <Links ids={ids()} />.
            </>
          )}
        </Show>
      </p>
    </Show>
  </>
);
