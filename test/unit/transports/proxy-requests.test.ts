// Requests as proxies pass them on.
import { get } from 'node:http';
import { text } from 'node:stream/consumers';
import { NEVER } from 'rxjs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { mintToken } from '../../../src/actors/cluster/access/tokens.ts';
import type { SignOnClient } from '../../../src/actors/dashboard/sign-on/sign-on-client.ts';
import { createGate } from '../../../src/actors/transports/access.ts';
import { startHttpServer } from '../../../src/actors/transports/http/http-server.ts';
import { createProxyGate, type LoginProxy, parseNetworks } from '../../../src/actors/transports/sign-on/proxy-gate.ts';
import { loginProxyOf } from '../../../src/cli/manage/access/login-proxy.ts';
import type { Values } from '../../../src/cli/common/flags.ts';
import { rolesIn } from '../../../src/core/features/sign-on/roles.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';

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
    {
      addresses: parseNetworks('127.0.0.1', 'login-proxy'),
      userHeader: 'remote-user',
      groupsHeader: undefined,
      groupsSeparator: ',',
    },
    { gate: createGate({ tokens, needsTokens: true }), tokens, brokers, clock: createVirtualClock(), warn: () => {} },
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

test("only the proxy's own separator splits its list of groups", async () => {
  async function groupsOf(header: string, sent: string, separator?: string): Promise<unknown> {
    const flags = { 'login-proxy': '127.0.0.1', 'login-groups-header': header, 'login-groups-separator': separator };
    const proxy = loginProxyOf({ optional: (flag: keyof typeof flags) => flags[flag] } as Values, true) as LoginProxy;
    let groups: unknown;
    const logIn = async (_: string, person: { groups: unknown }) => ((groups = person.groups), viewer.token);
    const gate = createGate({ tokens, needsTokens: true });
    const ports = {
      gate,
      tokens,
      brokers: { logIn } as unknown as SignOnClient,
      clock: createVirtualClock(),
      warn: () => {},
    };
    const headers = { ...anna, [header.toLowerCase()]: Buffer.from(sent).toString('latin1') };
    await createProxyGate(proxy, ports).admit('viewer', {
      remoteAddress: '127.0.0.1',
      certificate: () => null,
      headers,
    });
    return groups;
  }
  assert.equal(await groupsOf('Remote-Groups', 'all, x|ops'), ['all', 'x|ops']);
  assert.equal(await groupsOf('Remote-Groups', 'all|x,ops', '|'), ['all', 'x,ops']);
  assert.equal(await groupsOf('X-authentik-groups', 'all|x,ops'), ['all', 'x,ops']);
  assert.equal(await groupsOf('Remote-Groups', 'ops\u00a0'), ['ops\u00a0']);
});

test('wrong tokens from many addresses do not fill the log', async () => {
  const clock = createVirtualClock();
  const log: string[] = [];
  const gate = createGate({ tokens, needsTokens: true, clock, warn: (line) => log.push(line) });
  const refusals = Array.from({ length: 50 }, (_, at) => gate.check('wrong', `from fd00::${at}`).catch(() => {}));
  clock.advance(5_000);
  await Promise.all(refusals);
  assert.is(log.length, 10);
});

test('a group cannot have two roles', () => {
  assert.throws(() => rolesIn(['ops=admin', 'ops = viewer']), /"ops" has two roles/);
});

test('a path that a proxy takes for a status page leads to no other route', async () => {
  for (const path of ['//status/role', '/status/..\\role', '/status/a%2Fb/../../role', '/status/a%2Fb/%2E./.%2e/role'])
    assert.is(await roleOf(anna, path), 400, path);
  assert.is(await roleOf(anna, '/role?query=//a/../\\d'), 'viewer');
});

test.run();
