// The blocks of one level of one shard.
//
// Invariants
//   1. No log entry is in two files that queries read. These are the files of the list, and the remains of damaged blocks.
//   2. Files never change. A removed file leaves the list at once, and is deleted from disk when no query reads it any more.
import type { BlockFile } from '../../../../core/data/blocks/format.ts';
import { VedetteError } from '../../../../core/base/errors.ts';
import {
  covers,
  type HistoryFile,
  historyFile,
  overlaps,
  type Part,
  parseHistoryFile,
  sortFiles,
} from '../../../../core/data/history/files.ts';
import { gapBetween, gapsIn } from '../../../../core/data/history/gaps.ts';
import type { SizedFile } from '../../../../core/data/history/merge-plan.ts';
import type { LogIndex, Millis } from '../../../../core/base/ids.ts';
import type { Disk } from '../../../base/stores/disk/disk.ts';
import { draftName, type LevelDirectory } from './level-directory.ts';
import { markedIn, MissingFileMarkers } from './missing-files.ts';

export interface StoredFile extends SizedFile, BlockFile {}

export class HistoryFolder {
  readonly directory: LevelDirectory;
  readonly missing: MissingFileMarkers;
  /** In the order of their entries. The array is replaced, never changed. */
  files: readonly StoredFile[];
  readonly #remains = new WeakMap<HistoryFile, StoredFile | null>();
  readonly #disk: Disk;
  readonly #afterReads: (act: () => void) => void;

  /** Removes the files that a merge has left behind. @param afterReads calls a function once the running queries have ended. */
  constructor(disk: Disk, directory: LevelDirectory, afterReads: (act: () => void) => void) {
    this.#disk = disk;
    this.#afterReads = afterReads;
    this.directory = directory;
    const { current, leftovers } = sortFiles(directory.list().flatMap((name) => parseHistoryFile(name) ?? []));
    for (const { name } of leftovers) disk.remove(directory.pathOf(name));
    this.files = current.map((file) => this.#stored(file, file.name));
    this.missing = new MissingFileMarkers(disk, directory);
    // Somebody may have added a block of a broker that has merged other neighbours.
    let last = 0;
    for (const file of this.files) {
      if (file.first <= last) this.setAside(file);
      else last = file.last;
    }
    this.missing.forgetReplaced(this.files);
  }

  #stored(file: HistoryFile, name: string, bytes?: number): StoredFile {
    const path = this.directory.pathOf(name);
    const isLasting = this.directory.level === 'minute';
    if (bytes !== undefined) return { ...file, bytes, path, isLasting };
    const opened = this.#disk.open(path, 'read');
    const size = opened.size();
    opened.close();
    return { ...file, bytes: size, path, isLasting };
  }

  /** Marks the files that were here before, and are lost. @param names the earlier contents of this folder. */
  compareWith(names: readonly string[]): void {
    for (const file of markedIn(names, 'expired')) this.missing.addExpired(file);
    const present = new Set(this.files.map(({ name }) => name));
    const gone = names.flatMap((name) => (present.has(name) ? [] : (parseHistoryFile(name) ?? [])));
    for (const file of [...gone, ...markedIn(names, 'damaged')]) this.markLost(file);
    this.missing.accept(markedIn(names, 'accepted'));
  }

  /**
   * Marks the entries that these files of the other level have, and that are lost here.
   * @param needsMarker true if entries before the oldest file are lost unless a marker says that files have expired.
   */
  markLostAmong(others: readonly HistoryFile[], needsMarker: boolean): void {
    const [oldest] = this.#known();
    const isStartUnknown = this.missing.expired === null && !needsMarker;
    const from = isStartUnknown ? (oldest?.first ?? Number.POSITIVE_INFINITY) : 1;
    for (const file of others) this.markLost(file, from);
  }

  /** Removes the drafts of interrupted writes, and marks the gaps before and between files as lost. */
  finishOpening(needsMarker: boolean): void {
    for (const name of this.directory.list())
      if (name.endsWith('.part')) this.#disk.remove(this.directory.pathOf(name));
    const [oldest] = this.#known();
    if (oldest !== undefined && oldest.first > 1 && this.missing.expired === null && needsMarker)
      this.markLost(gapBetween({ ...oldest, last: 0, toMs: 0 }, oldest));
    for (const [at, after] of this.files.entries()) {
      const before = this.files[at - 1];
      if (before !== undefined && after.first > before.last + 1) this.markLost(gapBetween(before, after));
    }
  }

  /** Marks the entries of a file as lost, unless they are here, marked already, expired, or before `from`. */
  markLost(file: HistoryFile, from: LogIndex = 1): void {
    for (const gap of gapsIn(file, [...this.files, ...this.missing.damaged], this.missing.expired))
      if (gap.first >= from) this.missing.addDamaged(gap);
  }

  /** Marks all entries up to `last` that are not here. @param toMs the time of their newest row. */
  markLostThrough(last: LogIndex, toMs: Millis): void {
    // The two levels may have had other parts, as those of converted blocks do.
    const lost = historyFile({ first: 1, last, fromMs: 0, toMs, checksum: 0, format: 'converted.block' });
    this.markLost(lost, this.lastEntry() + 1);
  }

  /** Marks the files that are no longer in the directory. */
  setAsideGone(): void {
    const present = new Set(this.directory.list());
    for (const file of this.files) if (!present.has(file.name)) this.setAside(file);
  }

  /** The intact and the damaged files, in the order of their entries. */
  #known(): HistoryFile[] {
    return [...this.files, ...this.missing.damaged].sort((a, b) => a.first - b.first);
  }

  hasDraftOf(file: HistoryFile): boolean {
    return this.#disk.exists(this.directory.pathOf(draftName(file)));
  }

  /** The last entry in any file, including damaged ones; 0 if there is none. */
  lastEntry(): number {
    return Math.max(this.files.at(-1)?.last ?? 0, ...this.missing.damaged.map(({ last }) => last));
  }

  /** Returns the path of a draft: a new file under a temporary name. Creates the directory if needed. */
  draftOf(part: Part, kind = ''): string {
    return this.directory.newPath(draftName(part, kind));
  }

  /** True if some entries of this file are missing here, and have not expired. */
  lacks(file: HistoryFile): boolean {
    const { expired } = this.missing;
    if (expired !== null && file.toMs <= expired.toMs && file.first <= expired.last) return false;
    return !covers([{ first: 1, last: expired?.last ?? 0 }, ...this.files], file);
  }

  /** The damaged blocks whose intact pieces queries read. */
  remains(): StoredFile[] {
    const chosen: StoredFile[] = [];
    for (const file of this.missing.damaged) {
      if (!this.#remains.has(file)) this.noteRemains(file, this.findDamaged(file));
      const block = this.#remains.get(file);
      if (block && ![...this.files, ...chosen].some((other) => overlaps(other, file))) chosen.push(block);
    }
    return chosen;
  }

  /** The damaged files of which queries read nothing. */
  lost(): HistoryFile[] {
    const remains = this.remains();
    return this.missing.damaged.filter((file) => !covers(remains, file));
  }

  /** @param found null if nothing of the file can be read. */
  noteRemains(file: HistoryFile, found: StoredFile | null): void {
    this.#remains.set(file, found && { ...this.#stored(file, file.name, found.bytes), isDamaged: true });
  }

  /** Looks for the contents of a damaged file. They have their own name if they were lost, and are back. */
  findDamaged(file: HistoryFile): StoredFile | null {
    const isBack = this.#disk.exists(this.directory.pathOf(file.name));
    try {
      const found = this.#stored(file, isBack ? file.name : `${file.name}.damaged`);
      return found.bytes > 0 ? found : null;
    } catch {
      return null;
    }
  }

  /** Keeps the copy of a file that is damaged at its source, because no other broker may have its rows. */
  keepDamaged(draft: string, file: HistoryFile): void {
    this.#disk.rename(draft, this.directory.pathOf(`${file.name}.damaged`));
    this.missing.addDamaged(file);
    for (const known of this.missing.damaged) if (known.name === file.name) this.#remains.delete(known);
  }

  /** Gives a synced draft its final name. The new file replaces the files whose entries it contains. */
  async publish(draft: string, file: SizedFile): Promise<void> {
    // This comes first, so that a crash leaves no entry in two files. The markers go when the next files have the other entries.
    for (const old of this.files)
      if (overlaps(old, file) && !covers([file], old) && !covers([old], file)) this.setAside(old);
    const stored = await this.#rename(draft, file);
    const { current, leftovers } = sortFiles([stored, ...this.files.filter((old) => old.path !== stored.path)]);
    this.files = current;
    this.missing.forgetReplaced(current);
    this.#discard(leftovers);
  }

  #rename(draft: string, file: SizedFile): Promise<StoredFile> {
    const stored = this.#stored(file, file.name, file.bytes);
    return new Promise((resolve, reject) => {
      this.#disk.publish(draft, stored.path, (error) => (error === null ? resolve(stored) : reject(error)));
    });
  }

  /** Writes and syncs a draft. */
  writeDraft(file: HistoryFile, contents: Uint8Array, kind = ''): Promise<void> {
    const draft = this.draftOf(file, kind);
    if (this.#disk.exists(draft)) this.#disk.remove(draft);
    return new Promise((resolve, reject) => {
      this.#disk.create(draft, contents, (error, created) => {
        created?.close();
        if (error === null) resolve();
        else reject(error);
      });
    });
  }

  read(name: string, offset: number, length: number): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      const known = [...this.files, ...this.remains()].find((file) => file.name === name);
      const stored = known?.isDamaged === true ? this.findDamaged(known) : known;
      if (!stored) return reject(new VedetteError('NOT_FOUND', `there is no file ${name}`));
      const file = this.#disk.open(stored.path, 'read');
      file.read(offset, length, (error, bytes) => {
        file.close();
        if (error === null) resolve(bytes);
        else reject(error);
      });
    });
  }

  setAside(file: StoredFile): void {
    this.files = this.files.filter((other) => other !== file);
    this.missing.addDamaged(file);
  }

  remove(files: readonly StoredFile[]): void {
    this.files = this.files.filter((file) => !files.includes(file));
    this.#discard(files);
  }

  #discard(files: readonly StoredFile[]): void {
    if (files.length === 0) return;
    this.#afterReads(() => {
      // If this fails, the file is found again at the next start.
      for (const { path } of files) this.#disk.discard(path, () => {});
    });
  }
}
