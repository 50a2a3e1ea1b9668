// Reduces the hosts that have selected series in a series store. Worker threads cannot read the store, so this runs on the main thread, with
// pauses, series by series. It includes the rows of these hosts, because a series may have samples in both places.
import { cached } from '../../core/cached.ts';
import { CELL, valueOf } from '../../core/compute/cells.ts';
import { Groups, hostKey, joinedKey, selectLabels, seriesGroupKey } from '../../core/compute/groups.ts';
import type { PartialResult } from '../../core/compute/partial.ts';
import { addSamples } from '../../core/compute/reduce.ts';
import { checkCells, type ReduceRequest, stepsOf } from '../../core/compute/request.ts';
import { mergeSketches, type Sketch, tally } from '../../core/compute/sketch.ts';
import type { SeriesDefinition } from '../../core/frame.ts';
import type { Millis } from '../../core/ids.ts';
import { labelsOfHost } from '../../core/labels.ts';
import { matchHostNames } from '../../core/own-hosts.ts';
import { each, type Work } from '../../core/work.ts';
import { addMetrics, columnsOfMetrics, type FoundHost, foundHost, later, missingAt, partsOf } from './find-series.ts';
import { measuredOf } from './join-samples.ts';
import type { ReadableShard } from './reader.ts';

/** For quantiles, the buckets of this many samples are collected before they are counted. They take 4 MB. */
const UNCOUNTED_MAX = 500_000;
const NO_SKETCH: Sketch = { buckets: new Int32Array(0), counts: new Float64Array(0) };

interface Group {
  readonly key: readonly string[];
  readonly cells: Float64Array;
  readonly sketches: Sketch[];
}

/** The hosts of the request that have stored series for it. */
export function* findStoredHosts(shards: readonly ReadableShard[], request: ReduceRequest): Work<FoundHost[]> {
  const isWanted = matchHostNames(request.hosts);
  const found: FoundHost[][] = [];
  for (const shard of shards) {
    const hosts = [...shard.series.hosts.keys()].filter(isWanted).map((id) => foundHost(shard, id));
    yield* addMetrics(hosts, request.metrics, request);
    found.push(hosts.filter(({ stored }) => stored.length > 0));
  }
  return found.flat();
}

/** The result has all hosts of a top k. @throws VedetteError INVALID_ARGUMENT if it has too many values. */
export function* reduceStored(hosts: readonly FoundHost[], asked: ReduceRequest): Work<PartialResult> {
  const selection = selectLabels(asked);
  const request = selection?.request ?? asked;
  const { fn, by, startMs, stepMs } = request;
  const steps = stepsOf(request);
  const grid = { fn, startMs, stepMs: stepMs ?? 0, steps };
  const columnsOf = columnsOfMetrics(request.metrics);
  const [hostGroups, seriesGroups] = [new Groups(), new Groups()];
  const numbers = new Map<SeriesDefinition, number>();
  const groupsByHost: Map<number, Group>[] = [];
  const groups: Group[] = [];
  const uncounted = new Map<Group, Map<number, number[]>>();
  const unused = new Map<number, number[]>();
  let uncountedSamples = 0;
  let missingThroughMs: Millis | null = null;

  function addGroup(key: readonly string[]): Group {
    checkCells((groups.length + 1) * steps);
    const sketches = fn.kind === 'quantile' ? new Array<Sketch>(steps).fill(NO_SKETCH) : [];
    const group = { key, cells: new Float64Array(steps * CELL), sketches };
    groups.push(group);
    return group;
  }

  function* countBuckets(): Work<void> {
    for (const [{ sketches }, bucketsOfSteps] of uncounted)
      yield* each(
        bucketsOfSteps,
        ([, { length }]) => 200 + 5 * length,
        ([step, buckets]) => {
          sketches[step] = mergeSketches([sketches[step] ?? NO_SKETCH, tally(Int32Array.from(buckets))]);
        },
      );
    uncounted.clear();
    uncountedSamples = 0;
  }

  for (const host of hosts) {
    const ofHost = hostKey(
      by,
      host.id,
      host.shard.goneLabels?.get(host.id) ?? labelsOfHost(host.shard.hosts.get(host.id)),
    );
    const own = (groupsByHost[hostGroups.numberOf(ofHost)] ??= new Map());
    for (const parts of partsOf(host, request, columnsOf)) {
      const { definition } = parts;
      const samples = measuredOf(parts);
      if (samples.times.length > 0) {
        const number = cached(numbers, definition, () => seriesGroups.numberOf(seriesGroupKey(by, definition)));
        const group = cached(own, number, () => addGroup(joinedKey(seriesGroups.keys[number], ofHost)));
        const buckets = fn.kind === 'quantile' ? cached(uncounted, group, () => new Map()) : unused;
        addSamples(grid, { cells: group.cells, buckets }, 0, samples);
        uncountedSamples += samples.times.length;
      }
      if (uncountedSamples > UNCOUNTED_MAX) yield* countBuckets();
      yield 200 + 4 * samples.times.length;
    }
    missingThroughMs = later(missingThroughMs, missingAt(host, request));
  }
  yield* countBuckets();
  if (selection !== null) return { ...(yield* selection.select(groups)), missingThroughMs };
  const hasValue = ({ cells, sketches }: Group) => !Number.isNaN(valueOf(fn, cells, 0, sketches[0]));
  return { groups, groupsWithValue: request.top === null ? 0 : groups.filter(hasValue).length, missingThroughMs };
}
