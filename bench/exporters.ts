// Sends the past of a fleet of node_exporters by remote write, at full speed, and then asks the queries of a dashboard. With --peers,
// VictoriaMetrics gets the same. It needs Debian's prometheus-node-exporter.
//
// Brokers write a file when an hour ends. So their clocks begin some hours behind, and advance by one after each hour of samples, and after
// the last sample. The processor time then includes the files of all samples, in their usual size.
import { spawnSync } from 'node:child_process';
import { DERIVED_FROM } from '../src/core/host-figures/derived.ts';
import { HOUR_MS } from '../src/core/units.ts';
import { limits } from '../src/core/limits.ts';
import { benchFlags, median } from './flags.ts';
import { startPeer, timeSeriesPeers, versionOf } from './peers/time-series.ts';
import { program, startBrokers } from './support/brokers.ts';
import { sleep } from './support/children.ts';
import { createQueues, type Request, SCRAPE_MS, scrapeTemplates } from './support/exporter-fleet.ts';
import { createReport, ms, now, perSecond } from './support/figures.ts';
import { QUICK_HISTORY, whenWritten } from './support/history-files.ts';
import { usageOf } from './support/process-usage.ts';
import { readMetrics, type Store, whenStored } from './support/store.ts';

const flags = benchFlags('exporters', { seconds: 5, hosts: 30, minutes: 120, churn: 0, shards: 16 });
const PORT = 19_400;
/** The default of `vedette broker`. */
const MEMORY = '512M';
const QUERY_RUNS = 5;
const RETRIES_MAX = 20;
/** A server that uses less than this share of a core has finished the work that it put off. */
const QUIET_CORES = 0.06;
const QUIET_ROUNDS_MAX = 24;
/** Within this time, a broker with quick-history.ts notices that the hour has ended. */
const NOTICE_MS = 3_000;
const endMs = Math.floor(Date.now() / 60_000) * 60_000 - HOUR_MS;
const startMs = endMs - flags.minutes * 60_000;

const CPU_BUSY = '1 - avg by (instance) (rate(node_cpu_seconds_total{mode="idle"}[5m]))';
const span = { start: `${startMs / 1000}`, end: `${endMs / 1000}` };
const step = `${(SCRAPE_MS / 1000) * Math.ceil(flags.minutes / 120)}`;
const range = (query: string) => `query_range?${new URLSearchParams({ query, ...span, step })}`;
const instant = (query: string) => `query?${new URLSearchParams({ query, time: span.end })}`;
/** The last 32 samples of a series never leave memory. So the instant queries from files ask for a time before them. */
const earlier = (path: string) => path.replace(`time=${span.end}`, `time=${(endMs - 32 * SCRAPE_MS) / 1000}`);
const QUERIES: Readonly<Record<string, string>> = {
  'one host, CPU by mode': range('sum by (mode) (rate(node_cpu_seconds_total{instance="host-1:9100"}[1m]))'),
  'all hosts, load': range('node_load1'),
  'all hosts, CPU busy': range(CPU_BUSY),
  'all hosts, network peaks': range('max by (instance) (irate(node_network_receive_bytes_total[1m]))'),
  'rule: CPU busy now': instant(CPU_BUSY),
  'rule: memory trend': instant('predict_linear(node_memory_MemAvailable_bytes[1h], 3600)'),
  'changes over everything': instant(`sum(changes(node_load1[${flags.minutes}m]))`),
  'count of all series': instant('count({job="node"})'),
  'names of hosts': `label/instance/values?${new URLSearchParams(span)}`,
  'names of metrics': `label/__name__/values?${new URLSearchParams(span)}`,
};

if (spawnSync('prometheus-node-exporter', ['--version']).status !== 0) {
  process.stderr.write('bench exporters needs prometheus-node-exporter; Debian has a package of that name\n');
  process.exit(1);
}
const report = createReport('exporters', flags);
const fleet = {
  templates: await scrapeTemplates(flags.directory, PORT + 30),
  hosts: flags.hosts,
  churn: flags.churn / 100,
};
report.row('series', (fleet.templates.length * fleet.hosts).toLocaleString('en'), fleet.templates.length * fleet.hosts);

const brokers = await startBrokers(`${flags.directory}/vedette`, PORT, flags.shards, {
  memory: MEMORY,
  env: { ...QUICK_HISTORY, BENCH_HOURS_BACK: String(Math.ceil(flags.minutes / 60)) },
});
const sent = await measure('vedette', brokers, `http://127.0.0.1:${PORT + 1}/prometheus`, {
  endHour: () => brokers.processes.forEach((broker) => broker.kill('SIGUSR2')),
  async flush() {
    await sleep(NOTICE_MS);
    await Promise.all(brokers.processes.map((_, n) => whenWritten(`127.0.0.1:${PORT + 2 * n + 1}`)));
  },
  evict,
});
for (let n = 1; n <= brokers.copies; n++) checkFiles(`${flags.directory}/vedette/b${n}`, sent);
const [victoria] = timeSeriesPeers;
if (flags.peers && victoria !== undefined) {
  if (versionOf(victoria) === null) report.row(victoria.name, `not installed: Debian's ${victoria.package}`, null);
  else {
    const url = `http://127.0.0.1:${PORT + 20}`;
    const uncached = ['-search.disableCache', '-search.latencyOffset=0s', '-search.maxUniqueTimeseries=1000000'];
    const peer = {
      ...victoria,
      flags: (data: string, address: string) => [...victoria.flags(data, address), ...uncached],
    };
    await measure(peer.name, await startPeer(peer, `${flags.directory}/peer`, PORT + 20), url, {
      endHour() {},
      flush: () => fetch(`${url}/internal/force_flush`),
    });
  }
}
report.end();

interface FileWriting {
  endHour(): void;
  /** Resolves when all samples are in files. */
  flush(): Promise<unknown>;
  /** Resolves when the samples have left memory. */
  evict?(): Promise<void>;
}

async function evict(): Promise<void> {
  const http = (n: number) => `http://127.0.0.1:${PORT + 2 * n + 1}`;
  const bytesOf = async (n: number) => (await readMetrics(`${http(n)}/metrics`))('vedette_series_bytes');
  const before = await Promise.all(brokers.processes.map((_, n) => bytesOf(n)));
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
  for (const [n, bytes] of before.entries())
    while ((await bytesOf(n)) >= bytes) {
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
  const { cpuSeconds, childSeconds, serverBytes } = await whenQuiet(store);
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
    megabytes('peak of the history process, with queries', usageOf(store.processes).childPeakBytes);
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
    if (time > startMs && (time - startMs) % HOUR_MS === 0) files.endHour();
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

/** Repeats a request after the errors after which Prometheus would. */
async function post(url: string, { body }: Request): Promise<void> {
  const headers = { 'content-type': 'application/x-protobuf', 'content-encoding': 'snappy' };
  for (let attempt = 0; ; attempt++) {
    const answer = await fetch(`${url}/api/v1/write`, { method: 'POST', headers, body });
    const text = await answer.text();
    if (answer.ok) return;
    const mayPass = answer.status >= 500 || answer.status === 429;
    if (!mayPass || attempt === RETRIES_MAX) throw new Error(`${url} answered ${answer.status}: ${text}`);
    await sleep(Math.min(2_000, 50 << attempt));
  }
}

/** Work that was put off, such as writing files, counts. */
async function whenQuiet({ processes }: Store) {
  let usage = usageOf(processes);
  for (
    let round = 0, cores = Number.POSITIVE_INFINITY;
    cores > QUIET_CORES * processes.length && round < QUIET_ROUNDS_MAX;
    round++
  ) {
    await sleep(flags.seconds * 1000);
    const before = usage;
    usage = usageOf(processes);
    cores = (usage.cpuSeconds - before.cpuSeconds) / flags.seconds;
  }
  return usage;
}

interface Answer {
  readonly data?: readonly unknown[] | { readonly result: readonly unknown[] };
  readonly error?: string;
  readonly warnings?: readonly string[];
}

/** The median time. An answer that failed, is empty or has a warning is no fair comparison, so the problem is shown beside it. */
async function timeQuery(url: string): Promise<{ tookMs: number; firstMs: number; problem: string }> {
  const times: number[] = [];
  let problem = '';
  while (times.length < QUERY_RUNS && problem === '') {
    const began = now();
    const text = await (await fetch(url)).text();
    times.push(now() - began);
    const { data = [], error, warnings = [] } = JSON.parse(text) as Answer;
    problem =
      error ?? warnings[0] ?? (('result' in data ? data.result : data).length === 0 ? 'the answer is empty' : '');
  }
  return { tookMs: median(times), firstMs: times[0] ?? 0, problem };
}
