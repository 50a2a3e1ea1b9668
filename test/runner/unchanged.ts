// A file with the mark `// sources:` tests a tool, and runs only if those sources have changed since it last passed.
// passed.txt has a hash of what each such file has passed with. It is committed, so a fresh checkout needs no cache and no history.
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { nameIn, type TestFile } from '../../scripts/test-files.mjs';

const HEAD = '# The hash of the sources with which each file has last passed. The runner writes this file.';

const tableIn = (directory: string): string => join(directory, 'passed.txt');

/** A hash of the names and contents of the file and its sources. @throws if a source is missing, so that a renamed one is not forgotten. */
export function hashOfSources(root: string, { path, sources }: TestFile): string {
  const hash = createHash('sha256').update(readFileSync(path));
  function add(source: string): void {
    if (statSync(source).isDirectory()) for (const name of readdirSync(source).sort()) add(join(source, name));
    else hash.update(`\0${nameIn(root, source)}\0`).update(readFileSync(source));
  }
  for (const source of sources) add(join(root, source));
  return hash.digest('hex').slice(0, 32);
}

/** The keys are paths below the directory. */
export function readPassed(directory: string): Map<string, string> {
  const text = existsSync(tableIn(directory)) ? readFileSync(tableIn(directory), 'utf8') : '';
  return new Map([...text.matchAll(/^([\da-f]+) +(\S+)$/gm)].map(([, hash = '', name = '']) => [name, hash]));
}

export function savePassed(directory: string, hashes: ReadonlyMap<string, string>): void {
  if (hashes.size === 0) return;
  const lines = [...new Map([...readPassed(directory), ...hashes])]
    .filter(([name]) => existsSync(join(directory, name)))
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, hash]) => `${hash}  ${name}`);
  writeFileSync(tableIn(directory), `${[HEAD, ...lines].join('\n')}\n`);
}
