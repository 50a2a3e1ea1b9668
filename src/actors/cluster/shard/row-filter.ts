// Drops rows that are already stored or proposed, so that the log has only new ones. This is why subscribers get each row once. Stored rows
// are recognised only while they are in memory (window/hot-window.ts).
//
//   new timestamp                            the whole row is new
//   known timestamp, same values             nothing is new
//   known timestamp, other values or series  a row with only these values; each changed value counts as a conflict
import type { HostRows } from '../../../core/data/model/frame.ts';
import type { HostId, Millis } from '../../../core/base/ids.ts';
import { pack, selectRows, unpack } from '../../../core/data/model/series-codec.ts';
import { columnOf, type WritableWindow } from './window/hot-window.ts';

/** The value of a series; NaN if there is none. See `columnOf` for `likely`. */
type ValueOf = (key: string, likely: number) => number;

interface InflightRow<Entry> {
  readonly entry: Entry;
  readonly value: ValueOf;
}

/** The rows of entries that were proposed, but have no outcome yet. */
export interface InflightRows<Entry> {
  add(entry: Entry, rows: HostRows): void;
  /** Forgets the entry, because its outcome is known. */
  remove(entry: Entry): void;
  at(host: HostId, time: Millis): readonly InflightRow<Entry>[];
  clear(): void;
}

const NONE: readonly never[] = [];

export function createInflightRows<Entry>(): InflightRows<Entry> {
  const byHost = new Map<HostId, Map<Millis, InflightRow<Entry>[]>>();
  const rowsOf = new Map<Entry, HostRows[]>();
  return {
    add(entry, rows) {
      const { host, timestamps } = rows;
      const times = byHost.get(host) ?? new Map<Millis, InflightRow<Entry>[]>();
      byHost.set(host, times);
      const value = valuesByKey(rows);
      timestamps.forEach((time, row) => {
        const inflightRow = { entry, value: (key: string, likely: number) => value(key, likely, row) };
        const sameTime = times.get(time);
        if (sameTime === undefined) times.set(time, [inflightRow]);
        else sameTime.push(inflightRow);
      });
      const entryRows = rowsOf.get(entry);
      if (entryRows === undefined) rowsOf.set(entry, [rows]);
      else entryRows.push(rows);
    },
    remove(entry) {
      for (const { host, timestamps } of rowsOf.get(entry) ?? NONE) {
        const times = byHost.get(host);
        for (const time of timestamps) {
          const remaining = times?.get(time)?.filter((other) => other.entry !== entry) ?? NONE;
          if (remaining.length > 0) times?.set(time, [...remaining]);
          else times?.delete(time);
        }
        if (times?.size === 0) byHost.delete(host);
      }
      rowsOf.delete(entry);
    },
    at: (host, time) => byHost.get(host)?.get(time) ?? NONE,
    clear() {
      byHost.clear();
      rowsOf.clear();
    },
  };
}

/** Most rows are never read, so a row is unpacked only when it is first needed. */
function valuesByKey({ schema, timestamps, packed }: HostRows): (key: string, likely: number, row: number) => number {
  let values: Float64Array | null = null;
  return (key, likely, row) => {
    values ??= unpack(packed);
    const column = columnOf(schema, key, likely);
    return column < 0 ? Number.NaN : (values[column * timestamps.length + row] ?? Number.NaN);
  };
}

export interface Filtered<Entry> {
  /** The new rows; null if there are none. */
  readonly rows: HostRows | null;
  /** The proposed entries with rows at the same times. Dropped values may be stored only once these are applied. */
  readonly waitsFor: ReadonlySet<Entry>;
  readonly duplicates: number;
  readonly conflicts: number;
}

export function filterRows<Entry>(
  proposed: HostRows,
  window: WritableWindow,
  inflight: InflightRows<Entry>,
): Filtered<Entry> {
  const { host, schema, timestamps, packed } = proposed;
  const waitsFor = new Set<Entry>();
  const kept: number[] = [];
  /** A copy of the values, with NaN for those that are already stored or proposed; null while all timestamps are new. */
  let masked: Float64Array | null = null;
  let duplicates = 0;
  let conflicts = 0;
  timestamps.forEach((time, row) => {
    const stored = window.valuesAt(host, time);
    const inflightRows = inflight.at(host, time);
    if (stored === null && inflightRows.length === 0) {
      kept.push(row);
      return;
    }
    masked ??= unpack(packed).slice();
    let newValues = 0;
    for (let column = 0; column < schema.keys.length; column++) {
      const at = column * timestamps.length + row;
      const value = masked[at] ?? Number.NaN;
      if (Number.isNaN(value)) continue;
      const known = newestKnown(schema.keys[column] ?? '', column, stored, inflightRows);
      if (known !== value) newValues++;
      else masked[at] = Number.NaN;
      if (known !== value && !Number.isNaN(known)) conflicts++;
    }
    for (const { entry } of inflightRows) waitsFor.add(entry);
    if (newValues > 0) kept.push(row);
    else duplicates++;
  });
  return { rows: selectKept(proposed, kept, masked === null ? packed : pack(masked)), waitsFor, duplicates, conflicts };
}

function selectKept(proposed: HostRows, kept: readonly number[], packed: Uint8Array): HostRows | null {
  const { timestamps } = proposed;
  if (kept.length === 0) return null;
  if (kept.length === timestamps.length) return packed === proposed.packed ? proposed : { ...proposed, packed };
  return {
    ...proposed,
    timestamps: kept.map((row) => timestamps[row] ?? 0),
    packed: selectRows(packed, timestamps.length, kept),
  };
}

function newestKnown(
  key: string,
  column: number,
  stored: ValueOf | null,
  inflightRows: readonly { readonly value: ValueOf }[],
): number {
  for (const { value } of inflightRows.toReversed()) {
    const found = value(key, column);
    if (!Number.isNaN(found)) return found;
  }
  return stored?.(key, column) ?? Number.NaN;
}
