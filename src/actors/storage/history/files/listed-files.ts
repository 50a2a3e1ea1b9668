// The history files in a data directory, for commands that read them while the broker may be running. Unlike `ShardFiles`, this changes
// nothing. The broker may remove a file at any time, so a reader that misses one asks again.
import {
  copiesAmong,
  covers,
  type HistoryFile,
  parseHistoryFile,
  sortFiles,
  splitIn,
} from '../../../../core/data/history/files.ts';
import type { ShardId } from '../../../../core/base/ids.ts';
import type { Disk } from '../../../base/stores/disk/disk.ts';
import { FileListStore } from './file-list.ts';
import { HISTORY_LEVELS as LEVELS, type HistoryLevel } from '../history-store.ts';
import { LevelDirectories, levelRoots } from './level-directories.ts';
import { markedIn } from './missing-files.ts';
import { historyDirectories } from './shard-files.ts';

export interface ListedFile extends HistoryFile {
  readonly path: string;
  readonly isLasting: boolean;
}

interface ListedLevel {
  /** In the order of their entries, without copies and leftovers. */
  readonly files: readonly ListedFile[];
  /** The files that are damaged or lost. */
  readonly missing: readonly ListedFile[];
}

export interface ListedShard extends Readonly<Record<HistoryLevel, ListedLevel>> {
  readonly shard: ShardId;
}

/** @param data the data directory of a broker. */
export function listFiles(disk: Disk, data: string): ListedShard[] {
  const { directory, lists } = historyDirectories(data);
  const roots = [lists, ...LEVELS.flatMap((level) => Object.values(levelRoots(directory, level)))];
  const shards = roots.flatMap((root) => disk.list(root)).flatMap((name) => /^shard-(\d+)$/.exec(name)?.[1] ?? []);
  return [...new Set(shards.map(Number))].sort((a, b) => a - b).map((shard) => listShard(disk, data, shard));
}

function listShard(disk: Disk, data: string, shard: ShardId): ListedShard {
  const { directory, lists } = historyDirectories(data);
  const directoriesOf = (level: HistoryLevel) => new LevelDirectories(disk, directory, level, shard);
  // The broker writes in the opposite order. So each file of the list has been there, and so has the raw file of each minute file.
  const list = new FileListStore(disk, `${lists}/shard-${shard}`).read(() => {});
  const names = { minute: directoriesOf('minute').list(), raw: directoriesOf('raw').list() };
  const split = splitIn(LEVELS.flatMap((level) => [...names[level], ...(list?.[level] ?? [])]));
  const filesIn = (some: readonly string[]) => some.flatMap((name) => parseHistoryFile(name) ?? []);

  function listLevel(level: HistoryLevel): ListedLevel {
    const all = filesIn(names[level]);
    const copies = copiesAmong(all, split);
    const { current } = sortFiles(all.filter((file) => !copies.has(file)));
    const damaged = markedIn(names[level], 'damaged');
    const expired = markedIn(names[level], 'expired').map(({ last }) => ({ first: 1, last }));
    const lost = filesIn(list?.[level] ?? []).filter((file) => !covers([...current, ...damaged, ...expired], file));
    const listed = (file: HistoryFile, ending = ''): ListedFile => ({
      ...file,
      path: directoriesOf(level).pathOf(file.name + ending),
      isLasting: level === 'minute',
    });
    return {
      files: current.map((file) => listed(file)),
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
  return { shard, raw: { ...raw, files }, minute };
}

/** Adds the size, which a read of a block needs. */
export function withSize(disk: Disk, file: ListedFile): ListedFile & { readonly bytes: number } {
  const opened = disk.open(file.path, 'read');
  const bytes = opened.size();
  opened.close();
  return { ...file, bytes };
}
