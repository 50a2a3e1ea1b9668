// Range queries over many series with few samples in each step. The samples are imported from a real Prometheus into one broker, which is
// then restarted. Fails if an answer differs from Prometheus's. It needs the peers of scripts/peers.mjs.
//
// Prometheus gets a sample of each series every 30 s. The broker has four shards. Each query has 481 steps, and is measured like those of
// month/month.ts. For about half a minute after an import, queries read its last samples from the log. That time is not measured.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { compressSnappy } from '../src/actors/base/stores/snappy.ts';
import { prometheus } from '../src/core/data/proto/proto.ts';
import { HOUR_MS } from '../src/core/base/text/units.ts';
import { createRandom } from '../src/streams/random.ts';
import { benchFlags } from './flags.ts';
import { ask, type Server } from './month/ask.ts';
import { mergeAll, startPeerOfMonth } from './month/fill-peer.ts';
import { once } from './month/month.ts';
import { byRank, differenceOf, type Points, pointsOf } from './month/queries.ts';
import { requirePeer } from './peers/programs.ts';
import { PROMETHEUS, startPeer } from './peers/time-series.ts';
import { program, startBrokers } from './support/brokers.ts';
import { sleep } from './support/children.ts';
import { DEFAULT_MEMORY, PEER, post } from './support/exporter-client.ts';
import { createReport, ms } from './support/figures.ts';
import { whenWritten } from './support/history-files.ts';

interface SeriesSet {
  readonly hosts: number;
  /** A host has `ROUTES` series of each. */
  readonly metrics: readonly string[];
  readonly hours: number;
  readonly queries: readonly string[];
}

const SETS: readonly SeriesSet[] = [
  {
    hosts: 12,
    metrics: ['requests_total', 'queue_length'],
    hours: 20,
    queries: ['sum by (instance) (rate(requests_total[5m]))', 'max by (route) (max_over_time(queue_length[10m]))'],
  },
  { hosts: 100, metrics: ['requests_total'], hours: 4, queries: ['topk(5, rate(requests_total[5m]))'] },
];
const ROUTES = 100;
const STEPS = 481;
const SHARDS = 4;
const SCRAPE_MS = 30_000;
/** Prometheus refuses samples that are an hour older than its newest. */
const ROUND_SAMPLES = 60;
/** A broker writes the last file of an import after a pause of 30 s. */
const FILED_AFTER_MS = 40_000;

const flags = benchFlags('many-series', { seconds: 1, port: 19_400, keep: '', queries: '' });
const report = createReport('many-series', flags);
requirePeer(report, 'Prometheus');
if (flags.peers) requirePeer(report, PEER);
const urlOf = (offset: number): string => `http://127.0.0.1:${flags.port + offset}`;
const SOURCE = urlOf(20);

/** Returns the number of samples. */
async function send({ hosts, metrics, hours }: SeriesSet, endMs: number, urls: readonly string[]): Promise<number> {
  const random = createRandom('many series');
  const fleet = Array.from({ length: hosts }, (_, host) =>
    metrics.flatMap((metric) =>
      Array.from({ length: ROUTES }, (_, route) => ({
        labels: { __name__: metric, instance: `host-${host}:8080`, job: 'shop', route: `/route/${route}` },
        size: random.integer(1, 1_000),
        total: 1e6,
      })),
    ),
  );
  for (let fromMs = endMs - hours * HOUR_MS; fromMs < endMs; fromMs += ROUND_SAMPLES * SCRAPE_MS)
    for (const [host, all] of fleet.entries()) {
      const timeseries = all.map((series) => ({
        labels: Object.entries(series.labels).map(([name, value]) => ({ name, value })),
        samples: Array.from({ length: ROUND_SAMPLES }, (_, at) => {
          const amount = random.integer(0, series.size);
          series.total += amount;
          return {
            timestamp: fromMs + at * SCRAPE_MS + 1 + 137 * host,
            value: series.labels.__name__.endsWith('_total') ? series.total : amount,
          };
        }),
      }));
      const body = new Uint8Array(compressSnappy(prometheus.WriteRequest.encode({ timeseries }).finish()));
      for (const url of urls) await post(url, { body, samples: 0 });
    }
  return (hosts * metrics.length * ROUTES * hours * HOUR_MS) / SCRAPE_MS;
}

function pathOf({ hours }: SeriesSet, query: string, endMs: number): string {
  const seconds = (hours * HOUR_MS) / 1000;
  const range = { start: `${endMs / 1000 - seconds}`, end: `${endMs / 1000}`, step: `${seconds / (STEPS - 1)}` };
  return `query_range?${new URLSearchParams({ query, ...range, nocache: '1' }).toString()}`;
}

/** Returns the end of the samples, and Prometheus's answer to each query. */
async function fill(set: SeriesSet, own: Server, peer: Server): Promise<{ endMs: number; answers: string[] }> {
  const endMs = Math.floor(Date.now() / HOUR_MS - 1) * HOUR_MS;
  const source = await startPeer(PROMETHEUS, `${flags.directory}/prometheus-${set.hosts}`, flags.port + 20);
  const victoria = flags.peers ? await peer.start() : null;
  report.progress(`sending ${set.hours} hours of ${set.hosts} hosts`);
  const samples = await send(set, endMs, victoria === null ? [SOURCE] : [SOURCE, peer.url]);
  if (victoria !== null) await mergeAll(peer.url, samples);
  await victoria?.stop();
  report.progress('importing them');
  const broker = await own.start();
  await promisify(execFile)(program, ['prometheus', 'import', SOURCE, '--brokers', `127.0.0.1:${flags.port}`], {
    env: { ...process.env, XDG_STATE_HOME: flags.directory },
  });
  const answers: string[] = [];
  for (const query of set.queries)
    answers.push(await (await fetch(`${SOURCE}/api/v1/${pathOf(set, query, endMs)}`)).text());
  await source.stop();
  await sleep(FILED_AFTER_MS);
  await whenWritten(`127.0.0.1:${flags.port + 1}`);
  await broker.stop();
  return { endMs, answers };
}

let isGood = true;
report.heading('processor time', `repeated (the first time)${flags.peers ? `: vedette, ${PEER}` : ''}`);
for (const set of SETS) {
  const root = `${flags.keep || flags.directory}/many-series-${set.hosts}${flags.peers ? '-peers' : ''}`;
  const own: Server = {
    name: 'vedette',
    url: `${urlOf(1)}/prometheus`,
    directory: `${root}/vedette`,
    start: () => startBrokers(own.directory, flags.port, SHARDS, { count: 1, memory: DEFAULT_MEMORY }),
  };
  const peer: Server = {
    name: PEER,
    url: urlOf(10),
    directory: `${root}/peer`,
    start: () => startPeerOfMonth(peer.directory, flags.port + 10),
  };
  for (const [at, title] of set.queries.entries()) {
    if (!new RegExp(flags.queries).test(title)) continue;
    const { endMs, answers } = await once(root, () => fill(set, own, peer));
    const query = { paths: [pathOf(set, title, endMs)] };
    report.progress(title);
    const ours = await ask(own, query);
    const theirs = flags.peers ? await ask(peer, query) : null;
    const comparable = (points: Points) => (title.startsWith('topk') ? byRank(points) : points);
    const expected = comparable(pointsOf([answers[at] ?? '']).points);
    const problem = ours.problem || theirs?.problem || differenceOf(comparable(ours.points), expected, query, true);
    const times = [ours, ...(theirs === null ? [] : [theirs])].map(({ againMs, firstMs }) => ({ againMs, firstMs }));
    const texts = times.map(({ againMs, firstMs }) => `${ms(againMs)} (${ms(firstMs)})`);
    if (theirs !== null) texts.push(`${(ours.againMs / theirs.againMs).toFixed(2)} ×`);
    report.row(title, `${texts.join(', ')}  ${problem}`, { times, problem });
    isGood &&= problem === '';
  }
}
report.end();
process.exit(isGood ? 0 : 1);
