// level: slow
// watchdog: 120s
// systems: linux
// Without certificates, a cluster serves the user who started it. Only root can act as a second user, so others skip these tests.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import WebSocket from 'ws';
import { freePortBase } from '../../../scenarios/engine/live/ports.ts';
import { noCredentials } from '../../../src/actors/transports/credentials.ts';
import { createMonitorClients } from '../../../src/actors/transports/grpc/grpc-client.ts';
import type { VedetteError } from '../../../src/core/base/errors.ts';
import { outsideAddress } from '../../support/outside.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';
import { startVedette, type VedetteProcess } from '../../support/vedette-process.ts';

const test = suite('other users');
const STRANGER = 61_001;
const COLLEAGUE = 61_002;
const REFUSAL = /serves only the user who started it, not the user 61001\..*--allow-user 61001.*proxy.*--public-host/;
const base = await freePortBase(6);
const dashboard = base + 1;
const grpc = base + 2;
const broker = base + 4;
const published = base + 5;
const open = base + 6;
const processes: VedetteProcess[] = [];
const stops: (() => void)[] = [];

const RELAY = `
const net = require('node:net');
process.setuid(Number(process.argv[2]));
const server = net.createServer((client) => {
  const peer = net.connect({ host: '127.0.0.1', ...JSON.parse(process.argv[1]) });
  for (const socket of [client, peer]) socket.on('error', () => {});
  client.pipe(peer).pipe(client);
});
server.listen(0, '127.0.0.1', () => console.log(String(server.address().port)));`;

/** Returns a port whose connections reach `port` as those of this user, as with `ssh -L`. */
async function as(uid: number, port: number, options = {}): Promise<number> {
  // It starts as root, because the user may not be able to reach this Node.js.
  const relay = spawn(process.execPath, ['-e', RELAY, JSON.stringify({ port, ...options }), String(uid)]);
  stops.push(() => relay.kill());
  return Number(String(await once(relay.stdout, 'data')));
}

async function ask(port: number, path: string, headers = {}, body?: object) {
  const options = { method: body ? 'POST' : 'GET', headers: { 'Content-Type': 'application/json', ...headers } };
  const sent = request(`http://127.0.0.1:${port}${path}`, { ...options, agent: false }).end(JSON.stringify(body));
  const [response] = (await once(sent, 'response')) as [IncomingMessage];
  return { status: response.statusCode, location: response.headers.location, text: await text(response) };
}

const read = (port: number, headers = {}) => ask(port, '/api/v1/hosts', headers);
const change = (port: number, headers = {}) => ask(port, '/api/v1/tokens', headers, { role: 'viewer' });
const PROXIED = { 'X-Forwarded-For': '192.0.2.7' };

/** Only brokers may make this call. Returns the refusal, or ''. */
async function asBroker(port: number): Promise<string> {
  const clients = createMonitorClients(noCredentials);
  const asked = clients.get(`127.0.0.1:${port}`).readVotes({ names: [] });
  return asked
    .then(
      () => '',
      (error: VedetteError) => error.message,
    )
    .finally(() => clients.close());
}

test.before(async () => {
  const ports = ['--dashboard', `127.0.0.1:${dashboard}`, '--grpc-base', `${grpc - 1}`, '--http-base', `${broker - 1}`];
  const small = ['--brokers', '1', '--shards', '1', '--quic', 'off', '--data', join(tempDirectory('users'), 'up')];
  const more = ['dashboard', '--brokers', `127.0.0.1:${grpc}`, '--quic', 'off', '--listen'];
  processes.push(
    startVedette('up', ...ports, ...small, '--allow-user', `${COLLEAGUE}`),
    startVedette(...more, `127.0.0.1:${published}`, '--public-host', 'example.com'),
    startVedette(...more, `127.0.0.1:${open}`, '--insecure'),
  );
  for (const port of [dashboard, published, open])
    await until(`port ${port} answers`, async () => (await change(port).catch(() => null))?.status === 200, 60_000);
});

test.after(async () => {
  for (const stop of stops) stop();
  for (const { child } of processes) child.kill();
  await Promise.all(processes.map(({ closed }) => closed));
});

test('another user can neither read nor change anything over HTTP, and is told how to get in', async () => {
  for (const port of [await as(STRANGER, dashboard), await as(STRANGER, broker)]) {
    for (const answer of [await read(port), await change(port), await read(port, PROXIED)]) {
      assert.is(answer.status, 403);
      assert.match(answer.text, REFUSAL);
    }
    assert.is((await ask(port, '/healthz')).status, 200);
  }
});

test('another user gets no page, no WebSocket, and no ticket for WebTransport', async () => {
  const port = await as(STRANGER, dashboard);
  assert.is((await ask(port, '/hosts', { Accept: 'text/html' })).location, '/login?next=%2Fhosts#other-user');
  assert.match((await ask(port, '/api/v1/webtransport')).text, REFUSAL);
  const socket = new WebSocket(`ws://127.0.0.1:${port}/api/v1/stream`);
  assert.match(String(await once(socket, 'open').catch((error: unknown) => error)), '403');
});

test('another user cannot pose as a broker, from any address of this host', async () => {
  assert.is(await asBroker(grpc), '');
  for (const from of [
    {},
    { localAddress: '127.0.0.9' },
    { localAddress: outsideAddress },
    { host: '::ffff:127.0.0.1' },
  ])
    assert.match(await asBroker(await as(STRANGER, grpc, from)), REFUSAL);
});

test('another user gets in with a token, and has its role', async () => {
  const { token } = JSON.parse((await change(broker)).text) as { token: string };
  const port = await as(STRANGER, dashboard);
  const headers = { Authorization: `Bearer ${token}` };
  assert.equal([(await read(port, headers)).status, (await change(port, headers)).status], [200, 403]);
});

test('a user of --allow-user may do what the owner may', async () => {
  for (const port of [dashboard, broker]) assert.is((await change(await as(COLLEAGUE, port))).status, 200);
});

test('with --public-host, a proxy that runs as another user may read', async () => {
  const port = await as(STRANGER, published);
  const answers = [await read(port, PROXIED), await change(port, PROXIED), await read(port)];
  assert.equal(
    answers.map(({ status }) => status),
    [200, 403, 403],
  );
});

test('with --insecure, another user may read, as other hosts may', async () => {
  const port = await as(STRANGER, open);
  assert.is((await read(port)).status, 200);
  assert.match((await change(port)).text, /changes are accepted only from the user who started.*--allow-user/);
});

if (process.getuid?.() === 0) test.run();
