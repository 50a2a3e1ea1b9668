// The samples of further senders in the fixtures since release 0.7.0: native histograms, deltas and cumulative values of OTLP, and an exporter
// on the loopback. They are in files, in a snapshot and in the log. Their values are multiples of 1/4, so sums are exact.
import { strict as assert } from 'node:assert';
import { histogramOf, sentAt } from '../../support/native-histograms.ts';
import { json } from '../program.ts';
import { type Points, pointsOf, remoteWrite, STEP_MS } from './series.ts';
import { type Broker, HOUR, MINUTE, NOW } from './stage.ts';

/** The times at which the senders report. The first two are in files, the third is in a snapshot, and the last is only in the log. */
const REPORTS = [NOW - 190 * MINUTE, NOW - 70 * MINUTE, NOW - 15 * MINUTE, NOW - 7 * MINUTE];
const BEGAN_MS = NOW - 4 * HOUR;
const TICKS = [0, 1, 2];

const DELTA = { aggregationTemporality: 1 };
const CUMULATIVE = { aggregationTemporality: 2 };
const SHOP = { 'service.name': 'shop', 'service.instance.id': 'shop-1', 'service.version': '1.0' };

const span = (startMs: number, timeMs: number) => ({
  startTimeUnixNano: `${startMs}000000`,
  timeUnixNano: `${timeMs}000000`,
});

const orders = (temporality: object, times: object, asDouble: number) => ({
  name: 'sent.orders',
  sum: { ...temporality, isMonotonic: true, dataPoints: [{ ...times, asDouble }] },
});

function histograms(temporality: object, times: object, factor: number): object[] {
  const totals = { ...times, count: 4 * factor, sum: 7.25 * factor };
  const explicit = { ...totals, bucketCounts: [factor, 3 * factor], explicitBounds: [0.5] };
  const positive = { offset: -1, bucketCounts: [factor, 0, 2 * factor] };
  const exponential = { ...totals, scale: 0, zeroCount: factor, positive };
  return [
    { name: 'sent.size', histogram: { ...temporality, dataPoints: [explicit] } },
    { name: 'sent.latency', exponentialHistogram: { ...temporality, dataPoints: [exponential] } },
  ];
}

async function sendOtlp({ origin }: Broker, resource: Record<string, string>, ...metrics: object[]): Promise<void> {
  const attributes = Object.entries(resource).map(([key, stringValue]) => ({ key, value: { stringValue } }));
  const body = { resourceMetrics: [{ resource: { attributes }, scopeMetrics: [{ metrics }] }] };
  assert.deepEqual(await json(`${origin}/otlp/v1/metrics`, 'POST', body), {});
}

/** Sends the deltas of the sender that has an id. */
function sendShop(broker: Broker, timeMs: number): Promise<void> {
  const times = span(timeMs - STEP_MS, timeMs);
  return sendOtlp(broker, SHOP, orders(DELTA, times, 2.5), ...histograms(DELTA, times, 1));
}

async function sendAllOtlp(broker: Broker, timeMs: number, count: number): Promise<void> {
  await sendShop(broker, timeMs);
  // Two processes without an id send one series.
  for (const one of [1, 2])
    await sendOtlp(broker, { 'service.name': 'worker' }, orders(DELTA, span(timeMs - STEP_MS, timeMs + one), one));
  const times = span(BEGAN_MS, timeMs);
  const queue = { name: 'sent.queue', gauge: { dataPoints: [{ ...times, asDouble: count / 4 }] } };
  const api = { 'service.name': 'api', 'host.name': 'otlp-host' };
  await sendOtlp(broker, api, queue, orders(CUMULATIVE, times, 10 * count), ...histograms(CUMULATIVE, times, count));
}

function sendRemoteWrite({ origin }: Broker, timestamp: number, count: number): Promise<void> {
  const ofExporter = (name: string, value: number, labels = {}) => ({
    labels: { __name__: name, instance: 'localhost:9100', job: 'node', ...labels },
    samples: [{ timestamp, value }],
  });
  // Each histogram has a bucket that the one before lacks.
  const observed = [-3, 0, ...Array.from({ length: count }, (_, at) => 2 ** at / 4)];
  return remoteWrite(origin, [
    {
      labels: { __name__: 'sent_took', instance: 'app-1:9100', job: 'app' },
      samples: [],
      histograms: [sentAt(timestamp, histogramOf(observed))],
    },
    ofExporter('up', 1),
    ofExporter('node_uname_info', 1, { nodename: 'old-server' }),
    ofExporter('node_boot_time_seconds', BEGAN_MS / 1000),
    ofExporter('node_load1', count / 4),
  ]);
}

/** Does nothing at a time that is not in `REPORTS`. */
export async function writeSenders(broker: Broker, startMs: number): Promise<void> {
  const report = REPORTS.indexOf(startMs);
  if (report < 0) return;
  for (const tick of TICKS) {
    const count = 1 + report * TICKS.length + tick;
    await sendAllOtlp(broker, startMs + tick * STEP_MS, count);
    await sendRemoteWrite(broker, startMs + tick * STEP_MS, count);
  }
  // This sender reports once, and ends.
  const script = { 'service.name': 'script', 'service.instance.id': 'run-1' };
  if (report === 0) await sendOtlp(broker, script, orders(CUMULATIVE, span(startMs - 3, startMs), 25));
}

/** Returns all their samples, and some figures of the histograms, by the query. */
export async function sendersOf({ origin }: Broker): Promise<Record<string, Points>> {
  const steps = `start=${(NOW - 200 * MINUTE) / 1000}&end=${NOW / 1000}&step=300`;
  const paths = [
    ...['{__name__=~"sent_.*"}', '{instance="localhost:9100"}'].map(
      (all) => `query?query=${all}[1d]&time=${NOW / 1000}`,
    ),
    ...['histogram_count(sent_took)', 'histogram_sum(sum(sent_latency))', 'sum(sent_orders_total)'].map(
      (query) => `query_range?query=${query}&${steps}`,
    ),
  ];
  const answers: Record<string, Points> = {};
  for (const path of paths) answers[path] = await pointsOf(origin, path, NOW);
  return answers;
}

/** A delta that is sent again adds nothing, and a new one adds to the stored total. */
export async function assertTotalsGoOn(broker: Broker): Promise<void> {
  async function totals(): Promise<number[]> {
    const values: number[] = [];
    for (const query of ['sent_orders_total{job="shop"}', 'histogram_count(sent_latency{job="shop"})']) {
      const path = `query?query=sum(last_over_time((${query})[20m:1s]))&time=${(NOW + MINUTE) / 1000}`;
      const { data } = await json<{ data: { result: { value: [number, string] }[] } }>(
        `${broker.origin}/prometheus/api/v1/${path}`,
      );
      values.push(Number(data.result[0]?.value[1]));
    }
    return values;
  }
  const [sum = 0, count = 0] = await totals();
  assert.ok(sum > 0 && count > 0);
  await sendShop(broker, Math.max(...REPORTS) + Math.max(...TICKS) * STEP_MS);
  await sendShop(broker, NOW + STEP_MS);
  assert.deepEqual(await totals(), [sum + 2.5, count + 4]);
}
