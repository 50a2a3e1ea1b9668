// Gives a restored broker a retention that keeps all that was restored. Its shards may come from several brokers, and its disk may be smaller.
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import {
  flagsText,
  lastRetention,
  longestOf,
  RETENTION_FILE,
  type RetentionTexts,
  saveRetention,
  textsFrom,
} from '../../run/broker/last-retention.ts';
import { excessOf, largestOf } from '../../run/broker/retention.ts';
import type { Backup } from './manifest.ts';
import { copyFiles } from './sources.ts';

/** The room for growth in a size limit that the restore raises. */
const HEADROOM = 1.25;

/** @returns the stored retention, or null if no backup has one. The broker then goes by its files. */
export async function restoreRetention(
  backups: readonly Backup[],
  target: string,
  scratch: string,
): Promise<RetentionTexts | null> {
  const all: RetentionTexts[] = [];
  for (const backup of backups) {
    const directory = mkdtempSync(join(scratch, 'retention-'));
    await copyFiles(backup, directory, (path) => path === RETENTION_FILE);
    const last = lastRetention(directory);
    if (last !== null) all.push(last.texts);
  }
  if (all.length === 0) return null;
  const limits = all.map((texts) => texts['retention-bytes']);
  const limit = largestOf(limits, target);
  const excess = excessOf(limit, target);
  const size = excess === null ? limit : `${Math.ceil((HEADROOM * excess.bytes) / 1024 ** 2)}M`;
  const texts = textsFrom((flag) => (flag === 'retention-bytes' ? size : longestOf(all.map((each) => each[flag]))));
  saveRetention(target, { texts, open: [] });
  return texts;
}

export const retentionLine = (texts: RetentionTexts | null): string =>
  texts === null
    ? 'The backup does not say for how long samples were kept. Without a flag, the broker keeps at least the time that its files span'
    : `It keeps ${flagsText(texts)}, until a flag changes that`;
