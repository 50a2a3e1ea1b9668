// The HTTP server: routes with JSON responses, errors in a common format, and the files of the web pages.
import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import { type Duplex, pipeline, Readable } from 'node:stream';
import type { TLSSocket } from 'node:tls';
import { gunzip, gzip } from 'node:zlib';
import { assert } from '../../core/assert.ts';
import { type ErrorCode, errorJson, invalidArgument, VedetteError } from '../../core/errors.ts';
import { cannotListen } from './connection-problem.ts';
import { limits } from '../../core/limits.ts';
import { jsonBytes } from '../../core/text-output.ts';
import { sizeText, splitAddress } from '../../core/units.ts';
import { callerLeft } from '../../streams/run-work.ts';
import type { Caller } from '../api/caller.ts';
import { changeText } from '../access/change-text.ts';
import { hasSafeAccess } from '../access/rules.ts';
import { tokenIn } from '../access/token-header.ts';
import { compilePath } from '../api/http-path.ts';
import { type BodyKind, type HttpRequest, isReply, type Route } from '../api/http-route.ts';
import { type Audit, callOf, checkContentType, createOriginCheck, type Gate, openGate } from './access.ts';
import { withoutBasePath } from './base-path.ts';
import { type Certificates, disconnectOnNewAuthority } from './certificates.ts';
import { http } from './node-http.ts';
import type { StaticFiles } from './static-files.ts';
import { runTransportWork } from './transport-work.ts';

export type TakeUpgrade = (request: IncomingMessage, socket: Duplex, head: Buffer, caller: Caller) => void;

export interface HttpServer {
  readonly port: number;
  /** Passes connections that request an upgrade at `path` to `take`. Can be called once. */
  upgrade(path: string, take: TakeUpgrade): void;
  stop(done: () => void): void;
}

export interface HttpServerOptions {
  /** host:port */
  readonly address: string;
  readonly routes: readonly Route[];
  readonly files?: StaticFiles;
  /** The path under which browsers see this server (base-path.ts). */
  readonly basePath?: string;
  /** Additional host names to accept (access.ts). */
  readonly publicHosts?: readonly string[];
  /** With certificates, the server uses HTTPS. */
  readonly certificates?: Certificates | null;
  /** Checks who may call what (access.ts). By default, callers need no tokens. */
  readonly gate?: Gate;
  /** Called after an admin changed something. */
  readonly audit?: Audit;
}

const BODY_BYTES_MAX = 1024 * 1024;
/** A body is read up to this many times its limit. A sender that is cut off sees a broken connection instead of the status, and tries again. */
const DISCARD_FACTOR = 16;
const COMPRESS_BYTES_MIN = 2 * 1024;
/** The response to plain HTTP on an HTTPS port. Its script opens the same address with https://. */
const PLAIN_HTTP_ANSWER = [
  'HTTP/1.1 400 Bad Request',
  'Content-Type: text/html',
  'Connection: close',
  '',
  "This address needs https://<script>location.protocol = 'https:'</script>\n",
].join('\r\n');

const STATUS: Record<ErrorCode, number> = {
  INVALID_ARGUMENT: 400,
  NOT_FOUND: 404,
  ALREADY_EXISTS: 409,
  FAILED_PRECONDITION: 412,
  ABORTED: 409,
  UNAUTHENTICATED: 401,
  PERMISSION_DENIED: 403,
  RESOURCE_EXHAUSTED: 429,
  UNAVAILABLE: 503,
  DEADLINE_EXCEEDED: 504,
  UNIMPLEMENTED: 501,
  DATA_LOSS: 500,
  INTERNAL: 500,
};

/** @throws VedetteError FAILED_PRECONDITION if the server cannot listen on the address. */
export async function startHttpServer({
  address,
  routes,
  files,
  basePath = '',
  publicHosts = [],
  certificates = null,
  gate = openGate,
  audit,
}: HttpServerOptions): Promise<HttpServer> {
  for (const route of routes)
    assert(
      hasSafeAccess(route),
      `${route.method} ${route.path} has the access "${route.access}"; give its entry a whyOpen if that is intended`,
    );
  const { host, port } = splitAddress(address);
  const checkOrigin = createOriginCheck(certificates === null ? [host, ...publicHosts] : null);
  const patterns = routes.map((route) => ({ route, match: compilePath(route.path) }));
  const server = serverFor(certificates, (request, response) => {
    handle(request, response).catch((error: unknown) => sendError(request, response, error));
  });

  async function handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    checkOrigin(request);
    const url = requestUrl(request, basePath);
    if (url === null) throw invalidArgument('path', 'the request has no valid path');
    const method = request.method === 'HEAD' ? 'GET' : (request.method ?? 'GET');
    const matching = patterns.flatMap(({ route, match }) => {
      const params = match(url.pathname);
      return params === null ? [] : [{ route, params }];
    });
    const found = matching.find(({ route }) => route.method === method);
    if (found !== undefined) {
      const { route, params } = found;
      return callRoute(route, params, url, request, response).catch((error: unknown) =>
        sendError(request, response, error, route.describeError),
      );
    }
    if (files !== undefined && method === 'GET' && !url.pathname.startsWith('/api/')) {
      if (!files.isOpen(url.pathname) && (await askToLogIn(url, request, response))) return;
      if (files.serve(url.pathname, request, response)) return;
    }
    if (matching.length > 0) {
      response.setHeader('Allow', matching.map(({ route }) => route.method).join(', '));
      const error = new VedetteError(
        'UNIMPLEMENTED',
        `${url.pathname} supports ${matching.map(({ route }) => route.method).join(', ')}, not ${method}`,
      );
      send(request, response, 405, { error: errorJson(error) });
      return;
    }
    // Programs that speak Prometheus's API or OTLP are often given the address without its prefix.
    const meant = ['/prometheus', '/otlp']
      .map((prefix) => prefix + url.pathname)
      .find((path) => patterns.some(({ match }) => match(path) !== null));
    const hint = meant === undefined ? '' : `; did you mean ${meant}?`;
    throw new VedetteError('NOT_FOUND', `there is nothing at ${url.pathname}${hint}`);
  }

  async function callRoute(
    { access, method, body: kind = 'json', handle: answerTo }: Route,
    params: HttpRequest['params'],
    url: URL,
    request: IncomingMessage,
    response: ServerResponse,
  ): Promise<void> {
    checkContentType(request, kind);
    const left = new AbortController();
    const { signal } = left;
    response.once('close', () => response.writableEnded || left.abort(callerLeft()));
    const caller = await gate.admit(access, callOf(request));
    const body = await readBody(request, kind);
    // Check again, because a caller can hold back the body until long after its token was revoked.
    if (method !== 'GET') await gate.admit(access, callOf(request));
    const answer = await answerTo({ params, query: url.searchParams, headers: request.headers, caller, body, signal });
    if (access === 'admin' && method !== 'GET') {
      const { change = changeText(method, url.pathname, body) } = isReply(answer) ? answer : {};
      if (change !== null) audit?.(caller, change);
    }
    if (isReply(answer)) {
      for (const [name, value] of Object.entries(answer.headers ?? {})) response.setHeader(name, value);
      send(request, response, answer.status, answer.body, answer.contentType);
    } else if (typeof answer !== 'object' || answer instanceof Uint8Array || answer instanceof Readable)
      send(request, response, 200, answer);
    else send(request, response, 200, await runTransportWork(jsonBytes(answer), signal));
  }

  /** Sends browsers without a valid token to the login page. Returns false if the caller is admitted. Throws for other refused clients. */
  async function askToLogIn(url: URL, request: IncomingMessage, response: ServerResponse): Promise<boolean> {
    try {
      await gate.admit('viewer', callOf(request));
      return false;
    } catch (error) {
      if (!/\btext\/html\b/.test(request.headers.accept ?? '')) throw error;
      response.statusCode = 303;
      const next = encodeURIComponent(basePath + url.pathname + url.search);
      response.setHeader('Location', `${basePath}/login?next=${next}${loginProblem(request, error)}`);
      response.end();
      return true;
    }
  }

  async function admitUpgrade(request: IncomingMessage, path: string): Promise<Caller> {
    checkOrigin(request);
    if (requestUrl(request, basePath)?.pathname !== path)
      throw new VedetteError('NOT_FOUND', `only ${path} can be upgraded`);
    return gate.admit('viewer', callOf(request));
  }

  await new Promise<void>((resolve, reject) => {
    server.once('error', (error) => reject(cannotListen(address, 'http', error)));
    server.listen(port, host, resolve);
  });
  return {
    port: (server.address() as AddressInfo).port,
    upgrade(path, take) {
      server.on('upgrade', (request, socket, head) => {
        // There must be a listener for errors of the socket.
        const failed = () => socket.destroy();
        socket.on('error', failed);
        admitUpgrade(request, path).then(
          (caller) => {
            socket.off('error', failed);
            if (!socket.destroyed) take(request, socket, head, caller);
          },
          (error: unknown) => refuseUpgrade(socket, error),
        );
      });
    },
    stop(done) {
      server.close(() => done());
      server.closeAllConnections();
    },
  };
}

/** The URL fragment with which the login page explains why a browser that had logged in must do so again. */
function loginProblem({ headers }: IncomingMessage, error: unknown): string {
  if (tokenIn(headers) === undefined) return '';
  return toVedetteError(error).code === 'UNAUTHENTICATED' ? '#wrong' : '#later';
}

function serverFor(certificates: Certificates | null, listener: RequestListener) {
  if (certificates === null) return http.createServer(listener);
  // A broker asks its clients for a certificate. Clients without one can still connect, but need a token.
  const server = createTlsServer({ requestCert: certificates.role === 'broker', rejectUnauthorized: false }, listener);
  const unfollow = certificates.follow(({ ca, own }) => {
    if (own !== null) server.setSecureContext({ ca, cert: own.cert, key: own.key });
  });
  server.on('close', unfollow);
  disconnectOnNewAuthority(server, certificates);
  server.on('tlsClientError', answerPlainHttp);
  return server;
}

/** Browsers try http:// if no scheme was entered. Without an answer they would only say that the page does not work. */
function answerPlainHttp(error: NodeJS.ErrnoException, socket: TLSSocket): void {
  if (error.code !== 'ERR_SSL_HTTP_REQUEST') return;
  // The TCP socket under the TLS socket. Node.js has no public name for it.
  const { _parent: connection } = socket as { _parent?: Socket };
  connection?.end(PLAIN_HTTP_ANSWER);
}

/** The URL of a request, without the base path. Null if the request has no valid path. */
function requestUrl(request: IncomingMessage, basePath: string): URL | null {
  const target = request.url ?? '/';
  if (!URL.canParse(target, 'http://host')) return null;
  const url = new URL(target, 'http://host');
  if (basePath !== '') url.pathname = withoutBasePath(url.pathname, basePath);
  return url;
}

async function readBody(request: IncomingMessage, kind: BodyKind): Promise<unknown> {
  if (request.method === 'GET' || request.method === 'HEAD' || kind === 'ignored') return undefined;
  const bytesMax = kind === 'bytes' ? limits.protocols.requestBytesMax : BODY_BYTES_MAX;
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of request) {
    if (!(chunk instanceof Buffer)) continue;
    bytes += chunk.length;
    if (bytes <= bytesMax) chunks.push(chunk);
    else if (bytes > DISCARD_FACTOR * bytesMax) break;
  }
  if (bytes > bytesMax) throw tooLarge(bytesMax);
  if (bytes === 0) return undefined;
  const sent = Buffer.concat(chunks);
  const content = request.headers['content-encoding']?.toLowerCase() === 'gzip' ? await unzip(sent, bytesMax) : sent;
  if (kind === 'bytes') return content;
  const text = content.toString('utf8');
  if (kind === 'form') return new URLSearchParams(text);
  try {
    return JSON.parse(text);
  } catch {
    throw invalidArgument('body', 'the body must be JSON');
  }
}

const tooLarge = (bytesMax: number): VedetteError =>
  new VedetteError('RESOURCE_EXHAUSTED', `the body must not be larger than ${sizeText(bytesMax)}`, { field: 'body' });

function unzip(bytes: Buffer, maxOutputLength: number): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    gunzip(bytes, { maxOutputLength }, (error, whole) => {
      if (error === null) resolve(whole);
      else if ((error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE') reject(tooLarge(maxOutputLength));
      else reject(invalidArgument('body', 'the body is not compressed with gzip, as Content-Encoding says'));
    });
  });
}

/** Encodes `body` as JSON, in which NaN and infinities become null. Bytes, streams and text of another content type are not encoded. */
function send(
  request: IncomingMessage,
  response: ServerResponse,
  status: number,
  body: unknown,
  contentType = 'application/json; charset=utf-8',
): void {
  if (body instanceof Readable) return sendStream(response, body, status, contentType);
  const isText = typeof body === 'string' && !contentType.startsWith('application/json');
  const plain = body instanceof Uint8Array ? body : Buffer.from(isText ? body : JSON.stringify(body ?? null));
  response.statusCode = status;
  response.setHeader('Content-Type', contentType);
  response.setHeader('Cache-Control', 'no-store');
  const finish = (bytes: Uint8Array) => {
    response.setHeader('Content-Length', bytes.length);
    response.end(request.method === 'HEAD' ? undefined : bytes);
  };
  if (plain.length < COMPRESS_BYTES_MIN || !/\bgzip\b/.test(String(request.headers['accept-encoding'] ?? '')))
    return finish(plain);
  response.setHeader('Content-Encoding', 'gzip');
  // Compressed in the background, so that live streams do not wait for it.
  gzip(plain, { level: 1 }, (error, zipped) => (error === null ? finish(zipped) : response.destroy()));
}

function sendStream(response: ServerResponse, body: Readable, status: number, contentType: string): void {
  response.writeHead(status, { 'Content-Type': contentType, 'Cache-Control': 'no-store' });
  // If one of the two fails, this ends the other. The client sees an incomplete response.
  pipeline(body, response, () => {});
}

/** Errors other than VedetteError are bugs, and their text is not sent to clients. */
const toVedetteError = (error: unknown): VedetteError =>
  error instanceof VedetteError ? error : new VedetteError('INTERNAL', 'internal error');

function refuseUpgrade(socket: Duplex, error: unknown): void {
  const failure = toVedetteError(error);
  const body = JSON.stringify({ error: errorJson(failure) });
  socket.end(
    `HTTP/1.1 ${STATUS[failure.code]} ${http.STATUS_CODES[STATUS[failure.code]]}\r\nConnection: close\r\n` +
      `Content-Type: application/json; charset=utf-8\r\nContent-Length: ${Buffer.byteLength(body)}\r\n\r\n${body}`,
  );
}

function sendError(
  request: IncomingMessage,
  response: ServerResponse,
  error: unknown,
  describe?: Route['describeError'],
): void {
  if (response.headersSent) {
    response.destroy();
    return;
  }
  const failure = toVedetteError(error);
  if (failure.code === 'UNAUTHENTICATED') response.setHeader('WWW-Authenticate', 'Bearer');
  if (failure.retryAfterMs !== undefined)
    response.setHeader('Retry-After', Math.max(1, Math.ceil(failure.retryAfterMs / 1000)));
  const { body, contentType } = describe?.(failure.message, request.headers) ?? { body: { error: errorJson(failure) } };
  send(request, response, statusOf(failure), body, contentType);
}

/** Senders repeat a request after 429 and 501, although these two can never succeed. */
function statusOf({ code, field }: VedetteError): number {
  if (code === 'RESOURCE_EXHAUSTED' && field === 'body') return 413;
  if (code === 'UNIMPLEMENTED' && field?.startsWith('Content-') === true) return 415;
  return STATUS[code];
}
