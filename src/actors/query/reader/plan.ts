// Reduces the rows in memory. `plan` turns a request into a job for `reduce` (core/data/compute/job.ts). It runs on the main thread, so it only
// looks at hosts and schemas. `reduce` finds the chunks itself.
import { cached, remembered } from '../../../core/base/cached.ts';
import type { SeriesDefinition } from '../../../core/data/model/frame.ts';
import type { HostId } from '../../../core/base/ids.ts';
import { seriesKey } from '../../../core/data/model/names.ts';
import { predicateOf } from '../../../core/data/series/predicate.ts';
import { matchHostNames } from '../../../core/data/model/own-hosts.ts';
import { CELL } from '../../../core/data/compute/cells.ts';
import { type FirstStretch, heldStretchAt } from '../../../core/data/compute/growth.ts';
import { type Job, optionsOf, type Reduced, runsByGroup, SERIES } from '../../../core/data/compute/job.ts';
import { createBucketCheck } from '../../../core/data/compute/mixed-buckets.ts';
import type { PartialGroup, PartialResult } from '../../../core/data/compute/partial.ts';
import { checkCells, type ReduceRequest, stepsOf } from '../../../core/data/compute/request.ts';
import type { HostTest } from '../../../core/data/compute/screen.ts';
import type { WindowMemory } from '../../cluster/shard/window/window-budget.ts';
import { Groups, hostKey, joinedKey, selectLabels, seriesGroupKey } from '../../../core/data/compute/groups.ts';
import { labelsOfHost } from '../../../core/data/model/labels.ts';
import { each, mapped, type Work } from '../../../core/base/work.ts';
import { type Pace, runPaced } from '../../../streams/run-work.ts';
import { findColumns } from './columns.ts';
import { later } from './find-series.ts';
import type { ReadableShard } from './reader.ts';
import { findStoredHosts, reduceStored } from './reduce-stored.ts';
import { evictedThrough, type Sources } from './sources.ts';

/** For more hosts, finding their schemas would hold the event loop too long. */
const FEW_HOSTS = 256;

type WindowedHost = readonly [HostId, ReadableShard['window']];

export interface Plan {
  readonly job: Job;
  /** Replaces group numbers with keys. */
  nameGroups(reduced: Reduced, isWanted?: HostTest): Work<PartialResult>;
}

/**
 * Takes the rows that are in memory at the time of the call. Hosts with series in the store are left to reduce-stored.ts. A group may be in
 * the result several times. @throws VedetteError INVALID_ARGUMENT, and like `ReducePool.run`.
 */
export async function reduceMemory(
  { budget, pool }: Pick<Sources, 'budget' | 'pool'>,
  shards: readonly ReadableShard[],
  request: ReduceRequest,
  pace: Pace,
  isWanted?: HostTest,
): Promise<PartialResult> {
  const memory = budget.read(request.startMs, request.endMs);
  try {
    const { job, nameGroups } = await runPaced(plan(request, shards, memory, budget.numbers), pace);
    const stored = await runPaced(findStoredHosts(shards, request), pace);
    const storedIds = new Set(stored.map(({ id }) => id));
    for (const { window } of new Set(stored.map(({ shard }) => shard)))
      window.eachNumber((host, number) => storedIds.has(host) && (job.hosts[number] = -1));
    const ofRows = await runPaced(nameGroups(await pool.run(job, request.inThread), isWanted), pace);
    if (stored.length === 0) return ofRows;
    const others = await runPaced(reduceStored(stored, request), pace);
    const wanted = others.groups.filter(({ key, cells }) => isWanted?.(key?.[0] ?? '', cells, 0) !== false);
    return {
      groups: ofRows.groups.concat(wanted),
      groupsWithValue: ofRows.groupsWithValue + others.groupsWithValue,
      missingThroughMs: later(ofRows.missingThroughMs, others.missingThroughMs),
      firsts: ofRows.firsts?.concat(others.firsts ?? []),
    };
  } finally {
    memory.release();
  }
}

/**
 * Reads the shards before its first pause, so that their hosts fit `memory`.
 * @param hostNumbers all numbers of hosts are below this one (shard/window/window-budget.ts).
 */
export function* plan(
  request: ReduceRequest,
  shards: readonly ReadableShard[],
  memory: WindowMemory,
  hostNumbers: number,
): Work<Plan> {
  const selection = selectLabels(request);
  const { job, nameGroups, definitions } = yield* planGroups(
    selection?.request ?? request,
    shards,
    memory,
    hostNumbers,
  );
  yield* each(definitions, 5, createBucketCheck(request));
  if (selection === null) return { job, nameGroups };
  return { job, nameGroups: (reduced) => selected(nameGroups(reduced), selection) };
}

function* selected(
  naming: Work<PartialResult>,
  selection: NonNullable<ReturnType<typeof selectLabels>>,
): Work<PartialResult> {
  const result = yield* naming;
  return { ...result, ...(yield* selection.select(result.groups)) };
}

function* planGroups(
  request: ReduceRequest,
  shards: readonly ReadableShard[],
  memory: WindowMemory,
  hostNumbers: number,
): Work<Plan & { readonly definitions: readonly SeriesDefinition[] }> {
  const { fn, startMs, endMs, stepMs, top } = request;
  const { hosts, ids, few, groups: hostGroups } = describeHosts(request, shards, hostNumbers);
  const missingThroughMs = evictedThrough(shards, matchHostNames(request.hosts), request);
  const only = schemasOf(few, request);
  const { groups: seriesGroups, definitions, ...series } = yield* describeSeries(request, shards, memory, only);
  const steps = stepsOf(request);
  checkCells(hostGroups.count * seriesGroups.keys.length * steps);
  const { slabs, headers } = memory;
  const sizes = { hostGroups: hostGroups.count, seriesGroups: seriesGroups.keys.length };
  const keyOf = (group: number): readonly string[] | null => {
    if (group < 0) return null;
    const host = hostGroups.keyOf(Math.floor(group / sizes.seriesGroups));
    return joinedKey(seriesGroups.keys[group % sizes.seriesGroups], host);
  };
  return {
    definitions,
    job: {
      fn,
      startMs,
      endMs,
      stepMs: stepMs ?? 0,
      steps,
      slabs,
      headers,
      hosts,
      top,
      unranked: top === null ? [] : splitGroups(request, hostGroups.names),
      ...series,
      ...sizes,
      ...optionsOf(request),
    },
    *nameGroups(reduced, isWanted) {
      const { groups, cells } = reduced;
      const places: number[] = [];
      for (let at = 0; at < groups.length; at++)
        if (isWanted?.(hostGroups.names[groups[at] ?? 0] ?? '', cells, at * CELL) !== false) places.push(at);
      return {
        groups: yield* split(reduced, places, steps, keyOf),
        groupsWithValue: reduced.groupsWithValue,
        missingThroughMs,
        ...(request.holdsFirsts && { firsts: yield* nameFirsts(reduced, ids, definitions) }),
      };
    },
  };
}

/** @param names by the group of their host. */
function splitGroups({ splitHosts = [] }: ReduceRequest, names: readonly string[]): number[] {
  const split = new Set(splitHosts);
  return split.size === 0 ? [] : names.flatMap((name, group) => (split.has(name) ? group : []));
}

const nameFirsts = (
  { series, numbers }: Reduced,
  ids: readonly HostId[],
  definitions: readonly SeriesDefinition[],
): Work<FirstStretch[]> =>
  mapped(new Array(series.length / SERIES).keys(), 50, (at) => ({
    host: ids[series[at * SERIES] ?? 0] as HostId,
    definition: definitions[series[at * SERIES + 1] ?? 0] as SeriesDefinition,
    ...heldStretchAt(numbers, at, series[at * SERIES + 3] === 1),
  }));

function describeHosts({ hosts: patterns, by }: ReduceRequest, shards: readonly ReadableShard[], hostNumbers: number) {
  const isWanted = matchHostNames(patterns);
  const hosts = new Int32Array(hostNumbers).fill(-1);
  const ids = new Array<HostId>(hostNumbers);
  const groups = new Groups();
  const isByHostOnly = by.length === 1 && by[0] === 'host';
  const isOneGroup = by.every((name) => name === 'metric' || name === 'series');
  // A top k needs the keys of only a few hosts, so they are made later.
  const names: string[] = [];
  /** The hosts of a request that names only a few; otherwise null. */
  let few: WindowedHost[] | null = patterns.length === 0 ? null : [];
  for (const { window, hosts: records } of shards)
    window.eachNumber((host, number) => {
      if (!isWanted(host)) return;
      ids[number] = host;
      if (few !== null && few.push([host, window]) > FEW_HOSTS) few = null;
      if (isByHostOnly) hosts[number] = names.push(host) - 1;
      else if (isOneGroup && groups.keys.length > 0) hosts[number] = 0;
      else hosts[number] = groups.numberOf(hostKey(by, host, labelsOfHost(records.get(host))));
    });
  const keyOf = (group: number) => (isByHostOnly ? [names[group]] : groups.keys[group]);
  return { hosts, ids, few, groups: { count: isByHostOnly ? names.length : groups.keys.length, keyOf, names } };
}

/** Leaves out the schemas of other hosts and times. Each host has programs of its own, which would take time and count toward the limit on cells. */
const schemasOf = (hosts: readonly WindowedHost[] | null, range: ReduceRequest): number[] | null =>
  hosts?.flatMap(([host, window]) => window.schemaNumbers(host, range)) ?? null;

const keyOfSeries = remembered(seriesKey);

/** @param only the numbers of the schemas that count; null for all. */
function* describeSeries(
  { metrics, by }: ReduceRequest,
  shards: readonly ReadableShard[],
  memory: WindowMemory,
  only: readonly number[] | null,
) {
  const groups = new Groups();
  const groupOfSeries: number[] = [];
  const definitions: SeriesDefinition[] = [];
  const numbers = new Map<string, number>();
  const numberOf = (series: SeriesDefinition) =>
    cached(numbers, keyOfSeries(series), () => {
      groupOfSeries.push(groups.numberOf(seriesGroupKey(by, series)));
      return definitions.push(series) - 1;
    });
  const windows = only?.length === 0 ? [] : shards.map(({ window }) => window);
  const columns = yield* findColumns(memory, { windows, wanted: predicateOf(metrics, 'metric'), only, numberOf });
  return { ...columns, groupOfSeries: Int32Array.from(groupOfSeries), groups, definitions };
}

/** Splits the result of a job by group. With sketches, `places` must have all groups. */
function split(
  reduced: Reduced,
  places: readonly number[],
  steps: number,
  keyOf: (group: number) => readonly string[] | null,
): Work<PartialGroup[]> {
  const { groups, cells, sizes, buckets, counts } = reduced;
  const runs = runsByGroup(reduced);
  let end = 0;
  const sketchesOf = (at: number) =>
    Array.from(sizes.subarray(at * steps, (at + 1) * steps), (size) => {
      const from = end;
      end += size;
      return { buckets: buckets.subarray(from, end), counts: counts.subarray(from, end) };
    });
  return mapped(places, 100 + (sizes.length === 0 ? 0 : 20 * steps), (at) => ({
    key: keyOf(groups[at] ?? -1),
    cells: cells.subarray(at * steps * CELL, (at + 1) * steps * CELL),
    sketches: sketchesOf(at),
    runs: runs.get(groups[at] ?? -1),
  }));
}
