// level: slow
// watchdog: 300s
import { createHistoryDisk, createMemoryHistory, FOR_EVER } from '../../scenarios/engine/world/memory-history.ts';
import { blockTools } from '../../src/actors/storage/history/blocks/node-tools.ts';
import { createHistoryStore } from '../../src/actors/storage/history/create-history-store.ts';
import { createEngineClient } from '../../src/actors/storage/history/engine/engine-client.ts';
import type { HistoryStore } from '../../src/actors/storage/history/history-store.ts';
import { createNodeDisk } from '../../src/actors/base/stores/disk/node-disk.ts';
import { engineProcesses } from '../../src/actors/transports/host/engine-processes.ts';
import { createInspector } from '../../src/streams/charts/inspector.ts';
import { createRandom } from '../../src/streams/random.ts';
import { createRealClock } from '../../src/streams/time/real-clock.ts';
import { openBlockWriter, writingConverted } from '../support/old-parquet.ts';
import { tempDirectory } from '../support/temp.ts';
import { historyContract, type HistoryUnderTest } from './history-contract.ts';

const clock = createRealClock();
const engine = createEngineClient({
  id: 'b1/history',
  processes: engineProcesses,
  clock,
  random: createRandom(1),
  inspector: createInspector({ clock }),
  warn: () => {},
});

/** @param oldParts the number of parts that an earlier release has stored in Parquet. */
function onDisk(oldParts: number): HistoryUnderTest {
  const directory = tempDirectory('history');
  const writer = openBlockWriter();
  let parts = 0;
  function open(): HistoryStore {
    const store = createHistoryStore({
      disk: createNodeDisk(),
      directory,
      // Starting a process takes longer than most tests, so all share one.
      engine: { ...engine, stop() {} },
      tools: blockTools,
      clock,
      retention: FOR_EVER,
      warn: () => {},
    });
    const old = writingConverted(store, writer);
    return { ...store, store: (...part) => (parts < oldParts ? old : store).store(...part).then(() => void parts++) };
  }
  return { store: open(), reopen: async () => open(), close: async () => {} };
}

historyContract('blocks in memory', async () => {
  const disk = createHistoryDisk();
  const open = () => createMemoryHistory(clock, { disk });
  return { store: open(), reopen: async () => open(), close: async () => {} };
}).run();

historyContract('converted blocks', async () => onDisk(Number.POSITIVE_INFINITY)).run();
historyContract('converted blocks, and others after the first part', async () => onDisk(1)).run();

const blocks = historyContract('blocks', async () => onDisk(0));
blocks.after(() => engine.stop());
blocks.run();
