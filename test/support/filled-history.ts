// A data directory whose history a test fills part by part, and the commands that read it.
import { readdirSync, statSync } from 'node:fs';
import { blockTools } from '../../src/actors/storage/history/blocks/node-tools.ts';
import { createEngine } from '../../src/actors/storage/history/engine/engine.ts';
import type { HistoryStore } from '../../src/actors/storage/history/history-store.ts';
import { ask, openDatabase } from '../../src/actors/storage/history/parquet/database.ts';
import { exactRows } from '../../src/actors/storage/history/parquet/short-values.ts';
import { historyDirectories } from '../../src/actors/storage/history/files/shard-files.ts';
import { createNodeDisk } from '../../src/actors/base/stores/disk/node-disk.ts';
import type { HostEntry } from '../../src/core/data/history/host-entries.ts';
import { openStore, shared, type StoreOptions } from './open-store.ts';
import { hostRows } from './rows.ts';
import { tempDirectory } from './temp.ts';

export const START = Date.UTC(2026, 11, 10, 6);
export const LOAD = { metric: 'load', labels: { cpu: '1' }, unit: '1', kind: 'gauge' } as const;
/** The time of each part, and its samples: one a second of the host `agent`, and one every 15 seconds of `exporter`. */
export const PART = { ms: 90_000, dense: 90, lasting: 6, samples: 96 };

const engine = createEngine({
  disk: createNodeDisk(),
  tools: blockTools,
});

export function openHistory(data: string, options: Partial<StoreOptions> = {}): HistoryStore {
  const store = openStore({ ...historyDirectories(data), engine: shared(engine), ...options });
  // The store opens a shard when it is first asked about it.
  store.shards();
  return store;
}

export function storeEntries(store: HistoryStore, entry: number, entries: readonly HostEntry[]): Promise<void> {
  const chunks = [entries];
  return store.store(0, { first: entry, last: entry }, async () => chunks.shift() ?? null);
}

/** Stores a part for each of these entries. */
export async function storeParts(store: HistoryStore, first: number, last = first): Promise<void> {
  for (let entry = first; entry <= last; entry++) {
    const rowsOf = (host: string, length: number) => {
      const times = Array.from({ length }, (_, at) => START + (entry - 1 + at / length) * PART.ms).map(Math.round);
      return hostRows(
        host,
        [LOAD],
        times,
        times.map((time) => ((time / 1000) % 97) / 100),
      );
    };
    await storeEntries(store, entry, [rowsOf('agent', PART.dense), rowsOf('exporter', PART.lasting)]);
  }
}

export const filesBelow = (directory: string, ending = ''): string[] =>
  readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .map((path) => `${directory}/${path}`)
    .filter((path) => path.endsWith(ending) && statSync(path, { throwIfNoEntry: false })?.isFile())
    .sort();

/** Asks DuckDB itself about the Parquet files of a level, which are the table `rows`. Returns a text for each row of the answer. */
export async function askParquet(directory: string, level: 'raw' | 'minute', query: string): Promise<string[]> {
  const database = await openDatabase(1, 2e8, tempDirectory('ask'));
  const connection = await database.connect();
  const rows = exactRows(level, filesBelow(`${directory}/${level}`, '.parquet'));
  const texts = (await ask(connection, `with rows as ${rows} select answer::varchar from (${query}) answer`)).texts(0);
  connection.closeSync();
  database.closeSync();
  return texts;
}

/** The samples in the Parquet files, and those that their rollups count. */
export async function countParquet(directory: string): Promise<number[]> {
  const answers = [
    await askParquet(directory, 'raw', 'select count(*) as n from rows'),
    await askParquet(directory, 'minute', 'select sum(count) as n from rows'),
  ];
  return answers.map(([text = '']) => Number(/\d+/.exec(text)?.[0]));
}
