// Decides whether a count of OTLP gets a zero before its first sample, and at which time. Without one, `increase` misses its first value.
// With a wrong one, all that a sender has counted in days would look like a spike.
import { BoundedMap } from '../../../../core/base/bounded-map.ts';
import type { HostId, Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import type { StoredSeries } from '../series/series-store.ts';
import type { DataPoint } from './added-samples.ts';
import { type Point, type Run, runKey } from './series-holders.ts';

const { recentStartMs, briefMs, namesMax } = limits.senders;
const { unknownSpanMs } = limits.deltas;
/** One brief count outweighs this many without a length, and the balance of a metric stays within ten times as much. */
const BRIEF_WEIGHT = 10;

export const hasStart = ({ definition, start }: DataPoint): boolean => definition.kind === 'counter' && start > 0;

/** True if another process reads the same old count, as a new Collector does with those of its machine. */
export const continuesCount = (last: Point, { start, timeMs, value }: Point): boolean =>
  start === last.start && timeMs - start > recentStartMs && timeMs - last.timeMs > unknownSpanMs && value >= last.value;

export class CountStarts {
  /** A series of each run, which shows since when the run has reported. */
  readonly #witnesses = new BoundedMap<string, StoredSeries>(namesMax);
  /** For each job and metric, its brief counts against those without a length. */
  readonly #balances = new BoundedMap<string, number>(namesMax);

  /** Call it when a run has begun to write a series. */
  note(series: StoredSeries, run: Run): void {
    const key = `${series.host.id} ${runKey(run)}`;
    const isCount = run.start > 0 && series.indexed.definition.kind === 'counter';
    if (isCount && !isInMemory(this.#witnesses.use(key))) this.#witnesses.set(key, series);
  }

  /** For a series that has no samples in memory. */
  ofNewSeries(host: HostId, point: DataPoint): Millis | undefined {
    if (!hasStart(point)) return undefined;
    if (point.timeMs - point.start <= recentStartMs) return this.#atStart(point);
    // Some SDKs give a new series the start of its process. It has counted only since that process last reported without it.
    // But the counters of a machine are as old as their start says, also if the Collector has only now been told to read them.
    const witness = this.#witnesses.use(`${host} ${runKey(point)}`);
    const zeroMs = point.timeMs - unknownSpanMs;
    const isOfMachine = /^(?:system|process|container|k8s)[._]/.test(point.definition.metric);
    return isInMemory(witness) && witness.oldest <= zeroMs && !isOfMachine ? zeroMs : undefined;
  }

  /** For a run that has begun at or after the newest sample of its series. A start at that very sample continues the count. */
  after(newestMs: Millis, point: DataPoint): Millis | undefined {
    const zeroMs = hasStart(point) ? this.#atStart(point) : undefined;
    return zeroMs !== undefined && zeroMs > newestMs ? zeroMs : undefined;
  }

  /**
   * In OTLP, a point whose start is its own time has counted since an unknown time. But the SDK for Node.js knows only whole milliseconds.
   * So a script sometimes sends such a point, and a sender that reads the clock twice sometimes does not. The metric's other points decide.
   */
  #atStart({ definition, start, timeMs }: DataPoint): Millis | undefined {
    const startMs = Math.round(start);
    if (timeMs - startMs > briefMs) return startMs;
    const key = `${definition.labels['job']} ${definition.metric}`;
    const balance = (this.#balances.get(key) ?? 0) + (startMs < timeMs ? BRIEF_WEIGHT : -1);
    this.#balances.set(key, Math.max(-10 * BRIEF_WEIGHT, Math.min(balance, 10 * BRIEF_WEIGHT)));
    return balance > 0 ? Math.min(startMs, timeMs - 1) : undefined;
  }
}

const isInMemory = (series: StoredSeries | undefined): series is StoredSeries =>
  series !== undefined && series.host.series.get(series.indexed) === series;
