// Reduces series one by one, with pauses: those of the series store, and those in files. A group gets its cells when its first series comes.
import type { RollupField } from '../blocks/rollup-chunk.ts';
import { cached } from '../../base/cached.ts';
import type { SeriesDefinition } from '../model/frame.ts';
import type { Span } from '../history/spans.ts';
import type { HostId } from '../../base/ids.ts';
import { type OtlpCounters, temporalityOf } from '../series/otlp-counters.ts';
import type { TimesAndValues } from '../series/sorted-samples.ts';
import { each, type Work } from '../../base/work.ts';
import { addExtreme, addMoment, addTo, CELL, mergeCell, momentsOf, valueOf } from './cells.ts';
import type { ReduceFunction } from './functions.ts';
import { Groups, hostKey, joinedKey, type Key, type LabelSelection, selectLabels, seriesGroupKey } from './groups.ts';
import { type FirstStretch, Growth, type HeldStretch, isGrowth } from './growth.ts';
import { createBucketCheck } from './mixed-buckets.ts';
import type { PartialResult } from './partial.ts';
import type { Run } from './rate.ts';
import { addSamples } from './reduce.ts';
import { checkCells, type Range, type ReduceRequest, stepOf, stepsOf } from './request.ts';
import { mergeSketches, type Sketch, tally } from './sketch.ts';

/** For quantiles, the buckets of this many samples are collected before they are counted. They take 4 MB. */
const UNCOUNTED_MAX = 500_000;
/** A long series is added in slices of this many samples. */
export const SLICE_SAMPLES = 50_000;
const NO_SKETCH: Sketch = { buckets: new Int32Array(0), counts: new Float64Array(0) };
const NO_LABELS = {};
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

interface Group {
  readonly key: readonly string[];
  readonly cells: Float64Array;
  readonly sketches: Sketch[];
  readonly runs: Run[];
}

export interface AddedSeries {
  readonly host: HostId;
  readonly hostLabels: Readonly<Record<string, string>> | undefined;
  readonly definition: SeriesDefinition;
  readonly otlpCounters?: OtlpCounters | undefined;
  /** For a counter in files: its first stretch in memory (growth.ts). */
  readonly next?: HeldStretch | undefined;
}

/** Adding a series throws VedetteError INVALID_ARGUMENT if the result has too many values, or would mix the buckets of a histogram. */
export class SeriesCells {
  readonly #selection: LabelSelection | null;
  readonly #request: ReduceRequest;
  readonly #steps: number;
  readonly #checkBuckets: ReturnType<typeof createBucketCheck>;
  readonly #hostGroups = new Groups();
  readonly #seriesGroups = new Groups();
  readonly #numbers = new Map<SeriesDefinition, number>();
  readonly #hosts = new Map<HostId, { readonly key: Key; readonly groups: Map<number, Group> }>();
  readonly #groupsByHost: Map<number, Group>[] = [];
  readonly #groups: Group[] = [];
  readonly #uncounted = new Map<Group, Map<number, number[]>>();
  readonly #firsts: FirstStretch[] = [];
  #uncountedSamples = 0;

  constructor(asked: ReduceRequest) {
    this.#selection = selectLabels(asked);
    this.#request = this.#selection?.request ?? asked;
    this.#steps = stepsOf(asked);
    this.#checkBuckets = createBucketCheck(asked);
  }

  #groupOf({ host, hostLabels, definition }: AddedSeries): Group {
    const { fn, by } = this.#request;
    this.#checkBuckets(definition, hostLabels ?? NO_LABELS);
    const own = cached(this.#hosts, host, () => {
      const key = hostKey(by, host, hostLabels);
      return { key, groups: (this.#groupsByHost[this.#hostGroups.numberOf(key)] ??= new Map()) };
    });
    const number = cached(this.#numbers, definition, () => this.#seriesGroups.numberOf(seriesGroupKey(by, definition)));
    return cached(own.groups, number, () => {
      checkCells((this.#groups.length + 1) * this.#steps);
      const group = {
        key: joinedKey(this.#seriesGroups.keys[number], own.key),
        cells: new Float64Array(this.#steps * CELL),
        sketches: fn.kind === 'quantile' ? new Array<Sketch>(this.#steps).fill(NO_SKETCH) : [],
        runs: [],
      };
      this.#groups.push(group);
      return group;
    });
  }

  /** Null unless the function is the growth of counters. */
  #growthOf({ host, definition, otlpCounters }: AddedSeries, group: Group): Growth | null {
    const { fn, holdsFirsts } = this.#request;
    const hold = (first: HeldStretch) => this.#firsts.push({ host, definition, ...first });
    if (!isGrowth(fn)) return null;
    const sends = temporalityOf(otlpCounters, host, definition);
    return new Growth(this.#request, group, holdsFirsts ? hold : undefined, sends);
  }

  /** @param samples all of one series in the range. A counter of deltas without any was idle. Up to `SLICE_SAMPLES` are added before the first pause. */
  *addSamples(series: AddedSeries, { times, values }: TimesAndValues): Work<void> {
    const { fn, startMs, stepMs } = this.#request;
    const grid = { fn, startMs, stepMs: stepMs ?? 0, steps: this.#steps };
    const group = this.#groupOf(series);
    const growth = this.#growthOf(series, group);
    for (let from = 0; from < times.length; from += SLICE_SAMPLES) {
      const to = from + SLICE_SAMPLES;
      const slice = { times: times.subarray(from, to), values: values.subarray(from, to) };
      const buckets = fn.kind === 'quantile' ? cached(this.#uncounted, group, () => new Map()) : new Map();
      if (growth === null) addSamples(grid, { cells: group.cells, buckets }, 0, slice);
      else growth.addSamples(slice.times, slice.values);
      this.#uncountedSamples += slice.times.length;
      if (this.#uncountedSamples > UNCOUNTED_MAX) yield* this.#countBuckets();
      yield 200 + 4 * slice.times.length;
    }
    if (growth !== null) yield 10 * growth.end(series.next);
  }

  /** @param spans all of one series in the range. No rollup may be in two steps. Not for quantiles. */
  *addSpans(series: AddedSeries, spans: Iterable<Span>): Work<void> {
    const group = this.#groupOf(series);
    const growth = this.#growthOf(series, group);
    for (const span of spans) {
      if (growth === null) addRollups(this.#request.fn, group.cells, this.#request, span);
      else growth.addSpan(span);
      yield 20 + 2 * (span.to - span.from);
    }
    if (growth !== null) yield 10 * growth.end(series.next);
  }

  /** The result has all hosts of a top k. */
  *finish(): Work<Pick<PartialResult, 'groups' | 'groupsWithValue' | 'firsts'>> {
    const { fn, top, holdsFirsts } = this.#request;
    const groups = this.#groups;
    const held = holdsFirsts ? { firsts: this.#firsts } : {};
    yield* this.#countBuckets();
    if (this.#selection !== null) return { ...(yield* this.#selection.select(groups)), ...held };
    const hasValue = ({ cells, sketches }: Group) => !Number.isNaN(valueOf(fn, cells, 0, sketches[0]));
    return { groups, groupsWithValue: top === null ? 0 : groups.filter(hasValue).length, ...held };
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

const moments = new Float64Array(CELL);

function addRollups(fn: ReduceFunction, cells: Float64Array, range: Range, { rollups, from, to }: Span): void {
  const { kind } = fn;
  const { firstTimes, counts, sums } = rollups;
  for (let row = from; row < to; row++) {
    const time = firstTimes[row] ?? 0;
    const at = stepOf(range, time) * CELL;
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
