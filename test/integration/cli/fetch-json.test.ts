// level: full
// Requests to brokers whose connection ends.
import { strict as assert } from 'node:assert';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { test } from 'uvu';
import { noCredentials } from '../../../src/actors/transports/credentials.ts';
import { createNodeServer } from '../../../src/actors/transports/http/node-server.ts';
import { createFetchJson } from '../../../src/cli/common/fetch-json.ts';

test('the outcome of a change is unknown if the connection breaks, but not if it is refused', async () => {
  const server = createServer((socket) => socket.once('data', () => socket.destroy())).listen(0, '127.0.0.1');
  await once(server.unref(), 'listening');
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const post = () => createFetchJson(noCredentials)(address, '/api/v1/tokens', { method: 'POST', body: {} });
  await assert.rejects(post(), { code: 'DEADLINE_EXCEEDED' });
  await once(server.close(), 'close');
  await assert.rejects(post(), { code: 'UNAVAILABLE' });
});

// If the server closed an unused connection, a request could be on its way just then, and would fail.
test('it is the client that closes an unused connection', async () => {
  const server = createNodeServer(null, (_, response) => response.end('{}')).listen(0, '127.0.0.1');
  await once(server.unref(), 'listening');
  assert.ok(server.keepAliveTimeout > 5 * 60_000, 'the server waits longer than Prometheus does');
  server.keepAliveTimeout = 0;
  const ended = once(server, 'connection').then(([socket]) => once(socket, 'end'));
  await createFetchJson(noCredentials)(`127.0.0.1:${(server.address() as AddressInfo).port}`, '/');
  await ended;
});

test.run();
