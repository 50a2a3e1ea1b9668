// Decides how much history a broker keeps. Only a flag shortens what it has kept before.
import { existsSync, lstatSync, readdirSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { diskSizeSync } from '../../../actors/base/stores/disk/disk-size.ts';
import { createNodeDisk } from '../../../actors/base/stores/disk/node-disk.ts';
import { waitingFiles } from '../../../actors/storage/history/parquet/old-files.ts';
import { historyDirectories } from '../../../actors/storage/history/files/shard-files.ts';
import type { Retention } from '../../../core/data/history/retention.ts';
import { invalidArgument } from '../../../core/base/errors.ts';
import { durationOf, HOUR_MS, parseDuration, parseSize } from '../../../core/base/text/units.ts';
import type { Values } from '../../common/flags.ts';
import {
  type LastRetention,
  lastRetention,
  longestOf,
  RETENTION_FLAGS,
  type RetentionFlag,
  type RetentionTexts,
  shortenings,
  spannedByFiles,
  textsFrom,
  TIMES,
} from './last-retention.ts';

/** A smaller size lacks its unit, and would remove all history. */
const BYTES_MIN = 1024 ** 2;
/** The history of a running broker is a little above its limit now and then. */
const SLACK = 1.05;

export interface RetentionChoice {
  /** The flags that are neither given nor stored. The other brokers decide these. */
  readonly open: readonly RetentionFlag[];
  readonly warnings: readonly string[];
  withAnswers(answers: readonly RetentionTexts[]): { readonly texts: RetentionTexts; readonly retention: Retention };
}

/**
 * Chooses how long samples and rollups (their summaries for each minute) are kept: by the flag, or else as stored, or else as at the other
 * brokers, or else by default. @param isKnown true if a broker has used the directory before. @throws VedetteError INVALID_ARGUMENT naming the flag.
 */
export function chooseRetention(values: Values, data: string, isKnown: boolean): RetentionChoice {
  const last = isKnown ? (lastRetention(data) ?? guessRetention(values, data)) : null;
  const open = (last?.open ?? RETENTION_FLAGS).filter((flag) => !values.isSet(flag));
  const defaultOf = (flag: RetentionFlag) => values.optional(flag === 'retention-bytes' ? `default-${flag}` : flag);
  const own = textsFrom((flag) => (values.isSet(flag) ? values.text(flag) : (last?.texts[flag] ?? defaultOf(flag))));
  retentionOf(own, data);

  function withAnswers(answers: readonly RetentionTexts[]) {
    const chosen = textsFrom((flag) => {
      if (answers.length === 0 || !open.includes(flag)) return own[flag];
      const theirs = answers.map((answer) => answer[flag]);
      return flag === 'retention-bytes' ? largestOf(theirs, data) : longestOf([last?.texts[flag], ...theirs]);
    });
    // Rollups are kept at least as long as samples. Of the two times, the open one gives way.
    const longest = longestOf(TIMES.map((flag) => chosen[flag])) ?? '';
    const rollups = open.includes('retention-rollups') ? longest : (chosen['retention-rollups'] ?? '');
    const isTooLong = durationOf(longest) !== durationOf(rollups);
    const texts = { ...chosen, ...(isTooLong && { retention: rollups }), 'retention-rollups': rollups };
    return { texts, retention: retentionOf(texts, data) };
  }

  return { open, warnings: shortenings(last?.texts ?? {}, values), withAnswers };
}

/** For a directory that does not say its retention: keeps all that it has. */
function guessRetention(values: Values, data: string): LastRetention {
  const spanned = spannedByFiles(data);
  const timeOf = (flag: RetentionFlag) =>
    longestOf([values.isSet(flag) ? undefined : values.text(flag), spanned[flag]]);
  const samples = timeOf('retention') ?? '';
  const rollups = longestOf([timeOf('retention-rollups'), samples]) ?? '';
  return { texts: { retention: samples, 'retention-rollups': rollups }, open: TIMES };
}

function retentionOf(texts: RetentionTexts, data: string): Retention {
  const { retention: samples = '', 'retention-rollups': rollups = '', 'retention-bytes': bytes } = texts;
  const rawMs = parseDuration(samples, 'retention');
  const minuteMs = parseDuration(rollups, 'retention-rollups');
  if (rawMs < HOUR_MS) throw invalidArgument('retention', `--retention ${samples} is too short: at least 1h`);
  if (minuteMs < rawMs)
    throw invalidArgument(
      'retention-rollups',
      `--retention-rollups ${rollups} is shorter than --retention ${samples}: rollups are kept at least as long as samples`,
    );
  const bytesMax = limitOf(bytes, data);
  if (bytesMax < BYTES_MIN)
    throw invalidArgument(
      'retention-bytes',
      `--retention-bytes ${bytes} is too small: write at least 1M, with a unit, such as 20G`,
    );
  return { rawMs, minuteMs, bytesMax, diskPercent: bytes?.includes('%') ? Number.parseFloat(bytes) : 0 };
}

const limitOf = (text: string | undefined, data: string): number =>
  text === undefined ? Number.POSITIVE_INFINITY : bytesOf(text, historyDirectories(data).directory);

/** The size limit that leaves the most room on this disk. Undefined stands for no limit. */
export const largestOf = (limits: readonly (string | undefined)[], data: string): string | undefined =>
  limits.reduce((largest, each) => (limitOf(each, data) > limitOf(largest, data) ? each : largest));

/** Null if the history in a data directory fits into the size limit. */
export function excessOf(limit: string | undefined, data: string): { bytes: number; bytesMax: number } | null {
  const { directory } = historyDirectories(data);
  if (limit === undefined || !existsSync(directory)) return null;
  const paths = readdirSync(directory, { recursive: true, encoding: 'utf8' });
  const waiting = new Set(waitingFiles(createNodeDisk(), data).map(({ name }) => name));
  // The limit does not count the Parquet files that stay after their conversion.
  const counted = paths.filter((path) => !path.endsWith('.parquet') || waiting.has(basename(path)));
  const files = counted.map((path) => lstatSync(join(directory, path), { throwIfNoEntry: false }));
  const bytes = files.reduce((sum, file) => sum + (file?.isFile() ? file.size : 0), 0);
  const bytesMax = limitOf(limit, data);
  return bytes > SLACK * bytesMax ? { bytes, bytesMax } : null;
}

function bytesOf(text: string, directory: string): number {
  if (!text.includes('%')) return parseSize(text, 'retention-bytes');
  const percent = Number(/^(\d+(?:\.\d+)?) ?%$/.exec(text)?.[1]);
  if (!(percent > 0 && percent <= 100))
    throw invalidArgument(
      'retention-bytes',
      `--retention-bytes ${JSON.stringify(text)} is not a share of the disk: write more than 0% and at most 100%, such as 50%`,
    );
  const size = diskSize(resolve(directory));
  if (size > 0) return Math.floor((size * percent) / 100);
  throw invalidArgument(
    'retention-bytes',
    `--retention-bytes ${text}: the disk of ${directory} does not tell its size. Write a size, such as 20G`,
  );
}

/** The size of the file system that has the path, or will have it. */
function diskSize(path: string): number {
  if (!existsSync(path)) return diskSize(dirname(path));
  return diskSizeSync(path).totalBytes;
}
