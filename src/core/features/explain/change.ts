// The question "what changed?", and its answer. docs/explain.md describes the method.
//
//   beforeMs ──────── before ────────┤ startMs ── during ── endMs
import type { Millis } from '../../base/ids.ts';
import { seriesKey } from '../../data/model/names.ts';
import type { vedette } from '../../data/proto/proto.ts';
import { MINUTE_MS } from '../../base/text/units.ts';

export interface ExplainRequest {
  /** Names or globs. Empty selects all. */
  readonly hosts: readonly string[];
  /** Both inclusive. */
  readonly startMs: Millis;
  readonly endMs: Millis;
  readonly k: number;
  /** Moves the start to the time in the range at which the greatest change began. Requires a single host. */
  readonly findsOnset: boolean;
  /** Series selectors (core/data/model/names.ts). If one of these series has a notable change, it decides the onset. */
  readonly onsetMetrics: readonly string[];
  /** Only these are compared (topics.ts). Empty selects all. */
  readonly metrics: readonly string[];
}

export interface Periods {
  readonly beforeMs: Millis;
  readonly startMs: Millis;
  readonly endMs: Millis;
}

export interface Change {
  readonly hostId: string;
  readonly metric: string;
  readonly labels: Readonly<Record<string, string>>;
  /** The unit of `before` and `during`, in UCUM notation. For a counter, it ends with `/s`. */
  readonly unit: string;
  readonly score: number;
  readonly notable: boolean;
  readonly before: number;
  readonly during: number;
}

/** The means of equal parts of each period; NaN for a part without samples. */
export interface Trend {
  readonly before: readonly number[];
  readonly during: readonly number[];
}

export interface ChartedChange extends Change {
  readonly trend: Trend;
  /** The names of the labels that do not tell it from other series of its host. */
  readonly commonLabels: readonly string[];
}

/** The answer of some shards. */
export interface FoundChanges {
  readonly changes: readonly ChartedChange[];
  /** The number of series that have samples in both periods. */
  readonly compared: number;
  /** Null unless an onset was asked for and found. */
  readonly onsetMs: Millis | null;
  readonly missingThroughMs: Millis | null;
  /** True if rollups stood in for samples that have expired or are too many. */
  readonly isEstimate: boolean;
}

/** A change with this score is notable. */
export const NOTABLE_SCORE = 5;
const BEFORE_MIN_MS = 5 * MINUTE_MS;

/** A search for the onset looks less far back, because the onset is usually late in its range. */
export function periodsOf({ startMs, endMs, findsOnset }: ExplainRequest, onsetMs: Millis | null = null): Periods {
  const before = (from: Millis, times: number) => from - Math.max(BEFORE_MIN_MS, times * (endMs - from));
  const earliestMs = Math.max(0, before(startMs, findsOnset ? 1 : 4));
  return onsetMs === null
    ? { beforeMs: earliestMs, startMs, endMs }
    : { beforeMs: Math.max(earliestMs, before(onsetMs, 4)), startMs: onsetMs, endMs };
}

const nameOf = (change: Change): string => `${change.hostId} ${seriesKey(change)}`;

/** Highest score first. Names break ties, so the order does not depend on the shards. */
export const byScore = (a: Change, b: Change): number => b.score - a.score || (nameOf(a) < nameOf(b) ? -1 : 1);

/** Keeps the k best of the changes that it is given. */
export class BestChanges<Kept extends Change> {
  readonly #k: number;
  #kept: Kept[] = [];
  /** A change that comes after this one is not among the best. */
  #last: Kept | undefined;

  constructor(k: number) {
    this.#k = k;
  }

  /** @param complete is called only for a change that may be among the best. */
  add(change: Change, complete: () => Kept): void {
    if (this.#last !== undefined && byScore(change, this.#last) > 0) return;
    if (this.#kept.push(complete()) < 2 * this.#k) return;
    this.#kept = this.list();
    this.#last = this.#kept.at(-1);
  }

  list(): Kept[] {
    return this.#kept.toSorted(byScore).slice(0, this.#k);
  }
}

export const changeFromProto = (change: vedette.v1.ISeriesChange): Change => ({
  hostId: change.hostId ?? '',
  metric: change.metric ?? '',
  labels: change.labels ?? {},
  unit: change.unit ?? '',
  score: change.score ?? 0,
  notable: change.notable ?? false,
  before: change.before ?? 0,
  during: change.during ?? 0,
});

export const chartedFromProto = (change: vedette.v1.ISeriesChange): ChartedChange => ({
  ...changeFromProto(change),
  trend: { before: change.trendBefore ?? [], during: change.trendDuring ?? [] },
  commonLabels: change.commonLabels ?? [],
});

export const chartedToProto = ({ trend, ...change }: ChartedChange): vedette.v1.ISeriesChange => ({
  ...change,
  commonLabels: [...change.commonLabels],
  trendBefore: [...trend.before],
  trendDuring: [...trend.during],
});
