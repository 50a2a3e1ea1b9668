// Drops samples that are already stored or proposed, as row-filter.ts does for rows. Nearly every sample is newer than all others of its
// series, which one comparison shows. Only the rest are looked up.
import { cached } from '../../../core/cached.ts';
import type { SampleRecord } from '../../../core/frame.ts';
import type { HostId, Millis } from '../../../core/ids.ts';
import { selectSamples, timeAt } from '../../../core/series/sample-record.ts';
import type { SeriesStore, StoredSeries } from './series-store.ts';

export interface FilteredSamples<Entry> {
  /** The new samples; null if there are none. */
  readonly record: SampleRecord | null;
  /** The proposed entries with samples of the same series and times. Dropped samples may be stored only once these are applied. */
  readonly waitsFor: ReadonlySet<Entry>;
  /** New samples that replace another value. */
  readonly conflicts: number;
}

interface Proposed<Entry> {
  readonly entry: Entry;
  readonly record: SampleRecord;
  /** Made when the first sample is looked up. */
  values?: ReadonlyMap<StoredSeries | undefined, ReadonlyMap<Millis, number>>;
}

export class SampleFilter<Entry> {
  readonly #store: () => SeriesStore;
  /** The records of entries that have no outcome yet, oldest first. */
  readonly #proposed = new Map<HostId, Proposed<Entry>[]>();

  constructor(store: () => SeriesStore) {
    this.#store = store;
  }

  /** Returns the new samples, and notes that `entry` has them. */
  take(record: SampleRecord, entry: Entry): FilteredSamples<Entry> {
    const store = this.#store();
    const { host, columns, values } = record;
    const seriesAt = store.bind(host, record.schema);
    const waitsFor = new Set<Entry>();
    const kept: number[] = [];
    let conflicts = 0;
    for (let at = 0; at < values.length; at++) {
      const series = seriesAt(columns[at] ?? 0);
      const time = timeAt(record, at);
      const isNewest = time > series.newest && time > series.proposedMs;
      const known = isNewest ? undefined : this.#valueOf(series, time, waitsFor);
      if (Object.is(known, values[at])) continue;
      if (known !== undefined) conflicts++;
      store.noteProposed(series, time);
      kept.push(at);
    }
    const fresh = selectSamples(record, kept);
    if (fresh !== null) cached(this.#proposed, host, () => []).push({ entry, record: fresh });
    return { record: fresh, waitsFor, conflicts };
  }

  /** Forgets the entry, because its outcome is known. */
  remove(entry: Entry): void {
    for (const [host, all] of this.#proposed) {
      const left = all.filter((proposed) => proposed.entry !== entry);
      if (left.length > 0) this.#proposed.set(host, left);
      else this.#proposed.delete(host);
    }
  }

  clear(): void {
    this.#proposed.clear();
  }

  #valueOf(series: StoredSeries, time: Millis, waitsFor: Set<Entry>): number | undefined {
    const all = this.#proposed.get(series.host.id) ?? [];
    for (let at = all.length - 1; at >= 0; at--) {
      const proposed = all[at];
      if (proposed === undefined) continue;
      const value = (proposed.values ??= this.#valuesOf(proposed.record)).get(series)?.get(time);
      if (value === undefined) continue;
      waitsFor.add(proposed.entry);
      return value;
    }
    return this.#store().samples(series, time, time).values[0];
  }

  #valuesOf(record: SampleRecord): NonNullable<Proposed<Entry>['values']> {
    const seriesAt = this.#store().lookUp(record.host, record.schema);
    const values = new Map<StoredSeries | undefined, Map<Millis, number>>();
    record.values.forEach((value, at) =>
      cached(values, seriesAt(record.columns[at] ?? 0), () => new Map()).set(timeAt(record, at), value),
    );
    return values;
  }
}
