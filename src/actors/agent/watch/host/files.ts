// Reads files of /proc and /sys. Any of them may be missing or forbidden.
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';

function orElse<T>(fallback: T, read: () => T): T {
  try {
    return read();
  } catch {
    return fallback;
  }
}

/** Returns '' if the file cannot be read. */
export const readText = (path: string, encoding: 'utf8' | 'latin1' = 'utf8'): string =>
  orElse('', () => readFileSync(path, encoding));

export const readWord = (path: string): string => readText(path).trim();

/** Returns NaN if the file cannot be read. */
export const readNumber = (path: string): number => Number.parseInt(readText(path), 10);

/** The size of a page of memory. The file is long, so keep the result. */
export const readPageBytes = (root: string): number =>
  1024 * Number(/^KernelPageSize: +(\d+)/m.exec(readText(`${root}/proc/self/smaps`))?.[1] ?? 4);

export const namesIn = (directory: string): string[] => orElse([], () => readdirSync(directory));

export const directoriesIn = (directory: string): string[] =>
  orElse([], () => readdirSync(directory, { withFileTypes: true }))
    .flatMap((entry) => (entry.isDirectory() ? [entry.name] : []))
    .sort();

/** Returns '' if the path is not a link. */
export const targetOf = (link: string): string => orElse('', () => readlinkSync(link));
