// The memory of one broker for the series of one large target, as kube-state-metrics has them: 20 metrics of each pod, with six labels. No
// two series share a definition, which is the worst case. With --peers, VictoriaMetrics gets the same.
//
// The broker gets five scrapes at full speed. Its resident memory is read five seconds later, and its peak after three queries.
import { createHash } from 'node:crypto';
import { compressSnappy } from '../src/actors/base/stores/snappy.ts';
import { prometheus } from '../src/core/data/proto/proto.ts';
import { benchFlags } from './flags.ts';
import { reportPeer } from './peers/programs.ts';
import { startBrokers } from './support/brokers.ts';
import { sleep } from './support/children.ts';
import { DEFAULT_MEMORY, PEER, post, startVictoria, timeQuery } from './support/exporter-client.ts';
import type { Request } from './support/exporter-fleet.ts';
import { createReport, ms } from './support/figures.ts';
import { usageOf } from './support/process-usage.ts';
import { readMetrics, type Store, whenStored } from './support/store.ts';

const flags = benchFlags('series', { seconds: 5, series: 200_000, port: 19_400 });
const SCRAPES = 5;
const METRICS = 20;
const REQUEST_SAMPLES = 2_000;
const SCRAPE_MS = 15_000;
const pods = Array.from({ length: Math.ceil(flags.series / METRICS) }, (_, pod) => labelsOfPod(pod));
const series = pods.length * METRICS;
const endMs = Date.now();
const QUERIES = {
  'one pod': `{pod="${pods[0]?.pod}"}`,
  'one metric, by namespace': 'sum by (namespace) (kube_pod_metric_11)',
  'a regular expression over all series': 'count({node=~"node-1.0"})',
};

const report = createReport('series', flags);
report.row('series', series.toLocaleString('en'), series);
const broker = await startBrokers(`${flags.directory}/vedette`, flags.port, 16, { count: 1, memory: DEFAULT_MEMORY });
await measure('vedette', broker, `http://127.0.0.1:${flags.port + 1}/prometheus`, async () => {
  const metrics = await readMetrics(`http://127.0.0.1:${flags.port + 1}/metrics`);
  megabytes('vedette: vedette_series_bytes', metrics('vedette_series_bytes'));
});
const victoria =
  flags.peers && reportPeer(report, PEER) ? await startVictoria(`${flags.directory}/peer`, flags.port + 20) : null;
const peerUrl = `http://127.0.0.1:${flags.port + 20}`;
if (victoria !== null) await measure(PEER, victoria, peerUrl, () => fetch(`${peerUrl}/internal/force_flush`));
report.end();

function labelsOfPod(pod: number) {
  const hex = createHash('sha256').update(`${pod}`).digest('hex');
  return {
    container: `service-${pod % 400}`,
    instance: 'kube:8080',
    job: 'kube-state-metrics',
    namespace: `team-${pod % 40}`,
    node: `node-${pod % 300}`,
    pod: `service-${pod % 400}-${hex.slice(0, 15)}`,
    uid: hex.slice(16, 52),
  };
}

/** A page lists all pods for one metric, and then for the next. */
function* requestsOf(scrape: number): Iterable<Request> {
  const timestamp = endMs - (SCRAPES - 1 - scrape) * SCRAPE_MS;
  for (let metric = 0; metric < METRICS; metric++)
    for (let from = 0; from < pods.length; from += REQUEST_SAMPLES) {
      const timeseries = pods.slice(from, from + REQUEST_SAMPLES).map((labels, at) => ({
        labels: Object.entries({ __name__: `kube_pod_metric_${10 + metric}`, ...labels }).map(([name, value]) => ({
          name,
          value,
        })),
        samples: [{ value: (metric % 2) * scrape * ((from + at) % 97), timestamp }],
      }));
      yield {
        body: compressSnappy(Buffer.from(prometheus.WriteRequest.encode({ timeseries }).finish())),
        samples: timeseries.length,
      };
    }
}

function megabytes(title: string, bytes: number): void {
  report.row(title, `${Math.round(bytes / 2 ** 20)} MB`, bytes);
}

async function measure(name: string, store: Store, url: string, beforeQueries: () => Promise<unknown>): Promise<void> {
  const usage = () => usageOf(store.processes);
  const empty = usage();
  megabytes(`${name}: memory when empty`, empty.serverBytes);
  for (let scrape = 0; scrape < SCRAPES; scrape++) {
    for (const request of requestsOf(scrape)) await post(url, request);
    if (scrape > 0) continue;
    const seconds = usage().cpuSeconds - empty.cpuSeconds;
    report.row(`${name}: CPU of the first scrape`, `${seconds.toFixed(2)} s`, seconds);
  }
  await whenStored(store, series * SCRAPES);
  await sleep(flags.seconds * 1000);
  megabytes(`${name}: memory`, usage().serverBytes);
  await beforeQueries();
  for (const [title, query] of Object.entries(QUERIES)) {
    const asked = new URLSearchParams({ query, time: `${(endMs + 1) / 1000}`, nocache: '1' });
    const { tookMs, problem } = await timeQuery(`${url}/api/v1/query?${asked}`);
    report.row(`${name}: ${title}`, `${ms(tookMs)} ${problem}`.trim(), { ms: tookMs, problem });
  }
  megabytes(`${name}: its peak, with queries`, usage().serverPeakBytes);
  await store.stop();
}
