// A dashboard's and a broker's routes for sign-on, joined in one process: what admins are told, and what strangers can cause.
import { strict as assert } from 'node:assert';
import { createServer } from 'node:http';
import { NEVER } from 'rxjs';
import { test } from 'uvu';
import { mintToken } from '../../../src/actors/cluster/access/tokens.ts';
import type { HttpReply, HttpRequest, Route } from '../../../src/actors/base/api/http-route.ts';
import { browserRoutes } from '../../../src/actors/dashboard/sign-on/browser-routes.ts';
import { createSignOnClient, type SignOnClientPorts } from '../../../src/actors/dashboard/sign-on/sign-on-client.ts';
import { type SignOnPorts, signOnRoutes } from '../../../src/actors/dashboard/sign-on/sign-on-routes.ts';
import { openId } from '../../../src/actors/transports/sign-on/openid.ts';
import { createDocuments } from '../../../src/core/features/control/documents.ts';
import { FEATURES } from '../../../src/core/features/control/features.ts';
import { errorJson, type VedetteError } from '../../../src/core/base/errors.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { CLIENT, type Script, startScriptedProvider } from '../../support/openid-providers.ts';

const server = createServer();
const provider = await startScriptedProvider(server);
let requests = 0;
server.on('request', () => requests++);

async function call(routes: readonly Route[], key: string, request: Partial<HttpRequest> = {}): Promise<unknown> {
  return routes.find(({ method, path }) => `${method} ${path}` === key)?.handle(request as HttpRequest);
}

function startCluster() {
  const clock = createVirtualClock();
  const log: string[] = [];
  const warn = (line: string) => void log.push(line);
  const documents = createDocuments();
  const tokens = { areLoaded: true, all: [] as { role: string }[], changes: NEVER, caughtUp: async () => {} };
  let index = 0;
  const issue = async ({ role }: { role: string }) => {
    const id = `t${tokens.all.length}`;
    const login = { id, role, ...mintToken(id, () => 's'.repeat(20)) };
    tokens.all = [...tokens.all, login];
    return { id: login.id, token: login.token };
  };
  const broker = signOnRoutes({
    documents: {
      state: { documents, features: new Set(FEATURES) },
      change: async ({ documentChanged }) => (documents.change(++index as never, documentChanged ?? {}), index),
      caughtUp: async () => {},
      slackMs: () => 0,
      clock,
      warn,
    },
    access: { tokens, logins: { issue } } as unknown as SignOnPorts['access'],
    loadOpenId: async () => openId,
    hasCertificates: true,
  });
  const brokers = createSignOnClient({
    pool: { brokers: [{ id: 'b1', httpAddress: 'b1' }] },
    fetchJson: (_: string, path: string, change?: { body: unknown }) =>
      call(broker, `${change === undefined ? 'GET' : 'POST'} ${path}`, change).then(
        (body) => ({ status: 200, body }),
        (error: unknown) => ({ status: 400, body: { error: errorJson(error as VedetteError) } }),
      ),
    tokens,
    clock,
    warn,
  } as unknown as SignOnClientPorts);
  const dashboard = browserRoutes({ brokers, isEncrypted: true, basePath: '', clock, warn });

  /** Returns where the browser goes next, and its new cookie. */
  async function visit(path: string, query: Record<string, string> = {}, cookie = '') {
    const request = { query: new URLSearchParams(query), headers: { host: 'localhost', cookie } };
    const { headers = {} } = (await call(dashboard, `GET ${path}`, request)) as HttpReply;
    return { to: new URL(String(headers['Location']), 'https://localhost'), cookie: headers['Set-Cookie']?.[0] ?? '' };
  }

  /** Returns the role, or the problem on the login page. Like Keycloak, the provider sends the browser back if it refuses a scope. */
  async function logIn(script: Script, refusedScope = ''): Promise<string | undefined> {
    provider.script = { ...provider.script, idToken: {}, ...script };
    let step = await visit('/login/start');
    while (step.to.href.startsWith(provider.issuer)) {
      const { state = '', nonce = '', scope = '' } = Object.fromEntries(step.to.searchParams);
      const result = scope.split(' ').includes(refusedScope) ? { error: 'invalid_scope' } : { code: nonce };
      step = await visit('/login/done', { state, ...result }, step.cookie);
    }
    return step.to.hash || tokens.all.at(-1)?.role;
  }

  async function save(way: 'provider' | 'proxy', roles: object, more = {}): Promise<string> {
    const body = { ...(way === 'provider' && { issuer: provider.issuer, ...CLIENT }), roles, ...more };
    const saved = await call(broker, `PUT /api/v1/login/${way}`, { body });
    return (saved as HttpReply<{ warnings: string[] }>).body.warnings.join('\n');
  }

  return { clock, log, documents, broker, visit, logIn, save };
}

test.before.each(() => void (provider.script = {}));

test('an address that only folds to a listed one gets no role', async () => {
  const { save, logIn } = startCluster();
  await save('provider', { 'email:Kim@example.test': 'admin', 'domain:kit.test': 'viewer' });
  assert.equal(await logIn({ idToken: { email: 'kIM@example.test', email_verified: true } }), 'admin');
  assert.equal(await logIn({ idToken: { email: '\u212Aim@example.test', email_verified: true } }), '#sso-group');
  assert.equal(await logIn({ idToken: { hd: '\u212Ait.test' } }), '#sso-group');
});

test('the log names an address that is not verified, and groups that Entra has left out', async () => {
  const { save, logIn, log } = startCluster();
  await save('provider', { 'email:anna@example.test': 'admin', all: 'viewer' });
  const email = 'Anna@example.test';
  for (const verified of [{}, { email_verified: false }]) {
    assert.equal(await logIn({ idToken: { email, ...verified } }), '#sso-group');
    assert.match(log.pop() ?? '', /anna@example.test is listed as admin, but the provider has not verified/);
    assert.equal(await logIn({ idToken: { email, ...verified, groups: ['all'] } }), 'viewer');
    assert.match(log.pop() ?? '', /got the role viewer.* is listed as admin, but the provider has not verified/);
  }
  assert.equal(await logIn({ idToken: { _claim_names: { groups: 'src1' } } }), '#sso-group');
  assert.match(log.pop() ?? '', /too many groups/);
  assert.equal(await logIn({ idToken: { email: 'ben@example.test', groups: ['all'] } }), 'viewer');
  assert.deepEqual(log, []);
});

test('a login goes on without the scope groups if the provider lists it, but refuses it to this client', async () => {
  const { save, logIn, log } = startCluster();
  provider.script = { discovery: { scopes_supported: ['openid', 'email', 'groups'] } };
  await save('provider', { ops: 'operator' });
  assert.equal(await logIn({ idToken: { groups: ['ops'] } }, 'groups'), 'operator');
  assert.equal(await logIn({ idToken: { groups: ['ops'] } }, 'email'), '#sso-denied');
  assert.match(log.at(-1) ?? '', /invalid_scope.*--scopes/);
});

test("strangers neither fill the log, nor crowd a person's failure out of it, nor make vedette ask the provider", async () => {
  const { save, visit, logIn, log, clock } = startCluster();
  await save('provider', { ops: 'operator' });
  requests = 0;
  for (let at = 0; at < 100; at++) {
    const { to, cookie } = await visit('/login/start');
    const state = to.searchParams.get('state') ?? '';
    const done = await visit('/login/done', { state, error: `${at} ${'x'.repeat(1_000)}` }, cookie);
    assert.equal(done.to.hash, '#sso-denied');
  }
  assert.ok(requests < 50, `${requests} requests`);
  assert.ok(log.join().length < 5_000, `${log.join().length} characters`);
  await logIn({ idToken: { groups: ['sales'] } });
  assert.match(log.at(-1) ?? '', /none of the groups sales/);
  clock.advance(60_000);
  assert.match(log.at(-1) ?? '', /^90 more/);
});

test('a line of roles that can never match is refused', async () => {
  const { save } = startCluster();
  const never = {
    proxy: ['CN=Ops,OU=Groups,DC=example,DC=com', 'email:a@b.test', 'domain:b.test', 'user:', 'user: anna', 'a\nb'],
    provider: ['email:anna', 'email:*@b.test', 'email:@b.test', 'email: a@b.test', 'domain:@b.test', 'domain:*.b.test'],
  };
  for (const way of ['proxy', 'provider'] as const)
    for (const key of never[way])
      await assert.rejects(save(way, { ops: 'viewer', [key]: 'operator' }), /which can never match/, key);
  assert.equal(await save('proxy', { '*': 'viewer', 'user:Doe, Jane': 'operator', 'Domain Users': 'viewer' }), '');
  assert.equal(
    await save('provider', { 'cn=a,dc=b': 'viewer', 'email:a+b@c.test': 'admin', 'a@c.test': 'viewer' }),
    '',
  );
});

test('a line that is unlikely to match gets a warning, and so does a stored one that never can', async () => {
  const { save, documents, broker } = startCluster();
  const body = JSON.stringify({ roles: { 'a,b': 'operator', ops: 'viewer' }, maxRole: 'operator' });
  documents.change(1_000 as never, { kind: 'login-proxy', name: 'default', version: 0, body });
  assert.match(JSON.stringify(await call(broker, 'GET /api/v1/login/proxy')), /"ops":"viewer".*can never match/);
  assert.match(await save('proxy', { 'ops-*': 'viewer' }), /\* is no wildcard/);
  assert.match(await save('proxy', { 'User:anna': 'viewer' }), /in lower case/);
  assert.match(await save('proxy', { 'a|b': 'viewer' }), /--login-groups-separator/);
  assert.match(await save('provider', { 'email:a@b.test': 'admin' }, { scopes: ['profile'] }), /scopes lacks email/);
  assert.match(await save('provider', { 'domain:b.test': 'admin' }), /Google/);
});

test.run();
