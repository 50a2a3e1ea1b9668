// Reads rows and records of samples from a shard's log.
import type { Part } from '../../../core/data/history/files.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Shard } from '../../cluster/shard/shard.ts';
import type { RowSource } from './history-store.ts';

type Log = Pick<Shard, 'readEntries' | 'firstReadable' | 'appliedIndex' | 'hideDeleted'>;

/** Reads the rows and records of a range of entries, a chunk at a time. Skips entries that have left the log, and deleted hosts. */
export function rowsOfPart(shard: Log, { first, last }: Part): RowSource {
  let next = first;
  return () =>
    new Promise((resolve, reject) => {
      next = Math.max(next, shard.firstReadable);
      if (next > Math.min(last, shard.appliedIndex)) return resolve(null);
      shard.readEntries(next, limits.subscriptions.readBytes, (error, entries) => {
        if (error !== null) return reject(error);
        const read = entries.filter(({ index }) => index <= last).map((entry) => shard.hideDeleted(entry));
        next = (entries.at(-1)?.index ?? last) + 1;
        resolve(read.flatMap(({ rows, samples, imported }) => [...rows, ...(imported ?? samples)]));
      });
    });
}
