// Collects the answer to a query for samples from what a store has: rows, rollups, marks, and samples that are not stored yet.
//
// Invariants
//   1. Each minute of a series is read from its samples or from its rollups, never from both.
//   2. Rollups know neither marks nor recent samples. So a minute that has one is read from samples, unless it is an estimate anyway.
//   3. Of samples with one time, a recent one wins over a mark, and a mark over a row.
import { cached } from '../cached.ts';
import type { HostId, Millis } from '../ids.ts';
import { identityOf } from '../prometheus/selector.ts';
import { isMeasured } from '../series/sample-record.ts';
import { MINUTE_MS } from '../units.ts';
import { type Detail, minuteOf, type Minutes, minutesAt, shareOf, touches } from './detail.ts';
import { type FoundSamples, type SampleSelection, type TooMany, tooMany } from './found-series.ts';
import { rollUp } from './rollup.ts';
import { ascending, clipRun, concatenated, filterRuns, type RunDefinition, type SeriesRun } from './series-runs.ts';
import { ROLLUP_FIELDS, type RollupColumns, Summaries } from './summaries.ts';

/** Samples of a series that a store has, such as those in one file. */
export interface Extent {
  readonly samples: number;
  readonly oldestMs: Millis;
  readonly newestMs: Millis;
}

export interface CollectedSeries extends RunDefinition {
  readonly host: HostId;
  /** The number of samples and summaries that it will probably have. */
  expected: number;
  readonly rows: SeriesRun[];
  /** Marks and recent samples. */
  readonly others: SeriesRun[];
  /** With `uncut`, the minutes that are read from samples for this series alone. */
  sampled: Set<Millis> | null;
  summaries: Summaries | null;
}

/** Passing over a sample in a file takes about this share of the time that reading it does. */
const SKIP_COST = 0.3;
const NONE = new Float64Array(0);

export class SampleCollector {
  readonly #query: SampleSelection;
  readonly #byHost = new Map<HostId, Map<string, CollectedSeries>>();
  readonly #all: CollectedSeries[] = [];
  readonly #isUncut: boolean;
  /** The minutes that are read from samples for all series. Null if that is all of them. */
  readonly #sampled: Minutes | null;
  readonly #shares: { readonly sampled: number; readonly needed: number };
  readonly #otherMinutes = new Set<Millis>();
  /** The minute in which each deleted host came back. Its rollups may have samples of both hosts. */
  readonly #returned = new Map<HostId, Millis>();
  #isEstimate = false;
  #count = 0;
  /** The samples that the store has in the range, apart from those of estimates. */
  #stored = 0;
  /** Earlier samples are estimated from rollups. */
  readonly exactFromMs: Millis;

  /** @param keptFromMs the time from which the store has all samples. */
  constructor(query: SampleSelection, keptFromMs: Millis) {
    const { detail, startMs, endMs } = query;
    const firstMs = detail?.rollups === 'all' ? endMs + 1 : minuteOf(keptFromMs + MINUTE_MS - 1);
    this.#query = query;
    this.exactFromMs = detail === undefined ? startMs : Math.max(startMs, Math.min(firstMs, endMs + 1));
    this.#isUncut = detail?.rollups === 'uncut';
    this.#sampled = detail === undefined ? null : this.#isUncut ? minutesAt(detail.cuts) : detail.needed;
    this.#shares = { sampled: shareOf(this.#sampled ?? NONE) || 1, needed: shareOf(detail?.needed ?? NONE) };
    for (const { host, sinceMs } of query.hosts) if (sinceMs > 0) this.#returned.set(host, minuteOf(sinceMs));
  }

  /** True if the answer will be `TooMany`, so that reading more is of no use. */
  get isFull(): boolean {
    return this.#count > this.#query.samplesMax || this.#all.length > this.#query.seriesMax;
  }

  /** The number of samples and summaries that the answer will probably have. */
  get expected(): number {
    return Math.floor(this.#all.reduce((sum, series) => sum + series.expected, 0));
  }

  /** The rollups before this time are needed. */
  get rollupsBeforeMs(): Millis {
    return this.#isUncut ? this.#query.endMs + 1 : this.exactFromMs;
  }

  /** The minutes from `exactFromMs` on whose samples are needed; null for all. Call it after `addOthers`. */
  sampledMinutes(): Minutes | null {
    if (!this.#isUncut) return this.#sampled;
    const times = [...(this.#query.detail?.cuts ?? []), ...this.#otherMinutes, ...this.#returned.values()];
    return minutesAt(Float64Array.from(times).sort());
  }

  /** Announces samples that the store has, before it reads them. */
  expect(host: HostId, definition: RunDefinition, { samples, oldestMs, newestMs }: Extent): CollectedSeries {
    const { startMs, endMs, detail } = this.#query;
    const series = this.#seriesOf(host, definition);
    const timeIn = (fromMs: Millis, toMs: Millis) =>
      Math.max(0, Math.min(toMs, newestMs) - Math.max(fromMs, oldestMs) + 1);
    const exact = (samples * timeIn(this.exactFromMs, endMs)) / (newestMs - oldestMs + 1);
    const roughMs = timeIn(startMs, this.exactFromMs - 1);
    this.#isEstimate ||= roughMs > 0;
    this.#stored += exact;
    series.expected += exact * this.#shares.sampled;
    if (detail === undefined || roughMs === 0) return series;
    const cuts = (detail.cuts.length * roughMs) / (endMs - startMs + 1);
    series.expected += Math.min(samples, cuts + (this.#shares.needed * roughMs) / detail.intervalMs);
    return series;
  }

  /** @param marks and `recent` have only what the query selects, in the order of the log. Call it before rows and rollups are added. */
  addOthers(marks: readonly SeriesRun[], recent: readonly SeriesRun[]): void {
    const { startMs, endMs, detail } = this.#query;
    for (const all of [...marks, ...recent]) {
      const run = clipRun(all, this.exactFromMs, endMs);
      const series = this.#seriesOf(run.host, run);
      series.others.push(run);
      series.expected += run.times.length;
      for (const time of this.#isUncut ? run.times : []) {
        (series.sampled ??= new Set()).add(minuteOf(time));
        this.#otherMinutes.add(minuteOf(time));
      }
    }
    const rough = recent.map((run) => clipRun(run, startMs, this.exactFromMs - 1));
    this.#isEstimate ||= [...marks, ...recent].some(({ times }) => (times[0] ?? endMs) < this.exactFromMs);
    if (detail !== undefined) for (const run of filterRuns(rough, isMeasured)) this.addAsRollups(run, detail);
  }

  /**
   * Returns `TooMany` if the expected samples exceed a limit.
   * @param scannedShare the share of the files that have a minute whose samples are needed.
   */
  refusal(scannedShare: number, samplesMax = this.#query.samplesMax): TooMany | null {
    const { seriesMax, workMax = Number.POSITIVE_INFINITY } = this.#query;
    if (this.#all.length > seriesMax) return tooMany('series', this.#all.length);
    const work = this.#stored * (this.#shares.sampled + (1 - this.#shares.sampled) * SKIP_COST * scannedShare);
    if (work > workMax) return tooMany('work', Math.ceil(work));
    const { expected } = this;
    return expected > samplesMax ? this.#tooManySamples(expected) : null;
  }

  /** Takes rows from `exactFromMs` on, in pieces of any order. */
  addRows(series: CollectedSeries, times: Float64Array, values: Float64Array): void {
    let runs = [{ series: series.series, labels: series.labels, host: series.host, times, values }];
    if (this.#isUncut) runs = filterRuns(runs, (_, time) => this.#isSampled(series, minuteOf(time)));
    for (const run of runs) {
      series.rows.push(run);
      this.#count += run.times.length;
    }
  }

  /** Takes the rollups `from` to before `to`. */
  addRollups(series: CollectedSeries, columns: RollupColumns, from: number, to: number): void {
    const { detail, endMs } = this.#query;
    if (detail === undefined) return;
    const summaries = (series.summaries ??= new Summaries(detail));
    const rollup = columns.map(() => 0.5);
    this.#count -= summaries.length;
    for (let row = from; row < to; row++) {
      const time = columns[0]?.[row] ?? 0;
      if (time > endMs || !touches(detail.needed, time)) continue;
      if (time >= this.exactFromMs && this.#isSampled(series, minuteOf(time))) continue;
      for (let field = 0; field < columns.length; field++) rollup[field] = columns[field]?.[row] ?? 0;
      summaries.add(rollup);
    }
    this.#count += summaries.length;
  }

  /** @param run has only measured samples. */
  addAsRollups(run: SeriesRun, { keep }: Detail): void {
    const rollups = rollUp(run, MINUTE_MS);
    const columns = ROLLUP_FIELDS[keep].map((field) => rollups[field]);
    this.addRollups(this.#seriesOf(run.host, run), columns, 0, rollups.times.length);
  }

  finish(): FoundSamples | TooMany {
    const { seriesMax, samplesMax } = this.#query;
    if (this.#all.length > seriesMax) return tooMany('series', this.#all.length);
    if (this.isFull) return this.#tooManySamples(this.#count);
    const all = this.#all.map(inOrder).filter(({ pieces }) => pieces.length > 0);
    let count = 0;
    const ends = Uint32Array.from(
      all,
      ({ pieces }) => (count = pieces.reduce((sum, { times }) => sum + times.length, count)),
    );
    if (count > samplesMax) return this.#tooManySamples(count);
    const counts = all.some((one) => one.counts !== null) ? new Float64Array(count).fill(1) : null;
    all.forEach((one, at) => counts?.set(one.counts ?? NONE, ends[at - 1]));
    const runs = all.flatMap(({ pieces }) => pieces);
    return {
      kind: 'found',
      series: all.map(({ host, definition }) => ({ host, definition })),
      ends,
      times: concatenated(runs, 'times'),
      values: concatenated(runs, 'values'),
      counts,
      missingThroughMs: null,
      estimatedThroughMs: this.#isEstimate ? this.exactFromMs - 1 : null,
    };
  }

  #seriesOf(host: HostId, { series, labels }: RunDefinition): CollectedSeries {
    const ofHost = cached(this.#byHost, host, () => new Map());
    return cached(ofHost, identityOf(series), () => {
      const returnedMs = this.#returned.get(host);
      const sampled = returnedMs === undefined ? null : new Set([returnedMs]);
      const added = { host, series, labels, expected: 0, rows: [], others: [], sampled, summaries: null };
      this.#all.push(added);
      return added;
    });
  }

  #isSampled(series: CollectedSeries, minute: Millis): boolean {
    return !this.#isUncut || series.sampled?.has(minute) === true || touches(this.#sampled ?? NONE, minute);
  }

  /** @param count the number of samples, at least. */
  #tooManySamples(count: number): TooMany {
    const total = this.#all.reduce((sum, { expected }) => sum + expected + 1, 0);
    const scale = Math.max(1, count / total);
    const sizes = this.#all.map(({ host, series, expected }) => ({
      host,
      identity: identityOf(series),
      samples: scale * (expected + 1),
    }));
    return { ...tooMany('samples', count), sizes };
  }
}

/** The samples of a series, in pieces that ascend in time. */
function inOrder({ host, series, labels, rows, others, summaries }: CollectedSeries) {
  // No two rows have the same time, so their order is free. In order of time, they usually need no sorting.
  let pieces = rows.sort((a, b) => (a.times[0] ?? 0) - (b.times[0] ?? 0));
  const summed = summaries?.finish();
  if (summed !== undefined) pieces = [{ host, series, labels, ...summed }, ...pieces];
  pieces = pieces.concat(others).filter(({ times }) => times.length > 0);
  let newest = Number.NEGATIVE_INFINITY;
  const isAscending = pieces.every(({ times }) => {
    for (let at = 0; at < times.length; newest = times[at++] ?? 0) if ((times[at] ?? 0) <= newest) return false;
    return true;
  });
  const joined = () => ({
    host,
    series,
    labels,
    times: concatenated(pieces, 'times'),
    values: concatenated(pieces, 'values'),
  });
  if (!isAscending) pieces = [ascending(joined())];
  const counts = summed?.counts.length ? countsAt(concatenated(pieces, 'times'), summed.times, summed.counts) : null;
  return { host, definition: series, pieces, counts };
}

/** The number of samples that each of the `times` stands for: 1, unless it is one of `counted`. */
export function countsAt(times: Float64Array, counted: Float64Array, counts: Float64Array): Float64Array {
  let at = 0;
  return times.map((time) => {
    while ((counted[at] ?? time) < time) at++;
    return counted[at] === time ? (counts[at] ?? 1) : 1;
  });
}
