// level: slow
// needs: chromium
// watchdog: 180s
// Chromium and a check ask the same sloppy servers. The check is up if Chromium loads the page and shows its text.
import { strict as assert } from 'node:assert';
import type { Socket } from 'node:net';
import { brotliCompressSync, constants, deflateRawSync, deflateSync, gzipSync } from 'node:zlib';
import { test } from 'uvu';
import { createNodeProbe } from '../../src/actors/transports/probes/node-probe.ts';
import { parseCheck, type ServiceCheck } from '../../src/core/features/checks/check.ts';
import { launchBrowser } from '../support/browser.ts';
import { startTalking } from '../support/probe-servers.ts';

/** Texts are bytes in Latin-1. A function that returns nothing writes by itself, and never ends. */
type Answer = string | ((request: string, socket: Socket) => string | undefined);
type Case = readonly [answer: Answer, options?: { text?: string; reason?: string; host?: string; isEndless?: true }];

let current: Answer = '';
const port = await startTalking((socket) =>
  socket.once('data', (request: Buffer) => {
    const answer = typeof current === 'string' ? current : current(request.toString('latin1'), socket);
    if (answer !== undefined) socket.end(answer, 'latin1');
  }),
);
const browser = await launchBrowser();
const context = await browser.newContext();
let page = await context.newPage();
const probe = createNodeProbe();
test.after(() => browser.close());

async function opens(url: string, text: string, isEndless: boolean): Promise<boolean> {
  await context.clearCookies();
  const failed = new Promise<false>((resolve) =>
    page.on('requestfailed', (request) => request.isNavigationRequest() && resolve(false)),
  );
  const shown = async () => {
    await page.goto(url, { waitUntil: isEndless ? 'commit' : 'load' });
    if (isEndless) await page.getByText(text).waitFor();
    return (await page.evaluate(() => document.documentElement.textContent)).includes(text);
  };
  const isOpen = await Promise.race([failed, shown().catch(() => false)]);
  page.removeAllListeners('requestfailed');
  // A page that is still loading would disturb the next one.
  if (!isOpen || isEndless) page = await page.close().then(() => context.newPage());
  return isOpen;
}

async function compare(cases: Record<string, Case>): Promise<void> {
  const wrong: string[] = [];
  for (const [name, [answer, options = {}]] of Object.entries(cases)) {
    const { text = 'ready', reason = '', host = '127.0.0.1', isEndless = false } = options;
    const url = `http://${host}:${port}/`;
    current = answer;
    const check = parseCheck({ url, timeout: '30s', expect: { text } }) as ServiceCheck;
    const [ours, isOpen] = await Promise.all([probe(check, new AbortController().signal), opens(url, text, isEndless)]);
    if (ours.reason !== reason || isOpen !== ours.up) wrong.push(`${name}: ${ours.reason || 'up'}; Chromium ${isOpen}`);
  }
  assert.equal(wrong.join('\n'), '');
}

const ok = (headers: string, body = 'ready') =>
  `HTTP/1.1 200 OK\r\nContent-Type: text/html\r\n${headers && `${headers}\r\n`}\r\n${body}`;
const moved = (to: string, more = '') => `HTTP/1.1 302 Found\r\nLocation: ${to}\r\n${more && `${more}\r\n`}\r\n`;
const bytes = (text: string | Buffer) => Buffer.from(text).toString('latin1');

test('heads and chunks', () =>
  compare({
    'a space before a colon': [ok('X-Frame-Options : deny')],
    'LF alone': ['HTTP/1.0 200 OK\nServer: a\n\nready'],
    'no version, no phrase': ['HTTP 200\r\n\r\nready'],
    'a byte order mark': [`\xef\xbb\xbf${ok('')}`],
    'lines that are no headers': [ok('PHP Warning\r\nA b: c\r\n: d\r\nX: \x01\xff\r\n folded')],
    'many headers': [ok(`${'X: 1\r\n'.repeat(3_000)}Content-Encoding: gzip`, bytes(gzipSync('ready'.repeat(9))))],
    'an offer of HTTP/2': [ok('Upgrade: h2,h2c\r\nConnection: Upgrade')],
    'a negative length': [ok('Content-Length: -1')],
    'a short length': [ok('Content-Length: 5', 'ready and more')],
    'two responses': [ok('Content-Length: 5').repeat(2)],
    'chunks twice, and a length': [
      ok('Transfer-Encoding: chunked, chunked\r\nContent-Length: 1', '5 \nready\n0\n\nmore'),
    ],
    'HTTP/1.0 that promises chunks': ['HTTP/1.0 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nready'],
    'two lengths': [ok('Content-Length: 5\r\nContent-Length: 6'), { reason: 'response has conflicting lengths' }],
    'a cut body': [ok('Content-Length: 50'), { reason: 'connection closed by the server' }],
    'no last chunk': [
      ok('Transfer-Encoding: chunked', '5\r\nready\r\n'),
      { reason: 'connection closed by the server' },
    ],
    'no chunks': [ok('Transfer-Encoding: chunked', 'ready\r\n'), { reason: 'a chunk of the body is damaged' }],
    'no head': ['ready, but no HTTP', { reason: 'response is not valid HTTP' }],
  }));

test('compression', () => {
  const text = 'ready '.repeat(50);
  const packed = (encoding: string, body: string): Case => [ok(`Content-Encoding: ${encoding}`, body)];
  const gzip = bytes(gzipSync(text));
  return compare({
    'raw deflate': packed('deflate', bytes(deflateRawSync(text))),
    'deflate without its checksum': packed('deflate', bytes(deflateSync(text)).slice(0, -4)),
    'gzip without its end': packed('GZIP', gzip.slice(0, -8)),
    'a wrong checksum': packed('x-gzip', `${gzip.slice(0, -8)}12345678`),
    'text after gzip': packed('gzip', `${gzip}<!-- cached -->`),
    'the name of a file': packed('gzip', `${gzip.slice(0, 3)}\x08${gzip.slice(4, 10)}index.html\0${gzip.slice(10)}`),
    'two layers': packed('gzip\r\nContent-Encoding: br', bytes(brotliCompressSync(gzipSync(text)))),
    'a charset as the encoding': packed('UTF-8', text),
    'the length before compression': packed(`gzip\r\nContent-Length: ${text.length}`, gzip),
    'not compressed': [ok('Content-Encoding: gzip'), { reason: 'compressed body is damaged' }],
  });
});

test('charsets', () => {
  const german = { text: 'Grüße für 5 €' };
  const latin = 'Viele Gr\xfc\xdfe f\xfcr 5 \x80 aus der sch\xf6nen Stadt';
  const [russian, koi] = [{ text: 'да' }, '\xc4\xc1'];
  return compare({
    'Latin-1 with a euro': [ok('Content-Type: text/html; charset="ISO-8859-1"', latin), german],
    'an unknown one in the header': [
      ok('Content-Type: text/html; charset=none', `<meta charset=koi8-r>${koi}`),
      russian,
    ],
    'one in a comment': [ok('', `<!-- <meta charset=utf-8> --><meta charset=koi8-r>${koi}`), russian],
    'a late tag': [ok('', `<head>${' '.repeat(2_000)}<meta charset=latin1></head>${latin}`), german],
    'UTF-16 that is none': [ok('', `<meta charset=utf-16>${bytes(german.text)}`), german],
    'UTF-16': [ok('', bytes(Buffer.from(`\ufeff${german.text}`, 'utf16le'))), german],
    XML: [ok('Content-Type: text/xml', `<?xml version="1.0" encoding="koi8-r"?><a>${koi}</a>`), russian],
  });
});

test('redirects and cookies', () => {
  /** The page at `host` wants a cookie, which the login at `at` sets. */
  const login = (cookie: string, reason = '', host = 'www.shop.localhost', at = 'login.shop.localhost'): Case => [
    (request) => {
      if (request.startsWith('GET /a/login')) return moved(`//${host}:${port}/home`, `Set-Cookie: ${cookie}`);
      if (!request.startsWith('GET /home')) return moved(`//${at}:${port}/a/login`);
      return ok('', request.includes(`: ${cookie.split(';')[0]}\r\n`) ? 'ready' : 'who are you');
    },
    { host, reason },
  ];
  const refused = 'expected text not found';
  const own = (cookie: string, reason = '', host = '127.0.0.1') => login(cookie, reason, host, host);
  const hops: Answer = (request) => {
    const done = Number(/\/(\d*)/.exec(request)?.[1]);
    return done < 19 ? moved(`/${done + 1}`) : ok('');
  };
  return compare({
    'a sibling with Domain': login('sid=1; Domain=.Shop.localhost; Path=/'),
    'a sibling without Domain': login('sid=1; Path=/', refused),
    'a foreign Domain': login('sid=1; Domain=shop.localhost; Path=/', refused, undefined, 'else.localhost'),
    'an address as Domain': own('sid=1; Domain=127.0.0.1; Path=/'),
    'a bare name as Domain': own('sid=1; Domain=localhost; Path=/', '', 'localhost'),
    'an odd value': own(`sid={"a": "${bytes('ü')}", "b"}; Path=/; Expires=soon`),
    'no name': own('seen; Path=/'),
    'another path': own('sid=1', refused),
    expired: own('sid=1; Path=/; Max-Age=0', refused),
    'a server with a wrong clock': own(
      'sid=1; Path=/; Expires=Sat, 01 Jan 2000 01:00:00 GMT\r\nDate: Sat, 01 Jan 2000 00:00:00 GMT',
    ),
    'nineteen redirects': [hops],
    'a location in UTF-8': [(request) => (request.includes('/a%20%C3%BC ') ? ok('') : moved(bytes('/a ü')))],
    'a location in Latin-1': [(request) => (request.includes('/%FC ') ? ok('') : moved('/\xfc'))],
  });
});

test('bodies without an end', () => {
  const stream = (start: string): Case => [(_, socket) => void socket.write(start, 'latin1'), { isEndless: true }];
  const flushed = bytes(gzipSync('<p>ready</p>', { finishFlush: constants.Z_SYNC_FLUSH }));
  return compare({
    chunks: stream(ok('Transfer-Encoding: chunked', 'c\r\n<p>ready</p>\r\n')),
    compressed: stream(ok('Content-Encoding: gzip', flushed)),
    'a huge length': stream(ok('Content-Length: 2147483647', '<p>ready</p>')),
  });
});

test.run();
