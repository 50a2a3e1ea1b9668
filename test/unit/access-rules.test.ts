// Every call of every port has a rule that says who may use it.
import { Server } from '@grpc/grpc-js';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { GRPC_ACCESS, WEBSOCKET_ACCESS } from '../../src/actors/access/rules.ts';
import type { AdminService } from '../../src/actors/api/admin-service.ts';
import type { HttpReply, Route } from '../../src/actors/api/http-route.ts';
import type { MonitorService } from '../../src/actors/api/monitor-service.ts';
import { OPERATIONS } from '../../src/actors/dashboard/browser-messages.ts';
import { loginRoutes } from '../../src/actors/dashboard/login-routes.ts';
import { parseBasePath } from '../../src/actors/transports/base-path.ts';
import { createGrpcPeers } from '../../src/actors/transports/grpc/grpc-peers.ts';
import { startGrpcServer } from '../../src/actors/transports/grpc/grpc-server.ts';
import { startHttpServer } from '../../src/actors/transports/http-server.ts';
import type { BrokerId } from '../../src/core/ids.ts';

const test = suite('access rules');

test('every gRPC method that a broker serves has a rule', async () => {
  const served: string[] = [];
  const { register } = Server.prototype;
  Server.prototype.register = function (...method) {
    served.push(method[0]);
    return Reflect.apply(register, this, method) as boolean;
  };
  try {
    const server = await startGrpcServer({
      address: '127.0.0.1:0',
      service: {} as MonitorService,
      admin: {} as AdminService,
      peers: createGrpcPeers('b1' as BrokerId),
    });
    await new Promise<void>((done) => server.stop(done));
  } finally {
    Server.prototype.register = register;
  }
  assert.equal(served.toSorted(), Object.keys(GRPC_ACCESS).toSorted());
});

test('every WebSocket operation has a rule', () => {
  assert.equal(OPERATIONS.toSorted(), Object.keys(WEBSOCKET_ACCESS).toSorted());
});

test('a server refuses to start with a route that is too open', async () => {
  const refused = async (route: Pick<Route, 'method' | 'path' | 'access' | 'body' | 'whyOpen'>) => {
    const routes = [{ ...route, handle: () => 'secret' }];
    const server = await startHttpServer({ address: '127.0.0.1:0', routes }).catch((error: Error) => error.message);
    if (typeof server === 'string') return server;
    await new Promise<void>((done) => server.stop(done));
    return '';
  };
  assert.is(await refused({ method: 'GET', path: '/x', access: 'anyone', whyOpen: 'It tells nothing.' }), '');
  assert.is(await refused({ method: 'GET', path: '/x', access: 'viewer' }), '');
  assert.match(await refused({ method: 'GET', path: '/x', access: 'anyone' }), 'GET /x has the access "anyone"');
  assert.match(await refused({ method: 'DELETE', path: '/x', access: 'viewer' }), 'DELETE /x has the access "viewer"');
  assert.match(await refused({ method: 'POST', path: '/x', access: 'viewer', body: 'form' }), 'POST /x has the access');
});

test('after logging in, a browser stays on this server', async () => {
  const routes = loginRoutes({ check: async () => ({ role: 'viewer' }), isEncrypted: true });
  const logIn = routes.find(({ path }) => path === '/login');
  const redirectFor = async (next: string) => {
    const query = new URLSearchParams({ next });
    const answer = await logIn?.handle({ params: {}, query, headers: {}, body: new URLSearchParams('token=x') });
    return (answer as HttpReply).headers?.['Location'];
  };
  assert.is(await redirectFor('/hosts/web%2F1?range=1h'), '/hosts/web%2F1?range=1h#');
  for (const elsewhere of ['//evil.example', '/\\evil.example', '/\t/evil.example', '/.//evil.example', 'x:'])
    assert.is(await redirectFor(elsewhere), '/#', JSON.stringify(elsewhere));
});

test('under a base path, a login stays under it, and says so if the browser would drop its cookie', async () => {
  const [logIn] = loginRoutes({ check: async () => ({ role: 'viewer' }), isEncrypted: true, basePath: '/v' });
  const redirectFor = async (next: string, origin: string) => {
    const request = { params: {}, query: new URLSearchParams({ next }), body: new URLSearchParams('token=x') };
    const answer = await logIn?.handle({ ...request, headers: { origin } });
    return (answer as HttpReply).headers?.['Location'];
  };
  assert.is(await redirectFor('/v/top', 'http://localhost:8000'), '/v/top#');
  assert.is(await redirectFor('/v/../wiki', 'https://example.com'), '/v/#');
  assert.is(await redirectFor('/v/', 'http://example.com'), '/v/login?next=%2Fv%2F#plain');
});

test('a base path may be written with or without slashes, but not as a URL, or as a path of the dashboard', () => {
  assert.equal(
    ['', '/', 'a', '/a/b/'].map((text) => parseBasePath(text)),
    ['', '', '/a', '/a/b'],
  );
  for (const text of ['https://example.com/a', '/a b', '/../a', '/a"'])
    assert.throws(() => parseBasePath(text), /--base-path .* for example \/vedette/);
  assert.throws(() => parseBasePath('/api/x', (segment) => segment === 'api'), /has its own \/api/);
});

test.run();
