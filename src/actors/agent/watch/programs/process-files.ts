// Reads the files of processes. /proc/PID/stat stays open, which halves the cost of a read.
import { closeSync, openSync, readSync } from 'node:fs';
import { limits } from '../../../../core/base/limits.ts';
import type { ProcessFiles } from '../../../../core/host/programs/process-table.ts';
import { readText, targetOf } from '../host/files.ts';
import { cgroupsAsOnHost } from '../host/host-root.ts';

/** Sockets and the queue need descriptors, too. */
const DESCRIPTORS_SHARE = 0.25;

export function openProcessFiles(root: string, warn: (message: string) => void): ProcessFiles {
  const allowed = Number(/^Max open files +(\d+)/m.exec(readText(`${root}/proc/self/limits`))?.[1] ?? 1024);
  const keptMax = Math.min(limits.agent.processFilesMax, DESCRIPTORS_SHARE * allowed);
  const kept = new Map<number, number>();
  const asOnHost = cgroupsAsOnHost(root, warn);
  const buffer = Buffer.alloc(8192);

  function read(pid: number, name: string): string {
    const isStat = name === 'stat';
    let descriptor = isStat ? kept.get(pid) : undefined;
    try {
      descriptor ??= openSync(`${root}/proc/${pid}/${name}`, 'r');
      if (isStat && kept.size < keptMax) kept.set(pid, descriptor);
      // This fails once the process has ended, even if another one has its PID.
      return buffer.toString(isStat ? 'latin1' : 'utf8', 0, readSync(descriptor, buffer, 0, buffer.length, 0));
    } catch {
      return '';
    } finally {
      if (descriptor !== undefined && kept.get(pid) !== descriptor) closeSync(descriptor);
    }
  }

  return {
    stat: (pid) => read(pid, 'stat'),
    read: (pid, name) => (name === 'cgroup' ? asOnHost(read(pid, name)) : read(pid, name)),
    executable: (pid) => targetOf(`${root}/proc/${pid}/exe`),
    forget(pid) {
      const descriptor = kept.get(pid);
      if (descriptor !== undefined) closeSync(descriptor);
      kept.delete(pid);
    },
  };
}
