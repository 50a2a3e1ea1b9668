// What three brokers do with more agents than they can serve, and after a restart of all. The agents are those of `bench agents`.
//
// The added agents later stop sampling. Last, all brokers are killed, and start again after 5 s. An agent is current when it has at most
// two rows left. The pace is the time between the batches of a slowed agent. All agents share one thread, which needs a core of its own.
//
// After the restart, the log and the agents' TLS handshakes fill two cores. An agent that has waited for 12 s tries another broker, which
// adds a handshake. So a much longer line of agents grows by itself.
//
//   vedette bench overload [--agents=500] [--times=2] [--shards=16] [--cores=LIST] [--seconds=20] [--data=DIR] [--json]
//
//   --agents  report all the time
//   --times   so many times as many report during the overload; with 1 there is none
//   --cores   confines the brokers to these cores, and the agents to the others. Needs taskset
import type { ChildProcess } from 'node:child_process';
import { describeError } from '../src/core/base/errors.ts';
import { createRealClock } from '../src/streams/time/real-clock.ts';
import { startCluster } from './agents/cluster.ts';
import { createHosts } from './agents/hosts.ts';
import { Latencies, Tally } from './agents/target.ts';
import { createTls } from './agents/tls.ts';
import { benchFlags } from './flags.ts';
import { cpuSeconds, sleep, start, stop } from './support/children.ts';
import { confine } from './support/cores.ts';
import { createReport, now } from './support/figures.ts';

const SPREAD_MS = 30;
/** One thread makes the handshakes of all agents. If it began more of them, agents would time out on their own work. */
const CONNECTING_MAX = 8;
const START_EVERY_MS_MAX = 50;
const DOWN_MS = 5_000;
const CURRENT_WITHIN_MS = 120_000;
/** Reading the brokers costs them time, too. */
const READ_EVERY_MS = 2_000;

const flags = benchFlags('overload', { seconds: 20, agents: 500, times: 2, shards: 16, cores: '' });
const report = createReport('overload', flags);
const clock = createRealClock();
const tls = createTls(`${flags.directory}/certs`);
const cluster = await startCluster(flags.directory, tls, 3, flags.shards);
const hosts = createHosts(Math.round(flags.agents * Math.max(1, flags.times)), SPREAD_MS);
const tally = new Tally();
const addedTally = new Tally();
let brokers: readonly ChildProcess[] = cluster.processes;

const whole = (value: number): string => Math.round(value).toLocaleString('en');
const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);
const both = (of: (each: Tally) => number): number => of(tally) + of(addedTally);
const httpPorts = brokers.map(({ spawnargs }) => Number(/--http=\S+:(\d+)/.exec(spawnargs.join(' '))?.[1]));

async function connect(from: number, to: number, into: Tally): Promise<void> {
  for (const [at, host] of hosts.slice(from, to).entries()) {
    const latest = now() + START_EVERY_MS_MAX;
    while (at - into.connected >= CONNECTING_MAX && now() < latest) await sleep(2);
    cluster.connect(host, { ...clock, now: () => clock.now() - host.lateMs }, into);
  }
}

/** The longest pace of a broker, in seconds; NaN if one does not answer. */
async function readPace(): Promise<number> {
  const texts = await Promise.all(httpPorts.map((port) => tls.ask(port, '/api/v1/cluster/metrics').catch(() => '')));
  const paceOf = (text: string) => (JSON.parse(text) as { paceMs?: number }).paceMs ?? 0;
  return Math.max(...texts.map((text) => (text === '' ? Number.NaN : paceOf(text) / 1_000)));
}

/** The hosts that have been suspect, offline or stale since this time. Each began as online. */
async function countBlamed(sinceMs: number): Promise<number> {
  const answer = await tls.ask(httpPorts[0] ?? 0, '/api/v1/hosts');
  const listed = (JSON.parse(answer) as { hosts: { state: string; stateSince: string | number }[] }).hosts;
  return listed.filter(({ state, stateSince }) => state !== 'online' || new Date(stateSince).getTime() > sinceMs)
    .length;
}

const read = async () => ({
  terms: (await cluster.counts())?.terms ?? 0,
  at: now() / 1_000,
  samples: both(({ ackedSamples }) => ackedSamples),
  reconnects: both(({ reconnects }) => reconnects),
  cpu: sum(brokers.map(cpuSeconds)),
  ownCpu: sum(Object.values(process.cpuUsage())) / 1e6,
});

/** Starts some more agents, and waits. Throughput is that of the second half of the time; the other figures are those of all of it. */
async function hold(name: string, from: number, to: number, into: Tally): Promise<void> {
  const first = await read();
  await connect(from, to, into);
  await sleep(flags.seconds * 1_000);
  const [before, beganMs] = [await read(), Date.now()];
  tally.acks = new Latencies();
  await sleep(flags.seconds * 1_000);
  const after = await read();
  const perSecond = (of: 'samples' | 'cpu' | 'ownCpu') => (after[of] - before[of]) / (after.at - before.at);
  const figures = {
    offered: sum(hosts.slice(0, to).map(({ seriesCount }) => seriesCount)),
    samplesPerSecond: perSecond('samples'),
    cores: perSecond('cpu'),
    generatorCores: perSecond('ownCpu'),
    ackP99: tally.acks.percentile(0.99),
    paceSeconds: await readPace(),
    elections: after.terms - first.terms,
    reconnects: after.reconnects - first.reconnects,
    blamedHosts: await countBlamed(beganMs),
  };
  const line = (what: string, text: string) => report.heading(`  ${what}`, text);
  report.row(name, `${whole(figures.samplesPerSecond)} of ${whole(figures.offered)} samples/s`, figures);
  line('cores of the brokers, of the generator', `${figures.cores.toFixed(2)}, ${figures.generatorCores.toFixed(2)}`);
  line('ack p99, pace', `${whole(figures.ackP99)} ms, ${figures.paceSeconds} s`);
  line(
    'elections, reconnects, hosts not online',
    `${figures.elections}, ${figures.reconnects}, ${figures.blamedHosts}`,
  );
}

/** Waits until the agents have at most two rows each, and no broker slows them. */
async function awaitCurrent(name: string, began: number): Promise<boolean> {
  let caughtUpMs: number | null = null;
  for (; now() - began < CURRENT_WITHIN_MS; await sleep(READ_EVERY_MS)) {
    const paceSeconds = await readPace();
    const waiting = both(({ sampledRows, ackedRows }) => sampledRows - ackedRows);
    report.progress(`${name}: ${whole(waiting)} rows wait, pace ${paceSeconds} s`);
    if (waiting > 2 * flags.agents) continue;
    caughtUpMs ??= now() - began;
    if (paceSeconds !== 0) continue;
    const seconds = { caughtUp: caughtUpMs / 1_000, unslowed: (now() - began) / 1_000 };
    report.row(
      name,
      `current after ${whole(seconds.caughtUp)} s, not slowed after ${whole(seconds.unslowed)} s`,
      seconds,
    );
    return true;
  }
  report.row(name, `FAILED: not current after ${CURRENT_WITHIN_MS / 1_000} s`, null);
  return false;
}

async function restart(): Promise<boolean> {
  await Promise.all(brokers.map((broker) => stop(broker, 'SIGKILL')));
  await sleep(DOWN_MS);
  const began = now();
  brokers = brokers.map(({ spawnfile, spawnargs }, n) =>
    start(spawnfile, spawnargs.slice(1), `${flags.directory}/b${n + 1}.log`),
  );
  confine(brokers, flags.cores);
  return awaitCurrent('all brokers are killed, and start again', began);
}

async function main(): Promise<boolean> {
  confine(brokers, flags.cores);
  await hold(`${whole(flags.agents)} agents`, 0, flags.agents, tally);
  if (hosts.length > flags.agents) {
    await hold(`${whole(hosts.length)} agents`, flags.agents, hosts.length, addedTally);
    addedTally.isSampling = false;
    if (!(await awaitCurrent('the added agents stop sampling', now()))) return false;
  }
  return restart();
}

const isGood = await main().catch((error: unknown) => void process.stderr.write(`${describeError(error)}\n`));
report.end();
process.exit(isGood === true ? 0 : 1);
