// Decides whether a count of OTLP gets a zero before its first sample, and at which time. Without one, `increase` misses its first value.
// With a wrong one, all that a sender has counted in days would look like a spike.
import { BoundedMap } from '../../../../core/base/bounded-map.ts';
import type { HostId, Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import type { SeriesDefinition } from '../../../../core/data/model/frame.ts';
import { isOfMachine } from '../../../../core/data/series/otlp-counters.ts';
import type { StoredSeries } from '../series/series-store.ts';
import type { DataPoint } from './added-samples.ts';
import { type Point, type Run, runKey } from './series-holders.ts';

const { recentStartMs, briefMs, namesMax } = limits.senders;
const { unknownSpanMs } = limits.deltas;
/** One brief count outweighs this many without a length, and the balance of a metric stays within ten times as much. */
const BRIEF_WEIGHT = 10;

const ofRun = (host: HostId, run: Run): string => `${host} ${runKey(run)}`;
const ofMetric = (host: HostId, { process }: Run, { metric }: SeriesDefinition): string =>
  `${host} ${process} of ${metric}`;

export const hasStart = ({ definition, start }: DataPoint): boolean => definition.kind === 'counter' && start > 0;

/** True if another process reads the same old count, as a new Collector does with those of its machine. */
export const continuesCount = (last: Point, { start, timeMs, value }: Point): boolean =>
  start === last.start && timeMs - start > recentStartMs && timeMs - last.timeMs > unknownSpanMs && value >= last.value;

export class CountStarts {
  /** A series of each run, and of each metric of a process that has real start times. It shows since when they have reported. */
  readonly #witnesses = new BoundedMap<string, StoredSeries>(namesMax);
  /** For each job and metric, its brief counts against those without a length. */
  readonly #balances = new BoundedMap<string, number>(namesMax);
  #renewedMs = 0;

  /** Call it when a run has begun to write a series. */
  note(series: StoredSeries, point: Point): void {
    const { host, indexed } = series;
    if (point.start === 0 || indexed.definition.kind !== 'counter') return;
    this.#offer(ofRun(host.id, point), series);
    if (Math.round(point.start) < point.timeMs) this.#offer(ofMetric(host.id, point, indexed.definition), series);
  }

  /** Call it when a run goes on. Its witness may leave memory, or give way to those of other runs. Once for each export is enough. */
  renew(series: StoredSeries, point: Point): void {
    if (point.timeMs === this.#renewedMs || point.start === 0 || series.indexed.definition.kind !== 'counter') return;
    this.#renewedMs = point.timeMs;
    this.#offer(ofRun(series.host.id, point), series);
  }

  #offer(key: string, witness: StoredSeries): void {
    if (!isInMemory(this.#witnesses.use(key))) this.#witnesses.set(key, witness);
  }

  /** For a series that has no samples in memory. */
  ofNewSeries(host: HostId, point: DataPoint): Millis | undefined {
    if (!hasStart(point)) return undefined;
    const { definition, start, timeMs } = point;
    // If its sender has reported before, the series has counted only since then. That does not hold for the counters of a machine, which the
    // Collector may only now have been told to read.
    const ifReported = (key: string, zeroMs: Millis) => {
      const witness = this.#witnesses.use(key);
      return isInMemory(witness) && witness.oldest <= zeroMs && !isOfMachine(definition) ? zeroMs : undefined;
    };
    // Some SDKs give a new series the start of its process.
    if (timeMs - start > recentStartMs) return ifReported(ofRun(host, point), timeMs - unknownSpanMs);
    const zeroMs = this.#atStart(point);
    // A program may count and export within one millisecond.
    return zeroMs ?? ifReported(ofMetric(host, point, definition), timeMs - 1);
  }

  /**
   * For a run that has begun at or after the newest sample of its series. A start at that very sample continues the count.
   * @param followsScript tells whether the run before it has had a zero and only one sample.
   */
  after(newestMs: Millis, point: DataPoint, followsScript: () => boolean): Millis | undefined {
    const zeroMs = hasStart(point) ? this.#atStart(point, followsScript) : undefined;
    return zeroMs !== undefined && zeroMs > newestMs ? zeroMs : undefined;
  }

  /**
   * In OTLP, a point whose start is its own time has counted since an unknown time. But the SDK for Node.js knows only whole milliseconds.
   * So a script sometimes sends such a point, and a sender that reads the clock twice sometimes does not. The metric's other points decide.
   */
  #atStart({ definition, start, timeMs }: DataPoint, followsScript?: () => boolean): Millis | undefined {
    const startMs = Math.round(start);
    if (timeMs - startMs > briefMs) return startMs;
    const key = `${definition.labels['job']} ${definition.metric}`;
    const before = this.#balances.get(key) ?? (followsScript?.() === true ? BRIEF_WEIGHT : 0);
    const balance = before + (startMs < timeMs ? BRIEF_WEIGHT : -1);
    this.#balances.set(key, Math.max(-10 * BRIEF_WEIGHT, Math.min(balance, 10 * BRIEF_WEIGHT)));
    return balance > 0 ? Math.min(startMs, timeMs - 1) : undefined;
  }
}

const isInMemory = (series: StoredSeries | undefined): series is StoredSeries =>
  series !== undefined && series.host.series.get(series.indexed) === series;
