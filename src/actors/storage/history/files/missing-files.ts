// Remembers the history files that a broker does not have, so that answers say which rows are missing, also after a restart. Each has a
// marker in its directory:
//
//   NAME.damaged   the damaged file itself, or an empty file. It stays until the file is repaired, or its rows expire.
//   NAME.accepted  an empty file beside NAME.damaged. An admin has accepted the loss.
//   NAME.expired   an empty file. NAME has the last entry and the newest row that retention has removed.
import {
  covers,
  type HistoryFile,
  type Part,
  parseHistoryFile,
  historyFile,
} from '../../../../core/data/history/files.ts';
import type { Disk } from '../../../base/stores/disk/disk.ts';
import type { LevelDirectory } from './level-directory.ts';
import type { MissingFiles } from '../history-store.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { isImpossible } from '../../../../core/base/trusted-time.ts';

/** Returns the files that have a marker of this kind among the names. */
export const markedIn = (names: readonly string[], kind: keyof MissingFiles): HistoryFile[] =>
  names.flatMap((name) => (name.endsWith(`.${kind}`) ? (parseHistoryFile(name.slice(0, -kind.length - 1)) ?? []) : []));

/** The missing files of one level of a shard. */
export class MissingFileMarkers implements MissingFiles {
  damaged: readonly HistoryFile[];
  accepted: readonly HistoryFile[] = [];
  expired: HistoryFile | null = null;
  readonly #disk: Disk;
  readonly #folder: LevelDirectory;

  constructor(disk: Disk, folder: LevelDirectory) {
    this.#disk = disk;
    this.#folder = folder;
    const names = folder.list();
    this.damaged = markedIn(names, 'damaged');
    for (const file of markedIn(names, 'expired').sort((a, b) => a.toMs - b.toMs)) this.#replaceExpired(file);
    this.accept(markedIn(names, 'accepted'));
  }

  /** If the file exists, it is renamed and serves as its own marker. */
  addDamaged(file: HistoryFile): void {
    if (!this.damaged.some(({ name }) => name === file.name)) this.damaged = [...this.damaged, file];
    this.#put(file.name, `${file.name}.damaged`);
  }

  /** Accepts the loss of the damaged files whose entries are all in these. */
  accept(lost: readonly Part[]): void {
    const added = this.damaged.filter((file) => !this.accepted.includes(file) && covers(lost, file));
    this.accepted = [...this.accepted, ...added];
    for (const { name } of added) this.#put(null, `${name}.accepted`);
  }

  addExpired(file: HistoryFile): void {
    const before = this.expired ?? file;
    const [last, toMs] = [Math.max(before.last, file.last), Math.max(before.toMs, file.toMs)];
    if (this.expired === null || last > before.last || toMs > before.toMs)
      this.#replaceExpired(historyFile({ ...file, last, toMs }));
    this.forget((damaged) => damaged.last <= last && damaged.toMs <= toMs);
  }

  /** The size limit may have removed a file while the clock was wrong. Its marker must not declare the rows that are yet to come as missing. */
  forgetFuture(latestMs: Millis): void {
    const { expired } = this;
    if (expired === null || !isImpossible(expired.toMs, latestMs)) return;
    this.#replaceExpired(historyFile({ ...expired, fromMs: Math.min(expired.fromMs, latestMs), toMs: latestMs }));
  }

  /** Forgets the damaged files whose entries are all in these intact ones. */
  forgetReplaced(intact: readonly Part[]): void {
    this.forget((file) => covers(intact, file));
  }

  forget(isForgotten: (file: HistoryFile) => boolean): void {
    for (const { name } of this.accepted.filter(isForgotten)) this.#discard(`${name}.accepted`);
    for (const { name } of this.damaged.filter(isForgotten)) this.#discard(`${name}.damaged`);
    this.accepted = this.accepted.filter((file) => !isForgotten(file));
    this.damaged = this.damaged.filter((file) => !isForgotten(file));
  }

  clear(): void {
    this.forget(() => true);
    if (this.expired !== null) this.#discard(`${this.expired.name}.expired`);
    this.expired = null;
  }

  /** The names of the markers. */
  names(): string[] {
    return [
      ...this.damaged.map(({ name }) => `${name}.damaged`),
      ...this.accepted.map(({ name }) => `${name}.accepted`),
      ...(this.expired === null ? [] : [`${this.expired.name}.expired`]),
    ];
  }

  /** Creates the markers that are not on the disk. */
  save(): void {
    for (const name of this.names()) this.#create(name);
  }

  #replaceExpired(file: HistoryFile): void {
    const before = this.expired;
    this.expired = file;
    this.#put(before === null ? null : `${before.name}.expired`, `${file.name}.expired`);
  }

  /** Replaces a file with a marker. Renaming also works on a full disk. After an error, `save` tries again and reports it. */
  #put(old: string | null, marker: string | null): void {
    try {
      const path = this.#folder.pathOf(old ?? '');
      if (marker === null) this.#disk.remove(path);
      else if (old !== null && this.#disk.exists(path)) this.#disk.rename(path, this.#folder.newPath(marker));
      else this.#create(marker);
    } catch {
      // This process still knows what is missing.
    }
  }

  #create(name: string): void {
    if (!this.#disk.exists(this.#folder.pathOf(name))) this.#disk.open(this.#folder.newPath(name), 'create').close();
  }

  #discard(name: string): void {
    this.#disk.discard(this.#folder.pathOf(name), () => {});
  }
}
