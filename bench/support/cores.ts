// Keeps servers and the generator of their load on different cores. Needs taskset.
import { type ChildProcess, execFileSync } from 'node:child_process';
import { cpus } from 'node:os';

/** Confines the servers to a list of cores, such as 0,1, and this process to the others. An empty list confines nothing. */
export function confine(servers: readonly ChildProcess[], cores: string): void {
  if (cores === '') return;
  const others = cpus().flatMap((_, core) => (cores.split(',').includes(String(core)) ? [] : [core]));
  const pin = (list: string, pid?: number) => execFileSync('taskset', ['-apc', list, String(pid)]);
  for (const { pid } of servers) pin(cores, pid);
  if (others.length > 0) pin(others.join(), process.pid);
}
