// Compiles each TypeScript file to a module at the same path in dist. That only removes the types: `npm run types` checks them.
import fs from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { transformSync } from 'rolldown/utils';
import { root, update } from './commands.mjs';

const OPTIONS = {
  sourcemap: true,
  tsconfig: false,
  typescript: { onlyRemoveTypeImports: true, rewriteImportExtensions: true },
};

const filesIn = (folder) => fs.readdirSync(join(root, folder), { recursive: true }).map((name) => join(folder, name));

/** @param path from the root. */
function compileFile(path) {
  const source = join(root, path);
  const output = join(root, 'dist', path.replace(/\.ts$/, '.js'));
  const { code, map, errors } = transformSync(source, fs.readFileSync(source, 'utf8'), OPTIONS);
  if (errors.length > 0) throw errors[0];
  const sources = [relative(dirname(output), source)];
  update(output, `${code}//# sourceMappingURL=${relative(dirname(output), output)}.map\n`);
  update(`${output}.map`, JSON.stringify({ version: 3, sources, names: map.names, mappings: map.mappings }));
}

export function compileFolder(folder) {
  for (const path of filesIn(folder)) if (path.endsWith('.ts') && !path.endsWith('.d.ts')) compileFile(path);
}

/** Removes the modules whose source is gone, so that they are neither packed nor imported. */
export function removeOrphans(folder) {
  for (const path of filesIn(join('dist', folder))) {
    const source = relative('dist', path).replace(/\.js(?:\.map)?$/, '.ts');
    const isOrphan = /\.js(?:\.map)?$/.test(path) && !fs.existsSync(join(root, source));
    if (isOrphan) fs.rmSync(join(root, path));
  }
}
