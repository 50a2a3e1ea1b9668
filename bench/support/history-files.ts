// Looks at the history files of the brokers of a benchmark.
import { readdirSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { packageRoot } from '../../src/actors/base/stores/package-root.ts';
import { type HistoryFile, parseHistoryFile } from '../../src/core/data/history/files.ts';
import { sleep } from './children.ts';
import { readMetrics } from './store.ts';

/** The environment variable that loads quick-history.ts into a broker. */
export const QUICK_HISTORY = {
  NODE_OPTIONS: `--import=${fileURLToPath(new URL('dist/bench/support/quick-history.js', packageRoot))}`,
};

export interface FoundFile extends HistoryFile {
  readonly path: string;
  /** `raw` has the samples of dense series. `minute` has their rollups, and the samples of all other series. */
  readonly level: 'raw' | 'minute';
  readonly bytes: number;
}

/** The blocks below a directory. */
export function historyFiles(directory: string): FoundFile[] {
  return readdirSync(directory, { withFileTypes: true }).flatMap((entry): FoundFile | FoundFile[] => {
    const path = join(directory, entry.name);
    if (entry.isDirectory()) return entry.name === 'snapshots' ? [] : historyFiles(path);
    const file = parseHistoryFile(entry.name);
    if (file === null || file.format === 'parquet') return [];
    // A merge may have removed the file meanwhile.
    const bytes = statSync(path, { throwIfNoEntry: false })?.size;
    if (bytes === undefined) return [];
    return { ...file, path, bytes, level: basename(dirname(directory)) === 'raw' ? 'raw' : 'minute' };
  });
}

/** Waits until the broker with this HTTP address has written the files that are due. */
export async function whenWritten(http: string): Promise<void> {
  for (;;) {
    await sleep(200);
    const metrics = await readMetrics(`http://${http}/metrics`);
    if (metrics('vedette_history_failing') > 0) throw new Error(`the broker at ${http} cannot write its history`);
    if (metrics('vedette_history_unwritten_files') === 0) return;
  }
}
