// The HTTP server: admits each request, and passes it to its route, to the files of the web pages, or to the WebSocket server.
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type Duplex, Readable } from 'node:stream';
import { TLSSocket } from 'node:tls';
import { assert } from '../../../core/base/assert.ts';
import { errorJson, invalidArgument, VedetteError } from '../../../core/base/errors.ts';
import { problemOf } from '../../../core/features/sign-on/roles.ts';
import { jsonBytes } from '../../../core/base/text/text-output.ts';
import { splitAddress } from '../../../core/base/text/units.ts';
import { parseUrl } from '../../../core/base/net/url.ts';
import { callerError } from '../../../streams/caller-error.ts';
import { callerLeft } from '../../../streams/run-work.ts';
import type { Caller } from '../../base/api/caller.ts';
import { hasSafeAccess } from '../../cluster/access/rules.ts';
import { tokenIn } from '../../cluster/access/token-header.ts';
import { loginProblemOf } from '../../cluster/access/tokens.ts';
import { compilePath } from '../../base/api/http-path.ts';
import { type HttpRequest, isReply, type Route } from '../../base/api/http-route.ts';
import { callOf, checkContentType, type Gate, openGate } from '../access.ts';
import { isProxied } from '../proxy-headers.ts';
import { Boundary } from '../boundary.ts';
import { withoutBasePath } from './base-path.ts';
import { type Certificates, isOwnCertificate } from '../certificates.ts';
import { cannotListen } from '../connection-problem.ts';
import { createOrigins } from './cross-origin.ts';
import { checkEscapes, readBody } from './http-body.ts';
import { refuseSocket, send, sendError } from './http-response.ts';
import { type ContextFor, createNodeServer } from './node-server.ts';
import type { StaticFiles } from './static-files.ts';
import { runTransportWork } from '../transport-work.ts';

export type TakeUpgrade = (request: IncomingMessage, socket: Duplex, head: Buffer, caller: Caller) => void;

export interface HttpServer {
  readonly port: number;
  /** Passes connections that ask for a WebSocket at `path` to `take`. Can be called once. */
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
  /** The origins of other pages that may call this server (cross-origin.ts). */
  readonly allowedOrigins?: readonly string[];
  /** With certificates, the server uses HTTPS. */
  readonly certificates?: Certificates | null;
  readonly contextFor?: ContextFor | undefined;
  /** Checks who may call what (access.ts). By default, callers need no tokens. */
  readonly gate?: Gate;
}

/** @throws VedetteError FAILED_PRECONDITION if the server cannot listen on the address. */
export async function startHttpServer(options: HttpServerOptions): Promise<HttpServer> {
  const { address, routes, files, basePath = '', publicHosts = [], certificates = null, gate = openGate } = options;
  for (const route of routes)
    assert(
      hasSafeAccess(route),
      `${route.method} ${route.path} has the access "${route.access}"; give its entry a whyOpen if that is intended`,
    );
  const { host, port } = splitAddress(address);
  const origins = createOrigins(certificates === null ? [host, ...publicHosts] : null, options.allowedOrigins);
  const patterns = routes.map((route) => ({ route, match: compilePath(route.path, route.takesRest) }));
  const server = createNodeServer(certificates, handle, options.contextFor);

  async function handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const url = requestUrl(request, basePath);
    if (origins.answer(request, response, url?.pathname)) return;
    try {
      origins.check(request, url?.pathname);
    } catch (error) {
      // The login page has no script that could show the error.
      const refusal = callerError(error);
      if (url?.pathname !== '/login' || refusal.field !== 'Origin' || !wantsPage(request)) throw refusal;
      response.writeHead(303, { Location: `${basePath}/login${url.search}#${loginProblemOf(refusal)}` }).end();
      return;
    }
    if (url === null) throw invalidArgument('path', pathProblemOf(request));
    const method = request.method === 'HEAD' ? 'GET' : (request.method ?? 'GET');
    for (const { route, match } of patterns) {
      const params = route.method === method ? match(url.pathname) : null;
      if (params === null) continue;
      return callRoute(route, params, url, request, response).catch((error: unknown) =>
        sendError(request, response, callerError(error), route.describeError),
      );
    }
    // People type the address of a status page.
    if (method === 'GET' && /^\/status\/[\w.-]+\/$/.test(url.pathname))
      return void response.writeHead(302, { Location: basePath + url.pathname.slice(0, -1) }).end();
    if (files !== undefined && method === 'GET' && !/^\/(?:api|ping)\//.test(url.pathname)) {
      if (!files.isOpen(url.pathname) && (await askToLogIn(url, request, response))) return;
      if (files.serve(url.pathname, request, response)) return;
    }
    const matching = patterns.filter(({ match }) => match(url.pathname) !== null);
    if (matching.length > 0) {
      response.setHeader('Allow', matching.map(({ route }) => route.method).join(', '));
      const error = new VedetteError(
        'UNIMPLEMENTED',
        `${url.pathname} supports ${matching.map(({ route }) => route.method).join(', ')}, not ${method}`,
      );
      return send(request, response, 405, { error: errorJson(error) });
    }
    // Programs that speak Prometheus's API or OTLP are often given the address without its prefix.
    const meant = ['/prometheus', '/otlp']
      .map((prefix) => prefix + url.pathname)
      .find((path) => patterns.some(({ match }) => match(path) !== null));
    const hint = meant === undefined ? '' : `; did you mean ${meant}?`;
    throw new VedetteError('NOT_FOUND', `there is nothing at ${url.pathname}${hint}`);
  }

  async function callRoute(
    { access, method, body: kind = 'json', handle: answerTo, unreadable }: Route,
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
    const body = await readBody(request, kind, unreadable);
    // Check again, because a caller can hold back the body until long after its token was revoked.
    if (method !== 'GET') await gate.admit(access, callOf(request));
    const answered = answerTo({ params, query: url.searchParams, caller, body, signal, ...wayOf(request, basePath) });
    const answer = await (access === 'viewer' ? unlessRevoked(answered, gate, caller, left) : answered);
    if (isReply(answer)) {
      for (const [name, value] of Object.entries(answer.headers ?? {})) response.setHeader(name, value);
      await send(request, response, answer.status, answer.body, answer.contentType);
    } else if (typeof answer !== 'object' || answer instanceof Uint8Array || answer instanceof Readable)
      await send(request, response, 200, answer);
    else await send(request, response, 200, await runTransportWork(jsonBytes(answer), signal));
  }

  /** Sends browsers without a valid token to the login page. Returns false if the caller is admitted. Throws for other refused clients. */
  async function askToLogIn(url: URL, request: IncomingMessage, response: ServerResponse): Promise<boolean> {
    try {
      await gate.admit('viewer', callOf(request));
      return false;
    } catch (error) {
      if (!wantsPage(request)) throw error;
      response.statusCode = 303;
      const next = encodeURIComponent(basePath + url.pathname + url.search);
      response.setHeader('Location', `${basePath}/login?next=${next}${loginProblem(request, error)}`);
      response.end();
      return true;
    }
  }

  async function admitUpgrade(request: IncomingMessage, path: string): Promise<Caller> {
    origins.check(request, path);
    if (requestUrl(request, basePath)?.pathname !== path)
      throw new VedetteError('NOT_FOUND', `only ${path} can be upgraded`);
    return gate.admit('viewer', callOf(request));
  }

  await new Promise<void>((resolve, reject) => {
    server.on('error', (error) => reject(cannotListen(address, 'http', error)));
    server.listen(port, host, resolve);
  });
  return {
    port: (server.address() as AddressInfo).port,
    upgrade(path, take) {
      server.on('upgrade', (request, socket, head) => {
        const cut = () => void socket.destroy();
        // Once the socket speaks another protocol, it cannot carry an answer of HTTP.
        new Boundary(cut, cut).enclose(socket.on('error', cut)).run(() =>
          admitUpgrade(request, path).then(
            (caller) => socket.destroyed || take(request, socket, head, caller),
            (error: unknown) => refuseSocket(socket, callerError(error)),
          ),
        );
      });
    },
    stop(done) {
      server.close(() => done());
      server.closeAllConnections();
    },
  };
}

/** Says how a caller has reached this server. */
function wayOf({ headers, socket }: IncomingMessage, basePath: string) {
  const isHttps = socket instanceof TLSSocket || headers['x-forwarded-proto'] === 'https';
  return {
    headers,
    connection: `${socket.remoteAddress}:${socket.remotePort}`,
    serverUrl: `${isHttps ? 'https' : 'http'}://${headers.host}${basePath}`,
    needsAuthority(): boolean {
      const shown = socket instanceof TLSSocket && !isProxied(headers) ? socket.getX509Certificate() : undefined;
      return shown !== undefined && isOwnCertificate(shown);
    },
  };
}

/** A read may take long, as a pull does. It ends with its token. */
function unlessRevoked(answer: unknown, gate: Gate, caller: Caller, work: AbortController): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const stop = gate.whenRevoked(caller, (error) => {
      reject(error);
      work.abort(callerLeft());
    });
    Promise.resolve(answer).finally(stop).then(resolve, reject);
  });
}

const wantsPage = ({ headers }: IncomingMessage): boolean => /\btext\/html\b/.test(headers.accept ?? '');

/** The URL fragment with which the login page explains why a browser that had logged in must do so again. */
function loginProblem({ headers }: IncomingMessage, error: unknown): string {
  const ofProxy = problemOf(error);
  if (ofProxy !== null) return `#${ofProxy}`;
  if (error instanceof VedetteError && error.field === 'user') return '#other-user';
  return tokenIn(headers) === undefined ? '' : `#${loginProblemOf(callerError(error))}`;
}

/**
 * Proxies resolve a leading `//`, a backslash and `..` differently than `URL` does. Such a path could pass a proxy as a public one, and
 * reach another route here.
 */
const AMBIGUOUS_PATH = /^\/\/|^[^?]*(?:\\|\/(?:\.|%2e){2}(?:[/?#]|$))/i;

const pathProblemOf = ({ url = '' }: IncomingMessage): string =>
  url.startsWith('//')
    ? 'the path of the request begins with two slashes; if a proxy has added one, remove the slash from the end of its target, as in "proxy_pass http://127.0.0.1:8080;"'
    : 'the request has no valid path; it must begin with one slash, and have no ".." or backslash';

/** The URL of a request, without the base path. Null if the request has no valid path. @throws VedetteError INVALID_ARGUMENT */
function requestUrl(request: IncomingMessage, basePath: string): URL | null {
  const target = request.url ?? '/';
  const url = AMBIGUOUS_PATH.test(target) ? null : parseUrl(target, 'http://host');
  checkEscapes(url?.search ?? '', 'query');
  if (url !== null && basePath !== '') url.pathname = withoutBasePath(url.pathname, basePath);
  return url;
}
