// Reduces the rows in memory. `plan` turns a request into a job for `reduce` (core/data/compute/job.ts). It runs on the main thread, so it only
// looks at hosts and schemas. `reduce` finds the chunks itself.
import { BoundedMap } from '../../../core/base/bounded-map.ts';
import { cached } from '../../../core/base/cached.ts';
import type { Schema, SeriesDefinition } from '../../../core/data/model/frame.ts';
import type { HostId } from '../../../core/base/ids.ts';
import { matchSeries } from '../../../core/data/model/names.ts';
import { matchHostNames } from '../../../core/data/model/own-hosts.ts';
import { CELL } from '../../../core/data/compute/cells.ts';
import type { Job, Reduced } from '../../../core/data/compute/job.ts';
import type { PartialGroup, PartialResult } from '../../../core/data/compute/partial.ts';
import { checkCells, type ReduceRequest, stepsOf } from '../../../core/data/compute/request.ts';
import type { HostTest } from '../../../core/data/compute/screen.ts';
import type { WindowMemory } from '../../cluster/shard/window/window-budget.ts';
import { Groups, hostKey, joinedKey, selectLabels, seriesGroupKey } from '../../../core/data/compute/groups.ts';
import { labelsOfHost } from '../../../core/data/model/labels.ts';
import { mapped, SLICE, type Work } from '../../../core/base/work.ts';
import { type Pace, runPaced } from '../../../streams/run-work.ts';
import { later } from './find-series.ts';
import type { ReadableShard } from './reader.ts';
import { findStoredHosts, reduceStored } from './reduce-stored.ts';
import { evictedThrough, type Sources } from './sources.ts';

/** For more hosts, finding their schemas would hold the event loop too long. */
const FEW_HOSTS = 256;
/** A fleet whose programs change has thousands of schemas. Few are in the processor's cache, so even skipping one takes about 0.5 µs. */
const SCHEMAS_IN_SLICE = 200;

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
    for (const { id, shard } of stored) {
      const number = shard.window.hosts.get(id)?.number;
      if (number !== undefined) job.hosts[number] = -1;
    }
    const ofRows = await runPaced(nameGroups(await pool.run(job, request.inThread), isWanted), pace);
    if (stored.length === 0) return ofRows;
    const others = await runPaced(reduceStored(stored, request), pace);
    const wanted = others.groups.filter(({ key, cells }) => isWanted?.(key?.[0] ?? '', cells, 0) !== false);
    return {
      groups: ofRows.groups.concat(wanted),
      groupsWithValue: ofRows.groupsWithValue + others.groupsWithValue,
      missingThroughMs: later(ofRows.missingThroughMs, others.missingThroughMs),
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
  const { job, nameGroups } = yield* planGroups(selection?.request ?? request, shards, memory, hostNumbers);
  if (selection === null) return { job, nameGroups };
  return { job, nameGroups: (reduced) => selected(nameGroups(reduced), selection) };
}

function* selected(
  naming: Work<PartialResult>,
  selection: NonNullable<ReturnType<typeof selectLabels>>,
): Work<PartialResult> {
  const { groups, missingThroughMs } = yield* naming;
  return { ...(yield* selection.select(groups)), missingThroughMs };
}

function* planGroups(
  request: ReduceRequest,
  shards: readonly ReadableShard[],
  memory: WindowMemory,
  hostNumbers: number,
): Work<Plan> {
  const { fn, startMs, endMs, stepMs, top } = request;
  const { hosts, few, groups: hostGroups } = describeHosts(request, shards, hostNumbers);
  const missingThroughMs = evictedThrough(shards, matchHostNames(request.hosts), request);
  const { groups: seriesGroups, ...series } = yield* describeSeries(request, memory, schemasOf(few, request));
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
    job: { fn, startMs, endMs, stepMs: stepMs ?? 0, steps, slabs, headers, hosts, ...series, ...sizes, top },
    nameGroups(reduced, isWanted) {
      const { groups, cells } = reduced;
      const places: number[] = [];
      for (let at = 0; at < groups.length; at++)
        if (isWanted?.(hostGroups.names[groups[at] ?? 0] ?? '', cells, at * CELL) !== false) places.push(at);
      return resultOf(split(reduced, places, steps, keyOf), reduced, missingThroughMs);
    },
  };
}

function* resultOf(
  groups: Work<PartialResult['groups']>,
  { groupsWithValue }: Reduced,
  missingThroughMs: PartialResult['missingThroughMs'],
): Work<PartialResult> {
  return { groups: yield* groups, groupsWithValue, missingThroughMs };
}

function describeHosts({ hosts: patterns, by }: ReduceRequest, shards: readonly ReadableShard[], hostNumbers: number) {
  const isWanted = matchHostNames(patterns);
  const hosts = new Int32Array(hostNumbers).fill(-1);
  const groups = new Groups();
  const isByHostOnly = by.length === 1 && by[0] === 'host';
  const isOneGroup = by.every((name) => name === 'metric' || name === 'series');
  // A top k needs the keys of only a few hosts, so they are made later.
  const names: string[] = [];
  /** The hosts of a request that names only a few; otherwise null. */
  let few: WindowedHost[] | null = patterns.length === 0 ? null : [];
  for (const { window, hosts: records } of shards)
    window.hosts.forEach(({ number }, host) => {
      if (!isWanted(host)) return;
      if (few !== null && few.push([host, window]) > FEW_HOSTS) few = null;
      if (isByHostOnly) hosts[number] = names.push(host) - 1;
      else if (isOneGroup && groups.keys.length > 0) hosts[number] = 0;
      else hosts[number] = groups.numberOf(hostKey(by, host, labelsOfHost(records.get(host))));
    });
  const keyOf = (group: number) => (isByHostOnly ? [names[group]] : groups.keys[group]);
  return { hosts, few, groups: { count: isByHostOnly ? names.length : groups.keys.length, keyOf, names } };
}

/** Leaves out the schemas of other hosts and times. Each host has programs of its own, which would take time and count toward the limit on cells. */
function schemasOf(hosts: readonly WindowedHost[] | null, { startMs, endMs }: ReduceRequest): Set<Schema> | null {
  return hosts === null ? null : new Set(hosts.flatMap(([host, window]) => [...window.schemas(host, startMs, endMs)]));
}

/** @param only null selects all schemas. */
function* describeSeries({ metrics, by }: ReduceRequest, memory: WindowMemory, only: ReadonlySet<Schema> | null) {
  const allSchemas = only?.size === 0 ? [] : memory.schemas;
  const columnsOf = columnMatcher(metrics);
  const schemas = new Int32Array(3 * allSchemas.length);
  const columns: number[] = [];
  const groups = new Groups();
  const groupOfSeries: number[] = [];
  const numbers = new Map<string, number>();
  for (let at = 0; at < allSchemas.length; at++) {
    if ((at + 1) % SCHEMAS_IN_SLICE === 0) yield SLICE;
    const schema = allSchemas[at];
    if (schema === undefined || only?.has(schema) === false) continue;
    const wanted = columnsOf(schema);
    const chosen = 'next' in wanted ? yield* wanted : wanted;
    if (chosen.length === 0) continue;
    schemas[3 * at] = schema.series.length;
    schemas[3 * at + 1] = columns.length / 2;
    const known = numbers.size;
    for (const column of chosen) {
      const [key = '', series] = [schema.keys[column], schema.series[column]];
      const number = cached(numbers, key, () => {
        return groupOfSeries.push(groups.numberOf(series === undefined ? [] : seriesGroupKey(by, series))) - 1;
      });
      columns.push(column, number);
    }
    schemas[3 * at + 2] = columns.length / 2;
    yield 10 * chosen.length + 300 * (numbers.size - known);
  }
  return { schemas, columns: Int32Array.from(columns), groupOfSeries: Int32Array.from(groupOfSeries), groups };
}

/** Returns work if it has not seen the schema yet. */
type ColumnMatcher = (schema: Schema) => readonly number[] | Work<readonly number[]>;

/** The built-in rules have about 40. If the rules have more than fit, each evaluation matches all schemas again. */
const SELECTIONS_MAX = 256;
/** Recently used selectors with their matching columns. There may be as many schemas as hosts, so matching is worth caching. */
const selections = new BoundedMap<string, ColumnMatcher>(SELECTIONS_MAX);
const NO_COLUMNS: readonly number[] = [];

function columnMatcher(metrics: readonly string[]): ColumnMatcher {
  return selections.recall(JSON.stringify(metrics), () => compile(metrics));
}

function compile(metrics: readonly string[]): ColumnMatcher {
  const isWanted = matchSeries(metrics, 'metric');
  const found = new WeakMap<Schema, readonly number[]>();
  const units = 10 + 5 * metrics.join().length;
  const seriesInSlice = Math.ceil(SLICE / units);
  function* match(schema: Schema): Work<readonly number[]> {
    const columns: number[] = [];
    // Every rule goes through every new schema, so this loop allocates nothing.
    for (let from = 0; from < schema.series.length; from += seriesInSlice) {
      const to = Math.min(from + seriesInSlice, schema.series.length);
      for (let column = from; column < to; column++)
        if (isWanted(schema.series[column] as SeriesDefinition)) columns.push(column);
      yield units * (to - from);
    }
    found.set(schema, columns.length === 0 ? NO_COLUMNS : columns);
    return columns;
  }
  return (schema) => found.get(schema) ?? match(schema);
}

/** Splits the result of a job by group. With sketches, `places` must have all groups. */
function split(
  { groups, cells, sizes, buckets, counts }: Reduced,
  places: readonly number[],
  steps: number,
  keyOf: (group: number) => readonly string[] | null,
): Work<PartialGroup[]> {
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
  }));
}
