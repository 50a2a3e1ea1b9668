// The files of a queue (queue.ts). Nothing that is wrong with them keeps a process from running.
//
//   0000000000000001.q           | crc u32 | length u32 | rows u32 | newest f64 | record |, repeated; the name is the first sequence
//   acked                        | sequence f64 |
//   NAME.damaged                 was set aside, and is never read again
//
// Invariant: a damaged file is renamed instead of removed, which needs no space. Only the newest of these files stay.
import { describeError } from '../../core/errors.ts';
import type { Millis } from '../../core/ids.ts';
import { limits } from '../../core/limits.ts';
import { type Crc32c, isZero } from '../../core/log/log-format.ts';
import type { Disk, DiskFile } from './disk.ts';

export const HEADER_BYTES = 20;
/** No queue gets this far, and all later sequences fit into the name of a file. */
const SEQUENCE_MAX = 1e15;

export interface Position {
  readonly offset: number;
  readonly length: number;
  readonly rows: number;
  readonly newestMs: Millis;
}

export interface LoadedSegment {
  readonly first: number;
  readonly path: string;
  readonly file: DiskFile;
  readonly places: Position[];
  /** The end of the valid records. */
  readonly end: number;
  readonly isDamaged: boolean;
}

export interface AckedFile {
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

const isSegmentName = (name: string): boolean => /^\d{16}\.q$/.test(name);

function segmentNames({ disk, directory, warn }: FilePorts): string[] {
  try {
    return disk.list(directory).filter(isSegmentName);
  } catch (error) {
    warn(describeError(error));
    return [];
  }
}

/** False if there is no queue in the directory, or an empty one. A queue that has become empty may need one more `openQueue` for that. */
export const hasRecords = (disk: Disk, directory: string): boolean =>
  segmentNames({ disk, directory, warn() {} }).length > 0;

export function setAside({ disk, directory, warn }: FilePorts, path: string): void {
  const remove = (oldPath: string): void => {
    try {
      disk.remove(oldPath);
    } catch (error) {
      warn(describeError(error));
    }
  };
  try {
    const earlier = disk.list(directory).filter((name) => name.endsWith('.q.damaged'));
    for (const name of earlier.slice(0, 1 - limits.agent.damagedQueueFilesMax)) remove(`${directory}/${name}`);
    disk.rename(path, `${path}.damaged`);
    warn(`${path} is set aside as ${path}.damaged`);
  } catch (error) {
    warn(`${path} cannot be set aside: ${describeError(error)}`);
  }
}

/** Opens the segments, oldest first. Those that are damaged from their beginning are set aside. */
export function loadSegments(ports: FilePorts & { readonly crc32c: Crc32c }): LoadedSegment[] {
  const { disk, directory, crc32c, warn } = ports;
  return segmentNames(ports).flatMap((name) => {
    const path = `${directory}/${name}`;
    let file: DiskFile | null = null;
    try {
      file = disk.open(path, 'readWrite');
      const bytes = file.readSync(0, file.size());
      const { places, end } = recordsIn(bytes, crc32c);
      // A loss of power may leave zeros, which are not worth keeping.
      const isDamaged = !isZero(bytes.subarray(end));
      const rest = `${bytes.length - end} bytes at the end that are not a valid record`;
      if (isDamaged && end === 0) throw new Error('it has no valid record');
      if (end < bytes.length) warn(`${path}: ${isDamaged ? 'ignored' : 'removed'} ${rest}`);
      if (end < bytes.length && !isDamaged) file.truncateSync(end);
      return [{ first: Number.parseInt(name, 10), path, file, places, end, isDamaged }];
    } catch (error) {
      file?.close();
      warn(`${path} is damaged, and its rows are not sent: ${describeError(error)}`);
      setAside(ports, path);
      return [];
    }
  });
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
export function openAckedFile(ports: FilePorts): AckedFile {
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
      throw new Error('it has no valid position');
    } catch (error) {
      file?.close();
      file = null;
      warn(`${path} is damaged, so some rows may be sent again: ${describeError(error)}`);
      setAside(ports, path);
      return 0;
    }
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
