// level: slow
// watchdog: 120s
import { createEngineClient } from '../../src/actors/history/engine-client.ts';
import { createParquetStore } from '../../src/actors/history/parquet-store.ts';
import { createNodeDisk } from '../../src/actors/stores/node-disk.ts';
import { engineProcesses } from '../../src/actors/transports/engine-processes.ts';
import { crc32c } from '../../src/core/crc32c.ts';
import { createInspector } from '../../src/streams/inspector.ts';
import { createRandom } from '../../src/streams/random.ts';
import { createRealClock } from '../../src/streams/real-clock.ts';
import { createMemoryHistory, type StoredPart } from '../../scenarios/engine/world/memory-history.ts';
import { tempDirectory } from '../support/temp.ts';
import { historyContract } from './history-contract.ts';

const FOREVER = { rawMs: 1e15, minuteMs: 1e15, bytesMax: 1e15 };

historyContract('in memory', async () => {
  const parts: StoredPart[] = [];
  return {
    store: createMemoryHistory(parts),
    reopen: async () => createMemoryHistory(parts),
    close: async () => {},
  };
}).run();

const clock = createRealClock();
const engine = createEngineClient({
  id: 'b1/history',
  processes: engineProcesses,
  clock,
  random: createRandom(1),
  inspector: createInspector({ clock }),
  warn: () => {},
});

const parquetFiles = historyContract('Parquet files', async () => {
  const directory = tempDirectory('history');
  const open = () =>
    createParquetStore({
      disk: createNodeDisk(),
      directory,
      // Starting a process takes longer than most tests, so all share one.
      engine: { ...engine, stop() {} },
      retention: FOREVER,
      crc32c,
      warn: () => {},
    });
  let store = open();
  return {
    store,
    async reopen() {
      store.stop();
      store = open();
      return store;
    },
    close: async () => store.stop(),
  };
});
parquetFiles.after(() => engine.stop());
parquetFiles.run();
