// `vedette export`: writes the history of brokers, which may be running or not, as Parquet files.
import { existsSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, resolve, sep } from 'node:path';
import {
  correctedJobs,
  type ExportJob,
  exportedIn,
  exportFile,
  exportFolder,
  type ExportPorts,
  jobsOf,
} from '../../actors/storage/history/parquet/export-files.ts';
import { createParquetEngine } from '../../actors/storage/history/parquet/parquet-engine.ts';
import { removeDeleted } from '../../actors/storage/history/parquet/remove-deleted.ts';
import { HISTORY_LEVELS } from '../../actors/storage/history/history-store.ts';
import type { Disk } from '../../actors/base/stores/disk/disk.ts';
import { readIdentity } from '../../actors/base/stores/identity.ts';
import { createNodeDisk } from '../../actors/base/stores/disk/node-disk.ts';
import { cached } from '../../core/base/cached.ts';
import { hasCode, invalidArgument } from '../../core/base/errors.ts';
import { covers, type HistoryFile } from '../../core/data/history/files.ts';
import type { Command, Values } from '../common/flags.ts';
import { findHistory, historyFlags, type LocalHistory, NO_FILES, temporaryDirectory } from '../common/local-history.ts';
import { printable } from '../common/print/printable.ts';
import { hint } from '../common/process/process.ts';
import { openProgress } from '../common/print/progress.ts';
import { SUMMARIES } from '../summaries.ts';
import { printAnswer } from '../common/print/output.ts';

export const exportCommand: Command = {
  name: 'export',
  summary: SUMMARIES.export,
  details:
    'Run it again to add what is new. What has expired at the broker stays in DIR. The rows of hosts that were deleted meanwhile are taken out.',
  words: 'DIR',
  flags: {
    ...historyFlags,
    json: { help: 'print the result as JSON' },
  },
  run: runExport,
};

interface Report {
  written: number;
  bytes: number;
  /** The files of the broker whose rows were in the directory before. */
  skipped: number;
  /** The earlier files that were written again without the rows of deleted hosts. */
  cleaned: number;
  /** The paths of damaged and lost files. */
  readonly damaged: string[];
}

async function runExport(values: Values): Promise<number> {
  const [target = '', ...more] = values.words;
  if (target === '' || more.length > 0)
    throw invalidArgument('words', 'vedette export needs one directory for the files: vedette export DIR');
  const disk = createNodeDisk();
  const history = findHistory(disk, values);
  for (const data of history.directories) checkApart(data, target);
  const lock = disk.lock(join(target, '.lock'));
  const progress = openProgress();
  const report: Report = { written: 0, bytes: 0, skipped: 0, cleaned: 0, damaged: [] };
  try {
    claim(disk, history.directories[0], target);
    const ports = { disk, engine: createParquetEngine(temporaryDirectory('export')) };
    await exportAll(ports, history, target, report, progress.say);
  } finally {
    progress.end();
    lock.release();
  }
  const { written, skipped, cleaned, damaged } = report;
  if (cleaned > 0) hint(`took the rows of deleted hosts out of ${cleaned} earlier ${cleaned === 1 ? 'file' : 'files'}`);
  for (const path of damaged) hint(`${path} is damaged or lost, so rows of its time were not exported`);
  if (written + skipped + damaged.length === 0) hint(NO_FILES);
  const text = `wrote ${written} ${written === 1 ? 'file' : 'files'} to ${printable(target)}, and skipped ${skipped} that it had\n`;
  printAnswer(values, { directory: target, ...report, complete: history.isWhole && damaged.length === 0 }, text);
  return damaged.length === 0 ? 0 : 1;
}

/** If the broker merges, converts or removes a file meanwhile, the next round finds its rows. */
async function exportAll(
  ports: ExportPorts,
  history: LocalHistory,
  target: string,
  report: Report,
  say: (text: string) => void,
): Promise<void> {
  const { disk } = ports;
  const damaged = new Set<string>();
  const isListed = ({ path }: { readonly path: string }) =>
    history.list().some(({ raw, minute }) => [...raw.files, ...minute.files].some((file) => file.path === path));
  for (let round = 0, hasChanged = true; hasChanged; round++) {
    hasChanged = false;
    const shards = history.list();
    for (const { shard, deletions } of shards)
      for (const level of HISTORY_LEVELS)
        report.cleaned += await removeDeleted(ports, exportFolder(target, level, shard), deletions, damaged);
    const exported = new Map<string, readonly HistoryFile[]>();
    const isDone = (job: ExportJob) =>
      covers(
        cached(exported, job.folder, () => exportedIn(disk, job.folder)),
        job,
      );
    const all = shards.flatMap((shard) => jobsOf(shard, target));
    const fresh = all.filter((job) => !isDone(job));
    const jobs = [...(await correctedJobs(ports, all.filter(isDone), fresh)), ...fresh];
    if (round === 0) report.skipped = all.length - jobs.length;
    for (const { path } of shards.flatMap(({ raw, minute }) => [...raw.missing, ...minute.missing])) damaged.add(path);
    for (const [at, job] of jobs.entries()) {
      say(`writing file ${at + 1} of ${jobs.length}`);
      try {
        report.bytes += await exportFile(ports, job);
        report.written++;
      } catch (error) {
        if (![...job.blocks, ...job.near()].every(isListed)) hasChanged = true;
        else if (hasCode(error, 'DATA_LOSS')) damaged.add(error.field ?? error.message);
        else throw error;
      }
    }
  }
  report.damaged.push(...damaged);
}

/** Follows links, also if the end of the path does not exist yet. */
const realPath = (path: string): string =>
  existsSync(path) ? realpathSync(path) : join(realPath(dirname(resolve(path))), basename(path));

/** The broker would take the files for its own, or put them into its backups. */
function checkApart(data: string, target: string): void {
  if ([data, `${data}/history`].some((own) => (realPath(target) + sep).startsWith(realPath(own) + sep)))
    throw invalidArgument('words', `${target} is in the data directory ${data}: export to a directory outside it`);
}

/** Each cluster numbers its entries anew, so the files of another one would seem to be exported already. */
function claim(disk: Disk, data: string, target: string): void {
  const cluster = readIdentity(disk, data)?.cluster ?? '';
  const path = join(target, '.cluster');
  const earlier = existsSync(path) ? readFileSync(path, 'utf8').trim() : '';
  if (cluster === '' || cluster === earlier) return;
  if (earlier !== '')
    throw invalidArgument(
      'words',
      `${target} has an export of cluster ${earlier}, and ${data} is of cluster ${cluster}: use another directory`,
    );
  writeFileSync(path, `${cluster}\n`);
}
