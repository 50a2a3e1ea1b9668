/** A Map or a WeakMap. */
interface Cache<Key, Value> {
  get(key: Key): Value | undefined;
  set(key: Key, value: Value): unknown;
}

/** Returns the value for a key. If there is none yet, it is created and stored. */
export function cached<Key, Value>(cache: Cache<Key, Value>, key: Key, create: (key: Key) => NoInfer<Value>): Value {
  let value = cache.get(key);
  if (value === undefined) {
    value = create(key);
    cache.set(key, value);
  }
  return value;
}

/** Enough for the series of a fleet with the same exporters. Results for all series of a large target would take more memory than the series. */
const REMEMBERED_MAX = 32_768;

/** Returns a function that calls `create` once for each object. It forgets all results when it has many. */
export function remembered<Key extends object, Value>(create: (key: Key) => Value): (key: Key) => Value {
  let known = new WeakMap<Key, Value>();
  let count = 0;
  function counted(key: Key): Value {
    if (++count % REMEMBERED_MAX === 0) known = new WeakMap();
    return create(key);
  }
  return (key) => cached(known, key, counted);
}
