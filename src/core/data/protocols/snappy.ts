// Decompresses Snappy's block format, which Prometheus's remote write uses. The package snappyjs is used only to compress, because crafted input
// can make its decompression hang.
//
//   | decompressed length, varint | tag | … | tag | …
//
//   tag & 3   0 literal     length in the other 6 bits, or in the next 1 to 4 bytes; then the bytes
//             1, 2, 3 copy  length and offset back into the output, in 1, 2 or 4 more bytes

/** Fills `output` from the tags. Returns a position in `PROBLEMS`; 0 if they fill it exactly. native/snappy.cc does the same. */
export type ExpandSnappy = (tags: Uint8Array, output: Uint8Array) => number;

const PROBLEMS = ['', 'it ends too early', 'a literal is too long', 'a copy is out of range'];
const [ENDS_EARLY, LONG_LITERAL, WRONG_COPY] = [1, 2, 3];
/** One byte of input gives at most this many bytes: a copy of 64 bytes takes three. */
const RATIO_MAX = 22;

const damaged = (what = '') => new Error(`this is not valid Snappy data: ${what}`);

/** Returns the decompressed length that the data claims, and the position of its first tag. @throws Error if it is invalid. */
export function snappyHead(input: Uint8Array): { readonly length: number; readonly tagsAt: number } {
  let length = 0;
  for (let at = 0; at < Math.min(5, input.length); at++) {
    const byte = input[at] ?? 0;
    length += (byte & 0x7f) * 2 ** (7 * at);
    if (byte >= 0x80) continue;
    if (length > input.length * RATIO_MAX) throw damaged(PROBLEMS[ENDS_EARLY]);
    return { length, tagsAt: at + 1 };
  }
  throw damaged('its length is invalid');
}

/**
 * The caller limits the length (`snappyHead`).
 * @param spare holds the result if it is large enough.
 * @throws Error if the input is invalid.
 */
export function uncompressSnappy(
  input: Uint8Array,
  expand: ExpandSnappy = expandSnappy,
  spare?: ArrayBufferLike,
): Uint8Array {
  const { length, tagsAt } = snappyHead(input);
  const output =
    spare !== undefined && spare.byteLength >= length ? new Uint8Array(spare, 0, length) : new Uint8Array(length);
  const problem = expand(input.subarray(tagsAt), output);
  if (problem !== 0) throw damaged(PROBLEMS[problem]);
  return output;
}

export function expandSnappy(tags: Uint8Array, output: Uint8Array): number {
  let at = 0;
  let end = 0;
  while (at < tags.length) {
    const tag = tags[at++] ?? 0;
    const kind = tag & 3;
    const high = tag >>> 2;
    const extraBytes = kind === 0 ? Math.max(0, high - 59) : 1 << (kind - 1);
    if (at + extraBytes > tags.length) return ENDS_EARLY;
    let extra = 0;
    for (let byte = 0; byte < extraBytes; byte++) extra |= (tags[at++] ?? 0) << (8 * byte);
    extra >>>= 0;
    if (kind === 0) {
      const size = 1 + (high < 60 ? high : extra);
      if (at + size > tags.length || end + size > output.length) return LONG_LITERAL;
      // For the usual few bytes, a loop is faster than a call.
      if (size > 64) output.set(tags.subarray(at, at + size), end);
      else for (let byte = 0; byte < size; byte++) output[end + byte] = tags[at + byte] ?? 0;
      at += size;
      end += size;
      continue;
    }
    const size = kind === 1 ? 4 + (high & 7) : 1 + high;
    const offset = kind === 1 ? (tag >>> 5) * 256 + extra : extra;
    if (offset === 0 || offset > end || end + size > output.length) return WRONG_COPY;
    // The source may overlap the output, so each byte must be written before the next one is read.
    for (const last = end + size; end < last; end++) output[end] = output[end - offset] ?? 0;
  }
  return end === output.length ? 0 : ENDS_EARLY;
}
