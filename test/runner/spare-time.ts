import { writeFileSync } from 'node:fs';
import { setPriority } from 'node:os';

const LOWEST = 19;

/** Lets a process and its children run only when no other test wants the core. */
export function giveSpareTime(pid: number): void {
  try {
    setPriority(pid, LOWEST);
    // Linux may share the cores among sessions first, and each file has its own.
    writeFileSync(`/proc/${pid}/autogroup`, String(LOWEST));
  } catch {
    // This system has no such groups, or the process has ended.
  }
}
