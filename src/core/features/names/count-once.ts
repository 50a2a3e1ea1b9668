// Makes an aggregate or a top k count a machine once, although figures were derived from its exporter before the two were joined.
//
//   exporter   ███████████████░░░░░░           counted for the agent's host; ░ is left out
//   agent                     ██████████████
//                           fromMs  joinedMs
import type { HostId, Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { each, mapped, type Work } from '../../base/work.ts';
import { valueOf } from '../../data/compute/cells.ts';
import type { PartialGroup, PartialResult } from '../../data/compute/partial.ts';
import type { ReduceRequest } from '../../data/compute/request.ts';
import { matchHostNames } from '../../data/model/own-hosts.ts';
import type { Twin } from './host-names.ts';

export interface CountedOnce {
  /** The request to compute instead. */
  readonly request: ReduceRequest;
  /** Turns its results into those of the original request. */
  join(partials: readonly PartialResult[]): Work<readonly PartialResult[]>;
}

/** Only the agent's metrics can be counted twice. The exporter's own, such as `node_load1`, are stored once. */
const isAboutFigures = ({ metrics, onlyNames }: ReduceRequest): boolean =>
  onlyNames !== true && metrics.length > 0 && metrics.every((selector) => /^system[._]/.test(selector));

/** Null if no twin has figures in the range. A request that names only the exporter gets all that it has. */
export function countedOnce(request: ReduceRequest, all: readonly Twin[]): CountedOnce | null {
  if (all.length === 0 || !isAboutFigures(request)) return null;
  const { hosts, by, fn, startMs } = request;
  const isWanted = matchHostNames(hosts);
  const twins = all.filter(({ host, joinedMs }) => startMs < joinedMs + limits.names.derivedMs && isWanted(host));
  if (twins.length === 0) return null;
  const hostEnds: Record<string, Millis> = Object.fromEntries(twins.map(({ exporter, fromMs }) => [exporter, fromMs]));
  const hostOf = new Map<string, HostId>();
  for (const { exporter, host, fromMs } of twins) if (fromMs > startMs) hostOf.set(exporter, host);
  const wider = { ...request, hostEnds, hosts: [...hosts, ...[...hostOf.keys()].filter((name) => !isWanted(name))] };
  const at = by.indexOf('host');
  if (hostOf.size === 0 || at < 0) return { request: wider, join: (partials) => mapped(partials, 1, (one) => one) };
  const split = new Set([...hostOf].flat());

  function* join(partials: readonly PartialResult[]): Work<readonly PartialResult[]> {
    const groups: PartialGroup[] = [];
    /** The split hosts that have a value, by the names under which the shards have counted them. */
    const withValue = new Set<string>();
    for (const partial of partials)
      yield* each(partial.groups, 100, (group) => {
        const name = group.key?.[at] ?? '';
        const host = hostOf.get(name);
        groups.push(host === undefined ? group : { ...group, key: group.key?.with(at, host) ?? null });
        if (split.has(name) && !Number.isNaN(valueOf(fn, group.cells, 0, group.sketches[0]))) withValue.add(name);
      });
    const doubled = withValue.size - new Set([...withValue].map((name) => hostOf.get(name) ?? name)).size;
    const counted = partials.reduce((sum, { groupsWithValue }) => sum + groupsWithValue, 0);
    // The parts of a host must be in one result. The others still say what they lack.
    return partials.map((partial, place) =>
      place === 0
        ? { ...partial, groups, groupsWithValue: request.top === null ? 0 : counted - doubled }
        : { ...partial, groups: [], groupsWithValue: 0 },
    );
  }

  return { request: { ...wider, splitHosts: [...split] }, join };
}
