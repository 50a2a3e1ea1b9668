// Reduces series one by one, with pauses: those of the series store, and those in files. A group gets its cells when its first series comes.
import type { RollupField } from '../blocks/rollup-chunk.ts';
import { cached } from '../../base/cached.ts';
import type { SeriesDefinition } from '../model/frame.ts';
import { asRollups, type Span, spansOf } from '../history/spans.ts';
import type { HostId } from '../../base/ids.ts';
import { NO_SAMPLES, type TimesAndValues } from '../series/sorted-samples.ts';
import { each, type Work } from '../../base/work.ts';
import { addExtreme, addMoment, addTo, CELL, mergeCell, momentsOf, valueOf } from './cells.ts';
import type { ReduceFunction } from './functions.ts';
import { Groups, hostKey, joinedKey, type Key, type LabelSelection, selectLabels, seriesGroupKey } from './groups.ts';
import type { PartialResult } from './partial.ts';
import { addSamples } from './reduce.ts';
import { checkCells, firstStepOf, type ReduceRequest, stepsOf } from './request.ts';
import { mergeSketches, type Sketch, tally } from './sketch.ts';

/** For quantiles, the buckets of this many samples are collected before they are counted. They take 4 MB. */
const UNCOUNTED_MAX = 500_000;
/** A long series is added in slices of this many samples. */
export const SLICE_SAMPLES = 50_000;
const NO_SKETCH: Sketch = { buckets: new Int32Array(0), counts: new Float64Array(0) };
const GROWTH_FIELDS = ['counts', 'lastTimes', 'firsts', 'lasts', 'increases'] as const;

/** The columns of rollups that each function reads, beside `firstTimes`. */
export const REDUCED_FIELDS: Readonly<Record<ReduceFunction['kind'], readonly RollupField[]>> = {
  avg: ['counts', 'sums'],
  sum: ['counts', 'sums'],
  count: ['counts', 'sums'],
  min: ['counts', 'mins'],
  max: ['counts', 'maxs'],
  stddev: ['counts', 'sums', 'squares'],
  first: ['counts', 'firsts'],
  last: ['counts', 'lasts', 'lastTimes'],
  rate: GROWTH_FIELDS,
  increase: GROWTH_FIELDS,
  quantile: [],
};

export interface Group {
  readonly key: readonly string[];
  readonly cells: Float64Array;
  readonly sketches: Sketch[];
}

export class SeriesCells {
  readonly #selection: LabelSelection | null;
  readonly #request: ReduceRequest;
  readonly #steps: number;
  readonly #hostGroups = new Groups();
  readonly #seriesGroups = new Groups();
  readonly #numbers = new Map<SeriesDefinition, number>();
  readonly #hosts = new Map<HostId, { readonly key: Key; readonly groups: Map<number, Group> }>();
  readonly #groupsByHost: Map<number, Group>[] = [];
  readonly #groups: Group[] = [];
  readonly #uncounted = new Map<Group, Map<number, number[]>>();
  #uncountedSamples = 0;

  constructor(asked: ReduceRequest) {
    this.#selection = selectLabels(asked);
    this.#request = this.#selection?.request ?? asked;
    this.#steps = stepsOf(asked);
  }

  /** @throws VedetteError INVALID_ARGUMENT if the result has too many values. */
  groupOf(host: HostId, labels: Readonly<Record<string, string>> | undefined, definition: SeriesDefinition): Group {
    const { fn, by } = this.#request;
    const own = cached(this.#hosts, host, () => {
      const key = hostKey(by, host, labels);
      return { key, groups: (this.#groupsByHost[this.#hostGroups.numberOf(key)] ??= new Map()) };
    });
    const number = cached(this.#numbers, definition, () => this.#seriesGroups.numberOf(seriesGroupKey(by, definition)));
    return cached(own.groups, number, () => {
      checkCells((this.#groups.length + 1) * this.#steps);
      const group = {
        key: joinedKey(this.#seriesGroups.keys[number], own.key),
        cells: new Float64Array(this.#steps * CELL),
        sketches: fn.kind === 'quantile' ? new Array<Sketch>(this.#steps).fill(NO_SKETCH) : [],
      };
      this.#groups.push(group);
      return group;
    });
  }

  /** @param samples all of one series in the range. Up to `SLICE_SAMPLES` are added before the first pause. */
  *addSamples(group: Group, { times, values }: TimesAndValues): Work<void> {
    const { fn, startMs, stepMs } = this.#request;
    const grid = { fn, startMs, stepMs: stepMs ?? 0, steps: this.#steps };
    // The growth of a slice begins in the slice before it.
    if (times.length > SLICE_SAMPLES && (fn.kind === 'rate' || fn.kind === 'increase'))
      return yield* this.addSpans(group, spansOf(asRollups(NO_SAMPLES), [], asRollups({ times, values })));
    for (let from = 0; from < times.length; from += SLICE_SAMPLES) {
      const to = from + SLICE_SAMPLES;
      const slice = { times: times.subarray(from, to), values: values.subarray(from, to) };
      const buckets = fn.kind === 'quantile' ? cached(this.#uncounted, group, () => new Map()) : new Map();
      addSamples(grid, { cells: group.cells, buckets }, 0, slice);
      this.#uncountedSamples += slice.times.length;
      if (this.#uncountedSamples > UNCOUNTED_MAX) yield* this.#countBuckets();
      yield 200 + 4 * slice.times.length;
    }
  }

  /** @param spans all of one series in the range. No rollup may be in two steps. Not for quantiles. */
  *addSpans({ cells }: Group, spans: Iterable<Span>): Work<void> {
    const { fn, stepMs } = this.#request;
    const grid = { startMs: firstStepOf(this.#request), stepMs: stepMs ?? Number.POSITIVE_INFINITY };
    const growth = fn.kind === 'rate' || fn.kind === 'increase' ? new Growth(cells, fn.kind === 'rate') : null;
    for (const span of spans) {
      if (growth === null) addRollups(fn, cells, grid, span);
      else growth.add(grid, span);
      yield 20 + 2 * (span.to - span.from);
    }
    growth?.endCell();
  }

  /** The result has all hosts of a top k. */
  *finish(): Work<Pick<PartialResult, 'groups' | 'groupsWithValue'>> {
    const { fn, top } = this.#request;
    const groups = this.#groups;
    yield* this.#countBuckets();
    if (this.#selection !== null) return yield* this.#selection.select(groups);
    const hasValue = ({ cells, sketches }: Group) => !Number.isNaN(valueOf(fn, cells, 0, sketches[0]));
    return { groups, groupsWithValue: top === null ? 0 : groups.filter(hasValue).length };
  }

  *#countBuckets(): Work<void> {
    for (const [{ sketches }, bucketsOfSteps] of this.#uncounted)
      yield* each(
        bucketsOfSteps,
        ([, { length }]) => 200 + 5 * length,
        ([step, buckets]) => {
          sketches[step] = mergeSketches([sketches[step] ?? NO_SKETCH, tally(Int32Array.from(buckets))]);
        },
      );
    this.#uncounted.clear();
    this.#uncountedSamples = 0;
  }
}

interface Grid {
  readonly startMs: number;
  readonly stepMs: number;
}

/** Without steps, a rollup may begin before the range. */
const cellAt = ({ startMs, stepMs }: Grid, time: number): number =>
  Math.max(0, Math.floor((time - startMs) / stepMs)) * CELL;

const moments = new Float64Array(CELL);

function addRollups(fn: ReduceFunction, cells: Float64Array, grid: Grid, { rollups, from, to }: Span): void {
  const { kind } = fn;
  const { firstTimes, counts, sums } = rollups;
  for (let row = from; row < to; row++) {
    const time = firstTimes[row] ?? 0;
    const at = cellAt(grid, time);
    const count = counts[row] ?? 0;
    if (kind === 'stddev') {
      moments.set(momentsOf(count, sums[row] ?? 0, rollups.squares[row] ?? 0));
      mergeCell(fn, cells, at, moments, 0);
      continue;
    }
    if (kind === 'min') addExtreme(cells, at + 1, false, cells[at] === 0, rollups.mins[row] ?? 0);
    else if (kind === 'max') addExtreme(cells, at + 1, true, cells[at] === 0, rollups.maxs[row] ?? 0);
    else if (kind === 'first') addMoment(cells, at, false, time, rollups.firsts[row] ?? 0, 0, 1);
    else if (kind === 'last') addMoment(cells, at, true, rollups.lastTimes[row] ?? 0, rollups.lasts[row] ?? 0, 0, 1);
    else addTo(cells, at + 1, sums[row] ?? 0);
    cells[at] = (cells[at] ?? 0) + count;
  }
}

const growthFrom = (before: number, value: number): number => (value >= before ? value - before : value);

/** The growth of one counter. That since the last sample before a step counts for the step. */
class Growth {
  readonly #cells: Float64Array;
  readonly #isRate: boolean;
  /** The growth in the current cell, and its rounding error. */
  readonly #sum = new Float64Array(2);
  #at = -1;
  #baseMs = 0;
  /** The latest sample so far. */
  #lastMs = Number.NEGATIVE_INFINITY;
  #last = 0;

  constructor(cells: Float64Array, isRate: boolean) {
    this.#cells = cells;
    this.#isRate = isRate;
  }

  add(grid: Grid, { rollups, from, to }: Span): void {
    for (let row = from; row < to; row++) {
      const firstMs = rollups.firstTimes[row] ?? 0;
      const lastMs = rollups.lastTimes[row] ?? 0;
      const first = rollups.firsts[row] ?? 0;
      const at = cellAt(grid, firstMs);
      const isFirst = this.#at < 0;
      if (at !== this.#at) {
        this.endCell();
        this.#at = at;
        this.#baseMs = isFirst ? firstMs : this.#lastMs;
      }
      this.#cells[at] = (this.#cells[at] ?? 0) + (rollups.counts[row] ?? 0);
      // A late sample makes a rollup begin within an earlier one. Its lower value is no reset.
      if (lastMs < this.#lastMs) continue;
      const between = firstMs < this.#lastMs ? -growthFrom(first, this.#last) : growthFrom(this.#last, first);
      addTo(this.#sum, 0, (rollups.increases[row] ?? 0) + (isFirst ? 0 : between));
      this.#lastMs = lastMs;
      this.#last = rollups.lasts[row] ?? 0;
    }
  }

  endCell(): void {
    const seconds = (this.#lastMs - this.#baseMs) / 1000;
    const [sum = 0, error = 0] = this.#sum;
    const growth = Number.isFinite(sum) ? sum + error : sum;
    this.#sum.fill(0);
    if (this.#at < 0 || seconds <= 0) return;
    addTo(this.#cells, this.#at + 1, this.#isRate ? growth / seconds : growth);
    this.#cells[this.#at + 3] = (this.#cells[this.#at + 3] ?? 0) + 1;
  }
}
