// Reads which services run, without asking systemd. It keeps a link for each in /run/systemd/units, for journald, since version 236.
import { lstatSync } from 'node:fs';
import type { Millis } from '../../../../core/base/ids.ts';
import { namesIn, targetOf } from '../host/files.ts';

const PREFIX = 'invocation:';
const directoryOf = (root: string): string => `${root}/run/systemd/units`;

function changedMs(path: string): Millis {
  try {
    return lstatSync(path).mtimeMs;
  } catch {
    return 0;
  }
}

/** Changes whenever a unit starts or stops, even if its run was too short to be seen. */
export const lastChangeOfRuns = (root: string): Millis => changedMs(directoryOf(root));

export const runningServices = (root: string): string[] =>
  namesIn(directoryOf(root)).flatMap((link) =>
    link.startsWith(PREFIX) && link.endsWith('.service') ? link.slice(PREFIX.length) : [],
  );

/** The id of a unit's run; '' if it does not run. */
export const runOf = (root: string, unit: string): string => targetOf(`${directoryOf(root)}/${PREFIX}${unit}`);

/** The time at which a unit's run began; 0 if it does not run. */
export const startOfRun = (root: string, unit: string): Millis => changedMs(`${directoryOf(root)}/${PREFIX}${unit}`);
