// Reads the kernel's table of TCP sockets. It lists listeners first. The connections after them may take seconds to read.
import { closeSync, createReadStream, openSync, readSync } from 'node:fs';
import { nativeListenerLines } from '../../../base/stores/native-functions.ts';

const filesOf = (root: string): string[] => [`${root}/proc/net/tcp`, `${root}/proc/net/tcp6`];

const CONNECTION = /:[\dA-F]{4} (?!0A)[\dA-F]{2} /;
const buffer = Buffer.allocUnsafe(4096);

/** Reads a table of /proc, until it has `bytesMax` or a piece matches `end`. */
export function readStart(path: string, bytesMax: number, end?: RegExp): string {
  let text = '';
  let descriptor = -1;
  try {
    descriptor = openSync(path, 'r');
    for (let piece = '-'; piece !== '' && text.length < bytesMax && !end?.test(piece); text += piece)
      piece = buffer.toString('latin1', 0, readSync(descriptor, buffer));
  } catch {
    // The host may have no IPv6, or no /proc.
  } finally {
    if (descriptor >= 0) closeSync(descriptor);
  }
  return text;
}

/** The lines of all listeners, and perhaps of a few connections. */
export const readListenerLines = (root: string): string =>
  (root === '' ? nativeListenerLines() : undefined) ??
  filesOf(root)
    .map((path) => readStart(path, Number.POSITIVE_INFINITY, CONNECTION))
    .join('\n');

/** Reads in the background, and at most `bytesMax` of each file. */
export async function readTcpTable(root: string, bytesMax: number): Promise<{ text: string; isWhole: boolean }> {
  const table = { text: '', isWhole: true };
  for (const path of filesOf(root)) {
    const pieces = await createReadStream(path, { encoding: 'latin1', end: bytesMax - 1 })
      .toArray()
      .catch(() => []);
    const text = pieces.join('');
    table.text += `${text}\n`;
    table.isWhole &&= text.length < bytesMax;
  }
  return table;
}
