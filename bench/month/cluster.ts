// Gives brokers the files of a month. They must also know that these hosts have older samples, and their logs must be as long as the files
// say. A small import, repeated for each entry, does both. Then the files take the place of their own, and the last minutes are sent.
import { cpSync, rmSync, writeFileSync } from 'node:fs';
import { compressSnappy } from '../../src/actors/base/stores/snappy.ts';
import { historyDirectories } from '../../src/actors/storage/history/files/shard-files.ts';
import { createMonitorClients } from '../../src/actors/transports/grpc/grpc-client.ts';
import { prometheus } from '../../src/core/data/proto/proto.ts';
import { MINUTE_MS } from '../../src/core/base/text/units.ts';
import { startBrokers } from '../support/brokers.ts';
import { sleep } from '../support/children.ts';
import { DEFAULT_MEMORY, post } from '../support/exporter-client.ts';
import { QUICK_HISTORY, whenWritten } from '../support/history-files.ts';
import { type Store, whenStored } from '../support/store.ts';
import { type HostSpan, hostsOf, LIVE_MS, type SampleSet, seriesIn } from './sets.ts';

export interface ClusterPlan {
  readonly set: SampleSet;
  /** The data directory that `fillHistory` has written, and its `entries`. */
  readonly filled: string;
  readonly entries: number;
  readonly live: readonly HostSpan[];
  readonly directory: string;
  readonly port: number;
  readonly count: number;
}

const IMPORT_ATTEMPTS = 20;

function bodyOf(all: readonly { labels: Record<string, string>; values: Float64Array }[], times: Float64Array) {
  const timeseries = all.map(({ labels, values }) => ({
    labels: Object.entries(labels)
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([name, value]) => ({ name, value })),
    samples: Array.from(times, (timestamp, at) => ({ timestamp, value: values[at] ?? 0 })),
  }));
  return new Uint8Array(compressSnappy(prometheus.WriteRequest.encode({ timeseries }).finish()));
}

async function importMarks({ set, entries, port }: ClusterPlan): Promise<void> {
  const clients = createMonitorClients();
  const marks = hostsOf(set).map((instance) => ({
    labels: { __name__: 'bench_mark', instance, job: 'node' },
    values: Float64Array.of(0),
  }));
  const body = bodyOf(marks, Float64Array.of(set.endMs - 1));
  for (let done = 0, failures = 0; done <= entries; ) {
    try {
      await clients.get(`127.0.0.1:${port}`).import({ body });
      done++;
    } catch (error) {
      // A new cluster refuses imports until all its brokers have told their versions.
      if (++failures === IMPORT_ATTEMPTS) throw error;
      await sleep(1_000);
    }
  }
  clients.close();
}

/** @returns a function that starts the brokers again, with additional environment variables. They are stopped when this returns. */
export async function createCluster(plan: ClusterPlan): Promise<(env: Record<string, string>) => Promise<Store>> {
  const { set, directory, port, count } = plan;
  const clockFile = `${directory}.clock`;
  const setClock = (time: number) => writeFileSync(clockFile, `${Date.now() - time}`);
  const start = (env: Record<string, string>) =>
    startBrokers(directory, port, set.shards, {
      count,
      memory: DEFAULT_MEMORY,
      env: { ...QUICK_HISTORY, BENCH_CLOCK_FILE: clockFile, BENCH_USUAL_PACE: '1', ...env },
    });

  setClock(set.endMs + MINUTE_MS);
  const empty = await start({});
  await importMarks(plan);
  await empty.stop();
  for (let n = 1; n <= count; n++)
    for (const kind of ['directory', 'lists'] as const) {
      const own = historyDirectories(`${directory}/b${n}`)[kind];
      rmSync(own, { recursive: true, force: true });
      cpSync(historyDirectories(plan.filled)[kind], own, { recursive: true });
    }

  setClock(set.endMs + LIVE_MS);
  const brokers = await start({});
  const url = `http://127.0.0.1:${port + 1}/prometheus`;
  for (const span of plan.live) await post(url, { body: bodyOf(seriesIn(set, span), span.times), samples: 0 });
  await whenStored(
    brokers,
    plan.live.reduce((sum, { values }) => sum + values.length, 0),
  );
  for (let n = 0; n < count; n++) await whenWritten(`127.0.0.1:${port + 2 * n + 1}`);
  await brokers.stop();
  return start;
}
