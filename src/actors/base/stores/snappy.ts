// Snappy's block format, which Prometheus's remote write uses.
import { createRequire } from 'node:module';
import type * as Snappy from 'snappy';
import { describeError } from '../../../core/base/errors.ts';
import { MalformedMessage } from '../../../core/data/protocols/wire-reader.ts';

/** Without a copy, results stay in the package's memory until a full collection. That can double the memory of an agent. */
const COPIED = { copyOutputData: true };

let loaded: typeof Snappy | undefined;

/** Loads the package on first use, because many agents and brokers never need it. */
function snappy(): typeof Snappy {
  if (loaded !== undefined) return loaded;
  // The package would start a thread for each core, for functions that we do not call. Child processes must not inherit the setting.
  const threads = process.env['TOKIO_WORKER_THREADS'];
  process.env['TOKIO_WORKER_THREADS'] = '1';
  try {
    loaded = createRequire(import.meta.url)('snappy') as typeof Snappy;
    return loaded;
  } finally {
    if (threads === undefined) delete process.env['TOKIO_WORKER_THREADS'];
    else process.env['TOKIO_WORKER_THREADS'] = threads;
  }
}

export const compressSnappy = (bytes: Uint8Array): Uint8Array<ArrayBuffer> =>
  snappy().compressSync(bytes, COPIED) as Buffer<ArrayBuffer>;

/** The caller limits the length (`snappyLength`). @throws MalformedMessage */
export function uncompressSnappy(compressed: Uint8Array): Uint8Array {
  const { uncompressSync } = snappy();
  try {
    const { buffer, byteOffset, length } = uncompressSync(compressed, COPIED) as Buffer;
    return new Uint8Array(buffer, byteOffset, length);
  } catch (error) {
    throw new MalformedMessage(`this is not valid Snappy data: ${describeError(error)}`);
  }
}
