// Copies the data directory of a broker that may be running, and puts the copy back later.
import { copyFileSync, mkdirSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { systemCode } from '../../../src/core/base/errors.ts';
import type { Effect } from '../run/stage.ts';

/** The end mark would be copied after the log. It would then give the copy away, which a snapshot of a disk does not. */
const LEFT_OUT: readonly string[] = ['lock', 'end'];

let copies = 0;

function copyFiles(from: string, to: string): void {
  mkdirSync(to, { mode: 0o700 });
  for (const entry of readdirSync(from, { withFileTypes: true })) {
    const paths = [join(from, entry.name), join(to, entry.name)] as const;
    try {
      if (entry.isDirectory()) copyFiles(...paths);
      else if (entry.isFile() && !LEFT_OUT.includes(entry.name)) copyFileSync(...paths);
    } catch (error) {
      // The broker has removed the file meanwhile.
      if (systemCode(error) !== 'ENOENT') throw error;
    }
  }
}

/** The broker must be down when the effect is healed. */
export function copyDirectory(directory: string): Effect {
  const copy = `${directory}.copy-${++copies}`;
  copyFiles(directory, copy);
  return {
    touched: () => 1,
    heal() {
      rmSync(directory, { recursive: true, force: true, maxRetries: 3 });
      renameSync(copy, directory);
    },
  };
}
