// Measures the query engine of one broker alone, in this process.
import { createInlinePool, type ReducePool } from '../../src/actors/query/pool/reduce-pool.ts';
import { createReader } from '../../src/actors/query/reader/create-reader.ts';
import { createThreadPool } from '../../src/actors/query/pool/thread-pool.ts';
import { SeriesMemory } from '../../src/actors/cluster/shard/series/series-memory.ts';
import { SeriesStore } from '../../src/actors/cluster/shard/series/series-store.ts';
import { createHotWindow } from '../../src/actors/cluster/shard/window/hot-window.ts';
import { schemaOf } from '../../src/actors/cluster/shard/schemas.ts';
import { createWindowBudget } from '../../src/actors/cluster/shard/window/window-budget.ts';
import { parseFunction } from '../../src/core/data/compute/functions.ts';
import { merge } from '../../src/core/data/compute/partial.ts';
import { reduce } from '../../src/core/data/compute/reduce.ts';
import type { ReduceRequest } from '../../src/core/data/compute/request.ts';
import type { HostId } from '../../src/core/base/ids.ts';
import { pack } from '../../src/core/data/model/series-codec.ts';
import { finish } from '../../src/core/base/work.ts';
import { createInspector } from '../../src/streams/charts/inspector.ts';
import { createRealClock } from '../../src/streams/time/real-clock.ts';
import { ms, now, type Report, spreadOf } from './figures.ts';
import { createFleet } from './fleet.ts';

export interface QueryBench {
  readonly flags: {
    readonly seconds: number;
    readonly hosts: number;
    readonly metrics: number;
    readonly shards: number;
  };
  readonly report: Report;
}

export const RANGE_SECONDS = 300;

/** Adds one row of each host every second, as agents do. */
function fill({ flags, report }: QueryBench, endMs: number, seconds: number) {
  const budget = createWindowBudget(() => Number.POSITIVE_INFINITY);
  const shards = Array.from({ length: flags.shards }, (_, id) => ({
    id,
    window: createHotWindow(budget),
    series: new SeriesStore(new SeriesMemory(() => 0)),
    hosts: new Map(),
  }));
  const fleet = createFleet(flags.hosts, flags.metrics);
  const schema = schemaOf(fleet.metrics.map((metric) => ({ metric, labels: {}, unit: '1', kind: 'gauge' })));
  const allHosts = Array.from({ length: flags.hosts }, (_, host) => host);
  for (let second = seconds - 1; second >= 0; second--) {
    report.progress(`filling the windows: ${seconds - second} of ${seconds} s`);
    const { timestamps, hosts } = fleet.report(allHosts, [endMs - second * 1_000]);
    hosts.forEach(({ host, values }, at) =>
      shards[at % shards.length]?.window.add({ host: host as HostId, schema, timestamps, packed: pack(values) }),
    );
  }
  return { budget, shards };
}

/** Measures queries without the network. */
export async function benchEngine(bench: QueryBench): Promise<void> {
  const { flags, report } = bench;
  const endMs = Math.floor(Date.now() / 1_000) * 1_000;
  const { budget, shards } = fill(bench, endMs, RANGE_SECONDS);
  const request = (fn: string): ReduceRequest => ({
    fn: parseFunction(fn),
    metrics: ['bench_gauge_7'],
    hosts: [],
    labels: {},
    by: ['host'],
    stepMs: null,
    top: { k: 10, lowest: false, rest: false },
    startMs: endMs - (RANGE_SECONDS - 1) * 1_000,
    endMs,
  });
  const clock = createRealClock();
  const threads = createThreadPool({ id: 'pool', clock, inspector: createInspector({ clock }) });
  const QUERIES: readonly (readonly [string, ReducePool, ReduceRequest])[] = [
    ['top 10 by average', threads, request('avg')],
    ['top 10 by p95', threads, request('p95')],
    ['top 10 by average, in TypeScript, in the loop', createInlinePool(reduce), request('avg')],
  ];

  report.heading(
    `${flags.hosts.toLocaleString('en')} hosts × ${flags.metrics} metrics, ${RANGE_SECONDS} s`,
    '   median       p99   in the loop',
  );
  for (const [name, pool, query] of QUERIES) {
    const { reduce: run } = createReader({ budget, pool });
    const latencies: number[] = [];
    const inLoop: number[] = [];
    for (let began = now(), until = began + flags.seconds * 1_000, warm = began + 500; began < until; began = now()) {
      const reducing = run(shards, query);
      const posted = now();
      finish(merge(query, [await reducing]));
      if (began < warm) continue;
      latencies.push(now() - began);
      inLoop.push(posted - began);
    }
    const [whole, loop] = [spreadOf(latencies), spreadOf(inLoop)];
    report.row(name, [whole.median, whole.p99, loop.median].map((value) => ms(value).padStart(9)).join(' '), {
      whole,
      loop,
    });
  }
  await threads.close();
}
