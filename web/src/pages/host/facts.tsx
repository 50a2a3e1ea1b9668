// One line about a host. Its labels are links to the hosts that share them.
import { For } from 'solid-js';
import { link } from '../../frame/address.ts';
import { bytes, count, longDuration } from '../../parts/format.ts';
import type { Table } from '../../store/host-rows.ts';
import { newest } from '../../store/points.ts';

export function Facts(props: { table: Table; shard: number; labels: Readonly<Record<string, string>> }) {
  const fact = (metric: string, format: (value: number) => string): string[] => {
    const value = newest(props.table.columns.get(metric)?.values ?? []);
    return value === null ? [] : [format(value)];
  };
  const facts = () =>
    [
      ...fact('system.uptime', (seconds) => `up ${longDuration(seconds * 1000)}`),
      ...fact('system.cpu.logical.count', (cores) => count(Math.round(cores), 'core')),
      ...fact('system.memory.limit', bytes),
      `shard ${props.shard}`,
    ].join(' · ');
  const own = () => Object.entries(props.labels).filter(([key]) => key !== 'host.name');
  return (
    <span class="muted small facts">
      {facts()}
      <For each={own()}>
        {([key, label]) => (
          <>
            {' · '}
            <a
              class="muted"
              href={link(`/?q=${encodeURIComponent(`${key}=${label}`)}`)}
              title={`Hosts with ${key}=${label}`}
            >
              {label}
            </a>
          </>
        )}
      </For>
    </span>
  );
}
