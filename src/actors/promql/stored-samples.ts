// Samples from disk and memory, for a selector that needs more than is in memory. They are thinned out to one sample for each interval: the
// newest one; or for `max_over_time` the highest, and so on. Intervals are a second long for short queries, and otherwise a minute or more,
// for which the history has summaries (core/history/rollup.ts). If a function's range, such as `[1m]`, is too short for these samples, it
// is made longer, and totals are then scaled back to the requested length.
import { CELL, valueOf } from '../../core/compute/cells.ts';
import { parseFunction } from '../../core/compute/functions.ts';
import { firstStepOf, type ReduceRequest, stepsOf } from '../../core/compute/request.ts';
import { decodeSeries } from '../../core/compute/series-group.ts';
import { invalidArgument, VedetteError } from '../../core/errors.ts';
import type { SeriesDefinition } from '../../core/frame.ts';
import type { HostId, Millis } from '../../core/ids.ts';
import { limits } from '../../core/limits.ts';
import type { Samples } from '../../core/promql/samples.ts';
import { isInstant, type Selection, spanOf } from '../../core/promql/select.ts';
import type { Matcher } from '../../core/promql/syntax.ts';
import { MINUTE_MS } from '../../core/units.ts';
import type { Reducer } from '../queries/reducer.ts';
import type { Shard } from '../shard/shard.ts';
import { hostsOf, labelsOf, type SeriesSelector } from './matching.ts';

interface StoredSeries {
  readonly host: HostId;
  readonly series: SeriesDefinition;
  readonly samples: Samples;
}

export interface Stored {
  readonly series: readonly StoredSeries[];
  /** The function for these samples, and its range. */
  readonly fn: string;
  readonly rangeMs: Millis;
  /** The factor for the function's results. */
  readonly scale: number;
  /** True if samples were left out. */
  readonly isThinned: boolean;
  readonly missingThroughMs: Millis | null;
}

/** The interval at which agents sample. It counts as reading all samples. */
const RAW_MS = 1_000;
const INTERVALS: readonly Millis[] = [1, 2, 5, 30, 120, 1440].map((minutes) => minutes * MINUTE_MS);

/** For each function, the way to reduce an interval, and the function for the results. Other functions need only the newest samples. */
const THINNED: Readonly<Record<string, readonly [reduce: string, fn: string]>> = {
  min_over_time: ['min', 'min_over_time'],
  max_over_time: ['max', 'max_over_time'],
  avg_over_time: ['avg', 'avg_over_time'],
  sum_over_time: ['sum', 'sum_over_time'],
  count_over_time: ['count', 'sum_over_time'],
};

/** SUMS add up whole intervals. TOTALS are all functions whose result grows with the length of the range. */
const SUMS: ReadonlySet<string> = new Set(['sum_over_time', 'count_over_time']);
const TOTALS: ReadonlySet<string> = new Set([...SUMS, 'increase', 'delta']);

/** The range that a function needs for samples at this interval. */
function rangeFor({ fn, rangeMs }: Selection, interval: Millis): Millis {
  if (SUMS.has(fn) && interval !== RAW_MS) return Math.max(1, Math.round(rangeMs / interval)) * interval;
  const needsOneSample = isInstant(fn) || Object.hasOwn(THINNED, fn);
  return Math.max(rangeMs, needsOneSample ? interval : 2 * interval);
}

/** The intervals to try, in this order. The first one is the most exact. The later ones need fewer values. */
function intervalsFor({ fn, rangeMs, steps }: Selection, lengthMs: Millis): readonly Millis[] {
  // A list of series has no steps.
  if (fn === 'series') return [RAW_MS];
  const enough = isInstant(fn) ? Math.min(rangeMs, steps.stepMs) : rangeMs / (SUMS.has(fn) ? 100 : 4);
  const first = Math.max(
    0,
    INTERVALS.findLastIndex((interval) => interval <= enough),
  );
  const isShort = lengthMs <= 2 * limits.history.minutesFromMs;
  return [...(isShort ? [RAW_MS] : []), ...INTERVALS.slice(first)].filter(
    (interval) => lengthMs / interval < limits.compute.stepsMax - 1,
  );
}

/** @throws VedetteError INVALID_ARGUMENT if the range is too long or has too many samples; UNAVAILABLE if the files cannot be read now. */
export async function readStored(
  reducer: Reducer,
  shards: readonly Shard[],
  selection: Selection,
  selector: SeriesSelector,
): Promise<Stored> {
  const { fromMs, toMs } = spanOf(selection);
  const range = { startMs: Math.floor(fromMs) + 1, endMs: Math.floor(toMs) };
  let refusal = invalidArgument('query', 'the range is too long to read from disk: use a shorter one');
  for (const interval of intervalsFor(selection, range.endMs - range.startMs)) {
    try {
      return await readIntervals(reducer, shards, selection, selector, { ...range, interval });
    } catch (error) {
      // Too many values: try longer intervals.
      if (!(error instanceof VedetteError && error.code === 'INVALID_ARGUMENT' && error.field === 'by')) throw error;
      refusal = invalidArgument(
        'query',
        `the query needs too many samples from disk: add matchers, or query a shorter time`,
      );
    }
  }
  throw refusal;
}

interface Intervals {
  readonly startMs: Millis;
  readonly endMs: Millis;
  readonly interval: Millis;
}

async function readIntervals(
  reducer: Reducer,
  shards: readonly Shard[],
  selection: Selection,
  selector: SeriesSelector,
  { startMs, endMs, interval }: Intervals,
): Promise<Stored> {
  const { matchers, fn } = selection;
  const [reduced, computed] = (interval === RAW_MS ? undefined : THINNED[fn]) ?? ['last', fn];
  const request: ReduceRequest = {
    fn: parseFunction(reduced),
    metrics: metricsOf(matchers),
    hosts: hostsOf(matchers),
    labels: {},
    by: ['host', 'series'],
    startMs: startMs - (interval === RAW_MS ? 0 : 2 * interval),
    endMs,
    top: null,
    // A list of series needs no steps, only whether there is a sample.
    stepMs: fn === 'series' ? null : interval,
  };
  const { groups, missingThroughMs } = await reducer.reduce(shards, request);
  const first = firstStepOf(request);
  const steps = stepsOf(request);
  // A sum takes only whole intervals. The other functions also see the last one, which ends with the range.
  const latestMs = SUMS.has(fn) ? Number.POSITIVE_INFINITY : endMs;
  const series = groups.flatMap(({ key, cells }): StoredSeries[] => {
    const [host = '', name = ''] = key ?? [];
    const definition = decodeSeries(name);
    if (!selector.hosts(host) || !selector.series(labelsOf(definition))) return [];
    // Each step has a cell (core/compute/cells.ts): index 0 is the number of samples, and index 4 the time of the last one.
    const stepsWithSample = Array.from({ length: steps }, (_, step) => step).filter((step) => cells[step * CELL] !== 0);
    const timeOf = (step: number): Millis =>
      reduced === 'last' ? (cells[step * CELL + 4] ?? 0) : Math.min(latestMs, first + (step + 1) * interval - 1);
    const samples = {
      times: Float64Array.from(stepsWithSample, timeOf),
      values: Float64Array.from(stepsWithSample, (step) => valueOf(request.fn, cells, step * CELL)),
    };
    return [{ host: host as HostId, series: definition, samples }];
  });
  const rangeMs = rangeFor(selection, interval);
  const scale = TOTALS.has(fn) ? selection.rangeMs / rangeMs : 1;
  return { series, fn: computed, rangeMs, scale, isThinned: interval !== RAW_MS, missingThroughMs };
}

/**
 * Patterns for the stored names of a metric. A name in PromQL begins with the words of the stored one, and may have more for its unit and
 * kind: `system_cpu_time_seconds_total` may be `system.cpu.time`. Empty for all metrics.
 */
function metricsOf(matchers: readonly Matcher[]): readonly string[] {
  const name = matchers.find(({ label, op }) => label === '__name__' && op === '=')?.value;
  if (name === undefined) return [];
  // A stored name has at most 200 characters.
  const words = name.slice(0, 200).split('_');
  return [name, ...words.map((_, at) => words.slice(0, at + 1).join('?'))];
}
