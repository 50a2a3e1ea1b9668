import { existsSync } from 'node:fs';

/** The directory of the package, for files that are not compiled: proto files, pages, the native addon. Works from src and from dist/src. */
export const packageRoot: URL = rootFrom(new URL('./', import.meta.url));

function rootFrom(directory: URL): URL {
  if (existsSync(new URL('package.json', directory))) return directory;
  const above = new URL('../', directory);
  if (above.href === directory.href) throw new Error('there is no package.json above the program');
  return rootFrom(above);
}
