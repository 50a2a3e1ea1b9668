// The names of metrics and labels in PromQL.
import { promqlName as nameOf, UNITS, words } from '../../../src/core/data/prometheus/names.ts';

export { promqlLabel } from '../../../src/core/data/prometheus/names.ts';

export interface Measure {
  readonly unit: string;
  readonly isCounter: boolean;
}

/** The first pattern that matches gives the end of the name of an agent's metric. */
const AGENTS = [
  [/\.io$/, '_bytes_total'],
  [/[._]time$/, '_seconds_total'],
  [
    /(?:oom_kills|operations|faults|packet\.\w+|errors|segments|retransmits|created|unit\.restarts|log\.matches)$/,
    '_total',
  ],
  [/^(?:log\.lines\.\w+|site\.requests)$/, '_total'],
  [/(?:^site\.problem|utilization|progress|load_average\.\w+)$/, '_ratio'],
  [/(?:memory|paging|filesystem)\.(?:usage|in_use|limit|linux\.available|zfs\.arc)$/, '_bytes'],
  [/(?:uptime|duration|remaining|listen\.wait|problem\.(?:age|calm))$/, '_seconds'],
  [/temperature$/, '_celsius'],
] as const;

/** The Collector has other metrics of containers and processes. */
const OF_CONTAINERS =
  /^container\.(?:(?:memory|pids)\.utilization|memory\.in_use|info|restarts|exit_code|problem|engine\.ok|swarm\.watched)$/;
const OF_PROCESSES =
  /^(?:(?:container|process)\.(?:cpu\.usage|memory\.usage|disk\.io)|process\.(?:limit\.utilization|stuck))$/;
const OF_LOGS = /^log\.(?:matches|patterns\.ok|failing(?:\.part)?|counts\.(?:ok|stopped)|lines\.(?:read|skipped))$/;
const OF_SITES =
  /^(?:site\.(?:requests|errors|duration|sampled|problem(?:\.(?:reason|age|calm|part))?)|tls\.certificate\.expiry)$/;

export const isAgents = (metric: string): boolean =>
  /^(?:systemd?|hw|check|vedette\.agent)\./.test(metric) ||
  OF_LOGS.test(metric) ||
  OF_SITES.test(metric) ||
  OF_CONTAINERS.test(metric) ||
  OF_PROCESSES.test(metric);

/** Null if the name depends on a unit that is not given. */
export function promqlName(metric: string, measure?: Measure): string | null {
  if (measure !== undefined || !metric.includes('.'))
    return nameOf({ metric, unit: measure?.unit ?? '', kind: measure?.isCounter ? 'counter' : 'gauge' });
  return isAgents(metric)
    ? words(metric).join('_') + (AGENTS.find(([pattern]) => pattern.test(metric))?.[1] ?? '')
    : null;
}

/** A regular expression for the names that a metric can have with any usual unit. */
export const anyNameOf = (metric: string): string =>
  `${words(metric).join('_')}(_(${Object.values(UNITS).filter(Boolean).join('|')}))?(_per_[a-z]+)?(_total|_ratio)?`;
