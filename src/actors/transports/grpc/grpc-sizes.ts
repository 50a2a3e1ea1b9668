// Keeps small gRPC requests from taking much memory.
import type { ServerInterceptingCall, ServerInterceptor } from '@grpc/grpc-js';
import { tooManyItems } from '../../../core/base/decoded-size.ts';
import { describeError, invalidArgument, VedetteError } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import { type Decoder, protoSize } from '../../../core/data/proto/proto-size.ts';
import { finish } from '../../../core/base/work.ts';
import { unzipInTurn } from '../http/unzip-turns.ts';
import { toStatus } from './grpc-status.ts';

/** A shorter message stays within the limits, whatever it holds. */
const MEASURED_BYTES_MIN = 256 * 1024;
const { decodedBytesMax } = limits.requests;

/** The reason why a message must not be decoded; null if it may. */
export function refusalOf(type: Decoder | null, encoded: Uint8Array): VedetteError | null {
  if (type === null || encoded.length < MEASURED_BYTES_MIN) return null;
  try {
    return finish(protoSize(type, encoded, decodedBytesMax)) > decodedBytesMax ? tooManyItems(decodedBytesMax) : null;
  } catch (error) {
    if (error instanceof VedetteError) return error;
    return invalidArgument('body', `the message cannot be read: ${describeError(error)}`);
  }
}

/** grpc-js has no options for these parts of its calls. */
interface InnerCall {
  decoder: unknown;
  decompressMessage(message: Buffer, encoding: string): Buffer | Promise<Buffer>;
}

/** Lets compressed messages take turns, and ends a call whose message was refused. No earlier interceptor may wrap the call. */
export const sizeChecks: ServerInterceptor = (_, call) => {
  const inner = call as unknown as InnerCall;
  const decompress = inner.decompressMessage.bind(inner);
  inner.decompressMessage = (message, encoding) =>
    encoding === 'identity' ? decompress(message, encoding) : unzipInTurn(async () => decompress(message, encoding));
  const start = call.start.bind(call);
  call.start = (listener) => {
    const cancelled = listener.onCancel.bind(listener);
    listener.onCancel = () => {
      cancelled();
      // An ended call lives until the next full collection, and its decoder has the pieces of the last message.
      inner.decoder = null;
    };
    const receive = listener.onReceiveMessage.bind(listener);
    listener.onReceiveMessage = (message: unknown) =>
      message instanceof VedetteError ? call.sendStatus(toStatus(message)) : receive(message);
    start(listener);
  };
  return call as ServerInterceptingCall;
};
