// The child process of a broker's history. It ends with its parent, and may be killed at any time, because it writes only files with
// temporary names. The parent renames them when they are complete.
import { existsSync, readdirSync } from 'node:fs';
import { constants, setPriority } from 'node:os';
import { setFlagsFromString } from 'node:v8';
import { describeError } from '../../../../core/base/errors.ts';
import { createNodeDisk } from '../../../base/stores/disk/node-disk.ts';
import { blockTools } from '../blocks/node-tools.ts';
import { type EngineCall, errorToMessage } from './engine-messages.ts';
import { createEngine } from './engine.ts';

const THREADS = '/proc/self/task';
const engine = createEngine({ disk: createNodeDisk(), tools: blockTools });
lowerPriority();
// By default, the heap may grow to four times its live size before it is collected.
setFlagsFromString('--heap-growing-percent=30');
// A full collection between two files discards the optimized code. With less inlining, compiling it again takes half the time.
setFlagsFromString('--max-inlined-bytecode-size-cumulative=200');

/**
 * Makes this process give way to the broker. On Linux each thread has its own priority, and Node.js has started some already. Later
 * threads inherit the priority. With the lowest one, it would get 1 % of a busy core, and write no file during an overload.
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
}

process.on('message', (call) => {
  answer(call as EngineCall).catch((error: unknown) => {
    process.stderr.write(`${describeError(error)}\n`);
    process.exit(1);
  });
});
process.on('disconnect', () => process.exit(0));
process.send?.('ready');
