// A cache with a limit on its size.

/** An estimate of the heap for an entry, without its key and value. */
const ENTRY_BYTES = 600;

/** A cache that drops the least recently used values. */
export class Kept<Value> {
  readonly #entries = new Map<string, { readonly value: Value; readonly bytes: number }>();
  readonly #bytesMax: () => number;
  #bytes = 0;

  constructor(bytesMax: () => number) {
    this.#bytesMax = bytesMax;
  }

  get(key: string): Value | undefined {
    const entry = this.#entries.get(key);
    if (entry === undefined) return undefined;
    this.#entries.delete(key);
    this.#entries.set(key, entry);
    return entry.value;
  }

  set(key: string, value: Value, valueBytes: number): void {
    const bytes = ENTRY_BYTES + 2 * key.length + valueBytes;
    // Such a value would displace all others, and then itself.
    if (bytes > this.#bytesMax()) return;
    this.#bytes += bytes - (this.#entries.get(key)?.bytes ?? 0);
    this.#entries.set(key, { value, bytes });
    for (const [oldest, entry] of this.#entries) {
      if (this.#bytes <= this.#bytesMax()) return;
      this.#entries.delete(oldest);
      this.#bytes -= entry.bytes;
    }
  }
}
