// Puts a batch into few chunks for the disk: small payloads are copied together, large ones are not copied.
import type { LogEntry } from './log-store.ts';

/** Limits the entries in a batch, because each may need a chunk. It is below the limit of one writev call. */
const CHUNKS_MAX = 1000;

/** Copying a payload of this size costs less than a chunk of its own. */
const SMALL_BYTES = 1024;

let zeros = new Uint8Array(0);

/** Returns `length` zeros. All callers share the memory, and must not write to it. */
export function zeroBytes(length: number): Uint8Array {
  if (zeros.length < length) zeros = new Uint8Array(length);
  return zeros.subarray(0, length);
}

/** The number of writes for the next batch: the first one, and more as long as they stay within `bytesMax` of payload and CHUNKS_MAX. */
export function fitBatch(
  writes: readonly { readonly entries: readonly LogEntry[]; readonly payloadBytes: number }[],
  bytesMax: number,
): { readonly count: number; readonly payloadBytes: number } {
  let count = 0;
  let payloadBytes = 0;
  let chunks = 0;
  for (const write of writes) {
    const fits = payloadBytes + write.payloadBytes <= bytesMax && chunks + write.entries.length <= CHUNKS_MAX;
    if (count > 0 && !fits) break;
    payloadBytes += write.payloadBytes;
    chunks += write.entries.length;
    count++;
  }
  return { count, payloadBytes };
}

/** The head (all of a batch that comes before its payloads) and the payloads, in few chunks. */
export function chunksOf(head: Uint8Array, writes: readonly { readonly entries: readonly LogEntry[] }[]): Uint8Array[] {
  const chunks: Uint8Array[] = [];
  let small: Uint8Array[] = [head];
  const flush = () => {
    const [first] = small;
    if (first === undefined) return;
    chunks.push(small.length === 1 ? first : concatenate(small));
    small = [];
  };
  for (const { entries } of writes) {
    for (const { payload } of entries) {
      if (payload.length <= SMALL_BYTES) small.push(payload);
      else {
        flush();
        chunks.push(payload);
      }
    }
  }
  flush();
  return chunks;
}

function concatenate(parts: readonly Uint8Array[]): Uint8Array {
  const bytes = new Uint8Array(parts.reduce((total, { length }) => total + length, 0));
  let at = 0;
  for (const part of parts) {
    bytes.set(part, at);
    at += part.length;
  }
  return bytes;
}
