// Reads whether the parts of a host work: links, bonds, software RAID, ZFS pools, and the synchronisation of its clock.
import { existsSync } from 'node:fs';
import type { Millis } from '../../../../core/base/ids.ts';
import { type Health, HEALTH_STATES, parseMdstat, poolHealth } from '../../../../core/data/linux/arrays.ts';
import { labelSets, NO_LABELS, type SampleBuilder } from '../../sample-builder.ts';
import { directoriesIn, namesIn, readText, readWord } from './files.ts';
import { readEvery, readInBackground, SLOW_MS } from './less-often.ts';

export interface HealthPorts {
  /** Gives null if the host cannot tell. */
  readonly isClockSynchronized?: () => Promise<boolean | null>;
}

const link = labelSets('network.interface.name');
const bondPorts = labelSets('network.interface.name', 'system.network.bond.port.state');
const status = labelSets('hw.id', 'hw.state', 'hw.type');
const array = labelSets('system.device');
const arrayDisks = labelSets('system.device', 'system.raid.disk.state');

const ASK_EVERY_MS = 30_000;
const unknown = async () => null;

/** Returns a function that adds the series to a sample. It takes the monotonic time, and the interfaces that the sample has. */
export function watchHealth(
  root: string,
  { isClockSynchronized = unknown }: HealthPorts,
  builder: SampleBuilder,
): (now: Millis, interfaces: readonly { readonly name: string }[]) => void {
  const synchronized = readInBackground(ASK_EVERY_MS, isClockSynchronized);
  let used: readonly { readonly name: string }[] = [];
  const parts = readEvery(SLOW_MS, () => ({
    links: used.flatMap(({ name }) => readLink(`${root}/sys/class/net`, name)),
    arrays: parseMdstat(readText(`${root}/proc/mdstat`)),
    pools: readPools(`${root}/proc/spl/kstat/zfs`),
  }));

  function addStatus(id: string, health: Health): void {
    for (const state of HEALTH_STATES)
      builder.add('hw.status', status(id, state, 'logical_disk'), Number(state === health));
  }

  return (now, interfaces) => {
    used = interfaces;
    const { links, arrays, pools } = parts(now);
    for (const { name, isUp, ports } of links) {
      builder.add('hw.network.up', link(name), Number(isUp));
      if (ports === null) continue;
      const up = ports.filter(Boolean).length;
      builder.add('system.network.bond.ports', bondPorts(name, 'up'), up);
      builder.add('system.network.bond.ports', bondPorts(name, 'down'), ports.length - up);
    }
    for (const { device, health, disks, progress } of arrays) {
      addStatus(device, health);
      for (const [state, count] of Object.entries(disks))
        builder.add('system.raid.disks', arrayDisks(device, state), count);
      builder.add('system.raid.sync.progress', array(device), progress);
    }
    for (const { name, health } of pools) addStatus(`zfs/${name}`, health);
    const isSynchronized = synchronized(now);
    if (isSynchronized !== null) builder.add('system.clock.synchronized', NO_LABELS, Number(isSynchronized));
  };
}

/**
 * Tells of each port of a bond whether it is up; null for another interface. These files, and `operstate`, can be read while the kernel's
 * lock of all interfaces is held. `carrier` and `bonding/slaves` would wait for it.
 */
export function readBondPorts(directory: string, name: string): boolean[] | null {
  if (!existsSync(`${directory}/${name}/bonding`)) return null;
  const isUp = (port: string) =>
    (readWord(`${directory}/${port}/bonding_slave/mii_status`) || readWord(`${directory}/${port}/operstate`)) === 'up';
  return namesIn(`${directory}/${name}`).flatMap((entry) =>
    entry.startsWith('lower_') ? [isUp(entry.slice('lower_'.length))] : [],
  );
}

function readLink(directory: string, name: string) {
  const state = readWord(`${directory}/${name}/operstate`);
  if (state === '' || name === 'lo') return [];
  // Tunnels, and drivers that do not know their link, say `unknown` while they are in use.
  return [{ name, isUp: state === 'up' || state === 'unknown', ports: readBondPorts(directory, name) }];
}

const readPools = (directory: string) =>
  directoriesIn(directory).flatMap((name) => {
    const state = readWord(`${directory}/${name}/state`);
    // ZFS says this while it imports or exports a pool.
    return state === '' || state === 'TRANSITIONING' ? [] : [{ name, health: poolHealth(state) }];
  });
