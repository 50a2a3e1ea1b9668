// Three brokers on one core, and more agents than they can serve.
//
//   vedette bench surge [--agents=3000] [--seconds=120] [--memory=512] [--shards=16] [--cores=0] [--peers] [--data=DIR] [--json]
//
//   agents join, 25 a second ─▶ all report for --seconds ─▶ they stop sampling, and send their queues for a minute, beside queries
//   ─▶ they give up the rows that they have never sent ─▶ the brokers must have exactly the others
//
// The agents have the product's link and encoder, but make each row when it is first sent. They use X25519, check no certificate, and do
// not wait for answers to their pings.
//
// One more agent dies when all have joined. The run fails unless this version meets every goal.
import { mkdirSync } from 'node:fs';
import type { HostsAnswer } from '../src/actors/query/queries/fetch-hosts.ts';
import { describeError } from '../src/core/base/errors.ts';
import { createRealClock } from '../src/streams/time/real-clock.ts';
import { type Cluster, startCluster, UNCOUNTED_HOST } from './agents/cluster.ts';
import { type BenchHost, createHosts } from './agents/hosts.ts';
import { startLazyAgent } from './agents/lazy-agent.ts';
import { Tally } from './agents/target.ts';
import { createTls } from './agents/tls.ts';
import { benchFlags } from './flags.ts';
import { sleep, stop } from './support/children.ts';
import { confine } from './support/cores.ts';
import { createReport, now } from './support/figures.ts';
import { usageOf } from './support/process-usage.ts';
import { type Version, versionsToMeasure } from './support/versions.ts';

const JOIN_EVERY_MS = 40;
const READ_EVERY_MS = 5_000;
/** A rate is taken over this many readings, because agents that take turns are acknowledged in waves. */
const RATE_READINGS = 6;
const LIST_EVERY_MS = 35_000;
const WHOLE_WITHIN_MS = 60_000;
const DRAINED_WITHIN_MS = 60_000;
const SHARE_MIN = 0.7;
/** The memory that a broker may take beside `--memory`. */
const OTHER_MIB_MAX = 1_024;

const flags = benchFlags('surge', { seconds: 120, agents: 3_000, memory: 512, shards: 16, cores: '0' });
const report = createReport('surge', flags);
const tls = createTls(`${flags.directory}/certs`);
const clock = createRealClock();
const whole = (value: number): string => Math.round(value).toLocaleString('en');
const after = (seconds: number | null): string => (seconds === null ? 'never' : `after ${whole(seconds)} s`);

interface Reading {
  readonly at: number;
  readonly samples: number;
}

const rateBetween = (from?: Reading, to?: Reading): number =>
  from && to ? (1_000 * (to.samples - from.samples)) / (to.at - from.at) : 0;
const ratesOf = (readings: readonly Reading[]): number[] =>
  readings.slice(RATE_READINGS).map((reading, at) => rateBetween(readings[at], reading));

async function play(cluster: Cluster, hosts: readonly BenchHost[], tally: Tally) {
  const readings: Reading[] = [];
  const reading = setInterval(() => {
    readings.push({ at: now(), samples: tally.ackedSamples });
    const rate = whole(rateBetween(readings.at(-2), readings.at(-1)));
    const waiting = whole(tally.sampledRows - tally.ackedRows);
    report.progress(
      `${tally.connected} agents, ${rate} samples/s, ${waiting} rows wait, ${tally.reconnects} reconnects`,
    );
  }, READ_EVERY_MS);
  const began = now();
  const agents = [];
  for (const host of hosts) {
    // One agent joins in a turn. After a burst of handshakes, the agents would time out on their own thread.
    await sleep(Math.max(0, began + agents.length * JOIN_EVERY_MS - now()));
    agents.push(cluster.connect(host, clock, tally));
  }
  const joined = readings.length;
  const joinSeconds = (now() - began) / 1_000;
  return {
    agents,
    end() {
      clearInterval(reading);
      tally.isSampling = false;
      const best = Math.max(...ratesOf(readings));
      const held = rateBetween(readings[joined], readings.at(-1));
      return {
        joinSeconds,
        best,
        held,
        share: held / best,
        worstShare: Math.min(held, ...ratesOf(readings.slice(joined))) / best,
      };
    },
  };
}

/** Counts all rows again and again for a minute. @returns the time since which each answer had all that were acknowledged before it. */
async function whenWhole(cluster: Cluster, tally: Tally): Promise<number | null> {
  let seconds: number | null = null;
  for (const began = now(); now() - began < WHOLE_WITHIN_MS; await sleep(READ_EVERY_MS)) {
    const { ackedRows } = tally;
    const rows = await cluster.countRows(tally).catch(describeError);
    report.progress(`${whole(tally.sampledRows - tally.ackedRows)} rows wait; a query for ${ackedRows} rows: ${rows}`);
    if (typeof rows === 'number' && rows >= ackedRows) seconds ??= (now() - began) / 1_000;
    else seconds = null;
  }
  return seconds;
}

/** Rows that are stored but not yet acknowledged could hide a loss. So the exact count waits until all that were sent are acknowledged. */
async function findLoss(cluster: Cluster, tally: Tally): Promise<string> {
  tally.dropsUnsent = true;
  for (const began = now(); tally.ackedRows < tally.sampledRows; await sleep(READ_EVERY_MS)) {
    const waiting = `${whole(tally.sampledRows - tally.ackedRows)} rows still wait`;
    if (now() - began > DRAINED_WITHIN_MS) return `not known: ${waiting}`;
    report.progress(waiting);
  }
  return cluster.missing(tally).catch((error: unknown) => `not known: ${describeError(error)}`);
}

/** The hosts that are offline, with the time since which they are. Null without a whole answer. */
async function offlineHosts(cluster: Cluster): Promise<Map<string, number> | null> {
  const answer = await cluster.ask('/api/v1/hosts', 0).catch(() => '{}');
  const { hosts, complete } = JSON.parse(answer) as HostsAnswer;
  if (!complete) return null;
  const offline = hosts.filter(({ state }) => state === 'offline');
  return new Map(offline.map(({ hostId, stateSince }) => [hostId, new Date(stateSince ?? 0).getTime()]));
}

async function measure({ name, directory }: Version): Promise<boolean> {
  const data = `${flags.directory}/${name}`;
  mkdirSync(data);
  const options = {
    program: `${directory}/bin/vedette`,
    agent: startLazyAgent,
    more: { memory: `${flags.memory}MiB` },
  };
  const cluster = await startCluster(data, tls, 3, flags.shards, options);
  confine(cluster.processes, flags.cores);
  const terms = async () => (await cluster.counts().catch(() => null))?.terms ?? Number.NaN;
  const termsBefore = await terms();
  const tally = new Tally();
  const [doomed, ...hosts] = createHosts(flags.agents + 1, 0) as [BenchHost, ...BenchHost[]];
  const doomedAgent = cluster.connect({ ...doomed, id: UNCOUNTED_HOST }, clock, new Tally());
  const load = await play(cluster, hosts, tally);
  doomedAgent.stop();
  const diedAtMs = Date.now();
  const lists: ReturnType<typeof offlineHosts>[] = [];
  const listing = setInterval(() => lists.push(offlineHosts(cluster)), LIST_EVERY_MS);
  await sleep(1_000 * flags.seconds);
  clearInterval(listing);
  const rates = load.end();
  const [termsAfter, wholeSeconds] = await Promise.all([terms(), whenWhole(cluster, tally)]);
  const queuedRows = tally.sampledRows - tally.ackedRows;
  const loss = await findLoss(cluster, tally);
  const answers = (await Promise.all(lists)).filter((list) => list !== null);
  const offline = new Map(answers.flatMap((list) => [...list]));
  const foundAtMs = offline.get(UNCOUNTED_HOST);
  offline.delete(UNCOUNTED_HOST);
  const figures = {
    ...rates,
    offered: hosts.reduce((sum, { seriesCount }) => sum + seriesCount, 0),
    wholeSeconds,
    queuedRows,
    loss,
    peakMib: usageOf(cluster.processes).serverPeakBytes / 2 ** 20,
    crashes: cluster.processes.filter(({ exitCode, signalCode }) => (exitCode ?? signalCode) !== null).length,
    elections: termsAfter - termsBefore,
    reconnects: tally.reconnects,
    blamedHosts: offline.size,
    deadFoundSeconds: foundAtMs === undefined ? null : (foundAtMs - diedAtMs) / 1_000,
  };
  for (const agent of load.agents) agent.stop();
  await Promise.all(cluster.processes.map((broker) => stop(broker, 'SIGKILL')));

  const line = (what: string, text: string) => report.heading(`  ${what}`, text);
  report.row(name, `${whole(rates.held)} of ${whole(figures.offered)} samples/s`, figures);
  line('all agents have started', after(rates.joinSeconds));
  line('best rate', `${whole(rates.best)} samples/s`);
  line('share of it; in the worst 30 s', `${rates.share.toFixed(2)}; ${rates.worstShare.toFixed(2)}`);
  line('queries are whole', after(wholeSeconds));
  line('rows in queues after that minute', whole(queuedRows));
  line('lost', loss || 'nothing');
  line('most memory of a broker', `${whole(figures.peakMib)} MiB`);
  line('crashes, elections, reconnects', `${figures.crashes}, ${figures.elections}, ${figures.reconnects}`);
  line('living hosts that were offline', `${offline.size}, in ${answers.length} answers to ${lists.length} questions`);
  line('the dead host is offline', after(figures.deadFoundSeconds));
  const isWhole = wholeSeconds !== null && 1_000 * wholeSeconds <= WHOLE_WITHIN_MS && loss === '';
  const isSound = figures.peakMib <= flags.memory + OTHER_MIB_MAX && figures.crashes + offline.size === 0;
  return rates.share >= SHARE_MIN && isWhole && isSound;
}

const results = [];
for (const version of await versionsToMeasure(flags.peers)) results.push(await measure(version));
report.end();
process.exit(results[0] === true ? 0 : 1);
