// Calls any route of the table (src/actors/base/api/table), with the types that the table gives it.
import type { Answer, Body, Params, RouteAt, RouteEntry } from '../actors/base/api/table/json.ts';
import { ApiError } from './api-error.ts';
import type { HttpResponse, Platform } from './platform.ts';
import type { GetToken } from './token.ts';

/** A method and a path, such as `GET /api/v1/hosts/{id}`. Some routes are only at brokers, and some only at dashboards. */
export type RouteKey = RouteAt<'dashboard' | 'broker' | 'inspect'>;

/** The value of a parameter. A list repeats the parameter. */
export type Value = string | number | boolean | readonly string[] | undefined;
type Values<Names> = { readonly [Name in keyof Names]?: Value };

type ParamsPart<Key extends RouteKey> =
  RouteEntry<Key> extends { params: object } ? { readonly params: Params<Key> } : { readonly params?: never };
type QueryPart<Entry> = { readonly query?: Entry extends { query: infer Names } ? Values<Names> : never };
type BodyPart<Key extends RouteKey, Entry = RouteEntry<Key>> = Entry extends { body: string }
  ? { readonly body: Body<Key> }
  : Entry extends { form: infer Names }
    ? { readonly form: Values<Names> }
    : Entry extends { bodyTypes: readonly (infer Type)[] }
      ? { readonly bytes: Uint8Array; readonly contentType: Type }
      : { readonly body?: never };

export interface Cancellable {
  readonly signal?: AbortSignal | undefined;
}

/** The parts of a request. */
export type Call<Key extends RouteKey> = Cancellable & ParamsPart<Key> & QueryPart<RouteEntry<Key>> & BodyPart<Key>;

/** The call may be left out if it has no required part. */
export type CallArguments<Key extends RouteKey> =
  RouteEntry<Key> extends { params: object } | { body: string } | { form: object } | { bodyTypes: object }
    ? [call: Call<Key>]
    : [call?: Call<Key>];

/** The answer of a route: JSON, text or bytes. */
export type AnswerOf<Key extends RouteKey> =
  RouteEntry<Key> extends { answerType: infer Type }
    ? Type extends `text/${string}`
      ? string
      : Uint8Array | Answer<Key, 'dashboard'>
    : Answer<Key, 'dashboard'>;

/** Rejects with an ApiError, or with the reason of the call's signal. */
export type Request = <Key extends RouteKey>(key: Key, ...call: CallArguments<Key>) => Promise<AnswerOf<Key>>;

interface AnyCall extends Cancellable {
  readonly params?: Readonly<Record<string, string>>;
  readonly query?: Readonly<Record<string, Value>>;
  readonly form?: Readonly<Record<string, Value>>;
  readonly body?: unknown;
  readonly bytes?: Uint8Array;
  readonly contentType?: string;
}

/** The codes for errors in another format: those of Prometheus's API, of OTLP, and of a proxy. */
const CODES: Readonly<Record<number, string>> = {
  400: 'INVALID_ARGUMENT',
  401: 'UNAUTHENTICATED',
  403: 'PERMISSION_DENIED',
  404: 'NOT_FOUND',
  413: 'RESOURCE_EXHAUSTED',
  422: 'INVALID_ARGUMENT',
  429: 'RESOURCE_EXHAUSTED',
  503: 'UNAVAILABLE',
  504: 'DEADLINE_EXCEEDED',
};

/** @param url without a slash at its end. */
export function createRequest(url: string, getToken: GetToken, platform: Platform): Request {
  async function request(key: string, call: AnyCall = {}): Promise<unknown> {
    const { params = {}, query = {}, signal } = call;
    const [method = '', pattern = ''] = key.split(' ');
    const path = pattern.replace(/\{(\w+)\}/g, (_, name: string) => segment(name, params[name]));
    const search = encode(query);
    const [type, body] = bodyOf(method, call);
    const target = `${url}${path}${search && `?${search}`}`;
    function sendWith(token: string | undefined): Promise<HttpResponse> {
      const headers = { ...(type && { 'Content-Type': type }), ...(token && { Authorization: `Bearer ${token}` }) };
      return platform.send({ url: target, method, headers, body, signal });
    }
    let response: HttpResponse;
    try {
      const token = await unlessAborted(getToken(), signal);
      response = await sendWith(token);
      // The token may have expired on the way. A refused request has changed nothing, so it is safe to repeat.
      const next = response.status === 401 ? await unlessAborted(getToken(), signal) : token;
      if (next !== token) response = await sendWith(next);
    } catch (error) {
      signal?.throwIfAborted();
      throw error instanceof ApiError ? error : new ApiError('UNREACHABLE', `${url} does not answer`);
    }
    return answerOf(response, url);
  }
  return request as Request;
}

function unlessAborted<Result>(promise: Promise<Result>, signal: AbortSignal | undefined): Promise<Result> {
  return new Promise((resolve, reject) => {
    const abort = () => reject(signal?.reason);
    if (signal?.aborted) abort();
    signal?.addEventListener('abort', abort);
    promise.finally(() => signal?.removeEventListener('abort', abort)).then(resolve, reject);
  });
}

/** URLs drop these three from a path, so the request would go to another route. */
function segment(name: string, value: string | undefined): string {
  if (value !== undefined && !['', '.', '..'].includes(value)) return encodeURIComponent(value);
  throw new ApiError('INVALID_ARGUMENT', `${name} is ${JSON.stringify(value)}; it must be a name`, name);
}

function encode(values: Readonly<Record<string, Value>>): string {
  const encoded = new URLSearchParams();
  for (const [name, value] of Object.entries(values))
    for (const each of [value ?? []].flat()) encoded.append(name, String(each));
  return encoded.toString();
}

function bodyOf(
  method: string,
  { body, form, bytes, contentType }: AnyCall,
): [type?: string, body?: string | Uint8Array] {
  if (bytes !== undefined) return [contentType ?? '', bytes];
  if (form !== undefined) return ['application/x-www-form-urlencoded', encode(form)];
  if (body !== undefined) return ['application/json', JSON.stringify(body)];
  return method === 'POST' ? ['application/json'] : [];
}

interface Failure {
  readonly error?: string | Partial<ApiError>;
  readonly message?: string;
  readonly errorType?: string;
  readonly field?: string;
}

function answerOf({ status, contentType, body }: HttpResponse, url: string): unknown {
  const text = () => new TextDecoder().decode(body);
  const json = contentType.includes('json') ? parse(text()) : undefined;
  if (status >= 200 && status < 300) {
    if (json !== undefined) return json;
    if (!/json|html/.test(contentType)) return contentType.startsWith('text/') ? text() : body;
    throw new ApiError(
      'FAILED_PRECONDITION',
      `${url} answers with a page instead of data. Check the address and the proxy`,
    );
  }
  const { error, message = error, errorType, field } = (json ?? {}) as Failure;
  if (typeof message === 'object' && message?.code !== undefined)
    throw new ApiError(message.code, message.message ?? message.code, message.field, message.reason);
  if (typeof message === 'string')
    throw new ApiError(errorType === 'timeout' ? 'DEADLINE_EXCEEDED' : (CODES[status] ?? 'INTERNAL'), message, field);
  // Both the dashboard and nginx name HTTPS in their answer to plain HTTP.
  if (status === 400 && url.startsWith('http:') && /https/i.test(text()))
    throw new ApiError('FAILED_PRECONDITION', `${url} does not speak plain HTTP; try https://`, 'url');
  // A proxy answers like this while the dashboard is down.
  if (status >= 502) throw new ApiError('UNREACHABLE', `a proxy at ${url} cannot reach the dashboard (HTTP ${status})`);
  throw new ApiError(
    CODES[status] ?? 'FAILED_PRECONDITION',
    `${url} answers HTTP ${status}. Check the address and the proxy`,
  );
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
