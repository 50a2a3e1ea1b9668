import { writeFileSync } from 'node:fs';
import { setPriority } from 'node:os';

const LOWEST = 19;
/** Without root, Linux allows one change of a group in this time. */
const RETRY_MS = 100;

/** Lets a process and its children run only when no other test wants the core. */
export function giveSpareTime(pid: number): void {
  try {
    setPriority(pid, LOWEST);
    // Linux may share the cores among sessions first, and each file has its own.
    writeFileSync(`/proc/${pid}/autogroup`, String(LOWEST));
  } catch (error) {
    // Otherwise this system has no such groups, or the process has ended.
    if ((error as NodeJS.ErrnoException).code === 'EAGAIN') setTimeout(giveSpareTime, RETRY_MS, pid).unref();
  }
}
