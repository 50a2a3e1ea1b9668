// The list of a shard's history files, `history-lists/shard-7/files.json`. It is outside the history's directory, so that a broker notices
// when files at either end, or whole folders, are gone.
//
// Invariant: the list may be older than the folders, because it is written after them, and older versions do not write it at all. So a listed
// file is lost only if no other file has its entries, and retention has not removed it.
import { describeError, VedetteError } from '../../../../core/base/errors.ts';
import type { HostId, LogIndex } from '../../../../core/base/ids.ts';
import { isObject } from '../../../../core/base/is-object.ts';
import type { Deletion, Deletions } from '../../../../core/data/model/deletions.ts';
import { asBlockName } from '../../../../core/migrations/parquet-names.ts';
import type { Disk } from '../../../base/stores/disk/disk.ts';

export interface NotedDeletions {
  /** The entry that the replica had applied when it had these. */
  readonly through: LogIndex;
  readonly deletions: Deletions;
}

export interface FileList {
  /** The names in each folder, with those of markers (missing-files.ts). */
  readonly raw: readonly string[];
  readonly minute: readonly string[];
  /** The entries up to this one are in files, or have no new rows. */
  readonly through: LogIndex;
  /** True if the broker has begun to copy the files from other brokers, and has not finished. */
  readonly isCopying: boolean;
  /** For the commands that read the files, and cannot open the log. */
  readonly deleted?: NotedDeletions | undefined;
}

const isNames = (value: unknown): value is string[] =>
  Array.isArray(value) && value.every((name) => typeof name === 'string');

const isDeletion = (value: unknown): value is Deletion =>
  isObject(value) && typeof value['index'] === 'number' && typeof (value['beforeMs'] ?? 0) === 'number';

const isOfHost = (value: unknown): value is [HostId, Deletion[]] =>
  Array.isArray(value) && typeof value[0] === 'string' && Array.isArray(value[1]) && value[1].every(isDeletion);

function parseDeleted(value: unknown): NotedDeletions {
  const { through, deletions } = isObject(value) ? value : {};
  if (typeof through !== 'number' || !Array.isArray(deletions) || !deletions.every(isOfHost))
    throw new TypeError('these are not deletions');
  return { through, deletions: new Map(deletions) };
}

const mapsAsLists = (_: string, value: unknown): unknown => (value instanceof Map ? [...value] : value);

/** @throws VedetteError DATA_LOSS */
export function parseFileList(text: string): FileList {
  try {
    const found: unknown = JSON.parse(text);
    const { raw, minute, through, isCopying, deleted } = isObject(found) ? found : {};
    if (isNames(raw) && isNames(minute) && typeof through === 'number' && typeof isCopying === 'boolean')
      return {
        raw: raw.map(asBlockName),
        minute: minute.map(asBlockName),
        through,
        isCopying,
        ...(deleted !== undefined && { deleted: parseDeleted(deleted) }),
      };
  } catch {
    // The error below says more.
  }
  throw new VedetteError('DATA_LOSS', 'it is not a list of history files');
}

export class FileListStore {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #path: string;
  #saved = '';
  #lastSave: Promise<unknown> = Promise.resolve();
  #nextSave: Promise<void> | null = null;

  constructor(disk: Disk, directory: string) {
    this.#disk = disk;
    this.#directory = directory;
    this.#path = `${directory}/files.json`;
  }

  /** Returns null if there is no list, or it is damaged. */
  read(warn: (message: string) => void): FileList | null {
    if (!this.#disk.exists(this.#path)) return null;
    try {
      const file = this.#disk.open(this.#path, 'read');
      try {
        this.#saved = new TextDecoder().decode(file.readSync(0, file.size()));
      } finally {
        file.close();
      }
      return parseFileList(this.#saved);
    } catch (error) {
      warn(`${this.#path} is ignored: ${describeError(error)}`);
      return null;
    }
  }

  /** Writes the list if it has changed. Calls during a write share the next one. */
  save(current: () => FileList): Promise<void> {
    this.#nextSave ??= this.#lastSave.then(() => {
      this.#nextSave = null;
      return this.#write(`${JSON.stringify(current(), mapsAsLists, 1)}\n`);
    });
    this.#lastSave = this.#nextSave.catch(() => {});
    return this.#nextSave;
  }

  async #write(text: string): Promise<void> {
    const [disk, draft] = [this.#disk, `${this.#path}.part`];
    if (text === this.#saved && disk.exists(this.#path)) return;
    disk.makeDirectory(this.#directory);
    if (disk.exists(draft)) disk.remove(draft);
    await new Promise<void>((resolve, reject) => {
      disk.create(draft, new TextEncoder().encode(text), (error, file) => {
        file?.close();
        if (error !== null) reject(error);
        else disk.publish(draft, this.#path, (failure) => (failure === null ? resolve() : reject(failure)));
      });
    });
    this.#saved = text;
  }
}
