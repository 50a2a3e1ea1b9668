// The files of this program, as the archive of `npm run package` has them. Packing them takes seconds, and needs no registry.
import { execFile } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { packageRoot } from '../../src/actors/base/stores/package-root.ts';

const THIS_PROGRAM = fileURLToPath(packageRoot);
const read = (root: string, name: string): unknown => JSON.parse(readFileSync(join(root, name), 'utf8'));

/** An installed program has no lock file, and no packages for development. */
function dependencies(root: string): string[] {
  if (!existsSync(join(root, 'package-lock.json'))) return ['node_modules'];
  const { packages } = read(root, 'package-lock.json') as { packages: Record<string, { dev?: boolean }> };
  return Object.keys(packages).filter((path) => path.lastIndexOf('node_modules/') === 0 && !packages[path]?.dev);
}

/** The arguments of `tar -c`. Patterns in "files" are left out: they name only scenario files. */
export function packingArguments(root = THIS_PROGRAM): string[] {
  const { files } = read(root, 'package.json') as { files: string[] };
  const paths = ['package.json', ...files, ...dependencies(root)].filter((path) => existsSync(join(root, path)));
  return ['--dereference', '--exclude=node_modules/*.map', '--exclude=node_modules/*.ts', '-C', root, ...paths];
}

/** Where a Node.js that is not self-contained, such as that of conda-forge, has its libraries. It also finds them in a folder `lib` beside it. */
export const NODE_LIBRARIES = join(process.execPath, '../../lib');

/** The arguments of `tar -c` for the folder `node`. */
export function nodePackingArguments(): string[] {
  const { sharedObjects } = process.report.getReport() as { sharedObjects: string[] };
  const libraries = sharedObjects.filter((path) => join(path, '..') === NODE_LIBRARIES);
  const program = ['--transform=s,^[^/]*$,node,', '-C', dirname(process.execPath), basename(process.execPath)];
  const others = libraries.flatMap((path) => ['-C', dirname(NODE_LIBRARIES), `lib/${basename(path)}`]);
  return ['--dereference', '--hard-dereference', '--mode=755', ...program, ...others];
}

/** Copies the program and Node.js into a new directory, which several machines can share. */
export async function unpackProgram(directory: string, root = THIS_PROGRAM): Promise<void> {
  const script = 'umask 022; mkdir -p "$0"; tar -c "$@" | tar -x --no-same-owner -C "$0"';
  const copy = (to: string, packing: string[]) =>
    promisify(execFile)('bash', ['-eo', 'pipefail', '-c', script, to, ...packing]);
  await copy(directory, packingArguments(root));
  await copy(join(directory, 'node'), nodePackingArguments());
}
