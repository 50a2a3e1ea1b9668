import { writeFileSync } from 'node:fs';
import { setPriority } from 'node:os';

/**
 * Beside another busy program, a process gets a hundredth of a core at the lowest priority, and a quarter at the low one. Only root can raise
 * a priority again. So the lowest is only for the slow suite, which has the machine to itself.
 */
export const PRIORITIES = { lowest: 19, low: 5 };
/** Without root, Linux allows one change of a group in this time. */
const RETRY_MS = 100;

/** Lets a process and its children give way to the other tests. */
export function giveSpareTime(pid: number, priority: number): void {
  try {
    setPriority(pid, priority);
    // Linux may share the cores among sessions first, and each file has its own.
    writeFileSync(`/proc/${pid}/autogroup`, String(priority));
  } catch (error) {
    // Otherwise this system has no such groups, or the process has ended.
    if ((error as NodeJS.ErrnoException).code === 'EAGAIN') setTimeout(giveSpareTime, RETRY_MS, pid, priority).unref();
  }
}
