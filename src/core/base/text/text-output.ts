// A long text that is turned into UTF-8 while it is written, because joining and encoding all of it at the end could not pause.
import { joinBytes, type Work } from '../work.ts';

const PART_LENGTH = 64 * 1024;
const encoder = new TextEncoder();

export class TextOutput {
  /** The characters written so far. */
  length = 0;
  readonly #parts: Uint8Array[] = [];
  #text = '';

  write(text: string): void {
    this.length += text.length;
    this.#text += text;
    if (this.#text.length < PART_LENGTH) return;
    this.#parts.push(encoder.encode(this.#text));
    this.#text = '';
  }

  *bytes(): Work<Uint8Array> {
    const last = encoder.encode(this.#text);
    return this.#parts.length === 0 ? last : yield* joinBytes([...this.#parts, last]);
  }
}

/** A value with fewer parts than this is left to JSON.stringify, which needs a few milliseconds for it. */
const PARTS_MAX = 30_000;

/** Counts the parts of a value, but stops above `most`. A hundred characters count as one. */
function partsOf(value: unknown, most: number): number {
  if (typeof value === 'string') return 1 + value.length / 100;
  if (typeof value !== 'object' || value === null) return 1;
  if (Array.isArray(value) && typeof value[0] === 'number') return value.length;
  let parts = 1;
  for (const inner of Array.isArray(value) ? value : Object.values(value)) {
    parts += partsOf(inner, most - parts);
    if (parts > most) break;
  }
  return parts;
}

function* writeJson(output: TextOutput, value: unknown): Work<void> {
  const parts = partsOf(value, PARTS_MAX);
  if (parts <= PARTS_MAX || typeof value !== 'object' || value === null || 'toJSON' in value) {
    output.write(JSON.stringify(value) ?? 'null');
    yield 10 * parts;
  } else if (Array.isArray(value)) {
    output.write('[');
    for (let from = 0, to = 0; from < value.length; from = to) {
      let taken = partsOf(value[to++], PARTS_MAX);
      while (to < value.length && taken <= PARTS_MAX) {
        const more = partsOf(value[to], PARTS_MAX);
        if (taken + more > PARTS_MAX) break;
        taken += more;
        to++;
      }
      if (from > 0) output.write(',');
      if (taken > PARTS_MAX) yield* writeJson(output, value[from]);
      else output.write(JSON.stringify(value.slice(from, to)).slice(1, -1));
      yield 10 * taken;
    }
    output.write(']');
  } else {
    output.write('{');
    let separator = '';
    for (const [name, inner] of Object.entries(value)) {
      if (inner === undefined) continue;
      output.write(`${separator}${JSON.stringify(name)}:`);
      yield* writeJson(output, inner);
      separator = ',';
    }
    output.write('}');
  }
}

/** The same text as JSON.stringify gives, in UTF-8. The value must not change meanwhile. */
export function* jsonBytes(value: unknown): Work<Uint8Array> {
  const output = new TextOutput();
  yield* writeJson(output, value);
  return yield* output.bytes();
}
