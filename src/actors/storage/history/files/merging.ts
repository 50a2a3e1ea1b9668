// Merges the small files of a shard (core/data/history/merge-plan.ts).
//
// The two blocks of a part are merged with the same neighbours, so that they go on having the same entries, and one exported file can stand
// for both.
//
// A merge leaves out the samples that were deleted up to its last entry (core/data/model/deletions.ts).
//
// Converted blocks are not merged. An earlier release has merged their Parquet files already.
import { entriesOf, overlaps } from '../../../../core/data/history/files.ts';
import { mergedTimes, planMerge, sizedFile } from '../../../../core/data/history/merge-plan.ts';
import {
  type Deletions,
  deletionsThrough,
  mergeBorders,
  withDeletions,
} from '../../../../core/data/model/deletions.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { DAY_MS } from '../../../../core/base/text/units.ts';
import type { AllFiles } from './all-files.ts';
import type { HistoryStorePorts } from '../create-history-store.ts';
import type { HistoryFolder, StoredFile } from './history-folder.ts';
import { HISTORY_LEVELS as LEVELS, type HistoryLevel } from '../history-store.ts';
import type { ShardFiles } from './shard-files.ts';

/** The longest time that one merged file may cover. It is also at most a quarter of the retention. */
const SPANS = { raw: DAY_MS, minute: 30 * DAY_MS };
/** The size limit removes whole files, so one may take only this share of its shard's room. */
const LIMIT_SHARE = 1 / 16;

export async function mergeSmallFiles(all: AllFiles, files: ShardFiles, ports: HistoryStorePorts): Promise<void> {
  const spanOf = (level: HistoryLevel): Millis => Math.min(SPANS[level], ports.retention[`${level}Ms`] / 4);
  const bytesMax = (LIMIT_SHARE * ports.retention.bytesMax) / all.shards().length;
  const knownThrough = files.deletionsKnownThrough();
  const deletions = files.deletions();
  const borders = mergeBorders(deletions);
  const merge = (folder: HistoryFolder, some: readonly StoredFile[]) => mergeFiles(all, folder, some, deletions, ports);
  const candidates = (level: HistoryLevel, damagedIn: readonly HistoryLevel[] = [level]) =>
    files
      .filesOf(level)
      .filter(
        (file) =>
          file.format === 'block' &&
          file.last <= knownThrough &&
          !borders.some((index) => file.first <= index && index <= file.last) &&
          !damagedIn.some((one) => files[one].missing.damaged.some((lost) => overlaps(lost, file))),
      );

  const rawFrom = () =>
    Math.min(...[...files.raw.files.slice(0, 1), ...files.raw.missing.damaged].map(({ first }) => first));
  for (;;) {
    const first = rawFrom();
    const alone = candidates('minute').filter(({ last }) => last < first);
    const planned = planMerge(alone, spanOf('minute'), bytesMax);
    if (planned === null || !(await merge(files.minute, planned))) break;
  }
  for (;;) {
    const raw = candidates('raw', LEVELS);
    const rawBytes = new Map(raw.map(({ last, bytes }) => [last, bytes]));
    const first = rawFrom();
    const pairs = candidates('minute', LEVELS).flatMap((file) =>
      file.last < first ? [] : { ...file, file, bytes: file.bytes + (rawBytes.get(file.last) ?? 0) },
    );
    const planned = planMerge(pairs, spanOf('raw'), bytesMax);
    if (planned === null) return;
    const entries = entriesOf(planned);
    const within = raw.filter((file) => file.first >= entries.first && file.last <= entries.last);
    // A merge that was interrupted has left one file.
    if (within.length > 1 && !(await merge(files.raw, within))) return;
    const lasting = planned.map(({ file }) => file);
    if (!(await merge(files.minute, lasting))) return;
  }
}

/** Returns false if the files have changed meanwhile. */
async function mergeFiles(
  all: AllFiles,
  folder: HistoryFolder,
  files: readonly StoredFile[],
  deletions: Deletions,
  { disk, engine }: HistoryStorePorts,
): Promise<boolean> {
  const format = 'block';
  const merged = { ...entriesOf(files), ...mergedTimes(files), format } as const;
  // A file that was merged across a gap would seem to have the rows of the gap.
  if (files.some((file, at) => at > 0 && file.first !== (files[at - 1]?.last ?? 0) + 1)) return false;
  const draft = folder.draftOf(merged);
  const applied = deletionsThrough(deletions, merged.last);
  const sources = files.map((file) => withDeletions(file, applied));
  const written = await all.reading(() => engine.merge(sources, draft));
  // A file with some of these entries may have been copied from another broker, or the shard may have been dropped.
  const present = [...folder.files, ...folder.missing.damaged].filter((file) => overlaps(file, merged));
  const isSame = present.length === files.length && files.every((file) => present.includes(file));
  if (isSame) await folder.publish(draft, sizedFile(merged, written));
  else disk.remove(draft);
  return isSame;
}
