// Opens the history of a data directory as a broker with default flags does.
import { blockTools } from '../../src/actors/storage/history/blocks/node-tools.ts';
import { createHistoryStore } from '../../src/actors/storage/history/create-history-store.ts';
import { createEngineClient } from '../../src/actors/storage/history/engine/engine-client.ts';
import type { HistoryStore } from '../../src/actors/storage/history/history-store.ts';
import { historyDirectories } from '../../src/actors/storage/history/files/shard-files.ts';
import { createNodeDisk } from '../../src/actors/base/stores/disk/node-disk.ts';
import { engineProcesses } from '../../src/actors/transports/host/engine-processes.ts';
import { DAY_MS } from '../../src/core/base/text/units.ts';
import { createInspector } from '../../src/streams/charts/inspector.ts';
import { createRandom } from '../../src/streams/random.ts';
import { createRealClock } from '../../src/streams/time/real-clock.ts';

const RETENTION = { rawMs: 7 * DAY_MS, minuteMs: 400 * DAY_MS, bytesMax: Number.POSITIVE_INFINITY };

const warn = (message: string): void => void process.stderr.write(`${message}\n`);

export function openStore(data: string): HistoryStore {
  const clock = createRealClock();
  const engine = createEngineClient({
    id: 'bench/history',
    processes: engineProcesses,
    clock,
    inspector: createInspector({ clock }),
    warn,
    random: createRandom('history'),
  });
  return createHistoryStore({
    disk: createNodeDisk(),
    ...historyDirectories(data),
    engine,
    tools: blockTools,
    clock,
    retention: RETENTION,
    warn,
  });
}
