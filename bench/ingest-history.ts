// Measures how long acknowledgements take while the brokers write history files, merge them, and answer a query for a whole day from them
// every second. Between such windows are others in which the history stands still, so that both are measured on the same brokers and machine.
// The files that were due meanwhile are written in the next busy window, so it has twice the usual work.
// The files are much smaller than usual, so there is much to merge. The run fails without a merge, or if an answer is incomplete.
//
//   vedette bench ingest-history [--seconds=90] [--hosts=1000] [--metrics=60] [--shards=16] [--data=DIR] [--json]
//
//   --seconds   the length of all windows of one kind together
import { readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { CHUNK_ROWS, chunkLength } from '../src/core/data/compute/slab.ts';
import { benchFlags } from './flags.ts';
import { startBrokers } from './support/brokers.ts';
import { sleep } from './support/children.ts';
import { createReport, ms, now, perSecond, type Spread, spreadOf } from './support/figures.ts';
import { createFleet } from './support/fleet.ts';
import { type FoundFile, historyFiles, QUICK_HISTORY, whenWritten } from './support/history-files.ts';
import { startLoad } from './support/ingest-load.ts';
import { ask, fillStore, queryAtRate } from './support/query-client.ts';

const PORT = 17_800;
const BROKERS = [1, 3, 5].map((offset) => `127.0.0.1:${PORT + offset}`);
/** Brokers accept rows of the last 24 hours. */
const DAY_MS = 86_400_000 - 600_000;
/** The number of windows of each kind. */
const WINDOWS = 3;
/** The start of a window is not measured, because work of the last one is still under way. */
const SETTLE_MS = 2_000;
/** Memory has room for this many plain chunks of each host. As with the default settings, a row is in a file before it leaves memory. */
const CHUNKS = 6;
const MEMORY_MS = CHUNKS * CHUNK_ROWS * 1_000;
const WARM_UP_MS = 10_000;

const flags = benchFlags('ingest-history', { seconds: 90, hosts: 1_000, metrics: 60, shards: 16 });
const report = createReport('ingest-history', flags);
const fleet = createFleet(flags.hosts, flags.metrics);
const columns = ({ median, p99 }: Spread): string => [median, p99].map((value) => ms(value).padStart(9)).join(' ');

report.progress('starting');
const memory = `${Math.ceil((CHUNKS * flags.hosts * chunkLength(flags.metrics) * 8) / 2 ** 20)}M`;
const env = { ...QUICK_HISTORY, BENCH_SMALL_FILES: '1' };
const store = await startBrokers(flags.directory, PORT, flags.shards, { memory, env });

/** Stops or continues the processes that read and write the files. */
function signalHistory(signal: 'SIGSTOP' | 'SIGCONT'): void {
  for (const { pid, exitCode, signalCode } of store.processes) {
    if (exitCode !== null || signalCode !== null) continue;
    for (const child of readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean))
      process.kill(Number(child), signal);
  }
}
// A stopped process would not notice that its broker has ended.
process.prependListener('exit', () => signalHistory('SIGCONT'));

report.progress('sending a day of the metric that is queried');
const day = { startMs: Date.now() - DAY_MS, endMs: Date.now() - MEMORY_MS - 60_000 };
const samplesOfDay = await fillStore(store, createFleet(flags.hosts, 1), day, 60_000);
report.progress('sending all metrics, until the day has left memory');
await fillStore(store, fleet, { startMs: Date.now() - MEMORY_MS, endMs: Date.now() });
report.progress('writing files');
await Promise.all(BROKERS.map(whenWritten));

const load = startLoad(fleet, store.openLanes(fleet), 'once a second');
const pass = (milliseconds: number) => Promise.race([sleep(milliseconds), load.failed]);
report.progress('warming up');
await pass(WARM_UP_MS);

const queries: number[] = [];
let incomplete = 0;
async function queryDay(at: number): Promise<void> {
  const began = now();
  const query = `metric=${fleet.metrics[0]}&step=5m&start=${day.startMs}&end=${Date.now()}`;
  const answer = await ask(`http://${BROKERS[at % BROKERS.length]}/api/v1/aggregate?${query}`).catch(() => null);
  const { complete = false, series = [] } = (answer ?? {}) as { complete?: boolean; series?: { counts: number[] }[] };
  const samples = series.flatMap(({ counts }) => counts).reduce((sum, count) => sum + count, 0);
  if (complete && samples >= samplesOfDay) queries.push(now() - began);
  else incomplete++;
}

/** Returns the latencies and the new files of one window. */
async function measure(): Promise<{ latencies: number[]; written: number; merged: number }> {
  await pass(SETTLE_MS);
  const seen = new Map(historyFiles(flags.directory).map((file) => [file.path, file]));
  const counts = { written: 0, merged: 0 };
  const isMerged = ({ path, first }: FoundFile) =>
    [...seen.values()].some((older) => dirname(older.path) === dirname(path) && older.first === first);
  load.takeLatencies();
  for (let second = 0; second < flags.seconds / WINDOWS; second++) {
    await pass(1_000);
    for (const file of historyFiles(flags.directory).filter(({ path }) => !seen.has(path))) {
      counts[isMerged(file) ? 'merged' : 'written']++;
      seen.set(file.path, file);
    }
  }
  return { latencies: load.takeLatencies(), ...counts };
}

const alone: number[] = [];
const beside: number[] = [];
const work = { written: 0, merged: 0 };
const ackedBefore = load.acked;
const began = now();
for (let window = 1; window <= WINDOWS; window++) {
  report.progress(`window ${window} of ${WINDOWS}: acknowledgements alone`);
  signalHistory('SIGSTOP');
  alone.push(...(await measure()).latencies);
  signalHistory('SIGCONT');
  report.progress(`window ${window} of ${WINDOWS}: beside files and queries`);
  const measured = measure();
  await queryAtRate(1, queryDay, measured);
  const { latencies, written, merged } = await measured;
  beside.push(...latencies);
  work.written += written;
  work.merged += merged;
}
const rate = ((load.acked - ackedBefore) / (now() - began)) * 1_000;
await load.stop();

const [quiet, busy, asked] = [spreadOf(alone), spreadOf(beside), spreadOf(queries)];
report.row('samples', perSecond(rate), rate);
report.heading('', '   median       p99');
report.row('acknowledgements alone', columns(quiet), quiet);
report.row('the same beside files and queries', columns(busy), busy);
report.row('queries for the whole day', columns(asked), asked);
report.row('complete answers, and others', `${asked.count}, ${incomplete}`, { complete: asked.count, incomplete });
report.row('files written, and merges', `${work.written}, ${work.merged}`, work);
report.row('p99 beside them, compared with alone', `${(busy.p99 / quiet.p99).toFixed(2)} ×`, busy.p99 / quiet.p99);
report.end();
await store.stop();
if (work.written === 0 || work.merged === 0 || incomplete > 0) {
  process.stderr.write(
    'The result does not count: the brokers did not write, merge and answer everything. Use fewer --hosts, or more --seconds.\n',
  );
  process.exitCode = 1;
}
