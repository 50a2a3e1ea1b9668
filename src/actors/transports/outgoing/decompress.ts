// Undoes the Content-Encoding of a response.
import { pipeline, Readable, type Transform } from 'node:stream';
import { constants, createBrotliDecompress, createInflateRaw, createUnzip, gunzipSync } from 'node:zlib';

/** `lenient` ignores checksums, a missing end, and bytes after the end, as browsers do. Whoever stores the data must be `strict`. */
type Care = 'strict' | 'lenient';
type Pieces = AsyncIterableIterator<Buffer>;

/** Each piece costs a trip to another thread. With the default, a page of node_exporter would take six. */
const chunkSize = 64 * 1024;
/** Each layer has its own buffers. */
const LAYERS_MAX = 3;
/** Up to this size, a body is decompressed in this thread, which takes a few milliseconds. */
const AT_ONCE_BYTES_MAX = 1024 * 1024;
const GZIP_FLAGS = { checksum: 2, extra: 4, name: 8, comment: 16 };

/** The length of the header of gzip (RFC 1952) or zlib (RFC 1950), or 0 if there is none. It is beyond `start` if that is too short to tell. */
function headerLength(start: Buffer): number {
  const [first = 0, , , flags = 0] = start;
  if (first !== 0x1f) return first % 16 === 8 ? 2 : 0;
  let at = flags & GZIP_FLAGS.extra ? 12 + (start[10] ?? 0) + 256 * (start[11] ?? 0) : 10;
  for (const text of [GZIP_FLAGS.name, GZIP_FLAGS.comment])
    if (flags & text) at = start.indexOf(0, at) + 1 || start.length + 1;
  return flags & GZIP_FLAGS.checksum ? at + 2 : at;
}

/** Returns the decoder, and the number of bytes that it must not get. */
function decoderFor(encoding: string, start: Buffer, care: Care): [Transform, number] {
  const isLenient = care === 'lenient';
  if (encoding === 'br')
    return [createBrotliDecompress(isLenient ? { finishFlush: constants.BROTLI_OPERATION_FLUSH } : {}), 0];
  const header = headerLength(start);
  // Some servers send `deflate` without the header of zlib.
  const isRaw = header === 0 ? encoding === 'deflate' : isLenient && header <= start.length;
  if (!isRaw) return [createUnzip({ chunkSize }), 0];
  return [createInflateRaw({ chunkSize, ...(isLenient && { finishFlush: constants.Z_SYNC_FLUSH }) }), header];
}

/** True if the sender has flushed these bytes of gzip, and may now be silent for long. */
const isFlushed = (bytes: Buffer): boolean => bytes.length >= 4 && bytes.readUInt32BE(bytes.length - 4) === 0xffff;

/** A stream costs more than a small body itself. Returns null for a large or damaged body, which is left to a stream. */
function gunzipAtOnce(body: Buffer): Buffer | null {
  try {
    const size = body.readUInt32LE(body.length - 4);
    return size > AT_ONCE_BYTES_MAX ? null : gunzipSync(body, { chunkSize: size + 64, maxOutputLength: size });
  } catch {
    return null;
  }
}

async function* undo(pieces: Pieces, encoding: string, care: Care): Pieces {
  let start = Buffer.alloc(0);
  const waitsForEnd = () => care === 'strict' && start[0] === 0x1f && !isFlushed(start);
  do {
    const next = await pieces.next();
    if (next.done === true) {
      const whole = waitsForEnd() ? gunzipAtOnce(start) : null;
      if (whole === null) break;
      yield whole;
      return;
    }
    start = Buffer.concat([start, next.value]);
  } while (start.length < chunkSize && (waitsForEnd() || start.length < headerLength(start)));
  if (start.length === 0) return;
  const [decoder, skipped] = decoderFor(encoding, start, care);
  decoder.write(start.subarray(skipped));
  // Errors reach the reader through the decoder.
  yield* pipeline(Readable.from(pieces, { objectMode: false }), decoder, () => {}) as AsyncIterable<Buffer>;
}

/** Unknown encodings are ignored, because servers also write `none` or a charset there. */
export const decompress = (pieces: Pieces, contentEncoding: string, care: Care): Pieces =>
  contentEncoding
    .split(',')
    .map((word) => word.trim().toLowerCase())
    .filter((word) => ['gzip', 'x-gzip', 'deflate', 'br'].includes(word))
    .slice(-LAYERS_MAX)
    .reduceRight((inner, encoding) => undo(inner, encoding, care), pieces);
