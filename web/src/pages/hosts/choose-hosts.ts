// Sorts the hosts, and suggests labels to search for.
import type { Host } from '../../store/host.ts';
import { inOrder } from '../../parts/format.ts';
import type { Figures } from './figures.ts';

export type SortKey = 'name' | keyof Figures;

/**
 * Names are sorted ascending, figures descending, unless the order is reversed. Ties are sorted by name. Hosts without the figure come
 * last in both orders.
 */
export function sortHosts(
  hosts: readonly Host[],
  key: SortKey,
  figure: (host: Host, key: keyof Figures) => number | null,
  isReversed = false,
): Host[] {
  // Each read of a field in a store is tracked, so the ids are read only once.
  const named = hosts.map((host) => ({ host, id: host.hostId }));
  const sorted = named.sort((a, b) => inOrder(a.id, b.id)).map(({ host }) => host);
  if (key === 'name') return isReversed ? sorted.reverse() : sorted;
  const valueOf = (host: Host): number => {
    const value = figure(host, key);
    return value === null ? Number.NEGATIVE_INFINITY : isReversed ? -value : value;
  };
  const values = new Map(sorted.map((host) => [host, valueOf(host)]));
  return sorted.sort((a, b) => (values.get(b) ?? 0) - (values.get(a) ?? 0) || 0);
}

/** Labels that are useful as filters, as `key=value`: those of several hosts, but not of all. */
export function commonLabels(hosts: readonly Pick<Host, 'labels'>[]): string[] {
  const counts = new Map<string, number>();
  for (const { labels } of hosts)
    for (const [key, value] of Object.entries(labels))
      counts.set(`${key}=${value}`, (counts.get(`${key}=${value}`) ?? 0) + 1);
  return [...counts]
    .filter(([, count]) => count > 1 && count < hosts.length)
    .map(([label]) => label)
    .sort(inOrder);
}
