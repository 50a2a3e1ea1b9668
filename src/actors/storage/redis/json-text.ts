// Reads and writes JSON that is too long for one call of JSON.parse or JSON.stringify, which cannot pause.
import { joinBytes, type Work } from '../../../core/base/work.ts';

/** The source of a regular expression for a valid string, with its quotes. */
export const JSON_STRING = String.raw`"[^"\\\x00-\x1f]*(?:\\(?:["\\/bfnrt]|u[\da-fA-F]{4})[^"\\\x00-\x1f]*)*"`;

/** @param json a match of `JSON_STRING`. */
export const stringOf = (json: string): string =>
  json.includes('\\') ? (JSON.parse(json) as string) : json.slice(1, -1);

const CHUNK_LENGTH = 1 << 16;

/** Collects text as UTF-8. */
export class TextBytes {
  readonly #chunks: Uint8Array[] = [];
  #text: string;

  constructor(beginning: string) {
    this.#text = beginning;
  }

  add(text: string): void {
    this.#text += text;
    if (this.#text.length < CHUNK_LENGTH) return;
    this.#chunks.push(Buffer.from(this.#text));
    this.#text = '';
  }

  finish(end: string): Work<Uint8Array> {
    return joinBytes([...this.#chunks, Buffer.from(this.#text + end)]);
  }
}
