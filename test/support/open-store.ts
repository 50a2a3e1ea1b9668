// Opens the history's store on a real disk.
import { blockTools } from '../../src/actors/history/blocks/node-tools.ts';
import { createHistoryStore, type HistoryStorePorts } from '../../src/actors/history/create-history-store.ts';
import { createEngineClient, type EngineClient, type EngineProcesses } from '../../src/actors/history/engine-client.ts';
import type { HistoryEngine } from '../../src/actors/history/history-engine.ts';
import type { HistoryStore } from '../../src/actors/history/history-store.ts';
import { createNodeDisk } from '../../src/actors/stores/node-disk.ts';
import { engineProcesses } from '../../src/actors/transports/engine-processes.ts';
import { createInspector } from '../../src/streams/inspector.ts';
import { createRandom } from '../../src/streams/random.ts';
import { createRealClock } from '../../src/streams/real-clock.ts';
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

export type StoreOptions = Partial<HistoryStorePorts> & Pick<HistoryStorePorts, 'directory' | 'engine'>;

/** By default, the store writes blocks, keeps them for ever, and has no copy in Parquet. */
export const openStore = (options: StoreOptions): HistoryStore =>
  createHistoryStore({
    disk: createNodeDisk(),
    tools: blockTools,
    clock: createRealClock(),
    retention: FOREVER,
    usesBlocks: () => true,
    keepsParquet: false,
    warn: () => {},
    ...options,
  });
