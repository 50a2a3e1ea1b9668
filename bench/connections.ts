// The processor time that `agent --connections` takes on a host with 2,000 sockets. Half of them are clients, of 20 ports.
//
//   vedette bench connections [--seconds=60] [--json]
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { watchConnections } from '../src/actors/agent/watch/connections/watch-connections.ts';
import { createSampleBuilder } from '../src/actors/agent/sample-builder.ts';
import { listSockets } from '../src/actors/transports/host/list-sockets.ts';
import { limits } from '../src/core/base/limits.ts';
import { SOCKETS } from '../src/core/host/waits/series.ts';
import { benchFlags } from './flags.ts';
import { createReport } from './support/figures.ts';

const PORTS = 20;
const CLIENTS_EACH = 50;
const WARM_SECONDS = 20;

const flags = benchFlags('connections', { seconds: 60 });
const report = createReport('connections', flags);

/** Another process holds the sockets, so that their memory is not measured. One client of each port waits for an answer. */
const HOLDER = `const { connect, createServer } = require('node:net');
let left = ${PORTS * CLIENTS_EACH};
for (let port = 0; port < ${PORTS}; port++) {
  const server = createServer((socket) => socket.on('data', (data) => data.length > 1 || socket.write('!')));
  server.listen(0, '127.0.0.1', () => {
    for (let count = 0; count < ${CLIENTS_EACH}; count++)
      connect(server.address().port, '127.0.0.1', () => --left || console.log('open')).write(count ? '?' : 'no answer');
  });
}
process.stdin.resume().on('end', () => process.exit());`;

/** Returns the share of a core, with all threads and the kernel. */
async function shareOf(seconds: number, sample: () => void): Promise<number> {
  const beganAt = performance.now();
  const before = process.cpuUsage();
  for (let second = 0; second < seconds; second++) {
    await sleep(1_000);
    sample();
  }
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1000 / (performance.now() - beganAt);
}

function fail(problem: string): void {
  if (problem === '') return;
  process.stderr.write(`vedette bench connections: ${problem}\n`);
  process.exit(1);
}

await once(spawn(process.execPath, ['-e', HOLDER], { stdio: ['pipe', 'pipe', 'inherit'] }).stdout, 'data');
const builder = createSampleBuilder(limits.frames.seriesPerHostMax, fail);
const watcher = watchConnections({
  listSockets,
  root: '',
  names: { of: () => null, knowsPods: () => false },
  report: fail,
});
let last = builder.finish(0);

function sample(): void {
  watcher.addTo(builder, performance.now());
  last = builder.finish(0);
}

await shareOf(WARM_SECONDS, sample);
const share = await shareOf(flags.seconds, sample);
const sockets = last.values[last.series.findIndex(({ metric }) => metric === SOCKETS)] ?? 0;
const percentOfCore = 100 * share;
const series = last.series.length;
report.row('scans', `${sockets} sockets, ${series} series: ${percentOfCore.toFixed(3)} % of a core`, {
  sockets,
  series,
  percentOfCore,
});
report.end();
process.exit(0);
