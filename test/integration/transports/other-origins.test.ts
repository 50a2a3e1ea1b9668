// Pages of other origins, and tokens that change. test/browser/proxy.test.ts has the same with a real browser.
import { strict as assert } from 'node:assert';
import { IncomingMessage } from 'node:http';
import { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { Subject } from 'rxjs';
import { test } from 'uvu';
import WebSocket from 'ws';
import { SESSION_COOKIE } from '../../../src/actors/base/api/caller.ts';
import type { Route } from '../../../src/actors/base/api/http-route.ts';
import { mintToken, parseToken, type Token } from '../../../src/actors/cluster/access/tokens.ts';
import type { SignOnClient } from '../../../src/actors/dashboard/sign-on/sign-on-client.ts';
import { callOf, createGate, markAsOtherOrigin } from '../../../src/actors/transports/access.ts';
import { parseOrigins } from '../../../src/actors/transports/http/cross-origin.ts';
import { startHttpServer } from '../../../src/actors/transports/http/http-server.ts';
import { startWsServer } from '../../../src/actors/transports/http/ws-server.ts';
import { createProxyGate, parseNetworks } from '../../../src/actors/transports/sign-on/proxy-gate.ts';
import { connect } from '../../../src/client/node.ts';
import { createRealClock } from '../../../src/streams/time/real-clock.ts';
import { until } from '../../support/until.ts';

const SHOP = 'https://shop.example';
const textOf = (id: string) => mintToken(id, () => 'x'.repeat(40)).token;
const tokenOf = (id: string, expiresMs?: number): Token =>
  parseToken(id, {
    role: 'viewer',
    hosts: [],
    hash: mintToken(id, () => 'x'.repeat(40)).hash,
    createdMs: 0,
    expiresMs,
  });
const bearer = { Authorization: `Bearer ${textOf('a')}` };
const cookie = { Cookie: `${SESSION_COOKIE}=${textOf('a')}` };

const ROUTES: Route[] = [
  { method: 'GET', path: '/api/v1/hosts', access: 'viewer', handle: ({ caller }) => ({ role: caller?.role }) },
  { method: 'DELETE', path: '/api/v1/hosts', access: 'admin', handle: () => ({}) },
  { method: 'DELETE', path: '/annotate', access: 'annotate', whyOpen: 'a test', handle: () => ({}) },
  { method: 'DELETE', path: '/samples', access: 'samples', whyOpen: 'a test', handle: () => ({}) },
  { method: 'GET', path: '/ping', access: 'agent', whyOpen: 'a test', handle: () => ({}) },
  { method: 'POST', path: '/logout', access: 'anyone', whyOpen: 'a test', body: 'ignored', handle: () => ({}) },
];

const stops: (() => void)[] = [];
test.after.each(() => stops.splice(0).forEach((stop) => stop()));

async function start(allowedOrigins: string[], needsTokens = true) {
  const clock = createRealClock();
  const tokens = {
    areLoaded: true,
    all: [tokenOf('a'), tokenOf('b'), tokenOf('old', 1), { ...tokenOf('job'), role: 'agent' as const }],
    changes: new Subject<void>(),
  };
  const own = createGate({ tokens, needsTokens });
  const proxy = {
    addresses: parseNetworks('127.0.0.1', ''),
    userHeader: 'x-user',
    groupsHeader: undefined,
    groupsSeparator: ',',
  };
  const brokers = { logIn: async () => textOf('a') } as Partial<SignOnClient> as SignOnClient;
  const gate = createProxyGate(proxy, { gate: own, tokens, brokers, clock, warn() {} });
  const http = await startHttpServer({ address: '127.0.0.1:0', routes: ROUTES, allowedOrigins, gate });
  const sockets = startWsServer(http, '/api/v1/stream', own);
  stops.push(sockets.stop, () => http.stop(() => {}));
  const url = `http://127.0.0.1:${http.port}`;

  /** Returns the status, and the origin that may read the answer. */
  async function ask(headers: Record<string, string>, method = 'GET', path = '/api/v1/hosts') {
    const response = await fetch(url + path, { method, headers });
    assert.equal(response.headers.get('Access-Control-Allow-Credentials'), null);
    return [response.status, response.headers.get('Access-Control-Allow-Origin')];
  }
  const upgrade = (headers: Record<string, string>) =>
    new Promise((resolve) => {
      const socket = new WebSocket(`${url}/api/v1/stream`, { headers });
      socket.on('open', () => resolve(101)).on('unexpected-response', (_, { statusCode }) => resolve(statusCode));
    });
  return { url, tokens, sockets, ask, upgrade };
}

test('an origin that is not named can read nothing, even with a token', async () => {
  for (const allowed of [[], ['http://shop.example', `${SHOP}:8443`]]) {
    const { url, ask, upgrade } = await start(allowed);
    assert.deepEqual(await ask({ Origin: SHOP }, 'OPTIONS'), [403, null]);
    assert.deepEqual(await ask({ Origin: SHOP, ...bearer }), [200, null]);
    assert.equal(await upgrade({ Origin: SHOP, ...bearer }), 403);
    const why = await fetch(`${url}/api/v1/origin`, { headers: { Origin: SHOP } });
    assert.equal(why.headers.get('Access-Control-Allow-Origin'), '*');
    assert.match(await why.text(), /start it with --allow-origin https:\/\/shop\.example/);
  }
});

test('an allowed origin has the rights of its token, and can read a refusal', async () => {
  const { ask, upgrade } = await start([SHOP]);
  assert.deepEqual(await ask({ Origin: SHOP }, 'OPTIONS'), [204, SHOP]);
  assert.deepEqual(await ask({ Origin: SHOP, ...bearer }), [200, SHOP]);
  assert.deepEqual(await ask({ Origin: SHOP, ...bearer }, 'DELETE'), [403, SHOP]);
  assert.equal(await upgrade({ Origin: SHOP, ...bearer }), 101);
});

test('neither a cookie nor a login proxy logs an allowed origin in, and it cannot log the browser out', async () => {
  const { url, ask, upgrade } = await start([SHOP]);
  for (const login of [cookie, { 'X-User': 'anna' }]) {
    assert.deepEqual(await ask({ Origin: url, ...login }), [200, null]);
    assert.equal(await upgrade({ Origin: url, ...login }), 101);
    assert.deepEqual(await ask({ Origin: SHOP, ...login }), [401, SHOP]);
    assert.equal(await upgrade({ Origin: SHOP, ...login }), 401);
  }
  assert.deepEqual(await ask({ Origin: SHOP, ...cookie }, 'POST', '/logout'), [403, null]);
});

test("without logins, an allowed origin may read, but lacks the rights of this host's user and of a proxy", async () => {
  const { url, ask } = await start([SHOP], false);
  assert.deepEqual(await ask({ Origin: url }, 'DELETE'), [200, null]);
  assert.deepEqual(await ask({ Origin: SHOP }), [200, SHOP]);
  assert.deepEqual(await ask({ Origin: SHOP }, 'DELETE'), [403, SHOP]);
  for (const path of ['/annotate', '/samples'])
    assert.deepEqual(await ask({ Origin: SHOP }, 'DELETE', path), [403, SHOP], path);
  assert.deepEqual(await ask({ Origin: SHOP }, 'GET', '/ping'), [403, SHOP]);
});

test('each header of a proxy takes away the rights of this host, and makes an allowed origin need a token', async () => {
  const { ask } = await start([SHOP], false);
  for (const name of ['Forwarded', 'X-Forwarded-For', 'X-Real-IP', 'X-Forwarded-Proto', 'X-Forwarded-Host']) {
    assert.deepEqual(await ask({ Origin: SHOP, [name]: 'x' }), [401, SHOP], name);
    assert.deepEqual(await ask({ [name]: 'x' }, 'DELETE'), [403, null], name);
  }
});

test("an allowed origin reports a job with an agent's token, and another site does not", async () => {
  const { ask } = await start([SHOP]);
  const page = { 'Sec-Fetch-Site': 'cross-site', Authorization: `Bearer ${textOf('job')}` };
  assert.deepEqual(await ask({ Origin: SHOP, ...page }, 'GET', '/ping'), [200, SHOP]);
  assert.deepEqual(await ask({ Origin: 'https://other.example', ...page }, 'GET', '/ping'), [403, null]);
});

test("a browser's certificate does not log an allowed origin in", async () => {
  const socket = Object.assign(new TLSSocket(new Socket()), {
    authorized: true,
    getPeerCertificate: () => ({ subject: { OU: 'broker' } }),
  });
  stops.push(() => socket.destroy());
  const request = new IncomingMessage(socket);
  const gate = createGate({ tokens: { areLoaded: true, all: [], changes: new Subject<void>() }, needsTokens: true });
  assert.equal((await gate.admit('viewer', callOf(request))).role, 'broker');
  markAsOtherOrigin(request);
  await assert.rejects(gate.admit('viewer', callOf(request)), { code: 'UNAUTHENTICATED' });
});

test('--allow-origin takes origins as people write them, and refuses all that would allow more than it says', () => {
  assert.deepEqual(parseOrigins(['HTTPS://Shop.example:443/, http://localhost:5173', 'http://[::1]:80']), [
    SHOP,
    'http://localhost:5173',
    'http://[::1]',
  ]);
  assert.throws(() => parseOrigins(['https://*.example']), /has a wildcard/);
  assert.throws(() => parseOrigins([`${SHOP}/admin`]), /write only https:\/\/shop\.example$/);
  for (const text of ['null', 'localhost:5173', 'file:///a'])
    assert.throws(() => parseOrigins([text]), /is not an origin/);
});

test('a token function is asked for each request, and again after a refusal', async () => {
  const { url } = await start([]);
  const next = [textOf('old'), textOf('a')];
  const client = connect(url, { token: async () => next.shift() ?? Promise.reject(new Error('no more')) });
  assert.deepEqual(await client.hosts(), { role: 'viewer' });
  await assert.rejects(client.hosts(), { code: 'UNAVAILABLE', field: 'token', message: /no more/ });
  await assert.rejects(connect(url, { token: () => textOf('old') }).hosts(), /expired/);
  const hanging = connect(url, { token: () => new Promise<string>(() => {}) });
  await assert.rejects(hanging.hosts({ signal: AbortSignal.abort('cancelled') }), /cancelled/);
});

test('a subscription connects again with the next token when its own is revoked', async () => {
  const { url, tokens, sockets } = await start([]);
  const callers: string[] = [];
  sockets.connections.subscribe(({ callerName, inbox, send }) =>
    inbox.subscribe({
      next(text) {
        if (String(text).includes('subscribe')) callers.push(callerName);
        else send(JSON.stringify({ op: 'pong', atMs: 0 }));
      },
      error() {},
    }),
  );
  let id = 'a';
  const client = connect(url, { token: () => textOf(id) });
  stops.unshift(client.close);
  client.watchAlerts().subscribe();
  await until('it has subscribed', () => callers.length === 1);
  id = 'b';
  tokens.all = [tokenOf('b')];
  tokens.changes.next();
  await until('it has subscribed again', () => callers.length === 2);
  assert.deepEqual(callers, ['viewer a', 'viewer b']);
});

test.run();
