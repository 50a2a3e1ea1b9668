// backup.json: the files of a backup, with their checksums.
import { createHash } from 'node:crypto';
import { createReadStream, lstatSync, readdirSync, realpathSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { z } from 'zod';
import { describeError, VedetteError } from '../../core/errors.ts';
import { checkJsonSize } from '../../core/json-size.ts';
import { limits } from '../../core/limits.ts';
import { parseBrokerId } from '../../core/ids.ts';
import { readTextFile } from '../common/read-file.ts';

const NAME = 'backup.json';
const FORMAT = 1;

/** A restore may run as root, so a forged path must not lead out of the directory. */
const isInside = (path: string) => path.split('/').every((name) => !['', '.', '..'].includes(name));

const savedFile = z.object({
  path: z.string().refine(isInside, 'expected a path inside the backup'),
  bytes: z.int().min(0),
  sha256: z.string(),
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

export async function writeManifest(directory: string, about: Omit<Manifest, 'format' | 'files'>): Promise<Manifest> {
  const paths = readdirSync(directory, { recursive: true, encoding: 'utf8' }).sort();
  const files: Manifest['files'] = [];
  for (const path of paths) {
    const stats = statSync(join(directory, path));
    if (!stats.isFile() || path === 'log/lock') continue;
    files.push({ path, bytes: stats.size, sha256: await hashOf(join(directory, path)) });
  }
  const manifest: Manifest = { format: FORMAT, ...about, files };
  writeFileSync(join(directory, NAME), `${JSON.stringify(manifest, null, 1)}\n`, { flush: true });
  return manifest;
}

/**
 * Reads backup.json, and checks all files that it lists.
 * @throws VedetteError DATA_LOSS if one is missing or has changed; FAILED_PRECONDITION if this is not a backup that this version can read.
 */
export async function checkedManifest(directory: string): Promise<Manifest> {
  const manifest = readManifest(directory);
  for (const { path, sha256 } of manifest.files) {
    const problem = await problemOf(join(realpathSync(directory), path), sha256);
    if (problem !== null) throw damaged(join(directory, path), problem);
  }
  return manifest;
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
    throw new VedetteError('FAILED_PRECONDITION', `${directory} is not a complete backup: ${describeError(error)}`);
  }
  return parseManifest(found, directory);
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

const damaged = (path: string, problem: string) =>
  new VedetteError('DATA_LOSS', `${path} ${problem}. Use another backup`);

async function hashOf(path: string): Promise<string> {
  const hash = createHash('sha256');
  await pipeline(createReadStream(path), hash);
  return hash.digest('hex');
}
