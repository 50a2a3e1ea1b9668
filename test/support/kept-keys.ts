// Finds the maps of the program that still have a key. A leak of a few bytes for each target is too small to be seen in the size of the heap.
import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { mapStackToSources } from '../../src/actors/base/stores/source-maps.ts';

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc') as () => void;
const { set } = Map.prototype;

/** The tests run from a bundle, whose stacks do not name the sources. */
function callerIn(stack: string): string | undefined {
  for (const line of stack.split('\n').slice(2)) {
    const place = mapStackToSources(line);
    if (!place.includes('/cached.')) return /\/src\/[^:]+/.exec(place)?.[0];
  }
  return undefined;
}

/** Returns a function that names the files of `src` that have put this key, or an object with this `id`, into a map which still has it. */
export function watchKey(watched: string): () => Promise<string[]> {
  const isWatched = (key: unknown) => key === watched || (key as { id?: unknown } | undefined)?.id === watched;
  const maps: { readonly map: WeakRef<Map<unknown, unknown>>; readonly file: string }[] = [];
  Reflect.set(Map.prototype, 'set', function (this: Map<unknown, unknown>, key: unknown, value: unknown) {
    if (isWatched(key) && !this.has(key)) {
      const file = callerIn(new Error().stack ?? '');
      if (file !== undefined) maps.push({ map: new WeakRef(this), file });
    }
    return set.call(this, key, value);
  });
  return async () => {
    // A weak reference holds its object until the current task ends.
    await setImmediate();
    collect();
    return [
      ...new Set(maps.flatMap(({ map, file }) => ([...(map.deref()?.keys() ?? [])].some(isWatched) ? file : []))),
    ];
  };
}
