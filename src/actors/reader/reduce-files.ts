// Aggregates over a time range that memory does not cover. Files give the accumulators (core/compute/cells.ts) before the cut (sources.ts), and
// memory gives the others. They are merged group by group.
import { cached } from '../../core/cached.ts';
import { CELL, mergeCell, momentOf, valueOf } from '../../core/compute/cells.ts';
import { parseFunction } from '../../core/compute/functions.ts';
import {
  groupsByKey,
  mergeGroups,
  type PartialGroup,
  type PartialResult,
  widened,
} from '../../core/compute/partial.ts';
import { type ReduceRequest, stepsOf } from '../../core/compute/request.ts';
import { groupIdentity } from '../../core/compute/series-group.ts';
import type { HostRows } from '../../core/frame.ts';
import type { Millis } from '../../core/ids.ts';
import { matchSeries } from '../../core/names.ts';
import { MINUTE_MS } from '../../core/units.ts';
import type { Work } from '../../core/work.ts';
import { type Pace, runPaced } from '../../streams/run-work.ts';
import type { StoredHost } from '../history/history-store.ts';
import { rowsInWindow } from '../history/rows-in-memory.ts';
import { reduceMemory } from './plan.ts';
import type { ReadableShard } from './reader.ts';
import { findStoredHosts } from './reduce-stored.ts';
import { cutAfter, type Files, type Sources, storedHosts } from './sources.ts';
import { firstStoredRows } from './stored-rows.ts';

/** Most series have a sample within this time. Looking further takes longer. */
const NEXT_MS = 60_000;
const NEXT_ROWS = 100;
/** For rates with steps up to this length, the files also answer for some steps after the cut. They read those from the log, which is slow. */
const SHORT_STEP_MS = 5 * MINUTE_MS;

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
function reduceSteps(reduction: LongReduction, request: ReduceRequest): Promise<Unmerged> {
  const cut = cutAfter(reduction.evictedMs);
  const { fn, endMs, stepMs } = request;
  if (fn.kind !== 'rate' || cut > endMs) return reduceBoth(reduction, request, cut);
  if (stepMs === null || stepMs > SHORT_STEP_MS) return ratesFromIncreases(reduction, request, cut);
  return reduceBoth(reduction, request, Math.ceil((cut + NEXT_MS) / stepMs) * stepMs);
}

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
  const next = needsNext ? firstRows(shards, hosts, request, cut) : [];
  const beforeMs = cutAfter(borderMs - 1);
  const older = (async () => {
    const after = { ...request, startMs: cut };
    for (const host of needsNext ? await runPaced(findStoredHosts(shards, after), pace) : [])
      for (const rows of await runPaced(firstStoredRows(host, after), pace)) next.push(rows);
    return files.reduce({ shards: shards.map(({ id }) => id), request, beforeMs, hosts, next });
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
export function placeSteps({ key, cells, sketches }: PartialGroup, skipped: number, steps: number): PartialGroup {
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
    ...request,
    // The end of the step before has the samples at which the rates begin.
    startMs: Math.max(startMs, from - SHORT_STEP_MS),
    endMs: stepMs === null ? endMs : Math.min(endMs, from + stepMs - 1),
    top: null,
    // Each series has its own rate, because it may begin or end within the step.
    by: [...new Set([...request.by, 'host', 'series'])],
  };
  const reduceAround = (name: string) => reduceWithFiles(reduction, { ...around, fn: parseFunction(name) });
  const [others, increases, firsts, lasts] = await Promise.all([
    stepMs === null ? null : reduceBoth(reduction, request, cut),
    reduceAround('increase'),
    reduceAround('first'),
    reduceAround('last'),
  ]);
  const identityOf = groupIdentity(around);
  const bySeries = ({ groups }: Unmerged) => new Map(groups.map(({ key, cells }) => [identityOf(key ?? []), cells]));
  const [firstCells, lastCells] = [bySeries(firsts), bySeries(lasts)];
  const at = (stepsOf(around) - 1) * CELL;
  const step = stepsOf({ ...request, endMs: around.endMs }) - 1;
  for (const { cells } of others?.groups ?? []) cells.fill(0, step * CELL, (step + 1) * CELL);
  const rates = new Map<string, PartialGroup>();
  for (const { key: series, cells } of increases.groups) {
    const wait = reduction.pace(300);
    if (wait !== null) await wait;
    const identity = identityOf(series ?? []);
    const [first, last, key] = [firstCells.get(identity), lastCells.get(identity), series?.slice(0, request.by.length)];
    if (first === undefined || last === undefined || key === undefined || cells[at] === 0) continue;
    const beganMs = at > 0 && last[0] !== 0 ? momentOf(last, 0) : momentOf(first, at);
    const rate = valueOf(fn, cells, at) / ((momentOf(last, at) - beganMs) / 1000);
    const cell = Float64Array.of(cells[at] ?? 0, ...(Number.isNaN(rate) ? [] : [rate, 0, 1]));
    const empty = () => ({ key, cells: new Float64Array(stepsOf(request) * CELL), sketches: [] });
    mergeCell(fn, cached(rates, JSON.stringify(key), empty).cells, step * CELL, cell, 0);
  }
  return {
    groups: [...(others?.groups ?? []), ...rates.values()],
    missingThroughMs: (others ?? increases).missingThroughMs,
    ...widened((others ?? increases).isWidened),
  };
}

/** The first rows of each host from `cut` on. */
function firstRows(
  shards: readonly ReadableShard[],
  hosts: readonly StoredHost[],
  { metrics, endMs }: ReduceRequest,
  cut: Millis,
): HostRows[] {
  const isWanted = matchSeries(metrics, 'metric');
  const soon = { startMs: cut, endMs: Math.min(cut + NEXT_MS, endMs) };
  return hosts.flatMap(({ host }) =>
    shards.flatMap(
      ({ window }) =>
        rowsInWindow(window, host, soon, isWanted, NEXT_ROWS) ??
        rowsInWindow(window, host, { startMs: cut, endMs }, isWanted, NEXT_ROWS) ??
        [],
    ),
  );
}
