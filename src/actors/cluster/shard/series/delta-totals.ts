// Runs on the leader of a shard: adds the deltas of OTLP to the totals in the store (docs/decisions/0024-the-leader-adds-up-deltas.md).
//
//   delta ─▶ its millisecond, or the next free one ─▶ cumulative samples (delta-samples.ts) ─▶ one record
//
// Invariants
//   1. Each delta has a millisecond of its own. So the growth of a series at that time is the delta, and any leader can recognize a repeat.
//   2. All samples of a delta are in one record, so they are stored together or not at all.
//   3. When an entry begins, the store has all earlier totals. proposing/delta-proposer.ts sees to that.
import { cached } from '../../../../core/base/cached.ts';
import type { HostId, Millis } from '../../../../core/base/ids.ts';
import { instanceName } from '../../../../core/base/instances.ts';
import { limits } from '../../../../core/base/limits.ts';
import { COUNT_PART, SUM_PART } from '../../../../core/data/histograms/parts.ts';
import type { SampleRecord, SeriesDefinition } from '../../../../core/data/model/frame.ts';
import { seriesBytes } from '../../../../core/data/model/series-codec.ts';
import type { Delta } from '../../../../core/data/protocols/otlp-deltas.ts';
import type { RefusedSamples } from '../row-proposal.ts';
import { sampleRecordBytes } from '../rows-codec.ts';
import { type Column, type NewSample, samplesOfHistogram, samplesOfNumbers } from './delta-samples.ts';
import { RecentSamples } from './recent-samples.ts';
import type { SampleFilterPorts } from './sample-filter.ts';
import { limitOfMore, limitText } from './series-limits.ts';
import type { StoredSeries } from './series-store.ts';

/** Both are missing if the delta is a repeat. */
interface AddedDelta {
  readonly record?: SampleRecord;
  readonly refused?: RefusedSamples;
}

/** The series whose growth shows whether a time has this delta, and the growth of each by it. */
interface Signs {
  readonly columns: readonly Pick<Column, 'stored' | 'recent'>[];
  readonly values: readonly number[];
}

const { recordBytesMax, fingerprintsMax, fingerprintMs } = limits.deltas;
/** A total is rounded when its delta is added, and again with each delta that comes late. */
const ROUNDING = 2 ** -44;
/** Looking at a series takes as long as reading about this many samples. */
const SERIES_SAMPLES = 20;

export class DeltaTotals {
  /** The work for the present entry, in samples. */
  work = 0;
  readonly #ports: Omit<SampleFilterPorts, 'isLogged'>;
  readonly #recent = new Map<StoredSeries, RecentSamples>();
  /** The fingerprints of the deltas that this leader has added lately, by their first series and their time. */
  #fingerprints = new WeakMap<StoredSeries, Map<Millis, number>>();

  constructor(ports: Omit<SampleFilterPorts, 'isLogged'>) {
    this.#ports = ports;
  }

  /** Returns what the present entry must get. The next deltas of that entry build on it. */
  add(delta: Delta): AddedDelta {
    const { host, series, values, histogram } = delta;
    const store = this.#ports.series();
    const whole = series[0] as SeriesDefinition;
    const columns = histogram ? [] : series.map((one) => this.#columnOf(one, store.find(host, one), delta));
    const parts = new Map<string, Column>();
    for (const [name, part] of histogram ? store.partsOf(host, whole) : [])
      parts.set(name, this.#columnOf(part.indexed.definition, part, delta));
    const totals = [COUNT_PART, SUM_PART].map((name) => parts.get(name) ?? { recent: new RecentSamples() });
    const signs = histogram ? { columns: totals, values: [histogram.count, histogram.sum] } : { columns, values };
    const floor = store.hosts.get(host)?.floor ?? store.floor ?? Number.NEGATIVE_INFINITY;
    const timeMs = this.#timeFor(delta, signs, floor);
    if (timeMs === 'repeat') return {};
    if (timeMs === 'unknown') return refusal(delta, 'the totals of its time have left memory');
    // A sample at its start must not replace one in the files.
    const span = { startMs: Math.min(timeMs - 1, Math.max(delta.startMs, floor + 1)), timeMs };
    const samples = histogram
      ? samplesOfHistogram(whole, parts, histogram, span)
      : samplesOfNumbers(columns, values, span);
    const added = samples && this.#take(host, samples);
    if (added === null)
      return refusal(delta, 'too many later samples would change, or those around it have left memory');
    if (added.record !== undefined) this.#remember(delta, timeMs);
    return added;
  }

  /** Call it when an entry is complete. */
  endEntry(): void {
    this.#recent.clear();
    this.work = 0;
  }

  /** Another leader may have used the times that this one remembers. */
  leadershipChanged(): void {
    this.#fingerprints = new WeakMap();
  }

  #columnOf(definition: SeriesDefinition, stored: StoredSeries | undefined, { timeMs }: Delta): Column {
    this.work += SERIES_SAMPLES;
    if (stored === undefined) return { definition, recent: new RecentSamples() };
    const recent = cached(this.#recent, stored, () => new RecentSamples());
    this.work += recent.reach(this.#ports.series(), stored, timeMs);
    return { definition, stored, recent };
  }

  /** The first millisecond from the delta's own in which its series have not grown. */
  #timeFor(delta: Delta, { columns, values }: Signs, floor: Millis): Millis | 'repeat' | 'unknown' {
    const first = columns[0]?.stored;
    const fingerprints = first && this.#fingerprints.get(first);
    // A series begins with a zero. If its first sample in memory is another one, the total before that is not known.
    const isCut = columns.some(({ recent }) => (recent.times[0] ?? 0) >= delta.timeMs && recent.values[0] !== 0);
    const isNewest = columns.every(({ recent }) => (recent.times.at(-1) ?? delta.timeMs) < delta.timeMs);
    const isUnknown = isCut || (!isNewest && delta.timeMs <= floor + 1);
    for (let time = delta.timeMs; ; time++, this.work += columns.length) {
      const isFree = columns.every(
        ({ recent }) => (recent.valueAt(time) ?? recent.valueBefore(time)) === recent.valueBefore(time),
      );
      if (isFree) return isUnknown ? 'unknown' : time;
      const known = fingerprints?.get(time);
      const isSame = () => columns.every(({ recent }, at) => hasGrownBy(recent, time, values[at] ?? 0));
      if (known === undefined ? isSame() : known === delta.fingerprint) return 'repeat';
    }
  }

  /** Null if the samples are too large for an entry. */
  #take(host: HostId, samples: NewSample[]): AddedDelta | null {
    const store = this.#ports.series();
    const seriesLimits = this.#ports.seriesLimits();
    const positions = new Map<Column, number>();
    for (const [column] of samples) if (!positions.has(column)) positions.set(column, positions.size);
    const columns = [...positions.keys()];
    const inactive = columns.filter(({ stored }) => stored?.isActive !== true).length;
    const reached = limitOfMore(store.useOf(host), inactive, seriesLimits);
    if (reached !== null)
      return { refused: { samples: 1, message: limitText(reached, seriesLimits, host, this.#ports.self) } };
    this.work += samples.length;
    samples.sort((a, b) => a[1] - b[1]);
    const hasOneTime = samples[0]?.[1] === samples.at(-1)?.[1];
    const record = {
      host,
      schema: this.#ports.intern(columns.map(({ definition }) => definition)),
      times: Float64Array.from(hasOneTime ? samples.slice(0, 1) : samples, ([, time]) => time),
      columns: Uint16Array.from(samples, ([column]) => positions.get(column) ?? 0),
      values: Float64Array.from(samples, ([, , value]) => value),
    };
    if (sampleRecordBytes(record) + seriesBytes(record.schema.series) > recordBytesMax) return null;
    const seriesAt = store.bind(host, record.schema);
    for (const [column, time, value] of samples) {
      const series = seriesAt(positions.get(column) ?? 0);
      store.noteProposed(series, time);
      cached(this.#recent, series, () => column.recent).set(time, value);
    }
    return { record };
  }

  #remember({ host, series, histogram, fingerprint }: Delta, timeMs: Millis): void {
    const store = this.#ports.series();
    const whole = series[0] as SeriesDefinition;
    const first = histogram ? store.partsOf(host, whole).get(COUNT_PART) : store.find(host, whole);
    if (first === undefined) return;
    const known = cached(this.#fingerprints, first, () => new Map<Millis, number>()).set(timeMs, fingerprint);
    for (const time of known.keys()) {
      if (known.size <= fingerprintsMax && time >= timeMs - fingerprintMs) break;
      known.delete(time);
    }
  }
}

function hasGrownBy(recent: RecentSamples, timeMs: Millis, growth: number): boolean {
  const before = recent.valueBefore(timeMs);
  const total = recent.valueAt(timeMs) ?? Number.NaN;
  return Math.abs(before + growth - total) <= ROUNDING * Math.max(Math.abs(before), Math.abs(total));
}

function refusal({ host, series, timeMs }: Delta, why: string): AddedDelta {
  const what = `a delta of ${series[0]?.metric} of ${JSON.stringify(instanceName(host))} with the timestamp ${timeMs}`;
  const message = `${what} comes too late: ${why}. Send deltas sooner, or send cumulative values`;
  return { refused: { samples: 1, message, isLate: true } };
}
