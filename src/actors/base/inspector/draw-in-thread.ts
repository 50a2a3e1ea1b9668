// Draws a chart in its own thread. A layout takes up to a third of a second, which would delay the live rows of the dashboard.
import { Worker } from 'node:worker_threads';
import { threadProgram } from '../stores/thread-program.ts';
import type { Chart } from './chart.ts';

const program = threadProgram('drawing-worker', import.meta.url);

export function drawInThread(chart: Chart): Promise<string> {
  return new Promise((resolve, reject) => {
    const thread = new Worker(program, { eval: true, workerData: chart, execArgv: [] });
    thread.once('message', resolve);
    thread.once('error', reject);
  });
}
