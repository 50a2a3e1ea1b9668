// A child process of a broker's history. It ends with its parent, and may be killed at any time, because it writes only files with
// temporary names. The parent renames them when they are complete.
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { constants, setPriority } from 'node:os';
import { setFlagsFromString } from 'node:v8';
import { describeError } from '../../../core/errors.ts';
import type { Timer } from '../../../streams/clock.ts';
import { createRealClock } from '../../../streams/real-clock.ts';
import { repeat } from '../../../streams/repeat.ts';
import { type EngineCall, errorToMessage } from '../engine-messages.ts';
import { forgetChecks } from './check-files.ts';
import { createEngine } from './engine.ts';

const THREADS = '/proc/self/task';
const COLLECT_MS = 200;
/** A collection takes up to 50 ms with full caches, so the reader waits until there is this much to gain. */
const READER_GROWTH_BYTES = 32 * 1024 * 1024;
const CHECK_AGAIN_MS = 10 * 60_000;
const [, , temporary = '', role] = process.argv;
const engine = createEngine(temporary);
const clock = createRealClock();
const running = new Map<number, AbortController>();
let collection: Timer | null = null;
let collectedBytes = 0;
repeat(clock, CHECK_AGAIN_MS, forgetChecks);
if (role === 'writer') lowerPriority();
// By default, the heap may grow to four times its live size before it is collected.
setFlagsFromString('--heap-growing-percent=30');

/**
 * Makes this process give way to the broker. On Linux each thread has its own priority, and DuckDB works in threads that Node.js has started
 * already. Later threads inherit the priority.
 */
function lowerPriority(): void {
  const threads = existsSync(THREADS) ? readdirSync(THREADS).map(Number) : [process.pid];
  for (const thread of threads) {
    try {
      setPriority(thread, constants.priority.PRIORITY_LOW);
    } catch {
      // The thread has ended, or a sandbox forbids the change. The history works without it.
    }
  }
}

async function answer({ number, method, args }: EngineCall): Promise<void> {
  if (method === 'cancel') return running.get(number)?.abort();
  const controller = new AbortController();
  running.set(number, controller);
  try {
    const call = engine[method] as (...all: readonly unknown[]) => Promise<unknown>;
    process.send?.({ number, result: await call(...args, controller.signal) });
  } catch (error) {
    process.send?.({ number, error: errorToMessage(error) });
  }
  running.delete(number);
  if (method !== 'add') collectSoon();
}

/**
 * Forces a garbage collection, because V8 does not count the memory that results use outside its heap. A collection takes longer than a
 * small query, so it is delayed to serve several queries.
 */
function collectSoon(): void {
  collection ??= clock.after(COLLECT_MS, () => {
    collection = null;
    collectedBytes = Math.min(collectedBytes, process.memoryUsage.rss());
    if (role === 'reader' && process.memoryUsage.rss() < collectedBytes + READER_GROWTH_BYTES) return;
    globalThis.gc?.();
    collectedBytes = process.memoryUsage.rss();
  });
}

process.on('message', (call) => {
  answer(call as EngineCall).catch((error: unknown) => {
    process.stderr.write(`${describeError(error)}\n`);
    process.exit(1);
  });
});
process.on('disconnect', () => {
  rmSync(temporary, { recursive: true, force: true });
  process.exit(0);
});
process.send?.('ready');
