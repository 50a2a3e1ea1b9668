// The history files in a data directory, for commands that read them while the broker may be running. Unlike `ShardFiles`, this changes
// nothing. The broker may remove a file at any time, so a reader that misses one asks again.
import { covers, type HistoryFile, parseHistoryFile, sortFiles } from '../../../../core/data/history/files.ts';
import {
  type Deletions,
  NO_DELETIONS,
  withDeletions,
  type WithDeletions,
} from '../../../../core/data/model/deletions.ts';
import type { ShardId } from '../../../../core/base/ids.ts';
import type { Disk } from '../../../base/stores/disk/disk.ts';
import type { HistoryLevel } from '../history-store.ts';
import { type OldShard, readShards } from '../parquet/old-files.ts';
import { markedIn } from './missing-files.ts';

export interface ListedFile extends HistoryFile, WithDeletions {
  readonly path: string;
  readonly isLasting: boolean;
  /** True if the file is missing, and an admin has accepted its loss. */
  readonly isAccepted?: boolean;
}

interface ListedLevel {
  /** Blocks, and Parquet files that no broker has converted yet. In the order of their entries, without leftovers. */
  readonly files: readonly ListedFile[];
  /** The files that are damaged or lost. */
  readonly missing: readonly ListedFile[];
}

export interface ListedShard extends Readonly<Record<HistoryLevel, ListedLevel>> {
  readonly shard: ShardId;
  readonly deletions: Deletions;
}

/** @param data the data directory of a broker. */
export const listFiles = (disk: Disk, data: string): ListedShard[] => readShards(disk, data).map(listShard);

function listShard(found: OldShard): ListedShard {
  const deletions = found.listed?.deleted?.deletions ?? NO_DELETIONS;
  const filesIn = (some: readonly string[]) => some.flatMap((name) => parseHistoryFile(name) ?? []);

  function listLevel(level: HistoryLevel): ListedLevel {
    const { blocksPath, blockNames: names, waiting } = found[level];
    const isLasting = level === 'minute';
    const listed = (file: HistoryFile, ending = ''): ListedFile => ({
      ...file,
      path: `${blocksPath}/${file.name}${ending}`,
      isLasting,
      ...(ending !== '' && { isAccepted: names.includes(`${file.name}.accepted`) }),
    });
    const { current } = sortFiles([
      ...filesIn(names).map((file) => listed(file)),
      ...waiting.map((file) => ({ ...file, isLasting })),
    ]);
    const damaged = markedIn(names, 'damaged');
    const expired = markedIn(names, 'expired').map(({ last }) => ({ first: 1, last }));
    const lost = filesIn(found.listed?.[level] ?? []).filter(
      (file) => !covers([...current, ...damaged, ...expired], file),
    );
    return {
      files: current.map((file) => withDeletions(file, deletions)),
      missing: [
        ...damaged.filter((file) => !covers(current, file)).map((file) => listed(file, '.damaged')),
        ...lost.map((file) => listed(file)),
      ],
    };
  }

  const minute = listLevel('minute');
  const raw = listLevel('raw');
  // Until the other block of its part is there, a block has only some of the series.
  const through = Math.max(0, ...[...minute.files, ...minute.missing].map(({ last }) => last));
  const files = raw.files.filter(({ format, last }) => format !== 'block' || last <= through);
  return { shard: found.shard, deletions, raw: { ...raw, files }, minute };
}

/** Adds the size, which a read of a block needs. */
export function withSize<File extends { readonly path: string }>(
  disk: Disk,
  file: File,
): File & { readonly bytes: number } {
  const opened = disk.open(file.path, 'read');
  const bytes = opened.size();
  opened.close();
  return { ...file, bytes };
}
