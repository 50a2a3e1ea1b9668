// Measures the busiest programs of this host. The arithmetic is in core/host/programs. Command lines are never read, because they hold passwords.
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import type { KernelStat } from '../../../../core/data/linux/linux-proc.ts';
import type { Memory } from '../../../../core/data/linux/memory.ts';
import type { SteadyCounters } from '../../../../core/data/linux/steady-counters.ts';
import { BusiestPrograms, type ProgramUsage } from '../../../../core/host/programs/busiest.ts';
import type { DiskBytes, OwnerCgroup } from '../../../../core/host/programs/process-files.ts';
import { type Identity, ProcessTable } from '../../../../core/host/programs/process-table.ts';
import { CONTAINER_NAME, OTHER, type Place, programLabels, UNIT_NAME } from '../../../../core/data/model/program.ts';
import { type ContainerNames, SHORT_ID } from '../host/container-names.ts';
import { readPageBytes, readText } from '../host/files.ts';
import { type PlacedCgroup, type PlaceIo, watchCgroupIo } from './cgroup-io.ts';
import { openProcessFiles } from './process-files.ts';
import { watchLimits } from './watch-limits.ts';

export interface ProgramReadings {
  readonly programs: readonly ProgramUsage[];
  readonly io: readonly PlaceIo[];
}

export interface ProgramPorts {
  readonly root: string;
  readonly names: ContainerNames;
  readonly counters: SteadyCounters;
  readonly warn: (message: string) => void;
}

/** What the collector has read of the whole host, just before. */
export interface WholeHost {
  readonly pids: readonly number[];
  readonly stat: KernelStat | null;
  readonly memory: Memory;
  readonly diskBytes: DiskBytes | null;
}

interface Named {
  readonly key: string;
  readonly labels: ProgramUsage['labels'];
  readonly cgroup: PlacedCgroup | null;
}

/** Samples that follow each other more closely share a scan. The kernel's ticks are too coarse for them. */
const SCAN_EVERY_MS = 750;
const TICK_MS = 10;

export interface Programs {
  read(now: Millis, host: WholeHost): ProgramReadings;
  /** Judges the processes that `read` has found. */
  readonly limits: ReturnType<typeof watchLimits>;
}

export function watchPrograms(ports: ProgramPorts): Programs {
  const { root, names, counters, warn } = ports;
  const files = openProcessFiles(root, warn);
  const table = new ProcessTable(files);
  const busiest = new BusiestPrograms(limits.agent.programsMax);
  const readIo = watchCgroupIo(root, counters);
  const pageBytes = readPageBytes(root);
  const named = new WeakMap<Identity, Named>();
  let last: { at: Millis; processSeconds: number; busySeconds: number; readings: ProgramReadings } | null = null;
  if (/ \/proc proc \S*hidepid=/.test(readText(`${root}/proc/self/mounts`)) && readText(`${root}/proc/1/stat`) === '')
    warn("/proc has the option hidepid, so other users' programs count as `other`. Add the agent's user to its gid");

  /** Undefined while the name of its container is being looked up. Null for the program that only holds the network of a pod. */
  function nameOf(identity: Identity, now: Millis): Named | null | undefined {
    const { name, cgroup } = identity;
    const id = cgroup?.container?.id ?? '';
    const found = id === '' ? null : names.of(id, now);
    if (found === undefined) return undefined;
    if (found === null && cgroup?.container?.inPod && (names.knowsPods() || name === 'pause')) return null;
    const place = found?.place ?? placeOf(cgroup);
    const placeKey = Object.entries(place).join();
    // A program that is called `other` is not the rest of the host.
    const labels = programLabels(name === OTHER && cgroup === null ? `${OTHER} (program)` : name, place);
    const result = { key: `${name}\0${placeKey}`, labels, cgroup: cgroup && { key: placeKey, place } };
    if (id === '' || found !== null) named.set(identity, result);
    return result;
  }

  const read: Programs['read'] = (now, { pids, stat, memory, diskBytes }) => {
    if (last !== null && now - last.at < SCAN_EVERY_MS) return last.readings;
    const { user = Number.NaN, nice = 0, system = 0, interrupt = 0, softirq = 0 } = stat?.cpu ?? {};
    const processSeconds = user + nice + system;
    const busySeconds = processSeconds + (interrupt + softirq || 0);
    const elapsedMs = now - (last?.at ?? Number.NaN);
    const hostTicks = (1000 * (processSeconds - (last?.processSeconds ?? Number.NaN))) / TICK_MS;
    const all = new Map<string, ProgramUsage>();
    const cgroups = new Map<string, PlacedCgroup>();
    let isPartial = false;
    for (const { identity, ticks, privatePages, sharedPages } of table.scan(pids, hostTicks, elapsedMs)) {
      const program = named.get(identity) ?? nameOf(identity, now);
      isPartial ||= program === undefined;
      if (!program) continue;
      if (program.cgroup !== null) cgroups.set(identity.cgroup?.path ?? '', program.cgroup);
      // Several cgroups can have the same name, such as the same unit of two users.
      const same = all.get(program.key);
      const cores = (ticks === 0 ? 0 : (ticks * TICK_MS) / elapsedMs) + (same?.cores ?? 0);
      const bytes = (privatePages + sharedPages) * pageBytes + (same?.bytes ?? 0);
      all.set(program.key, { labels: program.labels, cores, bytes });
    }
    const programs = busiest.update(now, elapsedMs, all, {
      cores: (1000 * (busySeconds - (last?.busySeconds ?? Number.NaN))) / elapsedMs,
      bytes: memory.total - memory.available,
      coresMax: stat?.cores.size || 1,
      bytesMax: memory.total,
      isPartial,
    });
    const readings = { programs, io: diskBytes === null ? [] : readIo(now, cgroups, diskBytes) };
    last = { at: now, processSeconds, busySeconds, readings };
    return readings;
  };

  const labelsOf = (identity: Identity, now: Millis) => (named.get(identity) ?? nameOf(identity, now))?.labels;
  return { read, limits: watchLimits({ root, table, files, labelsOf }) };
}

/** The place as far as the cgroup tells it. */
function placeOf(cgroup: OwnerCgroup | null): Place {
  if (cgroup === null) return {};
  const { container, unit } = cgroup;
  if (container === null) return { [UNIT_NAME]: unit };
  return { [CONTAINER_NAME]: container.name || container.id.slice(0, SHORT_ID) };
}
