// Aggregates over a time range that memory does not cover. Files give the accumulators (core/data/compute/cells.ts) before the cut (sources.ts), and
// memory gives the others. They are merged group by group.
import { cached } from '../../../core/base/cached.ts';
import { CELL, mergeCell, momentOf, valueOf } from '../../../core/data/compute/cells.ts';
import { parseFunction } from '../../../core/data/compute/functions.ts';
import {
  groupsByKey,
  mergeGroups,
  type PartialGroup,
  type PartialResult,
  widened,
} from '../../../core/data/compute/partial.ts';
import { type ReduceRequest, stepsOf } from '../../../core/data/compute/request.ts';
import { groupIdentity } from '../../../core/data/compute/series-group.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { MINUTE_MS } from '../../../core/base/text/units.ts';
import type { Work } from '../../../core/base/work.ts';
import { type Pace, runPaced } from '../../../streams/run-work.ts';
import { later } from './find-series.ts';
import { findFirsts, recordsOfFirsts, SOON_MS } from './first-samples.ts';
import { reduceMemory } from './plan.ts';
import type { ReadableShard } from './reader.ts';
import { bySeries, type FirstStep, firstStepOfSamples, hostAndSeries, resumeRates } from './resumed-rates.ts';
import { cutAfter, type Files, type Sources, storedHosts } from './sources.ts';

/** For rates with steps up to this length, the files also answer for some steps after the cut. They read those from the log, which is slow. */
const SHORT_STEP_MS = 5 * MINUTE_MS;
const FIRST = parseFunction('first');

export interface LongReduction extends Pick<Sources, 'budget' | 'pool'> {
  readonly files: Files;
  readonly shards: readonly ReadableShard[];
  /** The time of the newest requested row that may have left memory. */
  readonly evictedMs: Millis;
  readonly pace: Pace;
}

/** The result has each group once, and all hosts of a top k. @throws VedetteError like `BrokerHistory.reduce` and `reduceMemory`. */
export async function reduceWithFiles(reduction: LongReduction, request: ReduceRequest): Promise<PartialResult> {
  const { groups, missingThroughMs, isWidened } = await reduceSteps(reduction, request);
  const merged: PartialGroup[] = [];
  function* mergeAll(): Work<void> {
    for (const parts of yield* groupsByKey(request, groups)) {
      merged.push(yield* mergeGroups(request.fn, parts));
      yield 10;
    }
  }
  await runPaced(mergeAll(), reduction.pace);
  const hasValue = ({ cells, sketches }: PartialGroup) => !Number.isNaN(valueOf(request.fn, cells, 0, sketches[0]));
  return {
    groups: merged,
    groupsWithValue: request.top === null ? 0 : merged.filter(hasValue).length,
    missingThroughMs,
    ...widened(isWidened),
  };
}

/** A group may be in the result several times. */
type Unmerged = Pick<PartialResult, 'groups' | 'missingThroughMs' | 'isWidened'>;

/** The rate of a step begins at the last sample before the step. So the rates of the two sides of the cut cannot be added up. */
async function reduceSteps(reduction: LongReduction, request: ReduceRequest): Promise<Unmerged> {
  const cut = cutAfter(reduction.evictedMs);
  const { fn, endMs, stepMs } = request;
  if (fn.kind !== 'rate' || cut > endMs) return reduceBoth(reduction, request, cut);
  if (stepMs === null) return ratesFromIncreases(reduction, request, cut);
  const isShort = stepMs <= SHORT_STEP_MS;
  // Memory alone answers for the steps from here on.
  const lateFromMs = Math.ceil((cut + (isShort ? SOON_MS : 1)) / stepMs) * stepMs;
  const [found, late] = await Promise.all([
    isShort ? reduceBoth(reduction, request, lateFromMs) : ratesFromIncreases(reduction, request, cut),
    lateFromMs > endMs
      ? null
      : runPaced(findFirsts(reduction.shards, request, cut, { lateFromMs, onlyLate: true }), reduction.pace),
  ]);
  await resumeRates(resumptionOf(reduction, request, found.groups), late?.series.map(firstStepOfSamples) ?? [], cut);
  return { ...found, missingThroughMs: later(found.missingThroughMs, late?.missingThroughMs ?? null) };
}

const resumptionOf = (reduction: LongReduction, request: ReduceRequest, groups: readonly PartialGroup[]) => ({
  request,
  groups,
  reduce: (earlier: ReduceRequest) => reduceWithFiles(reduction, earlier),
  pace: reduction.pace,
});

/** @param borderMs the files answer before this time, and memory from then on. It is the cut, or the start of a later step. */
async function reduceBoth(reduction: LongReduction, request: ReduceRequest, borderMs: Millis): Promise<Unmerged> {
  const { files, shards, evictedMs, pace } = reduction;
  const { startMs, endMs, stepMs } = request;
  const cut = cutAfter(evictedMs);
  // Must come before the first `await`, because more rows may leave memory meanwhile.
  const newer =
    borderMs > endMs ? null : reduceMemory(reduction, shards, { ...request, startMs: cut, top: null }, pace);
  const hosts = storedHosts(shards, request.hosts);
  const needsNext = newer !== null && request.fn.kind === 'increase';
  const beforeMs = cutAfter(borderMs - 1);
  const older = (async () => {
    const firsts = needsNext ? await runPaced(findFirsts(shards, request, cut), pace) : null;
    const next = await runPaced(recordsOfFirsts(firsts?.series ?? []), pace);
    const found = await files.reduce({ shards: shards.map(({ id }) => id), request, beforeMs, hosts, next });
    return { ...found, missingThroughMs: firsts?.missingThroughMs ?? found.missingThroughMs };
  })();
  // Await both together, because an unhandled rejection of either one would end the process.
  const [stored, inMemory] = await Promise.all([older, newer]);
  const stepAt = (time: Millis) => (stepMs === null ? 0 : Math.floor(time / stepMs) - Math.floor(startMs / stepMs));
  const groups = [...stored.groups];
  const overlaps = borderMs > cut;
  if (overlaps) for (const { cells } of groups) cells.fill(0, stepAt(borderMs) * CELL);
  for (const group of inMemory?.groups ?? []) {
    const placed = placeSteps(group, stepAt(cut), stepsOf(request));
    if (overlaps) placed.cells.fill(0, 0, stepAt(borderMs) * CELL);
    groups.push(placed);
    const wait = pace(CELL * stepsOf(request));
    if (wait !== null) await wait;
  }
  return {
    groups,
    missingThroughMs: inMemory?.missingThroughMs ?? stored.missingThroughMs,
    ...widened(stored.isWidened),
  };
}

/** Moves the cells of a group to a later step, with empty steps around them. */
function placeSteps({ key, cells, sketches }: PartialGroup, skipped: number, steps: number): PartialGroup {
  const none = { buckets: new Int32Array(0), counts: new Float64Array(0) };
  const all = new Float64Array(steps * CELL);
  all.set(cells, skipped * CELL);
  const placed = Array.from({ length: sketches.length === 0 ? 0 : steps }, (_, at) => sketches[at - skipped] ?? none);
  return { key, cells: all, sketches: placed };
}

/** Increases can be added up. So the step that has the cut is computed from the increase of each series, and the time that it took. */
async function ratesFromIncreases(reduction: LongReduction, request: ReduceRequest, cut: Millis): Promise<Unmerged> {
  const { fn, startMs, endMs, stepMs } = request;
  const from = stepMs === null ? startMs : Math.floor(cut / stepMs) * stepMs;
  const around: ReduceRequest = {
    // Each series has its own rate, because it may begin or end within the step.
    ...bySeries(request),
    // The end of the step before has the samples at which the rates begin.
    startMs: Math.max(startMs, from - SHORT_STEP_MS),
    endMs: stepMs === null ? endMs : Math.min(endMs, from + stepMs - 1),
  };
  const reduceAround = (name: string) => reduceWithFiles(reduction, { ...around, fn: parseFunction(name) });
  const [others, increases, firsts, lasts] = await Promise.all([
    stepMs === null ? null : reduceBoth(reduction, request, cut),
    reduceAround('increase'),
    reduceAround('first'),
    reduceAround('last'),
  ]);
  const identityOf = groupIdentity(around);
  const cellsOf = ({ groups }: Unmerged) => new Map(groups.map(({ key, cells }) => [identityOf(key ?? []), cells]));
  const [firstCells, lastCells] = [cellsOf(firsts), cellsOf(lasts)];
  const at = (stepsOf(around) - 1) * CELL;
  const step = stepsOf({ ...request, endMs: around.endMs }) - 1;
  for (const { cells } of others?.groups ?? []) cells.fill(0, step * CELL, (step + 1) * CELL);
  const rates = new Map<string, PartialGroup>();
  const firstSteps: FirstStep[] = [];
  for (const { key: series, cells } of increases.groups) {
    const wait = reduction.pace(300);
    if (wait !== null) await wait;
    const identity = identityOf(series ?? []);
    const [first, last, key] = [firstCells.get(identity), lastCells.get(identity), series?.slice(0, request.by.length)];
    if (first === undefined || last === undefined || key === undefined || cells[at] === 0) continue;
    const [firstMs, lastMs, growth] = [momentOf(first, at), momentOf(last, at), valueOf(fn, cells, at)];
    const hasEarlier = at > 0 && last[0] !== 0;
    const rate = growth / ((lastMs - (hasEarlier ? momentOf(last, 0) : firstMs)) / 1000);
    if (!hasEarlier) {
      const [host = '', name = ''] = hostAndSeries(around, series ?? []);
      const value = valueOf(FIRST, first, at);
      firstSteps.push({ host, series: name, firstMs, first: value, lastMs, growth: growth || 0 });
    }
    const cell = Float64Array.of(cells[at] ?? 0, ...(Number.isNaN(rate) ? [] : [rate, 0, 1]));
    const empty = () => ({ key, cells: new Float64Array(stepsOf(request) * CELL), sketches: [] });
    mergeCell(fn, cached(rates, JSON.stringify(key), empty).cells, step * CELL, cell, 0);
  }
  const groups = [...(others?.groups ?? []), ...rates.values()];
  await resumeRates(resumptionOf(reduction, request, groups), firstSteps, around.startMs);
  const missingThroughMs = later(others?.missingThroughMs ?? null, increases.missingThroughMs);
  return { groups, missingThroughMs, ...widened((others ?? increases).isWidened) };
}
