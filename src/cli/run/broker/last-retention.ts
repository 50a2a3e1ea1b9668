// `retention.json` in a broker's data directory: the retention with which it last kept its history. It holds until a flag changes it.
import { readFileSync } from 'node:fs';
import { listFiles } from '../../../actors/storage/history/files/listed-files.ts';
import { createNodeDisk } from '../../../actors/base/stores/disk/node-disk.ts';
import { isObject } from '../../../core/base/is-object.ts';
import { DAY_MS, durationOf } from '../../../core/base/text/units.ts';
import type { Values } from '../../common/flags.ts';
import { replaceNodeFile } from '../../../actors/base/stores/disk/replace-node-file.ts';

export const TIMES = ['retention', 'retention-rollups'] as const;
export const RETENTION_FLAGS = [...TIMES, 'retention-bytes'] as const;

export type RetentionFlag = (typeof RETENTION_FLAGS)[number];
/** As a user writes them. Without `retention-bytes`, there is no size limit. */
export type RetentionTexts = Readonly<Partial<Record<RetentionFlag, string>>>;

export interface LastRetention {
  readonly texts: RetentionTexts;
  /** The flags for which the broker still asks the others (cluster-retention.ts). */
  readonly open: readonly RetentionFlag[];
}

export const RETENTION_FILE = 'retention.json';

export const textsFrom = (textOf: (flag: RetentionFlag) => unknown): RetentionTexts =>
  Object.fromEntries(
    RETENTION_FLAGS.flatMap((flag) => (typeof textOf(flag) === 'string' ? [[flag, textOf(flag)]] : [])),
  );

/** Null if the file is missing or damaged. */
export function lastRetention(data: string): LastRetention | null {
  try {
    const saved: unknown = JSON.parse(readFileSync(`${data}/${RETENTION_FILE}`, 'utf8'));
    if (!isObject(saved)) return null;
    const texts = textsFrom((flag) => saved[flag]);
    if (TIMES.some((flag) => durationOf(texts[flag] ?? '') === null)) return null;
    return { texts, open: RETENTION_FLAGS.filter((flag) => [saved['open']].flat().includes(flag)) };
  } catch {
    return null;
  }
}

/** A crash or a full disk leaves the earlier file. */
export function saveRetention(data: string, { texts, open }: LastRetention): void {
  const path = `${data}/${RETENTION_FILE}`;
  replaceNodeFile(path, JSON.stringify({ ...texts, ...(open.length > 0 && { open }) }));
}

/** The times that the files of a history span. They stand in for a `retention.json` that is damaged, or that an early release has not written. */
export function spannedByFiles(data: string): RetentionTexts {
  const shards = listFiles(createNodeDisk(), data);
  function spanOf(level: 'raw' | 'minute'): string {
    const ends = shards.flatMap((shard) => shard[level].files.map(({ toMs }) => Math.min(toMs, Date.now())));
    ends.sort((a, b) => a - b);
    return `${Math.ceil(((ends.at(-1) ?? 0) - (ends[0] ?? 0)) / DAY_MS)}d`;
  }
  return { retention: spanOf('raw'), 'retention-rollups': spanOf('minute') };
}

export const longestOf = (times: readonly (string | undefined)[]): string | undefined =>
  times
    .flatMap((time) => time ?? [])
    .sort((a, b) => (durationOf(b) ?? 0) - (durationOf(a) ?? 0))
    .at(0);

export const flagsText = (texts: RetentionTexts): string =>
  Array.from(Object.entries(texts), ([flag, value]) => `--${flag} ${value}`).join(' ');

/** One sentence for each time that a flag shortens. */
export function shortenings(last: RetentionTexts, values: Values): string[] {
  return TIMES.flatMap((flag) => {
    const before = last[flag] ?? '';
    const now = values.text(flag);
    const isShorter = values.isSet(flag) && (durationOf(now) ?? 0) < (durationOf(before) ?? 0);
    return isShorter ? `--${flag} was ${before}, and is ${now} now: the broker deletes what is older` : [];
  });
}
