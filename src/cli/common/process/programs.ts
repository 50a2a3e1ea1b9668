// Runs the benchmarks and the simulator as separate programs. They run from the build: with TypeScript loaded directly, a simulation takes a
// tenth longer.
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { constants } from 'node:os';
import { fileURLToPath } from 'node:url';
import { packageRoot } from '../../../actors/base/stores/package-root.ts';
import { VedetteError } from '../../../core/base/errors.ts';
import { platform } from '../../../actors/base/stores/platform.ts';

export const STOP_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/** More room for short-lived objects, as in bin/vedette. */
const YOUNG_GENERATION = '--max-semi-space-size=32';

/**
 * V8 flags for the simulator, which does thousands of short runs. Each core already runs a seed, so V8 needs no threads of its
 * own. Keeping bytecode, a larger heap and less inlining reduce the share of compilation from a third to a fifth of the time.
 */
export const SIMULATOR_V8 = [
  '--single-threaded',
  '--no-flush-bytecode',
  '--initial-old-space-size=512',
  '--max-inlined-bytecode-size-cumulative=230',
];

/**
 * Runs a program of this package in the current directory, with the same terminal.
 *
 * @param path the path of its file in dist, without the extension
 * @param v8 V8 flags
 * @returns the exit code
 * @throws VedetteError FAILED_PRECONDITION if it was not built
 */
export function runProgram(path: string, args: readonly string[], v8: readonly string[]): Promise<number> {
  const program = fileURLToPath(new URL(`dist/${path}.js`, packageRoot));
  if (!existsSync(program))
    throw new VedetteError('FAILED_PRECONDITION', `${program} is missing. In a source checkout, run npm run setup`);
  // On Windows, the console tells the child, and a signal from here would kill it before it has cleaned up.
  for (const signal of STOP_SIGNALS) process.on(signal, () => platform.isWindows || child.kill(signal));
  const child = spawn(process.execPath, [YOUNG_GENERATION, ...v8, program, ...args], { stdio: 'inherit' });
  return new Promise((resolve, reject) => {
    child.once('error', reject);
    child.once('exit', (code, signal) => resolve(code ?? 128 + (signal === null ? 0 : constants.signals[signal])));
  });
}
