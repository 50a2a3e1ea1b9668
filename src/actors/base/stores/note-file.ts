// A small JSON file that a broker can do without. It is overwritten in place, which also works on a full disk.
import { isObject } from '../../../core/base/is-object.ts';
import type { Disk, DiskFile } from './disk/disk.ts';

export interface NoteFile {
  /** Null if the file is missing or damaged. */
  read(): Readonly<Record<string, unknown>> | null;
  /** Rounds numbers, and ignores errors. The log store reports a disk that fails. */
  write(note: object): void;
}

/** Opens NAME.json in the data directory. */
export type OpenNoteFile = (name: string) => NoteFile;

/** Contents are padded to this length or that of the file, so that nothing is left of the previous ones. */
const FILE_BYTES = 128;

export function openNoteFile(disk: Disk, directory: string, name: string): NoteFile {
  const path = `${directory}/${name}.json`;
  let isWriting = false;
  let next: object | null = null;

  function write(note: object): void {
    next = isWriting ? note : null;
    if (isWriting) return;
    const text = JSON.stringify(note, (_, value: unknown) => (typeof value === 'number' ? Math.round(value) : value));
    try {
      const file = disk.exists(path) ? disk.open(path, 'readWrite') : null;
      const bytes = new TextEncoder().encode(`${text.padEnd(Math.max(FILE_BYTES, file?.size() ?? 0) - 1)}\n`);
      isWriting = true;
      // `create` also makes the name durable.
      if (file === null) disk.create(path, bytes, (_, created) => written(created));
      else file.writeDurably([bytes], 0, () => written(file));
    } catch {
      isWriting = false;
    }
  }

  function written(file: DiskFile | null): void {
    isWriting = false;
    file?.close();
    if (next !== null) write(next);
  }

  return {
    write,
    read() {
      try {
        const file = disk.open(path, 'read');
        const bytes = file.readSync(0, file.size());
        file.close();
        const saved: unknown = JSON.parse(new TextDecoder().decode(bytes));
        return isObject(saved) ? saved : null;
      } catch {
        return null;
      }
    },
  };
}
