import { parentPort } from 'node:worker_threads';
import type { Chart } from './chart.ts';
import { drawChart } from './draw-chart.ts';
import { layOutChart } from './lay-out-chart.ts';

// A failure ends the thread, and draw-in-thread.ts gets the error.
parentPort?.on('message', (chart: Chart) => {
  void layOutChart(chart).then((placed) => parentPort?.postMessage(drawChart(placed)));
});
