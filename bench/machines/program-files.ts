// The files of this program, as the archive of `npm run package` has them. Packing them takes seconds, and needs no registry.
import { execFile } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { packageRoot } from '../../src/actors/stores/package-root.ts';

const read = (name: string): unknown => JSON.parse(readFileSync(new URL(name, packageRoot), 'utf8'));
const exists = (path: string): boolean => existsSync(new URL(path, packageRoot));

/** An installed program has no lock file, and no packages for development. */
function dependencies(): string[] {
  if (!exists('package-lock.json')) return ['node_modules'];
  const { packages } = read('package-lock.json') as { packages: Record<string, { dev?: boolean }> };
  return Object.keys(packages).filter((path) => path.lastIndexOf('node_modules/') === 0 && !packages[path]?.dev);
}

/** The arguments of `tar -c`. Patterns in "files" are left out: they name only scenario files. */
export function packingArguments(): string[] {
  const { files } = read('package.json') as { files: string[] };
  const paths = ['package.json', ...files, ...dependencies()].filter(exists);
  return ['--exclude=node_modules/*.map', '--exclude=node_modules/*.ts', '-C', fileURLToPath(packageRoot), ...paths];
}

/** Copies the program and Node.js into a new directory, which several machines can share. */
export async function unpackProgram(directory: string): Promise<void> {
  const script = `umask 022; to=$0; node=$1; shift; mkdir -p "$to/node"; cp "$node" "$to/node/node"
tar -c "$@" | tar -x --no-same-owner -C "$to"`;
  await promisify(execFile)('bash', [
    '-eo',
    'pipefail',
    '-c',
    script,
    directory,
    process.execPath,
    ...packingArguments(),
  ]);
}
