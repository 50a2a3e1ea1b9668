// Access control. Every HTTP request, WebSocket and gRPC call is checked here before its handler is called.
//
//   browser, curl ──▶ Host ──▶ Origin ──▶ route ──▶ Content-Type ──┐
//   gRPC client ──▶ method ────────────────────────────────────────┴──▶ caller ──▶ its role ──▶ handler
//
// 1. Without certificates, the Host header must be an IP address or a name of this server. This prevents attacks by DNS rebinding.
// 2. Pages of other sites cannot change anything, or open a WebSocket, unless their origin is allowed (http/cross-origin.ts).
// 3. Every route and method has a rule (access/rules.ts). A gRPC method without one is only for admins.
// 4. A caller is known by its token or its certificate. If the server has no certificates, it serves callers without a token, too: its own
//    user may do everything; callers from other hosts or through a proxy are guests, who may do all that is not for operators or admins.
//    A page of an allowed origin may only read. Other users of its host are refused, where the system tells who calls.
// 5. When a token is revoked or expires, its open streams end.
import type { IncomingMessage } from 'node:http';
import { isIP } from 'node:net';
import { hostname } from 'node:os';
import { TLSSocket } from 'node:tls';
import { NEVER } from 'rxjs';
import { cached } from '../../core/base/cached.ts';
import { invalidArgument, unavailable, VedetteError } from '../../core/base/errors.ts';
import { limits } from '../../core/base/limits.ts';
import { MINUTE_MS } from '../../core/base/text/units.ts';
import { parseUrl } from '../../core/base/net/url.ts';
import type { Clock, Timer } from '../../streams/time/clock.ts';
import { createRealClock } from '../../streams/time/real-clock.ts';
import { alignedDelay } from '../../streams/time/repeat.ts';
import { withBudget } from '../../streams/warning-budget.ts';
import { type Access, type Caller, type CertificateRole, checkRole, letIn } from '../base/api/caller.ts';
import { GRPC_ACCESS } from '../cluster/access/rules.ts';
import { bearerIn, type Headers, tokenIn } from '../cluster/access/token-header.ts';
import {
  findToken,
  hasExpired,
  hostsOf,
  ownerOf,
  REFUSED_DASHBOARD,
  type Token,
  type Tokens,
  tokenWithId,
} from '../cluster/access/tokens.ts';
import type { BodyKind } from '../base/api/http-route.ts';
import { roleIn } from './certificates.ts';
import type { Ends } from './host/socket-user.ts';
import { isLoopback } from './loopback.ts';
import { isProxied, proxiedClient } from './proxy-headers.ts';

export const accessOfCall = (path: string): Access => GRPC_ACCESS[path] ?? 'admin';

/** The parts of a call that the access check needs. */
export interface Call extends Ends {
  /** The same object for all calls on one connection. */
  readonly connection?: object | undefined;
  /** The role in the caller's certificate; null if it has no certificate of the cluster's authority. */
  readonly certificate: () => CertificateRole | null;
  /** The names of the headers are in lower case. */
  readonly headers: Headers;
  /** True for a page of an allowed origin. Only the token that it sends itself may identify it. */
  readonly isOtherOrigin?: boolean;
}

export interface Gate {
  /**
   * Finds a token. A wrong one is refused only after a delay.
   * @param from the text `from ADDRESS`, for log messages.
   * @throws VedetteError UNAUTHENTICATED if it is wrong or has expired, UNAVAILABLE if the tokens are not loaded yet, or RESOURCE_EXHAUSTED if too many
   * wrong ones are waiting.
   */
  check(tokenText: string, from: string): Promise<Token>;
  /** @throws VedetteError like `check`; UNAUTHENTICATED if a needed token is missing, or PERMISSION_DENIED if the role is not enough. */
  admit(access: Access, call: Call): Promise<Caller>;
  /** Calls `end` once, when the caller's token was revoked or has expired. @returns a function that stops waiting for it. */
  whenRevoked(caller: Caller, end: (error: VedetteError) => void): () => void;
}

/** A connection from this host to one of its own addresses has the same address on both ends. */
function isThisMachine({ remoteAddress, localAddress }: Pick<Call, 'remoteAddress' | 'localAddress'>): boolean {
  if (remoteAddress === undefined) return false;
  return remoteAddress === localAddress || isLoopback(remoteAddress);
}

const unauthenticated = (message: string) => new VedetteError('UNAUTHENTICATED', message, { field: 'token' });

/** A user of this host whom a server does not serve like its own. `user` is null if the system knows none. */
interface Stranger {
  readonly user: string | null;
}

export interface LocalUsers {
  /** Resolves to null if the user at the other end may do everything. */
  strangerAt(ends: Ends): Promise<Stranger | null>;
  /** True if strangers are guests, as the callers from other hosts are. */
  readonly admitsEverybody: boolean;
  /** True if a stranger is a guest when it says that it is a proxy. */
  readonly admitsProxies: boolean;
}

export interface GateOptions {
  readonly tokens: Tokens;
  /** False if callers with neither a token nor a certificate are served, too. */
  readonly needsTokens: boolean;
  /** Without it, all users of this host count as the server's own. */
  readonly localUsers?: LocalUsers | undefined;
  /** Called for each call with a token, and each minute for an open stream. */
  readonly noteUse?: (id: string) => void;
  readonly clock?: Clock;
  /** Reports wrong tokens. */
  readonly warn?: (message: string) => void;
}

const NO_TOKEN = { hosts: [], tokenId: null, tokenText: null };
const { wrongTokenDelayMs, wrongTokensMax } = limits.access;
const { arrivalMs } = limits.signOn;

const notLoaded = ({ areRefused }: Tokens): VedetteError =>
  areRefused === true
    ? new VedetteError('UNAVAILABLE', REFUSED_DASHBOARD, { field: 'dashboard' })
    : unavailable("tokens cannot be checked yet, because no broker has answered. If this lasts, see this server's log");

const expired = ({ id, person, expiresMs = 0 }: Token): VedetteError =>
  unauthenticated(`the ${person ? 'login' : 'token'} ${id} expired at ${new Date(expiresMs).toISOString()}`);

function watchToken(
  id: string,
  end: (error: VedetteError) => void,
  { tokens, noteUse }: GateOptions,
  clock: Clock,
): () => void {
  let timer: Timer | undefined;
  const subscription = tokens.changes.subscribe(() => tokenWithId(tokens, id) ?? look());
  function stop(): void {
    timer?.cancel();
    subscription.unsubscribe();
  }
  function look(): void {
    const token = tokenWithId(tokens, id);
    if (token === undefined || hasExpired(token, clock.now())) {
      stop();
      return end(token === undefined ? unauthenticated('the token was revoked') : expired(token));
    }
    noteUse?.(id);
    const leftMs = (token.expiresMs ?? Number.POSITIVE_INFINITY) - clock.now();
    timer = clock.after(Math.min(leftMs, alignedDelay(clock, MINUTE_MS)), look);
  }
  look();
  return stop;
}

/** A job may report by GET, which any link or picture makes a browser send. So neither its cookie nor its address may admit it. */
function withoutBrowser(call: Call): Call {
  // A page of an allowed origin has that right only through a token that it sends itself.
  if (call.isOtherOrigin !== true && String(call.headers['sec-fetch-site']).endsWith('-site'))
    throw denied('Sec-Fetch-Site', 'the page of another site cannot report a scheduled job');
  return { ...call, headers: { ...call.headers, cookie: undefined } };
}

const strangers = new WeakMap<object, Promise<Stranger | null>>();

/** Identifies a caller that has neither a token nor a certificate. @throws VedetteError PERMISSION_DENIED if it is a stranger. */
async function withoutLogin(call: Call, users: LocalUsers | undefined): Promise<Caller> {
  const hasProxy = isProxied(call.headers);
  // The proxy may have admitted the browser by a cookie.
  if (hasProxy && call.isOtherOrigin === true)
    throw unauthenticated('a page of another origin needs a token if it calls through a proxy');
  const guest: Caller = hasProxy
    ? { ...NO_TOKEN, role: 'guest', name: `through a proxy, for ${proxiedClient(call.headers)}`, isProxied: true }
    : { ...NO_TOKEN, role: call.isOtherOrigin === true ? 'viewer' : 'guest', name: `from ${call.remoteAddress}` };
  const own: Caller =
    !hasProxy && isThisMachine(call) && call.isOtherOrigin !== true
      ? { ...NO_TOKEN, role: 'local', name: 'this host' }
      : guest;
  if (users === undefined || (users.admitsProxies && hasProxy)) return own;
  // Otherwise the address says nothing: a user of this host can call loopback from any of its addresses.
  if (users.admitsEverybody && own === guest) return guest;
  const stranger = await cached(strangers, call.connection ?? call, () => users.strangerAt(call));
  if (stranger === null) return own;
  const { user } = stranger;
  const who = user === null ? 'a caller whose user is unknown' : `the user ${user}`;
  if (users.admitsEverybody) return { ...guest, name: `from ${who}`, otherUser: user ?? 'NAME' };
  throw denied(
    'user',
    `without a login, vedette serves only the user who started it, not ${who}. ${letIn(user ?? 'NAME')}. ` +
      'To let in a proxy, start the dashboard with --public-host NAME (docs/proxy.md)',
  );
}

export function createGate(options: GateOptions): Gate {
  const { tokens, needsTokens, noteUse, clock = createRealClock() } = options;
  const warn = options.warn && withBudget(options.warn, clock);
  let waiting = 0;

  /** Resolves with null if the token does not reach this process within the delay. */
  const arrivalOf = (tokenText: string) =>
    new Promise<Token | null>((resolve) => {
      const subscription = tokens.changes.subscribe(() => {
        const arrived = findToken(tokens, tokenText);
        if (arrived !== null) done(arrived);
      });
      const timer = clock.after(wrongTokenDelayMs, () => done(null));
      const done = (result: Token | null) => {
        timer.cancel();
        subscription.unsubscribe();
        resolve(result);
      };
    });

  /** Refuses an unknown token only after a delay. A token that was just created may reach this process in that time, and is accepted. */
  async function findOrDelay(tokenText: string, from: string): Promise<Token> {
    const found = findToken(tokens, tokenText);
    if (found !== null) return found;
    // A dashboard that has just started gets the tokens in a moment.
    const mayWait = tokens.areRefused === false && waiting < wrongTokensMax;
    if (!tokens.areLoaded && !mayWait) throw notLoaded(tokens);
    if (waiting >= wrongTokensMax) {
      warn?.(`too many wrong tokens, also ${from}`);
      throw new VedetteError('RESOURCE_EXHAUSTED', 'too many wrong tokens', { retryAfterMs: wrongTokenDelayMs });
    }
    const { answers } = tokens;
    const isUnconfirmed = () => tokens.areLoaded && answers !== undefined && tokens.answers === answers;
    waiting++;
    let newToken = await arrivalOf(tokenText);
    // Another dashboard may have issued the token, while the broker that this one asks hangs.
    for (let ms = wrongTokenDelayMs; newToken === null && isUnconfirmed() && ms < arrivalMs; ms += wrongTokenDelayMs)
      newToken = await arrivalOf(tokenText);
    waiting--;
    if (newToken !== null) return newToken;
    if (!tokens.areLoaded) throw notLoaded(tokens);
    // A sender that is told that its token is wrong drops its samples.
    if (tokens.mayBeOld === true)
      throw unavailable('this broker does not know the token, but it is not in touch with a leader; try again');
    if (isUnconfirmed())
      throw unavailable('this dashboard does not know the token, but no broker with a leader answers; try again');
    warn?.(`refused a wrong or revoked token ${from}`);
    throw unauthenticated('the token is wrong, or was revoked');
  }

  async function check(tokenText: string, from: string): Promise<Token> {
    const token = await findOrDelay(tokenText, from);
    if (hasExpired(token, clock.now())) throw expired(token);
    noteUse?.(token.id);
    return token;
  }

  async function identify(call: Call): Promise<Caller> {
    // If no tokens are needed, cookies are ignored: one may be left from another dashboard with the same host name.
    const tokenText = needsTokens ? tokenIn(call.headers) : bearerIn(call.headers);
    if (tokenText !== undefined) {
      const token = await check(tokenText, `from ${call.remoteAddress}`);
      const { id, role } = token;
      return {
        role,
        name: ownerOf(token),
        ...(token.person && { person: token.person }),
        hosts: hostsOf(token),
        ...(token.labels && { labels: token.labels }),
        ...(token.runsChecks !== undefined && { runsChecks: token.runsChecks }),
        tokenId: id,
        tokenText,
        ...(token.name !== '' && { tokenName: token.name }),
      };
    }
    const certificate = call.certificate();
    if (certificate !== null)
      return { ...NO_TOKEN, role: certificate, name: `a ${certificate}'s certificate, from ${call.remoteAddress}` };
    if (needsTokens)
      throw unauthenticated('a token is needed: set VEDETTE_TOKEN, or send the header "Authorization: Bearer TOKEN"');
    return withoutLogin(call, options.localUsers);
  }

  return {
    check,
    async admit(access, call) {
      if (access === 'anyone') return { ...NO_TOKEN, role: 'guest', name: `from ${call.remoteAddress}` };
      const caller = await identify(access === 'agent' ? withoutBrowser(call) : call);
      checkRole(caller, access);
      return caller;
    },
    whenRevoked: ({ tokenId }, end) => (tokenId === null ? () => {} : watchToken(tokenId, end, options, clock)),
  };
}

/** The gate of servers that need no tokens. */
export const openGate: Gate = createGate({
  tokens: { areLoaded: true, all: [], changes: NEVER },
  needsTokens: false,
});

const ofOtherOrigin = new WeakSet<IncomingMessage>();

/** Notes that a request comes from a page of an allowed origin, and drops its cookies, so that no handler sees them. */
export function markAsOtherOrigin(request: IncomingMessage): void {
  ofOtherOrigin.add(request);
  delete request.headers.cookie;
}

export function callOf(request: IncomingMessage): Call {
  const { socket, headers } = request;
  const isOtherOrigin = ofOtherOrigin.has(request);
  return {
    remoteAddress: socket.remoteAddress,
    remotePort: socket.remotePort,
    localAddress: socket.localAddress,
    localPort: socket.localPort,
    connection: socket,
    certificate: () =>
      socket instanceof TLSSocket && socket.authorized && !isOtherOrigin
        ? roleIn(socket.getPeerCertificate().subject)
        : null,
    headers,
    isOtherOrigin,
  };
}

/** Types that forms of other sites can send without asking this server first. */
const FORM_TYPES: ReadonlySet<string> = new Set([
  'application/x-www-form-urlencoded',
  'multipart/form-data',
  'text/plain',
]);

/** @throws VedetteError INVALID_ARGUMENT if the Content-Type of a POST or PUT does not fit `kind`. */
export function checkContentType({ method, headers }: IncomingMessage, kind: BodyKind): void {
  if (method !== 'POST' && method !== 'PUT') return;
  const given = headers['content-type'];
  const type = given?.split(';')[0]?.trim().toLowerCase() ?? '';
  const wrongType = (expected: string) =>
    invalidArgument(
      'Content-Type',
      `Content-Type is ${given === undefined ? 'missing' : JSON.stringify(given)}; ${method} takes ${expected}`,
    );
  if (kind === 'json' && type !== 'application/json') throw wrongType('application/json');
  // Some programs, such as vmalert, have everything in the URL, and send no form.
  const isEmpty = !(Number(headers['content-length']) > 0) && headers['transfer-encoding'] === undefined;
  if (kind === 'form' && !isEmpty && type !== 'application/x-www-form-urlencoded')
    throw wrongType('application/x-www-form-urlencoded');
  if (kind === 'bytes' && (type === '' || FORM_TYPES.has(type))) throw wrongType('the type of its data');
}

/**
 * Checks the headers Host and Origin.
 * @param names additional host names of this server. `localhost` and the hostname are always accepted. Null: all are accepted, because
 * browsers compare them with the certificate.
 */
export function createOriginCheck(names: readonly string[] | null): (request: IncomingMessage) => void {
  const ownNames = new Set(['localhost', hostname(), ...(names ?? [])].map(plainName));

  function checkHost(host: string | undefined): asserts host is string {
    if (host === undefined) throw denied('Host', 'the request has no Host header');
    const name = /^(\[[\da-f:.]{1,45}\]|[\w.-]{1,254})(?::\d{1,5})?$/i.exec(host)?.[1];
    if (name === undefined) throw denied('Host', `Host ${JSON.stringify(host)} is not a host name`);
    if (names === null || isIP(plainName(name)) !== 0 || ownNames.has(plainName(name))) return;
    throw denied(
      'Host',
      `Host ${JSON.stringify(host)} is not a name of this server: use its IP address, or start it with --public-host ${name}`,
    );
  }

  /** @throws VedetteError PERMISSION_DENIED; `field` names the header. */
  return (request) => {
    const { method = '' } = request;
    const { host, origin, upgrade } = request.headers;
    checkHost(host);
    if (ofOtherOrigin.has(request)) return;
    const isForOwnPages = (method !== 'GET' && method !== 'HEAD') || upgrade !== undefined;
    if (isForOwnPages && origin !== undefined && !isOriginOf(origin, host))
      throw denied(
        'Origin',
        `Origin ${JSON.stringify(origin)} does not match Host ${JSON.stringify(host)}: only this server's own pages may do this, and those in a dashboard's --allow-origin. ` +
          'A proxy must pass on the Host header with its port (nginx: proxy_set_header Host $http_host)',
      );
  };
}

const denied = (field: string, message: string) => new VedetteError('PERMISSION_DENIED', message, { field });

/** `[::1]` → `::1`, `LocalHost.` → `localhost`. */
const plainName = (name: string): string => name.replace(/^\[|\]$|\.$/g, '').toLowerCase();

/** Compares like a browser: the default port may be missing. The origin `null` never matches. */
export function isOriginOf(origin: string, host: string): boolean {
  const scheme = /^https?:\/\//.exec(origin)?.[0];
  const theirs = parseUrl(origin)?.host;
  return scheme !== undefined && theirs !== undefined && theirs === parseUrl(scheme + host)?.host;
}
