// A route of the HTTP API, as a server needs it; route.ts creates one from the table. Independent of the server, so that tests can call routes directly.
import { invalidArgument } from '../../../core/base/errors.ts';
import { isObject } from '../../../core/base/is-object.ts';
import type { Access, Caller } from './caller.ts';

export interface HttpRequest {
  /** The values of the names in braces in the path, decoded. */
  readonly params: Readonly<Record<string, string>>;
  readonly query: URLSearchParams;
  /** The body in the form that `Route.body` names; undefined if there was none. */
  readonly body: unknown;
  /** The names are in lower case. */
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  /** Missing if the request does not come over the network. */
  readonly caller?: Caller;
  /** Aborted when the client closes the connection before it has the answer. */
  readonly signal?: AbortSignal;
  /** The same for all requests on one connection. */
  readonly connection?: string;
  /** The URL by which the caller has reached this server, with the base path. The caller chooses it, so show it to nobody else. */
  readonly serverUrl?: string;
  /** True if the caller has seen a certificate of the cluster's own authority. */
  readonly needsAuthority?: () => boolean;
}

/** A response that needs more than a JSON body with status 200. Create it with `reply`. */
export interface HttpReply<Body = unknown> {
  readonly status: number;
  readonly contentType?: string;
  readonly headers?: Readonly<Record<string, string | readonly string[]>>;
  /** Strings, bytes and streams are sent unchanged, other values as JSON. */
  readonly body: Body;
  /** What the request changed, for the audit log; null for nothing. By default, the method, path and body describe it. */
  readonly change?: string | null;
}

/**
 * The form in which the handler gets the body, and the Content-Type that clients must send:
 * - `json`: the parsed value, from `application/json`.
 * - `form`: URLSearchParams, from `application/x-www-form-urlencoded`. Forms of other sites can send it, so the route must not change anything.
 * - `bytes`: a Uint8Array, from any type that forms of other sites cannot send, such as `application/x-protobuf`.
 * - `text`: a string, from any type. A body that is too long is cut, and not refused.
 * - `ignored`: none. Clients may send anything, or nothing.
 */
export type BodyKind = 'json' | 'form' | 'bytes' | 'text' | 'ignored';

export interface Route {
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE';
  /** Such as `/api/v1/hosts/{id}`. */
  readonly path: string;
  /** The last name in the path takes the rest of it. */
  readonly takesRest?: true;
  /** The access rule (access/rules.ts). */
  readonly access: Access;
  /** The reason why the route needs no token, or is not a GET and not only for operators and admins. */
  readonly whyOpen?: string;
  /** The body of POST and PUT; by default `json`. */
  readonly body?: BodyKind;
  /** @returns the value to send as JSON with status 200, or a `reply`. @throws VedetteError */
  readonly handle: (request: HttpRequest) => unknown;
  /** Is told if the body of a caller who was admitted is too large, or cannot be read. */
  readonly unreadable?: (error: Error) => void;
  /** The body of errors, for protocols that have a format of their own. By default, it is JSON with `error`. */
  readonly describeError?: (
    message: string,
    headers: HttpRequest['headers'],
  ) => Pick<HttpReply, 'body' | 'contentType'>;
}

const REPLY: unique symbol = Symbol('reply');
export type Reply<Body = unknown> = HttpReply<Body> & { readonly [REPLY]: true };

export const reply = <const Body>(answer: HttpReply<Body>): Reply<Body> => ({ ...answer, [REPLY]: true });

/** A response with a description for the audit log (`HttpReply.change`). */
export const changed = <const Body>(body: Body, change: string | null): Reply<Body> =>
  reply({ status: 200, body, change });

export function isReply(value: unknown): value is HttpReply {
  return typeof value === 'object' && value !== null && REPLY in value;
}

/** Returns the fields of a JSON body. @throws VedetteError INVALID_ARGUMENT if the body is not an object. */
export function fieldsOf(body: unknown): Readonly<Record<string, unknown>> {
  if (isObject(body)) return { ...body };
  throw invalidArgument('body', 'the body must be a JSON object');
}

/** With a version, the change is made only if this is still the newest one. */
export function optionalVersion(version: unknown): number | undefined {
  if (version === undefined || (typeof version === 'number' && Number.isSafeInteger(version) && version >= 0))
    return version;
  throw invalidArgument('version', `version is ${JSON.stringify(version)}; it must be the number that GET returned`);
}
