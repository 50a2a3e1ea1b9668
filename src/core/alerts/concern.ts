// Decides which changes of a host concern an alert. A busy host always has news, and a pager must not get them.
//
//   the rule watches                      the sentence may name
//   a resource of the host                who uses more of it; for a disk or the network, also more traffic
//   that the host is online               who uses more of any of them, and a rise of the host's own CPU or memory
//   anything else, such as a service      metrics of the same family, and the programs that the alert names
import type { Change } from '../explain/change.ts';
import { wordsOf } from '../explain/scale.ts';
import { type Named, type Resource, resourceOf } from '../explain/topics.ts';
import { labelOf, parseSelector, splitSelectors } from '../names.ts';
import { CONTAINER_NAME, PROGRAM_CPU, PROGRAM_MEMORY, PROGRAM_NAME, UNIT_NAME } from '../programs/program.ts';
import type { Alert } from './alert-log.ts';
import { watchesOffline } from './stand-ins.ts';
import type { Rule } from './rule.ts';

export interface Concern {
  /** Selects the series that concern the alert (explain/topics.ts). Never empty. */
  readonly metrics: readonly string[];
  /** The metrics of programs that matter, the most important first. */
  readonly ofPrograms: readonly string[];
  /** False for a change that would only repeat the alert, or cannot have led to it. */
  isWorthSaying(change: Change): boolean;
}

/** The first words of metrics about a whole host. */
const TOTAL = /^ (?:system|node|windows|host|hw|cpu|mem|memory|swap|disk|diskio|net|load\d*) /;
const PART_OF_HOST = /^ (?:container|systemd|process cpu usage|process memory usage) /;
const HEAT = / (?:temp|temperature|thermal) /;
const UNITS_OF_USE: Readonly<Record<Resource, readonly string[]>> = {
  cpu: ['{cpu}', 's/s'],
  memory: ['By'],
  disk: ['By/s'],
  network: ['By/s'],
};
const OF_PROGRAMS: Partial<Record<Resource, string>> = { cpu: PROGRAM_CPU, memory: PROGRAM_MEMORY };
/** Waiting for a disk counts as load. */
const PLACE_IO = ['container.disk.io', 'systemd.unit.disk.io'];
const SHARES = ['system.cpu.utilization', 'system.memory.utilization'];
/** These first words name no service, so a family has two words. */
const GENERAL = /^(?:system|systemd|node|windows|host|hw|container|process|go|vedette)$/;
const NAMING_LABELS = ['job', 'service', 'container', 'name', 'systemd.unit.name', UNIT_NAME, CONTAINER_NAME];
/** A text that needs no quotes in a selector, and is too long to begin a name by chance. */
const NAME = /^[\w.@:/-]{3,100}$/;
const WATCHED_MAX = 10;

const NO_METRICS = /"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|`[^`]*`|#.*/g;
const LABEL_LISTS = /\{[^{}]*\}|\[[^[\]]*\]|\b(?:by|without|on|ignoring|group_left|group_right)\s*\([^()]*\)/gi;
const KEYWORD = /^(?:and|or|unless|bool|offset|atan2|group_left|group_right|inf|nan)$/i;

function watchedBy({ metric, promql }: Rule, labels: Alert['labels']): Named[] {
  if (promql === '')
    return splitSelectors(metric).map((text) => {
      const selector = parseSelector(text);
      return { metric: selector.name, labels: { ...labels, ...Object.fromEntries(selector.labels) } };
    });
  const bare = promql.replaceAll(NO_METRICS, ' ').replaceAll(LABEL_LISTS, ' ');
  const names = new Set(bare.match(/(?<![\w:.])[a-z_][\w:]*(?![\w:]|\s*\()/gi));
  // A recording rule is called level:metric:operations.
  return [...names].flatMap((name) => (KEYWORD.test(name) ? [] : { metric: name.split(':')[1] || name, labels }));
}

/** Null for the memory of a service, or the temperature of a room: the host's programs say nothing about them. */
function resourceOfHost(series: Named): Resource | null {
  const words = wordsOf(series);
  if (TOTAL.test(words) && HEAT.test(words)) return 'cpu';
  return TOTAL.test(words) || PART_OF_HOST.test(words) ? resourceOf(series) : null;
}

/** The selectors for a metric of a service: `pg_*` for `pg_up`, and programs such as `nginx` for the job `nginx`. */
function relativesOf({ metric, labels }: Named): string[] {
  const [first = '', second = '', third] = metric.split(/[._]/);
  if (first === 'check' || first === 'scrape' || !/^\w+$/.test(first)) return [];
  const job = labelOf(labels, 'job') ?? '';
  // The agent's readers give all servers of a kind one job.
  const port = /^\d+$/.test(labels['port'] ?? '') ? `,port=${labels['port']}` : '';
  const start = GENERAL.test(first) ? `${first}?${second}${third === undefined ? '' : '?'}` : `${first}?`;
  const family = second === '' ? [] : [`${start}*${NAME.test(job) ? `{job=${job}${port}}` : ''}`];
  const names = [first, ...NAMING_LABELS.map((name) => labelOf(labels, name) ?? '')];
  const programs = names
    .filter((name) => NAME.test(name) && !GENERAL.test(name))
    .flatMap((name) => [PROGRAM_NAME, UNIT_NAME, CONTAINER_NAME].map((label) => `{${label}=${name}*}`))
    .flatMap((selector) => [PROGRAM_CPU + selector, PROGRAM_MEMORY + selector]);
  return [...family, ...programs];
}

export function concernOf(rule: Rule, { labels }: Pick<Alert, 'labels'>): Concern {
  const isOffline = watchesOffline(rule);
  const watched = isOffline ? [] : watchedBy(rule, labels).slice(0, WATCHED_MAX);
  const resources: readonly Resource[] = isOffline
    ? ['memory', 'cpu']
    : [...new Set(watched.flatMap((series) => resourceOfHost(series) ?? []))];
  const relatives = watched.flatMap((series) => (resourceOfHost(series) === null ? relativesOf(series) : []));
  const own = isOffline ? [] : rule.promql === '' ? [rule.metric] : watched.map(({ metric }) => metric);
  const metrics = new Set([...own, ...resources, ...(resources.includes('cpu') ? PLACE_IO : []), ...relatives]);
  return {
    metrics: metrics.size === 0 ? ['up'] : [...metrics],
    ofPrograms: resources.flatMap((resource) => OF_PROGRAMS[resource] ?? []),
    isWorthSaying(change) {
      const resource = resourceOf(change);
      if (resources.length === 0 || resource === null) return relatives.length > 0;
      if (change.during <= change.before) return false;
      if (isOffline && SHARES.includes(change.metric)) return true;
      const isTraffic = resource === 'disk' || resource === 'network';
      return UNITS_OF_USE[resource].includes(change.unit) && (isTraffic || !TOTAL.test(wordsOf(change)));
    },
  };
}
