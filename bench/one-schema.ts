// Aggregates over 300 s of 1,000 hosts that all have the same 60 metrics. Measures the query engine of one broker, and the latency for a
// client of three brokers. This is the best case: `bench query` has the rows of real agents.
//
// The broker that is asked has replicas of all shards, so it answers alone. The run fails if VictoriaMetrics names other hosts.
//
//   vedette bench one-schema [--seconds=5] [--hosts=1000] [--metrics=60] [--shards=16] [--data=DIR] [--json] [--peers]
//
//   --peers   also runs the queries on VictoriaMetrics, with the same samples
import { benchFlags } from './flags.ts';
import { reportPeer } from './peers/programs.ts';
import { startPeer, VICTORIA_METRICS } from './peers/time-series.ts';
import { startBrokers } from './support/brokers.ts';
import { sleep } from './support/children.ts';
import { createReport, ms, type Spread } from './support/figures.ts';
import { createFleet } from './support/fleet.ts';
import { ask, fillStore, type Queries, timeQueries, uncachedRange } from './support/query-client.ts';
import { benchEngine, RANGE_SECONDS } from './support/query-engine.ts';
import { prometheusQueries, vedetteQueries } from './support/store-queries.ts';
import { type Store, whenStored } from './support/store.ts';

const PORT = 17_900;

const flags = benchFlags('one-schema', { seconds: 5, hosts: 1_000, metrics: 60, shards: 16 });
const report = createReport('one-schema', flags);
// The newest sample is a minute old, because some stores return new samples only after a delay.
const endMs = Math.floor(Date.now() / 10_000) * 10_000 - 60_000 - 1_000;
const range = { startMs: endMs - (RANGE_SECONDS - 1) * 1_000, endMs };

const metricOf = (at: number): string => `bench_gauge_${at % flags.metrics}`;
const columns = ({ median, p99 }: Spread): string => [median, p99].map((value) => ms(value).padStart(9)).join(' ');

/** Fills the store and measures its queries. Returns the top 10 hosts for five metrics, so that stores can be compared. */
async function benchClient(name: string, store: Store, storeQueries: Queries): Promise<string[][]> {
  const fleet = createFleet(flags.hosts, flags.metrics);
  report.progress(`${name}: sending ${RANGE_SECONDS} s of samples`);
  await whenStored(store, await fillStore(store, fleet, range));
  // VictoriaMetrics counts samples a moment before queries find them.
  await sleep(5_000);
  const { top10, everyTenSeconds, hostsIn } = storeQueries;
  for (const [what, url] of [
    ['top 10 by average', top10],
    ['average of all, every 10 s', everyTenSeconds],
  ] as const) {
    report.progress(`${name}: ${what}`);
    const latency = await timeQueries(flags.seconds, (at) => ask(url(metricOf(at), uncachedRange(range, at))));
    report.row(`${name}: ${what}`, columns(latency), latency);
  }
  return Promise.all(fleet.metrics.slice(0, 5).map(async (metric) => hostsIn(await ask(top10(metric, range)))));
}

await benchEngine({ flags, report });

report.heading('over HTTP, one after another', '   median       p99');
const brokers = await startBrokers(`${flags.directory}/brokers`, PORT, flags.shards);
const answers = await benchClient('vedette', brokers, vedetteQueries(`127.0.0.1:${PORT + 1}`));
await brokers.stop();

let isGood = true;
if (flags.peers && reportPeer(report, VICTORIA_METRICS.name)) {
  const { name } = VICTORIA_METRICS;
  const store = await startPeer(VICTORIA_METRICS, `${flags.directory}/peer`, PORT);
  const theirs = await benchClient(name, store, prometheusQueries(`127.0.0.1:${PORT}`));
  await store.stop();
  isGood = JSON.stringify(theirs) === JSON.stringify(answers);
  if (!isGood) report.row(`${name} returns other hosts`, '', { theirs, answers });
}
report.end();
process.exit(isGood ? 0 : 1);
