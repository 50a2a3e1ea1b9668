// Drops samples that are already stored or proposed, as row-filter.ts does for rows. Nearly every sample is newer than all others of its
// series, which one comparison shows. Only the rest are looked up. It also refuses new series beyond the limits (series-limits.ts).
//
// Invariants
//   1. A refused series leaves nothing behind: neither in the store, nor in a schema that the log does not have yet.
//   2. Of a native histogram, all parts are kept or none. Its time keeps the first histogram, because the parts of two would mix.
import { cached } from '../../../../core/base/cached.ts';
import type { SampleRecord, Schema } from '../../../../core/data/model/frame.ts';
import type { BrokerId, HostId, Millis } from '../../../../core/base/ids.ts';
import { histogramsIn } from '../../../../core/data/histograms/in-records.ts';
import { isMeasured, selectSamples, STALE, timeAt } from '../../../../core/data/series/sample-record.ts';
import { filtered, overlaid, type TimesAndValues } from '../../../../core/data/series/sorted-samples.ts';
import type { RefusedSamples } from '../row-proposal.ts';
import type { SchemaCache } from '../schemas.ts';
import { SchemaPart } from './schema-part.ts';
import { type LimitName, limitOfMore, limitText, reachedLimit, type SeriesLimits } from './series-limits.ts';
import type { SeriesStore, StoredSeries } from './series-store.ts';

export interface FilteredSamples<Entry> {
  /** The new samples; null if there are none. */
  readonly record: SampleRecord | null;
  /** The proposed entries with samples of the same series and times. Dropped samples may be stored only once these are applied. */
  readonly waitsFor: ReadonlySet<Entry>;
  /** New samples that replace another value. */
  readonly conflicts: number;
  readonly refused: RefusedSamples | null;
}

export interface SampleFilterPorts {
  readonly self: BrokerId;
  readonly series: () => SeriesStore;
  readonly seriesLimits: () => SeriesLimits;
  readonly intern: SchemaCache['intern'];
  /** True if an entry can use the schema without its series. */
  readonly isLogged: (schema: Schema) => boolean;
}

interface Proposed<Entry> {
  readonly entry: Entry;
  readonly record: SampleRecord;
  /** Made when the first sample is looked up. */
  values?: ReadonlyMap<StoredSeries | undefined, ReadonlyMap<Millis, number>>;
}

export class SampleFilter<Entry> {
  readonly #ports: SampleFilterPorts;
  /** The records of entries that have no outcome yet, oldest first. */
  readonly #proposed = new Map<HostId, Proposed<Entry>[]>();
  /** For schemas with refused series, the others. A sender that stays over a limit gets the same part each time, which is logged once. */
  readonly #accepted = new WeakMap<Schema, SchemaPart>();

  constructor(ports: SampleFilterPorts) {
    this.#ports = ports;
  }

  /** Returns the new samples, and notes that `entry` has them. */
  take(record: SampleRecord, entry: Entry): FilteredSamples<Entry> {
    const store = this.#ports.series();
    const seriesLimits = this.#ports.seriesLimits();
    const { host, schema, columns, values } = record;
    const waitsFor = new Set<Entry>();
    const kept: number[] = [];
    let find = store.lookUp(host, schema);
    let reached = reachedLimit(store.useOf(host), seriesLimits);
    let conflicts = 0;
    let refused = 0;
    let refusedHistograms = 0;
    const histograms = histogramsIn(record);
    const parts = histograms.length === 0 ? null : new Set(histograms.flat());
    for (let at = 0; at < values.length; at++) {
      if (parts?.has(at) === true) continue;
      const column = columns[at] ?? 0;
      const time = timeAt(record, at);
      let series = find(column);
      const known = this.#valueOf(series, time, waitsFor);
      if (Object.is(known, values[at])) continue;
      const wasActive = series?.isActive === true;
      if (!wasActive && reached !== null && (series === undefined || values[at] !== STALE)) {
        // The stale marker of a series that was never stored has nothing to end, so nothing is lost.
        if (values[at] !== STALE) refused++;
        continue;
      }
      if (series === undefined) {
        series = store.bind(host, schema)(column);
        // The host may be new, too.
        find = store.lookUp(host, schema);
      }
      if (known !== undefined) conflicts++;
      store.noteProposed(series, time);
      if (!wasActive) reached = reachedLimit(store.useOf(host), seriesLimits);
      kept.push(at);
    }
    for (const positions of histograms) {
      const outcome = this.#takeHistogram(record, positions, seriesLimits, waitsFor);
      if (outcome === 'new') kept.push(...positions);
      else if (outcome !== 'repeated') {
        refusedHistograms++;
        reached = outcome;
      }
    }
    if (parts !== null) {
      kept.sort((a, b) => a - b);
      find = store.lookUp(host, schema);
    }
    let fresh = selectSamples(record, kept);
    if (fresh !== null && reached !== null && !this.#ports.isLogged(schema)) fresh = this.#withoutRefused(fresh, find);
    if (fresh !== null) cached(this.#proposed, host, () => []).push({ entry, record: fresh });
    const samples = refused + refusedHistograms;
    if (samples === 0 || reached === null) return { record: fresh, waitsFor, conflicts, refused: null };
    const message = limitText(reached, seriesLimits, host, this.#ports.self);
    return { record: fresh, waitsFor, conflicts, refused: { samples, histograms: refusedHistograms, message } };
  }

  /** @param positions those of its parts in the record. @returns the name of a limit if that keeps it out. */
  #takeHistogram(
    record: SampleRecord,
    positions: readonly number[],
    seriesLimits: SeriesLimits,
    waitsFor: Set<Entry>,
  ): 'new' | 'repeated' | LimitName {
    const store = this.#ports.series();
    const { host, schema } = record;
    const time = timeAt(record, positions[0] ?? 0);
    const columns = positions.map((at) => record.columns[at] ?? 0);
    const stored = columns.map(store.lookUp(host, schema));
    if (stored.some((series) => (this.#valueOf(series, time, waitsFor) ?? STALE) !== STALE)) return 'repeated';
    const inactive = stored.filter((series) => series?.isActive !== true).length;
    const reached = limitOfMore(store.useOf(host), inactive, seriesLimits);
    if (reached !== null) return reached;
    const seriesAt = store.bind(host, schema);
    for (const column of columns) store.noteProposed(seriesAt(column), time);
    return 'new';
  }

  #withoutRefused(record: SampleRecord, find: (column: number) => StoredSeries | undefined): SampleRecord | null {
    const { schema, columns } = record;
    const before = this.#accepted.get(schema);
    if (before !== undefined && columns.every((column) => before.has(column))) return before.select(record);
    const stored = [...schema.series.keys()].filter((column) => find(column) !== undefined);
    if (stored.length === schema.series.length) return record;
    const part = new SchemaPart(schema, stored, this.#ports.intern);
    this.#accepted.set(schema, part);
    return part.select(record);
  }

  /** The measured samples that are stored or proposed for a series. The arrays are valid only until the next call at any store. */
  historyOf(series: StoredSeries): TimesAndValues {
    const pending = new Map<Millis, number>();
    for (const proposed of this.#proposed.get(series.host.id) ?? [])
      (proposed.values ??= this.#valuesOf(proposed.record))
        .get(series)
        ?.forEach((value, time) => pending.set(time, value));
    const times = Float64Array.from(pending.keys()).sort();
    const values = times.map((time) => pending.get(time) ?? Number.NaN);
    const stored = this.#ports.series().samples(series, 0, Number.POSITIVE_INFINITY);
    return filtered(overlaid(stored, { times, values }), isMeasured);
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

  /** The value that is stored or proposed for this time. */
  #valueOf(series: StoredSeries | undefined, time: Millis, waitsFor: Set<Entry>): number | undefined {
    const isNewest = series === undefined || (time > series.newest && time > series.proposedMs);
    return isNewest ? undefined : this.#lookUp(series, time, waitsFor);
  }

  #lookUp(series: StoredSeries, time: Millis, waitsFor: Set<Entry>): number | undefined {
    const all = this.#proposed.get(series.host.id) ?? [];
    for (let at = all.length - 1; at >= 0; at--) {
      const proposed = all[at];
      if (proposed === undefined) continue;
      const { times } = proposed.record;
      if (time < (times[0] ?? 0) || time > (times[times.length - 1] ?? 0)) continue;
      const value = (proposed.values ??= this.#valuesOf(proposed.record)).get(series)?.get(time);
      if (value === undefined) continue;
      waitsFor.add(proposed.entry);
      return value;
    }
    return this.#ports.series().samples(series, time, time).values[0];
  }

  #valuesOf(record: SampleRecord): NonNullable<Proposed<Entry>['values']> {
    const seriesAt = this.#ports.series().lookUp(record.host, record.schema);
    const values = new Map<StoredSeries | undefined, Map<Millis, number>>();
    record.values.forEach((value, at) =>
      cached(values, seriesAt(record.columns[at] ?? 0), () => new Map()).set(timeAt(record, at), value),
    );
    return values;
  }
}
