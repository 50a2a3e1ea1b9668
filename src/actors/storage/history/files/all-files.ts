// The history files of all shards of a broker, and the reads of them that are in progress.
import { cached } from '../../../../core/base/cached.ts';
import { hasCode, VedetteError } from '../../../../core/base/errors.ts';
import type { ShardId } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { NO_DELETIONS } from '../../../../core/data/model/deletions.ts';
import type { Replica } from '../history-store.ts';
import { createActiveReads } from '../../../cluster/shard/active-reads.ts';
import type { HistoryFolder } from './history-folder.ts';
import { blocksRoot, shardsIn } from './level-directory.ts';
import { ShardFiles, type ShardFilesPorts } from './shard-files.ts';

export interface FilesInUse {
  /** Marks the file that this error names as damaged, so that it is repaired. */
  readonly setAside: (error: VedetteError) => void;
  readonly end: () => void;
}

const WITHOUT_LOG: Replica = { deletions: () => NO_DELETIONS, appliedIndex: Number.POSITIVE_INFINITY };

export class AllFiles {
  readonly #shards = new Map<ShardId, ShardFiles>();
  readonly #readers = createActiveReads();
  readonly #ports: ShardFilesPorts;
  /** See `HistoryStore.follow`. */
  replicaOf: (shard: ShardId) => Replica | undefined = () => WITHOUT_LOG;

  constructor(ports: Omit<ShardFilesPorts, 'afterReads' | 'replicaOf'>) {
    this.#ports = {
      ...ports,
      afterReads: (act) => this.#readers.afterCurrentReads(act),
      replicaOf: (shard) => this.replicaOf(shard),
    };
  }

  of(shard: ShardId): ShardFiles {
    return cached(this.#shards, shard, () => new ShardFiles(shard, this.#ports));
  }

  /** The shards that were opened. */
  shards(isWanted: (shard: ShardId) => boolean = () => true): ShardFiles[] {
    return [...this.#shards].flatMap(([shard, files]) => (isWanted(shard) ? files : []));
  }

  folders(): HistoryFolder[] {
    return this.shards().flatMap(({ raw, minute }) => [raw, minute]);
  }

  /** Opens the shards that have files, and returns them. */
  onDisk(): ShardId[] {
    const { disk, directory } = this.#ports;
    return shardsIn(disk, blocksRoot(directory, 'minute')).filter((shard) => this.of(shard).storedThrough > 0);
  }

  bytes(): number {
    let sum = 0;
    for (const folder of this.folders()) for (const { bytes } of folder.files) sum += bytes;
    return sum;
  }

  /** The room on the disk beyond the reserve of the log. */
  freeBytes(): number {
    const { disk, directory } = this.#ports;
    return disk.exists(directory) ? disk.free(directory) - limits.log.reserveBytes : Number.POSITIVE_INFINITY;
  }

  /** The files that are listed now stay on the disk until the read ends. */
  use(shards: readonly ShardFiles[] = this.shards()): FilesInUse {
    const listed = shards
      .flatMap(({ raw, minute }) => [raw, minute])
      .map((folder) => ({ folder, files: folder.files }));
    const named = new Set<string | undefined>();
    return {
      end: this.#readers.begin(),
      setAside: (error) => {
        if (named.has(error.field)) return;
        named.add(error.field);
        for (const { folder, files } of listed) {
          const file = files.find(({ path }) => path === error.field);
          // An intact copy with the same name may have arrived since the read began.
          if (file === undefined || !folder.files.includes(file)) continue;
          this.#ports.warn(`${error.message}; the rows that cannot be read are missing until the file is repaired`);
          folder.setAside(file);
        }
      },
    };
  }

  /** Runs `read`, which must choose its files before its first `await`. A damaged file is set aside, and the error is thrown. */
  async reading<T>(read: () => Promise<T>): Promise<T> {
    const used = this.use();
    try {
      return await read();
    } catch (error) {
      if (hasCode(error, 'DATA_LOSS')) used.setAside(error);
      throw error;
    } finally {
      used.end();
    }
  }
}
