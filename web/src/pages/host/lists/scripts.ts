// The results of the scripts that an agent runs with --scripts.
import { bytes, duration, percent, shortDuration, shortNumber } from '../../../parts/format.ts';
import type { LastValue } from '../past.ts';
import { type Group, groupsOf, type Thing } from './things.ts';

/** By exit code, as Nagios's plugins use it. */
const RESULTS: readonly Pick<Thing, 'state' | 'tone'>[] = [
  { state: 'ok', tone: 'ok' },
  { state: 'warning', tone: 'warn' },
  { state: 'critical', tone: 'bad' },
];

const FIGURES_MAX = 4;
const timeText = (seconds: number): string => (seconds < 60 ? shortDuration : duration)(seconds * 1000);
const FORMATS = new Map(
  Object.entries({
    bytes,
    ratio: percent,
    counter: shortNumber,
    seconds: timeText,
  }),
);

/** An agent sends the words of a script only with a problem, so its figures stand for them. */
function figuresOf({ series, value }: Group): string[] {
  const infos = series.filter(({ metric }) => metric === 'script_value_info');
  return infos.slice(0, FIGURES_MAX).map(({ labels: { label = '', unit = '' } }) => {
    const figure = value('script_value', { label }) ?? 0;
    return `${label} ${FORMATS.get(unit)?.(figure) ?? `${shortNumber(figure)} ${unit}`.trim()}`;
  });
}

export const scriptsOf = (values: readonly LastValue[]): Thing[] =>
  groupsOf(values, /^script_/, 'script').flatMap((group) => {
    const status = group.value('script_status');
    const seconds = group.value('script_duration_seconds');
    if (status === undefined) return [];
    const took = seconds === undefined ? [] : [`the last run took ${timeText(seconds)}`];
    return {
      name: group.name,
      ...(RESULTS[status] ?? { state: 'unknown', tone: 'warn' }),
      detail: [...figuresOf(group), ...took].join(' · '),
      labels: { script: group.name },
    };
  });
