// How long a broker that keeps stalling goes on leading, beside two healthy ones.
//
// The leader of the control group blocks for 700 ms and runs for 30 ms, again and again.
//
//   vedette bench stalls [--seconds=30] [--peers] [--data=DIR] [--json]
//
//   --seconds  the time for which the brokers are healthy, and then the time for which one stalls
import { mkdirSync } from 'node:fs';
import { createRealClock } from '../src/streams/time/real-clock.ts';
import { startCluster, valuesOf } from './agents/cluster.ts';
import { createHosts } from './agents/hosts.ts';
import { Tally } from './agents/target.ts';
import { createTls } from './agents/tls.ts';
import { benchFlags } from './flags.ts';
import { sleep, stop } from './support/children.ts';
import { createReport, now } from './support/figures.ts';
import { versionsToMeasure } from './support/versions.ts';

const BROKERS = [0, 1, 2];
const SHARDS = 16;
const AGENTS = 30;

const flags = benchFlags('stalls', { seconds: 30 });
const report = createReport('stalls', flags);
const tls = createTls(`${flags.directory}/certs`);
const clock = createRealClock();
const env = { NODE_OPTIONS: `--import=${new URL('support/stall-on-signal.js', import.meta.url).href}` };

for (const { name, directory } of await versionsToMeasure(flags.peers)) {
  const data = `${flags.directory}/${name}`;
  mkdirSync(data);
  const cluster = await startCluster(data, tls, BROKERS.length, SHARDS, { program: `${directory}/bin/vedette`, env });
  const ledBy = async (broker: number) =>
    valuesOf(await cluster.ask('/metrics', broker), 'vedette_raft_leader').filter(({ value }) => value > 0);
  const terms = async () => (await cluster.counts())?.terms ?? 0;
  const agents = createHosts(AGENTS, 0).map((host) => cluster.connect(host, clock, new Tally()));
  report.progress(`${name}: all brokers are healthy`);
  const termsBefore = await terms();
  await sleep(1_000 * flags.seconds);
  const elections = (await terms()) - termsBefore;

  const led = await Promise.all(BROKERS.map(ledBy));
  const bad = led.findIndex((groups) => groups.some(({ labels }) => labels.includes('control')));
  cluster.processes[bad]?.kill('SIGUSR2');
  let seconds: number | null = null;
  for (const began = now(); now() - began < 1_000 * flags.seconds; await sleep(250)) {
    const ofOthers = await Promise.all(BROKERS.filter((broker) => broker !== bad).map(ledBy));
    const left = SHARDS + 1 - ofOthers.flat().length;
    report.progress(`${name}: ${left} groups have no healthy leader`);
    if (left > 0) seconds = null;
    else seconds ??= (now() - began) / 1_000;
  }
  const result =
    seconds === null ? `still leads after ${flags.seconds} s` : `leads nothing after ${seconds.toFixed(1)} s`;
  report.row(name, `${result}; ${elections} elections while healthy`, { seconds, elections });
  for (const agent of agents) agent.stop();
  await Promise.all(cluster.processes.map((broker) => stop(broker, 'SIGKILL')));
}
report.end();
process.exit(0);
