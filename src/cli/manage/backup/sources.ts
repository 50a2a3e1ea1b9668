// The backups that `vedette restore` was given, in directories or in a bucket.
import { existsSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { checksumOf } from '../../../actors/storage/history/parquet/check-files.ts';
import { describeError, hasCode, invalidArgument, VedetteError } from '../../../core/base/errors.ts';
import { covers, parseHistoryFile } from '../../../core/data/history/files.ts';
import { sizeText } from '../../../core/base/text/units.ts';
import type { Values } from '../../common/flags.ts';
import { hint } from '../../common/process/process.ts';
import { openProgress } from '../../common/print/progress.ts';
import { bucketAt, isBucket, secretsOf } from './bucket/access.ts';
import { listsIn, openArchive, transferEach } from './bucket/archive.ts';
import { backupIn, newestBackups } from './bucket/download.ts';
import { isHistoryFile } from './data-files.ts';
import { type Backup, bytesOf, checkedBackup } from './manifest.ts';
import { checkRoom } from './target.ts';
import { printAnswer } from '../../common/print/output.ts';

const usesBucket = (values: Values): boolean => values.words.some(isBucket) || values.isSet('as-of');
const isLoss = (error: unknown) => hasCode(error, 'DATA_LOSS', 'NOT_FOUND');

async function openLists(values: Values) {
  const [place = '', extra] = values.words;
  if (!isBucket(place) || extra !== undefined)
    throw invalidArgument(
      'words',
      'name one s3://BUCKET/PREFIX, or only directories. --list and --as-of need a bucket',
    );
  const asOf = values.optional('as-of')?.replaceAll(':', '') ?? '';
  if (!/^(?:\d{4}-\d\d-\d\d(?:T\d{6}Z)?)?$/.test(asOf))
    throw invalidArgument('as-of', `--as-of ${values.text('as-of')} should be like 2027-01-15 or 2027-01-15T030000Z`);
  const secrets = secretsOf(values);
  const archive = await openArchive(bucketAt(place, secrets), secrets.passphrase);
  const all = await listsIn(archive.bucket);
  const lists = all.filter(({ time }) => time.slice(0, asOf.length) <= asOf);
  if (lists.length === 0)
    throw invalidArgument('as-of', `--as-of ${asOf}: the oldest backup is of ${all.at(-1)?.time}`);
  return { archive, lists };
}

async function backupsInBucket(values: Values): Promise<Backup[]> {
  const { archive, lists } = await openLists(values);
  return newestBackups(archive, lists).catch((error: unknown) => {
    if (!isLoss(error)) throw error;
    throw new VedetteError('DATA_LOSS', `${describeError(error)}. Use an earlier backup, with --as-of`);
  });
}

/** In the order in which a restore uses them. */
export async function backupsOf(values: Values): Promise<Backup[]> {
  process.stderr.write(`checking the backup${values.words.length === 1 ? '' : 's'} …\n`);
  if (usesBucket(values)) return backupsInBucket(values);
  const backups: Backup[] = [];
  for (const directory of values.words) backups.push(await checkedBackup(directory, values.switch('accept-loss')));
  return backups;
}

export async function printBackups(values: Values): Promise<number> {
  const { lists } = await openLists(values);
  const lines = lists.map(
    ({ time, broker, cluster, isComplete }) =>
      `${time}  ${broker} of cluster ${cluster}${isComplete ? '' : ', with problems'}\n`,
  );
  printAnswer(values, { backups: lists }, () => lines.join(''));
  return 0;
}

/** @param acceptsLoss leaves out history files that are lost. The broker misses them, and its answers say so. */
export async function copyFiles(
  backup: Backup,
  directory: string,
  isWanted: (path: string) => boolean,
  acceptsLoss = false,
): Promise<void> {
  const files = backup.files.filter(({ path }) => isWanted(path));
  const total = bytesOf(files);
  mkdirSync(directory, { recursive: true });
  checkRoom(directory, total);
  const progress = openProgress();
  let done = 0;
  await transferEach(files, async (file) => {
    const to = join(directory, file.path);
    progress.say(`copied ${sizeText(done)} of ${sizeText(total)} from the backup of ${backup.broker}`);
    mkdirSync(dirname(to), { recursive: true });
    await backup.copy(file, to).catch((error: unknown) => {
      if (!isLoss(error)) throw error;
      const problem = `${file.path} is lost: ${describeError(error)}`;
      if (!isHistoryFile(file)) throw new VedetteError('DATA_LOSS', `${problem}. Use an earlier backup, with --as-of`);
      if (!acceptsLoss) throw new VedetteError('DATA_LOSS', `${problem}. To go on without it, add --accept-loss`);
      rmSync(to, { force: true });
      hint(`warning: ${problem}`);
    });
    done += file.bytes;
  }).finally(() => progress.end());
}

async function* everyBackup(values: Values): AsyncIterable<Backup> {
  if (!usesBucket(values)) return yield* await backupsOf(values);
  const { archive, lists } = await openLists(values);
  for (const list of lists) {
    try {
      yield await backupIn(archive, list);
    } catch (error) {
      if (!isLoss(error)) throw error;
      hint(`warning: ${describeError(error)}`);
    }
  }
}

/** The files of the same folder that were merged into `wanted`. Empty unless they have all its entries. */
export function mergedInto(wanted: string, paths: readonly string[]): string[] {
  const whole = parseHistoryFile(basename(wanted));
  const folderOf = (path: string): string => path.split('/').slice(-3, -1).join('/');
  if (whole === null) return [];
  const parts = paths.flatMap((path) => {
    const part = folderOf(path) === folderOf(wanted) ? parseHistoryFile(basename(path)) : null;
    return part?.format === whole.format && covers([whole], part) ? [{ ...part, path }] : [];
  });
  parts.sort((a, b) => a.first - b.first);
  return covers(parts, whole) ? parts.map(({ path }) => path) : [];
}

/** Writes one file into the current directory, from the newest backup that has it intact. */
export async function extractFile(values: Values): Promise<number> {
  const given = `/${values.text('extract').replace(/\.damaged$/, '')}`;
  const name = basename(given);
  if (existsSync(name)) throw invalidArgument('extract', `--extract: ${name} exists in this directory`);
  const checksum = parseHistoryFile(name)?.checksum;
  const draft = `${name}.part`;
  let parts: string[] = [];
  for await (const backup of everyBackup(values)) {
    const [file, other] = backup.files.filter(({ path }) => `/${path}`.endsWith(given) || given.endsWith(`/${path}`));
    if (file === undefined) {
      const paths = backup.files.map(({ path }) => path);
      if (parts.length === 0) parts = mergedInto(given, paths);
      continue;
    }
    if (other !== undefined)
      throw invalidArgument('extract', `--extract: several files have this name. Give a path, such as ${file.path}`);
    try {
      rmSync(draft, { force: true });
      await backup.copy(file, draft);
      if (checksum !== undefined && checksum !== (await checksumOf(draft))) continue;
      renameSync(draft, name);
      process.stdout.write(`wrote ${name}, which is ${file.path} in ${backup.place}\n`);
      return 0;
    } catch (error) {
      if (!isLoss(error)) throw error;
    } finally {
      rmSync(draft, { force: true });
    }
  }
  for (const path of parts) hint(path);
  const advice = parts.length === 0 ? '' : '. The files above replace it together, so extract each of them';
  throw new VedetteError('NOT_FOUND', `no backup has an intact file ${name}${advice}`);
}
