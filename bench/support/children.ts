// Starts and measures the processes of a benchmark. They are killed when the benchmark ends, even if it fails.
import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { connect } from 'node:net';

const children = new Set<ChildProcess>();
/** The unit of CPU times in /proc. It is the same on all Linux systems. */
const TICKS_PER_SECOND = 100;

function killAll(): void {
  for (const child of children) child.kill('SIGKILL');
}
process.on('exit', killAll);

/**
 * @param log the file for the program's output.
 * @param channel `with messages` for a Node.js program that sends messages to this process.
 * @param env additional environment variables.
 */
export function start(
  program: string,
  args: readonly string[],
  log: string,
  channel?: 'with messages',
  env: Readonly<Record<string, string>> = {},
): ChildProcess {
  const output = openSync(log, 'a');
  const child = spawn(program, args, {
    stdio: ['ignore', output, output, ...(channel === undefined ? [] : ['ipc' as const])],
    env: { ...process.env, ...env },
  });
  closeSync(output);
  children.add(child);
  child.on('exit', () => children.delete(child));
  return child;
}

export function stop(child: ChildProcess, signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return Promise.resolve();
  return new Promise((resolve) => {
    child.once('exit', () => resolve());
    child.kill(signal);
  });
}

export const sleep = (milliseconds: number): Promise<void> =>
  new Promise((resolve) => setTimeout(resolve, milliseconds));

/** Waits until a process listens on the port. */
export async function listening(port: number, withinMs = 20_000): Promise<void> {
  for (const began = performance.now(); performance.now() - began < withinMs; ) {
    const open = await new Promise<boolean>((resolve) => {
      const socket = connect(port, '127.0.0.1', () => {
        socket.destroy();
        resolve(true);
      });
      socket.on('error', () => resolve(false));
    });
    if (open) return;
    await sleep(20);
  }
  throw new Error(`nothing listens on port ${port}`);
}

/** The seconds for which the main thread of a process was ready to run, but had no core. */
export const waitedSeconds = ({ pid }: ChildProcess): number =>
  Number(readFileSync(`/proc/${pid}/schedstat`, 'latin1').split(' ')[1]) / 1e9;

/** Seconds of CPU that a process has used. */
export function cpuSeconds({ pid }: ChildProcess): number {
  const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return (Number(fields[11]) + Number(fields[12])) / TICKS_PER_SECOND;
}
