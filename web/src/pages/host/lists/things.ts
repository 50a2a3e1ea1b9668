// A row in a list of a host's page, and the helpers that make rows from the last values of series.
import { inOrder } from '../../../parts/format.ts';
import type { LastValue } from '../past.ts';

export type Tone = 'ok' | 'warn' | 'bad' | undefined;

export interface Thing {
  readonly name: string;
  readonly state: string;
  readonly tone: Tone;
  /** Shown below the name. */
  readonly detail?: string;
  /** One for each further column of its list. */
  readonly figures?: readonly string[];
  /** The labels that the alerts about it have. */
  readonly labels?: Readonly<Record<string, string>>;
  /** The unit whose log lines belong to it. */
  readonly unit?: string;
  /** The path to which its name leads. */
  readonly path?: string | undefined;
  readonly isChosen?: boolean;
}

export const isBroken = ({ tone }: { readonly tone: Tone }): boolean => tone === 'bad' || tone === 'warn';

const rankOf = ({ tone }: Thing): number => ['bad', 'warn', 'ok', undefined].indexOf(tone);

export const brokenFirst = <One extends Thing>(things: readonly One[]): One[] =>
  things.toSorted((a, b) => rankOf(a) - rankOf(b) || inOrder(a.name, b.name));

/** The series of one thing. */
export interface Group {
  readonly name: string;
  readonly series: readonly LastValue[];
  /** The value of the first series of this metric that has these labels. */
  readonly value: (metric: string, labels?: Readonly<Record<string, string>>) => number | undefined;
  /** The values of a label in the series of this metric that are not 0. */
  readonly raised: (metric: string, label: string) => string[];
}

/** Groups the series whose metric matches by a label. Those without that label are left out. */
export function groupsOf(values: readonly LastValue[], metrics: RegExp, label: string): Group[] {
  const byName = new Map<string, LastValue[]>();
  for (const one of values) {
    const name = one.labels[label];
    if (name !== undefined && metrics.test(one.metric)) byName.set(name, [...(byName.get(name) ?? []), one]);
  }
  return Array.from(byName, ([name, series]) => ({
    name,
    series,
    value: (metric, labels = {}) =>
      series.find((one) => one.metric === metric && Object.keys(labels).every((key) => one.labels[key] === labels[key]))
        ?.value,
    raised: (metric, key) =>
      series.flatMap((one) => (one.metric === metric && one.value > 0 ? (one.labels[key] ?? '') : [])),
  }));
}

/** The value of a series with a reason is the time of that reason, so the highest one is the newest. */
export const newestReason = (series: readonly LastValue[], metric: string): string =>
  series.filter((one) => one.metric === metric).sort((a, b) => b.value - a.value)[0]?.labels['reason'] ?? '';
