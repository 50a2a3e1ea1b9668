// Sends samples to a store and asks it queries, for all parts of `bench exporters`.
import { median } from '../flags.ts';
import { versionOf } from '../peers/programs.ts';
import { startPeer, UNCACHED, VICTORIA_METRICS } from '../peers/time-series.ts';
import { sleep } from './children.ts';
import type { Request } from './exporter-fleet.ts';
import { now } from './figures.ts';
import { usageOf } from './process-usage.ts';
import type { Store } from './store.ts';

/** The default of `vedette broker`. */
export const DEFAULT_MEMORY = '512M';
export const PEER = 'VictoriaMetrics';
const QUERY_RUNS = 5;
const RETRIES_MAX = 20;
/** A server that uses less than this share of a core has finished the work that it put off. */
const QUIET_CORES = 0.06;
const QUIET_ROUNDS_MAX = 24;

/** Starts VictoriaMetrics without its cache of results. Returns null if it is missing. */
export async function startVictoria(
  directory: string,
  port: number,
  more: readonly string[] = [],
): Promise<Store | null> {
  if (versionOf(PEER) === null) return null;
  const flags = (data: string, address: string) => [...VICTORIA_METRICS.flags(data, address), ...UNCACHED, ...more];
  return startPeer({ ...VICTORIA_METRICS, flags }, directory, port);
}

export interface AskedRange {
  readonly startMs: number;
  readonly endMs: number;
  readonly stepMs: number;
}

export const rangePath = (query: string, { startMs, endMs, stepMs }: AskedRange): string =>
  `query_range?${new URLSearchParams({ query, start: `${startMs / 1000}`, end: `${endMs / 1000}`, step: `${stepMs / 1000}` })}`;

/** The paths of the queries, by their titles. None may use a cached result. @param window has four or five samples of a series. */
export function dashboardQueries(asked: AskedRange, window: string): Record<string, string> {
  const span = { start: `${asked.startMs / 1000}`, end: `${asked.endMs / 1000}` };
  const range = (query: string) => `${rangePath(query, asked)}&nocache=1`;
  const instant = (query: string) => `query?${new URLSearchParams({ query, time: span.end, nocache: '1' })}`;
  const values = (label: string) => `label/${label}/values?${new URLSearchParams({ ...span, nocache: '1' })}`;
  const cpuBusy = '1 - avg by (instance) (rate(node_cpu_seconds_total{mode="idle"}[5m]))';
  return {
    'one host, CPU by mode': range(`sum by (mode) (rate(node_cpu_seconds_total{instance="host-1:9100"}[${window}]))`),
    'all hosts, load': range('node_load1'),
    'all hosts, CPU busy': range(cpuBusy),
    'all hosts, network peaks': range(`max by (instance) (irate(node_network_receive_bytes_total[${window}]))`),
    'rule: CPU busy now': instant(cpuBusy),
    'rule: memory trend': instant('predict_linear(node_memory_MemAvailable_bytes[1h], 3600)'),
    'changes over everything': instant(`sum(changes(node_load1[${(asked.endMs - asked.startMs) / 60_000}m]))`),
    'count of all series': instant('count({job="node"})'),
    'names of hosts': values('instance'),
    'names of metrics': values('__name__'),
    'names of labels': `labels?${new URLSearchParams({ ...span, nocache: '1' })}`,
  };
}

/** Repeats a request after the errors after which Prometheus would. */
export async function post(url: string, { body }: Request): Promise<void> {
  const headers = { 'content-type': 'application/x-protobuf', 'content-encoding': 'snappy' };
  for (let attempt = 0; ; attempt++) {
    const answer = await fetch(`${url}/api/v1/write`, { method: 'POST', headers, body });
    const text = await answer.text();
    if (answer.ok) return;
    const mayPass = answer.status >= 500 || answer.status === 429;
    if (!mayPass || attempt === RETRIES_MAX) throw new Error(`${url} answered ${answer.status}: ${text}`);
    await sleep(Math.min(2_000, 50 << attempt));
  }
}

/** Work that was put off, such as writing files, counts. */
export async function whenQuiet({ processes }: Store, seconds: number) {
  let usage = usageOf(processes);
  for (
    let round = 0, cores = Number.POSITIVE_INFINITY;
    cores > QUIET_CORES * processes.length && round < QUIET_ROUNDS_MAX;
    round++
  ) {
    await sleep(seconds * 1000);
    const before = usage;
    usage = usageOf(processes);
    cores = (usage.cpuSeconds - before.cpuSeconds) / seconds;
  }
  return usage;
}

interface Answer {
  readonly data?: readonly unknown[] | { readonly result: readonly unknown[] };
  readonly error?: string;
  readonly warnings?: readonly string[];
}

/** The median time. An answer that failed, is empty or has a warning is no fair comparison, so the problem is shown beside it. */
export async function timeQuery(
  url: string,
  runs = QUERY_RUNS,
): Promise<{ tookMs: number; firstMs: number; problem: string }> {
  const times: number[] = [];
  let problem = '';
  while (times.length < runs && problem === '') {
    const began = now();
    const text = await (await fetch(url)).text();
    times.push(now() - began);
    const { data = [], error, warnings = [] } = JSON.parse(text) as Answer;
    problem =
      error ?? warnings[0] ?? (('result' in data ? data.result : data).length === 0 ? 'the answer is empty' : '');
  }
  return { tookMs: median(times), firstMs: times[0] ?? 0, problem };
}
