// Carries out simulated runs on several cores. A thread runs one at a time, because a simulation waits for all promises of its thread.
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { type Outcome, runTask, type Task } from './task.ts';
import type { Answer } from './task-worker.ts';

export interface TaskPool {
  /** @param isUrgent puts the task before those that wait. */
  run(task: Task, isUrgent?: boolean): Promise<Outcome>;
  /** Tasks that wait are dropped, and their promises never settle. */
  stop(): Promise<void>;
}

/** The build makes it from task-worker.ts. */
const THREAD = '../../../bundle/task-worker.js';

type Runner = (task: Task) => Promise<Outcome>;

/** This thread is the first of the `jobs`. The others start only when all are busy, because each must load the brokers' code. */
export function createTaskPool(jobs: number): TaskPool {
  const workers: Worker[] = [];
  const idle: Runner[] = [runTask];
  const waiting: ((runner: Runner) => void)[] = [];

  function startThread(): Runner {
    // The Node.js options of this process are not meant for threads.
    const worker = new Worker(new URL(THREAD, import.meta.url), { execArgv: [] });
    workers.push(worker);
    return async (task) => {
      worker.postMessage(task);
      const [answer] = (await once(worker, 'message')) as [Answer];
      if (answer.kind === 'error') throw new Error(answer.message);
      return answer;
    };
  }

  return {
    async run(task, isUrgent = false) {
      const free = idle.shift() ?? (workers.length + 1 < jobs ? startThread() : undefined);
      const runner = free ?? (await new Promise<Runner>((give) => waiting[isUrgent ? 'unshift' : 'push'](give)));
      try {
        return await runner(task);
      } finally {
        const next = waiting.shift();
        if (next === undefined) idle.push(runner);
        else next(runner);
      }
    },
    async stop() {
      waiting.length = 0;
      await Promise.all(workers.map((worker) => worker.terminate()));
    },
  };
}
