// Says which Parquet files stand for the blocks of a shard in an export.
//
// A Parquet file of samples has those of both levels. So it stands for the blocks of both that share entries, usually one of each.
import { type FileTimes, type HistoryFile, type Part } from './files.ts';
import { mergedTimes } from './merge-plan.ts';

export interface PlannedCopy<File> extends Part, FileTimes {
  /** First those of the level `raw`, then those of `minute`. */
  readonly blocks: readonly File[];
}

function plannedOf<File extends HistoryFile>(raw: readonly File[], minute: readonly File[]): PlannedCopy<File> {
  const blocks = [...raw, ...minute];
  return {
    first: Math.min(...blocks.map(({ first }) => first)),
    last: Math.max(...blocks.map(({ last }) => last)),
    ...mergedTimes(blocks),
    blocks,
  };
}

/** @param raw and `minute` are blocks, in the order of their entries. */
export function planCopies<File extends HistoryFile>(
  raw: readonly File[],
  minute: readonly File[],
): Readonly<Record<'raw' | 'minute', readonly PlannedCopy<File>[]>> {
  const ofRaw = new Set(raw);
  const groups: { last: number; readonly files: File[] }[] = [];
  for (const file of [...raw, ...minute.filter(({ format }) => format === 'block')].sort((a, b) => a.first - b.first)) {
    const group = groups.at(-1);
    if (group === undefined || file.first > group.last) groups.push({ last: file.last, files: [file] });
    else {
      group.files.push(file);
      group.last = Math.max(group.last, file.last);
    }
  }
  return {
    raw: groups.map(({ files }) =>
      plannedOf(
        files.filter((file) => ofRaw.has(file)),
        files.filter((file) => !ofRaw.has(file)),
      ),
    ),
    minute: minute.map((file) => plannedOf([], [file])),
  };
}
