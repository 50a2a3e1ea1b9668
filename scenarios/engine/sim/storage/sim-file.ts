// A file of the simulated disk (sim-disk.ts): what readers see, what is durable, and what a loss of power leaves of the difference.
import type { Random } from '../../../../src/streams/random.ts';
import { takeBytes } from '../arena.ts';

const SECTOR_BYTES = 512;

type Change =
  | { readonly type: 'write'; readonly position: number; readonly bytes: Uint8Array }
  | { readonly type: 'truncate'; readonly length: number };

/** The contents of a file. */
class Bytes {
  #buffer = takeBytes(1024);
  length = 0;

  write(bytes: Uint8Array, position: number): void {
    this.#grow(position + bytes.length);
    this.#buffer.set(bytes, position);
  }

  read(position: number, length: number): Uint8Array {
    return this.#buffer.slice(position, Math.min(this.length, position + length));
  }

  truncate(length: number): void {
    if (length < this.length) this.#buffer.fill(0, length, this.length);
    else this.#grow(length);
    this.length = length;
  }

  change(change: Change): void {
    if (change.type === 'write') this.write(change.bytes, change.position);
    else this.truncate(change.length);
  }

  copy(): Bytes {
    const copy = new Bytes();
    copy.write(this.read(0, this.length), 0);
    return copy;
  }

  #grow(length: number): void {
    if (length > this.#buffer.length) {
      const larger = takeBytes(Math.max(length, 2 * this.#buffer.length));
      larger.set(this.#buffer);
      this.#buffer = larger;
    }
    this.length = Math.max(this.length, length);
  }
}

export interface SimFile {
  /** The contents that readers see. */
  readonly seen: Bytes;
  readonly durable: Bytes;
  /** The changes that are not synced, in order. */
  changes: Change[];
  /** The total number of changes so far. */
  changed: number;
}

export const newFile = (): SimFile => ({ seen: new Bytes(), durable: new Bytes(), changes: [], changed: 0 });

const overwrites = (change: Change, before: Change | undefined): boolean =>
  change.type === 'write' &&
  before?.type === 'write' &&
  change.position === 0 &&
  before.position === 0 &&
  change.bytes.length === before.bytes.length;

export function put(file: SimFile, change: Change): void {
  file.seen.change(change);
  // The end mark of a log is overwritten for each batch, and never synced. Only its last version is kept, so that the list stays short.
  if (file.changes.length === 1 && overwrites(change, file.changes[0])) file.changes.pop();
  file.changes.push(change);
  file.changed++;
}

/** Makes changes durable. @param through the value of `changed` after the last one. */
export function persist(file: SimFile, through: number): void {
  const count = through - (file.changed - file.changes.length);
  for (const change of file.changes.splice(0, Math.max(0, count))) file.durable.change(change);
}

/** A new file with a copy of these contents, all of it durable. */
export const durableCopy = (contents: Bytes): SimFile => ({
  seen: contents.copy(),
  durable: contents.copy(),
  changes: [],
  changed: 0,
});

/** Decides what a loss of power leaves of an unsynced change. */
export type Survival = (file: SimFile, change: Change) => void;

/** Keeps random sectors. @param isTorn true if the crash has interrupted a write, so that a part of it is likely to survive. */
export function randomSectors(random: Random, isTorn: boolean): Survival {
  return (file, change) => {
    if (change.type === 'truncate') {
      if (random.next() < 0.5) file.durable.change(change);
      return;
    }
    const chance = isTorn ? 0.5 : ([0, 0.5, 0.95, 1][random.integer(0, 3)] ?? 0);
    const { position, bytes } = change;
    for (let at = 0; at < bytes.length; ) {
      const end = Math.min(bytes.length, at + SECTOR_BYTES - ((position + at) % SECTOR_BYTES));
      if (random.next() < chance) file.durable.write(bytes.subarray(at, end), position + at);
      at = end;
    }
  };
}

/** Keeps every truncation, and the first `count` bytes of all writes together. */
export function firstBytes(count: number): Survival {
  let left = count;
  return (file, change) => {
    if (change.type === 'truncate') return file.durable.change(change);
    if (left > 0) file.durable.write(change.bytes.subarray(0, left), change.position);
    left = Math.max(0, left - change.bytes.length);
  };
}
