// Opens the history's store on a real disk.
import { blockTools } from '../../src/actors/storage/history/blocks/node-tools.ts';
import { createHistoryStore, type HistoryStorePorts } from '../../src/actors/storage/history/create-history-store.ts';
import { createEngine } from '../../src/actors/storage/history/engine/engine.ts';
import {
  createEngineClient,
  type EngineClient,
  type EngineProcesses,
} from '../../src/actors/storage/history/engine/engine-client.ts';
import type { HistoryEngine } from '../../src/actors/storage/history/engine/history-engine.ts';
import type { HistorySamples, HistoryStore } from '../../src/actors/storage/history/history-store.ts';
import { createNodeDisk } from '../../src/actors/base/stores/disk/node-disk.ts';
import { engineProcesses } from '../../src/actors/transports/host/engine-processes.ts';
import { selectSeries } from '../../src/core/data/prometheus/selector.ts';
import type { Matcher } from '../../src/core/data/promql/syntax.ts';
import { finish } from '../../src/core/base/work.ts';
import { createInspector } from '../../src/streams/charts/inspector.ts';
import { createRandom } from '../../src/streams/random.ts';
import { createRealClock } from '../../src/streams/time/real-clock.ts';
import type { Pace } from '../../src/streams/run-work.ts';

export const FOREVER = { rawMs: 1e15, minuteMs: 1e15, bytesMax: 1e15 };

/** For queries that never pause. */
export const noPause: Pace = () => null;

/** The engine in a child process, which starts at the first call. The test must stop it. */
export function startEngine(processes: EngineProcesses = engineProcesses): EngineClient {
  const clock = createRealClock();
  return createEngineClient({
    id: 'b1/history',
    processes,
    clock,
    inspector: createInspector({ clock }),
    random: createRandom(1),
    warn: () => {},
  });
}

/** Starting a process takes longer than most tests, so stores share an engine, and do not stop it. */
export const shared = (engine: HistoryEngine): EngineClient => ({ ...engine, stop() {} });

/** The engine in this process. It is quicker than a child process, which has a low priority. */
export const engineHere = (): EngineClient => shared(createEngine({ disk: createNodeDisk(), tools: blockTools }));

export type StoreOptions = Partial<HistoryStorePorts> & Pick<HistoryStorePorts, 'directory' | 'engine'>;

/** By default, the store keeps its blocks for ever. */
export const openStore = (options: StoreOptions): HistoryStore =>
  createHistoryStore({
    disk: createNodeDisk(),
    tools: blockTools,
    clock: createRealClock(),
    retention: FOREVER,
    warn: () => {},
    ...options,
  });

export const selecting = (matchers: readonly Matcher[]) => finish(selectSeries(matchers));

/** Reads the samples of shard 0 as PromQL does. By default, it reads all series of the hosts. `ends` are the times of stale markers. */
export async function samplesIn(
  store: HistoryStore,
  query: Pick<HistorySamples, 'hosts' | 'startMs' | 'endMs'> & Partial<HistorySamples>,
) {
  const found = await store.samples(
    { shard: 0, recent: [], selector: selecting([]), seriesMax: 1e6, ...query },
    noPause,
  );
  if (found.kind !== 'found') throw new Error(`too many ${found.of}`);
  const series = [];
  for await (const batch of found.batches)
    for (const one of batch) {
      const { times, values, ends } = finish(one.read());
      series.push({
        host: one.host,
        metric: one.definition.metric,
        times: [...times],
        values: [...values],
        ends: [...ends],
      });
    }
  found.close();
  series.sort((a, b) => a.host.localeCompare(b.host) || a.metric.localeCompare(b.metric));
  return { series, missingThroughMs: found.missingThroughMs() };
}
