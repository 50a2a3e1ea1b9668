// The processor time and memory of servers together with their child processes.
import type { ChildProcess } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';

const TICKS_PER_SECOND = 100;
const PAGE_BYTES = 4_096;

export interface Usage {
  /** The sum over all servers and their children, including children that have ended. */
  readonly cpuSeconds: number;
  /** The resident memory of the largest server, and of the largest child. */
  readonly serverBytes: number;
  readonly childBytes: number;
}

export function usageOf(servers: readonly ChildProcess[]): Usage {
  const own = servers.map(({ pid }) => statOf(`${pid}`));
  const children = servers.flatMap(({ pid }) => childrenOf(`${pid}`)).map(statOf);
  const largest = (all: typeof own) => Math.max(0, ...all.map(({ bytes }) => bytes));
  return {
    cpuSeconds: [...own, ...children].reduce((sum, { seconds }) => sum + seconds, 0),
    serverBytes: largest(own),
    childBytes: largest(children),
  };
}

const childrenOf = (pid: string): string[] =>
  readdirSync(`/proc/${pid}/task`).flatMap(
    (thread) => read(`/proc/${pid}/task/${thread}/children`).match(/\d+/g) ?? [],
  );

function statOf(pid: string): { readonly seconds: number; readonly bytes: number } {
  const stat = read(`/proc/${pid}/stat`);
  const fields = stat
    .slice(stat.lastIndexOf(')') + 2)
    .split(' ')
    .map(Number);
  const ticks = fields.slice(11, 15).reduce((sum, field) => sum + field, 0);
  return { seconds: ticks / TICKS_PER_SECOND, bytes: (fields[21] ?? 0) * PAGE_BYTES };
}

/** A process or thread may end at any moment. */
function read(path: string): string {
  try {
    return readFileSync(path, 'latin1');
  } catch {
    return '';
  }
}
