// Runs the compiled program. Its processes are killed when the test ends.
import { type ChildProcess, spawn } from 'node:child_process';

/** As bin/vedette runs it. bin/vedette.mjs would also start the loader for modules, a tenth of a command's time. */
const PROGRAM = 'dist/bundle/main.cjs';
const WAITING = /^waiting for the brokers to answer .*\n/gm;

export interface VedetteProcess {
  readonly child: ChildProcess;
  /** Its output on stdout and stderr, without the lines about waiting for brokers: on a busy machine, any command may print those. */
  readonly output: () => string;
  /** Counts the lines about waiting for brokers. */
  readonly timesWaiting: () => number;
  /** Resolves with the exit code when the process has ended and all its output was read. */
  readonly closed: Promise<number | null>;
}

const running = new Set<ChildProcess>();
process.on('exit', () => running.forEach((child) => child.kill('SIGKILL')));

/** An agent that watches all would connect to the servers of other tests, and to those of this machine. */
export const basicAgentEnv = (): NodeJS.ProcessEnv => ({ VEDETTE_WATCH: 'basic', ...process.env });

export function startVedette(...args: string[]): VedetteProcess {
  const env = ['agent', 'up'].includes(args[0] ?? '') ? basicAgentEnv() : process.env;
  const child = spawn(process.execPath, [PROGRAM, ...args], { env, stdio: ['ignore', 'pipe', 'pipe'] });
  running.add(child);
  child.once('exit', () => running.delete(child));
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (chunk: Buffer) => {
      output += chunk.toString('utf8');
    });
  return {
    child,
    output: () => output.replace(WAITING, ''),
    timesWaiting: () => output.match(WAITING)?.length ?? 0,
    closed: new Promise((resolve) => child.once('close', resolve)),
  };
}
