// How an agent gets the page of a service over HTTP.
import { strict as assert } from 'node:assert';
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { gzipSync } from 'node:zlib';
import { suite } from 'uvu';
import { fetchPage } from '../../../src/actors/transports/fetch-page.ts';

const test = suite<{ servers: Server[]; url: string; other: string }>('pages of services');

const PAGE = 'temperature{room="厨房"} 21\n'.repeat(5_000);

test.before(async (context) => {
  context.servers = [0, 1].map(() =>
    createServer(({ url = '', headers }, response) => {
      const [path, to] = url.slice(1).split('?');
      if (path === 'moved') response.writeHead(302, { Location: to || url }).end();
      else if (path === 'login') response.end(headers.authorization ?? 'nobody');
      else if (path === 'gzip') response.writeHead(200, { 'Content-Encoding': 'gzip' }).end(gzipSync(PAGE));
      else if (path === 'cut') response.write('a 1', () => response.socket?.end());
      else if (path === 'unfinished') response.socket?.write('HTTP/1.0 200 OK\r\n\r\na 1');
      else if (path !== 'silent') response.writeHead(404).end();
    }).listen(0, '127.0.0.1'),
  );
  await Promise.all(context.servers.map((server) => once(server, 'listening')));
  [context.url = '', context.other = ''] = context.servers.map(
    (server) => `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
  );
});
test.after(({ servers }) => {
  for (const server of servers) server.close().closeAllConnections();
});

async function read(url: string, timeoutMs = 10_000): Promise<string> {
  let page = '';
  for await (const piece of fetchPage(url, new AbortController().signal, { timeoutMs })) page += piece;
  return page;
}

test('a page may be compressed, and at another address', async ({ url }) => {
  assert.equal(await read(`${url}/moved?/gzip`), PAGE);
  await assert.rejects(read(`${url}/moved`), /it redirects more than 20 times/);
});

test('only the server in the URL gets the password', async ({ url, other }) => {
  const withLogin = url.replace('//', '//ops:p%40ss@');
  assert.equal(await read(`${withLogin}/moved?/login`), `Basic ${btoa('ops:p@ss')}`);
  assert.equal(await read(`${withLogin}/moved?${other}/login`), 'nobody');
});

test('a page that is missing or incomplete is an error', async ({ url }) => {
  await assert.rejects(read(`${url}/missing`), { message: 'HTTP 404' });
  await assert.rejects(read(`${url}/cut`), /the connection closed before the end of the page/);
  for (const path of ['silent', 'unfinished'])
    await assert.rejects(read(`${url}/${path}`, 100), /no complete response within 0.1 s/);
});

test.run();
