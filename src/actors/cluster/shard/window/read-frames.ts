// The rows of a host with their own schemas, as a subscriber gets them.
import type { HostId, Millis } from '../../../../core/base/ids.ts';
import { pack } from '../../../../core/data/model/series-codec.ts';
import type { UnreadRows } from '../../../../core/data/model/series-filter.ts';
import type { TimeRange } from '../../../../core/data/series/store.ts';
import type { Chunk } from './chunk.ts';

/** Rows that follow each other in one chunk. */
interface Run {
  readonly chunk: Chunk;
  readonly from: number;
  readonly timestamps: Millis[];
}

/** Oldest first. Rows of the same time come in the order in which they were applied. @param chunks those that overlap the range. */
export function readFrames(host: HostId, chunks: readonly Chunk[], { startMs, endMs }: TimeRange): UnreadRows[] {
  const runs: Run[] = [];
  for (const chunk of chunks) {
    let from = 0;
    while (chunk.time(from) < startMs) from++;
    const timestamps: Millis[] = [];
    for (let row = from; row < chunk.rows && chunk.time(row) <= endMs; row++) timestamps.push(chunk.time(row));
    if (timestamps.length > 0) runs.push({ chunk, from, timestamps });
  }
  return inOrder(runs).map(({ chunk, from, timestamps }) => ({
    host,
    schema: chunk.schema,
    timestamps,
    read(columns) {
      const values = new Float64Array(columns.length * timestamps.length);
      let at = 0;
      for (const column of columns)
        for (let row = from; row < from + timestamps.length; row++) values[at++] = chunk.value(column, row);
      return pack(values);
    },
  }));
}

const firstTime = ({ timestamps }: Run): Millis => timestamps[0] ?? 0;

/** Chunks overlap if a host alternates between schemas, or has sent rows late. */
function inOrder(runs: readonly Run[]): readonly Run[] {
  if (runs.every((run, at) => firstTime(run) > (runs[at - 1]?.timestamps.at(-1) ?? Number.NEGATIVE_INFINITY)))
    return runs;
  const rows = runs.flatMap(({ chunk, from, timestamps }) =>
    timestamps.map((time, row) => ({ chunk, from: from + row, timestamps: [time] })),
  );
  const joined: Run[] = [];
  for (const row of rows.sort((a, b) => firstTime(a) - firstTime(b))) {
    const last = joined.at(-1);
    if (last?.chunk === row.chunk) last.timestamps.push(firstTime(row));
    else joined.push(row);
  }
  return joined;
}
