// The interface of the history's child process. It writes files, and knows nothing of shards and logs. Each call is a message; the arguments
// and results are plain data. A call that finds a damaged file throws DATA_LOSS, with the path as its field. The contents of a new file are
// synced to disk, but its directory is not.
import type { WrittenFile } from '../../../../core/data/blocks/block-writer.ts';
import type { BlockFile } from '../../../../core/data/blocks/format.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import type { TimedBlock } from '../blocks/shard-blocks.ts';
import type { HistoryLevel } from '../history-store.ts';
import type { PartChunk } from '../part-chunks.ts';

export interface WrittenPart {
  readonly raw: WrittenFile;
  readonly minute: WrittenFile;
  readonly fromMs: Millis;
  readonly toMs: Millis;
}

export interface HistoryEngine {
  /** Keeps rows for `write`. @param part a name for the rows that go into one file. @param chunk counts the calls for this part, from 0. */
  add(part: string, chunk: number, rows: PartChunk): Promise<void>;
  /**
   * Writes the rows of a part, and forgets them. Returns null if there was nothing to write.
   * @param stored the shard's blocks for the time of the rows, as in `ShardBlocks`. A sample that one of them has is left out.
   * @param around likewise for the whole minutes of the rows. These are read only if a sample is replaced.
   * @throws VedetteError UNAVAILABLE if chunks are missing, because the process has ended since they were added.
   */
  write(
    part: { readonly name: string; readonly chunks: number },
    target: Readonly<Record<HistoryLevel, string>>,
    stored: readonly TimedBlock[],
    around: readonly TimedBlock[],
  ): Promise<WrittenPart | null>;
  forget(part: string): Promise<void>;
  /** Merges several blocks of one level, which are in the order of the log. */
  merge(files: readonly BlockFile[], path: string): Promise<WrittenFile>;
}
