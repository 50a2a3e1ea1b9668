// Requests that the HTTP server meets before any route: offers to upgrade, very long request lines, and requests in a row.
import { strict as assert } from 'node:assert';
import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { connect } from 'node:net';
import { json, text } from 'node:stream/consumers';
import { connect as connectTls } from 'node:tls';
import { suite } from 'uvu';
import type { Route } from '../../../src/actors/base/api/http-route.ts';
import type { Certificates } from '../../../src/actors/transports/certificates.ts';
import { type HttpServer, startHttpServer } from '../../../src/actors/transports/http/http-server.ts';
import { issue } from '../../support/probe-servers.ts';

const test = suite('upgrades and long requests');

const ROUTES: Route[] = [
  { method: 'GET', path: '/length', access: 'viewer', handle: ({ query }) => ({ length: query.get('q')?.length }) },
  { method: 'PUT', path: '/echo', access: 'admin', handle: ({ body }) => ({ body }) },
];

async function start(): Promise<HttpServer> {
  const server = await startHttpServer({ address: '127.0.0.1:0', routes: ROUTES });
  server.upgrade('/stream', (_, socket) => socket.destroy());
  return server;
}

const stop = (server: HttpServer) => new Promise<void>((done) => server.stop(done));

async function ask({ port }: HttpServer, path: string, headers = {}, pieces: string[] = []): Promise<unknown[]> {
  const sent = request({ host: '127.0.0.1', port, path, headers, method: pieces.length > 0 ? 'PUT' : 'GET' });
  for (const piece of pieces) sent.write(piece);
  const [response] = (await once(sent.end(), 'response')) as [IncomingMessage];
  return [response.statusCode, await json(response)];
}

test('an offer to upgrade to anything but WebSocket gets the ordinary answer, also with a body', async () => {
  const server = await start();
  const long = 'x'.repeat(200_000);
  for (const Upgrade of ['h2c', 'TLS/1.2, HTTP/1.1']) {
    const offer = { Connection: 'Upgrade, HTTP2-Settings', Upgrade, 'Content-Type': 'application/json' };
    assert.deepEqual(await ask(server, '/length?q=ab', offer), [200, { length: 2 }]);
    assert.deepEqual(await ask(server, '/echo', { ...offer, 'Content-Length': 2 }, ['42']), [200, { body: 42 }]);
    assert.deepEqual(await ask(server, '/echo', offer, ['"', long, '"']), [200, { body: long }]);
  }
  await stop(server);
});

test('a refused WebSocket learns why, and does not keep the server from stopping', async () => {
  const server = await start();
  const socket = connect({ host: '127.0.0.1', port: server.port, allowHalfOpen: true }).on('error', () => {});
  socket.write('GET /other HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: WebSocket\r\n\r\n');
  assert.match(String(await once(socket, 'data')), /^HTTP\/1.1 404 .*only \/stream can be upgraded/s);
  await stop(server);
  socket.destroy();
});

test('a request line may name thousands of hosts, and the answer to a longer one names the limit', async () => {
  const server = await start();
  assert.deepEqual(await ask(server, `/length?q=${'x'.repeat(1_000_000)}`), [200, { length: 1_000_000 }]);
  const [status, body] = await ask(server, `/length?q=${'x'.repeat(1_500_000)}`);
  assert.equal(status, 431);
  assert.match(JSON.stringify(body), /must not be larger than 1 MiB/);
  assert.match(await text(connect(server.port, '127.0.0.1').end('what?\r\n\r\n')), /^HTTP\/1.1 400 /);
  await stop(server);
});

test('a query may have a few wrong escapes, but not thousands, because Node.js throws an exception for each', async () => {
  const server = await start();
  try {
    assert.deepEqual(await ask(server, '/length?q=caf%e9&a=100%'), [200, { length: 4 }]);
    assert.deepEqual(await ask(server, `/length?q=ab${'&a=%C3%A9'.repeat(5_000)}`), [200, { length: 2 }]);
    const [status, body] = await ask(server, `/length?q=ab${'&%e0=%e0'.repeat(5_000)}`);
    assert.equal(status, 400);
    assert.match(JSON.stringify(body), /not percent-encoded UTF-8/);
  } finally {
    await stop(server);
  }
});

test('over HTTPS, a request that arrives before the last answer has drained is answered, too', async () => {
  const { cert, key } = await issue('server', { days: 1, hosts: ['127.0.0.1'] });
  const loaded = { ca: Buffer.from(cert), own: { cert, key } };
  const follow = (listener: (now: unknown) => void) => (listener(loaded), () => {});
  const server = await startHttpServer({
    address: '127.0.0.1:0',
    routes: [...ROUTES, { method: 'GET', path: '/large', access: 'viewer', handle: () => new Uint8Array(30_000_000) }],
    certificates: { role: 'dashboard', current: loaded, follow } as unknown as Certificates,
  });
  const body = JSON.stringify('x'.repeat(50_000));
  const put = (more = '') =>
    `PUT /echo HTTP/1.1\r\nHost: a\r\nContent-Type: application/json\r\nContent-Length: ${body.length}\r\n${more}\r\n${body}`;
  try {
    const socket = connectTls({ host: '127.0.0.1', port: server.port, ca: cert });
    socket.write('GET /large HTTP/1.1\r\nHost: a\r\n\r\n');
    await once(socket, 'readable');
    socket.write(put() + put('Connection: close\r\n'));
    assert.equal((await text(socket)).match(/HTTP\/1.1 200 /g)?.length, 3);
  } finally {
    await stop(server);
  }
});

test.run();
