// How long each test file takes, and how much of a core it uses. The queue plans with these figures, so they need not be exact.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

export interface Times {
  readonly seconds: number;
  /** Of the file's process, and of all below it. */
  readonly processorSeconds: number;
}

const HEAD = '# seconds, processor seconds, file. `npm test -- --record-times WORD` measures again.';

const tableIn = (directory: string): string => join(directory, 'times.txt');

/** The keys are paths below the directory. */
export function readTimes(directory: string): Map<string, Times> {
  const text = existsSync(tableIn(directory)) ? readFileSync(tableIn(directory), 'utf8') : '';
  const times = new Map<string, Times>();
  for (const [, seconds, processorSeconds, name = ''] of text.matchAll(/^ *([\d.]+) +([\d.]+) +(\S.*)$/gm))
    times.set(name, { seconds: Number(seconds), processorSeconds: Number(processorSeconds) });
  return times;
}

/** Keeps the lines of other files, if these still exist. */
export function saveTimes(directory: string, measured: ReadonlyMap<string, Times>): void {
  const column = (seconds: number): string => seconds.toFixed(1).padStart(6);
  const lines = [...new Map([...readTimes(directory), ...measured])]
    .filter(([name]) => existsSync(join(directory, name)))
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, times]) => `${column(times.seconds)} ${column(times.processorSeconds)}  ${name}`);
  writeFileSync(tableIn(directory), `${[HEAD, ...lines].join('\n')}\n`);
}
