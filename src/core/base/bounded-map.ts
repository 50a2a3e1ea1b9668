// A map with a limit, for caches and for what is remembered of senders. A full map forgets its oldest entries.
//
// The package lru-cache would cost too much in an agent, which runs without V8's optimizer. It makes counting a line of an access log
// about a tenth slower, and takes 5 KB more for each cache. An agent has five caches for each site.

/** Moving an entry is costly, and the order matters only when the map is fuller than this. */
const NEARLY_FULL = 0.8;

/** `set`, `use` and `recall` make an entry the newest. `get` and `has` do not. */
export class BoundedMap<Key, Value> extends Map<Key, Value> {
  /** A smaller limit applies from the next `set`. */
  max: number;
  readonly #sizeOf: (value: Value) => number;
  #used = 0;

  /** @param sizeOf the share of `max` that a value takes, such as its bytes. It must not change. */
  constructor(max: number, sizeOf: (value: Value) => number = one) {
    super();
    this.max = max;
    this.#sizeOf = sizeOf;
  }

  override set(key: Key, value: Value): this {
    this.delete(key);
    const size = this.#sizeOf(value);
    // Such a value would displace all others, and then itself.
    if (size > this.max) return this;
    this.#used += size;
    while (this.#used > this.max) this.delete(this.keys().next().value as Key);
    return super.set(key, value);
  }

  override delete(key: Key): boolean {
    if (!this.has(key)) return false;
    this.#used -= this.#sizeOf(this.get(key) as Value);
    return super.delete(key);
  }

  override clear(): void {
    this.#used = 0;
    super.clear();
  }

  use(key: Key): Value | undefined {
    const value = this.get(key);
    if (value !== undefined && this.#used >= NEARLY_FULL * this.max && super.delete(key)) super.set(key, value);
    return value;
  }

  /** Returns the value of a key. If there is none yet, it is created and stored. */
  recall(key: Key, create: () => Value): Value {
    let value = this.use(key);
    if (value === undefined) this.set(key, (value = create()));
    return value;
  }
}

function one(): number {
  return 1;
}
