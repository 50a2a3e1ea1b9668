// Repairs damaged and lost files without another broker, by reading them again.
import { type HistoryFile, overlaps } from '../../../../core/data/history/files.ts';
import { limits } from '../../../../core/base/limits.ts';
import type { AllFiles } from './all-files.ts';
import { BlockCache } from '../blocks/block-cache.ts';
import { BlockRead } from '../blocks/block-read.ts';
import type { HistoryStorePorts } from '../create-history-store.ts';
import type { HistoryFolder, StoredFile } from './history-folder.ts';
import { checkWhole } from './scrubber.ts';

const isMissing = (folder: HistoryFolder, file: HistoryFile): boolean =>
  folder.missing.damaged.includes(file) && !folder.files.some((other) => overlaps(other, file));

export class OwnRepair {
  readonly #all: AllFiles;
  readonly #ports: HistoryStorePorts;
  /** The rounds for which each file has been damaged. The count outlasts a repair, so a file that keeps failing returns ever later. */
  readonly #rounds = new Map<string, number>();

  constructor(all: AllFiles, ports: HistoryStorePorts) {
    this.#all = all;
    this.#ports = ports;
  }

  /** Takes back the files that are intact after all, because only a read had failed. */
  async readAgain(): Promise<void> {
    const { disk, tools, warn } = this.#ports;
    for (const folder of this.#all.folders())
      for (const file of folder.missing.damaged) {
        const found = isMissing(folder, file) ? folder.findDamaged(file) : null;
        if (found === null || !this.#isDue(found.path)) continue;
        const isIntact = await checkWhole(disk, tools.crc32c, found.path, found).then(
          () => true,
          () => false,
        );
        if (isIntact && isMissing(folder, file)) {
          await folder.publish(found.path, found);
          warn(`${folder.directory.pathOf(file.name)} can be read again, and is intact`);
        } else folder.noteRemains(file, (await this.#hasDirectory(found)) ? found : null);
      }
  }

  async #hasDirectory(file: StoredFile): Promise<boolean> {
    const cache = new BlockCache(this.#ports.disk, this.#ports.tools);
    const nothing = (): null => null;
    return (await new BlockRead(cache, nothing, nothing).directory(file)) !== null;
  }

  #isDue(path: string): boolean {
    const round = (this.#rounds.get(path) ?? 0) + 1;
    this.#rounds.set(path, round);
    return Number.isInteger(Math.log2(round)) || round % limits.history.rereadRoundsMax === 0;
  }
}
