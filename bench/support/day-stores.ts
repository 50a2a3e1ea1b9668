// Three brokers, and perhaps VictoriaMetrics, that get the same day of a fleet. The clocks of the brokers follow the samples, so each hour
// becomes a file.
import { cpSync, existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { relative } from 'node:path';
import { HOUR_MS, MINUTE_MS } from '../../src/core/base/text/units.ts';
import type { BenchFlags } from '../flags.ts';
import { startBrokers } from './brokers.ts';
import { sleep } from './children.ts';
import { DEFAULT_MEMORY, PEER, post, startVictoria, whenQuiet } from './exporter-client.ts';
import { createQueues, type ExporterFleet, type Request, type Template } from './exporter-fleet.ts';
import type { Report } from './figures.ts';
import { QUICK_HISTORY, whenWritten } from './history-files.ts';
import { usageOf } from './process-usage.ts';
import { type Store, whenStored } from './store.ts';

export interface DayOptions extends BenchFlags {
  readonly templates: readonly Template[];
  readonly hosts: number;
  readonly hours: number;
  /** In percent. */
  readonly churn: number;
  readonly shards: number;
  readonly port: number;
  /** The directory for a copy of the loaded day; '' for none. */
  readonly keep: string;
}

/** A day that was sent. */
export interface Day {
  readonly fleet: ExporterFleet;
  readonly hours: number;
  /** The cluster has stored both, so a day that is used again has its own. */
  readonly shards: number;
  readonly port: number;
  /** The time of the next scrape. */
  readonly endMs: number;
}

export interface DayStore extends Store {
  readonly name: string;
  readonly url: string;
}

export interface DayStores {
  /** The brokers come first. */
  readonly all: readonly DayStore[];
  /** The time on the clocks of the brokers. */
  now(): number;
  advanceTo(time: number): void;
  send(request: Request): Promise<unknown>;
  /** The most memory that a server and its children have had together, by the name of its store. */
  readonly peakBytes: ReadonlyMap<string, number>;
  stop(): Promise<void>;
}

/** Series end in every fleet. Without that, the default memory would answer for the whole day of 30 hosts, and no file would be read. */
const CHURN_PERCENT = 2;
const WATCH_MS = 250;

async function startStores(options: DayOptions, { shards, port }: Day, time: number): Promise<DayStores> {
  const directory = `${options.directory}/day`;
  const clockFile = `${options.directory}/clock`;
  let behindMs = 0;
  function setClock(to: number): void {
    behindMs = Date.now() - to;
    writeFileSync(`${clockFile}.next`, `${behindMs}`);
    renameSync(`${clockFile}.next`, clockFile);
  }
  setClock(time);
  const env = { ...QUICK_HISTORY, BENCH_CLOCK_FILE: clockFile };
  const brokers = await startBrokers(`${directory}/vedette`, port, shards, { memory: DEFAULT_MEMORY, env });
  const victoria = options.peers ? await startVictoria(`${directory}/peer`, port + 20) : null;
  const all = [
    { ...brokers, name: 'vedette', url: `http://127.0.0.1:${port + 1}/prometheus` },
    ...(victoria === null ? [] : [{ ...victoria, name: PEER, url: `http://127.0.0.1:${port + 20}` }]),
  ];
  const peakBytes = new Map<string, number>();
  const watch = setInterval(() => {
    for (const { name, processes } of all)
      peakBytes.set(name, Math.max(peakBytes.get(name) ?? 0, usageOf(processes).familyBytes));
  }, WATCH_MS);
  return {
    all,
    peakBytes,
    now: () => Date.now() - behindMs,
    advanceTo(to) {
      if (to <= Date.now() - behindMs) return;
      setClock(to);
      for (const broker of brokers.processes) broker.kill('SIGUSR2');
    },
    send: (request) => Promise.all(all.map(({ url }) => post(url, request))),
    async stop() {
      clearInterval(watch);
      await Promise.all(all.map((store) => store.stop()));
    },
  };
}

/** Loads the day, or copies it from `keep`. The stores are running when this returns. */
export async function openDay(options: DayOptions, report: Report): Promise<{ day: Day; stores: DayStores }> {
  const { keep, templates, hosts, hours, shards, port } = options;
  const directory = `${options.directory}/day`;
  if (keep === '' || !existsSync(`${keep}/day.json`)) {
    const fleet = { templates, hosts, churn: (options.churn || CHURN_PERCENT) / 100, scrapeMs: MINUTE_MS };
    // Half of the last hour is in no file.
    const endMs = Math.floor(Date.now() / HOUR_MS) * HOUR_MS - HOUR_MS / 2;
    const day = { fleet, hours, shards, port, endMs };
    const stores = await startStores(options, day, endMs - hours * HOUR_MS);
    await load(day, stores, options, report);
    if (keep === '') return { day, stores };
    await stores.stop();
    mkdirSync(keep, { recursive: true });
    cpSync(directory, keep, { recursive: true });
    writeFileSync(`${keep}/day.json`, JSON.stringify({ ...day, stoppedMs: stores.now() }));
  } else cpSync(keep, directory, { recursive: true, filter: (path) => relative(keep, path) !== 'month' });
  const day = JSON.parse(readFileSync(`${keep}/day.json`, 'utf8')) as Day & { readonly stoppedMs: number };
  const stores = await startStores(options, day, day.stoppedMs);
  for (const store of stores.all) await whenQuiet(store, 1);
  return { day, stores };
}

async function load({ fleet, hours, endMs }: Day, stores: DayStores, options: DayOptions, report: Report) {
  const queues = createQueues(fleet);
  const before = stores.all.map(({ processes }) => usageOf(processes).cpuSeconds);
  const whenAllWritten = () => Promise.all([1, 3, 5].map((n) => whenWritten(`127.0.0.1:${options.port + n}`)));
  let samples = 0;
  for (let time = endMs - hours * HOUR_MS; time < endMs; time += fleet.scrapeMs) {
    report.progress(`a day: ${Math.ceil((endMs - time) / HOUR_MS)} hours are left`);
    stores.advanceTo(time + fleet.scrapeMs / 2);
    // At the real pace, the files of an hour are written long before the next hour ends.
    if (time % HOUR_MS === HOUR_MS / 2) await whenAllWritten();
    await Promise.all(
      queues.map(async (requestsAt) => {
        for (const request of requestsAt(time)) {
          await stores.send(request);
          samples += request.samples;
        }
      }),
    );
  }
  report.progress('');
  stores.advanceTo(endMs);
  await whenAllWritten();
  for (const [at, store] of stores.all.entries()) {
    if (store.name === PEER) await fetch(`${store.url}/internal/force_flush`);
    await whenStored(store, samples);
    const { cpuSeconds } = await whenQuiet(store, options.seconds);
    const cpu = ((cpuSeconds - (before[at] ?? 0)) / store.copies / samples) * 1e6;
    report.row(`day, ${store.name}: CPU/million, each copy`, `${cpu.toFixed(2)} s`, cpu);
    const bytes = stores.peakBytes.get(store.name) ?? 0;
    report.row(`day, ${store.name}: peak memory while loading`, `${Math.round(bytes / 2 ** 20)} MB`, bytes);
  }
}

/** Goes on sending at the real pace, after the scrapes that are due. Returns a function that stops it. */
export async function keepSending({ fleet, endMs }: Day, stores: DayStores): Promise<() => Promise<void>> {
  const queues = createQueues(fleet);
  const requestsAt = (time: number) => queues.flatMap((queue) => [...queue(time)]);
  let time = endMs;
  for (; time + fleet.scrapeMs < stores.now(); time += fleet.scrapeMs)
    for (const request of requestsAt(time)) await stores.send(request);
  let requests = requestsAt(time);
  let isStopped = false;
  const sending = (async () => {
    for (; ; requests = requestsAt((time += fleet.scrapeMs)))
      for (const [at, request] of requests.entries()) {
        while (stores.now() < time + (fleet.scrapeMs * at) / requests.length) {
          await sleep(100);
          if (isStopped) return;
        }
        await stores.send(request);
      }
  })();
  return () => {
    isStopped = true;
    return sending;
  };
}
