// Puts changes into words. They say what changed, never what caused it. The names in them are users' text.
import { DERIVED_FROM } from '../host-figures/derived.ts';
import { VERBATIM } from '../names.ts';
import { isOther, PROGRAM_CPU, PROGRAM_NAME, placeName } from '../programs/program.ts';
import { significant, sizeText } from '../rounding.ts';
import type { Change } from './change.ts';
import { isProgram } from './programs.ts';
import { serviceTitle } from './service-titles.ts';
import { beforeAndDuring, shownValue } from './shown-values.ts';

type Series = Pick<Change, 'metric' | 'labels'> & { readonly commonLabels?: readonly string[] };

/** Labels that do not tell the series of a host apart. */
const UNSHOWN: readonly string[] = [DERIVED_FROM, VERBATIM];
const NAME_LENGTH_MAX = 100;

/** The disk I/O of a unit or a container. */
const isPlaceIo = ({ metric, labels }: Series): boolean =>
  (metric === 'container.disk.io' || metric === 'systemd.unit.disk.io') && placeName(labels) !== '';

/** True if the change names somebody who uses more than before. */
const isUserOfMore = (change: Change): boolean =>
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
function quoted(name: string): string {
  const characters = Array.from(name.replaceAll('`', "'").replaceAll(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, '\ufffd'));
  return `\`${characters.slice(0, NAME_LENGTH_MAX).join('')}${characters.length > NAME_LENGTH_MAX ? '…' : ''}\``;
}

function clauseOf(change: Change, isOver: boolean): string {
  const { before, during, metric } = change;
  const isUp = during > before;
  const amount = Math.abs(during - before);
  const place = placeName(change.labels);
  if (isPlaceIo(change)) {
    const [now, past] = change.labels['disk.io.direction'] === 'read' ? ['reads', 'read'] : ['writes', 'wrote'];
    return `${quoted(place)} ${isOver ? past : now} ${shownValue(amount, change)} ${isUp ? 'more' : 'less'}`;
  }
  if (!isProgram(change)) {
    const verb = isOver ? (isUp ? 'rose' : 'fell') : isUp ? 'is up' : 'is down';
    return `${quoted(seriesName(change))} ${verb} from ${beforeAndDuring(change).join(' to ')}`;
  }
  const program = `${quoted(change.labels[PROGRAM_NAME] ?? '')}${place === '' ? '' : ` in ${quoted(place)}`}`;
  const who = isOther(change.labels)
    ? `other programs ${isOver ? 'used' : 'use'}`
    : `${program} ${isOver ? 'used' : 'uses'}`;
  if (metric !== PROGRAM_CPU) return `${who} ${sizeText(Math.round(amount))} ${isUp ? 'more' : 'less'} memory`;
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
