// What vedette sends to other systems over HTTP: messages about alerts, and rows by remote write.
import { deepEqual, rejects } from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { type AddressInfo, connect, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { suite } from 'uvu';
import { openRemoteWriteTarget } from '../../../src/actors/transports/remote-write-target.ts';
import { sendMessage } from '../../../src/actors/transports/notifications/send-message.ts';
import { createAuthority } from '../../../src/actors/transports/sign-certificates.ts';
import { payloadOf } from '../../../src/core/alerts/messages/payloads.ts';
import { parseReceiver } from '../../../src/core/alerts/receivers/parse-receiver.ts';
import { notifiedAlert } from '../../support/notified-alert.ts';

const test = suite<{ server: Server; url: string }>('HTTP targets');

test.before(async (context) => {
  context.server = createServer(({ url, headers }, response) => {
    if (url?.startsWith('/private/') === true && headers.authorization !== `Basic ${btoa('ops:p@ss')}`)
      return void response.writeHead(401).end(`Cannot POST ${url}`);
    const [, fault, status] = url?.split('/') ?? [];
    if (fault === 'cut') return void response.writeHead(Number(status)).write('sorry', () => response.socket?.end());
    if (fault === 'endless') return void response.writeHead(Number(status)).write('x'.repeat(1_000));
    if (fault === 'again') response.writeHead(Number(status), { Location: url?.split('?')[1] });
    if (url === '/old') response.writeHead(301, { Location: '/new' });
    response.end('{"code":200,"message":"success"}');
  }).listen(0, '127.0.0.1');
  await once(context.server, 'listening');
  context.url = `http://127.0.0.1:${(context.server.address() as AddressInfo).port}`;
});
test.after(({ server }) => {
  server.closeAllConnections();
  server.close();
});

const send = (url: string, kind = 'webhook') =>
  sendMessage(parseReceiver({ url, kind }), { url, subject: '', body: '{}' });

test('a message is sent if the answer is 200, but DingTalk names errors in the answer', async ({ url }) => {
  await send(`${url}/new`);
  await rejects(send(`${url}/new`, 'dingtalk'), /it answered 200: {"code":200/);
});

test('a user and a password in the URL are sent, and errors show no secret part of the URL', async ({ url }) => {
  const withPassword = (password: string) => `${url.replace('//', `//ops:${password}@`)}/private/T0KEN-123?key=abc`;
  await send(withPassword('p%40ss'));
  await rejects(send(withPassword('wrong')), { message: 'it answered 401: Cannot POST /…' });
});

/** Resolves to the port. The server does not keep the test from ending. */
async function listen(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  return (server.address() as AddressInfo).port;
}

function sendAlert(written: object, host = 'web-1'): Promise<void> {
  const receiver = parseReceiver(written);
  return sendMessage(receiver, payloadOf(receiver, [notifiedAlert(host, { severity: 'critical' })], 1));
}

test('messages pass a proxy that wants a password, which errors do not show', async () => {
  const authority = await createAuthority();
  const { certificate: cert, key } = await authority.sign('broker', ['chat.example']);
  const seen: string[] = [];
  const note = ({ method, url }: IncomingMessage) => seen.push(`${method} ${url}`);
  const chat = await listen(createTlsServer({ cert, key }, (request, response) => response.end(String(note(request)))));
  const isKnown = ({ headers }: IncomingMessage) => headers['proxy-authorization'] === `Basic ${btoa('ops:p@ss')}`;
  const server = createServer((request, response) =>
    isKnown(request) ? response.end(String(note(request))) : response.writeHead(407).end('ops:hunter2 is unknown'),
  ).on('connect', (request: IncomingMessage, socket: Socket) => {
    if (!isKnown(request)) return void socket.end('HTTP/1.1 407 Who are you\r\n\r\n');
    note(request);
    socket.write('HTTP/1.1 200 OK\r\n\r\n');
    const onwards = connect(chat, '127.0.0.1').on('error', () => {});
    socket
      .on('error', () => {})
      .pipe(onwards)
      .pipe(socket);
  });
  const address = `127.0.0.1:${await listen(server)}`;
  const [proxy, wrong, ca] = [`http://ops:p%40ss@${address}`, `http://ops:hunter2@${address}`, authority.certificate];

  await sendAlert({ url: 'http://chat.example/hook?a=1', proxy });
  await sendAlert({ url: 'https://chat.example/hook', proxy, ca });
  deepEqual(seen, ['POST http://chat.example/hook?a=1', 'CONNECT chat.example:443', 'POST /hook']);
  await rejects(sendAlert({ url: 'https://chat.example/hook', proxy }), /put its certificate into the field ca/);
  await rejects(sendAlert({ url: 'https://other.example/hook', proxy, ca }), /does not match/);
  await rejects(sendAlert({ url: 'http://chat.example/', proxy: wrong }), {
    message: 'it answered 407: …:… is unknown',
  });
  await rejects(sendAlert({ url: 'https://chat.example/', proxy: wrong }), {
    message: `no answer through the proxy ${address} (the proxy answered 407 Who are you)`,
  });
});

test('ntfy gets a title in any script, and a service for heartbeats may know only GET', async () => {
  const seen: unknown[] = [];
  const server = createServer((request, response) => {
    const { method, url, headers } = request;
    void text(request).then((body) => {
      seen.push(url === '/ops' ? [headers['title'], headers['priority'], headers.authorization, body] : method);
      response.writeHead(url === '/push' && method === 'POST' ? 404 : 200).end();
    });
  });
  const url = `http://127.0.0.1:${await listen(server)}`;
  await sendAlert({ url: `${url}/ops`, kind: 'ntfy', secret: 'tk_1' }, '数据库\r\nEmail: a@b');
  await sendAlert({ url: `${url}/push`, kind: 'heartbeat' });
  const title = `=?UTF-8?B?${Buffer.from('busy on 数据库 Email: a@b').toString('base64')}?=`;
  deepEqual(seen, [[title, '5', 'Bearer tk_1', '🔴 数据库 Email: a@b is busy · critical'], 'POST', 'GET']);
});

test('a secret is sent as a bearer token, unless the URL has a password', async () => {
  const seen: unknown[] = [];
  const server = createServer(({ headers }, response) => response.end(String(seen.push(headers.authorization))));
  const address = `127.0.0.1:${await listen(server)}`;
  for (const kind of ['webhook', 'alertmanager', 'heartbeat', 'slack'])
    await sendAlert({ url: `http://${address}/`, kind, secret: 'k3y\n' });
  await sendAlert({ url: `http://a:b@${address}/`, secret: 'k3y' });
  deepEqual(seen, ['Bearer k3y', 'Bearer k3y', 'Bearer k3y', undefined, `Basic ${btoa('a:b')}`]);
});

test('messages and rows are not lost at an address that has moved', async ({ url }) => {
  await rejects(send(`${url}/old`), /it has moved to another address/);
  await rejects(openRemoteWriteTarget(`${url}/old`).send(new Uint8Array()), {
    code: 'UNAVAILABLE',
    message: 'it has moved to /new: use this address with --remote-write',
  });
});

test('the status decides what happens to rows, even if the answer is cut off', async ({ url }) => {
  const write = (status: number) => openRemoteWriteTarget(`${url}/cut/${status}`).send(new Uint8Array());
  await write(200);
  await rejects(write(400), { code: 'INVALID_ARGUMENT' });
  await rejects(write(503), { code: 'UNAVAILABLE' });
});

test('only the beginning of an endless answer to rows is read', async ({ url }) => {
  // A reader that waits for the end does not return within the time of the test.
  const sent = openRemoteWriteTarget(`${url}/endless/503`, { timeoutMs: 3_600_000 }).send(new Uint8Array());
  await rejects(sent, { code: 'UNAVAILABLE', message: `HTTP 503: ${'x'.repeat(200)}` });
});

test('a message follows 307 and 308 with its login, but only on the same host', async ({ url }) => {
  for (const status of [307, 308]) await send(`${url.replace('//', '//ops:p%40ss@')}/again/${status}/?${url}/private/`);
  await rejects(send(`${url}/again/307/?${url.replace('127.0.0.1', 'localhost')}`), /it has moved/);
});

test.run();
