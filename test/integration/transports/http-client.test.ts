// systems: linux
// The client that scrapes, remote write and notifications share.
import { strict as assert } from 'node:assert';
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { type AddressInfo, type Server, Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import type { TLSSocket } from 'node:tls';
import { deflateRawSync } from 'node:zlib';
import { suite } from 'uvu';
import { type HttpOptions, httpRequest } from '../../../src/actors/transports/outgoing/http-client.ts';
import { race } from '../../../src/actors/transports/outgoing/race.ts';
import { createNodeProbe } from '../../../src/actors/transports/probes/node-probe.ts';
import { openRemoteWriteTarget } from '../../../src/actors/transports/remote-write-target.ts';
import { parseCheck, type ServiceCheck } from '../../../src/core/features/checks/check.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { issue, startRaw, startSite } from '../../support/probe-servers.ts';

const test = suite('the HTTP client');
const { signal } = new AbortController();

async function listen(server: Server, port = 0): Promise<string> {
  await once(server.listen(port, '127.0.0.1').unref(), 'listening');
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

const get = async (url: string, options: Partial<HttpOptions> = {}): Promise<string> =>
  text((await httpRequest({ method: 'GET', url }, { timeoutMs: 20_000, ...options })).body);

test('logins, headers and the client certificate go to the server of the URL, and to no other', async () => {
  const root = await issue('root', { days: 9 });
  const { cert, key } = await issue('server', { days: 9, hosts: ['shop.test', '127.0.0.1'], by: root });
  const echo: RequestListener = ({ url = '', headers, socket }, response) => {
    if (url.startsWith('/?')) return void response.writeHead(302, { Location: url.slice(2) }).end();
    const client = (socket as TLSSocket).getPeerCertificate().subject?.CN;
    response.end([headers.authorization, headers['x-org'], client].join());
  };
  const start = async () =>
    `https://${await listen(createTlsServer({ cert, key, requestCert: true, rejectUnauthorized: false }, echo))}`;
  const [url, other] = [await start(), await start()];
  const client = await issue('agent', { days: 9, hosts: ['agent'], by: root });
  const ca = root.cert;
  const all = { ca, cert: client.cert, key: client.key, bearerToken: 't', headers: { 'X-Org': '7' }, redirectsMax: 1 };
  assert.equal(await get(`${url}/?/`, all), 'Bearer t,7,agent');
  assert.equal(await get(`${url}/?${other}/`, all), ',,');
  assert.equal(await get(url, { ca, basicAuth: { username: 'a', password: 'b#' } }), `Basic ${btoa('a:b#')},,`);
  assert.equal(await get(url, { ca, serverName: 'shop.test' }), ',,');
  await assert.rejects(get(url, { ca, serverName: 'other.test' }), /does not match/);
  assert.equal(await get(url, { insecure: true }), ',,');
  await assert.rejects(get(`https://${await listen(createServer())}`), /the server does not speak TLS/);
  await assert.rejects(get(url));
  process.env['NODE_TLS_REJECT_UNAUTHORIZED'] = '0';
  assert.equal(await get(url).finally(() => delete process.env['NODE_TLS_REJECT_UNAUTHORIZED']), ',,');
});

const OK = 'HTTP/1.1 200 OK\r\n';
const serving = async (answer: string): Promise<string> => `http://127.0.0.1:${await startRaw(answer)}`;
const check = async (url: string, text = ''): Promise<string> =>
  (await createNodeProbe()(parseCheck({ url, expect: { text } }) as ServiceCheck, signal)).reason;

test('the client and checks read the responses that scripts write', async () => {
  for (const answer of [
    'HTTP/1.0 200 OK\nContent-Type: text/plain\n\nready',
    'HTTP/1.1 200\r\nContent-Length: 5\r\n\r\nready\n',
    `${OK}X-A: folded\r\n\tline\r\nX-B: \x01\x7f\r\n\r\nready`,
    `${OK}Content-Length: 2\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nready\r\n0\r\n\r\n`,
  ]) {
    const url = await serving(answer);
    assert.equal(await get(url).catch(String), 'ready', answer);
    assert.equal(await check(url, 'ready'), '', answer);
  }
  const bare = createServer((_, response) =>
    response.writeHead(200, { 'Content-Encoding': 'deflate' }).end(deflateRawSync('ready')),
  );
  assert.equal(await get(`http://${await listen(bare)}`), 'ready');
});

test('only a check repairs a broken response; the client names the fault', async () => {
  for (const answer of [
    '\r\nhttp/1.1  200\r\n\r\nready',
    `${OK}no colon\r\nBad Name: 1\r\n: empty\r\nNäme: 1\r\nContent-Length : 5\r\n\r\nready and more`,
    `${OK}Content-Length: 5\r\nContent-Length: 5, 5\r\n\r\nready`,
    `${OK}Content-Length: five\r\nTransfer-Encoding: identity\r\n\r\nready`,
    'HTTP/1.1 100 Continue\n\nHTTP/1.1 200 OK\nno colon\nTransfer-Encoding: chunked\n\n2 \nre\n3;a=b\nady\n0\nX : 1\n\n',
    'HTTP Error 503\r\n\r\nready',
  ]) {
    const url = await serving(answer);
    await assert.rejects(get(url), /^Error: the response is not valid HTTP: \w/, answer);
    assert.equal(await check(url, 'ready'), '', answer);
  }
  const halfHead = await serving(`${OK}Server: a\r\n`);
  await assert.rejects(get(halfHead));
  assert.equal(await check(halfHead), '');
});

test('a response that is cut off, has two lengths or has an endless head fails', async () => {
  for (const answer of [
    `${OK}Content-Length: 5\r\nContent-Length: 4\r\n\r\nready`,
    `${OK}Content-Length: 6\r\n\r\nready`,
    `${OK}Transfer-Encoding: chunked\r\n\r\n5\r\nready\r\n`,
    `${OK}X: ${'x'.repeat(limits.http.responseHeadBytesMax)}\r\n\r\n`,
  ])
    await assert.rejects(get(await serving(answer)), answer.slice(0, 80));
});

test('remote write reaches a port that fetch refuses, and keeps its connection until the server drops it', async () => {
  const sockets: Socket[] = [];
  const server = createServer((request, response) => {
    sockets.push(request.socket);
    if (sockets.length === 3) request.socket.destroy();
    else request.resume().on('end', () => response.writeHead(204).end());
  });
  // Another program may have one of the ports.
  const address = await listen(server, 10_080).catch(() => listen(server, 6_566));
  const target = openRemoteWriteTarget(`http://${address}/write`);
  for (let request = 0; request < 3; request++) await target.send(new Uint8Array(100_000));
  assert.deepEqual(
    sockets.map((socket) => sockets.indexOf(socket)),
    [0, 0, 0, 3],
  );
  server.close().closeAllConnections();
});

test('remote write tries again after the status 500, unless the receiver says that it refuses native histograms', async () => {
  const answers = ['native histograms are disabled', 'no space left for http_histogram_bucket'];
  const server = createServer((request, response) =>
    request.resume().on('end', () => response.writeHead(500).end(answers.shift())),
  );
  const target = openRemoteWriteTarget(`http://${await listen(server)}/write`);
  for (const code of ['INVALID_ARGUMENT', 'UNAVAILABLE'])
    await assert.rejects(target.send(new Uint8Array(1)), { code });
  server.close().closeAllConnections();
});

test('a far server is reached, although its other address fails first', async () => {
  const port = await startSite();
  const connect = Reflect.get(Socket.prototype, 'connect') as (...all: unknown[]) => Socket;
  const far: (() => void)[] = [];
  // The first connection is on its way until the second one has failed.
  Socket.prototype.connect = function (this: Socket, ...all: unknown[]) {
    if (far.push(() => connect.apply(this, all)) === 1) return this;
    return connect.apply(this, all).once('close', () => far[0]?.());
  };
  const socket = await race(['127.0.0.1', '127.0.0.2'], port, signal).finally(() => {
    Socket.prototype.connect = connect;
  });
  assert.equal(socket.remoteAddress, '127.0.0.1');
  socket.destroy();
});

test.run();
