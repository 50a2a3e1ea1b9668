// Writes the history of a broker to a directory as Parquet files. They are named like blocks.
//
// Invariants
//   1. No log entry is in two files of a folder, except between the rename of a new file and the removal of those that it replaces.
//   2. A file is replaced only by one that has all its rows, except deleted ones. So the folder keeps what has expired at the broker.
//   3. A file with a replaced value is written again before the one with the mark. So an interrupted run misses no correction.
import { copyFileSync, rmSync } from 'node:fs';
import type { ShardId } from '../../../../core/base/ids.ts';
import { MINUTE_MS } from '../../../../core/base/text/units.ts';
import { hasCode, VedetteError } from '../../../../core/base/errors.ts';
import { type PlannedCopy, planCopies } from '../../../../core/data/history/copy-plan.ts';
import {
  covers,
  type HistoryFile,
  historyFile,
  mayHave,
  overlaps,
  type Part,
  parseHistoryFile,
  sortFiles,
} from '../../../../core/data/history/files.ts';
import { mergedTimes } from '../../../../core/data/history/merge-plan.ts';
import type { WrittenFile } from '../../../../core/data/blocks/block-writer.ts';
import type { Disk } from '../../../base/stores/disk/disk.ts';
import { HISTORY_LEVELS as LEVELS, type HistoryLevel } from '../history-store.ts';
import { type ListedFile, type ListedShard, withSize } from '../files/listed-files.ts';
import { blockTools } from '../blocks/node-tools.ts';
import { openPages } from './block-pages.ts';
import { Corrections } from './corrections.ts';
import { checkFile } from './check-files.ts';
import type { ExportEngine } from './parquet-engine.ts';
import { synced } from './write-files.ts';

export interface ExportPorts {
  readonly disk: Disk;
  readonly engine: ExportEngine;
}

/** One file of the export. Its `blocks` may also be a single Parquet file that is not converted yet. */
export interface ExportJob extends PlannedCopy<ListedFile> {
  readonly level: HistoryLevel;
  readonly folder: string;
  /** The shard's blocks that may have its minutes, and so its marks. */
  near(): ListedFile[];
}

export const exportFolder = (target: string, level: HistoryLevel, shard: ShardId): string =>
  `${target}/${level}/shard-${shard}`;

const isWithin = (inner: Part, outer: Part): boolean => inner.first >= outer.first && inner.last <= outer.last;

/** Leaves out the samples of a part if one of its two blocks is missing, because the file would look complete. */
export function jobsOf(listed: ListedShard, target: string): ExportJob[] {
  const blocksOf = (level: HistoryLevel) => listed[level].files.filter(({ format }) => format !== 'parquet');
  const planned = planCopies(blocksOf('raw'), blocksOf('minute'));
  const lost = LEVELS.flatMap((level) => listed[level].missing).filter(({ format }) => format === 'block');
  return LEVELS.flatMap((level) =>
    [
      ...listed[level].files.flatMap((file) => (file.format === 'parquet' ? { ...file, blocks: [file] } : [])),
      ...planned[level].filter((file) => level === 'minute' || !lost.some((one) => overlaps(one, file))),
    ].map((file) => ({
      ...file,
      level,
      folder: exportFolder(target, level, listed.shard),
      near: () =>
        LEVELS.flatMap(blocksOf).filter((block) => mayHave(block, file.fromMs - MINUTE_MS, file.toMs + MINUTE_MS)),
    })),
  );
}

/** The jobs among `done` with values that the new ones replace. A damaged block is left to its own job, which reports it. */
export async function correctedJobs(
  { disk }: ExportPorts,
  done: readonly ExportJob[],
  fresh: readonly ExportJob[],
): Promise<ExportJob[]> {
  const exported = new Set(done.flatMap(({ blocks }) => blocks.map(({ path }) => path)));
  const corrected = new Set<string>();
  for (const job of fresh) {
    const own = new Set(job.blocks.map(({ path }) => path));
    const near = job.near().filter(({ path }) => own.has(path) || exported.has(path));
    if (near.every(({ path }) => own.has(path))) continue;
    try {
      const pages = await openPages(
        { disk, tools: blockTools },
        near.map((block) => withSize(disk, block)),
      );
      const corrections = new Corrections(pages);
      for (const paged of pages.blocks.filter(({ block }) => own.has(block.path)))
        for (const { path } of corrections.correctedBy(paged)) corrected.add(path);
    } catch (error) {
      if (!hasCode(error, 'DATA_LOSS') && near.every(({ path }) => disk.exists(path))) throw error;
    }
  }
  return done.filter(({ blocks }) => blocks.some(({ path }) => corrected.has(path)));
}

/** The files in a folder of the export. Removes what an interrupted run has left. */
export function exportedIn(disk: Disk, folder: string): readonly HistoryFile[] {
  const names = disk.list(folder);
  const files = names.flatMap((name) => parseHistoryFile(name) ?? []).filter(({ format }) => format === 'parquet');
  const { current, leftovers } = sortFiles(files);
  const drafts = names.filter((name) => /^\d+-\d+(?:\.joined)?\.part$/.test(name));
  for (const name of [...drafts, ...leftovers.map((file) => file.name)]) disk.remove(`${folder}/${name}`);
  return current;
}

/** @returns the size of the new file. @throws VedetteError DATA_LOSS if a file is damaged or gone. The field is its path. */
export async function exportFile(ports: ExportPorts, job: ExportJob): Promise<number> {
  const { disk, engine } = ports;
  const { level, folder, blocks } = job;
  const earlier = exportedIn(disk, folder).filter((file) => overlaps(file, job));
  const paths = earlier.map(({ name }) => `${folder}/${name}`);
  const hasAll = (file: Part) =>
    isWithin(file, job) &&
    covers(
      blocks.filter(({ isLasting }) => isLasting === (level === 'minute')),
      file,
    );
  const replaces = earlier.every(hasAll);
  // Rollups that were cut at other entries cannot be matched. Only those of another broker are.
  if (!replaces && level === 'minute')
    throw new VedetteError(
      'FAILED_PRECONDITION',
      `${paths[0]} is from another broker, which has merged its files in another way. Export that broker, or use a new directory`,
    );
  disk.makeDirectory(folder);
  const draft = `${folder}/${job.first}-${job.last}.part`;
  const joined = `${folder}/${job.first}-${job.last}.joined.part`;
  try {
    const fresh = await writeDraft(ports, job, draft);
    const { checksum, bytes } = replaces ? fresh : await engine.join(paths, draft, joined);
    const all = replaces ? [job] : [job, ...earlier];
    const first = Math.min(...all.map((file) => file.first));
    const last = Math.max(...all.map((file) => file.last));
    const { name } = historyFile({ first, last, ...mergedTimes(all), checksum, format: 'parquet' });
    disk.rename(replaces ? draft : joined, `${folder}/${name}`);
    disk.syncDirectory(folder);
    for (const path of paths) if (path !== `${folder}/${name}`) disk.remove(path);
    return bytes;
  } finally {
    for (const path of [draft, joined]) rmSync(path, { force: true });
  }
}

async function writeDraft(
  { disk, engine }: ExportPorts,
  { level, blocks, near }: ExportJob,
  draft: string,
): Promise<WrittenFile> {
  const [file] = blocks;
  const sized = (files: readonly ListedFile[]) => files.map((block) => withSize(disk, block));
  if (file?.format !== 'parquet') return engine.copy(level, sized(blocks), draft, sized(near()));
  await checkFile(file.path);
  copyFileSync(file.path, draft);
  return synced(draft);
}
