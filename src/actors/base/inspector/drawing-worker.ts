import { parentPort, workerData } from 'node:worker_threads';
import type { Chart } from './chart.ts';
import { drawChart } from './draw-chart.ts';
import { layOutChart } from './lay-out-chart.ts';

parentPort?.postMessage(drawChart(await layOutChart(workerData as Chart)));
