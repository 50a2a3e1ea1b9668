// Reads moved-modules.txt.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** Returns pairs of an old and a new path, from the root and without their endings. */
export function readMoves() {
  const text = readFileSync(new URL('moved-modules.txt', import.meta.url), 'utf8');
  return [...text.matchAll(/^([\w/-]+) > ([\w/-]+)(?:: (.+))?$/gm)].flatMap(([, from, to, names]) => {
    const ends = names?.split(' ').map((name) => `/${name}`) ?? [''];
    return ends.map((end) => ({ from: `src/${from}${end}`, to: `src/${to}${end}` }));
  });
}

/** Returns the place of a module in the checkout of any release. @param path its place today, in src or dist/src. */
export function placeIn(checkout, path) {
  if (existsSync(join(checkout, path))) return join(checkout, path);
  const move = readMoves().find(({ to }) => path.includes(`${to}.`));
  return join(checkout, move === undefined ? path : path.replace(move.to, move.from));
}
