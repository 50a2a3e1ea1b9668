// The history files of one level (samples, or rollups of minutes) of one shard: a directory, and the list of its files.
//
// Invariants
//   1. No log entry is in two files of the list.
//   2. Files never change. A removed file leaves the list at once, and is deleted from disk when no query reads it any more.
import { VedetteError } from '../../core/errors.ts';
import {
  covers,
  type HistoryFile,
  historyFile,
  overlaps,
  type Part,
  parseHistoryFile,
  sortFiles,
} from '../../core/history/files.ts';
import { gapBetween, gapsIn } from '../../core/history/gaps.ts';
import type { SizedFile } from '../../core/history/merge-plan.ts';
import type { LogIndex, Millis } from '../../core/ids.ts';
import type { Disk } from '../stores/disk.ts';
import { markedIn, MissingFileMarkers } from './missing-files.ts';

export interface StoredFile extends SizedFile {
  readonly path: string;
}

export class HistoryFolder {
  readonly path: string;
  readonly missing: MissingFileMarkers;
  /** In the order of their entries. The array is replaced, never changed. */
  files: readonly StoredFile[];
  readonly #disk: Disk;
  readonly #afterReads: (act: () => void) => void;

  /** Removes the files that a merge has left behind. @param afterReads calls a function once the running queries have ended. */
  constructor(disk: Disk, path: string, afterReads: (act: () => void) => void) {
    this.#disk = disk;
    this.#afterReads = afterReads;
    this.path = path;
    const names = disk.list(path);
    const { current, leftovers } = sortFiles(names.flatMap((name) => parseHistoryFile(name) ?? []));
    for (const { name } of leftovers) disk.remove(`${path}/${name}`);
    this.files = current.map((file) => {
      const opened = disk.open(`${path}/${file.name}`, 'read');
      const bytes = opened.size();
      opened.close();
      return { ...file, bytes, path: `${path}/${file.name}` };
    });
    this.missing = new MissingFileMarkers(disk, path);
    this.missing.forgetReplaced(current);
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
    // The marker of an older version does not always have the last entry that has expired.
    const isStartUnknown = this.missing.expired === null ? !needsMarker : oldest !== undefined;
    const from = isStartUnknown ? (oldest?.first ?? Number.POSITIVE_INFINITY) : 1;
    for (const file of others) this.markLost(file, from);
  }

  /** Removes the drafts of interrupted writes, and marks the gaps before and between files as lost. */
  finishOpening(needsMarker: boolean): void {
    for (const name of this.#disk.list(this.path))
      if (name.endsWith('.part')) this.#disk.remove(`${this.path}/${name}`);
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
    this.markLost(historyFile({ first: 1, last, fromMs: 0, toMs, checksum: 0 }), this.lastEntry() + 1);
  }

  /** Marks the files that are no longer in the directory. */
  setAsideGone(): void {
    const present = new Set(this.#disk.list(this.path));
    for (const file of this.files) if (!present.has(file.name)) this.setAside(file);
  }

  /** The intact and the damaged files, in the order of their entries. */
  #known(): HistoryFile[] {
    return [...this.files, ...this.missing.damaged].sort((a, b) => a.first - b.first);
  }

  hasDraftOf({ first, last }: Part): boolean {
    return this.#disk.exists(`${this.path}/${first}-${last}.part`);
  }

  /** The last entry in any file, including damaged ones; 0 if there is none. */
  lastEntry(): number {
    return Math.max(this.files.at(-1)?.last ?? 0, ...this.missing.damaged.map(({ last }) => last));
  }

  /** Returns the path of a draft: a new file under a temporary name. Creates the directory if needed. */
  draftOf({ first, last }: Part, kind = ''): string {
    this.#disk.makeDirectory(this.path);
    return `${this.path}/${first}-${last}${kind}.part`;
  }

  /** True if some of these log entries are missing here, and they include all entries of each file here that they overlap. */
  lacks(part: Part): boolean {
    const isWithin = ({ first, last }: Part) => first >= part.first && last <= part.last;
    return this.files.filter((file) => overlaps(file, part)).every(isWithin) && !covers(this.files, part);
  }

  /** Gives a synced draft its final name. The new file replaces the files whose entries it contains. */
  async publish(draft: string, file: SizedFile): Promise<void> {
    const path = `${this.path}/${file.name}`;
    await new Promise<void>((resolve, reject) => {
      this.#disk.publish(draft, path, (error) => (error === null ? resolve() : reject(error)));
    });
    const { current, leftovers } = sortFiles([{ ...file, path }, ...this.files.filter((old) => old.path !== path)]);
    this.files = current;
    this.missing.forgetReplaced(current);
    this.#discard(leftovers);
  }

  /** Stores the contents of a file that another broker has sent. */
  async adopt(file: SizedFile, contents: Uint8Array): Promise<void> {
    const draft = this.draftOf(file, '.copy');
    await this.#create(draft, contents);
    // Files may have been merged during the copy.
    if (this.lacks(file)) await this.publish(draft, file);
    else this.#disk.remove(draft);
  }

  /** Writes and syncs the usual draft of a part. */
  writeDraft(part: Part, contents: Uint8Array): Promise<void> {
    return this.#create(this.draftOf(part), contents);
  }

  #create(draft: string, contents: Uint8Array): Promise<void> {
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
      const stored = this.files.find((file) => file.name === name);
      if (stored === undefined) return reject(new VedetteError('NOT_FOUND', `there is no file ${name}`));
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
