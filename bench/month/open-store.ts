// Opens the history of a data directory as a broker with default flags does.
import { createEngineClient } from '../../src/actors/history/engine-client.ts';
import type { HistoryStore } from '../../src/actors/history/history-store.ts';
import { createParquetStore } from '../../src/actors/history/parquet-store.ts';
import { historyDirectories } from '../../src/actors/history/shard-files.ts';
import { crc32c } from '../../src/actors/stores/native-functions.ts';
import { createNodeDisk } from '../../src/actors/stores/node-disk.ts';
import { engineProcesses } from '../../src/actors/transports/engine-processes.ts';
import { DAY_MS } from '../../src/core/units.ts';
import { createInspector } from '../../src/streams/inspector.ts';
import { createRandom } from '../../src/streams/random.ts';
import { createRealClock } from '../../src/streams/real-clock.ts';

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
  const disk = createNodeDisk();
  return createParquetStore({ disk, ...historyDirectories(data), engine, retention: RETENTION, crc32c, warn });
}
