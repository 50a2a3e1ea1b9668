// Notices that the disk of the backups is not mounted. Its directory would be on the disk beneath, so the note about it is with the broker's data.
import { readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { VedetteError } from '../../../core/base/errors.ts';

/** The mount point of each directory of `--to`. Numbers of devices would change with a reboot. */
export const DISKS_NOTE = 'backup-disks.json';

export const deviceOf = (path: string): number =>
  statSync(path, { throwIfNoEntry: false })?.dev ?? deviceOf(dirname(path));

const mountOf = (path: string): string =>
  path === dirname(path) || deviceOf(path) !== deviceOf(dirname(path)) ? path : mountOf(dirname(path));

function readNote(path: string): Readonly<Record<string, unknown>> {
  try {
    return { ...JSON.parse(readFileSync(path, 'utf8')) };
  } catch {
    return {};
  }
}

/** A new disk is welcome. @param directory an absolute path. @throws VedetteError FAILED_PRECONDITION if the one from before is gone. */
export function checkMounted(directory: string, data: string): void {
  const path = join(data, DISKS_NOTE);
  const note = readNote(path);
  const before = note[directory];
  const mount = mountOf(directory);
  if (before === mount) return;
  if (typeof before === 'string' && before.length > mount.length)
    throw new VedetteError(
      'FAILED_PRECONDITION',
      `earlier backups in ${directory} went to another file system: ${before} is not mounted. Mount it, or delete ${path} to use the disk beneath`,
    );
  try {
    // Root must not follow a link that the broker's user has put there.
    rmSync(path, { force: true });
    writeFileSync(path, JSON.stringify({ ...note, [directory]: mount }), { flag: 'wx' });
  } catch {
    // A broker with a full or read-only disk needs its backup most.
  }
}
