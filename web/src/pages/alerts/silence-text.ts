// Silences in words.
import { selectorText } from '../../parts/form-dialog.tsx';
import { whenText } from '../../parts/format.ts';
import { hostName } from '../../store/host.ts';
import type { Silence } from './alerts-data.ts';

/** A weekly silence without an end lasts until the year 9999. */
const isEndless = (until: number): boolean => until >= Date.UTC(9000, 0);

/** The time at which the last of them ends; 0 if there are none. */
export const endOf = (silences: readonly Silence[]): number =>
  Math.max(0, ...silences.map(({ window }) => window?.until ?? 0));

export const untilText = (until: number): string => `until ${isEndless(until) ? 'further notice' : whenText(until)}`;

/** `db-*, everything with role=db` */
export const selectionText = ({ hosts, rules, ...others }: Silence): string =>
  `${hosts.map(hostName).join(', ') || 'all hosts'}, ${rules.join(', ') || 'everything'}${selectorText(others) && ` with ${selectorText(others)}`}`;

/** `until 09:00`, `every sat 02:00–04:00 (Europe/Berlin), next 3 Jan 01:00` */
export function timesText(silence: Silence): string {
  const { weekly, window, active, until } = silence;
  if (weekly === undefined)
    return `${active || !window ? '' : `from ${whenText(window.from)} `}until ${whenText(until)}`;
  const every = `every ${weekly.days.join(', ')} ${weekly.from}–${weekly.to} (${weekly.zone})`;
  const next = !window ? '' : !active ? `, next ${whenText(window.from)}` : ', in effect now';
  return `${every}${isEndless(until) ? '' : ` until ${whenText(until)}`}${next}`;
}
