// Runs seeds in up to `jobs` threads. Each thread runs one seed at a time.
import { Worker } from 'node:worker_threads';
import type { SeedReport } from './fuzz-seed.ts';
import type { WorkerMessage, WorkerOptions } from './fuzz-worker.ts';

export interface PoolPorts {
  readonly first: number;
  readonly last: number;
  readonly jobs: number;
  readonly options: WorkerOptions;
  readonly done: (report: SeedReport) => void;
  readonly shrinking: (seed: number, left: number, runs: number) => void;
}

/** If the code is not compiled, the thread must load a TypeScript loader first. */
const THREAD = import.meta.url.endsWith('.ts') ? './fuzz-thread.mjs' : '../../../../bundle/fuzz-worker.js';

/** Resolves when all seeds have run. @throws Error if a thread has an uncaught error. */
export async function fuzzAll({ first, last, jobs, options, done, shrinking }: PoolPorts): Promise<void> {
  let next = first;
  const runWorker = (): Promise<void> =>
    new Promise((resolve, reject) => {
      // The Node.js options of this process are not meant for threads.
      const worker = new Worker(new URL(THREAD, import.meta.url), { workerData: options, execArgv: [] });
      const give = (): void => {
        if (next > last) void worker.terminate().then(() => resolve());
        else worker.postMessage(next++);
      };
      worker.on('message', (message: WorkerMessage) => {
        if (message.type === 'shrinking') return shrinking(message.seed, message.left, message.runs);
        done(message.report);
        give();
      });
      worker.once('error', reject);
      give();
    });
  await Promise.all(Array.from({ length: Math.min(jobs, last - first + 1) }, runWorker));
}
