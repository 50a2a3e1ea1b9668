// Keeps a copy of the blocks in Parquet, for other programs (`--parquet on`). A converted file stays as its own copy.
//
// Invariants
//   1. The copy gives way: it has only the room that the blocks leave, within `--retention-bytes` and on the disk. Its oldest files go first.
//   2. Only repairs read it (own-repair.ts), so a lost or removed file is simply written again.
import { type PlannedCopy, planCopies } from '../../../core/data/history/copy-plan.ts';
import { overlaps, type Part } from '../../../core/data/history/files.ts';
import { sizedFile } from '../../../core/data/history/merge-plan.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { DAY_MS } from '../../../core/base/text/units.ts';
import type { AllFiles } from './files/all-files.ts';
import type { HistoryStorePorts } from './create-history-store.ts';
import type { HistoryFolder, StoredFile } from './files/history-folder.ts';
import { HISTORY_LEVELS as LEVELS } from './history-store.ts';

/** The copy leaves this share of the blocks' size free on the disk, for merges and for the next files. */
const SPARE_SHARE = 1 / 4;

const keyOf = ({ first, last }: Part): string => `${first}-${last}`;

interface Wanted {
  readonly folder: HistoryFolder;
  readonly planned: readonly PlannedCopy<StoredFile>[];
  /** The damaged blocks of both levels. Their copies stay. */
  readonly damaged: readonly Part[];
}

export class ParquetCopy {
  readonly #all: AllFiles;
  readonly #ports: HistoryStorePorts;
  /** Files up to this time have given way, and are not written again. */
  #removedThroughMs: Millis = Number.NEGATIVE_INFINITY;
  #hasToldOfRemoval = false;
  #warnedAt: Millis = Number.NEGATIVE_INFINITY;

  constructor(all: AllFiles, ports: HistoryStorePorts) {
    this.#all = all;
    this.#ports = ports;
  }

  /** Writes the newest file that is missing. Returns false if none is. */
  async next(): Promise<boolean> {
    const { disk, engine, keepsParquet } = this.#ports;
    if (!keepsParquet) {
      this.trim();
      return false;
    }
    const missing = this.#wanted().flatMap(({ folder, planned }) => {
      const present = new Set(folder.copies.map(keyOf));
      return planned.flatMap((file) =>
        present.has(keyOf(file)) || file.toMs <= this.#removedThroughMs ? [] : { folder, file },
      );
    });
    const [newest] = missing.sort((a, b) => b.file.toMs - a.file.toMs);
    if (newest === undefined) return false;
    const { folder, file } = newest;
    // Rollups of lasting samples take several times their room.
    const bytes = 4 * file.blocks.reduce((sum, block) => sum + block.bytes, 0);
    if (this.#all.freeBytes() < bytes) this.trim(bytes);
    if (this.#all.freeBytes() < bytes) return this.#gaveWay(file.toMs);
    const draft = folder.draftOf(file, 'parquet', '.export');
    try {
      const written = await this.#all.reading(() => engine.copy(folder.directories.level, file.blocks, draft));
      await folder.publishCopy(draft, sizedFile({ ...file, format: 'parquet' }, written));
    } finally {
      if (disk.exists(draft)) disk.remove(draft);
    }
    this.trim();
    return true;
  }

  /** Removes the files whose blocks have expired, and the oldest ones while they take too much. @param neededBytes on the disk, for something else. */
  trim(neededBytes = 0): void {
    const all = this.#all;
    if (all.folders().every(({ copies }) => copies.length === 0)) return;
    if (!this.#ports.keepsParquet && !this.#hasToldOfRemoval)
      this.#ports.warn(
        '--parquet is off, so the Parquet files that blocks have replaced are removed. Queries lose nothing',
      );
    this.#hasToldOfRemoval = true;
    for (const { folder, planned, damaged } of this.#wanted()) {
      const present = new Set(planned.map(keyOf));
      const sources = [...planned, ...damaged];
      const isWanted = (copy: StoredFile) =>
        present.has(keyOf(copy)) || sources.some((source) => overlaps(source, copy));
      folder.removeCopies(folder.copies.filter((copy) => !this.#ports.keepsParquet || !isWanted(copy)));
    }
    const ownBytes = all.bytes();
    const overLimit = ownBytes + all.bytes('copies') - this.#ports.retention.bytesMax;
    let excess = Math.max(overLimit, SPARE_SHARE * ownBytes + neededBytes - all.freeBytes());
    if (excess <= 0) return;
    const copies = all.folders().flatMap((folder) => folder.copies.map((copy) => ({ folder, copy })));
    for (const { folder, copy } of copies.sort((a, b) => a.copy.toMs - b.copy.toMs)) {
      if (excess <= 0) return;
      folder.removeCopies([copy]);
      excess -= copy.bytes;
      this.#gaveWay(copy.toMs);
    }
  }

  #wanted(): Wanted[] {
    return this.#all.shards().flatMap((files) => {
      const blocksOf = (level: (typeof LEVELS)[number]) =>
        files.filesOf(level).filter(({ format }) => format !== 'parquet');
      const planned = planCopies(blocksOf('raw'), blocksOf('minute'));
      // A copy without the samples of a damaged block would look complete.
      const isWhole = (file: Part) =>
        LEVELS.every(
          (level) => !files[level].missing.damaged.some((lost) => lost.format === 'block' && overlaps(lost, file)),
        );
      return LEVELS.map((level) => ({
        folder: files[level],
        damaged: [...files.raw.missing.damaged, ...files.minute.missing.damaged],
        planned: planned[level].filter((file) => !file.isOld && isWhole(file)),
      }));
    });
  }

  /** At the limit, each new file displaces an old one. So this warns only once a day. */
  #gaveWay(throughMs: Millis): true {
    const { clock, warn } = this.#ports;
    this.#removedThroughMs = Math.max(this.#removedThroughMs, throughMs);
    if (clock.monotonic() - this.#warnedAt < DAY_MS) return true;
    this.#warnedAt = clock.monotonic();
    warn(
      'the history is near its --retention-bytes or fills its disk, so the oldest files of its copy in Parquet are removed. Queries lose nothing. If no program reads the copy, start with --parquet off',
    );
    return true;
  }
}
