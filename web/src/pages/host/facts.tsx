// The facts about a host. Those that it does not report are left out.
import { Index } from 'solid-js';
import { bytes, count, longDuration } from '../../parts/format.ts';
import type { Table } from '../../store/host-rows.ts';
import { brokerOf, type Host } from '../../store/host.ts';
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
