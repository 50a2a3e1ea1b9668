// The processor time that a scrape of node_exporter's series costs: in the agent, and in node_exporter. All processes run at the same time.
// An agent's figure is what it takes more than a plain agent does, with its children.
//
//   vedette bench node-metrics [--seconds=300] [--interval=15] [--json]
import { type ChildProcess, execFileSync } from 'node:child_process';
import { benchFlags } from './flags.ts';
import { listening, sleep, start } from './support/children.ts';
import { createReport } from './support/figures.ts';
import { startCpuWatch } from './support/process-usage.ts';
import { script, startAgent } from './support/real-agent.ts';

const PORT = 17_950;
const [SERVED, OF_PEER, OF_SCRAPED_PEER] = [PORT + 2, PORT + 3, PORT + 4];
const WARM_SCRAPES = 8;
const EXPORTER = process.env['VEDETTE_NODE_EXPORTER'] ?? 'prometheus-node-exporter';

const flags = benchFlags('node-metrics', { seconds: 300, interval: 15 });
const report = createReport('node-metrics', flags);
const version = /\d+\.\d+\.\d+/.exec(execFileSync(EXPORTER, ['--version'], { encoding: 'utf8' }))?.[0] ?? 'unknown';
report.row('version of node_exporter', version, version);
const { directory, interval } = flags;
const urlOf = (port: number): string => `http://127.0.0.1:${port}/metrics`;

/** Debian's build also asks systemd by default, which the agent's page does not. */
const startPeer = (port: number): ChildProcess =>
  start(
    EXPORTER,
    [`--web.listen-address=127.0.0.1:${port}`, '--no-collector.systemd'],
    `${directory}/peer-${port}.log`,
  );

/** The agents do little else, so that the cost of that does not drown that of the scrapes. */
const IDLE = ['--interval=60s', ...['containers', 'services', 'programs', 'annotate'].map((flag) => `--${flag}=off`)];
const agent = (name: string, ...more: string[]): ChildProcess =>
  startAgent(directory, PORT, name, ...IDLE, `--scrape-interval=${interval}s`, ...more);

const cluster = `--id=b1 --grpc=127.0.0.1:${PORT} --http=127.0.0.1:${PORT + 1} --peers=b1=127.0.0.1:${PORT} --shards=1 --replicas=1`;
start(script, ['broker', ...cluster.split(' '), `--data=${directory}/broker`], `${directory}/broker.log`);
await listening(PORT);
const plain = agent('plain');
const measured = [
  {
    name: 'serving: --node-metrics-listen',
    agents: 1,
    processes: [agent('serves', `--node-metrics-listen=127.0.0.1:${SERVED}`)],
  },
  { name: 'serving: node_exporter', agents: 0, processes: [startPeer(OF_PEER)] },
  { name: 'with sending: --node-metrics', agents: 1, processes: [agent('reports', '--node-metrics')] },
  {
    name: 'with sending: node_exporter and --scrape',
    agents: 1,
    processes: [startPeer(OF_SCRAPED_PEER), agent('scrapes', `--scrape=node=${urlOf(OF_SCRAPED_PEER)}`)],
  },
];
await Promise.all([SERVED, OF_PEER].map((port) => listening(port)));

/** Asks for the pages as Prometheus does. @returns the series of each. */
async function scrapeFor(scrapes: number): Promise<number[]> {
  let pages: string[] = [];
  for (let count = 0; count < scrapes; count++) {
    const pause = sleep(1000 * interval);
    pages = await Promise.all([SERVED, OF_PEER].map(async (port) => (await fetch(urlOf(port))).text()));
    await pause;
  }
  return pages.map((page) => page.match(/^node_/gm)?.length ?? 0);
}

report.progress('warming up');
await scrapeFor(WARM_SCRAPES);
const scrapes = Math.ceil(flags.seconds / interval);
const plainMs = startCpuWatch([plain]);
const watched = measured.map((one) => ({ ...one, usedMs: startCpuWatch(one.processes) }));
const [own, ofPeer] = await scrapeFor(scrapes);
const baseMs = plainMs();
report.heading('', `processor time of a scrape; ${own} series of the agent, ${ofPeer} of node_exporter`);
for (const { name, agents, usedMs } of watched) {
  const scrapeMs = (usedMs() - agents * baseMs) / scrapes;
  report.row(name, `${scrapeMs.toFixed(1)} ms`, { scrapeMs });
}
report.end();
process.exit(0);
