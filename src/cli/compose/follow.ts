// Keeps the cluster's documents equal to the files of a stack.
//
// Invariants
//   1. A file that is broken or unreadable changes nothing: what it last stored stays, and the other files are still followed.
//   2. Only what came from these files is deleted. `Applied` knows that, also after a restart.
import { existsSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { describeError } from '../../core/errors.ts';
import { limits } from '../../core/limits.ts';
import { say, warn } from '../common/log.ts';

const MOUNTS = '/proc/self/mountinfo';

export interface Reading {
  /** Changes when the files do. */
  readonly key: string;
  /** Returns the mistakes in the files. After an error, it is called again. */
  apply(): Promise<readonly string[]>;
}

export interface Part {
  /** Such as `the rules`. */
  readonly name: string;
  read(): Promise<Reading>;
}

export interface Applied {
  ruleFiles: string[];
  /** The receivers that lead to Alertmanagers. */
  receivers: string[];
  hasRoutes: boolean;
  /** By file. The hash is that of the stored content, so an edit in the browser lasts until the file changes. */
  readonly dashboards: Record<string, { name: string; hash: string }>;
  /** Call this before a document is stored, and after one is deleted. */
  save(): void;
}

export function openApplied(path: string): Applied {
  const applied: Applied = {
    ruleFiles: [],
    receivers: [],
    hasRoutes: false,
    dashboards: {},
    save() {
      writeFileSync(`${path}.new`, JSON.stringify(applied), { flush: true });
      renameSync(`${path}.new`, path);
    },
  };
  try {
    if (existsSync(path)) Object.assign(applied, JSON.parse(readFileSync(path, 'utf8')));
  } catch (error) {
    warn(`${path}: ${describeError(error)}. The rules and dashboards of files that are gone by now will stay`);
  }
  return applied;
}

const { filesEveryMs, settleMs } = limits.scrape;

/** Git may delete a folder and make it anew. Its mount then stays empty, which would look as if all its files were gone. */
function checkMounts(): void {
  const table = existsSync(MOUNTS) ? readFileSync(MOUNTS, 'utf8') : '';
  for (const [, point = ''] of table.matchAll(/\/\/deleted (\S+)/g)) {
    const path = point.replaceAll('\\040', ' ');
    if (statSync(path, { throwIfNoEntry: false })?.isDirectory() === true)
      throw new Error(`the folder that is mounted at ${path} was deleted on the host. Restart this service`);
  }
}

/** Returns a function that applies what has changed, and gives the current mistakes. It logs each of them once. */
function follower({ name, read }: Part): () => Promise<readonly string[]> {
  let appliedKey: string | null = null;
  let problems: readonly string[] = [];
  return async () => {
    const before = problems;
    try {
      const { key } = await read();
      if (key === appliedKey) return problems;
      // Half of a file may be valid, and would delete the rules of the other half.
      await sleep(settleMs);
      const reading = await read();
      if (reading.key !== key) return problems;
      checkMounts();
      problems = await reading.apply();
      appliedKey = key;
    } catch (error) {
      appliedKey = null;
      problems = [`${name} may differ from their files: ${describeError(error)}`];
    }
    for (const problem of problems) if (!before.includes(problem)) warn(problem);
    if (before.length > 0 && problems.length === 0) say(`${name} match their files again`);
    return problems;
  };
}

/** Runs until the process ends. */
export function follow(parts: readonly Part[]): { isLoaded(): boolean } {
  const followers = parts.map(follower);
  let isLoaded = true;
  void (async () => {
    for (; ; await sleep(filesEveryMs)) {
      let count = 0;
      for (const update of followers) count += (await update()).length;
      isLoaded = count === 0;
    }
  })();
  return { isLoaded: () => isLoaded };
}
