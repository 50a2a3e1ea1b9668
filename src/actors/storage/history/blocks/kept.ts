// A cache with a limit on its size.
import { BoundedMap } from '../../../../core/base/bounded-map.ts';

/** An estimate of the heap for an entry, without its key and value. */
const ENTRY_BYTES = 600;

/** A cache that drops the least recently used values. */
export class Kept<Value> {
  readonly #entries = new BoundedMap<string, { readonly value: Value; readonly bytes: number }>(
    0,
    ({ bytes }) => bytes,
  );
  readonly #bytesMax: () => number;

  constructor(bytesMax: () => number) {
    this.#bytesMax = bytesMax;
  }

  get(key: string): Value | undefined {
    return this.#entries.use(key)?.value;
  }

  set(key: string, value: Value, valueBytes: number): void {
    this.#entries.max = this.#bytesMax();
    this.#entries.set(key, { value, bytes: ENTRY_BYTES + 2 * key.length + valueBytes });
  }
}
