// The month of `bench exporters`: the size of the history, the cost of writing it, and queries over all of it.
//
// This machine's node_exporter and agent are recorded for five minutes, beside a small load. Stretches of that are replayed in random
// order, with up to 10 % of noise on each change:
//
//   month       30 days of 30 hosts with 2 cores, every 15 s; only the series that the queries ask for
//   exporters   a day of 8 hosts with 32 cores and all series, every 15 s
//   agents      8 hours of 8 agents, every second
//
// The broker's own store writes and merges each set hour by hour. Its cost begins with the entries of the log, and leaves out the search
// for damaged files. VictoriaMetrics imports JSON and merges all its parts; its cost includes the parsing, and its size the index.
//
// Brokers get the month's files, and 20 more minutes by remote write. Each query has 481 steps and `nocache=1`. Before each, the servers
// restart, and their files leave the page cache. A figure is the processor time of all servers and their children: the first time, and
// the median of seven repeats. The run fails if an answer has a warning, or differs from another by more than a billionth.
// VictoriaMetrics defines `rate` differently, so there only its series and times are compared.
//
// --keep saves the recording and the files; remove a folder there to make it again. A short trial: --days=1 --hosts=4 --record=30 --queries=CPU
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { HOUR_MS } from '../../src/core/base/text/units.ts';
import type { BenchFlags } from '../flags.ts';
import { PEER } from '../support/exporter-client.ts';
import type { Report } from '../support/figures.ts';
import { ask, type Asked, type Server } from './ask.ts';
import { createCluster } from './cluster.ts';
import { type Filled, fillHistory } from './fill-history.ts';
import { fillPeer, startPeerOfMonth } from './fill-peer.ts';
import { differenceOf, type MonthQuery, queriesOf } from './queries.ts';
import { record } from './record.ts';
import { createSpans, type HostSpan, LIVE_MS, type SampleSet, SCRAPE_MS, setsOf } from './sets.ts';

export interface MonthOptions extends BenchFlags {
  readonly days: number;
  readonly hosts: number;
  readonly shards: number;
  readonly port: number;
  /** The seconds for which this machine is recorded. */
  readonly record: number;
  /** A regular expression for the titles of the queries. */
  readonly queries: string;
  /** The directory in which the month is kept; '' for none. */
  readonly keep: string;
}

const RECORD_SECONDS_MIN = (2 * SCRAPE_MS) / 1000;

/** Makes the directory and its result, unless an earlier run has completed both. So removing a directory repeats that step. */
export async function once<Result>(directory: string, make: () => Promise<Result>): Promise<Result> {
  const path = `${directory}/result.json`;
  if (!existsSync(path)) {
    rmSync(directory, { recursive: true, force: true });
    mkdirSync(directory, { recursive: true });
    writeFileSync(path, JSON.stringify(await make()));
  }
  return JSON.parse(readFileSync(path, 'utf8')) as Result;
}

export async function measureMonth(options: MonthOptions, report: Report): Promise<void> {
  const { hosts, shards, port } = options;
  const hours = Math.ceil(24 * options.days);
  const kept = `${options.keep || options.directory}/month`;
  const seconds = Math.max(RECORD_SECONDS_MIN, options.record);
  const recording = await once(`${kept}/recording`, () => record(options.directory, port + 30, seconds, report));
  const root = `${kept}/${hours}h-${hosts}-hosts-${shards}-shards`;
  const endMs = await once(root, async () => Math.floor(Date.now() / HOUR_MS - 1) * HOUR_MS);
  const sets = setsOf(recording, { hours, hosts, shards, endMs });
  const folderOf = ({ name }: SampleSet, store: 'vedette' | 'peer') => `${root}/${store}/${name}`;
  let entries = 0;
  for (const set of [sets.exporters, sets.agents, sets.month]) {
    const own = await once(folderOf(set, 'vedette'), () => fillHistory(set, folderOf(set, 'vedette'), report));
    const peer = options.peers
      ? await once(folderOf(set, 'peer'), () => fillPeer(set, folderOf(set, 'peer'), port + 20, report))
      : null;
    reportFiles(set, own, peer, report);
    entries = own.entries;
  }

  const queries = queriesOf(sets.month).filter(({ title }) => new RegExp(options.queries).test(title));
  if (queries.length === 0) return;
  const plan = { set: sets.month, filled: folderOf(sets.month, 'vedette'), entries, live: liveSpans(sets.month), port };
  const peer: Server = {
    name: PEER,
    url: `http://127.0.0.1:${port + 20}`,
    directory: folderOf(sets.month, 'peer'),
    start: () => startPeerOfMonth(peer.directory, port + 20),
  };
  const compare = createComparison(report);
  report.heading('month: processor time', 'first and repeated');
  if (options.peers) for (const query of queries) await compare(peer, query);
  for (const count of [1, 3]) {
    report.progress('preparing the brokers');
    const directory = `${options.directory}/month-of-${count}`;
    const start = await createCluster({ ...plan, directory, count });
    const variants = count === 1 ? { '1 broker': {}, 'without C++': { VEDETTE_NATIVE: '0' } } : { '3 brokers': {} };
    for (const [name, env] of Object.entries<Record<string, string>>(variants)) {
      const server = { name, url: `http://127.0.0.1:${port + 1}/prometheus`, directory, start: () => start(env) };
      for (const query of queries) await compare(server, query);
    }
  }
}

/** The samples after the files. Counters go on from their last values, so this replays the whole month. */
function liveSpans(set: SampleSet): HostSpan[] {
  const nextSpans = createSpans(set);
  for (let hour = 0; hour < set.hours; hour++) nextSpans(HOUR_MS);
  return nextSpans(LIVE_MS);
}

function reportFiles(set: SampleSet, own: Filled, peer: Filled | null, report: Report): void {
  const size = ({ bytes, samples }: Filled) => Object.values(bytes).reduce((sum, one) => sum + one) / samples;
  const sizeText = (one: Filled) => {
    const parts = Object.entries(one.bytes).map(([kind, bytes]) => `${kind} ${(bytes / one.samples).toFixed(2)}`);
    return `${size(one).toFixed(2)} (${parts.join(', ')})`;
  };
  const cost = ({ cpuSeconds, samples }: Filled) => (1e6 * cpuSeconds) / samples;
  function row(what: string, figureOf: (one: Filled) => number, textOf: (one: Filled) => string): void {
    const other = peer === null ? '' : `; ${PEER} ${textOf(peer)}; ${(figureOf(own) / figureOf(peer)).toFixed(2)} ×`;
    report.row(`${set.name}: ${what}`, `${textOf(own)}${other}`, { own: figureOf(own), peer: peer && figureOf(peer) });
  }
  const shape = `${set.hosts} hosts × ${set.patterns.length} series, ${set.hours} h`;
  report.row(`${set.name}: samples in files`, `${own.samples.toLocaleString('en')}: ${shape}`, own.samples);
  row('bytes a sample', size, sizeText);
  if (set.name !== 'month') row('CPU/million to write and merge', cost, (one) => `${cost(one).toFixed(3)} s`);
}

/** Asks and prints. Each answer must agree with those of the servers before. If one does not, the benchmark goes on, and fails at its end. */
function createComparison(report: Report): (server: Server, query: MonthQuery) => Promise<void> {
  const ofPeer = new Map<MonthQuery, Asked>();
  const ofBroker = new Map<MonthQuery, Asked>();
  return async (server, query) => {
    report.progress(`${server.name}: ${query.title}`);
    const asked = await ask(server, query);
    const { firstMs, againMs, points } = asked;
    const peer = ofPeer.get(query);
    const broker = ofBroker.get(query);
    const fromPeer = peer === undefined ? '' : differenceOf(points, peer.points, query, !query.hasRate);
    const fromBroker = broker === undefined ? '' : differenceOf(points, broker.points, query, true);
    const problem =
      asked.problem || (fromPeer && `unlike ${PEER}: ${fromPeer}`) || (fromBroker && `unlike 1 broker: ${fromBroker}`);
    if (problem !== '') process.exitCode = 1;
    if (server.name === PEER) ofPeer.set(query, asked);
    else if (broker === undefined) ofBroker.set(query, asked);
    const column = (ms: number, peerMs?: number) =>
      `${ms.toFixed(0).padStart(6)} ms${peerMs === undefined ? '' : ` ${(ms / peerMs).toFixed(2)} ×`}`.padEnd(19);
    const agreement = query.hasRate ? 'the same series and times' : 'the same answer';
    const note = problem || (peer === undefined ? '' : agreement);
    const text = `${column(firstMs, peer?.firstMs)}${column(againMs, peer?.againMs)}${note}`.trimEnd();
    report.progress('');
    report.row(`month, ${server.name}: ${query.title}`, text, { firstMs, againMs, problem });
  };
}
