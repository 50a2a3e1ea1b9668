// Reads how many bytes the units and containers of a host read from its disks and write to them. Only the busiest ones are reported.
import { existsSync } from 'node:fs';
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import type { SteadyCounters } from '../../../../core/data/linux/steady-counters.ts';
import { type DiskBytes, parseCgroupIo } from '../../../../core/host/programs/process-files.ts';
import type { Place } from '../../../../core/data/model/program.ts';
import { ShortList } from '../../../../core/host/programs/short-list.ts';
import { namesIn, readText, readWord } from '../host/files.ts';
import { readEvery } from '../host/less-often.ts';
import { countedDisks, diskPath } from '../host/stacking.ts';

export interface PlaceIo extends DiskBytes {
  readonly place: Place;
}

export interface PlacedCgroup {
  /** The same for all cgroups with this place. */
  readonly key: string;
  readonly place: Place;
}

/** @param cgroups those with processes, by path. @param host the counters of the whole host. */
export type ReadCgroupIo = (now: Millis, cgroups: ReadonlyMap<string, PlacedCgroup>, host: DiskBytes) => PlaceIo[];

/** A place deserves series if it has moved this many bytes since it was last read. */
const BUSY_BYTES = 250_000;
/** The other cgroups are read when the disks have moved this many bytes that the listed ones have not, but at most once in this time. */
const [SWEEP_BYTES, SWEEP_MS] = [1_000_000, 3_000];
const DISKS_EVERY_MS = 30_000;
const NO_BYTES: DiskBytes = { read: 0, write: 0 };
const NO_WRAPS = { read: 0, write: 0 };

export function watchCgroupIo(root: string, counters: SteadyCounters): ReadCgroupIo {
  const mount = `${root}/sys/fs/cgroup`;
  const isUnified = existsSync(`${mount}/cgroup.controllers`);
  const fileOf = (path: string) =>
    isUnified ? `${mount}${path}/io.stat` : `${mount}/blkio${path}/blkio.throttle.io_service_bytes_recursive`;
  // A cgroup counts a byte at each device of a stack.
  const countedDevices = readEvery(DISKS_EVERY_MS, () => {
    const names = countedDisks(root, namesIn(`${root}/sys/block`));
    return new Set(names.map((name) => readWord(`${diskPath(root, name)}/dev`)));
  });
  const list = new ShortList(limits.agent.diskUsersMax);
  /** The kernel's counters, by path. */
  const last = new Map<string, DiskBytes>();
  /** The counters of the listed places, by key. They go on when a unit gets a new cgroup. */
  const totals = new Map<string, PlaceIo>();
  let swept: { readonly at: Millis; hostBytes: number } | null = null;

  function growthOf(path: string, now: Millis): DiskBytes {
    // A path with `..` is outside of the agent's container.
    const text = path.startsWith('/../') ? '' : readText(fileOf(path));
    if (text === '') return NO_BYTES;
    const devices = countedDevices(now);
    const bytes = parseCgroupIo(text, (device) => devices.size === 0 || devices.has(device));
    const before = last.get(path) ?? (swept === null ? bytes : NO_BYTES);
    last.set(path, bytes);
    const isNew = bytes.read < before.read || bytes.write < before.write;
    return isNew ? bytes : { read: bytes.read - before.read, write: bytes.write - before.write };
  }

  return (now, cgroups, host) => {
    const grown = new Map<string, PlaceIo>();
    function measure(isListed: boolean): number {
      let sum = 0;
      for (const [path, { key, place }] of cgroups) {
        if (list.has(key) !== isListed) continue;
        const { read, write } = growthOf(path, now);
        grown.set(key, plus(grown.get(key), { place, read, write }));
        sum += read + write;
      }
      return sum;
    }
    const hostBytes = host.read + host.write;
    const sinceSweepMs = now - (swept?.at ?? Number.NEGATIVE_INFINITY);
    const listedBytes = measure(true);
    if (swept !== null) swept.hostBytes = Math.min(hostBytes, swept.hostBytes + listedBytes);
    if (swept === null || (sinceSweepMs >= SWEEP_MS && hostBytes - swept.hostBytes >= SWEEP_BYTES)) {
      measure(false);
      swept = { at: now, hostBytes };
      if (last.size > limits.agent.cgroupsMax)
        for (const path of last.keys()) if (!cgroups.has(path)) last.delete(path);
    }
    const moved = Array.from(grown, ([key, { read, write }]) => ({ key, weight: read + write }));
    list.update(
      now,
      moved.filter(({ weight }) => weight >= BUSY_BYTES),
    );
    for (const key of totals.keys()) if (!list.has(key)) totals.delete(key);
    return list.keys.flatMap((key) => {
      const before = totals.get(key);
      const growth = grown.get(key);
      const total = growth === undefined ? before : plus(before, growth);
      if (total === undefined) return [];
      totals.set(key, total);
      // A new counter starts at 0, so that its first growth shows in its rate.
      return { place: total.place, ...counters.of(`io ${key}`, before === undefined ? NO_BYTES : total, NO_WRAPS) };
    });
  };
}

const plus = (a: DiskBytes | undefined, b: PlaceIo): PlaceIo =>
  a === undefined ? b : { place: b.place, read: a.read + b.read, write: a.write + b.write };
