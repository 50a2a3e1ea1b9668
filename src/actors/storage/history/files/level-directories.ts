// The two directories with the files of one level of a shard. Parquet is where other programs look for it. Blocks are elsewhere, so that
// removing the copy in Parquet by hand loses nothing.
//
//   history/raw/shard-7/NAME.parquet
//   history/blocks/raw/shard-7/NAME.block
//
// A marker or a draft is in the directory of its file.
import type { FileFormat, Part } from '../../../../core/data/history/files.ts';
import type { ShardId } from '../../../../core/base/ids.ts';
import type { Disk } from '../../../base/stores/disk/disk.ts';
import type { HistoryLevel } from '../history-store.ts';

/** While the format `blocks` was off, releases 0.4.0 and 0.5.0 kept a block beside each Parquet file. It has nothing that the file lacks. */
export const isSidecar = (name: string): boolean => name.endsWith('.parquet.block');

/** @param kind tells the drafts of one part apart. */
export const draftName = ({ first, last }: Part, format: FileFormat, kind = ''): string =>
  `${first}-${last}${kind}${format === 'parquet' ? '' : '.block'}.part`;

/** The directories that have a folder for each shard. @param history the directory of the history. */
export const levelRoots = (history: string, level: HistoryLevel) => ({
  parquet: `${history}/${level}`,
  blocks: `${history}/blocks/${level}`,
});

const isOfBlock = (name: string): boolean => name.includes('.block');

export class LevelDirectories {
  readonly level: HistoryLevel;
  readonly #disk: Disk;
  readonly #parquet: string;
  readonly #blocks: string;

  constructor(disk: Disk, history: string, level: HistoryLevel, shard: ShardId) {
    const { parquet, blocks } = levelRoots(history, level);
    this.level = level;
    this.#disk = disk;
    this.#parquet = `${parquet}/shard-${shard}`;
    this.#blocks = `${blocks}/shard-${shard}`;
  }

  /** The names in both directories. */
  list(): string[] {
    return [
      ...this.#disk.list(this.#parquet).filter((name) => !isOfBlock(name)),
      ...this.#disk.list(this.#blocks).filter(isOfBlock),
    ];
  }

  directoryOf(name: string): string {
    return isOfBlock(name) ? this.#blocks : this.#parquet;
  }

  pathOf(name: string): string {
    return `${this.directoryOf(name)}/${name}`;
  }

  /** Creates the directory if needed. */
  newPath(name: string): string {
    this.#disk.makeDirectory(this.directoryOf(name));
    return this.pathOf(name);
  }
}
