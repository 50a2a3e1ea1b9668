// A log file with a limited size, for the output of a process. Output that cannot be written is dropped, so that the process never waits. The
// file notes how much is missing.
//
//   NAME.log      grows up to the limit, and is then renamed
//   NAME.log.1    the previous file
import { closeSync, fstatSync, openSync, renameSync, writeSync } from 'node:fs';
import { sizeText } from '../../../core/base/text/units.ts';

export interface LogFile {
  write(chunk: Uint8Array): void;
  close(): void;
}

/** Appends to an existing file. @param bytesMax the maximum size of each of the two files. */
export function openLogFile(path: string, bytesMax: number): LogFile {
  let descriptor: number | null = null;
  let size = 0;
  let lostBytes = 0;

  function append(chunk: Uint8Array): void {
    if (descriptor === null) {
      descriptor = openSync(path, 'a', 0o644);
      size = fstatSync(descriptor).size;
    }
    if (size > 0 && size + chunk.length > bytesMax) {
      close();
      renameSync(path, `${path}.1`);
      append(chunk);
      return;
    }
    size += writeSync(descriptor, chunk);
  }

  function close(): void {
    if (descriptor !== null) closeSync(descriptor);
    descriptor = null;
  }

  return {
    write(chunk) {
      try {
        if (lostBytes > 0) append(new TextEncoder().encode(`… ${sizeText(lostBytes)} could not be written …\n`));
        lostBytes = 0;
        append(chunk);
      } catch {
        lostBytes += chunk.length;
      }
    },
    close,
  };
}
