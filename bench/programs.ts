// The cost of recording programs, and whether their CPU time adds up to the host's. Two real agents run side by side, one with
// `--programs off`. Sleeping processes fill the host up to 500, and a shell loop starts short and long children. Other work may run, too.
//
//   vedette bench programs [--seconds=600] [--data=DIR] [--json]
import type { ChildProcess } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { OTHER, PROGRAM_CPU, PROGRAM_NAME } from '../src/core/data/model/program.ts';
import { benchFlags } from './flags.ts';
import { startBrokers } from './support/brokers.ts';
import { cpuSeconds, sleep, start, stop } from './support/children.ts';
import { createReport } from './support/figures.ts';
import { readHost, startAgent } from './support/real-agent.ts';

const PORT = 19_600;
const PROCESSES = 500;
const WARM_UP_S = 20;
const LOOP = `while :; do
  for n in 1 2 3 4 5 6 7 8 9 10; do ls /proc >/dev/null; sleep 0.5; done
  timeout 5 sh -c 'while :; do head -c 2000000 /dev/zero | sha256sum >/dev/null; sleep 0.3; done'
done`;

const flags = benchFlags('programs', { seconds: 600 });
const report = createReport('programs', flags);
const countProcesses = () => readdirSync('/proc').filter((name) => /^\d/.test(name)).length;
const percent = (share: number) => `${(100 * share).toFixed(2)} %`;
const residentMb = ({ pid }: ChildProcess) =>
  Number(/^VmRSS:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'latin1'))?.[1]) / 1024;

const store = await startBrokers(flags.directory, PORT, 1, { count: 1, memory: '256M' });
const log = `${flags.directory}/load.log`;
const load = [start('sh', ['-c', LOOP], log)];
const on = startAgent(flags.directory, PORT, 'on');
const off = startAgent(flags.directory, PORT, 'off', '--programs', 'off');
for (let count = countProcesses(); count < PROCESSES; count++)
  load.push(start('sleep', [String(flags.seconds + 10 * WARM_UP_S)], log));
await sleep(1000 * WARM_UP_S);

const [startMs, onBefore, offBefore] = [Date.now(), cpuSeconds(on), cpuSeconds(off)];
let processes = 0;
for (let part = 1; part <= 20; part++) {
  await sleep(50 * flags.seconds);
  processes += countProcesses() / 20;
  report.progress(`${5 * part} %`);
}
const endMs = Date.now();
const seconds = (endMs - startMs) / 1000;
const [onShare, offShare] = [(cpuSeconds(on) - onBefore) / seconds, (cpuSeconds(off) - offBefore) / seconds];
report.row('processes', processes.toFixed(0), processes);
report.row('agent, share of a core', percent(onShare), onShare);
report.row('the same with --programs off', percent(offShare), offShare);
report.row('the difference', percent(onShare - offShare), onShare - offShare);
const [onMb, offMb] = [residentMb(on), residentMb(off)];
report.row('resident memory, with and without', `${onMb.toFixed(1)} MB, ${offMb.toFixed(1)} MB`, [onMb, offMb]);

await sleep(2_000);
const { timestamps, columns } = await readHost(PORT, 'on', `${PROGRAM_CPU},system.cpu.time`, startMs, endMs);
let [host, named, other] = [0, 0, 0];
for (const { metric, labels, values } of columns) {
  if (metric !== PROGRAM_CPU) {
    if (!/^(?:idle|iowait|steal)$/.test(labels['cpu.mode'] ?? '')) host += (values.at(-1) ?? 0) - (values[0] ?? 0);
    continue;
  }
  const timeOf = (row: number) => ((timestamps[row] ?? 0) - (timestamps[Math.max(0, row - 1)] ?? 0)) / 1000;
  const used = values.reduce<number>((sum, cores, row) => sum + (cores ?? 0) * timeOf(row), 0);
  if (labels[PROGRAM_NAME] === OTHER) other += used;
  else named += used;
}
const listAt = (row: number) => columns.map(({ values }) => Number(typeof values[row] === 'number')).join('');
const changes = timestamps.filter((_, row) => row > 0 && listAt(row) !== listAt(row - 1)).length;
report.row('busy cores of the host', (host / seconds).toFixed(2), host / seconds);
report.row("programs and other, of the host's CPU time", percent((named + other) / host), (named + other) / host);
report.row('the named programs alone', percent(named / host), named / host);
report.row('changes of the list in an hour', ((3600 * changes) / seconds).toFixed(0), (3600 * changes) / seconds);
report.row('rows', `${timestamps.length} in ${seconds.toFixed(0)} s`, timestamps.length);
report.end();
await Promise.all([on, off, ...load].map((child) => stop(child)));
await store.stop();
