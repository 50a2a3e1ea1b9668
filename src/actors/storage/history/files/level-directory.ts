// The directory with the blocks of one level of a shard, their markers and their drafts: `history/blocks/raw/shard-7`.
import type { Part } from '../../../../core/data/history/files.ts';
import type { ShardId } from '../../../../core/base/ids.ts';
import type { Disk } from '../../../base/stores/disk/disk.ts';
import type { HistoryLevel } from '../history-store.ts';

/** @param kind tells the drafts of one part apart. */
export const draftName = ({ first, last }: Part, kind = ''): string => `${first}-${last}${kind}.block.part`;

/** The directory that has a folder for each shard. @param history the directory of the history. */
export const blocksRoot = (history: string, level: HistoryLevel): string => `${history}/blocks/${level}`;

export const shardsIn = (disk: Disk, root: string): ShardId[] =>
  disk
    .list(root)
    .flatMap((name) => /^shard-(\d+)$/.exec(name)?.[1] ?? [])
    .map(Number);

export class LevelDirectory {
  readonly level: HistoryLevel;
  readonly path: string;
  readonly #disk: Disk;

  constructor(disk: Disk, history: string, level: HistoryLevel, shard: ShardId) {
    this.level = level;
    this.path = `${blocksRoot(history, level)}/shard-${shard}`;
    this.#disk = disk;
  }

  list(): string[] {
    return this.#disk.list(this.path).filter((name) => name.includes('.block'));
  }

  pathOf(name: string): string {
    return `${this.path}/${name}`;
  }

  /** Creates the directory if needed. */
  newPath(name: string): string {
    this.#disk.makeDirectory(this.path);
    return this.pathOf(name);
  }
}
