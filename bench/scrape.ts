// One agent scrapes many targets from a prometheus.yml, and sends the samples to a broker. With --peers, Prometheus scrapes the same targets from
// the same file at the same time. This process serves the pages, with gzip, as exporters do. With --changing, so many series of each page
// are replaced at each scrape.
//
// The pages are synthetic, and shaped like node_exporter's. The series are created in the first 40 s. Then the processor time of each
// process is measured for a minute.
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { gzipSync } from 'node:zlib';
import { createRandom } from '../src/streams/random.ts';
import { benchFlags } from './flags.ts';
import { programOf, reportPeer } from './peers/programs.ts';
import { startBrokers } from './support/brokers.ts';
import { sleep, start, stop } from './support/children.ts';
import { createReport, now } from './support/figures.ts';
import { usageOf } from './support/process-usage.ts';
import { startAgent } from './support/real-agent.ts';

const flags = benchFlags('scrape', { seconds: 60, hosts: 300, changing: 0 });
const PORT = 19_700;
const INTERVAL_MS = 15_000;
const [FAMILIES, SERIES_PER_FAMILY] = [200, 5];
/** Prometheus finds its targets after five seconds. The first scrape of a target creates its series, which costs more than the later ones. */
const WARM_MS = 10_000 + 2 * INTERVAL_MS;
const PAGES = 16;

/** A page like that of node_exporter: small families with help texts, and counters with decimals beside whole gauges. */
function pageOf(round: number): Buffer {
  const random = createRandom('scrape');
  const families = Array.from({ length: FAMILIES }, (_, family) => {
    const isCounter = family % 2 === 0;
    const name = `node_subsystem${family % 20}_measure${family}_${isCounter ? 'seconds_total' : 'bytes'}`;
    const lines = Array.from({ length: SERIES_PER_FAMILY }, (_, n) => {
      const [base, change] = [random.integer(0, 1e7), random.integer(0, 1) * random.integer(0, 1_000)];
      const value = isCounter ? (base + round * change) / 100 : (4_096 * (base + (round % 3) * change)).toExponential();
      const isChanging = n * FAMILIES + ((family * 37) % FAMILIES) < flags.changing;
      return `${name}{device="nvme${n}n${isChanging ? round + 2 : 1}",mode="mode${family % 7}"} ${value}\n`;
    });
    return `# HELP ${name} A measure of one part of the machine.\n# TYPE ${name} ${isCounter ? 'counter' : 'gauge'}\n${lines.join('')}`;
  });
  return gzipSync(families.join(''));
}

const pages = Array.from({ length: PAGES }, (_, round) => pageOf(round));
const targets = await Promise.all(
  Array.from({ length: flags.hosts }, async () => {
    const server = createServer({ keepAliveTimeout: 300_000 }, (_, response) => {
      response.writeHead(200, { 'content-type': 'text/plain; version=0.0.4', 'content-encoding': 'gzip' });
      response.end(pages[Math.floor(now() / INTERVAL_MS) % PAGES]);
    });
    await once(server.listen(0, '127.0.0.1').unref(), 'listening');
    return `127.0.0.1:${(server.address() as AddressInfo).port}`;
  }),
);
const file = `${flags.directory}/prometheus.yml`;
const job = { job_name: 'node', scrape_interval: `${INTERVAL_MS}ms`, static_configs: [{ targets }] };
writeFileSync(file, JSON.stringify({ scrape_configs: [job] }));

const report = createReport('scrape', flags);
const brokers = await startBrokers(`${flags.directory}/vedette`, PORT, 16, { count: 1 });
const agent = startAgent(flags.directory, PORT, 'scraper', '--scrape-config', file);
const measured = new Map<string, { readonly child: ChildProcess; readonly api?: string }>([
  ['agent', { child: agent, api: `127.0.0.1:${PORT + 1}/prometheus` }],
  ...brokers.processes.map((child) => ['its broker', { child }] as const),
]);
if (flags.peers && reportPeer(report, 'Prometheus')) {
  const api = `127.0.0.1:${PORT + 20}`;
  const args = [`--config.file=${file}`, `--storage.tsdb.path=${flags.directory}/peer`, `--web.listen-address=${api}`];
  measured.set('Prometheus', { child: start(programOf('Prometheus'), args, `${flags.directory}/peer.log`), api });
}

/** The samples that were scraped in the measured time, and are stored. */
async function storedAt(api: string, endMs: number): Promise<number> {
  const query = `sum(sum_over_time(scrape_samples_scraped[${flags.seconds}s]))`;
  const response = await fetch(
    `http://${api}/api/v1/query?${new URLSearchParams({ query, time: String(endMs / 1000) }).toString()}`,
  );
  const { data } = (await response.json()) as { data: { result: { value: [number, string] }[] } };
  return Number(data.result[0]?.value[1] ?? 0);
}

const usages = () => new Map([...measured].map(([name, { child }]) => [name, usageOf([child])]));
await sleep(WARM_MS);
const before = usages();
await sleep(1_000 * flags.seconds);
const [after, endMs] = [usages(), Date.now()];
await sleep(2_000);

const expected = (flags.hosts * FAMILIES * SERIES_PER_FAMILY * 1_000 * flags.seconds) / INTERVAL_MS;
report.heading('', 'of a core   CPU at the start   peak memory   samples stored');
const totals = { ours: { cores: 0, peakBytes: 0 }, peer: { cores: 0, peakBytes: 0 } };
for (const [name, { api }] of measured) {
  const [warmSeconds, { cpuSeconds = 0, serverPeakBytes: peakBytes = 0 } = {}] = [
    before.get(name)?.cpuSeconds ?? 0,
    after.get(name),
  ];
  const cores = (cpuSeconds - warmSeconds) / flags.seconds;
  const stored = api === undefined ? null : (await storedAt(api, endMs)) / expected;
  const columns = [
    `${(100 * cores).toFixed(1)} %`.padStart(9),
    `${warmSeconds.toFixed(1)} s`.padStart(16),
    `${Math.round(peakBytes / 1e6)} MB`.padStart(11),
    stored === null ? '' : `${(100 * stored).toFixed(1)} %`.padStart(14),
  ];
  report.row(name, columns.join('   '), { cores, warmSeconds, peakBytes, stored });
  const total = name === 'Prometheus' ? totals.peer : totals.ours;
  total.cores += cores;
  total.peakBytes += peakBytes;
}
if (measured.has('Prometheus')) {
  const cpu = totals.ours.cores / totals.peer.cores;
  const memory = totals.ours.peakBytes / totals.peer.peakBytes;
  const text = `${cpu.toFixed(2)} × the CPU, ${memory.toFixed(2)} × the memory`;
  report.row('agent and broker, compared with Prometheus', text, { cpu, memory });
}
report.end();
await stop(agent);
process.exit(0);
