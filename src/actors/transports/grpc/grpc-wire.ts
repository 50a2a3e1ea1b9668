// Implements Wire for both ends of a bidirectional gRPC stream.
import type { ClientDuplexStream } from '@grpc/grpc-js';
import { Subject } from 'rxjs';
import { mustSucceed } from '../../../core/base/assert.ts';
import { unavailable } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Wire } from '../../../streams/wire.ts';
import { Boundary } from '../boundary.ts';
import { createGrpcClient, type Credentials } from '../credentials.ts';
import { channelOptions } from './grpc-client.ts';
import type { Method } from './grpc-definitions.ts';
import { plainReason } from './grpc-status.ts';
import { wideWindow } from './grpc-windows.ts';

/** The part of a gRPC stream that a wire needs. */
interface Stream<In> {
  on(event: 'data', listener: (frame: In) => void): unknown;
  on(event: 'error', listener: (error: Error) => void): unknown;
  on(event: 'cancelled' | 'end' | 'close', listener: () => void): unknown;
  end(): unknown;
}

interface WireCodec<Message, In> {
  /** Undefined if this version does not know the kind of the message. */
  readonly decode: (frame: In) => Message | undefined;
  /** True for a message that changes what the brokers agree on. An error half-way would leave that wrong, so it ends the process. */
  readonly isShared?: (message: Message) => boolean;
  readonly send: (message: Message) => void;
  /** Writes what `send` has kept back, before this side closes. */
  readonly flush?: () => void;
  /** Called when the stream has ended, on either side. */
  readonly closed: () => void;
}

export function wireOverStream<Message, In>(
  stream: Stream<In>,
  { decode, isShared, send, flush, closed }: WireCodec<Message, In>,
): Wire<Message> {
  const inbox = new Subject<Message>();
  let canSend = true;
  let isOpen = true;
  const end = (error?: Error) => {
    canSend = false;
    if (!isOpen) return;
    isOpen = false;
    closed();
    if (error === undefined) inbox.complete();
    else inbox.error(unavailable(plainReason(error)));
  };
  const hangUp = () => void stream.end();
  const boundary = new Boundary((failure) => {
    end(failure);
    hangUp();
  }, hangUp);
  function receive(frame: In): void {
    const message = decode(frame);
    if (message === undefined || !isOpen) return;
    if (isShared?.(message) === true) mustSucceed('a message of another broker', () => inbox.next(message));
    else inbox.next(message);
  }
  stream.on('data', (frame: In) => boundary.run(() => receive(frame)));
  stream.on('error', end);
  // The server side gets 'cancelled' at the end of every stream. It is an error only if this side has not closed yet.
  stream.on('cancelled', () => end(canSend ? new Error('the peer is gone') : undefined));
  // A broken connection also emits 'end', and an error in the same turn. A normal end is answered by closing this side.
  stream.on('end', () =>
    setImmediate(() => {
      end();
      stream.end();
    }),
  );
  stream.on('close', () => setImmediate(() => end()));
  const finish = () => {
    if (canSend) flush?.();
    canSend = false;
    stream.end();
  };
  return {
    inbox,
    outbox: {
      next(message) {
        if (canSend) send(message);
      },
      error: finish,
      complete: finish,
    },
  };
}

const LINGER_MS = 500;

/** @returns the stream, and a function to call when it has ended. */
export function dialStream<Request, FullRequest extends Request, Response, FullResponse extends Response>(
  address: string,
  credentials: Credentials,
  { path, requestSerialize, responseDeserialize }: Method<Request, FullRequest, Response, FullResponse>,
  headers: Readonly<Record<string, string>> = {},
): { readonly stream: ClientDuplexStream<Request, FullResponse>; readonly closed: () => void } {
  // Each attempt has a new channel, so that the backoff of grpc-js does not delay it.
  const { client, metadata } = createGrpcClient(address, credentials, {
    ...channelOptions,
    ...wideWindow,
    'grpc.keepalive_timeout_ms': limits.transport.pingTimeoutMs,
    'grpc.use_local_subchannel_pool': 1,
    // Otherwise grpc-js reports a megabyte of messages as written while they still wait.
    'grpc.per_rpc_retry_buffer_size': 0,
  });
  const sent = metadata();
  for (const [name, value] of Object.entries(headers)) sent.set(name, value);
  return {
    stream: client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize, sent),
    // The channel is closed after a delay, because closing it drops messages that are still being sent.
    closed: () => void setTimeout(() => client.close(), LINGER_MS).unref(),
  };
}
