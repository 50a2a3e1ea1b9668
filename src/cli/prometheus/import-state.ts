// Keeps the progress of an unfinished import in a file of the user, so that the same command continues it.
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { describeFileError } from '../../core/base/errors.ts';
import type { Millis } from '../../core/base/ids.ts';
import { isObject } from '../../core/base/is-object.ts';
import { hint } from '../common/process/process.ts';
import type { Tally } from './copy-slice.ts';
import { replaceNodeFile } from '../../actors/base/stores/disk/replace-node-file.ts';

/** All samples from `fromMs` to before `nextMs` are stored. */
export interface ImportState {
  readonly fromMs: Millis;
  readonly nextMs: Millis;
  readonly tally: Tally;
  readonly toMend?: readonly string[];
}

export interface StateFile {
  /** Null if there is none, or if it is damaged. Copying again does no harm. */
  read(): ImportState | null;
  save(state: ImportState): void;
  remove(): void;
}

/** @param identity tells this import from others: its source, its cluster, and what it does to labels. */
export function openStateFile(identity: readonly unknown[]): StateFile {
  const hash = createHash('sha256').update(JSON.stringify(identity)).digest('hex').slice(0, 16);
  const path = join(process.env['XDG_STATE_HOME'] || join(homedir(), '.local/state'), `vedette/import-${hash}.json`);
  let hasWarned = false;

  function change(act: () => void): void {
    try {
      act();
    } catch (error) {
      const problem = describeFileError(path, (error as Error).cause ?? error);
      if (!hasWarned) hint(`warning: ${problem}. To continue after a stop, use --since`);
      hasWarned = true;
    }
  }

  return {
    read() {
      try {
        const state = JSON.parse(readFileSync(path, 'utf8')) as ImportState;
        const { fromMs, nextMs, tally, toMend = [] } = state;
        const isWhole = [fromMs, nextMs, tally.samples, tally.scrapedByVedette].every(Number.isSafeInteger);
        return isWhole && isObject(tally.leftOut) && Array.isArray(toMend) ? state : null;
      } catch {
        return null;
      }
    },
    save: (state) =>
      change(() => {
        mkdirSync(dirname(path), { recursive: true });
        replaceNodeFile(path, JSON.stringify(state));
      }),
    remove: () => change(() => rmSync(path, { force: true })),
  };
}
