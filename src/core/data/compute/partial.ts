// Partial results, one from each broker, and how they are merged.
//
// Invariant: merging gives the same result as if one broker held all shards. So a partial result contains accumulators, not final values,
// and a top k includes all hosts that tie for the last place.
import type { Millis } from '../../base/ids.ts';
import { groupBy } from '../../base/collections.ts';
import { each, mapped, sorted, type Work } from '../../base/work.ts';
import { CELL, mergeCell, valueOf } from './cells.ts';
import type { ReduceFunction } from './functions.ts';
import type { FirstStretch } from './growth.ts';
import { rateOf, type Run } from './rate.ts';
import { firstStepOf, type ReduceRequest, stepsOf } from './request.ts';
import { groupIdentity } from './series-group.ts';
import { mergeSketches, type Sketch } from './sketch.ts';

export interface PartialGroup {
  /** One value for each name in the request's `by`. Null for the merged group of all hosts outside the top k. */
  readonly key: readonly string[] | null;
  /** One cell (an accumulator, see cells.ts) for each step. */
  readonly cells: Float64Array;
  /** For quantiles, one for each step. */
  readonly sketches: readonly Sketch[];
  /** For rates, the series that do not fill a step. */
  readonly runs?: readonly Run[] | undefined;
}

export interface PartialResult {
  readonly groups: readonly PartialGroup[];
  /** For a top k: the number of hosts that have a value. */
  readonly groupsWithValue: number;
  /** Rows up to this time may be missing: they have left memory, or their history files are gone or damaged. Null if none are. */
  readonly missingThroughMs: Millis | null;
  /** Set if a whole minute was counted at an end of the range, because only its rollup is left. */
  readonly isWidened?: true;
  /** See `ReduceRequest.holdsFirsts`. The groups do not have these samples. */
  readonly firsts?: readonly FirstStretch[] | undefined;
}

export interface ReducedGroup {
  readonly key: readonly string[];
  /** One for each step; NaN if there is none. */
  readonly values: Float64Array;
  readonly samples: Float64Array;
}

export interface ReduceResult {
  /** Start of each step. */
  readonly timestamps: Float64Array;
  /** Sorted by key; for a top k, by rank. */
  readonly groups: readonly ReducedGroup[];
  /** The function over all hosts outside the top k together. Null if there are none, or if it was not requested. */
  readonly rest: ReducedGroup | null;
  /** For a top k: the number of hosts that have a value. */
  readonly groupsWithValue: number;
  readonly missingThroughMs: Millis | null;
  readonly isWidened?: true;
}

export const widened = (isWidened = false): Pick<PartialResult, 'isWidened'> => (isWidened ? { isWidened } : {});

/** @param partials must cover different shards. */
export function* merge(request: ReduceRequest, partials: readonly PartialResult[]): Work<ReduceResult> {
  const { stepMs, top } = request;
  const first = firstStepOf(request);
  const parts = partials.flatMap(({ groups }) => groups);
  let rest = parts.filter(({ key }) => key === null);
  let groups: (ReducedGroup & { readonly parts: readonly PartialGroup[] })[] = [];
  for (const same of yield* groupsByKey(request, parts))
    groups.push({ parts: same, ...(yield* valuesOf(request, same)) });
  groups = yield* sorted(groups, 10, (a, b) => compareKeys(a.key, b.key));
  if (top !== null) {
    const sign = top.lowest ? 1 : -1;
    const valueless = groups.filter(({ values }) => Number.isNaN(values[0]));
    if (top.rest) rest = rest.concat(valueless.flatMap((group) => group.parts));
    // The sort is stable, so ties stay in order of host name.
    groups = yield* sorted(
      groups.filter(({ values }) => !Number.isNaN(values[0])),
      5,
      (a, b) => (a.values[0] === b.values[0] ? 0 : sign * ((a.values[0] ?? 0) - (b.values[0] ?? 0))),
    );
    if (top.rest) rest = rest.concat(groups.slice(top.k).flatMap((group) => group.parts));
    groups.length = Math.min(groups.length, top.k);
  }
  const floors = partials.flatMap(({ missingThroughMs }) => missingThroughMs ?? []);
  return {
    timestamps: Float64Array.from({ length: stepsOf(request) }, (_, step) => first + step * (stepMs ?? 0)),
    groups: yield* mapped(groups, 5, ({ key, values, samples }) => ({ key, values, samples })),
    rest: rest.length === 0 ? null : yield* valuesOf(request, rest),
    groupsWithValue: partials.reduce((sum, { groupsWithValue }) => sum + groupsWithValue, 0),
    missingThroughMs: floors.length === 0 ? null : Math.max(...floors),
    ...widened(partials.some(({ isWidened }) => isWidened)),
  };
}

/** Collects the parts of each group. The group without a key is left out. */
export function* groupsByKey(request: ReduceRequest, parts: readonly PartialGroup[]): Work<PartialGroup[][]> {
  const identityOf = groupIdentity(request);
  const byKey = new Map<string, PartialGroup[]>();
  yield* each(parts, 300, (part) => {
    if (part.key === null) return;
    const text = identityOf(part.key);
    const others = byKey.get(text);
    if (others === undefined) byKey.set(text, [part]);
    else others.push(part);
  });
  return [...byKey.values()];
}

function* valuesOf(request: ReduceRequest, parts: readonly PartialGroup[]): Work<ReducedGroup> {
  const { fn } = request;
  const whole = (parts.length === 1 ? parts[0] : undefined) ?? (yield* mergeGroups(fn, parts));
  const { key, cells, sketches, runs } = whole;
  const steps = cells.length / CELL;
  const values = new Float64Array(steps);
  const samples = new Float64Array(steps);
  for (let step = 0; step < steps; step++) {
    values[step] = valueOf(fn, cells, step * CELL, sketches[step]);
    samples[step] = cells[step * CELL] ?? 0;
    if (sketches.length > 0) yield sketches[step]?.buckets.length ?? 0;
  }
  for (const [step, own] of runs === undefined ? [] : groupBy(runs, (run) => run.step)) {
    values[step] = rateOf(request, step, cells, values[step] ?? Number.NaN, own);
    yield 50 * own.length;
  }
  yield 100 + cells.length;
  return { key: key ?? [], values, samples };
}

/** Merges the parts of one group. It gets the key of the last part, which has the newest unit if the parts are in order of time. */
export function* mergeGroups(fn: ReduceFunction, parts: readonly PartialGroup[]): Work<PartialGroup> {
  const [first, ...others] = parts;
  if (first === undefined) return { key: null, cells: new Float64Array(0), sketches: [] };
  if (others.length === 0) return first;
  const cells = first.cells.slice();
  yield* each(others, cells.length, (part) => {
    for (let at = 0; at < cells.length; at += CELL) mergeCell(fn, cells, at, part.cells, at);
  });
  const unitsOf = (step: number) =>
    parts.reduce((sum, part) => sum + 20 + 2 * (part.sketches[step]?.buckets.length ?? 0), 0);
  const sketches = yield* mapped(first.sketches.keys(), unitsOf, (step) =>
    mergeSketches(parts.flatMap((part) => part.sketches[step] ?? [])),
  );
  const runs = parts.flatMap((part) => part.runs ?? []);
  return { key: first.key === null ? null : (others.at(-1)?.key ?? first.key), cells, sketches, runs };
}

function compareKeys(a: readonly string[], b: readonly string[]): number {
  for (let at = 0; at < a.length; at++) {
    const [one = '', other = ''] = [a[at], b[at]];
    if (one !== other) return one < other ? -1 : 1;
  }
  return 0;
}
