// The child process of a broker's history. It ends with its parent, and may be killed at any time, because it writes only files with
// temporary names. The parent renames them when they are complete.
import { existsSync, readdirSync } from 'node:fs';
import { constants, setPriority } from 'node:os';
import { setFlagsFromString } from 'node:v8';
import { describeError } from '../../../../core/base/errors.ts';
import type { Timer } from '../../../../streams/time/clock.ts';
import { createRealClock } from '../../../../streams/time/real-clock.ts';
import { createNodeDisk } from '../../../base/stores/disk/node-disk.ts';
import { removeBusyDirectory } from '../../../base/stores/disk/remove-busy-directory.ts';
import { blockTools } from '../blocks/node-tools.ts';
import { type EngineCall, errorToMessage } from './engine-messages.ts';
import { createEngine } from './engine.ts';

const THREADS = '/proc/self/task';
const COLLECT_MS = 200;
const [, , temporary = ''] = process.argv;
let usesParquet = false;
const engine = createEngine({
  disk: createNodeDisk(),
  tools: blockTools,
  // DuckDB takes 100 MB, and most brokers never need it.
  async parquet() {
    usesParquet = true;
    return (await import('../parquet/parquet-engine.ts')).createParquetEngine(temporary);
  },
});
const clock = createRealClock();
let collection: Timer | null = null;
lowerPriority();
// By default, the heap may grow to four times its live size before it is collected.
setFlagsFromString('--heap-growing-percent=30');
// A full collection between two files discards the optimized code. With less inlining, compiling it again takes half the time.
setFlagsFromString('--max-inlined-bytecode-size-cumulative=200');

/**
 * Makes this process give way to the broker. On Linux each thread has its own priority, and DuckDB works in threads that Node.js has started
 * already. Later threads inherit the priority. With the lowest one, it would get 1 % of a busy core, and write no file during an overload.
 */
function lowerPriority(): void {
  const threads = existsSync(THREADS) ? readdirSync(THREADS).map(Number) : [process.pid];
  for (const thread of threads) {
    try {
      setPriority(thread, constants.priority.PRIORITY_BELOW_NORMAL);
    } catch {
      // The thread has ended, or a sandbox forbids the change. The history works without it.
    }
  }
}

async function answer({ number, method, args }: EngineCall): Promise<void> {
  try {
    const call = engine[method] as (...all: readonly unknown[]) => Promise<unknown>;
    process.send?.({ number, result: await call(...args) });
  } catch (error) {
    process.send?.({ number, error: errorToMessage(error) });
  }
  if (method !== 'add' && usesParquet) collectSoon();
}

/** Forces a garbage collection, because V8 does not count the memory that DuckDB uses outside its heap. One serves several calls. */
function collectSoon(): void {
  collection ??= clock.after(COLLECT_MS, () => {
    collection = null;
    globalThis.gc?.();
  });
}

process.on('message', (call) => {
  answer(call as EngineCall).catch((error: unknown) => {
    process.stderr.write(`${describeError(error)}\n`);
    process.exit(1);
  });
});
process.on('disconnect', () => {
  removeBusyDirectory(temporary);
  process.exit(0);
});
process.send?.('ready');
