// Watches the workers of one nginx, as far as /proc shows them to any user. stub_status tells neither its limits nor crashes.
import { statSync } from 'node:fs';
import { limits } from '../../../../../core/base/limits.ts';
import type { Upstream } from '../../../../../core/host/services/nginx-upstreams.ts';
import { readText } from '../../host/files.ts';

export interface NginxMaster {
  /** The directory that stands for `/`; '' except in tests. */
  readonly root: string;
  readonly pid: number;
  /** The connections of a worker that are left for clients and upstreams. */
  readonly connectionsMax: number;
  readonly upstreams: readonly Upstream[];
}

export interface Worker {
  readonly pid: string;
  /** By a signal or a debugger. */
  readonly isStopped: boolean;
  readonly files: number;
  /** Too few are left to accept a client and to open its file or upstream. */
  readonly lacksFiles: boolean;
}

const fieldOf = (status: string, name: string): number =>
  Number(new RegExp(`^${name}:\\s+(\\d+)`, 'm').exec(status)?.[1]);

/** Linux tells the number of open files since version 6.2. Before, it gives 0. */
function openFiles(place: string): number {
  try {
    return statSync(`${place}/fd`).size;
  } catch {
    return 0;
  }
}

/** Leaves out those that finish their work after a reload. @param isSilent true if nginx has not answered. */
export function workersOf({ root, pid: master }: NginxMaster, isSilent = false): Worker[] {
  const children = readText(`${root}/proc/${master}/task/${master}/children`).match(/\d+/g) ?? [];
  return children.slice(0, limits.services.processesMax).flatMap((pid) => {
    const place = `${root}/proc/${pid}`;
    if (!/: worker process[\s\0]*$/.test(readText(`${place}/cmdline`))) return [];
    const status = readText(`${place}/status`);
    const filesMax = Number(/^Max open files\s+(\d+)/m.exec(readText(`${place}/limits`))?.[1]);
    // The table of files never shrinks, so its size is only a hint.
    const files = openFiles(place) || (isSilent ? fieldOf(status, 'FDSize') : 0);
    return { pid, isStopped: /^State:\s+t/im.test(status), files, lacksFiles: filesMax - files < 2 };
  });
}

interface Look {
  readonly master: number;
  readonly workers: ReadonlySet<string>;
  readonly faults: number;
  readonly wakeups: number;
}

/** A reload parses the configuration, which costs the master at least so many page faults. Replacing a worker costs about ten. */
const RELOAD_FAULTS = 45;
/** A reload wakes the master so often, and once more for each worker that ends. */
const RELOAD_WAKEUPS = 2;

/** Returns a function that counts the workers that were replaced without a reload. */
export function countCrashes(): (master: NginxMaster, workers: readonly Worker[]) => number {
  let before: Look | undefined;
  let crashes = 0;
  return ({ root, pid }, workers) => {
    const now: Look = {
      master: pid,
      workers: new Set(workers.map((worker) => worker.pid)),
      faults: Number(readText(`${root}/proc/${pid}/stat`).split(') ').at(-1)?.split(' ')[7]),
      wakeups: fieldOf(readText(`${root}/proc/${pid}/status`), 'voluntary_ctxt_switches'),
    };
    if (before?.master === pid) {
      const old = before.workers;
      const kept = workers.filter((worker) => old.has(worker.pid)).length;
      const reloadsMin = Math.max(1, (now.wakeups - before.wakeups) / (workers.length + RELOAD_WAKEUPS));
      const mayHaveReloaded = kept === 0 && !(now.faults - before.faults < reloadsMin * RELOAD_FAULTS);
      if (!mayHaveReloaded) crashes += Math.min(old.size, workers.length) - kept;
    }
    before = now;
    return crashes;
  };
}
