// Sends every PromQL function, aggregation and operator to three brokers, with as much data as the limits allow, while hosts report. Fails if
// an acknowledgement waits a second, if there is an election, or if a query gets an answer that it should not.
//
// Long queries, regular expressions, lists and large answers follow, and then 60 queries at once. Each broker gets a batch of rows every
// 100 ms. A leader that hands a shard over to even out the load does not count as an election.
//
//   vedette bench promql [--seconds=1] [--data=DIR] [--json]
//
//   --seconds   the `timeout` of each query
import type { Json } from '../src/actors/base/api/table/json.ts';
import { limits } from '../src/core/base/limits.ts';
import { benchFlags } from './flags.ts';
import { startBrokers } from './support/brokers.ts';
import { sleep } from './support/children.ts';
import { createReport, ms } from './support/figures.ts';
import { createFleet } from './support/fleet.ts';
import { groupsOf } from './support/ingest-load.ts';
import { everyQuery } from './support/promql-table.ts';
import { fillStore } from './support/query-client.ts';
import { whenStored } from './support/store.ts';

const PORT = 18_700;
const ACK_MAX_MS = 1_000;
const PROBE_EVERY_MS = 100;
const BURST = 60;
const { stepsMax, valuesMax, seriesMax, regexSizeMax, depthMax } = limits.promql;

const flags = benchFlags('promql', { seconds: 1 });
const report = createReport('promql', flags);
const urls = [1, 3, 5].map((offset) => `http://127.0.0.1:${PORT + offset}`);
/** One metric has as many values at `stepsMax` steps as a selector may have, and all metrics together nearly as many series. */
const hosts = Math.floor(valuesMax / stepsMax);
const fleet = createFleet(hosts, Math.floor((0.98 * seriesMax) / hosts));
const endMs = Math.floor(Date.now() / 1_000) * 1_000 - 5_000;
const startMs = endMs - 60_000;

type Request = readonly [path: string, parameters: Readonly<Record<string, string>>];

const STEP_MS = 5;
const overSteps = (query: string): Request => [
  'query_range',
  { query, start: `${(endMs - (stepsMax - 1) * STEP_MS) / 1000}`, end: `${endMs / 1000}`, step: `${STEP_MS / 1000}` },
];
const once = (query: string): Request => ['query', { query, time: `${endMs / 1000}` }];
const ALL = '{__name__=~"bench_gauge_.*"}';
const asBuckets = (selector: string) => `label_replace(${selector}, "le", "$1", "__name__", "bench_gauge_(.*)")`;

/** 10,000 samples in each window: the most that every function may have at these steps. */
const LONG = 'vector(time() % 977)[50s:5ms]';
const groups: Readonly<Record<string, readonly Request[]>> = {
  'most steps': everyQuery({ vector: asBuckets('bench_gauge_0'), ranges: ['bench_gauge_0[1m]', LONG] }).map(overSteps),
  'most series': everyQuery({ vector: asBuckets(ALL), ranges: [] })
    .filter((query) => /^(?:sort|label|top|histogram|quantile|count_values)| (?:\+|or) /.test(query))
    .map(once),
  'long queries, regular expressions, lists and answers': [
    once(`1${'+1'.repeat(depthMax - 1)}`),
    once(`${'-'.repeat(depthMax - 1)}bench_gauge_0`),
    once(
      Array(100)
        .fill(`(${Array(150).fill('1').join('+')})`)
        .join('+'),
    ),
    once(`bench_gauge_0{instance=~"${'.*h'.repeat(Math.floor(regexSizeMax / 3) - 20)}"}`),
    once(`bench_gauge_0{instance=~"${'(.*){950}'.repeat(2)}"}`),
    once(`bench_gauge_0{instance=~"(${Array.from({ length: 3_000 }, (_, at) => `host-${at}`).join('|')}).*"}`),
    once(ALL),
    once(`${ALL}[20s]`),
    overSteps('bench_gauge_0{instance=~"host-[1-8]?[0-9]"}'),
    ...['series', 'labels', 'label/instance/values'].map((path): Request => [path, { 'match[]': ALL }]),
  ],
};

let sent = 0;

/** @returns `success`, or the type of the error. */
async function ask([path, parameters]: Request): Promise<string> {
  const form = new URLSearchParams({ ...parameters, timeout: `${flags.seconds}` });
  const url = `${urls[sent++ % urls.length]}/prometheus/api/v1/${path}`;
  const response = await (path.includes('/')
    ? fetch(`${url}?${form.toString()}`)
    : fetch(url, { method: 'POST', body: form }));
  if (response.ok) {
    for await (const _ of response.body ?? []);
    return 'success';
  }
  const { errorType, error } = (await response.json()) as { errorType: string; error: string };
  if (errorType === 'timeout') return errorType;
  return /are allowed|more than/.test(error) ? 'too large' : `${errorType}: ${error}`;
}

/**
 * Counts how often a member has missed its leader since this time, and how often a leader has handed a shard over to even out the load.
 * A handover begins a new term, too, but it is no sign of trouble.
 */
async function leaderChanges(sinceMs: number): Promise<{ elections: number; handovers: number }> {
  const path = `/api/v1/transitions?within=${Math.ceil(Date.now() - sinceMs)}ms`;
  const answers = await Promise.all(
    urls.map(async (url) => (await (await fetch(url + path)).json()) as Json<'TransitionList'>),
  );
  const transitions = answers.flatMap((answer) => answer.transitions);
  return {
    elections: transitions.filter(({ to }) => to === 'preCandidate').length,
    handovers: transitions.filter(({ event }) => event === 'timeoutNow').length,
  };
}

const brokers = await startBrokers(`${flags.directory}/brokers`, PORT, 4);
report.progress(`sending a minute of ${hosts * fleet.metrics.length} series`);
await whenStored(brokers, await fillStore(brokers, fleet, { startMs, endMs }));
// Each broker gets rows of eight hosts, so that they reach several shards, and often enough that no pause falls between two batches.
const probe = createFleet(8 * urls.length, 1);
const lanes = brokers.openLanes(probe);
let acks: Promise<number>[] = [];
const probing = setInterval(() => {
  for (const [at, lane] of lanes.entries()) {
    const began = Date.now();
    const batch = probe.report(groupsOf(probe, lanes.length, at).flat(), [began]);
    acks.push(
      lane.send(batch).then(
        () => Date.now() - began,
        () => Number.POSITIVE_INFINITY,
      ),
    );
  }
}, PROBE_EVERY_MS);
await sleep(5_000);
let isGood = true;

async function measure(name: string, run: () => Promise<readonly string[]>): Promise<void> {
  report.progress(name);
  const beganMs = Date.now();
  acks = [];
  const outcomes = await run();
  await sleep(ACK_MAX_MS);
  const latencies = await Promise.all(acks);
  const { elections, handovers } = await leaderChanges(beganMs);
  const slowest = Math.max(...latencies);
  const counts: Record<string, number> = {};
  for (const outcome of outcomes) counts[outcome] = (counts[outcome] ?? 0) + 1;
  const resident = Math.max(...(await brokers.memory()).map((memory) => memory.resident));
  const summary = Object.entries(counts).map(([outcome, count]) => `${count} ${outcome}`);
  report.row(
    name,
    `${ms(slowest).padStart(11)} ${String(elections).padStart(9)} ${String(handovers).padStart(9)} ${`${Math.round(resident / 1e6)} MB`.padStart(9)}   ${summary.join(', ')}`,
    { slowest, elections, handovers, resident, counts },
  );
  isGood &&=
    latencies.length > 0 &&
    slowest < ACK_MAX_MS &&
    elections === 0 &&
    outcomes.every((outcome) => ['success', 'timeout', 'too large'].includes(outcome));
}

report.heading('queries', 'slowest ack elections handovers    memory   answers');
await measure('none', () => sleep(5_000).then(() => []));
for (const [name, requests] of Object.entries(groups))
  await measure(name, async () => {
    const outcomes: string[] = [];
    for (const request of requests) outcomes.push(await ask(request));
    return outcomes;
  });
const heavy = Object.values(groups).flat();
await measure(`${BURST} at once`, () =>
  Promise.all(
    Array.from({ length: BURST }, (_, at) => ask(heavy[Math.floor((at * heavy.length) / BURST)] ?? once('1'))),
  ),
);
clearInterval(probing);
for (const lane of lanes) lane.close();
await brokers.stop();
report.end();
process.exit(isGood ? 0 : 1);
