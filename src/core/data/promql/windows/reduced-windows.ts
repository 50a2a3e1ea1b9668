// Lets the reducer of aggregates go through the windows of a selection (core/data/compute/windows.ts), and finishes what it has found.
import { parseFunction } from '../../compute/functions.ts';
import { STRETCH } from '../../compute/growth.ts';
import type { WindowRequest } from '../../compute/windows.ts';
import { extrapolate, stretch } from './range-functions.ts';
import { noValues, type Selected, type Selection } from '../select.ts';
import { AFTER_MS } from '../staleness.ts';

/** The reducer's function for each one of PromQL that it can serve. For the others, it only collects the samples. */
const REDUCED: ReadonlyMap<string, string> = new Map([
  ['value', 'last'],
  ['last_over_time', 'last'],
  ['rate', 'increase'],
  ['increase', 'increase'],
  ...['avg', 'sum', 'min', 'max', 'count'].map((name) => [`${name}_over_time`, name] as const),
]);

/** These functions read every sample of each window, and a job cannot pause. So a sample may be in at most `OVERLAP_MAX` windows. */
const SCANNING_FUNCTIONS = new Set(['avg', 'sum', 'min', 'max']);
const OVERLAP_MAX = 32;

export function windowsOf({ fn, steps, rangeMs, offsetMs, atMs }: Selection): WindowRequest {
  const name = REDUCED.get(fn);
  const isLong = SCANNING_FUNCTIONS.has(name ?? '') && Math.min(steps.count, rangeMs / steps.stepMs) > OVERLAP_MAX;
  return {
    fn: parseFunction(name ?? 'count'),
    stepMs: steps.stepMs,
    steps: steps.count,
    windows: {
      endMs: steps.startMs - offsetMs,
      rangeMs,
      reduces: name !== undefined && atMs === null && !isLong,
      // A series whose sample is older may have ended.
      freshMs: fn === 'value' ? AFTER_MS : Number.POSITIVE_INFINITY,
    },
  };
}

const edges = { startMs: 0.5, endMs: 0.5 };

/** Like `selectSteps`, for a series that has come with its windows. */
export function selectWindows(numbers: Float64Array, selection: Selection, into?: Selected): Selected | null {
  const { fn, steps, rangeMs, offsetMs } = selection;
  const result = into ?? noValues(steps);
  const { values, has } = result;
  const isRate = fn === 'rate';
  const isGrowth = isRate || fn === 'increase';
  has.fill(0);
  for (let step = 0, at = 0; step < steps.count; step++, at += isGrowth ? STRETCH : 1) {
    let value: number | undefined = numbers[at] as number;
    if (Number.isNaN(value)) continue;
    if (isGrowth) {
      stretch.count = value;
      stretch.firstMs = numbers[at + 1] as number;
      stretch.first = numbers[at + 2] as number;
      stretch.lastMs = numbers[at + 3] as number;
      stretch.growth = numbers[at + 4] as number;
      edges.endMs = steps.startMs + step * steps.stepMs - offsetMs;
      edges.startMs = edges.endMs - rangeMs;
      value = extrapolate(stretch, edges, true, isRate);
      if (value === undefined) continue;
    }
    values[step] = value;
    has[step] = 1;
  }
  return has.includes(1) ? result : null;
}
