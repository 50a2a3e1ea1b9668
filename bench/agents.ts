// Many agents, each with a TLS connection and a schema of its own, report to brokers on this machine. Fails if a sample is missing.
//
//   vedette bench agents [--agents=300] [--brokers=3] [--shards=16] [--phase=in] [--warm=20] [--seconds=20] [--viewers=0]
//                        [--data=DIR] [--json] [--peers]
//
//   --phase   `in`: all hosts sample at the full second, as they do if their clocks are right. `out`: at any time
//   --warm    seconds between the start of the last agent and the measurement
//   --viewers so many people keep the pages and a dashboard open during the measurement
//   --peers   afterwards sends the same samples to VictoriaMetrics, for a minute at most
//
// One process runs many copies of the agent, with synthetic samples, a queue in memory and a lighter gRPC client. Each has 120 to 250
// series, and its list of programs changes 100 times an hour. At least ten agents start each second, and more while fewer than twelve
// wait for their first answer. The brokers run with their defaults.
//
// An acknowledgement counts from the moment at which its row was due. Reconnects and elections count from the start. A new cluster hands
// about ten shards to their preferred leaders, and these count as elections. Every replica must apply all samples, and a query must find
// every row. A viewer asks 13 queries of the last hour every 10 s.
//
// VictoriaMetrics gets remote write, with one TLS connection for each host, and one request for each row.
import { describeError } from '../src/core/base/errors.ts';
import { MINUTE_MS } from '../src/core/base/text/units.ts';
import { startCluster } from './agents/cluster.ts';
import { connectAll } from './agents/connect.ts';
import { createHosts } from './agents/hosts.ts';
import { printLongestPauses, printPauseCounts } from './agents/pauses.ts';
import { Latencies, Tally, type Target } from './agents/target.ts';
import { createTls } from './agents/tls.ts';
import { startVictoria } from './agents/victoria.ts';
import { startViewer, type Viewer } from './agents/viewer.ts';
import { benchFlags } from './flags.ts';
import { reportPeer } from './peers/programs.ts';
import { VICTORIA_METRICS } from './peers/time-series.ts';
import { sleep, waitedSeconds } from './support/children.ts';
import { createReport, now } from './support/figures.ts';
import { usageOf } from './support/process-usage.ts';

/** The time within which all hosts sample. NTP keeps clocks within some milliseconds. */
const SPREAD_MS: Readonly<Record<string, number>> = { in: 30, out: 1_000 };
const MEMORY_EVERY_SECONDS = 120;
/** A new cluster hands shards to their preferred leaders in its first minutes. */
const SETTLED_AFTER_MS = 5 * MINUTE_MS;
const PEER_SECONDS_MAX = 60;
/** A compiled program needs time only for its connections and new series. */
const PEER_WARM_SECONDS_MAX = 8;
const DRAINED_WITHIN_MS = 30_000;

const defaults = { seconds: 20, warm: 20, agents: 300, brokers: 3, shards: 16, phase: 'in', viewers: 0 };
const flags = benchFlags('agents', defaults, ['warm']);
const spreadMs = SPREAD_MS[flags.phase] ?? giveUp(`--phase must be in or out, not ${JSON.stringify(flags.phase)}`);
const report = createReport('agents', flags);

const whole = (value: number): string => Math.round(value).toLocaleString('en');
const megabytes = (bytes: number): string => `${whole(bytes / 1e6)} MB`;

function giveUp(reason: unknown): never {
  process.stderr.write(`${typeof reason === 'string' ? reason : describeError(reason)}\n`);
  process.exit(1);
}

async function read(target: Target, { ackedSamples }: Tally) {
  const { user, system } = process.cpuUsage();
  const times = { at: now() / 1_000, wallMs: Date.now() };
  const usage = { ...usageOf(target.processes), waited: target.processes.map(waitedSeconds) };
  return { ...times, ackedSamples, ownSeconds: (user + system) / 1e6, ...usage, raft: await target.counts() };
}

type Reading = Awaited<ReturnType<typeof read>>;

function figuresOf(empty: Reading, before: Reading, after: Reading, tally: Tally) {
  const perSecond = (of: (reading: Reading) => number) => (of(after) - of(before)) / (after.at - before.at);
  const [samplesPerSecond, cores] = [perSecond((r) => r.ackedSamples), perSecond((r) => r.cpuSeconds)];
  return {
    samplesPerSecond,
    cores,
    cpuPerMillion: (cores / samplesPerSecond) * 1e6,
    generatorCores: perSecond((r) => r.ownSeconds),
    /** Brokers that wait for a core make larger batches, and look cheaper than they are. */
    waitedShare: Math.max(...after.waited.map((_, n) => perSecond((r) => r.waited[n] ?? 0))),
    ackP50: tally.acks.percentile(0.5),
    ackP99: tally.acks.percentile(0.99),
    ackP99FromStart: tally.allAcks.percentile(0.99),
    memory: after.serverBytes,
    brokers: after.raft && {
      coresEach: cores / flags.brokers,
      syncsPerSecond: after.raft.syncs.map((_, n) => perSecond((r) => r.raft?.syncs[n] ?? 0)),
      entriesPerSecond: perSecond((r) => r.raft?.entries ?? 0),
      elections: after.raft.terms - (empty.raft?.terms ?? 0),
      reconnects: tally.reconnects,
      redirects: tally.redirects,
    },
  };
}

function print(name: string, figures: ReturnType<typeof figuresOf> & { startSeconds: number }, missing: string): void {
  const { brokers, ackP50, ackP99, ackP99FromStart } = figures;
  const line = (what: string, text: string) => report.heading(`  ${what}`, text);
  report.row(name, missing === '' ? 'has all samples' : `FAILED: ${missing}`, { ...figures, missing });
  line('all have connected after', `${figures.startSeconds.toFixed(1)} s`);
  line('samples/s', whole(figures.samplesPerSecond));
  line('CPU per million samples', `${figures.cpuPerMillion.toFixed(2)} s`);
  line('cores', `${figures.cores.toFixed(2)}${brokers ? `, or ${brokers.coresEach.toFixed(3)} for each broker` : ''}`);
  line('cores of the generator', figures.generatorCores.toFixed(2));
  if (brokers !== null) line('time in which a broker waited for a core', `${whole(100 * figures.waitedShare)} %`);
  line('ack p50, p99, p99 from the start', [ackP50, ackP99, ackP99FromStart].map((ms) => `${whole(ms)} ms`).join(', '));
  line('resident memory of the largest process', megabytes(figures.memory));
  if (brokers === null) return;
  line('syncs/s of each broker', brokers.syncsPerSecond.map((syncs) => syncs.toFixed(1)).join(', '));
  line('entries/s', whole(brokers.entriesPerSecond));
  line('reconnects, redirects, elections', `${brokers.reconnects}, ${brokers.redirects}, ${brokers.elections}`);
}

function printQueries(viewers: readonly Viewer[]): void {
  for (const [at, { answers, failures }] of viewers.entries()) {
    const figures = { p50: answers.percentile(0.5), p99: answers.percentile(0.99), failed: failures.length };
    const text = `${whole(figures.p50)} ms, ${whole(figures.p99)} ms, ${figures.failed}`;
    report.row(`  queries of viewer ${at + 1}: p50, p99, failed`, [text, ...failures.slice(0, 1)].join(': '), figures);
  }
}

/** @param settled the reading after the first five minutes, or at the start of a shorter measurement. */
function printSteadiness(target: Target, empty: Reading, settled: Reading, after: Reading): void {
  if (settled.raft === null || after.raft === null) return;
  const elections = after.raft.terms - settled.raft.terms;
  const seconds = Math.round(settled.at - empty.at);
  report.row('  elections after the start', `${elections} after the first ${seconds} s`, { elections, seconds });
  printPauseCounts(report, settled.raft, after.raft);
  printLongestPauses(report, target.logs?.() ?? new Map(), empty.wallMs, settled.wallMs);
}

/** Waits, and prints the memory from time to time. */
async function watchMemory(target: Target, tally: Tally, before: Reading, seconds: number): Promise<void> {
  let last = before;
  for (let at = MEMORY_EVERY_SECONDS; at < seconds; at += MEMORY_EVERY_SECONDS) {
    await sleep((before.at + at) * 1_000 - now());
    const reading = await read(target, tally);
    const { serverBytes, childPeakBytes, raft } = reading;
    const cores = (reading.cpuSeconds - last.cpuSeconds) / (reading.at - last.at);
    const bytes = { resident: serverBytes, heap: raft?.heapBytes, rows: raft?.rowBytes, child: childPeakBytes };
    const texts = Object.entries(bytes).map(([what, count]) => `${what} ${megabytes(count ?? 0)}`);
    const elections = (raft?.terms ?? 0) - (last.raft?.terms ?? 0);
    const text = `${texts.join(', ')}; ${cores.toFixed(2)} cores, ${elections} elections`;
    report.row(`after ${at / 60} minutes`, text, { ...bytes, cores, elections });
    last = reading;
  }
  await sleep((before.at + seconds) * 1_000 - now());
}

/** Says what is still missing when the time is up, or returns ''. */
async function drain(target: Target, tally: Tally): Promise<string> {
  tally.isSampling = false;
  for (const began = now(); ; await sleep(500)) {
    const waiting = tally.sampledRows - tally.ackedRows;
    const missing =
      waiting > 0 ? `${whole(waiting)} rows are not acknowledged` : await target.missing(tally).catch(describeError);
    if (missing === '' || now() - began > DRAINED_WITHIN_MS) return missing;
  }
}

async function run(name: string, target: Target, warmSeconds: number, seconds: number) {
  const hosts = createHosts(flags.agents, spreadMs);
  const tally = new Tally();
  const empty = await read(target, tally);
  report.progress(`${name}: warming up`);
  const began = now();
  const senders = await connectAll(target, hosts, tally);
  const startSeconds = (now() - began) / 1_000;
  // Rows come in bursts, so the measurement begins and ends between two of them.
  await sleep(warmSeconds * 1_000 + ((1_900 - (Date.now() % 1_000)) % 1_000));
  report.progress(`${name}: measuring for ${seconds} s`);
  tally.acks = new Latencies();
  const before = await read(target, tally);
  const { ask } = target;
  const ids = hosts.map(({ id }) => id);
  const viewers = ask ? Array.from({ length: flags.viewers }, () => startViewer(ids, ask)) : [];
  const settledInMs = empty.at * 1_000 + SETTLED_AFTER_MS - now();
  const settling = settledInMs < seconds * 1_000 ? sleep(settledInMs).then(() => read(target, tally)) : before;
  const [settled] = await Promise.all([settling, watchMemory(target, tally, before, seconds)]);
  const after = await read(target, tally);
  await Promise.all(viewers.map((one) => one.stop()));
  report.progress(`${name}: waiting for the last samples`);
  const missing = await drain(target, tally);
  const figures = { ...figuresOf(empty, before, after, tally), startSeconds };
  senders.stop();
  await target.stop();
  print(name, figures, missing);
  printQueries(viewers);
  printSteadiness(target, empty, settled, after);
  return { cpuPerMillion: figures.cpuPerMillion, isWhole: missing === '' };
}

async function main(): Promise<boolean> {
  const { directory, agents, brokers, shards, phase, warm, seconds } = flags;
  report.row('agents', `${whole(agents)} agents ${phase === 'in' ? 'in' : 'out of'} phase`, { agents, phase });
  report.row('cluster', `${brokers} ${brokers === 1 ? 'broker' : 'brokers'}, ${shards} shards`, { brokers, shards });
  const tls = createTls(`${directory}/certs`);
  const own = await run('vedette', await startCluster(directory, tls, brokers, shards), warm, seconds);
  const peer = VICTORIA_METRICS;
  if (!flags.peers || !reportPeer(report, peer.name)) return own.isWhole;
  const other = await run(
    peer.name,
    await startVictoria(peer, directory, tls),
    Math.min(warm, PEER_WARM_SECONDS_MAX),
    Math.min(seconds, PEER_SECONDS_MAX),
  );
  const ratio = own.cpuPerMillion / other.cpuPerMillion;
  report.row(`CPU of all brokers / ${peer.name}`, ratio.toFixed(2), ratio);
  return own.isWhole && other.isWhole;
}

const isGood = await main().catch(giveUp);
report.end();
process.exit(isGood ? 0 : 1);
