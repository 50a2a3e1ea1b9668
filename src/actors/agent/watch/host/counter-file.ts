// Keeps the state of the steady counters (core/data/linux/steady-counters.ts), so that they do not fall when the agent restarts. The first line has
// the id of the boot. The file is not synced: after a crash of the host, it is out of date anyway, and may be empty.
import { existsSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { basename } from 'node:path';
import { isObject } from '../../../../core/base/is-object.ts';
import { tryJson } from '../../../../core/base/text/loose-json.ts';
import { succeeds } from '../../../base/stores/disk/disk.ts';
import { readText } from './files.ts';
import { replaceNodeFile } from '../../../base/stores/disk/replace-node-file.ts';

export interface CounterFile {
  /** Returns '' if nothing was saved since this boot, and otherwise JSON. */
  load(boot: string): string;
  /** @param isRoutine true if a loss of power may undo this save. */
  save(boot: string, text: string, isRoutine?: boolean): void;
}

export interface CounterFilePorts {
  /** False while another process may own the directory. */
  readonly mayWrite?: () => boolean;
  readonly warn?: (message: string) => void;
  /** Routine saves go to a copy there, which spares the disk. While the copy exists, it is newer than the file. */
  readonly runtimeDirectory?: string | undefined;
}

/** Stands for the id of the boot in a file that outlasts a reboot. */
export const ANY_BOOT = 'any';

/** A file of one page is overwritten, which a crash cannot leave half done. Replacing it would make the disk write ten times as much. */
const PAGE_BYTES = 4096;

/** After so many routine saves, one goes to the disk. They are a minute apart. */
const ROUTINE_SAVES_MAX = 30;

/** Returns false if it has failed. That needs no warning: the queue is on the same disk, and reports its problems. */
function write(path: string, bytes: Buffer): boolean {
  const page = bytes.length > PAGE_BYTES ? null : Buffer.concat([bytes, Buffer.alloc(PAGE_BYTES - bytes.length, ' ')]);
  return succeeds(() => {
    if (page !== null && statSync(path, { throwIfNoEntry: false })?.size === PAGE_BYTES)
      return writeFileSync(path, page, { flag: 'r+' });
    replaceNodeFile(path, page ?? bytes, { isDurable: false });
  });
}

export function counterFileAt(path: string, { mayWrite, warn, runtimeDirectory }: CounterFilePorts = {}): CounterFile {
  const copy = runtimeDirectory && `${runtimeDirectory}/${basename(path)}`;
  let isDamaged = false;
  let routineSaves = 0;
  return {
    load(boot) {
      const [copiedBoot, copied = ''] = copy ? readText(copy).split('\n') : [];
      if (boot !== '' && copiedBoot === boot && isJson(copied)) return copied;
      const [savedBoot, text = ''] = readText(path).split('\n');
      isDamaged = !isJson(text) && existsSync(path) && statSync(path).size > 0;
      if (isDamaged) warn?.(`${path} is damaged, and is set aside. Counters start at the values of the kernel`);
      return boot !== '' && savedBoot === boot && !isDamaged ? text : '';
    },
    save(boot, text, isRoutine = false) {
      if (mayWrite?.() === false) return;
      if (isDamaged && existsSync(path) && !succeeds(() => renameSync(path, `${path}.damaged`))) return;
      isDamaged = false;
      const bytes = Buffer.from(`${boot}\n${text}\n`);
      if (copy && isRoutine && routineSaves++ < ROUTINE_SAVES_MAX && write(copy, bytes)) return;
      routineSaves = 0;
      if (write(path, bytes) && copy) succeeds(() => rmSync(copy, { force: true }));
    },
  };
}

/** The objects that a file has under its keys. */
export function savedIn(file: CounterFile, format: string): [string, Readonly<Record<string, unknown>>][] {
  const saved: unknown = JSON.parse(file.load(format) || '{}');
  return Object.entries(isObject(saved) ? saved : {}).map(([key, one]) => [key, isObject(one) ? one : {}]);
}

/** Returns a copy of `saved` if it has all fields of `fresh` with their types, and otherwise one of `fresh`. */
export function restored<State extends object>(fresh: State, saved: unknown): State {
  const fits = isObject(saved) && Object.entries(fresh).every(([key, value]) => typeof saved[key] === typeof value);
  return { ...fresh, ...(fits && saved) };
}

function isJson(text: string): boolean {
  return tryJson(text) !== undefined;
}
