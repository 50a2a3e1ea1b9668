// Aggregates of `system.filesystem.host.utilization`, the fullest disk of each host. Nobody reports this metric. The function is computed
// for each file system, and in each step a host has the highest result among those that can be written to.
//
// A fleet may have too many file systems for one result. So they are read one by one only where that matters, for a few hosts at a time.
import { cached } from '../../base/cached.ts';
import { CELL, valueOf } from '../compute/cells.ts';
import { parseFunction } from '../compute/functions.ts';
import { groupsByKey, mergeGroups, type PartialGroup, type PartialResult, widened } from '../compute/partial.ts';
import type { Run } from '../compute/rate.ts';
import type { ReduceRequest } from '../compute/request.ts';
import type { Sketch } from '../compute/sketch.ts';
import { VedetteError } from '../../base/errors.ts';
import { each, type Work } from '../../base/work.ts';

export const FULLEST_DISK = 'system.filesystem.host.utilization';
export const DISK_USE = 'system.filesystem.utilization';
const READ_ONLY = 'system.filesystem.readonly';
const MOUNT = 'system.filesystem.mountpoint';
const HOSTS_AT_ONCE = 200;
const [MAX, LAST] = [parseFunction('max'), parseFunction('last')];

export const isFullestDisk = ({ metrics }: ReduceRequest): boolean => metrics.join() === FULLEST_DISK;

export interface FullestDiskPorts {
  readonly read: (request: ReduceRequest) => Promise<readonly PartialResult[]>;
  readonly run: <T>(work: Work<T>) => Promise<T>;
}

/** Returns what `merge` needs for the request. @throws VedetteError like `read`. */
export async function fullestDisks(request: ReduceRequest, { read, run }: FullestDiskPorts): Promise<PartialResult> {
  const by = [...new Set([...request.by, 'host'])];
  const ofHosts = { ...request, metrics: [DISK_USE], by, top: null, screen: undefined };
  const hostOf = ({ key }: PartialGroup) => key?.[by.indexOf('host')] ?? '';
  let missingThroughMs: number | null = null;
  let isWidened = false;
  async function groupsOf(asked: ReduceRequest): Promise<PartialGroup[]> {
    const partials = await read(asked);
    for (const partial of partials) {
      if (partial.missingThroughMs !== null)
        missingThroughMs = Math.max(missingThroughMs ?? 0, partial.missingThroughMs);
      isWidened ||= partial.isWidened === true;
    }
    return run(wholeGroups(asked, partials));
  }
  const flagsOf = (asked: ReduceRequest) => groupsOf({ ...asked, metrics: [READ_ONLY] });

  async function byMount(hosts: readonly string[]): Promise<PartialGroup[]> {
    const asked = { ...ofHosts, hosts, by: [...new Set([...by, MOUNT])] };
    try {
      const [mounts, flags] = [await groupsOf(asked), await flagsOf({ ...asked, by: ['host', MOUNT], fn: LAST })];
      return await run(fullestOf(asked, by.length, mounts, flags));
    } catch (error) {
      if (!(error instanceof VedetteError) || error.field !== 'by' || hosts.length === 1) throw error;
      const half = hosts.length >> 1;
      return [...(await byMount(hosts.slice(0, half))), ...(await byMount(hosts.slice(half)))];
    }
  }

  const whole = await groupsOf(ofHosts);
  // Without read-only mounts, the maximum of all samples is that of the fullest file system.
  const flagged = request.fn.kind === 'max' ? await flagsOf({ ...ofHosts, fn: MAX, stepMs: null }) : null;
  const detailed = new Set((flagged?.filter(({ cells }) => valueOf(MAX, cells, 0) > 0) ?? whole).map(hostOf));
  let groups = whole.filter((group) => !detailed.has(hostOf(group)));
  const hosts = [...detailed];
  for (let at = 0; at < hosts.length; at += HOSTS_AT_ONCE)
    groups = groups.concat(await byMount(hosts.slice(at, at + HOSTS_AT_ONCE)));
  const hasValue = ({ cells, sketches }: PartialGroup) => !Number.isNaN(valueOf(request.fn, cells, 0, sketches[0]));
  return {
    groups: groups.map((group) => ({ ...group, key: group.key?.slice(0, request.by.length) ?? null })),
    groupsWithValue: groups.filter(hasValue).length,
    missingThroughMs,
    ...widened(isWidened),
  };
}

/** A group may have a part from memory and one from files. */
function* wholeGroups(request: ReduceRequest, partials: readonly PartialResult[]): Work<PartialGroup[]> {
  const whole: PartialGroup[] = [];
  const parts = partials.flatMap(({ groups }) => groups);
  for (const same of yield* groupsByKey(request, parts)) whole.push(yield* mergeGroups(request.fn, same));
  return whole;
}

/** @param keyLength the length of the resulting keys. @param flags by host and mount point. */
function* fullestOf(
  { fn, by }: ReduceRequest,
  keyLength: number,
  mounts: readonly PartialGroup[],
  flags: readonly PartialGroup[],
): Work<PartialGroup[]> {
  const readOnly = new Map(flags.map(({ key, cells }) => [JSON.stringify(key), cells]));
  const fullest = new Map<string, PartialGroup & { readonly sketches: Sketch[]; runs: readonly Run[] }>();
  yield* each(
    mounts,
    ({ cells }) => 200 + cells.length,
    ({ key: ofMount, cells, sketches, runs = [] }) => {
      const key = ofMount?.slice(0, keyLength) ?? [];
      const flag = readOnly.get(JSON.stringify([ofMount?.[by.indexOf('host')], ofMount?.[by.indexOf(MOUNT)]]));
      const best = cached(fullest, JSON.stringify(key), () => ({
        key,
        cells: new Float64Array(cells.length),
        sketches: sketches.map(() => ({ buckets: new Int32Array(), counts: new Float64Array() })),
        runs: [],
      }));
      for (let step = 0, at = 0; at < cells.length; step++, at += CELL) {
        const sketch = sketches[step];
        const value = valueOf(fn, cells, at, sketch);
        if (Number.isNaN(value) || (flag !== undefined && valueOf(LAST, flag, at) === 1)) continue;
        if (value <= valueOf(fn, best.cells, at, best.sketches[step])) continue;
        best.cells.set(cells.subarray(at, at + CELL), at);
        if (sketch !== undefined) best.sketches[step] = sketch;
        if (fn.kind === 'rate')
          best.runs = [...best.runs.filter((run) => run.step !== step), ...runs.filter((run) => run.step === step)];
      }
    },
  );
  return [...fullest.values()];
}
