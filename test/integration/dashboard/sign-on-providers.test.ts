// Which answers of a provider give a person which role, and which are refused.
import { createServer } from 'node:https';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { openId } from '../../../src/actors/transports/sign-on/openid.ts';
import type { VedetteError } from '../../../src/core/base/errors.ts';
import { providerKind, type Provider } from '../../../src/core/features/sign-on/provider.ts';
import { memberOf, roleOf } from '../../../src/core/features/sign-on/roles.ts';
import { CLIENT, newKeys, type Script, startScriptedProvider } from '../../support/openid-providers.ts';
import { closedPort, issue, startRaw } from '../../support/probe-servers.ts';

const redirectUri = 'https://localhost/login/done';
const roles = { ops: 'operator', all: 'viewer', 'email:Anna@example.test': 'admin', 'domain:example.test': 'viewer' };
const ops = { groups: ['all', 'ops'] };
const plain = await startScriptedProvider();

const parse = (written: object) => providerKind.parse('', written, { now: 0 }) as Provider;
const providerWith = (fields: object) => parse({ issuer: plain.issuer, ...CLIENT, roles, ...fields });

/** Returns the role, or the refusal. */
async function logIn(script: Script, fields = {}, returned = {}, server = plain): Promise<string> {
  server.script = script;
  const provider = providerWith({ issuer: server.issuer, ...fields });
  try {
    const { url, state, verifier } = await openId.start(provider, redirectUri);
    const query = new URLSearchParams({ state, code: new URL(url).searchParams.get('nonce') ?? '', ...returned });
    const { claims } = await openId.finish(provider, { redirectUri, verifier, query: query.toString() });
    return roleOf(provider.roles, memberOf(claims, provider.groupsClaim)) ?? 'no role';
  } catch (error) {
    return `${(error as VedetteError).field}: ${(error as VedetteError).message}`;
  }
}

test('four fields are enough, wherever the groups are, and however the secret must be sent', async () => {
  const scripts: Script[] = [
    { idToken: ops },
    { userInfo: ops },
    { idToken: ops, userInfo: 403 },
    { idToken: ops, discovery: { userinfo_endpoint: undefined } },
    { idToken: ops, clientAuth: 'basic' },
    { idToken: ops, clientAuth: 'unescaped' },
    { idToken: ops, discovery: { token_endpoint_auth_methods_supported: undefined } },
    { idToken: { groups: 'ops' } },
    { idToken: { groups: ['/ops'] } },
    { idToken: { ...ops, iss: `${plain.issuer}/` }, discovery: { issuer: `${plain.issuer}/` } },
    { idToken: ops, signedBy: 'secret', discovery: { id_token_signing_alg_values_supported: ['HS256'] } },
  ];
  for (const script of scripts) assert.is(await logIn(script), 'operator', JSON.stringify(script));
});

test('groups may be nested, have a URL as their claim, or be the keys of an object', async () => {
  const idToken = { resource_access: { 'a.b': { roles: ['ops'] } }, 'https://a.test/groups': ['ops'], r: { ops: {} } };
  for (const groupsClaim of ['resource_access.a.b.roles', 'https://a.test/groups', 'r'])
    assert.is(await logIn({ idToken }, { groupsClaim }), 'operator');
});

test('without groups, a verified address or a managed domain counts, and nothing that only looks like one', async () => {
  const email = 'anna@Example.test';
  assert.is(await logIn({ idToken: { email, email_verified: true } }), 'admin');
  assert.is(await logIn({ idToken: { hd: 'example.test' } }), 'viewer');
  for (const script of [
    { idToken: { email } },
    { idToken: { email }, userInfo: { email: 'ben@example.test', email_verified: true } },
    { idToken: { groups: ['email:Anna@example.test', 'domain:example.test', 'constructor', '/other/ops', 'OPS'] } },
  ])
    assert.is(await logIn(script), 'no role');
});

test('a provider is asked only for the scopes that it lists', async () => {
  plain.script = { discovery: { scopes_supported: ['openid', 'email', 'phone'] } };
  const scopeWith = async (fields: object) =>
    new URL((await openId.start(providerWith(fields), redirectUri)).url).searchParams.get('scope');
  assert.is(await scopeWith({}), 'openid email');
  assert.is(await scopeWith({ scopes: 'a, b' }), 'openid a b');
});

test('a wrong issuer, audience, nonce, state, time, signature or subject is refused', async () => {
  const other = `${plain.issuer}-2`;
  const cases: [Script, string, object?][] = [
    [{ discovery: { issuer: other } }, 'calls itself'],
    [{ idToken: { iss: other } }, '"iss"'],
    [{}, '"iss"', { iss: other }],
    [{ idToken: { aud: 'other' } }, '"aud"'],
    [{ idToken: { nonce: 'other' } }, '"nonce"'],
    [{ idToken: { nonce: undefined } }, '"nonce"'],
    [{}, '"state"', { state: 'other' }],
    [{ idToken: { exp: 1 } }, '"exp"'],
    [{ signedBy: newKeys() }, 'signature'],
    [{ signedBy: 'nobody', discovery: { id_token_signing_alg_values_supported: ['RS256', 'none'] } }, 'alg'],
    [{ idToken: ops, userInfo: { sub: 'other' } }, '"sub"'],
    [{ userInfo: 403 }, '403'],
  ];
  for (const [script, reason, returned] of cases)
    assert.match(await logIn({ userInfo: ops, ...script }, {}, returned), new RegExp(`^sso-answer: .*${reason}`));
});

test('a wrong secret or address is named, and the secret is not quoted', async () => {
  assert.match(await logIn({}, { clientSecret: 'mistyped' }), /^sso-client: .*by post: invalid_client: … is wrong/);
  assert.match(await logIn({}, { clientAuth: 'basic' }), /^sso-client/);
  assert.match(await logIn({}, { issuer: `${plain.issuer}s` }), /^sso-down: .*status 404/);
  assert.match(await logIn({}, { issuer: `http://127.0.0.1:${await closedPort()}` }), /^sso-down: .*ECONNREFUSED/);
  assert.match(await logIn({ discovery: { more: 'a'.repeat(2 ** 20) } }), /^sso-down: .*more than/);
});

test('requests trust ca, and go through proxy', async () => {
  const { cert, key } = await issue('provider', { days: 1, hosts: ['127.0.0.1'] });
  const secure = await startScriptedProvider(createServer({ cert, key }), 'https');
  assert.match(await logIn({ idToken: ops }, {}, {}, secure), 'put its certificate into ca');
  assert.is(await logIn({ idToken: ops }, { ca: cert }, {}, secure), 'operator');
  const proxy = `http://127.0.0.1:${await startRaw('HTTP/1.1 407 Who are you\r\n\r\n')}`;
  assert.match(await logIn({}, { proxy }), 'status 407');
});

test('a hidden secret is kept only while it goes to the same place', () => {
  const before = providerWith({ proxy: 'http://user:password@localhost:1' });
  const shown = providerKind.shown(before);
  assert.not.match(JSON.stringify(shown), /the-secret|password/);
  const save = (fields: object) => parse(providerKind.secrets?.restore({ ...shown, ...fields }, before, true) ?? {});
  assert.equal(save({}), before);
  assert.equal(save({ clientSecret: undefined }), before);
  for (const fields of [{ issuer: `${plain.issuer}-2` }, { clientId: 'b' }, { proxy: '' }, { ca: 'c' }])
    assert.throws(() => save(fields), /clientSecret is missing/);
});

test('a mistake in the settings is named', () => {
  assert.throws(() => providerWith({ issuer: 'http://id.example.test' }), /Only localhost may have http/);
  assert.throws(() => providerWith({ roles: { ops: 'agent' } }), /the role of "ops" is "agent"/);
  assert.throws(() => providerWith({ roles: { '*': 'viewer' } }), /only a proxy/);
  assert.throws(() => providerWith({ clientID: 'a' }), /did you mean/);
  assert.throws(() => providerWith({ expires: '400d' }), /from 1s to 90/);
});

test.run();
