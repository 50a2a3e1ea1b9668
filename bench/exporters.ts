// Sends the past of a fleet of node_exporters by remote write, at full speed, and then asks the queries of a dashboard. With --peers,
// VictoriaMetrics gets the same. It needs Debian's prometheus-node-exporter.
//
// The series are those of this machine's node_exporter, as a server with 32 cores would have them. They go to one of three brokers as
// Prometheus would send them: in four queues, with 2,000 samples in a request.
//
// Brokers write a file when an hour ends. So their clocks begin some hours behind, and advance by one after each hour of samples, and after
// the last sample. The processor time then includes the files of all samples, in their usual size.
//
// The second part is a whole day (support/exporter-day.ts), and the third a month (month/month.ts).
import { spawnSync } from 'node:child_process';
import { DERIVED_FROM } from '../src/core/data/host-figures/derived.ts';
import { HOUR_MS } from '../src/core/base/text/units.ts';
import { limits } from '../src/core/base/limits.ts';
import { benchFlags } from './flags.ts';
import { measureMonth } from './month/month.ts';
import { program, startBrokers } from './support/brokers.ts';
import { sleep } from './support/children.ts';
import { reportPeer } from './peers/programs.ts';
import { dashboardQueries, DEFAULT_MEMORY, PEER, post, startVictoria } from './support/exporter-client.ts';
import { timeQuery, whenQuiet } from './support/exporter-client.ts';
import { measureDay } from './support/exporter-day.ts';
import { createQueues, scrapeTemplates } from './support/exporter-fleet.ts';
import { createReport, ms, now, perSecond } from './support/figures.ts';
import { QUICK_HISTORY, whenWritten } from './support/history-files.ts';
import { usageOf } from './support/process-usage.ts';
import { readMetrics, type Store, whenStored } from './support/store.ts';

const flags = benchFlags(
  'exporters',
  {
    seconds: 5,
    hosts: 30,
    minutes: 120,
    hours: 24,
    days: 30,
    record: 300,
    queries: '',
    churn: 0,
    shards: 16,
    port: 19_400,
    keep: '',
  },
  ['minutes', 'hours', 'days'],
);
const PORT = flags.port;
const SCRAPE_MS = 15_000;
/** Within this time, a broker with quick-history.ts notices that the hour has ended. */
const NOTICE_MS = 3_000;
const endMs = Math.floor(Date.now() / 60_000) * 60_000 - HOUR_MS;
const startMs = endMs - flags.minutes * 60_000;

const QUERIES = dashboardQueries({ startMs, endMs, stepMs: SCRAPE_MS * Math.ceil(flags.minutes / 120) }, '1m');
/** The last 32 samples of a series never leave memory. So the instant queries from files ask for a time before them. */
const earlier = (path: string) => path.replace(`time=${endMs / 1000}`, `time=${(endMs - 32 * SCRAPE_MS) / 1000}`);

if (spawnSync('prometheus-node-exporter', ['--version']).status !== 0) {
  process.stderr.write('bench exporters needs prometheus-node-exporter; Debian has a package of that name\n');
  process.exit(1);
}
const report = createReport('exporters', flags);
if (flags.peers) reportPeer(report, PEER);
const fleet = {
  templates: await scrapeTemplates(flags.directory, PORT + 30),
  hosts: flags.hosts,
  churn: flags.churn / 100,
  scrapeMs: SCRAPE_MS,
};
report.row('series', (fleet.templates.length * fleet.hosts).toLocaleString('en'), fleet.templates.length * fleet.hosts);

if (flags.minutes > 0) await measurePast();
if (flags.hours > 0) await measureDay({ ...flags, templates: fleet.templates, port: PORT }, report);
if (flags.days > 0) await measureMonth(flags, report);
report.end();

async function measurePast(): Promise<void> {
  const brokers = await startBrokers(`${flags.directory}/vedette`, PORT, flags.shards, {
    memory: DEFAULT_MEMORY,
    env: { ...QUICK_HISTORY, BENCH_HOURS_BACK: String(Math.ceil(flags.minutes / 60)) },
  });
  const sent = await measure('vedette', brokers, `http://127.0.0.1:${PORT + 1}/prometheus`, {
    endHour: () => brokers.processes.forEach((broker) => broker.kill('SIGUSR2')),
    async flush() {
      await sleep(NOTICE_MS);
      await Promise.all(brokers.processes.map((_, n) => whenWritten(`127.0.0.1:${PORT + 2 * n + 1}`)));
    },
    evict: () => evict(brokers),
  });
  for (let n = 1; n <= brokers.copies; n++) checkFiles(`${flags.directory}/vedette/b${n}`, sent);
  if (!flags.peers) return;
  const victoria = await startVictoria(`${flags.directory}/peer`, PORT + 20);
  if (victoria === null) return;
  const url = `http://127.0.0.1:${PORT + 20}`;
  await measure(PEER, victoria, url, { endHour() {}, flush: () => fetch(`${url}/internal/force_flush`) });
}

interface FileWriting {
  endHour(): void;
  /** Resolves when all samples are in files. */
  flush(): Promise<unknown>;
  /** Resolves when the samples have left memory. */
  evict?(): Promise<void>;
}

/** True if this broker reads files for the newest samples that can leave memory. */
async function readsFiles(broker: number): Promise<boolean> {
  const http = `http://127.0.0.1:${PORT + 2 * broker + 1}`;
  const count = async () => (await readMetrics(`${http}/metrics`))('vedette_promql_file_samples_total');
  const before = await count();
  const query = earlier(`query?query=count_over_time(node_load1[1m])&time=${endMs / 1000}&nocache=1`);
  await (await fetch(`${http}/prometheus/api/v1/${query}`)).arrayBuffer();
  return (await count()) > before;
}

/** The samples may have left already by their age, so the memory need not shrink. */
async function evict(brokers: Store): Promise<void> {
  const set = spawnSync(program, [
    'cluster',
    'config',
    'set',
    'memory.windowBytes=1',
    '--brokers',
    `127.0.0.1:${PORT}`,
  ]);
  if (set.status !== 0) throw new Error(`the memory of the brokers cannot be set: ${String(set.stderr)}`);
  const until = now() + 2 * limits.series.sweepEveryMs;
  for (const broker of brokers.processes.keys())
    while (!(await readsFiles(broker))) {
      if (now() > until) throw new Error('no samples have left memory: use more --hosts or --minutes');
      await sleep(500);
    }
}

/** Brokers derive further samples from those that were sent. These do not count. */
function checkFiles(data: string, samples: number): void {
  const sql = `select count(*)::double as found from samples where host like 'host-%' and labels not like '%${DERIVED_FROM}%'`;
  const { stdout, stderr } = spawnSync(program, ['sql', '--json', '--data', data, sql], { encoding: 'utf8' });
  if (stdout.trim() !== JSON.stringify({ found: samples }))
    throw new Error(`the files in ${data} should have ${samples} samples: ${stdout}${stderr}`);
}

/** Returns the number of samples. */
async function measure(name: string, store: Store, url: string, files: FileWriting): Promise<number> {
  const peak = { serverBytes: 0, childBytes: 0 };
  const watch = setInterval(() => {
    const { serverPeakBytes, childPeakBytes } = usageOf(store.processes);
    peak.serverBytes = Math.max(peak.serverBytes, serverPeakBytes);
    peak.childBytes = Math.max(peak.childBytes, childPeakBytes);
  }, 1_000);
  const [before, began] = [usageOf(store.processes).cpuSeconds, now()];
  const samples = await sendAll(name, url, files);
  const rate = (1000 * samples) / (now() - began);
  await whenStored(store, samples);
  files.endHour();
  await files.flush();
  const { cpuSeconds, childSeconds, serverBytes } = await whenQuiet(store, flags.seconds);
  const perMillion = (seconds: number) => (seconds / store.copies / samples) * 1e6;
  const [cpu, childCpu] = [perMillion(cpuSeconds - before), perMillion(childSeconds)];
  const megabytes = (what: string, bytes: number) =>
    report.row(`${name}: ${what}`, `${Math.round(bytes / 2 ** 20)} MB`, bytes);
  report.row(`${name}: samples`, `${samples.toLocaleString('en')}, ${perSecond(rate)}`, { samples, perSecond: rate });
  report.row(`${name}: CPU/million, each copy`, `${cpu.toFixed(2)} s`, cpu);
  if (childCpu > 0) report.row(`${name}: of that, the history process`, `${childCpu.toFixed(2)} s`, childCpu);
  megabytes('memory of a server', serverBytes);
  for (const [title, path] of Object.entries(QUERIES)) {
    const { tookMs, problem } = await timeQuery(`${url}/api/v1/${path}`);
    report.row(`${name}: ${title}`, `${ms(tookMs)} ${problem}`.trim(), { ms: tookMs, problem });
  }
  megabytes('its peak, with queries', peak.serverBytes);
  if (peak.childBytes > 0) megabytes('peak of the history process', peak.childBytes);
  if (files.evict !== undefined) {
    await files.evict();
    for (const [title, path] of Object.entries(QUERIES)) {
      const { tookMs, firstMs, problem } = await timeQuery(`${url}/api/v1/${earlier(path)}`);
      const text = `${ms(tookMs)}, at first ${ms(firstMs)} ${problem}`.trim();
      report.row(`${name}, from files: ${title}`, text, { ms: tookMs, firstMs, problem });
    }
    const { childPeakBytes } = usageOf(store.processes);
    if (childPeakBytes > 0) megabytes('peak of the history process, with queries', childPeakBytes);
  }
  clearInterval(watch);
  await store.stop();
  return samples;
}

/** Returns the number of samples. */
async function sendAll(name: string, url: string, files: FileWriting): Promise<number> {
  const queues = createQueues(fleet);
  let samples = 0;
  for (let time = startMs; time < endMs; time += SCRAPE_MS) {
    report.progress(`${name}: minute ${Math.floor((time - startMs) / 60_000)} of ${flags.minutes}`);
    if (time > startMs && (endMs - time) % HOUR_MS === 0) files.endHour();
    await Promise.all(
      queues.map(async (requestsAt) => {
        for (const request of requestsAt(time)) {
          await post(url, request);
          samples += request.samples;
        }
      }),
    );
  }
  report.progress('');
  return samples;
}
