// Aggregates over a time range that memory does not cover. Files give the accumulators (core/data/compute/cells.ts) before the cut (sources.ts), and
// memory gives the others. They are merged group by group.
import { CELL, valueOf } from '../../../core/data/compute/cells.ts';
import { isGrowth } from '../../../core/data/compute/growth.ts';
import {
  groupsByKey,
  mergeGroups,
  type PartialGroup,
  type PartialResult,
  widened,
} from '../../../core/data/compute/partial.ts';
import { endOfHost, type ReduceRequest, stepOf, stepsOf } from '../../../core/data/compute/request.ts';
import { hostTestOf } from '../../../core/data/compute/screen.ts';
import { matchHostNames } from '../../../core/data/model/own-hosts.ts';
import type { Millis } from '../../../core/base/ids.ts';
import type { Work } from '../../../core/base/work.ts';
import { type Pace, runPaced } from '../../../streams/run-work.ts';
import { later } from './find-series.ts';
import { reduceMemory } from './plan.ts';
import type { ReadableShard } from './reader.ts';
import { cutAfter, evictedThrough, type Files, filesOrMemory, type Sources, storedHosts } from './sources.ts';

export interface LongReduction extends Pick<Sources, 'budget' | 'pool'> {
  readonly files: Files;
  readonly shards: readonly ReadableShard[];
  /** The time of the newest requested row that may have left memory. */
  readonly evictedMs: Millis;
  readonly pace: Pace;
}

/** Only the shards that lack rows of the range are read with their files. One host's rows may leave memory long before the others'. */
export async function reduceShards(
  sources: Sources,
  shards: readonly ReadableShard[],
  request: ReduceRequest,
  pace: Pace,
): Promise<PartialResult> {
  const isWanted = matchHostNames(request.hosts);
  const lacking =
    sources.files === null ? [] : shards.filter((shard) => evictedThrough([shard], isWanted, request) !== null);
  const whole = shards.filter((shard) => !lacking.includes(shard));
  const fromMemory = (some: readonly ReadableShard[]) =>
    reduceMemory(sources, some, request, pace, hostTestOf(request));
  if (lacking.length === 0) return fromMemory(shards);
  const withFiles = filesOrMemory(
    sources.files,
    evictedThrough(lacking, isWanted, request),
    (files, evictedMs) => reduceWithFiles({ ...sources, files, shards: lacking, evictedMs, pace }, request),
    () => fromMemory(lacking),
  );
  if (whole.length === 0) return withFiles;
  const [filed, others] = await Promise.all([withFiles, fromMemory(whole)]);
  return {
    groups: filed.groups.concat(others.groups),
    groupsWithValue: filed.groupsWithValue + others.groupsWithValue,
    missingThroughMs: later(filed.missingThroughMs, others.missingThroughMs),
    ...widened(filed.isWidened),
  };
}

/** The result has each group once, and all hosts of a top k. @throws VedetteError like `BrokerHistory.reduce` and `reduceMemory`. */
async function reduceWithFiles(reduction: LongReduction, request: ReduceRequest): Promise<PartialResult> {
  const { groups, missingThroughMs, isWidened } = await reduceBoth(reduction, request);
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

async function reduceBoth(reduction: LongReduction, request: ReduceRequest): Promise<Unmerged> {
  const { files, shards, evictedMs, pace } = reduction;
  const cut = cutAfter(evictedMs);
  const holdsFirsts = isGrowth(request.fn);
  // Must come before the first `await`, because more rows may leave memory meanwhile.
  const newer =
    cut > request.endMs
      ? null
      : reduceMemory(reduction, shards, { ...request, startMs: cut, top: null, holdsFirsts }, pace);
  // A host that ends before the range has nothing to add.
  const hosts = storedHosts(shards, request.hosts).filter(({ host }) => endOfHost(request, host) > request.startMs);
  const older = (async () => {
    const next = (holdsFirsts ? (await newer)?.firsts : null) ?? [];
    return files.reduce({ shards: shards.map(({ id }) => id), request, beforeMs: cut, hosts, next });
  })();
  // Await both together, because an unhandled rejection of either one would end the process.
  const [stored, inMemory] = await Promise.all([older, newer]);
  const groups = [...stored.groups];
  for (const group of inMemory?.groups ?? []) {
    groups.push(placeSteps(group, stepOf(request, cut), stepsOf(request)));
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
function placeSteps(group: PartialGroup, skipped: number, steps: number): PartialGroup {
  if (steps === 1) return group;
  const { key, cells, sketches, runs } = group;
  const none = { buckets: new Int32Array(0), counts: new Float64Array(0) };
  const all = new Float64Array(steps * CELL);
  all.set(cells, skipped * CELL);
  const placed = Array.from({ length: sketches.length === 0 ? 0 : steps }, (_, at) => sketches[at - skipped] ?? none);
  return { key, cells: all, sketches: placed, runs: runs?.map((run) => ({ ...run, step: run.step + skipped })) };
}
