// The files of --scrape-config, in memory.
import type { ConfigFiles } from '../../src/actors/agent/watch/scrape/config-ports.ts';

/** @param texts by absolute path. Later changes of this object show at once. */
export const memoryConfigFiles = (texts: Readonly<Record<string, string | undefined>>): ConfigFiles => ({
  read(path) {
    const text = texts[path];
    return text === undefined ? Promise.reject(new Error(`${path} does not exist`)) : Promise.resolve(text);
  },
  list(directory) {
    const prefix = directory.replace(/\/?$/, '/');
    const inside = Object.keys(texts).filter((path) => texts[path] !== undefined && path.startsWith(prefix));
    return Promise.resolve([...new Set(inside.map((path) => path.slice(prefix.length).replace(/\/.*/, '')))]);
  },
});
