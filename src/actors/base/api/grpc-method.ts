// An entry of the table of gRPC methods (grpc-methods.ts).
import type { Millis } from '../../../core/base/ids.ts';
import type { Decoder } from '../../../core/data/proto/proto-size.ts';
import type { Access } from './caller.ts';

/** A generated message. A sender may leave out fields (`Plain`), and the receiver gets them all (`Full`). */
export interface Codec<Plain, Full extends Plain> {
  create(message: NoInfer<Plain>): Full;
  encode(message: Plain): { finish(shared?: boolean): Uint8Array };
  decode(bytes: Uint8Array): NoInfer<Full>;
  /** If `decode` leaves the message encoded: the type that it is measured as, or null if its reader measures it. */
  readonly measuredAs?: Decoder | null;
}

/** For messages that are encoded and decoded elsewhere. */
export const bytes: Codec<Uint8Array, Uint8Array> = {
  create: (message) => message,
  encode: (message) => ({ finish: () => message }),
  decode: (encoded) => encoded,
  measuredAs: null,
};
export const bytesOf = (measuredAs: Decoder): typeof bytes => ({ ...bytes, measuredAs });

export interface Entry<Request, FullRequest extends Request, Response, FullResponse extends Response> {
  readonly path: string;
  readonly request: Codec<Request, FullRequest>;
  readonly response: Codec<Response, FullResponse>;
  readonly access: Access;
  /** The time that a client waits for the answer, unless the caller gives its own. */
  readonly deadlineMs: Millis;
  /** The directions that carry more than one message. */
  readonly streams: 'none' | 'responses' | 'both';
}

/** @param name `Service/Method`. A service that is not in the package `vedette.v1` has its whole name. */
export function method<Request, FullRequest extends Request, Response, FullResponse extends Response>(
  name: string,
  request: Codec<Request, FullRequest>,
  response: Codec<Response, FullResponse>,
  access: Access,
  { deadlineMs } = { deadlineMs: 5_000 },
): Entry<Request, FullRequest, Response, FullResponse> {
  const path = name.includes('.') ? `/${name}` : `/vedette.v1.${name}`;
  return { path, request, response, access, deadlineMs, streams: 'none' };
}

export const serverStream: typeof method = (...entry) => ({ ...method(...entry), streams: 'responses' });
export const twoWayStream: typeof method = (...entry) => ({ ...method(...entry), streams: 'both' });

/** Builds an object that has a member for each method of a table. */
export function forEachMethod<Name extends string, T>(
  table: Readonly<Record<Name, unknown>>,
  make: (name: Name) => T,
): Record<Name, T> {
  const made = {} as Record<Name, T>;
  for (const name in table) made[name] = make(name);
  return made;
}
