// backup.json: the files of a backup, with their checksums.
import { createHash } from 'node:crypto';
import { createReadStream, existsSync, lstatSync, readdirSync, realpathSync, statSync, writeFileSync } from 'node:fs';
import { chmod, copyFile } from 'node:fs/promises';
import { basename, join, sep } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { z } from 'zod';
import { describeError, VedetteError } from '../../../core/base/errors.ts';
import { checkJsonSize } from '../../../core/base/text/json-size.ts';
import { parseHistoryFile } from '../../../core/data/history/files.ts';
import { limits } from '../../../core/base/limits.ts';
import { parseBrokerId } from '../../../core/base/ids.ts';
import { readTextFile } from '../../common/files/read-file.ts';

const NAME = 'backup.json';
const FORMAT = 1;

/** A restore may run as root, so a forged path must not lead out of the directory. */
const isInside = (path: string) => path.split('/').every((name) => !['', '.', '..'].includes(name));

const savedFile = z.object({
  path: z.string().refine(isInside, 'expected a path inside the backup'),
  bytes: z.int().min(0),
  sha256: z.string(),
  /** Only in a bucket (bucket/archive.ts). */
  pieces: z.array(z.string().regex(/^[\da-f]+$/)).exactOptional(),
});

const manifestShape = z.object({
  format: z.literal(FORMAT),
  /** The time of the broker's last write to its log. */
  savedAt: z.string(),
  broker: z.string().transform((id) => parseBrokerId(id)),
  cluster: z.string(),
  files: z.array(savedFile),
});

export type Manifest = z.infer<typeof manifestShape>;
export type SavedFile = z.infer<typeof savedFile>;
export type About = Omit<Manifest, 'format' | 'files'>;

/** A backup to restore from, in a directory or in a bucket. */
export interface Backup extends Manifest {
  readonly place: string;
  readonly hasProblems?: boolean;
  copy(file: SavedFile, to: string): Promise<void>;
}

export const manifestOf = (about: About, files: SavedFile[]): Manifest => ({ format: FORMAT, ...about, files });

export const bytesOf = (files: readonly Pick<SavedFile, 'bytes'>[]): number =>
  files.reduce((sum, { bytes }) => sum + bytes, 0);

/** The time in the name of a backup. */
export const timeText = (ms = Date.now()): string => new Date(ms).toISOString().replace(/:|\.\d+/g, '');

export const pathsIn = (directory: string): string[] =>
  readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .map((path) => path.replaceAll(sep, '/'))
    .filter((path) => path !== 'log/lock' && statSync(join(directory, path)).isFile())
    .sort();

export async function writeManifest(directory: string, about: About): Promise<Manifest> {
  const files: SavedFile[] = [];
  for (const path of pathsIn(directory))
    files.push({ path, bytes: statSync(join(directory, path)).size, sha256: await hashOf(join(directory, path)) });
  const manifest = manifestOf(about, files);
  writeFileSync(join(directory, NAME), `${JSON.stringify(manifest, null, 1)}\n`, { flush: true });
  return manifest;
}

/**
 * Reads backup.json, and checks all files that it lists.
 * @param acceptsLoss true to go on without history files that are missing or have changed. `copy` then rejects for these.
 * @throws VedetteError DATA_LOSS if one is missing or has changed; FAILED_PRECONDITION if this is not a backup that this version can read.
 */
export async function checkedBackup(directory: string, acceptsLoss = false): Promise<Backup> {
  const manifest = readManifest(directory);
  const lost = new Map<string, string>();
  for (const { path, sha256 } of manifest.files) {
    const problem = await problemOf(join(realpathSync(directory), path), sha256);
    if (problem === null) continue;
    if (parseHistoryFile(basename(path)) === null) throw damaged(join(directory, path), problem);
    if (!acceptsLoss)
      throw damaged(join(directory, path), problem, ', or add --accept-loss to go on without this file');
    lost.set(path, problem);
  }
  async function copy({ path }: SavedFile, to: string): Promise<void> {
    if (lost.has(path)) throw new VedetteError('DATA_LOSS', `it ${lost.get(path)}`);
    await copyFile(join(directory, path), to);
    // The files of a backup may be read-only, or readable by everybody.
    await chmod(to, 0o600);
  }
  return { ...manifest, place: directory, copy };
}

function readManifest(directory: string): Manifest {
  const path = join(directory, NAME);
  if (statSync(directory, { throwIfNoEntry: false })?.isFile() === true)
    throw new VedetteError(
      'FAILED_PRECONDITION',
      `${directory} is a file, but a backup is a directory. Unpack it first`,
    );
  let found: unknown;
  try {
    const text = readTextFile(path);
    checkJsonSize(text, 'directory', limits.requests.fileBytesMax);
    found = JSON.parse(text);
  } catch (error) {
    const newest = existsSync(path) ? undefined : newestBackupIn(directory);
    const problem = newest
      ? `is a folder of backups. Name one of them; the newest is ${join(directory, newest)}`
      : `is not a complete backup: ${describeError(error)}`;
    throw new VedetteError('FAILED_PRECONDITION', `${directory} ${problem}`);
  }
  return parseManifest(found, directory);
}

/** nightly.ts names the folders by their time, and marks the bad ones. */
function newestBackupIn(directory: string): string | undefined {
  const names = existsSync(directory) ? readdirSync(directory).sort() : [];
  return names.findLast((name) => !/\.(part|incomplete)$/.test(name) && existsSync(join(directory, name, NAME)));
}

/** @param found the JSON in the file. @throws VedetteError */
export function parseManifest(found: unknown, directory: string): Manifest {
  const { format } = (found ?? {}) as { readonly format?: unknown };
  if (typeof format === 'number' && format > FORMAT)
    throw new VedetteError('FAILED_PRECONDITION', `${directory} was made by a newer version of vedette`);
  const { data, error } = manifestShape.safeParse(found);
  if (data !== undefined) return data;
  const [issue] = error.issues;
  throw damaged(join(directory, NAME), `is damaged: ${issue?.path.join('.')}: ${issue?.message}`);
}

async function problemOf(path: string, sha256: string): Promise<string | null> {
  const stats = lstatSync(path, { throwIfNoEntry: false });
  if (stats === undefined) return 'is missing';
  if (!stats.isFile()) return 'is not a regular file';
  if (realpathSync(path) !== path) return 'is in a linked directory';
  return (await hashOf(path)) === sha256 ? null : 'has changed since the backup';
}

const damaged = (path: string, problem: string, otherWay = '') =>
  new VedetteError('DATA_LOSS', `${path} ${problem}. Use another backup${otherWay}`);

async function hashOf(path: string): Promise<string> {
  const hash = createHash('sha256');
  await pipeline(createReadStream(path), hash);
  return hash.digest('hex');
}
