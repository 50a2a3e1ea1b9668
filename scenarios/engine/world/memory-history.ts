// The history of a simulated broker: the real store and its engine in one process, with blocks on a disk in memory.
import { createHistoryStore } from '../../../src/actors/storage/history/create-history-store.ts';
import { createEngine } from '../../../src/actors/storage/history/engine/engine.ts';
import type { HistoryStore } from '../../../src/actors/storage/history/history-store.ts';
import { historyDirectories } from '../../../src/actors/storage/history/files/shard-files.ts';
import type { BlockTools } from '../../../src/core/data/blocks/format.ts';
import { unpackColumn } from '../../../src/core/data/blocks/unpack-column.ts';
import { crc32c } from '../../../src/core/base/crc32c.ts';
import { historyFile } from '../../../src/core/data/history/files.ts';
import type { Retention } from '../../../src/core/data/history/retention.ts';
import type { Clock } from '../../../src/streams/time/clock.ts';
import { createMemoryDisk, type MemoryDisk } from './memory-disk.ts';
import { withPaddedBlocks } from './padded-blocks.ts';

/** The lab runs in a browser, which has no zlib. So nothing is deflated, and no other program can read these blocks. */
const tools: BlockTools = { crc32c, unpack: unpackColumn, deflate: (bytes) => bytes, inflate: (bytes) => bytes };

export const FOR_EVER: Retention = {
  rawMs: Number.POSITIVE_INFINITY,
  minuteMs: Number.POSITIVE_INFINITY,
  bytesMax: Number.POSITIVE_INFINITY,
};

/** This disk answers within the same virtual moment. Released scenario files leave the history no time of its own. */
export const createHistoryDisk = (freeBytes?: number): MemoryDisk =>
  createMemoryDisk({ after: (_, act) => Promise.resolve().then(act) }, 0, freeBytes);

export interface MemoryHistoryOptions {
  readonly disk?: MemoryDisk;
  readonly retention?: Retention;
  /** Each value takes eight bytes (padded-blocks.ts). */
  readonly isPadded?: boolean;
  readonly warn?: (message: string) => void;
}

export function createMemoryHistory(clock: Clock, options: MemoryHistoryOptions = {}): HistoryStore {
  const { disk = createHistoryDisk(), retention = FOR_EVER, isPadded = false, warn = () => {} } = options;
  const engine = createEngine({ disk, tools });
  const store = createHistoryStore({
    disk,
    ...historyDirectories('/data'),
    engine: { ...(isPadded ? withPaddedBlocks(engine, disk) : engine), stop() {} },
    tools,
    clock,
    retention,
    warn,
  });
  // A scenario may import samples of any age, whatever its `retention` is.
  return { ...store, retention: null };
}

/** Shard 0 lacks so many files, whose rows are from before the run. */
export function withLostFiles(store: HistoryStore, count: number): HistoryStore {
  if (count === 0) return store;
  const damaged = Array.from({ length: count }, (_, at) =>
    historyFile({ first: at + 1, last: at + 1, fromMs: 0, toMs: 0, checksum: 0, format: 'block' }),
  );
  const missing: HistoryStore['missing'] = (shard, level) => ({
    ...store.missing(shard, level),
    ...(shard === 0 && level === 'raw' && { damaged }),
  });
  return { ...store, missing };
}
