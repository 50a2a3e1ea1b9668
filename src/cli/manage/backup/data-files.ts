// Opens the files of a running broker, and copies them as they were at one moment.
//
//   open every file, and note where its data ends ─▶ is the list of files still the same? ─yes─▶ copy that much of each file
//                                                         └─no─▶ close them, and begin again
//
// Snapshots and history files never change, and an open file can be read after the broker has removed or replaced it. The log is written from
// front to back, over zeros that the broker has allocated. So the copy is like a disk after a power failure, and a broker can
// start from that.
import {
  closeSync,
  createReadStream,
  createWriteStream,
  fstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readSync,
  statSync,
} from 'node:fs';
import { basename, dirname, join, posix } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createNodeDisk } from '../../../actors/base/stores/disk/node-disk.ts';
import { foldersOf, isSidecar, readShards } from '../../../actors/storage/history/parquet/old-files.ts';
import { systemCode, VedetteError } from '../../../core/base/errors.ts';
import { parseHistoryFile } from '../../../core/data/history/files.ts';
import { LOST_AND_FOUND } from '../../common/files/names-in.ts';
import { DISKS_NOTE } from './disks.ts';
import { SETTINGS_FILE } from './settings.ts';

export interface OpenFile {
  /** Relative to the data directory, with forward slashes on every system. */
  readonly path: string;
  readonly descriptor: number;
  readonly bytes: number;
  /** The rest of the file was zeros when it was opened. */
  readonly usedBytes: number;
  readonly modifiedMs: number;
}

/** It is overwritten in place. So its copy would be ahead of the log's copy, which would then seem to have lost its end. */
const END_MARK = 'log/end';
const TRIES = 20;
const PIECE_BYTES = 64 * 1024;

export const isLog = ({ path }: Pick<OpenFile, 'path'>): boolean => /^log\/.*\.log$/.test(path);
export const isHistoryFile = ({ path }: Pick<OpenFile, 'path'>): boolean => parseHistoryFile(basename(path)) !== null;

/** @throws VedetteError UNAVAILABLE if the files keep changing. */
export function openDataFiles(source: string): OpenFile[] {
  for (let attempt = 0; attempt < TRIES; attempt++) {
    const files: OpenFile[] = [];
    try {
      const names = wanted(source);
      for (const path of names) files.push(openFile(source, path));
      if (wanted(source).join() === names.join()) return files;
    } catch (error) {
      if (systemCode(error) !== 'ENOENT') throw error;
    }
    for (const { descriptor } of files) closeSync(descriptor);
  }
  throw new VedetteError('UNAVAILABLE', `the files in ${source} keep changing; try again`);
}

/** Leaves out what only repeats other files: the sidecars of earlier releases, and the Parquet files that wait for no conversion. */
function wanted(source: string): string[] {
  const unused = new Set(
    foldersOf(readShards(createNodeDisk(), source)).flatMap(({ path, names, waiting }) =>
      names
        .filter((name) => name.endsWith('.parquet') && !waiting.some((file) => file.name === name))
        .map((name) => join(path, name)),
    ),
  );
  return list(source).filter((path) => !isSidecar(path) && !unused.has(join(source, path)));
}

/** The files of a broker, without locks and unfinished ones. Follows links, because the history may be on another disk. */
function list(source: string, below = ''): string[] {
  return (
    readdirSync(join(source, below))
      .filter((name) => name !== 'lock' && name !== LOST_AND_FOUND && !/\.(part|tmp|new)$/.test(name))
      .map((name) => posix.join(below, name))
      // An older release restores the settings into the data directory.
      .filter((path) => path !== END_MARK && path !== SETTINGS_FILE && path !== DISKS_NOTE)
      .flatMap((path) => (statSync(join(source, path)).isDirectory() ? list(source, path) : [path]))
      .sort()
  );
}

export function openFile(source: string, path: string): OpenFile {
  const descriptor = openSync(join(source, path), 'r');
  const { size: bytes, mtimeMs: modifiedMs } = fstatSync(descriptor);
  return { path, descriptor, bytes, usedBytes: isLog({ path }) ? endOfData(descriptor, bytes) : bytes, modifiedMs };
}

/** Searches from the back: if a byte has been written, so have all bytes before it. */
function endOfData(descriptor: number, bytes: number): number {
  const piece = Buffer.alloc(PIECE_BYTES);
  for (let end = bytes; end > 0; end -= PIECE_BYTES) {
    const start = Math.max(0, end - PIECE_BYTES);
    const read = readSync(descriptor, piece, 0, end - start, start);
    const last = piece.subarray(0, read).findLastIndex((byte) => byte !== 0);
    if (last >= 0) return start + last + 1;
  }
  return 0;
}

/** A bad sector in a block must not prevent the backup. Zeros take its place, and the checksums show that. */
function* readableParts({ descriptor, bytes }: OpenFile): Iterable<Buffer> {
  for (let at = 0; at < bytes; at += PIECE_BYTES) {
    const piece = Buffer.alloc(Math.min(PIECE_BYTES, bytes - at));
    try {
      readSync(descriptor, piece, { position: at });
    } catch {
      // The zeros stay.
    }
    yield piece;
  }
  closeSync(descriptor);
}

/** Copies an open file to the path `to`, and closes it. */
export async function copyDataFile(file: OpenFile, to: string): Promise<void> {
  const { path, descriptor, bytes, usedBytes } = file;
  mkdirSync(dirname(to), { recursive: true });
  async function* contents() {
    if (usedBytes === 0) closeSync(descriptor);
    else if (isHistoryFile({ path: path.replace(/\.damaged$/, '') })) yield* readableParts(file);
    else yield* createReadStream('', { fd: descriptor, start: 0, end: usedBytes - 1 });
    // Write the zeros at the end, too, because the last entry may end with zeros.
    yield Buffer.alloc(bytes - usedBytes);
  }
  await pipeline(contents, createWriteStream(to, { flush: true }));
}
