// Puts the samples of a shard into requests of remote write, and remembers how far each series has been sent. That serves two purposes:
//
//   - Agents do not say when a series ends, but the receiver needs a stale marker.
//   - Files are read by the times of samples, and the log by entries, so the two overlap. Prometheus refuses a whole request that repeats an
//     older sample, so the overlap must be left out.
import { cached } from '../../base/cached.ts';
import type { AppliedEntry, HostRows, SampleRecord, SeriesDefinition } from '../model/frame.ts';
import { isDerived } from '../host-figures/derived.ts';
import type { HostId, Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { seriesKey } from '../model/names.ts';
import { STALE, timeAt } from '../series/sample-record.ts';
import { unpack } from '../model/series-codec.ts';
import type { WriteRequestDraft } from './encode-write-request.ts';
import { partNames, type SentSamples, type SentValue, visitHistograms } from './sent-histograms.ts';

interface Series {
  readonly host: HostId;
  definition: SeriesDefinition;
  /** The time of its newest sample that was sent, and of the newest one that came from the files. */
  newestMs: Millis;
  filedMs: Millis;
  /** About the longest of its recent intervals; 0 until it has two samples. */
  intervalMs: Millis;
  /** True if it comes in rows, and has not ended. Records bring their own markers. */
  needsMarker: boolean;
  /** The timestamp of the entry that had it last. */
  seenMs: Millis;
}

interface Host {
  readonly id: HostId;
  readonly series: Map<string, Series>;
  /** The time of the row at which its series were last checked for their end. */
  checkedMs: Millis;
}

const { lateMs, overlapMs, markerAgeMaxMs } = limits.remoteWrite;
/** A series ends when its host has gone on without it for this time, and for this many of its intervals, as in PromQL (promql/staleness.ts). */
const END_AFTER_MS = 15_000;
const END_AFTER_INTERVALS = 3;
const CHECK_EVERY_MS = 5_000;
/** A series is remembered for as long as the files may give one of its samples again. */
const KEPT_MS = lateMs + limits.frames.futureMaxMs;
const FORGET_EVERY_MS = 60_000;
const NEVER = Number.NEGATIVE_INFINITY;

export class SentSeries {
  readonly #hosts = new Map<HostId, Host>();
  /** Nothing is known of the entries before this time. Another leader has sent them. */
  readonly #knownFromMs: Millis;
  #stampMs: Millis;
  #forgottenAt: Millis;
  /** The start of the range that was last read from the files. */
  #filedFromMs = Number.POSITIVE_INFINITY;

  constructor(knownFromMs: Millis) {
    this.#knownFromMs = knownFromMs;
    this.#stampMs = knownFromMs;
    this.#forgottenAt = knownFromMs;
  }

  addEntry({ stampMs, rows, samples, hosts }: Omit<AppliedEntry, 'index'>, draft: WriteRequestDraft): void {
    this.#stampMs = stampMs;
    for (const block of rows) this.#addRows(block, draft);
    for (const record of samples) this.#addRecord(record, draft);
    for (const { host, timestamps } of rows) this.#endMissing(this.#hostOf(host), timestamps.at(-1) ?? 0, draft);
    for (const { host, state } of hosts)
      if (state === 'offline' || state === 'retired')
        for (const series of this.#hosts.get(host)?.series.values() ?? []) end(series, stampMs, draft);
    if (Math.abs(stampMs - this.#forgottenAt) >= FORGET_EVERY_MS) this.#forgetIdle();
  }

  /** Call this when the entries from `fromMs` on have left the log. @returns the time of the first sample to read from the files. */
  beginFiles(fromMs: Millis): Millis {
    // A sample is older than its entry. Going far back is free of repeats only if it is known what was sent then.
    this.#filedFromMs = Math.max(fromMs - lateMs, Math.min(fromMs, this.#knownFromMs) - overlapMs);
    return this.#filedFromMs;
  }

  /** Adds the samples from files that were not sent yet. */
  addFiled({ host, definition, times, values }: SentSamples, draft: WriteRequestDraft): void {
    const series = this.#seriesOf(this.#hostOf(host), seriesKey(definition), definition);
    for (let sample = 0; sample < times.length; sample++) {
      const time = times[sample] ?? 0;
      if (time <= series.newestMs) continue;
      put(series, time, values[sample] as SentValue, draft);
      series.filedMs = time;
      series.seenMs = Math.max(series.seenMs, time);
    }
  }

  #addRows({ host: id, schema, timestamps, packed }: HostRows, draft: WriteRequestDraft): void {
    const host = this.#hostOf(id);
    const values = unpack(packed);
    schema.series.forEach((definition, column) => {
      const series = this.#seriesOf(host, schema.keys[column] ?? '', definition);
      timestamps.forEach((time, row) => {
        const value = values[column * timestamps.length + row] ?? Number.NaN;
        if (Number.isNaN(value)) return;
        series.needsMarker ||= time >= series.newestMs;
        if (!this.#wasFiled(series, time)) put(series, time, value, draft);
      });
    });
  }

  #addRecord(record: SampleRecord, draft: WriteRequestDraft): void {
    const { schema, columns, values } = record;
    const host = this.#hostOf(record.host);
    const add = (key: string, definition: SeriesDefinition, time: Millis, value: SentValue): void => {
      const series = this.#seriesOf(host, key, definition);
      series.needsMarker = false;
      if (!this.#wasFiled(series, time)) put(series, time, value, draft);
    };
    const parts = partNames(schema);
    columns.forEach((column, at) => {
      const definition = schema.series[column];
      if (definition === undefined || isDerived(definition) || parts?.[column] !== undefined) return;
      add(schema.keys[column] ?? '', definition, timeAt(record, at), values[at] ?? Number.NaN);
    });
    if (parts !== null)
      visitHistograms(record, ({ key, definition }, time, value) => add(key, definition, time, value));
  }

  #wasFiled(series: Series, time: Millis): boolean {
    return time <= series.filedMs && time >= this.#filedFromMs;
  }

  #endMissing(host: Host, rowMs: Millis, draft: WriteRequestDraft): void {
    if (Math.abs(rowMs - host.checkedMs) < CHECK_EVERY_MS) return;
    host.checkedMs = rowMs;
    for (const series of host.series.values()) {
      // Without an interval, a series that is scraped once a minute would end after its first sample.
      const afterMs = Math.max(END_AFTER_MS, END_AFTER_INTERVALS * (series.intervalMs || 60_000));
      if (rowMs - series.newestMs > afterMs) end(series, rowMs, draft);
    }
  }

  #forgetIdle(): void {
    this.#forgottenAt = this.#stampMs;
    for (const { id, series: all } of this.#hosts.values()) {
      for (const [key, { seenMs }] of all) if (this.#stampMs - seenMs > KEPT_MS) all.delete(key);
      if (all.size === 0) this.#hosts.delete(id);
    }
  }

  #hostOf(id: HostId): Host {
    return cached(this.#hosts, id, () => ({ id, series: new Map(), checkedMs: NEVER }));
  }

  #seriesOf(host: Host, key: string, definition: SeriesDefinition): Series {
    let series = host.series.get(key);
    if (series === undefined) {
      series = {
        host: host.id,
        definition,
        newestMs: NEVER,
        filedMs: NEVER,
        intervalMs: 0,
        needsMarker: false,
        seenMs: 0,
      };
      host.series.set(key, series);
    }
    // The unit and kind are part of the name. The same object is kept otherwise, because its labels are already encoded.
    if (series.definition.unit !== definition.unit || series.definition.kind !== definition.kind)
      series.definition = definition;
    series.seenMs = this.#stampMs;
    return series;
  }
}

function put(series: Series, time: Millis, value: SentValue, draft: WriteRequestDraft): void {
  if (typeof value === 'number') draft.add(series, time, value);
  else draft.addHistogram(series, time, value);
  if (time <= series.newestMs) return;
  if (series.newestMs !== NEVER) series.intervalMs = Math.max(time - series.newestMs, 0.75 * series.intervalMs);
  series.newestMs = time;
}

/** The marker comes right after the last sample. If more samples were only late, a later marker would make the receiver refuse them. */
function end(series: Series, nowMs: Millis, draft: WriteRequestDraft): void {
  if (series.needsMarker && nowMs - series.newestMs <= markerAgeMaxMs) draft.add(series, series.newestMs + 1, STALE);
  series.needsMarker = false;
}
