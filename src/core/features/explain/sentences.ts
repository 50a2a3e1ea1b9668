// Puts changes into words. They say what changed, never what caused it. The names in them are users' text.
import { DERIVED_FROM, isLikeAgents } from '../../data/host-figures/derived.ts';
import { labelOf, VERBATIM } from '../../data/model/names.ts';
import {
  CONTAINER_NAME,
  isOther,
  PROGRAM_CPU,
  PROGRAM_MEMORY,
  PROGRAM_NAME,
  placeName,
} from '../../data/model/program.ts';
import { significant, sizeText } from '../../base/text/rounding.ts';
import type { Change } from './change.ts';
import { isProgram } from './programs.ts';
import { serviceTitle } from './service-titles.ts';
import { beforeAndDuring, shownValue } from './shown-values.ts';
import { INSTANCE_MARK } from '../../data/prometheus/host-label.ts';

type Series = Pick<Change, 'metric' | 'labels'> & { readonly commonLabels?: readonly string[] };

/** Labels that do not tell the series of a host apart. */
const UNSHOWN: readonly string[] = [DERIVED_FROM, VERBATIM, INSTANCE_MARK];
const NAME_LENGTH_MAX = 100;

/** The bytes that a unit or a container, a device, or all devices of a host move in one direction. */
interface Traffic {
  readonly resource: 'disk' | 'network';
  readonly of: 'place' | 'device' | 'host';
  readonly direction: string;
}

/** The agent's metrics and those of node_exporter. An empty direction is in a label. */
const TRAFFIC: ReadonlyMap<string, Traffic> = new Map<string, Traffic>([
  ['container.disk.io', { resource: 'disk', of: 'place', direction: '' }],
  ['systemd.unit.disk.io', { resource: 'disk', of: 'place', direction: '' }],
  ['system.disk.io', { resource: 'disk', of: 'device', direction: '' }],
  ['system.disk.host.io', { resource: 'disk', of: 'host', direction: '' }],
  ['system.network.io', { resource: 'network', of: 'device', direction: '' }],
  ['system.network.host.io', { resource: 'network', of: 'host', direction: '' }],
  ['node_disk_read_bytes_total', { resource: 'disk', of: 'device', direction: 'read' }],
  ['node_disk_written_bytes_total', { resource: 'disk', of: 'device', direction: 'write' }],
  ['node_network_receive_bytes_total', { resource: 'network', of: 'device', direction: 'receive' }],
  ['node_network_transmit_bytes_total', { resource: 'network', of: 'device', direction: 'transmit' }],
]);
const VERBS: ReadonlyMap<string, readonly [now: string, past: string]> = new Map([
  ['read', ['reads', 'read']],
  ['write', ['writes', 'wrote']],
  ['receive', ['receives', 'received']],
  ['transmit', ['sends', 'sent']],
]);
/** The cores or the memory that somebody uses, with the labels that may have the name. */
const USES: ReadonlyMap<string, readonly [resource: 'cpu' | 'memory', ...labels: string[]]> = new Map([
  [PROGRAM_CPU, ['cpu', PROGRAM_NAME]],
  [PROGRAM_MEMORY, ['memory', PROGRAM_NAME]],
  ['container.cpu.usage', ['cpu', CONTAINER_NAME]],
  ['container.memory.usage', ['memory', CONTAINER_NAME]],
  ['container.memory.in_use', ['memory', CONTAINER_NAME]],
  ['container_cpu_usage_seconds_total', ['cpu', 'container', 'name']],
  ['container_memory_working_set_bytes', ['memory', 'container', 'name']],
  ['process_cpu_seconds_total', ['cpu', 'job']],
  ['process_resident_memory_bytes', ['memory', 'job']],
]);
const SHARES: ReadonlyMap<string, string> = new Map([
  ['system.cpu.utilization', 'the use of its CPU'],
  ['system.memory.utilization', 'the use of its memory'],
]);

const firstOf = ({ labels }: Series, names: readonly string[]): string =>
  names.map((name) => labelOf(labels, name)).find(Boolean) ?? '';
const userOf = (series: Series): string => firstOf(series, USES.get(series.metric)?.slice(1) ?? []);
const deviceOf = (series: Series): string => firstOf(series, ['system.device', 'network.interface.name', 'device']);

export function trafficOf(series: Series): Traffic | undefined {
  const known = TRAFFIC.get(series.metric);
  if (known === undefined) return undefined;
  const direction = known.direction || firstOf(series, ['disk.io.direction', 'network.io.direction', 'direction']);
  const isNamed = known.of === 'host' || (known.of === 'place' ? placeName(series.labels) : deviceOf(series)) !== '';
  return isNamed && VERBS.has(direction) ? { ...known, direction } : undefined;
}

export const isUseOf = (resource: string, series: Series): boolean =>
  USES.get(series.metric)?.[0] === resource && userOf(series) !== '';

/** False if a sentence could give only the name of its metric. */
export const hasWords = (series: Series): boolean =>
  userOf(series) !== '' ||
  trafficOf(series) !== undefined ||
  (SHARES.has(series.metric) && isLikeAgents({ ...series, unit: '', kind: 'gauge' })) ||
  serviceTitle(series.metric, []) !== null;

const isPlaceIo = (series: Series): boolean => trafficOf(series)?.of === 'place';

/** True if the change names somebody who uses more than before. */
export const isUserOfMore = (change: Change): boolean =>
  change.during > change.before && (isPlaceIo(change) || (isProgram(change) && !isOther(change.labels)));

/** `CPU of pg_dump in backup.service`, or the metric with the labels that tell it apart: `up in node` for the job `node`. */
export function seriesName(series: Series): string {
  const { metric, labels, commonLabels = [] } = series;
  const place = placeName(labels);
  if (!isProgram(series)) {
    const shown = Object.entries(labels).filter(([name]) => !UNSHOWN.includes(name) && !commonLabels.includes(name));
    const { title, details = [] } = serviceTitle(metric, shown) ?? {};
    if (title !== undefined) return details.length === 0 ? title : `${title} (${details.join(', ')})`;
    const { job, ...others } = Object.fromEntries(shown);
    return [metric, ...Object.values(others), ...(job === undefined ? [] : ['in', job])].join(' ');
  }
  const program = isOther(labels) ? 'other programs' : labels[PROGRAM_NAME];
  return `${metric === PROGRAM_CPU ? 'CPU' : 'memory'} of ${program}${place === '' ? '' : ` in ${place}`}`;
}

/** A name cannot end its quotes or its line. */
export function quoted(name: string): string {
  const characters = Array.from(name.replaceAll('`', "'").replaceAll(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, '\ufffd'));
  return `\`${characters.slice(0, NAME_LENGTH_MAX).join('')}${characters.length > NAME_LENGTH_MAX ? '…' : ''}\``;
}

function moverOf(series: Series, { resource, of }: Traffic): string {
  if (of === 'host') return 'the host';
  if (of === 'place') return quoted(placeName(series.labels));
  return `${resource === 'disk' ? 'disk' : 'interface'} ${quoted(deviceOf(series))}`;
}

function clauseOf(change: Change, isOver: boolean): string {
  const { before, during, metric } = change;
  const isUp = during > before;
  const amount = Math.abs(during - before);
  const traffic = trafficOf(change);
  if (traffic !== undefined) {
    const verb = VERBS.get(traffic.direction)?.[Number(isOver)];
    return `${moverOf(change, traffic)} ${verb} ${shownValue(amount, change)} ${isUp ? 'more' : 'less'}`;
  }
  if (userOf(change) === '') {
    const verb = isOver ? (isUp ? 'rose' : 'fell') : isUp ? 'is up' : 'is down';
    const name = (hasWords(change) && SHARES.get(metric)) || quoted(seriesName(change));
    return `${name} ${verb} from ${beforeAndDuring(change).join(' to ')}`;
  }
  const place = isProgram(change) ? placeName(change.labels) : '';
  const program = `${quoted(userOf(change))}${place === '' ? '' : ` in ${quoted(place)}`}`;
  const who = isOther(change.labels)
    ? `other programs ${isOver ? 'used' : 'use'}`
    : `${program} ${isOver ? 'used' : 'uses'}`;
  if (isUseOf('memory', change)) return `${who} ${sizeText(Math.round(amount))} ${isUp ? 'more' : 'less'} memory`;
  const cores = significant(amount, amount < 10 ? 2 : 3, []);
  return `${who} ${cores} ${isUp ? 'more' : 'fewer'} ${cores === 1 ? 'core' : 'cores'}`;
}

/** The notable changes, with programs that use more first. @param first the metric of programs that comes before the other. */
export function inOrderOfInterest<Found extends Change>(changes: readonly Found[], first = ''): Found[] {
  const rank = (change: Change): number => {
    if (isUserOfMore(change)) return change.metric === first ? 0 : 1;
    return isOther(change.labels) && change.during > change.before ? 2 : 3;
  };
  return changes.filter(({ notable }) => notable).sort((a, b) => rank(a) - rank(b));
}

/**
 * Such as "`pg_dump` uses 6.1 more cores". After the first change, only a program that uses more is named, because totals would repeat it.
 * @param changes from `inOrderOfInterest`. @param isOver gives the past tense.
 */
export function changeSentence([first, second]: readonly Change[], isOver: boolean): string {
  const isNamed = second !== undefined && isUserOfMore(second);
  return [first ?? [], isNamed ? second : []]
    .flat()
    .map((change) => clauseOf(change, isOver))
    .join(', and ');
}
