// Decides which changes of a host concern an alert. A busy host always has news, and a pager must not get them.
//
//   the alert is about                    the sentence may name
//   the CPU or the memory of the host     who uses more of it
//   that the host is online               who uses more of either, and a rise of the host's own
//   a disk or an interface                more traffic of that device, and who causes it
//   the space of a file system            who has written it
//   a unit, a container or a program      its own programs
//   a server, or any other job            its own series and programs
//
// Invariant: a series without words (explain/sentences.ts) is never in the sentence.
import type { Change } from '../../features/explain/change.ts';
import { isProgram } from '../../features/explain/programs.ts';
import { wordsOf } from '../../features/explain/scale.ts';
import { hasWords, isUseOf, trafficOf } from '../../features/explain/sentences.ts';
import { type Named, type Resource, resourceOf } from '../../features/explain/topics.ts';
import { SPACE, usersOfDisk, writersOf } from '../../features/explain/traffic.ts';
import { parseSelector, splitSelectors } from '../../data/model/names.ts';
import { CONTAINER_NAME, PROGRAM_CPU, PROGRAM_MEMORY, PROGRAM_NAME, UNIT_NAME } from '../../data/model/program.ts';
import { serviceNamed } from '../../host/services/catalog.ts';
import { familyOf } from '../../host/services/families.ts';
import type { Alert } from '../alert-log.ts';
import { type HostParts, isOfAnother, type ObjectLabels, objectLabels, serverOf, shortLabels } from './alert-object.ts';
import { metricsInQuery } from '../rules/parsed-query.ts';
import type { Rule } from '../rules/rule.ts';
import { watchesOffline } from '../send/stand-ins.ts';

export interface Concern {
  /** Selects the series that may concern the alert (explain/topics.ts). Never empty. */
  readonly metrics: readonly string[];
  /** Selects the series that decide the onset. */
  readonly onsetMetrics: readonly string[];
  /** The metric of programs that matters most, or ''. */
  readonly first: string;
  /** True if the alert is about a resource, so whoever uses more of it is a likely cause. */
  readonly blamesUsers?: boolean;
  /** Returns those of the notable changes in a range that are tied to the alert's object. */
  tied<Found extends Change>(changes: readonly Found[], seconds: number): Found[];
  /** False for a change that would only repeat the alert, or cannot have led to it. */
  isWorthSaying(change: Change): boolean;
}

/** The first words of metrics about a whole host. */
const TOTAL = /^ (?:system|node|windows|host|hw|cpu|mem|memory|swap|disk|diskio|net|load\d*) /;
const PART_OF_HOST = /^ (?:container|systemd|process cpu usage|process memory usage) /;
const HEAT = / (?:temp|temperature|thermal) /;
const OF_DRIVE = /nvme|drivetemp/;
/** More traffic explains only the metrics with these words, and not those about errors of a file system or tables of the kernel. */
const OF_TRAFFIC = / (?:disk|diskio|blkio|io|bytes|packets?|errors|errs|drop|dropped|retransmits) /;
const OF_SPACE = / (?:filesystem (?:utilization|usage|avail|free)|disk (?:used|free)) /;
const OF_PROGRAMS: Partial<Record<Resource, string>> = { cpu: PROGRAM_CPU, memory: PROGRAM_MEMORY };
/** Waiting for a disk counts as load. */
const PLACE_IO = ['container.disk.io', 'systemd.unit.disk.io'];
const SHARES = ['system.cpu.utilization', 'system.memory.utilization'];
/** These first words name no service, so a family has two words. */
const GENERAL = /^(?:system|systemd|node|windows|host|hw|container|process|go|vedette)$/;
/** The short labels that name a part of a host, with the labels of programs. */
const PLACES = [
  ['program', PROGRAM_NAME],
  ['unit', UNIT_NAME],
  ['container', CONTAINER_NAME],
] as const;
const WATCHED_MAX = 10;

function watchedBy(rule: Rule, labels: Alert['labels']): Named[] {
  if (rule.promql === '')
    return splitSelectors(rule.metric).map((text) => {
      const selector = parseSelector(text);
      return { metric: selector.name, labels: { ...labels, ...Object.fromEntries(selector.labels) } };
    });
  // A recording rule is called level:metric:operations.
  return metricsInQuery(rule).map((name) => ({ metric: name.split(':')[1] || name, labels }));
}

/** Null for the memory of a service, or the temperature of a room: the host's programs say nothing about them. */
function resourceOfHost(series: Named): Resource | null {
  const words = wordsOf(series);
  if (TOTAL.test(words) && HEAT.test(words)) return OF_DRIVE.test(Object.values(series.labels).join()) ? null : 'cpu';
  return TOTAL.test(words) || PART_OF_HOST.test(words) ? resourceOf(series) : null;
}

/** A selector's value that matches this text, and hardly another. */
const globOf = (text: string): string => text.replaceAll(/[^\w.@:/-]/gu, '?');
const isRise = ({ before, during }: Change): boolean => during > before;

/** The series of the rule, of only the alert's own object where its labels are spelled as they are stored. */
function ownSelectors({ metric, promql }: Rule, watched: readonly Named[]): string[] {
  return watched.map((series) => {
    const isKept = (name: string) => (promql === '' ? name !== 'instance' : name === 'job' || name === 'port');
    const pairs = Object.entries(series.labels).filter(([name]) => isKept(name) && /^[\w.]+$/.test(name));
    const spelt = (value: string) => (promql === '' && metric.includes(value) ? value : globOf(value));
    return `${series.metric}{${pairs.map(([name, value]) => `${name}=${spelt(value)}`).join()}}`;
  });
}

/** The programs of a job, as pairs of a short label and its value. Servers that share a unit cannot be told apart. */
function programsOf(rule: Rule, own: ObjectLabels, watched: readonly Named[], host: HostParts): [string, string][] {
  const server = serverOf(rule, own, host);
  const others = host.services?.filter((one) => one !== server && one.name === server?.name) ?? [];
  if (server?.container) return [['container', server.container]];
  if (server?.unit?.endsWith('.service') && others.every(({ unit }) => unit !== server.unit))
    return [['unit', server.unit]];
  const words = watched.map(({ metric }) => metric.split(/[._]/)[0] ?? '').filter((word) => !GENERAL.test(word));
  const families = server === undefined ? words.map(familyOf) : [server.name];
  const servers = host.services?.filter(({ name }) => families.includes(name)) ?? [];
  if (servers.length > 1 || (server === undefined && (own.has('port') || own.has('server')))) return [];
  const jobs = [...(own.get('job') ?? []), ...(own.get('service') ?? [])].filter((name) => !GENERAL.test(name));
  return [
    ...families
      .flatMap((name) => serviceNamed(name)?.programs ?? name)
      .map((name): [string, string] => ['program', name]),
    ...jobs.flatMap((name): [string, string][] => [
      ['program', name],
      ['unit', `${name}.service`],
      ['container', name],
    ]),
  ];
}

const placesIn = (own: ObjectLabels): [string, string][] =>
  PLACES.flatMap(([short]) => own.get(short)?.map((name): [string, string] => [short, name]) ?? []);

const selectorsOfPlaces = (places: readonly [string, string][], metrics: readonly string[]): string[] =>
  places.flatMap(([short, name]) => {
    const label = PLACES.find(([one]) => one === short)?.[1];
    return metrics.map((metric) => `${metric}{${label}=${globOf(name)}}`);
  });

const isIn = (places: readonly [string, string][], series: Named): boolean =>
  places.some(([short, name]) => shortLabels(series).get(short) === name);

/** `pg_*` of the same server for `pg_up`, and its programs. */
function concernOfJob(rule: Rule, own: ObjectLabels, watched: readonly Named[], host: HostParts): Concern {
  const pairs = ['job', 'port'].flatMap((name) => {
    const [value, second] = own.get(name) ?? [];
    return value === undefined || second !== undefined ? [] : `${name}=${globOf(value)}`;
  });
  const relatives = watched.filter(({ metric }) => /^(?!check[._]|scrape_)[a-z\d]+[._]/i.test(metric));
  const families = relatives.map(({ metric }) => {
    const [first = '', second = '', third] = metric.split(/[._]/);
    const start = GENERAL.test(first) ? `${first}?${second}${third === undefined ? '' : '?'}` : `${first}?`;
    return `${start}*{${pairs.join()}}`;
  });
  const isOfPlace = PLACES.some(([short]) => own.has(short));
  const isProbe = watched.every(({ metric }) => /^(?:check[._]|scrape_|probe_)/.test(metric));
  const places = isOfPlace ? placesIn(own) : isProbe ? [] : programsOf(rule, own, watched, host);
  const selectors = ownSelectors(rule, watched);
  return {
    metrics: [
      ...(selectors.length === 0 ? ['up'] : selectors),
      ...families,
      ...selectorsOfPlaces(places, [PROGRAM_CPU, PROGRAM_MEMORY]),
    ],
    onsetMetrics: rule.promql === '' ? selectors : [],
    first: '',
    tied: (changes) => changes.filter((one) => !isOfAnother(own, one) && (!isProgram(one) || isIn(places, one))),
    // The figures of a server move because it fails, and a built-in rule says how.
    isWorthSaying: (change) =>
      !rule.isBuiltIn && hasWords(change) && (isProgram(change) ? isRise(change) : !TOTAL.test(wordsOf(change))),
  };
}

/** Returns those changes of a host's resources that belong to the part which the alert names. */
function tiedToPart<Found extends Change>(own: ObjectLabels, changes: readonly Found[], seconds: number): Found[] {
  const has = (name: string) => (change: Change) =>
    own.get(name)?.includes(shortLabels(change).get(name) ?? '') === true;
  const withUsers = (isOwn: (change: Change) => boolean, users: readonly Change[]) =>
    changes.filter((one) => isOwn(one) || users.includes(one));
  if (own.has('mountpoint'))
    return withUsers(has('mountpoint'), writersOf(changes, own.get('mountpoint') ?? [], seconds));
  if (own.has('device')) return withUsers(has('device'), usersOfDisk(changes, has('device')));
  const names = ['program', 'unit', 'container', 'pod'].filter((name) => own.has(name));
  return changes.filter((one) => names.every((name) => has(name)(one)));
}

export function concernOf(rule: Rule, alert: Pick<Alert, 'labels' | 'seriesLabels'>, host: HostParts = {}): Concern {
  const isOffline = watchesOffline(rule);
  const own: ObjectLabels = isOffline ? new Map() : objectLabels(rule, alert);
  const watched = isOffline ? [] : watchedBy(rule, alert.labels).slice(0, WATCHED_MAX);
  const resources: readonly Resource[] = isOffline
    ? ['memory', 'cpu']
    : [...new Set(watched.flatMap((series) => resourceOfHost(series) ?? []))];
  // A query that divides a server's memory by that of the host is about the server.
  if (resources.length === 0 || own.has('port')) return concernOfJob(rule, own, watched, host);
  const watches = (words: RegExp) => watched.some((series) => words.test(wordsOf(series)));
  const isSpace = watches(/ (?:filesystem|fs) /) || own.has('mountpoint');
  const hasTraffic = isSpace ? watches(OF_SPACE) && own.has('mountpoint') : watches(OF_TRAFFIC);
  const ofPrograms = resources.flatMap((resource) => OF_PROGRAMS[resource] ?? []);
  const places = placesIn(own);
  const selectors = ownSelectors(rule, watched);
  const ofSpace = [`${SPACE}{system.filesystem.state=used}`, ...PLACE_IO];
  return {
    metrics: [...selectors, ...(isSpace ? ofSpace : resources), ...(resources.includes('cpu') ? PLACE_IO : [])],
    onsetMetrics: [
      ...(rule.promql === '' ? selectors : []),
      ...(places.length > 0 ? selectorsOfPlaces(places, ofPrograms) : ofPrograms),
    ],
    first: ofPrograms[0] ?? '',
    blamesUsers: !isOffline,
    tied: (changes, seconds) => tiedToPart(own, changes, seconds),
    isWorthSaying(change) {
      if (!isRise(change) || !hasWords(change)) return false;
      const traffic = trafficOf(change);
      if (traffic === undefined)
        return resources.some((one) => isUseOf(one, change)) || (isOffline && SHARES.includes(change.metric));
      if (traffic.of === 'place') return resources.includes('cpu') || hasTraffic;
      return hasTraffic && !isSpace && resources.includes(traffic.resource);
    },
  };
}
