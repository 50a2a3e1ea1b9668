// What requests with deltas of OTLP cost one broker, at two sizes. Each case first sends deltas that are a second apart, and then the
// requests that are measured: the same again, or as many earlier ones. The log has 18 bytes for each sample that the broker applies.
import { benchFlags } from './flags.ts';
import { startBrokers } from './support/brokers.ts';
import { createReport, ms } from './support/figures.ts';
import { startCpuWatch } from './support/process-usage.ts';
import { readMetrics } from './support/store.ts';

const flags = benchFlags('deltas', { seconds: 1, port: 19_400 });
const SAMPLE_BYTES = 18;
const url = `http://127.0.0.1:${flags.port + 1}`;
const firstMs = Date.now() - 8 * 3_600_000;

type Metric = (seconds: readonly number[]) => object;

const timesOf = (second: number) => ({
  startTimeUnixNano: `${firstMs + second * 1_000}000000`,
  timeUnixNano: `${firstMs + (second + 1) * 1_000}000000`,
});
const sum: Metric = (seconds) => ({
  sum: { aggregationTemporality: 1, isMonotonic: true, dataPoints: seconds.map((n) => ({ ...timesOf(n), asInt: 1 })) },
});
/** Every hundredth delta uses all 160 buckets, and the others one. */
const histogram: Metric = (seconds) => ({
  exponentialHistogram: {
    aggregationTemporality: 1,
    dataPoints: seconds.map((n) => {
      const bucketCounts = new Array<number>(n % 100 === 0 ? 160 : 1).fill(1);
      return { ...timesOf(n), count: bucketCounts.length, sum: 1, scale: 3, positive: { bucketCounts } };
    }),
  },
});

const range = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, n) => from + n);
const inTens = (size: number): number[][] => range(0, size / 10).map((n) => range(10 * n, 10 * n + 10));
const CASES: Readonly<Record<string, (size: number) => number[][]>> = {
  'repeated request': (size) => [range(size, 2 * size)],
  'backlog in one request': (size) => [range(0, size)],
  'backlog in requests of 10': inTens,
};

async function send(service: string, metric: object): Promise<void> {
  const resource = { attributes: [{ key: 'service.name', value: { stringValue: service } }] };
  const body = { resourceMetrics: [{ resource, scopeMetrics: [{ metrics: [{ name: 'orders', ...metric }] }] }] };
  const headers = { 'content-type': 'application/json' };
  const answer = await fetch(`${url}/otlp/v1/metrics`, { method: 'POST', headers, body: JSON.stringify(body) });
  const text = await answer.text();
  if (text.trim() !== '{}') throw new Error(`the broker answered ${answer.status}: ${text}`);
}

const applied = async (): Promise<number> => (await readMetrics(`${url}/metrics`))('vedette_samples_applied_total');

const report = createReport('deltas', flags);
const broker = await startBrokers(`${flags.directory}/vedette`, flags.port, 1, { count: 1 });
for (const [kind, metricOf, sizes] of [
  ['sum', sum, [500, 5_000]],
  ['histogram', histogram, [100, 1_000]],
] as const)
  for (const [name, requestsOf] of Object.entries(CASES))
    for (const size of sizes) {
      const what = `${kind}, ${name}, ${size}`;
      await send(what, metricOf(range(size, 2 * size)));
      const before = await applied();
      const cpuMs = startCpuWatch(broker.processes);
      for (const seconds of requestsOf(size)) await send(what, metricOf(seconds));
      const spentMs = cpuMs();
      const bytes = SAMPLE_BYTES * ((await applied()) - before);
      report.row(what, `${ms(spentMs)}, ${Math.round(bytes / 1_000)} kB`, { spentMs, bytes });
    }
await broker.stop();
report.end();
