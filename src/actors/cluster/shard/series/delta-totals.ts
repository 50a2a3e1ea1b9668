// Runs on the leader of a shard: adds the deltas of OTLP to the totals in the store (docs/decisions/0024-the-leader-adds-up-deltas.md).
//
//   deltas of one series ─▶ their milliseconds (delta-times.ts) ─▶ cumulative samples (delta-samples.ts) ─▶ one record
//
// Invariants
//   1. All samples that a delta changes are in one record, so they are stored together or not at all.
//   2. The store has all earlier totals: an entry changes a series only once, and proposing/delta-proposer.ts waits for the entry before.
//   3. On average, a delta of a counter raises a limited number of totals. If late ones raise more, the series gets restarts first.
import { cached } from '../../../../core/base/cached.ts';
import type { HostId, Millis } from '../../../../core/base/ids.ts';
import { instanceName } from '../../../../core/base/instances.ts';
import { limits } from '../../../../core/base/limits.ts';
import type { SampleRecord } from '../../../../core/data/model/frame.ts';
import { seriesBytes } from '../../../../core/data/model/series-codec.ts';
import type { Delta } from '../../../../core/data/protocols/otlp-deltas.ts';
import { recordOfSamples } from '../../../../core/data/series/sample-record.ts';
import type { Feature } from '../../../../core/features/control/features.ts';
import type { RefusedSamples } from '../row-proposal.ts';
import { sampleRecordBytes } from '../rows-codec.ts';
import { isRestart, type Placed, restartTimes, samplesOfDeltas, samplesOfRestarts } from './delta-samples.ts';
import { DeltaTimes } from './delta-times.ts';
import type { ReadSamples, RecentSamples } from './recent-samples.ts';
import type { SampleFilterPorts } from './sample-filter.ts';
import { limitOfMore, limitText } from './series-limits.ts';
import type { StoredSeries } from './series-store.ts';
import { type Column, type NewSample, type StoredTotals, storedTotals } from './stored-totals.ts';

export type DeltaOutcome = 'added' | 'repeat' | RefusedSamples;

export interface AddedDeltas {
  /** One for each of the first deltas. The others are left for a later call. */
  readonly outcomes: readonly DeltaOutcome[];
  readonly record?: SampleRecord;
}

export interface DeltaTotalsPorts extends Omit<SampleFilterPorts, 'isLogged'> {
  /** True once the cluster has turned on this format. */
  readonly hasFormat: (format: Feature) => boolean;
}

/** What this leader remembers of a series. */
interface Memory {
  /** Those of the deltas that it has added lately, by their time. */
  readonly fingerprints: Map<Millis, number>;
  /** The samples that late deltas have raised, less `restartEvery` totals for each delta since. */
  raised: number;
}

const { recordBytesMax, recordSamplesMax, raisedSamplesMax, restartEvery, samplesAtOnce } = limits.deltas;
const { fingerprintsMax, fingerprintMs } = limits.deltas;
/** Looking at a series or a delta takes as long as reading about this many samples. */
const LOOK_SAMPLES = 20;
const TOO_MANY = 'too many later samples would change, or those around it have left memory';

export class DeltaTotals {
  /** The work for the present entry, in samples. */
  work = 0;
  readonly #ports: DeltaTotalsPorts;
  readonly #inEntry = new Set<StoredSeries | undefined>();
  #memories = new WeakMap<StoredSeries, Memory>();

  readonly #read: ReadSamples = (series, startMs, endMs) => {
    const found = this.#ports.series().samples(series, startMs, endMs);
    this.work += LOOK_SAMPLES + found.times.length;
    return found;
  };

  constructor(ports: DeltaTotalsPorts) {
    this.#ports = ports;
  }

  /** Returns what the present entry must get; nothing if it has their series already. @param deltas of the same series, in order of time. */
  add(deltas: readonly Delta[]): AddedDeltas {
    const first = deltas[0] as Delta;
    const totals = storedTotals(this.#ports.series(), this.#read, first, first.timeMs);
    if (totals.signs.some(({ stored }) => this.#inEntry.has(stored))) return { outcomes: [] };
    for (let most = Number.POSITIVE_INFINITY; ; ) {
      const added = this.#addAtMost(deltas, totals, most);
      if (typeof added !== 'number') return added;
      most = Math.floor(added / 2);
    }
  }

  /** Call it when an entry is complete. */
  endEntry(): void {
    this.#inEntry.clear();
    this.work = 0;
  }

  /** Another leader may have used the times that this one remembers. */
  leadershipChanged(): void {
    this.#memories = new WeakMap();
  }

  /** @returns the number of new deltas, if they are several and cannot be added together. */
  #addAtMost(deltas: readonly Delta[], totals: StoredTotals, most: number): AddedDeltas | number {
    const store = this.#ports.series();
    const { host } = deltas[0] as Delta;
    const { main, width } = totals;
    const memory = main.recent.stored && this.#memories.get(main.recent.stored);
    const floor = store.hosts.get(host)?.floor ?? store.floor ?? Number.NEGATIVE_INFINITY;
    const times = new DeltaTimes(totals, memory?.fingerprints, floor);
    // After a wrong clock, only the floor is set back.
    const leftMs = Math.min(store.leftAt(host, main.definition) ?? Number.NEGATIVE_INFINITY, floor);
    const { placed } = times;
    const outcomes: DeltaOutcome[] = [];
    const workMax = this.work + 4 * samplesAtOnce;
    /** The totals that the first new delta raises, as positions. */
    let from = 0;
    let to = 0;
    for (const delta of deltas) {
      const { timeMs, isRepeat } = times.find(delta);
      this.work += LOOK_SAMPLES + (1 + timeMs - delta.timeMs) * totals.signs.length;
      if (isRepeat) outcomes.push('repeat');
      else if (delta.timeMs <= leftMs || !times.knowsTotalAt(delta.timeMs))
        outcomes.push(tooLate(delta, 'the totals of its time have left memory'));
      else {
        if (placed.length === 0) {
          from = main.recent.positionOf(timeMs + 1);
          to = nextRestart(main.recent, Math.max(from, to));
          const isCostly = (to - from) * width > raisedSamplesMax;
          const hasCostMuch = (memory?.raised ?? 0) > raisedSamplesMax && to - from > 2 * restartEvery;
          const record = isCostly || hasCostMuch ? this.#restart(delta, totals, from, to) : null;
          if (record !== null) return { outcomes, record };
          if (isCostly) {
            outcomes.push(tooLate(delta, TOO_MANY));
            continue;
          }
        } else if (timeMs >= main.recent.timeOf(to)) break;
        times.take(delta, timeMs);
        outcomes.push('added');
        if (placed.length >= most || (to - from + 2 * (placed.length + 1)) * width > recordSamplesMax) break;
      }
      if (this.work >= workMax) break;
    }
    if (placed.length === 0) return { outcomes };
    const samples = samplesOfDeltas(totals, placed, main.recent.timeOf(to));
    if (samples?.length === 0) return { outcomes };
    const record = samples && this.#recordOf(host, samples);
    if (record === null && placed.length > 1) return placed.length;
    if (record !== null && 'host' in record) {
      this.#remember(store.find(host, main.definition), placed, (to - from - restartEvery * placed.length) * width);
      return { outcomes, record };
    }
    const refused = record ?? tooLate((placed[0] as Placed).delta, TOO_MANY);
    return { outcomes: outcomes.map((outcome) => (outcome === 'added' ? refused : outcome)) };
  }

  /** Puts restarts among the totals at these positions, or among as many of the last ones as fit into a record. Null if it cannot. */
  #restart(delta: Delta, { main, width }: StoredTotals, from: number, to: number): SampleRecord | null {
    // Nobody takes the fall of a gauge for a reset, and a broker of 0.7.0 would raise the totals beyond a restart.
    if (main.definition.kind !== 'counter' || !this.#ports.hasFormat('release-0.8')) return null;
    const times = restartTimes(main.recent, from, to, Math.floor(raisedSamplesMax / width));
    if (times[0] === undefined) return null;
    const totals = storedTotals(this.#ports.series(), this.#read, delta, times[0]);
    const samples = samplesOfRestarts(totals, times, main.recent.timeOf(to));
    const record = samples && this.#recordOf(delta.host, samples);
    return record !== null && 'host' in record ? record : null;
  }

  /** Null if the samples are too large for an entry. */
  #recordOf(host: HostId, samples: NewSample[]): SampleRecord | RefusedSamples | null {
    const store = this.#ports.series();
    const seriesLimits = this.#ports.seriesLimits();
    this.work += samples.length;
    // The newest total gives the order of the schema, which then stays the same from one record to the next.
    samples.sort((a, b) => b[1] - a[1]);
    const positions = new Map<Column, number>();
    for (const [column] of samples) if (!positions.has(column)) positions.set(column, positions.size);
    const columns = [...positions.keys()];
    const inactive = columns.filter(({ recent }) => recent.stored?.isActive !== true).length;
    const reached = limitOfMore(store.useOf(host), inactive, seriesLimits);
    if (reached !== null) return { samples: 1, message: limitText(reached, seriesLimits, host, this.#ports.self) };
    const schema = this.#ports.intern(columns.map(({ definition }) => definition));
    const record = recordOfSamples(host, schema, samples, (column) => positions.get(column));
    if (sampleRecordBytes(record) + seriesBytes(record.schema.series) > recordBytesMax) return null;
    const seriesAt = store.bind(host, record.schema);
    for (const [column, time] of samples) store.noteProposed(seriesAt(positions.get(column) ?? 0), time);
    for (const position of positions.values()) this.#inEntry.add(seriesAt(position));
    return record;
  }

  #remember(main: StoredSeries | undefined, placed: readonly Placed[], raised: number): void {
    if (main === undefined) return;
    const memory = cached(this.#memories, main, () => ({ fingerprints: new Map(), raised: 0 }));
    const { fingerprints } = memory;
    memory.raised = Math.max(0, memory.raised + raised);
    for (const { delta, timeMs } of placed) fingerprints.set(timeMs, delta.fingerprint);
    const oldestMs = (placed.at(-1) as Placed).timeMs - fingerprintMs;
    for (const time of fingerprints.keys()) {
      if (fingerprints.size <= fingerprintsMax && time >= oldestMs) break;
      fingerprints.delete(time);
    }
  }
}

/** The position of the first restart from this one on, or else that after the last total. */
function nextRestart(main: RecentSamples, from: number): number {
  let position = from;
  while (Number.isFinite(main.timeOf(position)) && !isRestart(main, position)) position++;
  return position;
}

function tooLate({ host, series, timeMs }: Delta, why: string): RefusedSamples {
  const what = `a delta of ${series[0]?.metric} of ${JSON.stringify(instanceName(host))} with the timestamp ${timeMs}`;
  return {
    samples: 1,
    message: `${what} comes too late: ${why}. Send deltas sooner, or send cumulative values`,
    isLate: true,
  };
}
