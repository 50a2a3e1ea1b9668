// Spares the disk the records of a queue (queue.ts) that the brokers acknowledge soon. Each change of a file costs a commit of the file
// system's journal, even if its bytes are never written. So a file that was emptied keeps its new records in a tail: a file with the same
// name and format in a runtime directory, which is in memory, and outlasts the process but not a reboot.
//
//   on the disk ── emptied ──▶ in the tail ── synced, closed, found by a start, or no room for the tail ──▶ on the disk
//
// The file of schemas (agent/schema-file.ts) is never emptied. Its tail begins as a copy of it, at the first append.
//
// Invariants
//   1. Of a queue's files, only one that was emptied gets a tail. So the records of an outage go straight to the disk after its first sync, also after a start.
//   2. The name of the file stays on the disk. After a reboot, a lost tail looks like writes that a loss of power has undone.
//   3. A tail has all records of its file, and the disk has at most their beginning. Any other tail is a leftover, and is ignored.
//   4. A tail is removed only after the disk has taken it. If the disk refuses, the tail can still be read, but does not grow.
//   5. A row reaches the disk only after the tail of the schemas. So a reboot leaves no row without its schema.
import { basename } from 'node:path';
import { type Disk, type DiskFile, succeeds } from '../disk/disk.ts';
import { isSegmentName } from './queue-files.ts';

const contentsOf = (file: DiskFile): Uint8Array => file.readSync(0, file.size());

const removeIfAny = (disk: Disk, path: string): void => void (disk.exists(path) && succeeds(() => disk.remove(path)));

interface TailedFile extends DiskFile {
  /** @throws if the disk refuses. */
  moveToDisk(): void;
}

interface TailOptions {
  readonly isOfSchemas?: boolean;
  /** Called before each write to the disk, which it refuses by throwing. */
  readonly beforeDisk?: (() => void) | undefined;
}

function withTail(disk: Disk, file: DiskFile, tailPath: string, options: TailOptions = {}): TailedFile {
  let tail: DiskFile | null = null;
  let usesTail = false;

  function openTail(): DiskFile {
    if (tail !== null) return tail;
    tail = disk.open(tailPath, 'create');
    if (file.size() > 0) tail.writeSync(contentsOf(file), 0);
    return tail;
  }

  function removeTail(): void {
    tail?.close();
    tail = null;
    removeIfAny(disk, tailPath);
  }

  function writeToDisk(bytes: Uint8Array, position: number): void {
    options.beforeDisk?.();
    file.writeSync(bytes, position);
  }

  function moveToDisk(): void {
    usesTail = false;
    if (tail === null) return;
    const from = file.size();
    try {
      if (tail.size() > from) writeToDisk(tail.readSync(from, tail.size() - from), from);
    } catch (error) {
      // No row on the disk needs a part of the schemas' tail, and a shorter file of schemas needs its room.
      if (options.isOfSchemas) succeeds(() => file.truncateSync(from));
      throw error;
    }
    removeTail();
  }

  if (disk.exists(tailPath)) {
    tail = disk.open(tailPath, 'read');
    if (Buffer.compare(tail.readSync(0, file.size()), contentsOf(file)) === 0) succeeds(moveToDisk);
    else removeTail();
  }
  usesTail = options.isOfSchemas === true && tail === null;
  return {
    ...file,
    moveToDisk,
    size: () => (tail ?? file).size(),
    readSync: (position, length) => (tail ?? file).readSync(position, length),
    writeSync(bytes, position) {
      if (usesTail && succeeds(() => openTail().writeSync(bytes, position))) return;
      moveToDisk();
      writeToDisk(bytes, position);
    },
    truncateSync(length) {
      if (length > 0) moveToDisk();
      // Even for an empty file, this would change its time on the disk.
      if (file.size() > length) file.truncateSync(length);
      if (usesTail) tail?.truncateSync(0);
      else removeTail();
      usesTail = length === 0;
    },
    sync(done) {
      try {
        moveToDisk();
      } catch (error) {
        return done(error as Error);
      }
      file.sync(done);
    },
    close() {
      succeeds(moveToDisk);
      tail?.close();
      file.close();
    },
  };
}

/** Returns a disk for one queue. @param directory the place of its tails. @param beforeDisk is `moveTail` of its schemas. */
export function withTails(disk: Disk, directory: string, beforeDisk?: () => void): Disk {
  const tailOf = (path: string): string => `${directory}/${basename(path)}`;
  return {
    ...disk,
    open(path, mode) {
      if (!isSegmentName(basename(path))) return disk.open(path, mode);
      succeeds(() => disk.makeDirectory(directory));
      if (mode === 'create') removeIfAny(disk, tailOf(path));
      return withTail(disk, disk.open(path, mode), tailOf(path), { beforeDisk });
    },
    remove(path) {
      removeIfAny(disk, tailOf(path));
      disk.remove(path);
    },
  };
}

export interface DiskWithTail extends Disk {
  /** Moves the tail to the disk. @throws if the disk refuses. */
  readonly moveTail: () => void;
  /** True from such a refusal until the tail is gone. A new file with only what is needed may still fit. */
  isTailRefused(): boolean;
}

/** Returns a disk on which appends to one file go to its tail. */
export function withTailOf(disk: Disk, filePath: string, directory: string): DiskWithTail {
  const tailPath = `${directory}/${basename(filePath)}`;
  let opened: TailedFile | null = null;
  let isRefused = false;

  function moveTail(): void {
    isRefused = disk.exists(tailPath);
    if (!isRefused) return;
    const file = opened ?? withTail(disk, disk.open(filePath, 'readWrite'), tailPath, { isOfSchemas: true });
    try {
      file.moveToDisk();
      isRefused = false;
    } finally {
      if (file !== opened) file.close();
    }
  }

  return {
    ...disk,
    moveTail,
    isTailRefused: () => isRefused,
    open(path, mode) {
      if (path !== filePath) return disk.open(path, mode);
      // A start only reads the file, but must move its tail to the disk.
      if (mode === 'read') succeeds(moveTail);
      const file = withTail(disk, disk.open(path, mode), tailPath, { isOfSchemas: true });
      opened = file;
      return {
        ...file,
        close() {
          if (opened === file) opened = null;
          file.close();
        },
      };
    },
    rename(from, to) {
      disk.rename(from, to);
      if (to !== filePath) return;
      removeIfAny(disk, tailPath);
      opened = null;
      isRefused = false;
    },
  };
}

function readFile(disk: Disk, path: string): Uint8Array {
  const file = disk.open(path, 'read');
  try {
    return contentsOf(file);
  } finally {
    file.close();
  }
}

/**
 * Removes the tails of a queue if the tail of its schemas is a leftover. An agent without a runtime directory has then run, and has given
 * the ids in their rows to other schemas. Call it before the queue is opened.
 */
export function dropStaleTails(disk: Disk, schemasPath: string, directory: string, queueTails: string): void {
  succeeds(() => {
    const tail = readFile(disk, `${directory}/${basename(schemasPath)}`);
    const saved = readFile(disk, schemasPath);
    if (Buffer.compare(tail.subarray(0, saved.length), saved.subarray(0, tail.length)) === 0) return;
    for (const name of disk.list(queueTails)) removeIfAny(disk, `${queueTails}/${name}`);
  });
}
