// Aggregates over 300 s of 1,000 hosts × 60 metrics. Measures the query engine of one broker, the latency for a client of three brokers, and how
// much queries delay the acknowledgement of new samples.
//
// The broker that is asked has replicas of all shards, so it answers alone. The run fails if VictoriaMetrics names other hosts.
// The p99 of acknowledgements comes from about 80 batches, so it is nearly the worst of them.
//
//   vedette bench query [--seconds=5] [--hosts=1000] [--metrics=60] [--shards=16] [--data=DIR] [--json] [--peers]
//
//   --peers   also runs the queries on VictoriaMetrics, with the same samples (Debian's victoria-metrics)
import { benchFlags } from './flags.ts';
import { startPeer, timeSeriesPeers, versionOf } from './peers/time-series.ts';
import { startBrokers } from './support/brokers.ts';
import { sleep } from './support/children.ts';
import { createReport, ms, type Spread, spreadOf } from './support/figures.ts';
import { createFleet } from './support/fleet.ts';
import { startLoad } from './support/ingest-load.ts';
import { ask, fillStore, type Queries, queryAtRate, timeQueries, uncachedRange } from './support/query-client.ts';
import { benchEngine, RANGE_SECONDS } from './support/query-engine.ts';
import { prometheusQueries, vedetteQueries } from './support/store-queries.ts';
import { type Store, whenStored } from './support/store.ts';

const PORT = 17_900;
const QUERIES_PER_SECOND = 10;

const flags = benchFlags('query', { seconds: 5, hosts: 1_000, metrics: 60, shards: 16 });
const report = createReport('query', flags);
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

/** Measures acknowledgements for hosts that report once a second, without and with queries at the same time. */
async function benchAcks(store: Store, { top10 }: Queries): Promise<void> {
  const fleet = createFleet(flags.hosts, flags.metrics);
  const load = startLoad(fleet, store.openLanes(fleet), 'once a second');
  const runFor = (what: string) => {
    report.progress(`acknowledgements, ${what}`);
    load.takeLatencies();
    return Promise.race([sleep(2_000 * flags.seconds), load.failed]);
  };
  await Promise.race([sleep(5_000), load.failed]);
  await runFor('no queries');
  const without = spreadOf(load.takeLatencies());
  const query = (at: number) => ask(top10(metricOf(at), uncachedRange(range, at)));
  await queryAtRate(QUERIES_PER_SECOND, query, runFor('with queries'));
  const withQueries = spreadOf(load.takeLatencies());
  report.row('acknowledgements', columns(without), without);
  report.row(`the same with ${QUERIES_PER_SECOND} top 10 queries a second`, columns(withQueries), withQueries);
  await load.stop();
}

await benchEngine({ flags, report });

report.heading('over HTTP, one after another', '   median       p99');
const brokers = await startBrokers(`${flags.directory}/brokers`, PORT, flags.shards);
const storeQueries = vedetteQueries(`127.0.0.1:${PORT + 1}`);
const answers = await benchClient('vedette', brokers, storeQueries);
await benchAcks(brokers, storeQueries);
await brokers.stop();

let isGood = true;
for (const peer of flags.peers ? timeSeriesPeers.filter(({ name }) => name === 'VictoriaMetrics') : []) {
  const version = versionOf(peer);
  if (version === null) {
    report.row(peer.name, `not installed: apt-get install ${peer.package}`, null);
    continue;
  }
  const store = await startPeer(peer, `${flags.directory}/peer`, PORT);
  const name = `${peer.name} ${version}`;
  const theirs = await benchClient(name, store, prometheusQueries(`127.0.0.1:${PORT}`));
  await store.stop();
  isGood = JSON.stringify(theirs) === JSON.stringify(answers);
  if (!isGood) report.row(`${name} returns other hosts`, '', { theirs, answers });
}
report.end();
process.exit(isGood ? 0 : 1);
