// The rows of one host in the browser: a column of timestamps, and a column of values for each series, oldest first. Old rows are dropped.
import type { Json } from '../parts/api.ts';
import type { Rows, Series } from '../stream/rows.ts';
import { DERIVED_FROM } from './agent-series.ts';

export interface Column {
  /** `isReduced` is true if the brokers have computed a value for each step. That of a counter is its rate. */
  readonly series: Series & { readonly isReduced?: boolean };
  /** One for each timestamp. NaN: no sample. */
  readonly values: readonly number[];
}

/** Times are in seconds since 1970. */
export interface Table {
  readonly times: readonly number[];
  /** By `name` or `name{key="value",…}`. */
  readonly columns: ReadonlyMap<string, Column>;
}

export const NO_TABLE: Table = { times: [], columns: new Map() };

export interface HostRows extends Table {
  add(rows: Rows): void;
  /** Returns the rows of a range, and one more on each side, so that lines reach its edges. */
  between(from: number, to: number): Table;
}

interface GrowingColumn extends Column {
  values: number[];
}

/** Rows are dropped in large steps, because every drop moves all columns. */
const DROP_AT_LEAST = 60;

/** A derived series has the key of the agent's series that it stands for. A counter has its own, because the two have other totals. */
function seriesKey({ metric, labels, isCounter }: Series): string {
  const pairs = Object.entries(labels)
    .filter(([key]) => isCounter || key !== DERIVED_FROM)
    .sort(([a], [b]) => (a < b ? -1 : 1));
  return pairs.length === 0
    ? metric
    : `${metric}{${pairs.map(([key, value]) => `${key}=${JSON.stringify(value)}`).join(',')}}`;
}

/** The index of the first row at or after `time`. */
function indexOf(times: readonly number[], time: number): number {
  let low = 0;
  let high = times.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((times[middle] ?? 0) < time) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** A series that the brokers have reduced is no counter: the differences between its steps are not its growth. */
export function rowsOf({ hostId, timestamps, columns }: Json<'HostMetrics'>, isReduced = false): Rows {
  return {
    hostId,
    timestamps,
    series: columns.map(({ metric, labels, unit, kind }) => ({
      metric,
      labels,
      unit,
      isReduced,
      isCounter: !isReduced && kind === 'counter',
    })),
    value: (s, r) => columns[s]?.values[r] ?? Number.NaN,
  };
}

export function createHostRows(keepSeconds: number): HostRows {
  let times: number[] = [];
  const columns = new Map<string, GrowingColumn>();
  const knownKeys = new WeakMap<readonly Series[], string[]>();

  function keysOf(series: readonly Series[]): string[] {
    let keys = knownKeys.get(series);
    if (keys === undefined) {
      keys = series.map(seriesKey);
      knownKeys.set(series, keys);
    }
    return keys;
  }

  /** Inserts rows between others: late ones, and older ones that were requested later. */
  function makeRoom(added: readonly number[]): void {
    const before = times;
    times = [...new Set([...before, ...added])].sort((a, b) => a - b);
    const places = before.map((time) => indexOf(times, time));
    for (const column of columns.values()) {
      const values = new Array<number>(times.length).fill(Number.NaN);
      places.forEach((place, at) => {
        values[place] = column.values[at] ?? Number.NaN;
      });
      column.values = values;
    }
  }

  function append(added: readonly number[]): void {
    times.push(...added);
    for (const { values } of columns.values()) for (const _ of added) values.push(Number.NaN);
  }

  function trim(): void {
    const drop = indexOf(times, (times.at(-1) ?? 0) - keepSeconds);
    if (drop < DROP_AT_LEAST) return;
    times.splice(0, drop);
    for (const [key, { values }] of columns) {
      values.splice(0, drop);
      // Programs and containers come and go.
      if (values.every(Number.isNaN)) columns.delete(key);
    }
  }

  return {
    get times() {
      return times;
    },
    columns,
    add({ timestamps, series, value }) {
      const added = timestamps.map((timestamp) => timestamp / 1000);
      if ((added[0] ?? 0) > (times.at(-1) ?? 0)) append(added);
      else if (added.some((time) => times[indexOf(times, time)] !== time)) makeRoom(added);
      const rows = added.map((time) => indexOf(times, time));
      keysOf(series).forEach((key, s) => {
        const definition = series[s];
        if (definition === undefined) return;
        let column = columns.get(key);
        if (column === undefined) {
          column = { series: definition, values: new Array<number>(times.length).fill(Number.NaN) };
          columns.set(key, column);
        }
        const { values } = column;
        rows.forEach((at, r) => {
          // A row may arrive in several parts, so a gap in one must not erase the sample of another.
          if (!Number.isNaN(value(s, r))) values[at] = value(s, r);
        });
      });
      trim();
    },
    between(from, to) {
      const first = Math.max(0, indexOf(times, from) - 1);
      const end = indexOf(times, to) + 1;
      const slices = [...columns].map(
        ([key, { series, values }]) => [key, { series, values: values.slice(first, end) }] as const,
      );
      return { times: times.slice(first, end), columns: new Map(slices) };
    },
  };
}
