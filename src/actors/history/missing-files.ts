// Remembers the history files that a broker does not have, so that answers say which rows are missing, also after a restart. Each has a
// marker in its directory:
//
//   NAME.damaged   the damaged file itself, or an empty file. It stays until another broker's copy is here, or its rows expire.
//   NAME.expired   an empty file. NAME is the newest file that retention has removed.
import { covers, type HistoryFile, type Part, parseHistoryFile, historyFile } from '../../core/history/files.ts';
import type { Disk } from '../stores/disk.ts';
import type { MissingFiles } from './history-store.ts';
import type { Millis } from '../../core/ids.ts';
import { isImpossible } from '../../core/trusted-time.ts';

/** The missing files of one directory. */
export class MissingFileMarkers implements MissingFiles {
  damaged: readonly HistoryFile[];
  expired: HistoryFile | null = null;
  readonly #disk: Disk;
  readonly #folder: string;

  constructor(disk: Disk, folder: string) {
    this.#disk = disk;
    this.#folder = folder;
    const names = disk.list(folder);
    const marked = (end: string) =>
      names.flatMap((name) => (name.endsWith(end) ? (parseHistoryFile(name.slice(0, -end.length)) ?? []) : []));
    this.damaged = marked('.damaged');
    for (const file of marked('.expired').sort((a, b) => a.toMs - b.toMs)) this.#replaceExpired(file);
  }

  /** If the file exists, it is renamed and serves as its own marker. */
  addDamaged(file: HistoryFile): void {
    this.damaged = [...this.damaged.filter(({ name }) => name !== file.name), file];
    const path = `${this.#folder}/${file.name}`;
    if (this.#disk.exists(path)) this.#disk.rename(path, `${path}.damaged`);
    else this.#create(`${file.name}.damaged`);
  }

  addExpired(file: HistoryFile): void {
    this.#forgetDamaged(({ name }) => name === file.name);
    if (this.expired !== null && this.expired.toMs >= file.toMs) return;
    this.#replaceExpired(file);
  }

  /** The size limit may have removed a file while the clock was wrong. Its marker must not declare the rows that are yet to come as missing. */
  forgetFuture(latestMs: Millis): void {
    const { expired } = this;
    if (expired === null || !isImpossible(expired.toMs, latestMs)) return;
    this.#replaceExpired(historyFile({ ...expired, fromMs: Math.min(expired.fromMs, latestMs), toMs: latestMs }));
  }

  /** Forgets the damaged files whose entries are all in these intact ones. */
  forgetReplaced(intact: readonly Part[]): void {
    this.#forgetDamaged((file) => covers(intact, file));
  }

  clear(): void {
    this.#forgetDamaged(() => true);
    if (this.expired !== null) this.#discard(`${this.expired.name}.expired`);
    this.expired = null;
  }

  #replaceExpired(file: HistoryFile): void {
    const before = this.expired;
    this.expired = file;
    // Renaming also works on a full disk.
    if (before === null) this.#create(`${file.name}.expired`);
    else this.#disk.rename(`${this.#folder}/${before.name}.expired`, `${this.#folder}/${file.name}.expired`);
  }

  #forgetDamaged(isForgotten: (file: HistoryFile) => boolean): void {
    for (const { name } of this.damaged.filter(isForgotten)) this.#discard(`${name}.damaged`);
    this.damaged = this.damaged.filter((file) => !isForgotten(file));
  }

  #create(name: string): void {
    this.#disk.makeDirectory(this.#folder);
    if (!this.#disk.exists(`${this.#folder}/${name}`)) this.#disk.open(`${this.#folder}/${name}`, 'create').close();
  }

  #discard(name: string): void {
    this.#disk.discard(`${this.#folder}/${name}`, () => {});
  }
}
