// Finds the rows that a folder of history files should have, and does not. What retention has removed is no gap.
import type { Millis } from '../../base/ids.ts';
import { type HistoryFile, historyFile, overlaps } from './files.ts';

/** What a broker lacks of the history of its shards. */
export interface HistoryGaps {
  /** Files that are damaged or lost. */
  readonly missingFiles: number;
  /** Further such files, whose loss an admin has accepted. */
  readonly acceptedFiles: number;
  /** Shards whose files have not all been copied from other brokers yet. */
  readonly copyingShards: number;
  /** The times of the first and the last row in the missing files, or else in the accepted ones; 0 if there are none. */
  readonly fromMs: Millis;
  readonly toMs: Millis;
}

/** Fills in the fields that a protobuf message leaves out. */
export const gapsFrom = (given: { readonly [Field in keyof HistoryGaps]?: number | null }): HistoryGaps => ({
  missingFiles: given.missingFiles ?? 0,
  acceptedFiles: given.acceptedFiles ?? 0,
  copyingShards: given.copyingShards ?? 0,
  fromMs: given.fromMs ?? 0,
  toMs: given.toMs ?? 0,
});

export const NO_GAPS = gapsFrom({});

/** An accepted loss does not count. */
export const isComplete = ({ missingFiles, copyingShards }: HistoryGaps): boolean => missingFiles + copyingShards === 0;

export function timesOfFiles(files: readonly HistoryFile[]): Pick<HistoryFile, 'fromMs' | 'toMs'> {
  return {
    fromMs: files.reduce((least, { fromMs }) => Math.min(least, fromMs), files[0]?.fromMs ?? 0),
    toMs: files.reduce((most, { toMs }) => Math.max(most, toMs), 0),
  };
}

/** Returns the entries between two files. Their rows are usually from the time between them. */
export function gapBetween(before: HistoryFile, after: HistoryFile): HistoryFile {
  const [fromMs, toMs] = [Math.min(before.toMs, after.fromMs), Math.max(before.toMs, after.fromMs)];
  return historyFile({
    first: before.last + 1,
    last: after.first - 1,
    fromMs,
    toMs,
    checksum: 0,
    format: after.format,
  });
}

/**
 * Returns the parts of `expected` that are neither in a known file nor expired.
 * @param expected a file that shows which rows once existed. @param expired the newest file that retention has removed.
 */
export function gapsIn(
  expected: HistoryFile,
  known: readonly HistoryFile[],
  expired: HistoryFile | null,
): HistoryFile[] {
  if (expired !== null && (expected.last <= expired.last || expected.toMs <= expired.toMs)) return [];
  const inside = [...known, ...(expired === null ? [] : [{ ...expired, first: 1 }])]
    .filter((file) => overlaps(file, expected))
    .sort((a, b) => a.first - b.first);
  if (inside.length === 0) return [expected];
  const gaps: HistoryFile[] = [];
  let before = { ...expected, last: expected.first - 1, toMs: expected.fromMs };
  for (const after of [...inside, { ...expected, first: expected.last + 1, fromMs: expected.toMs }]) {
    if (after.first > before.last + 1) gaps.push(gapBetween(before, after));
    if (after.last > before.last) before = after;
  }
  return gaps;
}

export const filesText = (count: number): string => `${count} history ${count === 1 ? 'file' : 'files'}`;
const timeText = (ms: Millis): string => new Date(ms).toISOString().replace(/\.\d+/, '');

export const rangeText = ({ fromMs, toMs }: Pick<HistoryFile, 'fromMs' | 'toMs'>): string =>
  `${fromMs === 0 ? 'up' : `from ${timeText(fromMs)}`} to ${timeText(toMs)}`;

export const acceptAdvice = (broker: string): string =>
  `If no broker has a copy, take one from an earlier backup, or accept the loss with "vedette cluster accept-loss ${broker}"`;

/** Returns a sentence for each kind of gap that a broker has. */
export function gapsTexts(broker: string, gaps: HistoryGaps): string[] {
  const { missingFiles, acceptedFiles, copyingShards } = gaps;
  const shards = `${copyingShards} ${copyingShards === 1 ? 'shard' : 'shards'}`;
  const texts = copyingShards === 0 ? [] : [`${broker} has not copied all history of ${shards} yet`];
  if (missingFiles > 0)
    return [
      ...texts,
      `${broker} lacks ${filesText(missingFiles)}, with rows ${rangeText(gaps)}. ${acceptAdvice(broker)}`,
    ];
  if (acceptedFiles > 0)
    return [
      ...texts,
      `${broker} has lost ${filesText(acceptedFiles)}, with rows ${rangeText(gaps)}. The loss was accepted`,
    ];
  return texts;
}
