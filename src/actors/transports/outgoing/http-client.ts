// The HTTP client for scrapes, remote write and notifications. `fetch` will not do: it refuses some ports, takes no proxy and no CA, and needs
// 11 MB of memory. Checks share only the parts in this folder, because they time each phase.
//
// Invariant: after a redirect to another origin, no password, token, header or client certificate is sent, unless `trustsHost` allows it.
import type { IncomingHttpHeaders } from 'node:http';
import type { Socket } from 'node:net';
import { cached } from '../../../core/base/cached.ts';
import { describeError } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { toUrl } from '../../../core/base/net/url.ts';
import { whenAborted } from '../../../streams/run-work.ts';
import { decompress } from './decompress.ts';
import { type Exchange, exchange, REDIRECTS } from './exchange.ts';
import { type ConnectionOptions, openHttp, proxyHeaders } from './open-socket.ts';
import { basicAuthorization, lowerCaseNames, redirectOf, splitCredentials } from './url-parts.ts';

/** How to talk to one server. Of the ways to log in, `headers` counts first, then `bearerToken`, `basicAuth` and the URL. */
export interface HttpOptions extends ConnectionOptions {
  readonly bearerToken?: string | undefined;
  readonly basicAuth?: { readonly username: string; readonly password: string } | undefined;
  readonly headers?: Readonly<Record<string, string>> | undefined;
  /** For the whole response, with its redirects, but without the time that the caller spends on the pieces of its body. */
  readonly timeoutMs: Millis;
  /** Without it, a redirect is the response. Set it only for GET, or with `onlyResends`. */
  readonly redirectsMax?: number | undefined;
  /** Follows only 307 and 308, which keep the body, and only on the same host, because the body may have a key. */
  readonly onlyResends?: boolean;
  /** True if a redirect to another port or to HTTPS keeps the login, as in Prometheus. One from HTTPS to HTTP never does. */
  readonly trustsHost?: boolean;
  /** Requests with this same object share connections. If the server has just closed one, the request is sent again. */
  readonly keepAlive?: boolean;
  /** Like `keepAlive`, for requests whose options are new each time. An unused connection stays for `idleMs`. */
  readonly pool?: { readonly idleMs: Millis };
}

export interface HttpRequest {
  readonly method: string;
  readonly url: string;
  readonly body?: string | Uint8Array | undefined;
  readonly signal?: AbortSignal;
}

/** Read the body, or call `close`. */
export interface HttpResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  /** The origin that has answered, if a redirect has led there without the login; otherwise ''. */
  readonly withoutLoginAt: string;
  /** Without its compression. Throws if it is incomplete. */
  readonly body: AsyncIterable<Buffer>;
  close(): void;
}

export class HttpTimeout extends Error {}

interface Answered extends Pick<Exchange, 'response'> {
  readonly withoutLoginAt?: string;
  close(): void;
}

/** For each origin, functions that take an unused connection out of the set. */
const unused = new WeakMap<object, Map<string, Set<() => Socket>>>();

function keep(socket: Socket, others: Set<() => Socket>, idleMs: Millis): void {
  const discard = () => take().destroy();
  const timer = setTimeout(discard, idleMs).unref();
  function take(): Socket {
    others.delete(take);
    clearTimeout(timer);
    return socket.off('data', discard).off('end', discard).off('close', discard).ref();
  }
  others.add(take);
  socket.on('data', discard).on('end', discard).on('close', discard).resume().unref();
}

const keepsAlive = ({ keepAlive, pool }: HttpOptions): boolean => keepAlive === true || pool !== undefined;

function headersFor({ url: text, body }: HttpRequest, options: HttpOptions): Readonly<Record<string, string>> {
  const { url, headers: login } = splitCredentials(text);
  const { basicAuth, bearerToken = '', proxy = '' } = options;
  return lowerCaseNames({
    ...{ host: url.host, 'user-agent': 'vedette', connection: keepsAlive(options) ? 'keep-alive' : 'close' },
    ...login,
    ...(basicAuth !== undefined && { authorization: basicAuthorization(basicAuth.username, basicAuth.password) }),
    ...(bearerToken !== '' && { authorization: `Bearer ${bearerToken}` }),
    ...(proxy !== '' && url.protocol === 'http:' && proxyHeaders(proxy)),
    ...lowerCaseNames(options.headers ?? {}),
    ...(body !== undefined && { 'content-length': String(Buffer.byteLength(body)) }),
  });
}

async function send(request: HttpRequest, options: HttpOptions, signal: AbortSignal): Promise<Answered> {
  const url = toUrl(request.url);
  const origins = cached(unused, options.pool ?? options, () => new Map());
  const others = keepsAlive(options) ? cached(origins, url.origin, () => new Set()) : null;
  const [take] = others ?? [];
  const socket = take?.() ?? (await openHttp(url, options, signal));
  const stopListening = whenAborted(signal, () => socket.destroy());
  try {
    const { response, release } = await exchange(socket, {
      ...{ method: request.method, body: request.body, headers: headersFor(request, options) },
      path: `${options.proxy && url.protocol === 'http:' ? url.origin : ''}${url.pathname}${url.search}`,
      headBytesMax: limits.http.responseHeadBytesMax,
    });
    function close(): void {
      stopListening();
      if (release() && others !== null) keep(socket, others, options.pool?.idleMs ?? limits.http.idleMs);
      else socket.destroy();
    }
    return { response, close };
  } catch (error) {
    stopListening();
    socket.destroy();
    if (take === undefined || signal.aborted) throw error;
    return send(request, options, signal);
  }
}

const isUsualHeader = ([name]: readonly [string, string]): boolean => /^accept(?:-encoding)?$/i.test(name);

const hasLogin = ({ username, password }: URL, { bearerToken, basicAuth, cert, headers = {} }: HttpOptions): boolean =>
  Boolean(username || password || bearerToken || basicAuth || cert) ||
  Object.entries(headers).some((header) => !isUsualHeader(header) && !/^x-prometheus-/i.test(header[0]));

async function follow(request: HttpRequest, options: HttpOptions, signal: AbortSignal): Promise<Answered> {
  const { ca, insecure, proxy, connectHeaders, tlsVersion, timeoutMs, redirectsMax } = options;
  const first = toUrl(request.url);
  let url = first;
  const isSameHost = (to: URL | null): boolean =>
    to?.hostname === first.hostname && (to.protocol === 'https:' || first.protocol === 'http:');
  for (let redirects = 0; ; redirects++) {
    const isHome = url.origin === first.origin || (options.trustsHost === true && isSameHost(url));
    if (isHome) [url.username, url.password] = [first.username, first.password];
    const headers = Object.entries(options.headers ?? {}).filter(isUsualHeader);
    const allowed = isHome
      ? options
      : { ca, insecure, proxy, connectHeaders, tlsVersion, timeoutMs, headers: Object.fromEntries(headers) };
    const answered = await send({ ...request, url: url.href }, allowed, signal);
    const { statusCode = 0, headers: received } = answered.response;
    const isFollowed = options.onlyResends
      ? [307, 308].includes(statusCode) && isSameHost(redirectOf(received.location ?? '', url))
      : REDIRECTS.has(statusCode);
    if (redirectsMax === undefined || !isFollowed || received.location === undefined)
      return { ...answered, withoutLoginAt: !isHome && hasLogin(first, options) ? url.origin : '' };
    answered.close();
    const next = redirectOf(received.location, url);
    if (next === null) throw new Error('it redirects to something other than HTTP');
    if (redirects === redirectsMax) throw new Error(`it redirects more than ${redirectsMax} times`);
    url = next;
  }
}

/** Lets a body pause the timeout, and end the request. */
interface Ending {
  readonly signal: AbortSignal;
  /** Stops the clock of the timeout. Returns a function that starts it again. */
  pause(): () => void;
  close(): void;
  failed(error: unknown): never;
}

async function* bodyOf(response: Answered['response'], ending: Ending): AsyncGenerator<Buffer> {
  try {
    const encoding = response.headers['content-encoding'] ?? '';
    for await (const piece of decompress(response[Symbol.asyncIterator](), encoding, 'strict')) {
      const resume = ending.pause();
      yield piece;
      resume();
    }
    // A body without a length ends when its connection closes, even if this side closed it.
    ending.signal.throwIfAborted();
  } catch (error) {
    ending.failed(error);
  } finally {
    ending.close();
  }
}

/** Resolves when the head of the response has arrived. Rejects with `HttpTimeout`, the reason of the signal, or an error of Node.js. */
export async function httpRequest(request: HttpRequest, options: HttpOptions): Promise<HttpResponse> {
  const ending = new AbortController();
  const { signal } = ending;
  const stopListening = whenAborted(request.signal, (reason) => ending.abort(reason));
  const giveUp = () => ending.abort(new HttpTimeout(`no complete response within ${options.timeoutMs / 1000} s`));
  let deadline = performance.now() + options.timeoutMs;
  let timer = setTimeout(giveUp, options.timeoutMs);
  let answered: Answered | null = null;

  function close(): void {
    clearTimeout(timer);
    stopListening();
    answered?.close();
    answered = null;
  }

  function failed(error: unknown): never {
    close();
    if (signal.aborted) throw signal.reason;
    const [, fault] = /^Parse Error: (.*)/.exec(describeError(error)) ?? [];
    if (fault === undefined) throw error;
    throw new Error(`the response is not valid HTTP: ${fault}`, { cause: error });
  }

  function pause(): () => void {
    clearTimeout(timer);
    const leftMs = deadline - performance.now();
    return () => {
      deadline = performance.now() + leftMs;
      timer = setTimeout(giveUp, Math.max(1, leftMs));
    };
  }

  answered = await follow(request, options, signal).catch(failed);
  const { response, withoutLoginAt = '' } = answered;
  const body = bodyOf(response, { signal, pause, close, failed });
  return { status: response.statusCode ?? 0, headers: response.headers, withoutLoginAt, body, close };
}

/** Reads only the first bytes of a body. Never rejects, because the status decides even if the rest is cut off. */
export async function beginningOf({ body }: HttpResponse, bytesMax: number): Promise<string> {
  let bytes = Buffer.alloc(0);
  try {
    for await (const piece of body) {
      bytes = Buffer.concat([bytes, piece]);
      if (bytes.length >= bytesMax) break;
    }
    return bytes.toString('utf8', 0, bytesMax);
  } catch {
    return `${bytes.toString()}…`;
  }
}

/** The header has seconds or a date. A date is compared with the server's own clock. */
export function retryAfterOf({ headers }: HttpResponse): number {
  const text = headers['retry-after']?.trim() ?? '';
  const ms = /^\d+$/.test(text) ? Number(text) * 1000 : Date.parse(text) - Date.parse(headers.date ?? '');
  return ms > 0 ? ms : 0;
}
