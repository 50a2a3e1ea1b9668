// The files of a queue (queue.ts). Nothing that is wrong with them keeps a process from running.
//
//   0000000000000001.q           | crc u32 | length u32 | rows u32 | newest f64 | record |, repeated; the name is the first sequence
//   acked                        | sequence f64 |
//   NAME.damaged                 was set aside, and is never read again
//
// Invariants
//   1. A file is damaged only if it was read and is not valid. It is renamed instead of removed, which needs no space. A start deletes the
//      oldest of those that earlier runs have set aside.
//   2. A file that cannot be opened or read may be intact. Then the queue is frozen: it changes no file. New records would reuse the
//      sequences of that file, and their acknowledgement would remove it.
import { describeError } from '../../../../core/base/errors.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { type Crc32c, isZero } from '../../../../core/data/raft-log/log-format.ts';
import type { Disk, DiskFile, DiskLock } from '../disk/disk.ts';

export const HEADER_BYTES = 20;
/** No queue gets this far, and all later sequences fit into the name of a file. */
const SEQUENCE_MAX = 1e15;

export interface Position {
  readonly offset: number;
  readonly length: number;
  readonly rows: number;
  readonly newestMs: Millis;
}

interface LoadedSegment {
  readonly first: number;
  readonly path: string;
  readonly file: DiskFile;
  readonly places: Position[];
  /** The end of the valid records. */
  readonly end: number;
  readonly isDamaged: boolean;
}

interface AckedFile {
  /** The position when the file was opened. */
  readonly found: number;
  save(sequence: number): void;
  close(): void;
}

interface FilePorts {
  readonly disk: Disk;
  readonly directory: string;
  readonly warn: (message: string) => void;
}

export const isSegmentName = (name: string): boolean => /^\d{16}\.q$/.test(name);

/** False if there is no queue in the directory, or an empty one. A queue that has become empty may need one more `openQueue` for that. */
export function hasRecords(disk: Disk, directory: string): boolean {
  try {
    return disk.list(directory).some(isSegmentName);
  } catch {
    return false;
  }
}

/** A record with its header. */
export function withHeader(record: Uint8Array, rows: number, newestMs: Millis, crc32c: Crc32c): Uint8Array {
  const bytes = new Uint8Array(HEADER_BYTES + record.length);
  const view = new DataView(bytes.buffer);
  view.setUint32(4, record.length, true);
  view.setUint32(8, rows, true);
  view.setFloat64(12, newestMs, true);
  bytes.set(record, HEADER_BYTES);
  view.setUint32(0, crc32c(bytes.subarray(4)), true);
  return bytes;
}

export function setAside({ disk, warn }: FilePorts, path: string): void {
  try {
    const note = disk.exists(`${path}.damaged`) ? ', and replaces the earlier one' : '';
    disk.rename(path, `${path}.damaged`);
    warn(`${path} is set aside as ${path}.damaged${note}`);
  } catch (error) {
    warn(`${path} cannot be set aside: ${describeError(error)}`);
  }
}

/** The warning for a file that may be intact. */
export const unusableText = (path: string, error: unknown): string =>
  `${path} cannot be used (${describeError(error)}). The files of its queue stay as they are, and new rows are kept only in memory. Repair or remove it, and start this process again`;

function deleteOldDamaged({ disk, directory, warn }: FilePorts, names: readonly string[]): void {
  const max = limits.agent.damagedQueueFilesMax;
  for (const name of names.filter((each) => each.endsWith('.q.damaged')).slice(0, -max)) {
    try {
      disk.remove(`${directory}/${name}`);
      warn(`deleted ${directory}/${name}: only the ${max} newest damaged files are kept`);
    } catch (error) {
      warn(describeError(error));
    }
  }
}

export interface QueueFiles {
  /** Oldest first. Those that are damaged from their beginning are set aside. */
  readonly segments: readonly LoadedSegment[];
  readonly acked: AckedFile;
  /** Names a file that has lost more than its last write; '' if there is none. */
  readonly damage: string;
  /** If true, no file may change any more (invariant 2). */
  isFrozen: boolean;
}

export function openQueueFiles(ports: FilePorts & { readonly crc32c: Crc32c }, lock: DiskLock): QueueFiles {
  const { disk, directory, warn } = ports;
  let isFrozen = false;
  const unusable = (path: string, error: unknown): void => {
    warn(unusableText(path, error));
    isFrozen = true;
  };
  let names: string[] = [];
  try {
    names = disk.list(directory);
  } catch (error) {
    // Without the lock nothing is written, and the wait for it ends badly if files appear (waiting-disk.ts).
    if ((lock.obstacle?.() ?? null) !== null) warn(describeError(error));
    else unusable(directory, error);
  }
  deleteOldDamaged(ports, names);
  let damage = '';
  const damaged = (path: string): void => void (damage = `${path} is damaged`);
  const segments = names.filter(isSegmentName).flatMap((name) => loadSegment({ ...ports, unusable, damaged }, name));
  const acked = openAckedFile({ ...ports, unusable });
  return { segments, acked, damage, isFrozen };
}

interface LoadPorts extends FilePorts {
  readonly crc32c: Crc32c;
  /** Called for a file that cannot be opened or read. */
  readonly unusable: (path: string, error: unknown) => void;
}

/** A loss of power may tear the last page of a file. */
const TORN_BYTES_MAX = 4_096;

function loadSegment(ports: LoadPorts & { readonly damaged: (path: string) => void }, name: string): LoadedSegment[] {
  const { disk, directory, crc32c, warn } = ports;
  const path = `${directory}/${name}`;
  let file: DiskFile | null = null;
  try {
    file = disk.open(path, 'readWrite');
    const bytes = file.readSync(0, file.size());
    const { places, end } = recordsIn(bytes, crc32c);
    // A loss of power may leave zeros, which are not worth keeping.
    const isDamaged = !isZero(bytes.subarray(end));
    if (isDamaged && bytes.length - end > TORN_BYTES_MAX) ports.damaged(path);
    if (!isDamaged || end > 0) {
      const rest = `${bytes.length - end} bytes at the end that are not a valid record`;
      if (end < bytes.length) warn(`${path}: ${isDamaged ? 'ignored' : 'removed'} ${rest}`);
      if (end < bytes.length && !isDamaged) file.truncateSync(end);
      return [{ first: Number.parseInt(name, 10), path, file, places, end, isDamaged }];
    }
    warn(`${path} is damaged, and its rows are not sent: it has no valid record`);
    setAside(ports, path);
  } catch (error) {
    ports.unusable(path, error);
  }
  file?.close();
  return [];
}

function recordsIn(bytes: Uint8Array, crc32c: Crc32c): Pick<LoadedSegment, 'places' | 'end'> {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const places: Position[] = [];
  let at = 0;
  while (at + HEADER_BYTES <= bytes.length) {
    const length = view.getUint32(at + 4, true);
    const end = at + HEADER_BYTES + length;
    if (length === 0 || end > bytes.length) break;
    if (crc32c(bytes.subarray(at + 4, end)) !== view.getUint32(at, true)) break;
    places.push({
      offset: at + HEADER_BYTES,
      length,
      rows: view.getUint32(at + 8, true),
      newestMs: view.getFloat64(at + 12, true),
    });
    at = end;
  }
  return { places, end: at };
}

/** If the position is lost, some records are sent again, and the brokers ignore them. */
function openAckedFile(ports: LoadPorts): AckedFile {
  const { disk, directory, warn } = ports;
  const path = `${directory}/acked`;
  let file: DiskFile | null = null;
  let isRefused = false;

  function read(): number {
    if (!disk.exists(path)) return 0;
    try {
      file = disk.open(path, 'readWrite');
      const bytes = file.readSync(0, 8);
      const sequence = bytes.length < 8 ? 0 : new DataView(bytes.buffer, bytes.byteOffset).getFloat64(0, true);
      if (Number.isInteger(sequence) && sequence >= 0 && sequence < SEQUENCE_MAX) return sequence;
      warn(`${path} is damaged, so some rows may be sent again: it has no valid position`);
      setAside(ports, path);
    } catch (error) {
      ports.unusable(path, error);
    }
    file?.close();
    file = null;
    return 0;
  }

  return {
    found: read(),
    save(sequence) {
      const bytes = new Uint8Array(8);
      new DataView(bytes.buffer).setFloat64(0, sequence, true);
      try {
        file ??= disk.open(path, disk.exists(path) ? 'readWrite' : 'create');
        file.writeSync(bytes, 0);
        isRefused = false;
      } catch (error) {
        if (!isRefused) warn(`${path}: ${describeError(error)}`);
        isRefused = true;
      }
    },
    close: () => file?.close(),
  };
}
