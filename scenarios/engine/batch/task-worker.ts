// The thread that carries out tasks for task-pool.ts.
import { parentPort } from 'node:worker_threads';
import { errorText } from '../../../src/actors/base/stores/error-text.ts';
import { type Outcome, runTask, type Task } from './task.ts';

export type Answer = Outcome | { readonly kind: 'error'; readonly message: string };

const answer = (message: Answer): void => parentPort?.postMessage(message);

parentPort?.on('message', (task: Task) => {
  runTask(task).then(answer, (error: unknown) => answer({ kind: 'error', message: errorText(error) }));
});
