// Tells which metrics without a chart of their own are states, facts or times. The name must say so, because a count may also stay at 0 or 1.
import type { Period, State } from '../../charts/bands.ts';
import type { Column } from '../../store/host-rows.ts';
import { gapsIn, usualStep } from '../../store/gaps.ts';
import type { Drawn } from './stepped-chart.tsx';

export interface StateKind {
  /** Keeps the notable value of a step, so that a short outage shows in a long range. */
  readonly fn: 'min' | 'max';
  /** For 0 and 1. */
  readonly states: readonly [State, State];
}

const off = (text: string, fill: State['fill']): State => ({ text, fill, value: 0 });
const on = (text: string, fill: State['fill']): State => ({ text, fill, value: 1 });

const UP: StateKind = { fn: 'min', states: [off('down', 'bad'), on('up', 'ok')] };
const GOOD: StateKind = { fn: 'min', states: [off('no', 'bad'), on('yes', 'ok')] };
const BAD: StateKind = { fn: 'max', states: [off('no', 'ok'), on('yes', 'bad')] };
const PLAIN: StateKind = { fn: 'max', states: [off('0', 'shade-0'), on('1', 'shade-4')] };
/** Its labels are the content, and its value is always 1. */
export const FACTS: StateKind = { ...PLAIN };
/** Its value is a time in seconds since 1970, or 0 for never. */
export const TIMES: StateKind = { ...PLAIN };

/** Smaller values are durations. */
const EARLIEST = 1e8;

/** The first match counts. */
const KINDS: readonly (readonly [RegExp, StateKind | null])[] = [
  // These are counts.
  [/^vedette_(?:peers_up|rules_failing)$|^kube_\w+_(?:replicas|number)_|_(?:slaves|clients|threads)_connected$/, null],
  [/[._]info$/, FACTS],
  [/_(?:timestamp|start_time|boot_time)_seconds$/, TIMES],
  // An unused port is down, and Kubernetes has a series for each answer.
  [/^node_network_(?:up|carrier|dormant)$|^kube_\w+_(?:ready|scheduled|condition|phase)$/, PLAIN],
  [/(?:^|[._])up$/, UP],
  [/[._](?:success|successful|ok|ready|healthy|connected|synchronized)$|^vedette_history_complete$/, GOOD],
  [/[._](?:failing|down|error|alarm)$|_refusing_|^probe_failed_|^vedette_history_removed_early$/, BAD],
  [/[._](?:state|status|enabled|leader|online|readonly|read_only|ssl)$|_(?:is|has)_/, PLAIN],
];

export const stateKindOf = (metric: string): StateKind | null => KINDS.find(([name]) => name.test(metric))?.[1] ?? null;

/** False if the values show that the name has misled. */
export function fits(kind: StateKind, columns: Iterable<Column>): boolean {
  const isAllowed = (value: number) =>
    value === 0 ? kind !== FACTS : kind === TIMES ? value >= EARLIEST && value < 1e3 * EARLIEST : value === 1;
  return [...columns].every(({ values }) => values.every((value) => Number.isNaN(value) || isAllowed(value)));
}

/** The times in which a series kept its value, oldest first. A value lasts until the next one, but not through a gap. */
export function periodsOf({ states }: StateKind, { times, end, step }: Drawn, values: readonly number[]): Period[] {
  const samples = times.flatMap((time, at) => (Number.isNaN(values[at] ?? Number.NaN) ? [] : { time, at }));
  const own = samples.map(({ time }) => time);
  const lastBeforeGap = new Set(gapsIn(own, end, { start: own[0] ?? 0, step }).map(([from]) => from));
  const usual = usualStep(own, step);
  const periods: Period[] = [];
  samples.forEach(({ time, at }, index) => {
    const state = states[values[at] === 0 ? 0 : 1];
    const next = own[index + 1] ?? Math.max(end, time + step);
    const to = lastBeforeGap.has(time) ? time + usual : next;
    const before = periods.at(-1);
    if (before?.state === state) before.to = to;
    else periods.push({ state, from: time, to });
    if (to < next) periods.push({ state: null, from: to, to: next });
  });
  return periods;
}
