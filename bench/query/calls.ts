// The calls that `bench query` times, in the language of each store, and the comparison of their answers.
import type { Millis } from '../../src/core/base/ids.ts';
import { HOUR_MS, MINUTE_MS } from '../../src/core/base/text/units.ts';
import { byRank, type Points, pointsOf, TOLERANCE } from '../month/queries.ts';
import { rangePath } from '../support/exporter-client.ts';
import type { Store } from './stores.ts';

export interface Call {
  readonly title: string;
  /** A path of the Prometheus API. */
  readonly promql: (endMs: Millis) => string;
  /** The path that vedette gets instead, if its REST API has the call. */
  readonly rest?: (endMs: Millis) => string;
  readonly answer: 'values' | 'ranks' | 'rates' | 'names' | 'nothing';
}

const CPU = { stored: 'system.cpu.utilization', promql: 'system_cpu_utilization_ratio' };
const STEP_MS = 15_000;
/** VictoriaMetrics begins a rate at the sample before the window, and does not extrapolate. */
const RATE_TOLERANCE = 0.05;

const path = (route: string, query: Record<string, string>): string => `${route}?${new URLSearchParams(query)}`;
const instant = (query: string) => (endMs: Millis) => path('query', { query, time: `${endMs / 1_000}`, nocache: '1' });

const hourOf = (query: string) => (ms: Millis) => {
  const endMs = ms - (ms % STEP_MS);
  return `${rangePath(query, { startMs: endMs - HOUR_MS, endMs, stepMs: STEP_MS })}&nocache=1`;
};

/** A broker shares the result of equal requests for a second, so each call ends at another millisecond. */
let calls = 0;

/** The range ends between two rows, because the stores differ in whether it includes its start. */
function top10(title: string, spanMs: Millis, metric: typeof CPU, answer: Call['answer']): Call {
  const between = (ms: Millis) => ms - (ms % 1_000) + 1 + (calls++ % 998);
  const query = (endMs: Millis) => ({ metric: metric.stored, k: '10', start: `${endMs - spanMs}`, end: `${endMs}` });
  return {
    title,
    answer,
    promql: (ms) => instant(`topk(10, avg_over_time(${metric.promql}[${spanMs / 1_000}s]))`)(between(ms)),
    rest: (ms) => path('/api/v1/topk', query(between(ms))),
  };
}

export const RECENT_TOP_10 = top10('top 10 over 5 min', 5 * MINUTE_MS, CPU, 'ranks');

export const CALLS: readonly Call[] = [
  RECENT_TOP_10,
  top10('top 10 over an hour', HOUR_MS, CPU, 'ranks'),
  { title: 'instant avg', promql: instant(`avg(${CPU.promql})`), answer: 'values' },
  { title: 'instant topk', promql: instant(`topk(10, ${CPU.promql})`), answer: 'ranks' },
  { title: 'an hour of avg', promql: hourOf(`avg(${CPU.promql})`), answer: 'values' },
  { title: 'an hour of topk', promql: hourOf(`topk(10, ${CPU.promql})`), answer: 'ranks' },
  {
    title: 'an hour of sum by of rate',
    promql: hourOf('sum by (instance) (rate(system_network_io_bytes_total[1m]))'),
    answer: 'rates',
  },
  {
    title: 'names of metrics',
    promql: (ms) => path('label/__name__/values', { start: `${(ms - HOUR_MS) / 1_000}`, end: `${ms / 1_000}` }),
    answer: 'names',
  },
  top10('an empty answer', 5 * MINUTE_MS, { stored: 'shop.orders', promql: 'shop_orders' }, 'nothing'),
];

export function pathOf({ name }: Store, { promql, rest }: Call, endMs: Millis): string {
  if (name !== 'vedette') return `/api/v1/${promql(endMs)}`;
  return rest?.(endMs) ?? `/prometheus/api/v1/${promql(endMs)}`;
}

interface TopAnswer {
  readonly rows?: readonly { readonly hostId: string; readonly value: number }[];
  readonly incompleteReason?: string;
}

/**
 * The values of an answer, with times that count from `endMs`. Many hosts have the same values, so a ranking is compared without names.
 * @throws Error if the answer is partial, or empty when it should not be, or the reverse.
 */
export function read({ answer }: Call, text: string, endMs: Millis): Points {
  const { rows, incompleteReason } = JSON.parse(text) as TopAnswer;
  if (incompleteReason !== undefined) throw new Error(`the answer is partial: ${incompleteReason}`);
  const { points, problem } =
    rows === undefined
      ? pointsOf([text])
      : { points: new Map(rows.map(({ hostId, value }) => [`${hostId} ${endMs / 1_000}`, value])), problem: '' };
  if (answer === 'nothing') {
    if (points.size > 0) throw new Error('the answer is not empty');
    return points;
  }
  if (problem !== '' || points.size === 0) throw new Error(problem || 'the answer is empty');
  if (answer === 'names') return points;
  const relative = (time: string) => `${Math.floor(Number(time)) - Math.floor(endMs / 1_000)}`;
  const moved = new Map([...points].map(([key, value]) => [key.replace(/\S+$/, relative), value]));
  return answer === 'ranks' ? byRank(moved) : moved;
}

/** Returns '' if the answers agree. vedette may have more names, because brokers also store samples about themselves. */
export function difference({ answer }: Call, own: Points, expected: Points): string {
  const tolerance = answer === 'rates' ? RATE_TOLERANCE : TOLERANCE;
  for (const [key, value] of expected) {
    const found = own.get(key);
    if (found === undefined) return `${key} is missing`;
    if (!(Math.abs(found - value) <= tolerance * Math.abs(value))) return `${key} is ${found}, not ${value}`;
  }
  return answer === 'names' || own.size === expected.size ? '' : `it has ${own.size} values, not ${expected.size}`;
}
