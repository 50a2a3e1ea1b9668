// What queries, pages and a restart cost with the hosts of `bench agents`, whose programs change. Fails if an answer is partial, or differs
// from that of VictoriaMetrics.
//
//   vedette bench query [--hosts=N] [--brokers=1] [--shards=16] [--interval=1] [--seconds=5] [--port=19400] [--data=DIR] [--json] [--peers]
//
//   --hosts      one size of the fleet, in place of 100 and 1,000
//   --interval   seconds between the rows of a host, from 1 to 4, for a fleet that is too large for the machine. Programs change that
//                much more slowly, too
//   --seconds    rounds of each call, of about six seconds each. A page gets twice as many visits, because one is little beside the noise
//   --peers      afterwards does the same with VictoriaMetrics
//
// A store gets an hour of rows, a minute at a time. Then each host connects with TLS, and keeps reporting. The brokers run with their
// defaults, so the older rows of a large fleet are only in files.
//
// A figure is the processor time of all brokers for one call, without what the arriving rows cost (query/cost.ts). Calls follow each
// other on one connection to one broker, and no store may use its cache of results. For a page, the dashboard counts too. A visit lasts four
// seconds, or until the page is drawn and has its answers. It loads the page's scripts, as a first visit does, but its bytes are only those
// of the API and the stream.
//
// The figure after ± is the noise: how much the cost of the arriving rows changed between the three seconds before and after a round.
//
// A restart counts from the start of the stopped processes, until the top 10 of five minutes are the same as before. Meanwhile the
// agents connect again, but the senders of VictoriaMetrics do not.
import { existsSync, mkdirSync, rmSync } from 'node:fs';
import { describeError } from '../src/core/base/errors.ts';
import type { Millis } from '../src/core/base/ids.ts';
import { MINUTE_MS, sizeText } from '../src/core/base/text/units.ts';
import type { Cluster } from './agents/cluster.ts';
import { connectAll } from './agents/connect.ts';
import { createHosts } from './agents/hosts.ts';
import { Tally } from './agents/target.ts';
import { createTls } from './agents/tls.ts';
import { benchFlags } from './flags.ts';
import type { Points } from './month/queries.ts';
import { requirePeer } from './peers/programs.ts';
import { type Call, CALLS, difference, pathOf, read, RECENT_TOP_10 } from './query/calls.ts';
import { type Cost, costOf, PERIOD_MS } from './query/cost.ts';
import { openPages, PAGES } from './query/pages.ts';
import { sendPast } from './query/past.ts';
import { type Place, startOwnStore, startPeerStore, type Store } from './query/stores.ts';
import { CHROMIUM } from './quiet/browser.ts';
import { sleep } from './support/children.ts';
import { createReport, ms, now } from './support/figures.ts';
import { historyFiles } from './support/history-files.ts';

const SIZES = [100, 1_000];
/** Calls end this long ago, because a store needs a moment until queries find a row. */
const BEHIND_MS = 10_000;
/** The last call of a round should end within its period. */
const ROUND_MS = 0.8 * PERIOD_MS;
const RESTART_WITHIN_MS = 10 * MINUTE_MS;
const RESTART = 'a restart, until a whole answer';

const flags = benchFlags('query', { seconds: 5, hosts: 0, brokers: 1, shards: 16, interval: 1, port: 19_400 });
const report = createReport('query', flags);
const intervalMs = 1_000 * flags.interval;
let isGood = true;

interface Measured {
  readonly costs: Map<Call, Cost>;
  readonly answers: Map<Call, Points>;
  restartMs?: number;
}

/** The rows of one fleet. A failure costs only its own row. */
function tableOf(hosts: number, name: string) {
  const fleet = `${hosts.toLocaleString('en')} hosts`;
  const progress = (text: string) => report.progress(`${fleet}, ${name}: ${text}`);
  function row(what: string, text: string, value: unknown): void {
    report.progress('');
    report.row(`${fleet}: ${what}`, text, value);
  }
  function fail(what: string, problem: string): void {
    isGood = false;
    row(`${what}, ${name}`, `FAILED: ${problem}`, { problem });
  }
  async function attempt(what: string, work: () => Promise<unknown>): Promise<void> {
    progress(what);
    await work().catch((error: unknown) => fail(what, describeError(error)));
  }
  return { hosts, progress, row, fail, attempt };
}

type Table = ReturnType<typeof tableOf>;

const answerOf = async (store: Store, call: Call, endMs: Millis): Promise<Points> =>
  read(call, await store.ask(pathOf(store, call, endMs)), endMs);

/** Repeats a call for a round, and checks the last answer. Returns the number of calls. */
async function repeat(store: Store, call: Call): Promise<number> {
  const began = now();
  for (let count = 1; ; count++) {
    const endMs = Date.now() - BEHIND_MS;
    const text = await store.ask(pathOf(store, call, endMs));
    if (now() - began < ROUND_MS) continue;
    read(call, text, endMs);
    return count;
  }
}

async function timeRestart(store: Store): Promise<number> {
  const endMs = Date.now() - BEHIND_MS;
  const before = await answerOf(store, RECENT_TOP_10, endMs);
  await store.target.stop();
  const began = now();
  store.target.startAgain();
  for (; ; await sleep(50)) {
    const problem = await answerOf(store, RECENT_TOP_10, endMs).then(
      (after) => difference(RECENT_TOP_10, after, before),
      describeError,
    );
    if (problem === '') return now() - began;
    if (now() - began > RESTART_WITHIN_MS) throw new Error(problem);
  }
}

/** @param more runs while rows arrive, before the restart. */
async function measure(store: Store, table: Table, more = async () => {}): Promise<Measured> {
  const hosts = createHosts(table.hosts, intervalMs).map((host) => ({ ...host, intervalMs }));
  const wholeAtMs = await sendPast(store, hosts, intervalMs, table.progress);
  table.progress('connecting the hosts');
  const tally = new Tally();
  const senders = await connectAll(store.target, hosts, tally);
  await sleep(BEHIND_MS + intervalMs);
  await store.settle();
  const measured: Measured = { costs: new Map(), answers: new Map() };
  for (const call of CALLS)
    await table.attempt(call.title, async () => {
      measured.answers.set(call, await answerOf(store, call, wholeAtMs));
      // This round lets the compiler optimize the call.
      await repeat(store, call);
      measured.costs.set(call, await costOf(store.target.processes, flags.seconds, () => repeat(store, call)));
    });
  await more();
  const lagMs = (intervalMs * (tally.sampledRows - tally.ackedRows)) / hosts.length;
  if (lagMs > BEHIND_MS) table.fail('arriving rows', `they are ${ms(lagMs)} behind, so the calls had too few to read`);
  await table.attempt(RESTART, async () => (measured.restartMs = await timeRestart(store)));
  tally.isSampling = false;
  senders.stop();
  await store.target.stop();
  return measured;
}

async function measurePages(place: Place, cluster: Cluster, table: Table): Promise<void> {
  const pages = await openPages({ ...place, port: place.port + 2 * flags.brokers }, cluster);
  for (const page of PAGES)
    await table.attempt(`page ${page.title}`, async () => {
      const cost = await pages.measure(page, 2 * flags.seconds);
      table.row(`page ${page.title}`, `${column(costText(cost))}, ${sizeText(cost.bytes)}`, cost);
    });
  await pages.close();
}

const column = (text: string): string => text.padStart(22);
const costText = ({ cpuMs, noiseMs }: Cost): string => `${ms(cpuMs)} ± ${ms(noiseMs)}`;
const ratioText = (own = 0, peer = 0): string =>
  own > 0 && peer > 0 ? `${(own / peer).toFixed(2)} ×`.padStart(10) : '';

function compare(table: Table, own: Measured, peer: Measured | null): void {
  for (const call of CALLS) {
    const costs = { own: own.costs.get(call), peer: peer?.costs.get(call) };
    const columns = Object.values(costs).map((cost) => column(cost ? costText(cost) : ''));
    table.row(call.title, (columns.join('') + ratioText(costs.own?.cpuMs, costs.peer?.cpuMs)).trimEnd(), costs);
  }
  const restart = { ownMs: own.restartMs, peerMs: peer?.restartMs };
  const times = Object.values(restart).map((tookMs) => column(tookMs ? `${(tookMs / 1_000).toFixed(1)} s` : ''));
  table.row(RESTART, (times.join('') + ratioText(restart.ownMs, restart.peerMs)).trimEnd(), restart);
  if (peer === null) return;
  let agreeing = 0;
  for (const [call, answer] of own.answers) {
    const expected = peer.answers.get(call);
    if (expected === undefined) continue;
    const problem = difference(call, answer, expected);
    if (problem === '') agreeing++;
    else table.fail(call.title, `unlike VictoriaMetrics: ${problem}`);
  }
  table.row('answers that agree', column(`${agreeing} of ${CALLS.length}`), agreeing);
}

async function run(hosts: number): Promise<void> {
  const directory = `${flags.directory}/${hosts}`;
  mkdirSync(directory);
  const place = { directory, tls: createTls(`${directory}/certs`), port: flags.port };
  const table = tableOf(hosts, 'vedette');
  report.heading('', column('vedette') + (flags.peers ? column('VictoriaMetrics') : ''));
  const store = await startOwnStore(place, flags.brokers, flags.shards);
  const own = await measure(store, table, async () => {
    const memoryBytes = (await store.target.counts())?.rowBytes ?? 0;
    const fileBytes = historyFiles(`${directory}/b1`).reduce((sum, { bytes }) => sum + bytes, 0);
    const text = `${sizeText(memoryBytes)} in memory, ${sizeText(fileBytes)} in files`;
    table.row('rows of a broker', text, { memoryBytes, fileBytes });
    await table.attempt('pages', () => measurePages(place, store.target, table));
  });
  const peer = flags.peers ? await measure(await startPeerStore(place), tableOf(hosts, 'VictoriaMetrics')) : null;
  compare(table, own, peer);
  rmSync(directory, { recursive: true, force: true, maxRetries: 3 });
}

async function main(): Promise<void> {
  const { brokers, shards, interval } = flags;
  // Samples that are further apart go to another store of the broker.
  if (![1, 2, 3, 4].includes(interval)) throw new Error(`--interval must be 1, 2, 3 or 4, not ${interval}`);
  if (!existsSync(CHROMIUM)) throw new Error(`the pages need ${CHROMIUM}: apt-get install chromium-headless-shell`);
  const text = `${brokers} ${brokers === 1 ? 'broker' : 'brokers'} with TLS, ${shards} shards, a row every ${interval} s`;
  report.row('cluster', text, { brokers, shards, interval });
  if (flags.peers) requirePeer(report, 'VictoriaMetrics');
  for (const hosts of flags.hosts > 0 ? [flags.hosts] : SIZES) await run(hosts);
}

await main().catch((error: unknown) => {
  process.stderr.write(`\n${describeError(error)}\n`);
  process.exit(1);
});
report.end();
process.exit(isGood ? 0 : 1);
