// Makes an aggregate or a top k of an agent's metric mean the same for all hosts.
//
//   - The Collector's series have the names of the agent's. They and the series that are derived from them never count together.
//   - Agents of release 0.1.0 report no totals of their devices. Where a host has none, the sum of its devices counts.
import { cached } from '../../base/cached.ts';
import { CELL, valueOf } from '../compute/cells.ts';
import type { PartialGroup, PartialResult } from '../compute/partial.ts';
import type { ReduceRequest } from '../compute/request.ts';
import { parseSelector } from '../model/names.ts';
import { each, type Work } from '../../base/work.ts';
import { COLLECTOR_LABELS, DERIVED_FROM, SHARES, type Source, STATE_LABELS } from './derived.ts';
import { OLD_DISKS, OLD_INTERFACES } from './devices.ts';

/** Adds conditions such as `state=`, which matches a series without that label. */
const withLabels = (selector: string, ...pairs: readonly string[]): string =>
  selector.includes('{') ? `${selector.slice(0, -1)},${pairs.join()}}` : `${selector}{${pairs.join()}}`;

/** The metrics that the Collector sends by default, and that are also derived from it. */
const COPIED: readonly string[] = [
  'system.cpu.time',
  'system.memory.usage',
  'system.paging.usage',
  'system.filesystem.usage',
];
const OTHER_SOURCES: readonly (Source | '')[] = ['', 'node_exporter', 'windows_exporter', 'telegraf'];

const DOUBLED: ReadonlySet<string> = new Set([...SHARES, ...COPIED, 'system.filesystem.utilization']);
const mayHaveDoubles = (selector: string): boolean => DOUBLED.has(parseSelector(selector).name);

/** A request that names a label of the Collector gets what the Collector has sent. */
export function withoutDoubles<Request extends Pick<ReduceRequest, 'metrics' | 'labels' | 'by'>>(
  request: Request,
): Request {
  if (request.by.includes('series') || !request.metrics.some(mayHaveDoubles)) return request;
  const metrics = request.metrics.flatMap((selector) => {
    const { name, labels } = parseSelector(selector);
    const named = [...labels.map(([label]) => label), ...request.by, ...Object.keys(request.labels)];
    const namesAny = (some: readonly string[]) => named.some((label) => some.includes(label));
    const asSent = () => OTHER_SOURCES.map((source) => withLabels(selector, `${DERIVED_FROM}=${source}`));
    if (named.includes(DERIVED_FROM)) return selector;
    if (SHARES.includes(name))
      return namesAny([...STATE_LABELS, ...COLLECTOR_LABELS])
        ? asSent()
        : withLabels(selector, ...STATE_LABELS.map((label) => `${label}=`));
    if (name === 'system.filesystem.utilization')
      return namesAny([...COLLECTOR_LABELS, 'type', 'mode']) ? asSent() : withLabels(selector, 'mountpoint=');
    if (!COPIED.includes(name)) return selector;
    return named.some((label) => /^(?:system|cpu)\./.test(label)) ? withLabels(selector, 'state=') : asSent();
  });
  return { ...request, metrics };
}

const TOTALS = new Map([
  ['system.network.host.io', { metric: 'system.network.io', label: 'network.interface.name', globs: OLD_INTERFACES }],
  ['system.disk.host.io', { metric: 'system.disk.io', label: 'system.device', globs: OLD_DISKS }],
]);

export interface WithOldAgents {
  /** The request to compute instead. */
  readonly request: ReduceRequest;
  /** Turns its result into that of the original request. */
  select(partial: PartialResult): Work<PartialResult>;
}

/** Null unless the request is for the growth of totals. */
export function withOldAgents(request: ReduceRequest): WithOldAgents | null {
  const { fn, by, metrics } = request;
  if (fn.kind !== 'rate' && fn.kind !== 'increase') return null;
  const names = new Set(metrics.map((selector) => parseSelector(selector).name));
  const [name = ''] = names;
  const devices = TOTALS.get(name);
  if (devices === undefined || names.size > 1) return null;
  if (by.includes('series') || by.includes('metric')) return null;
  const old = metrics.flatMap((selector) =>
    devices.globs.map((glob) => withLabels(devices.metric + selector.slice(name.length), `${devices.label}=${glob}`)),
  );
  const grouped = [...new Set([...by, 'host']), 'metric'];
  const identityOf = (key: readonly string[]) => JSON.stringify(key.slice(0, -1));
  return {
    request: { ...request, metrics: [...metrics, ...old], by: grouped, top: null },
    *select(partial) {
      const totals = new Map<string, PartialGroup[]>();
      yield* each(partial.groups, 100, (group) => {
        if (group.key?.at(-1) === name) cached(totals, identityOf(group.key), () => []).push(group);
      });
      const groups: PartialGroup[] = [];
      const withValue = new Set<string>();
      yield* each(
        partial.groups,
        ({ cells }) => 200 + cells.length,
        ({ key, cells: all, sketches, runs }) => {
          if (key === null) return;
          const better = key.at(-1) === name ? [] : (totals.get(identityOf(key)) ?? []);
          const cells = better.length === 0 ? all : all.slice();
          for (const total of better)
            for (let at = 0; at < cells.length; at += CELL)
              if (!Number.isNaN(valueOf(fn, total.cells, at))) cells.fill(0, at, at + CELL);
          const left = runs?.filter(({ step }) => cells[step * CELL] !== 0);
          groups.push({ key: key.slice(0, by.length), cells, sketches, runs: left });
          if (!Number.isNaN(valueOf(fn, cells, 0))) withValue.add(identityOf(key));
        },
      );
      return { ...partial, groups, groupsWithValue: withValue.size };
    },
  };
}
