// The cost of a small server that only watches itself, with the shards of `vedette install server` and with 4, and of some commands.
// Another agent shows its bytes on the network and on disk. With --peers, Netdata runs beside it. With --other, so does the server that
// another version installs, and its commands ask that server.
//
//   vedette bench idle [--seconds=120] [--peers] [--other=DIR] [--data=DIR] [--json]
//
// The server has the flags, certificates and launcher of `vedette install server`. Netdata runs on the loopback, with `apps.plugin` and
// without the plugins and scripts that contact anything. All warm up for half of --seconds. Memory is the proportional set size (PSS).
// Each server has its own copy of Node.js, so other programs bear none of it.
import { type ChildProcess, spawnSync } from 'node:child_process';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { freePortBase } from '../scenarios/engine/live/ports.ts';
import { SERVER_SHARDS } from '../src/cli/install/server-plan.ts';
import { benchFlags, median } from './flags.ts';
import { netdataVersion, startNetdata } from './peers/netdata.ts';
import { startAgentWithBroker } from './support/agent-bytes.ts';
import { sleep, stop } from './support/children.ts';
import { createReport, now } from './support/figures.ts';
import { type OneServer, startServer } from './support/one-server.ts';
import { endedChildSeconds, type Footprint, footprintOf, sumOf } from './support/process-usage.ts';
import { script } from './support/real-agent.ts';

/** Memory rises and falls with garbage collection, so the figure is the mean of several looks. */
const LOOKS = 12;
const COMMAND_ROUNDS = 5;
/** /proc counts in steps of 10 ms, so each measurement of a command has several runs. */
const RUNS_IN_ROUND = 4;
const STATUS = 'vedette cluster status';
const OTHER_STATUS = 'cluster status, the other';

const flags = benchFlags('idle', { seconds: 120, other: '' });
const report = createReport('idle', flags);
const port = await freePortBase(14);

const servers = new Map([
  [SERVER_SHARDS, await startServer(`${flags.directory}/default`, port + 1)],
  ['4', await startServer(`${flags.directory}/4`, port + 5, ['--shards=4'])],
]);
const other = flags.other === '' ? null : await startOtherServer(`${flags.directory}/other`, port + 10);
const version = flags.peers ? netdataVersion() : null;
if (flags.peers && version === null) report.row('Netdata', 'not installed (Debian: netdata-core)', null);
const netdata = version === null ? null : await startNetdata(`${flags.directory}/netdata`, port + 9);
const counted = await startAgentWithBroker(`${flags.directory}/bytes`);
const children = [
  ...[...servers.values()].flatMap(({ processes }) => [...processes.values()]),
  ...(other?.processes.values() ?? []),
  ...(netdata === null ? [] : [netdata]),
];

report.progress('warming up');
await sleep(500 * flags.seconds);
counted.begin(netdata);
const costs = await measure();
const costOf = (...processes: ChildProcess[]) => sumOf(processes.flatMap((child) => costs.get(child) ?? []));

report.heading('', 'PSS, MB   % of a core   wake-ups/s');
if (netdata !== null) printCost(`Netdata ${version}`, costOf(netdata));
for (const [shards, { processes }] of servers) {
  const all = costOf(...processes.values());
  printCost(`server with ${shards} shards`, all);
  for (const [role, child] of processes) printCost(`  ${role}, ${shards} shards`, costOf(child));
  if (netdata !== null) printRatio(`  server / Netdata, ${shards} shards`, all, costOf(netdata));
}
if (other !== null) {
  const all = costOf(...other.processes.values());
  printCost('the other server', all);
  for (const [role, child] of other.processes) printCost(`  ${role}, the other`, costOf(child));
  if (netdata !== null) printRatio('  the other server / Netdata', all, costOf(netdata));
  printRatio('  server / the other', costOf(...(servers.get(SERVER_SHARDS)?.processes.values() ?? [])), all);
}
counted.print(report, 'agent');
await counted.stop();
measureCommands(servers.get(SERVER_SHARDS)?.access ?? []);
report.end();
await Promise.all(children.map((child) => stop(child)));

/** The other version's own benchmark starts it, with the flags that it installs. */
async function startOtherServer(directory: string, firstPort: number): Promise<OneServer> {
  const url = pathToFileURL(resolve(flags.other, 'dist/bench/support/one-server.js'));
  const module = (await import(url.href)) as { startServer: typeof startServer };
  return module.startServer(directory, firstPort);
}

/** Returns the mean memory of each process, and its processor time and wake-ups for each second. */
async function measure(): Promise<Map<ChildProcess, Footprint>> {
  const beganMs = now();
  const watched = children.map((child) => ({ child, first: footprintOf(child.pid), looks: [] as Footprint[] }));
  for (let look = 1; look <= LOOKS; look++) {
    await sleep((1000 * flags.seconds) / LOOKS);
    for (const { child, looks } of watched) looks.push(footprintOf(child.pid));
    report.progress(`${Math.round((100 * look) / LOOKS)} %`);
  }
  const seconds = (now() - beganMs) / 1000;
  return new Map(
    watched.map(({ child, first, looks }) => {
      const last = looks.at(-1) ?? first;
      const cpuSeconds = (last.cpuSeconds - first.cpuSeconds) / seconds;
      const wakeUps = (last.wakeUps - first.wakeUps) / seconds;
      return [child, { cpuSeconds, wakeUps, pssBytes: sumOf(looks).pssBytes / LOOKS }];
    }),
  );
}

function columns(pss: string, cpu: string, wakeUps: string): string {
  return `${pss.padStart(7)}${cpu.padStart(14)}${wakeUps.padStart(13)}`;
}

function printCost(what: string, { pssBytes, cpuSeconds, wakeUps }: Footprint): void {
  const text = columns((pssBytes / 2 ** 20).toFixed(1), (100 * cpuSeconds).toFixed(2), wakeUps.toFixed(1));
  report.row(what, text, { pssBytes, cores: cpuSeconds, wakeUps });
}

function printRatio(what: string, own: Footprint, peer: Footprint): void {
  const pss = own.pssBytes / peer.pssBytes;
  const cpu = own.cpuSeconds / peer.cpuSeconds;
  const wakeUps = own.wakeUps / peer.wakeUps;
  report.row(what, columns(pss.toFixed(2), cpu.toFixed(2), wakeUps.toFixed(2)), { pss, cpu, wakeUps });
}

function measureCommands(access: readonly string[]): void {
  const otherStatus = other && {
    name: OTHER_STATUS,
    program: resolve(flags.other, 'bin/vedette'),
    args: ['cluster', 'status', ...other.access],
  };
  const commands = [
    { name: 'bare Node.js', program: 'node', args: ['-e', '0'] },
    { name: 'vedette --help', program: script, args: ['--help'] },
    { name: 'vedette hosts', program: script, args: ['hosts', ...access] },
    { name: STATUS, program: script, args: ['cluster', 'status', ...access] },
    ...(otherStatus === null ? [] : [otherStatus]),
  ].map((command) => ({ ...command, times: [] as number[] }));
  for (let round = 0; round < COMMAND_ROUNDS; round++)
    for (const { name, program, args, times } of commands) {
      const before = endedChildSeconds();
      for (let run = 0; run < RUNS_IN_ROUND; run++) {
        const { status, stderr } = spawnSync(program, args, { encoding: 'utf8', env: { PATH: process.env['PATH'] } });
        if (status !== 0) throw new Error(`${name} has failed: ${stderr}`);
      }
      times.push((1000 * (endedChildSeconds() - before)) / RUNS_IN_ROUND);
    }
  report.heading('', 'CPU, ms   / bare Node.js');
  const bareMs = median(commands[0]?.times ?? []);
  for (const { name, times } of commands) {
    const cpuMs = median(times);
    report.row(name, `${cpuMs.toFixed(0).padStart(7)}${(cpuMs / bareMs).toFixed(1).padStart(17)}`, {
      cpuMs,
      ratio: cpuMs / bareMs,
    });
  }
  if (other === null) return;
  const msOf = (wanted: string) => median(commands.find(({ name }) => name === wanted)?.times ?? []);
  const ratio = msOf(STATUS) / msOf(OTHER_STATUS);
  report.row('cluster status / the other', ratio.toFixed(2).padStart(7), ratio);
}
