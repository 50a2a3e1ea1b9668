// Runs on the leader of a shard, before its sample filter: gives each cumulative sample of OTLP its series, and each new count its zero
// (docs/decisions/0026-a-series-has-one-sender.md).
//
//   the run of a sample …                          its series
//   holds the series                               that one. Nearly all samples end here
//   has begun after the holder's last sample       that one, from a zero at its start. This is a restart
//   has begun earlier, or returns after another    one of its own, with SENDER_LABEL. It goes on from its last value, or from a zero
//
// Invariants
//   1. Between two zeros, a counter has the samples of one run.
//   2. What a run has counted is in one series: when it moves, its new series begins with its last value in the old one.
//   3. The series of a run's own is named after that run alone, so any leader finds it again.
import { hash32 } from '../../../../core/base/hash.ts';
import type { HostId, Millis } from '../../../../core/base/ids.ts';
import { instanceName } from '../../../../core/base/instances.ts';
import { limits } from '../../../../core/base/limits.ts';
import { COUNT_PART, partOf, withoutPart } from '../../../../core/data/histograms/parts.ts';
import type { SampleRecord, SeriesDefinition } from '../../../../core/data/model/frame.ts';
import type { Labels } from '../../../../core/data/model/labels.ts';
import type { Delta } from '../../../../core/data/protocols/otlp-deltas.ts';
import { SENDER_LABEL, type Sent } from '../../../../core/data/protocols/otlp-sender.ts';
import { isCountStart, selectSamples, STALE, timeAt } from '../../../../core/data/series/sample-record.ts';
import { between } from '../../../../core/data/series/sorted-samples.ts';
import type { SampleFilterPorts } from '../series/sample-filter.ts';
import type { StoredSeries } from '../series/series-store.ts';
import { AddedSamples, type DataPoint, pointsInTurns } from './added-samples.ts';
import { continuesCount, CountStarts, hasStart } from './count-starts.ts';
import { ResourceNames, withLabels } from './resource-names.ts';
import { isSameRun, type Point, type ReadHistory, runKey, SeriesHolders } from './series-holders.ts';

export interface SendersPorts extends Pick<SampleFilterPorts, 'series' | 'intern'> {
  readonly historyOf: ReadHistory;
}

/** Where a data point goes, and what comes before it. */
interface Place {
  /** The labels that its series get. */
  readonly labels: Labels | null;
  readonly zeroMs?: Millis | undefined;
  /** The series that its run leaves, the time of its last sample there, and whether no other run goes on with it. */
  readonly from?: { readonly labels: Labels | null; readonly lastMs: Millis; readonly ends: boolean };
  /** True if its run does not become the holder. */
  readonly isLate?: boolean;
}

const ownLabels = (labels: Labels | null, point: Point): Labels => ({
  ...labels,
  [SENDER_LABEL]: hash32(runKey(point)).toString(16).padStart(8, '0'),
});

/** It belongs to one leadership, and ends with the first entry that fails, because it knows what is proposed. */
export class Senders {
  #warning = '';
  readonly #ports: SendersPorts;
  readonly #names = new ResourceNames();
  readonly #holders: SeriesHolders;
  readonly #starts = new CountStarts();

  constructor(ports: SendersPorts) {
    this.#ports = ports;
    this.#holders = new SeriesHolders(ports.historyOf);
  }

  /** The deltas of all processes of a resource are added up, so only resources are kept apart. */
  placeDelta(delta: Delta): Delta {
    const { host, sender, timeMs, series } = delta;
    const labels = sender === undefined ? null : this.#names.labelsOf(this.#ports.series(), host, sender, timeMs);
    return labels === null ? delta : { ...delta, series: series.map((one) => withLabels(one, labels)) };
  }

  /**
   * Passes the records that this one becomes to `take`, which must propose each at once.
   * @param take returns false if it has no room. @returns false then, too. It is harmless to place the record again.
   */
  place(record: SampleRecord, sent: Sent, take: (record: SampleRecord, isUsual: boolean) => boolean): boolean {
    const { host } = record;
    const store = this.#ports.series();
    const labels = this.#names.labelsOf(store, host, sent.sender, timeAt(record, record.values.length - 1));
    if (labels === null && this.#isOfHolders(record, sent)) {
      const hasRoom = take(record, true);
      if (hasRoom) this.#noteValues(record, sent);
      return hasRoom;
    }
    for (const points of pointsInTurns(record, sent, store.lookUp(host, record.schema))) {
      const added = new AddedSamples(record);
      const kept: number[] = [];
      const held: [SeriesDefinition, Point][] = [];
      for (const point of points) {
        const place = this.#placeOf(host, point, labels);
        const definition = withLabels(point.definition, place.labels);
        this.#addEarlier(added, host, point, place);
        if (place.labels === null) kept.push(...point.positions);
        else added.addPoint(point, place.labels);
        if (place.isLate !== true && point.value !== STALE) held.push([definition, point]);
      }
      kept.sort((a, b) => a - b);
      for (const one of [added.record(this.#ports.intern), selectSamples(record, kept)])
        if (one !== null && !take(one, false)) return false;
      for (const [definition, point] of held) this.#noteHolder(store.find(host, definition), point);
    }
    return true;
  }

  /** Says which senders may have mixed since the last call; '' if none. */
  takeWarning(): string {
    const warning = this.#warning;
    this.#warning = '';
    return warning;
  }

  #isOfHolders({ host, schema, columns }: SampleRecord, { sender, starts }: Sent): boolean {
    const find = this.#ports.series().lookUp(host, schema);
    return columns.every((column, at) => {
      const holder = this.#holders.get(find(column));
      if (holder !== undefined) return holder.start === starts[at] && holder.process === sender.process;
      // The other parts of a native histogram follow its count.
      return (partOf(schema.series[column] as SeriesDefinition) ?? COUNT_PART) !== COUNT_PART;
    });
  }

  #noteValues(record: SampleRecord, { sender, starts }: Sent): void {
    const find = this.#ports.series().lookUp(record.host, record.schema);
    record.values.forEach((value, at) => {
      const series = find(record.columns[at] ?? 0);
      if (value !== STALE && this.#holders.get(series) !== undefined)
        this.#noteHolder(series, {
          process: sender.process,
          start: starts[at] ?? 0,
          timeMs: timeAt(record, at),
          value,
        });
    });
  }

  #noteHolder(series: StoredSeries | undefined, point: Point): void {
    if (series === undefined) return;
    const holder = this.#holders.get(series);
    if (holder === undefined || !isSameRun(holder, point)) {
      this.#starts.note(series, point);
      return this.#holders.note(series, point);
    }
    if (point.timeMs <= holder.timeMs) return;
    this.#starts.renew(series, point);
    const { definition } = series.indexed;
    // The sum of a histogram falls with each negative observation.
    if (point.value < holder.value && definition.kind === 'counter' && !definition.metric.endsWith('_sum'))
      this.#warn(series, 'has fallen without a new start time');
    holder.timeMs = point.timeMs;
    holder.value = point.value;
  }

  #placeOf(host: HostId, point: DataPoint, labels: Labels | null): Place {
    const store = this.#ports.series();
    const { definition, timeMs } = point;
    const home = store.find(host, withLabels(definition, labels));
    const holder = this.#holders.get(home);
    const ofOwn = ownLabels(labels, point);
    const isHolder = holder !== undefined && isSameRun(holder, point);
    if (!isHolder && this.#hasOwn(host, withLabels(definition, ofOwn), timeMs)) return { labels: ofOwn };
    if (point.value === STALE) return { labels };
    // The resource may have had no further labels until now.
    if (labels !== null && (home === undefined || !this.#isWithin(home, timeMs)))
      for (const before of [ownLabels(null, point), null]) {
        const moved = this.#moved(store.find(host, withLabels(definition, before)), point, before, labels);
        if (moved !== null) return moved;
      }
    if (isHolder) return { labels };
    const startMs = Math.round(point.start);
    const newestMs = home === undefined ? null : this.#newestOf(home);
    if (home === undefined || newestMs === null) return { labels, zeroMs: this.#starts.ofNewSeries(host, point) };
    const followsScript = () => isCountStart(this.#ports.historyOf(home).values.at(-2));
    if (startMs >= newestMs) return { labels, zeroMs: this.#starts.after(newestMs, point, followsScript) };
    const moved = this.#moved(home, point, labels, ofOwn);
    if (moved !== null) return holder === undefined && moved.from?.lastMs === newestMs ? { labels } : moved;
    if (holder !== undefined && continuesCount(holder, point)) return { labels };
    if (hasStart(point)) {
      // An observed counter has its first value at its start time, and has not counted that.
      const atStart = this.#valueAt(home, startMs);
      const isObserved = atStart !== undefined && !isCountStart(atStart);
      return { labels: ofOwn, zeroMs: isObserved ? undefined : this.#starts.ofNewSeries(host, point) };
    }
    // The senders of a gauge are kept apart once one returns with its start. One that starts anew at each of its reports never does.
    if (timeMs >= newestMs && this.#holders.hasFormerEnd(home, startMs, limits.senders.briefMs))
      this.#warn(home, 'has start times that overlap');
    return { labels };
  }

  /** A run returns to its own series also if that has left memory. Otherwise it would continue the count of another run. */
  #hasOwn(host: HostId, definition: SeriesDefinition, timeMs: Millis): boolean {
    const store = this.#ports.series();
    const own = store.find(host, definition);
    return (own !== undefined && this.#isWithin(own, timeMs)) || store.leftAt(host, definition) !== undefined;
  }

  /** False for a time before the first sample. The run may have been in another series then. */
  #isWithin(series: StoredSeries, timeMs: Millis): boolean {
    return timeMs >= Math.min(series.oldest, this.#holders.get(series)?.timeMs ?? Number.POSITIVE_INFINITY);
  }

  /** The time of the newest sample; null if there is none. An entry that has failed leaves `proposedMs` too high. */
  #newestOf(series: StoredSeries): Millis | null {
    const holder = this.#holders.get(series);
    if (holder !== undefined) return Math.max(holder.timeMs, series.newest);
    const isCertain = series.proposedMs <= series.newest && Number.isFinite(series.newest);
    return isCertain ? series.newest : (this.#ports.historyOf(series).times.at(-1) ?? null);
  }

  #valueAt(series: StoredSeries, timeMs: Millis): number | undefined {
    return between(this.#ports.historyOf(series), timeMs, timeMs).values[0];
  }

  /** The place of a point whose run has samples in `series`, and must leave it; null if it has none there. */
  #moved(series: StoredSeries | undefined, point: DataPoint, from: Labels | null, to: Labels): Place | null {
    const lastMs = series === undefined ? null : this.#holders.lastOf(series, point, hasStart(point));
    if (series === undefined || lastMs === null) return null;
    if (point.timeMs <= lastMs) return { labels: from, isLate: true };
    // A range may still have samples of the series that the resource has left, and a join needs their `target_info`.
    const isInfo = point.definition.metric === 'target_info';
    const ends = !isInfo && isSameRun(this.#holders.get(series) ?? point, point) && lastMs === this.#newestOf(series);
    return { labels: to, from: { labels: from, lastMs, ends } };
  }

  #addEarlier(added: AddedSamples, host: HostId, point: DataPoint, { labels, zeroMs, from }: Place): void {
    if (zeroMs !== undefined) added.addZero(point, labels, zeroMs);
    if (from === undefined) return;
    const store = this.#ports.series();
    const isHistogram = partOf(point.definition) !== undefined;
    const left = withLabels(point.definition, from.labels);
    const all = isHistogram
      ? store.partsOf(host, { ...left, labels: withoutPart(left.labels) }).values()
      : [store.find(host, left) as StoredSeries];
    for (const series of all) {
      const { definition } = series.indexed;
      const last = this.#valueAt(series, from.lastMs);
      if (last === undefined) continue;
      if (definition.kind === 'counter') added.add(withLabels(definition, labels), from.lastMs, last);
      if (from.ends) added.add(definition, point.timeMs, STALE);
    }
  }

  #warn({ host, indexed }: StoredSeries, what: string): void {
    const service = JSON.stringify(indexed.labels['job'] ?? instanceName(host.id));
    this.#warning ||= `${indexed.name} of the service ${service} ${what}. If several processes send it, their values mix: give each its own service.instance.id`;
  }
}
