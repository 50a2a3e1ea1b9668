// The thread that runs seeds for fuzz-pool.ts.
import { parentPort, workerData } from 'node:worker_threads';
import type { LifeOptions } from '../../lives/fuzz-life.ts';
import { type FuzzOptions, fuzzSeed, type SeedReport } from './fuzz-seed.ts';

/** The seeds draw Raft groups, or lives of the whole product. */
export type WorkerOptions = ({ readonly isWorld: false } & FuzzOptions) | ({ readonly isWorld: true } & LifeOptions);

/** Progress while a failing run is made smaller, and the result of a seed. */
export type WorkerMessage =
  | { readonly type: 'shrinking'; readonly seed: number; readonly left: number; readonly runs: number }
  | { readonly type: 'done'; readonly report: SeedReport };

const say = (message: WorkerMessage) => parentPort?.postMessage(message);

async function run(seed: number, options: WorkerOptions): Promise<SeedReport> {
  const progress = (left: number, runs: number) => say({ type: 'shrinking', seed, left, runs });
  if (!options.isWorld) return fuzzSeed(seed, options, progress);
  // Whole brokers take a while to load.
  const { fuzzLife } = await import('../../lives/fuzz-life.ts');
  return fuzzLife(seed, options, progress);
}

parentPort?.on('message', (seed: number) => {
  void run(seed, workerData as WorkerOptions).then((report) => say({ type: 'done', report }));
});
