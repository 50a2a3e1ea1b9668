// Gives each gRPC call its boundary (../boundary.ts).
import type { EventEmitter } from 'node:events';
import type { ServerHttp2Stream } from 'node:http2';
import type { Metadata, ServerInterceptingCall, ServerInterceptor, UntypedServiceImplementation } from '@grpc/grpc-js';
import { present } from '../../../core/base/assert.ts';
import { mapValues } from '../../../core/base/collections.ts';
import { callerError } from '../../../streams/caller-error.ts';
import { Boundary } from '../boundary.ts';
import { sendableText, toStatus } from './grpc-status.ts';

/** grpc-js does not expose these parts of its calls. */
interface InnerCall {
  readonly stream: ServerHttp2Stream;
  readonly metadata: Metadata;
  serializeMessage(message: unknown): Buffer;
}

type Handler = (call: EventEmitter & { readonly metadata: Metadata }, reply: unknown) => unknown;

/** Interceptors and handlers see a call as different objects, but with the same metadata. */
const boundaries = new WeakMap<Metadata, Boundary>();

export const boundaryOf = (metadata: Metadata): Boundary => present(boundaries.get(metadata), 'a call has a boundary');

/** Every status leaves through here, whoever has written its text. */
export const callBoundaries: ServerInterceptor = (_, call) => {
  const inner = call as unknown as InnerCall;
  const { stream, metadata } = inner;
  const boundary = new Boundary(
    (failure) => call.sendStatus(toStatus(failure)),
    // Without an error, the client would see the end of a successful stream.
    () => stream.destroy(new Error('the call has failed')),
  );
  boundaries.set(metadata, boundary.enclose(stream));
  const sendStatus = call.sendStatus.bind(call);
  call.sendStatus = (status) => boundary.run(() => sendStatus({ ...status, details: sendableText(status.details) }));
  const serialize = inner.serializeMessage.bind(inner);
  // grpc-js ends the call if an answer cannot be encoded, but tells nobody why.
  inner.serializeMessage = (message) => {
    try {
      return serialize(message);
    } catch (error) {
      throw callerError(error);
    }
  };
  return call as ServerInterceptingCall;
};

/** Runs each handler, and the listeners of its stream, inside the boundary of its call. */
export const withBoundaries = (handlers: UntypedServiceImplementation): UntypedServiceImplementation =>
  mapValues(
    handlers as Record<string, Handler>,
    (handler): Handler =>
      (call, reply) =>
        boundaryOf(call.metadata)
          .enclose(call)
          .run(() => handler(call, reply)),
  );
