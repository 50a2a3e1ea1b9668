// Finds the tests that may fail when a module changes: those that import it, directly or indirectly. Tests with the name of the module come first,
// then those with the shortest chain of imports, then the fastest.
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';

/** The folders of tests, from fast to slow. */
const FOLDERS = ['test/unit', 'test/contract', 'test/sim', 'test/integration'];
/** Type imports do not count, because they load nothing. */
const IMPORTS =
  /^(?:import|export)\s+(?!type\b)[^;'"]*?from\s*'(\.[^']+)'|^import\s*'(\.[^']+)'|\bimport\(\s*'(\.[^']+)'/gm;
/** Test files with such a line are left out. */
const SLOW_OR_NEEDS_SERVER = /^\/\/ (?:watchdog: |needs: )/m;

interface TestFile {
  readonly file: string;
  readonly room: number;
  /** True if the names match, as `raft-election.test.ts` and `raft-machine.ts` do. */
  readonly bearsName: boolean;
  /** The number of imports between the test and the module. */
  readonly distance: number;
}

/** @param msOf returns the duration of the last run; 0 if unknown. */
export function createTestFinder(root: string, msOf: (test: string) => number): (module: string) => string[] {
  const imports = new Map<string, readonly string[]>();

  function importsOf(file: string): readonly string[] {
    let found = imports.get(file);
    if (found === undefined) {
      const text = readFileSync(join(root, file), 'utf8');
      found = [...text.matchAll(IMPORTS)]
        .map((match) => relative(root, join(root, dirname(file), match[1] ?? match[2] ?? match[3] ?? '')))
        .filter((target) => target.endsWith('.ts') && existsSync(join(root, target)));
      imports.set(file, found);
    }
    return found;
  }

  /** Null if the test does not import the module. */
  function distanceBetween(test: string, module: string): number | null {
    const seen = new Set([test]);
    let layer = [test];
    for (let distance = 0; layer.length > 0; distance++) {
      if (layer.includes(module)) return distance;
      layer = layer.flatMap(importsOf).filter((file) => !seen.has(file) && seen.add(file));
    }
    return null;
  }

  const tests = FOLDERS.flatMap((directory, room) =>
    readdirSync(join(root, directory), { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith('.test.ts'))
      .map((name) => ({ file: join(directory, name), room })),
  ).filter(({ file }) => !SLOW_OR_NEEDS_SERVER.test(readFileSync(join(root, file), 'utf8')));

  return (module) => {
    const found: TestFile[] = [];
    const [name = ''] = basename(module).split(/[-.]/);
    for (const { file, room } of tests) {
      const distance = distanceBetween(file, module);
      if (distance !== null) found.push({ file, room, bearsName: basename(file).startsWith(name), distance });
    }
    const rank = (a: TestFile, b: TestFile) =>
      a.room - b.room ||
      Number(b.bearsName) - Number(a.bearsName) ||
      a.distance - b.distance ||
      msOf(a.file) - msOf(b.file);
    return found.sort((a, b) => rank(a, b) || (a.file < b.file ? -1 : 1)).map(({ file }) => file);
  };
}
