// level: full
// systems: linux
// Live data over QUIC, with real packets: what clients see, and what a hostile client cannot do.
import { randomBytes, X509Certificate } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { firstValueFrom, Subject } from 'rxjs';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { Caller } from '../../../src/actors/base/api/caller.ts';
import type { Token } from '../../../src/actors/cluster/access/tokens.ts';
import { createGate, openGate } from '../../../src/actors/transports/access.ts';
import { loadQuiche } from '../../../src/actors/transports/quic/quiche.ts';
import { startWebTransport, type WebTransportServer } from '../../../src/actors/transports/quic/webtransport-server.ts';
import { encodeFrame, FRAME } from '../../../src/core/base/net/http3/frames.ts';
import { varint } from '../../../src/core/base/net/http3/varint.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { handleBugs } from '../../../src/streams/caller-error.ts';
import { consume } from '../../../src/streams/channel.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';
import { connectWebTransport, type WebTransportClient } from '../../../bench/support/webtransport-client.ts';
import { until } from '../../support/until.ts';

const PATH = '/api/v1/stream';
const HOST = { host: 'dashboard.example:8080' };
const clock = createVirtualClock();
const start = (port: number, warn: (message: string) => void = assert.unreachable, gate = openGate) =>
  startWebTransport({ host: '127.0.0.1', port, path: PATH, gate, clock, warn });

const test = suite<{ server: WebTransportServer }>('webtransport');

test.before((context) => {
  context.server = start(0);
});
test.after(({ server }) => server.stop());

/** Opens a session. @returns both ends, and what the client receives. */
async function open(server: WebTransportServer, headers: Readonly<Record<string, string>> = {}, caller?: Caller) {
  const received: (string | Uint8Array)[] = [];
  const datagrams: Uint8Array[] = [];
  const end = { isClosed: false };
  const accepted = firstValueFrom(server.connections);
  const client = await connectWebTransport({
    offer: await server.offer(HOST, caller),
    headers,
    handlers: {
      message: (data) => received.push(data),
      datagram: (data) => datagrams.push(data),
      closed() {
        end.isClosed = true;
      },
    },
  });
  client.send('first');
  return { client, connection: await accepted, received, datagrams, end };
}

test('messages of every size arrive complete and in order, and so do datagrams', async ({ server }) => {
  const { client, connection, received, datagrams, end } = await open(server);
  const heard: (string | Uint8Array)[] = [];
  connection.inbox.subscribe({ next: (message) => heard.push(message), error() {} });
  const expected: (string | Uint8Array)[] = [];
  for (const length of [0, 1, 62, 63, 16_380, 70_000, 500_000]) {
    const rest = Buffer.alloc(length, 'x');
    connection.send('é', rest);
    connection.send(Uint8Array.of(1, 2), rest);
    expected.push(`é${rest.toString()}`, Buffer.concat([Uint8Array.of(1, 2), rest]));
  }
  assert.not.ok(connection.send('more'), 'the stream is full');
  expected.push('more');
  const drained = firstValueFrom(connection.drained);
  connection.sendDatagram?.(Uint8Array.of(7), Buffer.alloc(limits.webTransport.datagramBytes + 100));
  await drained;
  await until('all have arrived', () => received.length === expected.length && datagrams.length === 1);
  assert.ok(expected.every((message, at) => Buffer.from(message).equals(Buffer.from(received[at] ?? ''))));
  assert.is(datagrams[0]?.[0], 7);
  client.send('x'.repeat(200_000));
  await until('the server has received the message', () => heard.at(-1)?.length === 200_000);
  connection.close(1001, 'the dashboard is stopping');
  await until('the client is closed', () => end.isClosed);
});

test('a bug in the reader of a message is logged, and ends only that session', async ({ server }) => {
  const logged: unknown[] = [];
  handleBugs({ log: (error) => logged.push(error), endProcess: ({ message }) => assert.unreachable(message) });
  const bug = new TypeError('a bug');
  const other = await open(server);
  const { client, connection, end } = await open(server);
  function read(message: unknown): void {
    if (message === 'bug') throw bug;
  }
  consume(connection.inbox, { next: read, error() {} });
  client.send('bug');
  await until('the session has ended', () => end.isClosed);
  other.connection.send('still here');
  await until('the other session is served', () => other.received.includes('still here'));
  assert.equal(logged, [bug]);
  other.client.close();
});

test('a session needs a ticket that was not used, and the Origin of the page that asked for it', async ({ server }) => {
  const offer = await server.offer(HOST);
  const connect = (headers: Record<string, string>) =>
    connectWebTransport({ offer, headers, handlers: { message() {}, datagram() {} } }).then(
      () => 'open',
      ({ message }: Error) => message,
    );
  assert.is(await connect({ ':path': PATH }), 'status 403');
  assert.is(await connect({ ':path': offer.available ? offer.path.replace(PATH, '/elsewhere') : '' }), 'status 403');
  assert.is(await connect({ ':path': '//' }), 'status 403', 'this is not a URL');
  assert.is(await connect({ ':method': 'GET' }), 'status 404');
  assert.is(await connect({ origin: 'https://evil.example' }), 'status 403');
  assert.is(await connect({}), 'status 403', 'the last attempt has used the ticket');
  const { client } = await open(server, { origin: 'http://dashboard.example:8080' });
  client.close();
});

test('a session ends when the token that opened it is revoked', async () => {
  const all: Token[] = [{ id: 'a', role: 'viewer', name: '', hosts: [], hash: '', createdMs: 0 }];
  const changes = new Subject<void>();
  const tokens = { areLoaded: true, all, changes };
  const server = start(0, undefined, createGate({ tokens, needsTokens: true }));
  const { end } = await open(
    server,
    {},
    { role: 'viewer', name: 'viewer a', hosts: [], tokenId: 'a', tokenText: null },
  );
  changes.next();
  assert.not.ok(end.isClosed, 'the token is still there');
  tokens.all = [];
  changes.next();
  await until('the session is closed', () => end.isClosed);
  server.stop();
});

test('invalid bytes end only the connection that they came from', async ({ server }) => {
  const good = await open(server);
  const attacks: ((client: WebTransportClient) => void)[] = [
    ({ quic }) => quic.write(8, Buffer.concat([encodeFrame(FRAME.headers, Buffer.from('00ff', 'hex'))])),
    ({ quic }) => quic.write(4, Buffer.concat([varint(0), varint(limits.webTransport.messageBytesMax + 1)])),
    ({ quic }) => quic.write(6, Buffer.concat([varint(0), varint(4), varint(2 ** 40)])),
    ({ quic }) => quic.write(0, encodeFrame(FRAME.data, varint(0x2843)), true),
  ];
  for (const attack of attacks) {
    const bad = await open(server);
    attack(bad.client);
    await until('the connection is closed', () => bad.end.isClosed);
  }
  // Another stream of the session is refused, and nothing else happens.
  good.client.quic.write(8, Buffer.concat([varint(0x41), varint(0), Buffer.from('extra')]));
  good.connection.send('still here');
  await until('it still works', () => good.received.includes('still here'));
  good.client.close();
});

test('the server keeps no state until a client has proved its address', async ({ server }) => {
  const offer = await server.offer(HOST);
  const port = offer.available ? offer.port : 0;
  const quiche = loadQuiche();
  const config = quiche.Config.withBoringSslCtx(false, false, null, null, null, null);
  config.setApplicationProtos(['h3']);
  const local = { host: '127.0.0.1', port: 9 };
  const client = quiche.Connection.connect('x', randomBytes(16), local, { host: '127.0.0.1', port }, config);
  const packet = Buffer.alloc(1350);
  const [length] = client.send(packet) ?? [0];
  const socket = createSocket('udp4');
  const ask = async (bytes: Uint8Array): Promise<Buffer> => {
    socket.send(bytes, port, '127.0.0.1');
    const [answer] = (await once(socket, 'message')) as [Buffer];
    return answer;
  };
  const retry = await ask(packet.subarray(0, length));
  assert.is(quiche.Header.fromSlice(retry, 16).ty, quiche.Type.Retry);
  assert.ok(retry.length < length, 'the response is smaller than the request');

  // The server ignores a token that comes from another address, and still accepts it from the right one.
  client.recv(retry, { from: { host: '127.0.0.1', port }, to: local });
  const [second] = client.send(packet) ?? [0];
  const thief = createSocket('udp4');
  thief.on('message', () => assert.unreachable('the token is for another address'));
  thief.send(packet.subarray(0, second), port, '127.0.0.1');
  for (const garbage of [Buffer.alloc(0), Buffer.alloc(1), Buffer.alloc(1500, 0xff), Buffer.alloc(1200, 0x7f)])
    thief.send(garbage, port, '127.0.0.1');
  const accepted = await ask(packet.subarray(0, second));
  assert.is.not(quiche.Header.fromSlice(accepted, 16).ty, quiche.Type.Retry);
  socket.close();
  thief.close();
});

test('the certificate is replaced every few days, and open sessions stay', async ({ server }) => {
  const before = await open(server);
  const first = await server.offer(HOST);
  clock.advance(limits.webTransport.renewCertificateMs + limits.webTransport.checkCertificateMs);
  await until('there is a new certificate', async () => {
    const offer = await server.offer(HOST);
    return offer.available && first.available && offer.certificateHash !== first.certificateHash;
  });
  const after = await open(server);
  const certificate = new X509Certificate(after.client.quic.quic.peerCertChain()?.[0] ?? '');
  const days = (Date.parse(certificate.validTo) - Date.parse(certificate.validFrom)) / 86_400_000;
  assert.ok(days <= 14, 'browsers accept a self-signed certificate for at most 14 days');
  assert.is(certificate.publicKey.asymmetricKeyDetails?.namedCurve, 'prime256v1');
  before.connection.send('still here');
  await until('the old session works', () => before.received.includes('still here'));
  before.client.close();
  after.client.close();
});

test('if the port is taken, clients are told to use the WebSocket', async ({ server }) => {
  const offer = await server.offer(HOST);
  const port = offer.available ? offer.port : 0;
  const warnings: string[] = [];
  const second = start(port, (message) => warnings.push(message));
  const reason = `UDP port ${port} is in use; choose another with --quic`;
  assert.equal(await second.offer(HOST), { available: false, reason });
  assert.equal(warnings, [`live data goes over WebSocket only, not over QUIC: ${reason}`]);
  second.stop();
});

test.run();
