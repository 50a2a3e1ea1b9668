// Keeps the state of the steady counters (core/linux/steady-counters.ts), so that they do not fall when the agent restarts. The first line has
// the id of the boot. The file is not synced: after a crash of the host, it is out of date anyway.
import { renameSync, writeFileSync } from 'node:fs';
import { readText } from './files.ts';

export interface CounterFile {
  /** Returns '' if nothing was saved since this boot. */
  load(boot: string): string;
  save(boot: string, text: string): void;
}

export const counterFileAt = (path: string): CounterFile => ({
  load(boot) {
    const [savedBoot, text = ''] = readText(path).split('\n');
    return boot !== '' && savedBoot === boot ? text : '';
  },
  save(boot, text) {
    try {
      writeFileSync(`${path}.new`, `${boot}\n${text}\n`);
      renameSync(`${path}.new`, path);
    } catch {
      // The queue is on the same disk, and reports its problems.
    }
  },
});
