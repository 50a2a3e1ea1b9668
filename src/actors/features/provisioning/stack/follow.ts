// Keeps the cluster's documents equal to the files of a stack.
//
// Invariants
//   1. A file that is broken or unreadable changes nothing: what it last stored stays, and the other files are still followed.
//   2. Only what came from these files is deleted. `Applied` knows that, also after a restart.
import type { Translation } from '../../../../core/features/saved-dashboards/grafana/translate.ts';
import { describeError } from '../../../../core/base/errors.ts';
import { limits } from '../../../../core/base/limits.ts';
import { poll } from '../../../../streams/time/poll.ts';
import { sleep } from '../../../../streams/time/sleep.ts';
import type { ConfigPorts } from '../../../agent/watch/scrape/config-ports.ts';
import type { AskBrokers } from '../../../base/api/table/json.ts';
import type { RuleFile } from '../rule-file.ts';

/** The functions throw if a file cannot be read or written. */
export interface StackFiles {
  parseRuleFile(text: string, path: string, file?: RuleFile, source?: string, given?: 'in a folder'): RuleFile;
  /** Null if the stack has no alertmanager.yml. */
  readAlertmanager(): RuleFile | null;
  /** Null if the stack has no Grafana. `paths` maps each path in its container to the real one, and `key` changes when the files do. */
  findDashboards(): { readonly paths: ReadonlyMap<string, string>; readonly key: string } | null;
  readDashboards(path: string): { readonly dashboards: readonly Translation[]; readonly problems: readonly string[] };
  checkMounts(): void;
  /** Reads one of the server's own files. Null if it does not exist. */
  load(path: string): string | null;
  save(path: string, text: string): void;
}

export interface StackPorts extends Pick<ConfigPorts, 'clock' | 'say' | 'warn'> {
  readonly files: StackFiles;
}

/** What the parts use. */
export interface Stack extends StackPorts {
  readonly ask: AskBrokers;
  readonly applied: Applied;
}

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

export function openApplied({ files, warn }: StackPorts, path: string): Applied {
  const applied: Applied = {
    ruleFiles: [],
    receivers: [],
    hasRoutes: false,
    dashboards: {},
    save: () => files.save(path, JSON.stringify(applied)),
  };
  try {
    Object.assign(applied, JSON.parse(files.load(path) ?? '{}'));
  } catch (error) {
    warn(`${path}: ${describeError(error)}. The rules and dashboards of files that are gone by now will stay`);
  }
  return applied;
}

const { filesEveryMs, settleMs } = limits.scrape;

/** Returns a function that applies what has changed, and gives the current mistakes. It logs each of them once. */
function follower({ clock, say, warn, files }: StackPorts, { name, read }: Part): () => Promise<readonly string[]> {
  let appliedKey: string | null = null;
  let problems: readonly string[] = [];
  return async () => {
    const before = problems;
    try {
      const { key } = await read();
      if (key === appliedKey) return problems;
      // Half of a file may be valid, and would delete the rules of the other half.
      await sleep(clock, settleMs);
      const reading = await read();
      if (reading.key !== key) return problems;
      files.checkMounts();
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
export function follow(ports: StackPorts, parts: readonly Part[]): { isLoaded(): boolean } {
  const followers = parts.map((part) => follower(ports, part));
  let isLoaded = true;
  poll(ports.clock, { pauseMs: () => filesEveryMs, first: 'now' }, async () => {
    let count = 0;
    for (const update of followers) count += (await update()).length;
    isLoaded = count === 0;
  });
  return { isLoaded: () => isLoaded };
}
