// The queries of somebody who keeps the pages open: those of **Hosts**, **Top** and one host, and a dashboard in PromQL. All show the last hour.
import { describeError } from '../../src/core/base/errors.ts';
import { forEachConcurrently } from '../../src/streams/concurrency.ts';
import { sleep } from '../support/children.ts';
import { now } from '../support/figures.ts';
import { Latencies } from './target.ts';

export interface Viewer {
  readonly answers: Latencies;
  /** The messages of the queries that failed. */
  readonly failures: readonly string[];
  stop(): Promise<void>;
}

const REFRESH_MS = 10_000;
/** A browser opens so many connections. */
const AT_ONCE = 6;
const CPU = 'system.cpu.utilization';

const path = (route: string, query: Record<string, string>): string => `${route}?${new URLSearchParams(query)}`;

function panelsOf(host: string): string[] {
  const end = Math.floor(Date.now() / 15_000) * 15;
  const range = { start: `${end - 3_600}`, end: `${end}`, step: '15' };
  return [
    'avg(system_cpu_utilization_ratio)',
    'topk(10, system_memory_utilization_ratio)',
    'sum by (instance) (rate(system_network_io_bytes_total[1m]))',
    'max by (instance) (system_filesystem_utilization_ratio)',
    `rate(system_cpu_time_seconds_total{instance="${host}"}[1m])`,
    `rate(system_disk_io_bytes_total{instance="${host}"}[1m])`,
    `system_memory_usage_bytes{instance="${host}"}`,
  ].map((query) => path('/prometheus/api/v1/query_range', { query, ...range }));
}

const pagesOf = (host: string, start = '-1h'): string[] => [
  '/api/v1/hosts',
  '/api/v1/alerts',
  path('/api/v1/aggregate', { metric: CPU, fn: 'avg', by: 'host', step: '30s', start }),
  path('/api/v1/topk', { metric: CPU, fn: 'avg', other: 'true', start }),
  path('/api/v1/programs', { by: 'cpu', start }),
  path(`/api/v1/hosts/${host}/metrics`, { metrics: 'system.*', fn: 'avg', step: '10s', start }),
];

/** @param ask gets the number of the refresh, so that each broker can have its turn. */
export function startViewer(hosts: readonly string[], ask: (path: string, refresh: number) => Promise<string>): Viewer {
  const answers = new Latencies();
  const failures: string[] = [];
  let isStopped = false;

  async function refresh(number: number): Promise<void> {
    const host = hosts[number % hosts.length] ?? '';
    await forEachConcurrently([...pagesOf(host), ...panelsOf(host)], AT_ONCE, async (asked) => {
      const began = now();
      try {
        // The name of a metric may change, and a query without a result would be no load.
        if ((await ask(asked, number)).includes('"result":[]')) throw new Error(`${asked} found nothing`);
        answers.add(Math.round(now() - began));
      } catch (error) {
        failures.push(describeError(error));
      }
    });
  }

  async function view(): Promise<void> {
    for (let number = 0, dueAt = now(); !isStopped; await sleep(100)) {
      if (now() < dueAt) continue;
      dueAt = now() + REFRESH_MS;
      await refresh(number++);
    }
  }

  const viewing = view();
  return {
    answers,
    failures,
    stop() {
      isStopped = true;
      return viewing;
    },
  };
}
