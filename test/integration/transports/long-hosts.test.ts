// Node.js converts the host of a URL in quadratic time, so a long host must never reach it. A soft hyphen shows whether it did: the
// conversion drops it, and the rest is a short name that would be accepted.
import { strict as assert } from 'node:assert';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { test } from 'uvu';
import { checkBody } from '../../../src/actors/base/api/check-body.ts';
import { ownPath } from '../../../src/actors/dashboard/login-routes.ts';
import { startHttpServer } from '../../../src/actors/transports/http/http-server.ts';
import { redirectOf } from '../../../src/actors/transports/outgoing/url-parts.ts';
import { receiverKind } from '../../../src/core/alerts/kinds.ts';
import { checkKind } from '../../../src/core/features/checks/stored-check.ts';

const DROPPED = '%C2%AD'.repeat(1_000);
const CHINESE = encodeURIComponent(
  Array.from({ length: 40_000 }, (_, at) => String.fromCodePoint(0x20000 + at)).join(''),
);
const PUNYCODE = `xn--${'a'.repeat(400_000)}-${'b'.repeat(400_000)}`;

test('a long host in Origin, Host or the request line is refused before a login', async () => {
  const server = await startHttpServer({
    address: '127.0.0.1:0',
    routes: [{ method: 'DELETE', path: '/a', access: 'admin', handle: () => ({}) }],
  });
  async function ask(target: string, host: string, origin: string): Promise<string> {
    const socket = connect(server.port, '127.0.0.1');
    socket.write(`DELETE ${target} HTTP/1.1\r\nHost: ${host}\r\nOrigin: http://${origin}\r\nConnection: close\r\n\r\n`);
    return text(socket);
  }
  try {
    assert.match(await ask('http://other/a', 'localhost', 'local%C2%ADhost'), /^HTTP\/1.1 200 /);
    assert.match(await ask('/a', 'localhost', `localhost${DROPPED}`), /^HTTP\/1.1 403 /);
    assert.match(await ask('/a', 'localhost', CHINESE), /^HTTP\/1.1 403 /);
    assert.match(await ask(`http://other${DROPPED}/a`, 'localhost', 'localhost'), /^HTTP\/1.1 400 /);
    assert.match(await ask('/a', PUNYCODE, 'localhost'), /^HTTP\/1.1 403 .*is not a host name/s);
  } finally {
    await new Promise<void>((done) => server.stop(done));
  }
});

test('the page to return to after a login cannot have a long host, however it is written', () => {
  assert.equal(ownPath('//own.invalid/hosts', ''), '/hosts');
  assert.equal(ownPath(`/${'a'.repeat(5_000)}`, '').length, 5_001);
  for (const start of ['//', ' \\\t/', 'HT\nTP:///', 'http://a@b:c@'])
    assert.equal(ownPath(`${start}own.invalid${DROPPED}/hosts`, ''), '/', JSON.stringify(start));
  for (const start of ['//', 'https:', 'blob:http://']) assert.equal(ownPath(start + CHINESE, ''), '/');
});

test('redirects, documents and the steps of a login cannot have a long host, but may have a long password', async () => {
  const url = `https://example.test${DROPPED}/`;
  assert.equal(redirectOf(url, new URL('http://localhost')), null);
  assert.equal(redirectOf(`https://a:${DROPPED}@example.test`, new URL('http://localhost'))?.host, 'example.test');
  assert.throws(() => receiverKind.parse('a', { url }, { now: 0 }), { field: 'url' });
  assert.throws(() => checkKind.parse('a', { url: `tcp://example.test${DROPPED}:1` }, { now: 0 }), { field: 'url' });
  await assert.rejects(checkBody('LoginStart', { redirectUri: url }), { field: 'redirectUri' });
});

test.run();
