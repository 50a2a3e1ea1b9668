// Draws charts in a thread. A layout takes up to a third of a second, which would delay the live rows of the dashboard. Loading its code takes
// as long, so charts that are asked for together share a thread. It ends when no chart waits, because it holds much memory.
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { threadProgram } from '../stores/thread-program.ts';
import type { Chart } from './chart.ts';

const program = threadProgram('drawing-worker', import.meta.url);

let thread: Worker | null = null;
let waiting = 0;
let lastDrawing: Promise<unknown> = Promise.resolve();

function endThread(): void {
  void thread?.terminate();
  thread = null;
}

async function draw(chart: Chart): Promise<string> {
  try {
    thread ??= new Worker(program, { eval: true, execArgv: [] });
    thread.postMessage(chart);
    const [svg] = (await once(thread, 'message')) as [string];
    return svg;
  } catch (error) {
    endThread();
    throw error;
  } finally {
    waiting--;
    if (waiting === 0) endThread();
  }
}

export function drawInThread(chart: Chart): Promise<string> {
  waiting++;
  const drawing = lastDrawing.then(() => draw(chart));
  lastDrawing = drawing.catch(() => {});
  return drawing;
}
