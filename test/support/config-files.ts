// The files of --scrape-config, in memory.
import { join, resolve, sep } from 'node:path';
import type { ConfigFiles } from '../../src/actors/agent/watch/scrape/config-ports.ts';

/** @param texts by absolute path. Later changes of this object show at once. On Windows, `/a/b` is on the current drive. */
export function memoryConfigFiles(texts: Readonly<Record<string, string | undefined>>): ConfigFiles {
  const paths = () => Object.keys(texts).filter((path) => texts[path] !== undefined);
  return {
    read(path) {
      const text = texts[paths().find((one) => resolve(one) === resolve(path)) ?? path];
      return text === undefined ? Promise.reject(new Error(`${path} does not exist`)) : Promise.resolve(text);
    },
    list(directory) {
      const prefix = join(resolve(directory), sep);
      const inside = paths()
        .map((path) => resolve(path))
        .filter((path) => path.startsWith(prefix));
      return Promise.resolve([...new Set(inside.map((path) => path.slice(prefix.length).split(sep)[0] ?? ''))]);
    },
  };
}
