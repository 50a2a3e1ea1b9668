// Reads the counters of disks and network interfaces, and their totals for the host.
import { existsSync } from 'node:fs';
import type { Millis } from '../../../../core/base/ids.ts';
import {
  type InterfaceCounters,
  parseDiskstats,
  parseNetDev,
  type TimedDisk,
} from '../../../../core/data/linux/linux-proc.ts';
import { type SteadyCounters, WRAP } from '../../../../core/data/linux/steady-counters.ts';
import { readText } from './files.ts';
import { countedDisks, countedInterfaces, diskPath } from './stacking.ts';

export interface Disks<Disk> {
  readonly each: readonly Disk[];
  /** Null without disks. */
  readonly total: { readonly read: number; readonly write: number } | null;
}

export interface Interfaces {
  readonly each: readonly InterfaceCounters[];
  /** Null without interfaces. */
  readonly total: { readonly receive: number; readonly transmit: number } | null;
}

/** Calico, Cilium, and the networks of EKS, AKS and GKE have their own names for veths. */
const OF_CONTAINER = /^veth|^(?:cali|lxc|eni|azv|gke)[0-9a-f]{11,12}$/;

/** Devices can be stacked anew without a change of their names. */
const DECIDE_EVERY_MS = 30_000;

/** Returns a function that remembers the choice among some names, until these change. */
function remembered(choose: (names: readonly string[]) => readonly string[]) {
  let last = { key: '', at: Number.NEGATIVE_INFINITY, chosen: new Set<string>() };
  return (names: readonly string[], now: Millis): ReadonlySet<string> => {
    const key = names.join(' ');
    if (key !== last.key || now - last.at >= DECIDE_EVERY_MS) last = { key, at: now, chosen: new Set(choose(names)) };
    return last.chosen;
  };
}

const [SECTORS_WRAP, MILLIS_WRAP] = [512 * WRAP, WRAP / 1000];
const DISK_WRAPS = {
  ...{ readOperations: WRAP, writeOperations: WRAP, readBytes: SECTORS_WRAP, writtenBytes: SECTORS_WRAP },
  ...{ busySeconds: MILLIS_WRAP, readSeconds: MILLIS_WRAP, writeSeconds: MILLIS_WRAP, queuedSeconds: MILLIS_WRAP },
};
const NETWORK_WRAPS = { bytes: WRAP, packets: WRAP, errors: WRAP, dropped: WRAP };

export function watchDisks(root: string, counters: SteadyCounters): (now: Millis) => Disks<TimedDisk> {
  const chooseWhole = remembered((names) =>
    names.filter((name) => !/^(?:loop|ram|zram|fd)\d/.test(name) && existsSync(diskPath(root, name))),
  );
  const chooseCounted = remembered((names) => countedDisks(root, names));
  const namesOf = (disks: readonly TimedDisk[]) => disks.map(({ device }) => device);
  return (now) => {
    const all = parseDiskstats(readText(`${root}/proc/diskstats`));
    const whole = chooseWhole(namesOf(all), now);
    const each = all
      .filter(({ device }) => whole.has(device))
      .map((disk) => ({ device: disk.device, ...counters.of(`disk ${disk.device}`, disk, DISK_WRAPS) }))
      .filter(({ readOperations, writeOperations }) => readOperations + writeOperations > 0);
    if (each.length === 0) return { each, total: null };
    const keys = Array.from(chooseCounted(namesOf(each), now), (name) => `disk ${name}`);
    const sum = (name: keyof typeof DISK_WRAPS) => counters.sum(name, keys, name);
    return { each, total: { read: sum('readBytes'), write: sum('writtenBytes') } };
  };
}

export function watchInterfaces(root: string, counters: SteadyCounters): (now: Millis) => Interfaces {
  const chooseCounted = remembered((names) => countedInterfaces(root, names));
  const isUsed = ({ receive, transmit }: InterfaceCounters) => receive.packets + transmit.packets > 0;
  return (now) => {
    const all = parseNetDev(readText(`${root}/proc/net/dev`));
    const counted = chooseCounted(
      all.filter(isUsed).map(({ name }) => name),
      now,
    );
    const each = all
      // The host's end of a container's veth has a new name at each start, which would make new series.
      .filter(({ name }) => counted.has(name) || !OF_CONTAINER.test(name))
      .map(({ name, receive, transmit }) => ({
        name,
        receive: counters.of(`receive ${name}`, receive, NETWORK_WRAPS),
        transmit: counters.of(`transmit ${name}`, transmit, NETWORK_WRAPS),
      }))
      .filter(isUsed);
    if (each.length === 0) return { each, total: null };
    const sum = (direction: string) =>
      counters.sum(
        direction,
        Array.from(counted, (name) => `${direction} ${name}`),
        'bytes',
      );
    return { each, total: { receive: sum('receive'), transmit: sum('transmit') } };
  };
}
