// Requests as proxies pass them on.
import { get } from 'node:http';
import { text } from 'node:stream/consumers';
import { NEVER } from 'rxjs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { mintToken } from '../../src/actors/access/tokens.ts';
import type { SignOnClient } from '../../src/actors/sign-on/sign-on-client.ts';
import { createGate } from '../../src/actors/transports/access.ts';
import { startHttpServer } from '../../src/actors/transports/http-server.ts';
import { createProxyGate, parseNetworks } from '../../src/actors/transports/sign-on/proxy-gate.ts';

function tokenOf(role: 'viewer' | 'admin') {
  return { id: role, role, name: '', hosts: [], createdMs: 0, ...mintToken(role, () => 's'.repeat(20)) };
}
const [viewer, admin] = [tokenOf('viewer'), tokenOf('admin')];
const tokens = { areLoaded: true, all: [viewer, admin], changes: NEVER };
const brokers = { logIn: async () => viewer.token } as unknown as SignOnClient;
const server = await startHttpServer({
  address: '127.0.0.1:0',
  routes: [{ method: 'GET', path: '/role', access: 'viewer', handle: ({ caller }) => ({ role: caller?.role }) }],
  gate: createProxyGate(
    { addresses: parseNetworks('127.0.0.1', 'login-proxy'), userHeader: 'remote-user', groupsHeader: undefined },
    { gate: createGate({ tokens, needsTokens: true }), tokens, brokers, warn: () => {} },
  ),
});
test.after(() => new Promise<void>((done) => server.stop(done)));

/** Returns the role, or the status of a refusal. Unlike `fetch`, this sends the path as it is. */
const roleOf = (headers: Record<string, string>, path = '/role') =>
  new Promise((resolve, reject) => {
    get({ host: '127.0.0.1', port: server.port, path, headers }, (response) =>
      resolve(text(response).then((body) => (JSON.parse(body) as { role?: string }).role ?? response.statusCode)),
    ).on('error', reject);
  });
const anna = { 'remote-user': 'anna' };

test("a proxy's own bearer token does not hide the browser's login", async () => {
  const [authorization, cookie] = ['Bearer a.b.c', `vedette-session=${admin.token}`];
  assert.is(await roleOf({ ...anna, authorization }), 'viewer');
  assert.is(await roleOf({ ...anna, authorization, cookie }), 'admin');
  assert.is(await roleOf({ authorization, cookie }), 'admin');
  assert.is(await roleOf({ authorization: `Bearer ${viewer.token}`, cookie }), 'viewer');
});

test("a proxy's placeholder for a missing name is no person", async () => {
  for (const user of ['', '(null)', '{http.auth.user.id}', '{http.reverse_proxy.header.Remote-User}'])
    assert.is(await roleOf({ 'remote-user': user }), 401, user);
});

test('a path that a proxy takes for a status page leads to no other route', async () => {
  for (const path of ['//status/role', '/status/..\\role', '/status/a%2Fb/../../role', '/status/a%2Fb/%2E./.%2e/role'])
    assert.is(await roleOf(anna, path), 400, path);
  assert.is(await roleOf(anna, '/role?query=//a/../\\d'), 'viewer');
});

test.run();
