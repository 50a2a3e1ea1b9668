// A route of the HTTP API. Independent of the server, so that tests can call routes directly.
import { invalidArgument } from '../../core/errors.ts';
import { isObject } from '../../core/is-object.ts';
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
}

/** A response that needs more than a JSON body with status 200. Create it with `reply`. */
export interface HttpReply {
  readonly status: number;
  readonly contentType?: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** Strings, bytes and streams are sent unchanged, other values as JSON. */
  readonly body: unknown;
  /** What the request changed, for the audit log; null for nothing. By default, the method, path and body describe it. */
  readonly change?: string | null;
}

/**
 * The form in which the handler gets the body, and the Content-Type that clients must send:
 * - `json`: the parsed value, from `application/json`.
 * - `form`: URLSearchParams, from `application/x-www-form-urlencoded`. Forms of other sites can send it, so the route must not change anything.
 * - `bytes`: a Uint8Array, from any type that forms of other sites cannot send, such as `application/x-protobuf`.
 */
export type BodyKind = 'json' | 'form' | 'bytes';

export interface Route {
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE';
  /** Such as `/api/v1/hosts/{id}`. */
  readonly path: string;
  /** The access rule (access/rules.ts). */
  readonly access: Access;
  /** The body of POST and PUT; by default `json`. */
  readonly body?: BodyKind;
  /** @returns the value to send as JSON with status 200, or a `reply`. @throws VedetteError */
  readonly handle: (request: HttpRequest) => unknown;
  /** The body of errors, for protocols that have a format of their own. By default, it is JSON with `error`. */
  readonly describeError?: (
    message: string,
    headers: HttpRequest['headers'],
  ) => Pick<HttpReply, 'body' | 'contentType'>;
}

/** Creates a route without a body, or with a JSON body. */
export function route(method: Route['method'], path: string, access: Access, handle: Route['handle']): Route {
  return { method, path, access, handle };
}

const REPLY: unique symbol = Symbol('reply');
type MarkedReply = HttpReply & { readonly [REPLY]: true };

export function reply(answer: HttpReply): HttpReply {
  const marked: MarkedReply = { ...answer, [REPLY]: true };
  return marked;
}

/** A response with a description for the audit log (`HttpReply.change`). */
export const changed = (body: unknown, change: string | null): HttpReply => reply({ status: 200, body, change });

export function isReply(value: unknown): value is HttpReply {
  return typeof value === 'object' && value !== null && REPLY in value;
}

/** Returns the fields of a JSON body. @throws VedetteError INVALID_ARGUMENT if the body is not an object. */
export function fieldsOf(body: unknown): Readonly<Record<string, unknown>> {
  if (isObject(body)) return { ...body };
  throw invalidArgument('body', 'the body must be a JSON object');
}

/** Checks the `version` in a body. The change is made only if this is still the newest version. */
export function versionOf(version: unknown): number {
  if (typeof version === 'number' && Number.isSafeInteger(version) && version >= 0) return version;
  throw invalidArgument('version', 'version must be the number that GET returned');
}
