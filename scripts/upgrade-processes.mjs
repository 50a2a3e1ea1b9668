// The processes of `npm run test:upgrade`. Each has a name, and a program: the directory of a built checkout.
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

export const THIS_VERSION = fileURLToPath(new URL('..', import.meta.url));
const running = new Map();
/** With its low priority, the process that writes history files would get no time on a busy machine. */
const KEEP_PRIORITY = `import os from 'node:os'; import module from 'node:module'; os.setPriority = () => {}; module.syncBuiltinESMExports()`;
const preload = (code) => `--import=data:text/javascript,${encodeURIComponent(code)}`;

/** @param program a directory, or `{ directory, behindMs }` for a clock that is set back. @returns a function that gives the output so far. */
export function start(name, program, ...args) {
  const { directory = program, behindMs } = program;
  const setBack = behindMs === undefined ? [] : [preload(`const { now } = Date; Date.now = () => now() - ${behindMs}`)];
  const child = spawn(process.execPath, [...setBack, join(directory, 'bin/vedette.mjs'), ...args], {
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { ...process.env, NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ''} ${preload(KEEP_PRIORITY)}` },
  });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (output += chunk));
  const closed = new Promise((done) => child.once('close', done)).then((code) => {
    running.delete(name);
    if (code !== 0 && code !== null) console.log(`  ${name} ended with ${code}: ${output.trim()}`);
  });
  running.set(name, { child, closed });
  return () => output;
}

export async function stop(name, signal = 'SIGTERM') {
  const { child, closed } = running.get(name) ?? {};
  child?.kill(signal);
  await closed;
}

export const isRunning = (name) => running.has(name);
export const killAll = () => Promise.all([...running.keys()].map((name) => stop(name, 'SIGKILL')));

/** Resolves to false if the condition is not met within three minutes. Beside other tests, one attempt can take a minute. */
export async function becomes(isDone) {
  for (const deadline = Date.now() + 180_000; Date.now() < deadline; await sleep(200))
    if (await (async () => isDone())().catch(() => false)) return true;
  return false;
}

/** Its error includes the last one of `isDone`. */
export async function until(problem, isDone) {
  let last = '';
  async function attempt() {
    try {
      return await isDone();
    } catch (error) {
      last = `: ${error.message}`;
      return false;
    }
  }
  if (!(await becomes(attempt))) throw new Error(`after three minutes, ${problem}${last}`);
}
