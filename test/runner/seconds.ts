// Remembers how long each test file took. Long files start first, so that none runs alone at the end.
import { readFileSync, writeFileSync } from 'node:fs';
import type { TestFile } from '../../scripts/test-files.mjs';
import { packageRoot } from '../../src/actors/stores/package-root.ts';

const SAVED = new URL('dist/tests/seconds.json', packageRoot);
/** The guess for a file that has not run yet, as a part of its watchdog. */
const PART_OF_WATCHDOG = { quick: 0.02, full: 0.1, slow: 0.3 };

function readSeconds(): Record<string, number> {
  try {
    return JSON.parse(readFileSync(SAVED, 'utf8')) as Record<string, number>;
  } catch {
    // No test has run yet, or another run is writing the file.
    return {};
  }
}

export function longestFirst(files: readonly TestFile[]): TestFile[] {
  const saved = readSeconds();
  const secondsOf = (file: TestFile) => saved[file.path] ?? file.watchdogSeconds * PART_OF_WATCHDOG[file.level];
  return files.toSorted((a, b) => secondsOf(b) - secondsOf(a) || (a.path < b.path ? -1 : 1));
}

export function saveSeconds(measured: readonly (readonly [path: string, seconds: number])[]): void {
  const all = Object.assign(readSeconds(), Object.fromEntries(measured));
  writeFileSync(SAVED, JSON.stringify(all, null, 2));
}
