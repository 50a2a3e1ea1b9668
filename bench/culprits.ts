// Whether Explain finds real faults through a real agent, broker and API, and whether it stays silent without one. Each fault is a process
// with a random name (support/load.c) beside steady decoys. The part without faults counts only on a machine with no other work.
//
// After 40 s, Explain is asked about ranges of 9 s without a fault. Then come the faults: 0.3 core, a leak of 30 MB/s, writes of 20 MB/s,
// or 0.3 core in short-lived children. One decoy uses 0.2 core, and another holds 400 MB. A fault has no unit of its own, so for writes,
// a rise of the written bytes counts as the culprit, too. The run takes eight minutes.
//
//   vedette bench culprits [--trials=20] [--quiet=20] [--seconds=10] [--data=DIR] [--json]     needs a C compiler
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import type { Json } from '../src/actors/base/api/table/json.ts';
import { packageRoot } from '../src/actors/base/stores/package-root.ts';
import { PROGRAM_NAME } from '../src/core/data/model/program.ts';
import { benchFlags } from './flags.ts';
import { startBrokers } from './support/brokers.ts';
import { sleep, start, stop } from './support/children.ts';
import { createReport } from './support/figures.ts';
import { askBroker, startAgent } from './support/real-agent.ts';

type Change = Json<'Explanation'>['changes'][number];

const PORT = 19_620;
const HOST = 'here';
/** The time before the first range. */
const PAST_S = 40;
const PAUSE_S = 2;
/** Cores, or megabytes a second. */
const FAULTS = [
  ['cpu', 0.3],
  ['leak', 30],
  ['write', 20],
  ['children', 0.3],
] as const;

const flags = benchFlags('culprits', { seconds: 10, trials: 20, quiet: 20 }, ['trials', 'quiet']);
const report = createReport('culprits', flags);
const load = `${flags.directory}/load`;
execFileSync('cc', ['-O2', '-o', load, fileURLToPath(new URL('bench/support/load.c', packageRoot))]);
const randomName = () => `p${randomBytes(4).toString('hex')}`;
const run = (kind: string, name: string, seconds: number, amount: number) =>
  start(load, [kind, name, String(seconds), String(amount), flags.directory], `${flags.directory}/load.log`);

async function explain(startMs: number, endMs: number): Promise<readonly Change[]> {
  const query = { hosts: HOST, start: `${startMs}`, end: `${endMs}`, k: '100' };
  const { changes, complete, incompleteReason } = await askBroker<Json<'Explanation'>>(PORT, 'explain', query);
  if (!complete) throw new Error(`the answer is incomplete: ${incompleteReason}`);
  return changes;
}

const nameOf = (change?: Change) => [change?.metric, ...Object.values(change?.labels ?? {})].join(' ');

/** Writes are known only by unit and by disk, and the faults have no unit of their own. So for them, more written bytes count, too. */
const isCulprit = (kind: string, name: string, { metric, labels, before, during }: Change): boolean =>
  (during ?? 0) > (before ?? 0) &&
  (labels[PROGRAM_NAME] === name ||
    (kind === 'write' && metric.endsWith('.io') && labels['disk.io.direction'] === 'write'));

const store = await startBrokers(flags.directory, PORT, 1, { count: 1, memory: '256M' });
// Explain must prefer a program that changes to one that is always busy or large.
const decoys =
  flags.trials === 0 ? [] : [run('cpu', randomName(), 86_400, 0.2), run('hold', randomName(), 86_400, 400)];
const agent = startAgent(flags.directory, PORT, HOST);
await sleep(1000 * PAST_S);

let named = 0;
for (let range = 1; range <= flags.quiet; range++) {
  report.progress(`quiet range ${range} of ${flags.quiet}`);
  const startMs = Date.now();
  await sleep(900 * flags.seconds);
  const [first] = (await explain(startMs, Date.now())).filter(({ notable }) => notable);
  if (first === undefined) continue;
  named++;
  report.row(`quiet range ${range} names`, nameOf(first), nameOf(first));
}
if (flags.quiet > 0)
  report.row('quiet ranges in which something is named', `${named} of ${flags.quiet}`, named / flags.quiet);

const ranks: number[] = [];
for (let fault = 0; fault < flags.trials; fault++) {
  report.progress(`fault ${fault + 1} of ${flags.trials}`);
  const [kind, amount] = FAULTS[fault % FAULTS.length] ?? FAULTS[0];
  const [name, startMs] = [randomName(), Date.now()];
  const [code] = (await once(run(kind, name, flags.seconds, amount), 'exit')) as [number | null];
  if (code !== 0) throw new Error(`the fault ${kind} has failed`);
  const endMs = Date.now();
  await sleep(1000 * PAUSE_S);
  const changes = await explain(startMs, endMs);
  const rank = changes.findIndex((change) => isCulprit(kind, name, change)) + 1 || Number.POSITIVE_INFINITY;
  ranks.push(rank);
  const ahead = changes.slice(0, Math.min(3, rank - 1)).map(nameOf);
  report.row(`fault ${fault + 1}, ${kind}: rank`, `${rank}${rank > 1 ? `, behind ${ahead.join('; ')}` : ''}`, rank);
}
for (const [what, most] of flags.trials === 0
  ? []
  : ([
      ['first', 1],
      ['among the first three', 3],
    ] as const)) {
  const count = ranks.filter((rank) => rank <= most).length;
  report.row(`culprit ${what}`, `${count} of ${ranks.length}`, count / ranks.length);
}
report.end();
await Promise.all([agent, ...decoys].map((child) => stop(child)));
await store.stop();
