// The table of methods (api/grpc-methods.ts) in the form that grpc-js takes.
import type { VedetteError } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { bytes, type Entry, forEachMethod } from '../../base/api/grpc-method.ts';
import {
  ADMIN,
  CALLS,
  type FullRequest,
  type FullResponse,
  HEALTH,
  type MethodName,
  METHODS,
  OTLP,
  RAFT,
  type Request,
  type Response,
  STREAMS,
} from '../../base/api/grpc-methods.ts';
import { refusalOf } from './grpc-sizes.ts';
import { encodePeerFrame } from './raft-frame-encoder.ts';

/** Like the MethodDefinition of grpc-js, but with different types for encoding and decoding. */
export interface Method<Request, FullRequest extends Request, Response, FullResponse extends Response> {
  readonly path: string;
  readonly deadlineMs: Millis;
  readonly requestStream: boolean;
  readonly responseStream: boolean;
  readonly requestSerialize: (message: Request) => Buffer;
  /** grpc-js answers every exception with INTERNAL. So a refusal is returned, and grpc-sizes.ts sends it before any handler sees it. */
  readonly requestDeserialize: (encoded: Buffer) => FullRequest | VedetteError;
  readonly responseSerialize: (message: Response) => Buffer;
  readonly responseDeserialize: (encoded: Buffer) => FullResponse;
}

type Definition<Names extends MethodName> = {
  readonly [Name in Names]: Method<Request<Name>, FullRequest<Name>, Response<Name>, FullResponse<Name>>;
};

const bufferOf = (encoded: Uint8Array) => Buffer.from(encoded.buffer, encoded.byteOffset, encoded.byteLength);

function methodOf<Request, FullRequest extends Request, Response, FullResponse extends Response>(
  entry: Entry<Request, FullRequest, Response, FullResponse>,
): Method<Request, FullRequest, Response, FullResponse> {
  const { path, deadlineMs, streams, request, response } = entry;
  const { measuredAs = request } = request;
  return {
    path,
    deadlineMs,
    requestStream: streams === 'both',
    responseStream: streams !== 'none',
    requestSerialize: (message) => bufferOf(request.encode(message).finish(true)),
    requestDeserialize: (encoded) => refusalOf(measuredAs, encoded) ?? request.decode(encoded),
    responseSerialize: (message) => bufferOf(response.encode(message).finish(true)),
    responseDeserialize: (encoded) => response.decode(encoded),
  };
}

const definitionOf = <Names extends MethodName>(table: Readonly<Record<Names, unknown>>) =>
  forEachMethod(table, (name) => methodOf(METHODS[name])) as Definition<Names>;

export const callDefinition = definitionOf(CALLS);
/** Aggregate with an answer that aggregate-codec.ts encodes. */
export const aggregateAsBytes = methodOf({ ...CALLS.aggregate, response: bytes });
export const streamDefinition = definitionOf(STREAMS);
export const adminDefinition = definitionOf(ADMIN);
export const otlpDefinition = definitionOf(OTLP);
export const healthDefinition = definitionOf(HEALTH);

const { Peer, InstallSnapshot, SendPulses } = definitionOf(RAFT);
export const raftDefinition = {
  Peer: { ...Peer, requestSerialize: encodePeerFrame, responseSerialize: encodePeerFrame },
  InstallSnapshot,
  SendPulses,
};
