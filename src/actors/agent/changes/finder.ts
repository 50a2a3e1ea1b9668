// What the finders of changes share.
import { lstatSync } from 'node:fs';
import type { HostChange } from '../../../core/annotations/host-change.ts';
import type { Millis } from '../../../core/ids.ts';
import type { Clock } from '../../../streams/clock.ts';
import type { CounterFile } from '../host/counter-file.ts';
import { readWord } from '../host/files.ts';

export interface FinderPorts {
  readonly root: string;
  readonly clock: Pick<Clock, 'now' | 'monotonic'>;
  /** Keeps what the finder has seen for the next run of the agent. */
  readonly file: CounterFile;
  readonly found: (change: HostChange) => void;
}

/** Looks for changes once. While nothing changes, that costs only a few calls of `stat`. */
export type Look = () => Promise<void>;

const FORMAT = 'changes 1';

/** A file that is missing or damaged loads as null. */
export const openMemory = <Seen>(file: CounterFile) => ({
  load(): Seen | null {
    try {
      return JSON.parse(file.load(FORMAT)) as Seen;
    } catch {
      return null;
    }
  },
  save: (seen: Seen): void => file.save(FORMAT, JSON.stringify(seen)),
});

/** Returns 0 if the file is missing or forbidden. */
export function modifiedMs(path: string): Millis {
  try {
    return lstatSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0;
  } catch {
    return 0;
  }
}

export const bootIdOf = (root: string): string => readWord(`${root}/proc/sys/kernel/random/boot_id`);
