// The directory in which a backup for a bucket is checked. It has the log and the snapshots, but not the history. It is not in the data
// directory, because the broker's user could redirect what root writes there.
import { createHash } from 'node:crypto';
import { existsSync, lstatSync, mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { takeLock } from '../../../../actors/base/stores/disk/node-lock.ts';
import { VedetteError } from '../../../../core/base/errors.ts';
import type { Owner } from './archive.ts';

/** /tmp is often in memory. */
const parentDirectory = (): string => (process.env['TMPDIR'] || !existsSync('/var/tmp') ? tmpdir() : '/var/tmp');

const hashOf = (...facts: readonly unknown[]): string =>
  createHash('sha256').update(facts.join(' ')).digest('hex').slice(0, 12);

/** Equal for the processes that `withStaging` keeps apart. It does not see those of another user, container or TMPDIR. */
export function stagingScope(): string {
  const { dev, ino } = statSync(parentDirectory());
  return hashOf(hostname(), process.getuid?.(), dev, ino);
}

/** Removes what killed backups have left. @throws VedetteError FAILED_PRECONDITION if another one runs. */
export async function withStaging<Result>(
  { cluster, broker }: Owner,
  place: string,
  work: (directory: string) => Promise<Result>,
): Promise<Result> {
  const parent = parentDirectory();
  const start = `vedette-backup-${hashOf(cluster, broker, place)}-`;
  const own = mkdtempSync(join(parent, start));
  try {
    takeLock(join(own, 'lock'));
    for (const name of readdirSync(parent).filter((each) => each.startsWith(start))) {
      const other = join(parent, name);
      if (other === own || lstatSync(other, { throwIfNoEntry: false })?.uid !== process.getuid?.()) continue;
      try {
        takeLock(join(other, 'lock'));
      } catch (cause) {
        throw new VedetteError('FAILED_PRECONDITION', `another backup of ${broker} to ${place} is running`, { cause });
      }
      rmSync(other, { recursive: true });
    }
    return await work(join(own, 'copy'));
  } finally {
    rmSync(own, { recursive: true, force: true });
  }
}
