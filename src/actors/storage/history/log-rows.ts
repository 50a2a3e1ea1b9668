// Reads rows and records of samples from a shard's log.
import type { Part } from '../../../core/data/history/files.ts';
import type { LogIndex } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Shard } from '../../cluster/shard/shard.ts';
import type { RowSource } from './history-store.ts';
import type { Unstored } from './rows-in-memory.ts';

/** Beyond this share of its entries, a part is read more quickly in one piece. */
const NEEDED_SHARE_MAX = 1 / 4;

type Log = Pick<Shard, 'readEntries' | 'firstReadable' | 'appliedIndex' | 'hideDeleted'>;

/**
 * The entries of a part that a query needs, if they are few. One host's rows often leave memory early, as those of a broker itself do
 * while agents send their queues. The table of contents has only the times of rows, so a host with records or imports needs the whole part.
 */
export function narrowed(
  { contents, series }: Pick<Shard, 'contents' | 'series'>,
  part: Part,
  selection: Unstored,
): Part[] {
  const { hosts, startMs, endMs } = selection;
  const range = { after: part.first - 1, through: part.last };
  const indexesMax = NEEDED_SHARE_MAX * (part.last - range.after);
  if (part.first < contents.first) return [part];
  const needed = new Set<LogIndex>();
  for (const host of hosts) {
    const rows = contents.rows.get(host)?.slice(range);
    rows?.values.forEach((time, at) => time >= startMs && time <= endMs && needed.add(rows.indexes[at] ?? 0));
    if (rows === undefined || series.has(host) || needed.size > indexesMax) return [part];
  }
  return [...needed].sort((a, b) => a - b).map((index) => ({ first: index, last: index }));
}

/**
 * Reads the rows and records of a range of entries, a chunk at a time. Skips entries that have left the log, and deleted samples.
 * @param deletedThrough later deletions do not count.
 */
export function rowsOfPart(shard: Log, { first, last }: Part, deletedThrough?: LogIndex): RowSource {
  let next = first;
  return () =>
    new Promise((resolve, reject) => {
      next = Math.max(next, shard.firstReadable);
      if (next > Math.min(last, shard.appliedIndex)) return resolve(null);
      shard.readEntries(next, next === last ? 1 : limits.subscriptions.readBytes, (error, entries) => {
        if (error !== null) return reject(error);
        const read = entries
          .filter(({ index }) => index <= last)
          .map((entry) => shard.hideDeleted(entry, deletedThrough));
        next = (entries.at(-1)?.index ?? last) + 1;
        resolve(read.flatMap(({ rows, samples, imported }) => [...rows, ...(imported ?? samples)]));
      });
    });
}
