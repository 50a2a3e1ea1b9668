// level: slow
// One run of a check, against servers on loopback. The rule about link-local addresses is tested without any connection.
import { strict as assert } from 'node:assert';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { test } from 'uvu';
import { createLookUp } from '../../../src/actors/transports/outgoing/look-up.ts';
import { createNodeProbe } from '../../../src/actors/transports/probes/node-probe.ts';
import { isLinkLocal, usableAddresses } from '../../../src/core/features/checks/addresses.ts';
import { parseCheck, type ServiceCheck } from '../../../src/core/features/checks/check.ts';
import type { Probe, ProbeResult } from '../../../src/core/features/checks/probe.ts';
import {
  closedPort,
  connections,
  inDays,
  issue,
  seenOverTls,
  startDns,
  startMail,
  startSecureMail,
  startRaw,
  startSecureSite,
  startSite,
  startTalking,
  type Zone,
} from '../../support/probe-servers.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';

const HERE = { A: ['127.0.0.1'] };
const LOOPBACK_6 = '1'.padStart(32, '0');
const zone: Zone = {
  'shop.test': {
    ...HERE,
    ...{ MX: ['10 Mail.shop.test'], TXT: ['v=spf1| -all'], NS: ['ns.shop.test'], SRV: ['1 2 443 www.shop.test'] },
    SOA: ['ns.shop.test admin.shop.test 7 1 1 1 1'],
  },
  'xn--bcher-kva.test': HERE,
  'db.corp.test': HERE,
  'twelve.test': { A: ['127.0.0.12'] },
  'several.test': { A: ['127.0.0.3', '127.0.0.4', '127.0.0.1'] },
  'six.test': { AAAA: [LOOPBACK_6] },
  'half.test': { ...HERE, AAAA: 'silent' },
  'blocked.test': { A: ['0.0.0.0'] },
  'empty.test': {},
  'broken.test': 2,
  'hung.test': 'silent',
};
const dns = await startDns(zone);
const directory = tempDirectory('probes');
const askedOfSystem: string[] = [];
const sources = {
  ...{ hostsFile: join(directory, 'hosts'), resolvConf: join(directory, 'resolv.conf'), servers: [dns.address] },
  askSystem(name: string): Promise<string[]> {
    askedOfSystem.push(name);
    return name === 'nas.local' ? Promise.resolve(['127.0.0.1']) : new Promise(() => {});
  },
};
writeFileSync(sources.hostsFile, '# ours\r\n127.0.0.1\tPrinter printer.lan # the old one\r\n');
writeFileSync(sources.resolvConf, 'search other.test corp.test\n');

const probe = createNodeProbe(sources);
const port = await startSite();
const site = `http://127.0.0.1:${port}`;
const other = `http://127.0.0.1:${await startSite()}`;
const root = await issue('root', { days: 1000 });
const hosts = ['shop.test', 'xn--bcher-kva.test', '127.0.0.1'];
const securePort = await startSecureSite(await issue('shop', { days: 60, hosts, by: root }));

const run = (url: string, more: object = {}, using: Probe = probe): Promise<ProbeResult> =>
  using(parseCheck({ url, ...more }) as ServiceCheck, new AbortController().signal);

async function verdict(url: string, more?: object, using?: Probe): Promise<string> {
  const { up, reason } = await run(url, more, using);
  assert.equal(up, reason === '');
  return reason || 'up';
}

const text = (expected: string) => ({ expect: { text: expected } });

test.after.each(() => until('no connection is left open', () => connections.open.size === 0));

test('a failed check quotes the title of the page, unless that only repeats the status, or may show a secret', async () => {
  const titles: string[] = [];
  const server = createServer(({ url = '' }, response) => {
    const [, status, number] = url.split('/');
    const title = titles[Number(number)];
    response.writeHead(Number(status), { 'content-type': 'text/html' }).write(`<html><title>\n${title}</title>`);
    if (title !== 'hangs') response.end('</html>');
  });
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  const at = (status: number, title: string) =>
    `http://127.0.0.1:${(server.address() as AddressInfo).port}/${status}/${titles.push(title) - 1}`;
  assert.equal(await verdict(at(503, 'Down for maintenance')), 'status 503; the page says "Down for maintenance"');
  assert.equal(
    await verdict(at(500, 'We&#39;re&nbsp;d&eacute;sol&eacute; \u001b[1m维护')),
    `status 500; the page says "We're désolé 维护"`,
  );
  assert.equal(await verdict(at(503, 'hangs')), 'status 503; the page says "hangs"');
  assert.equal(await verdict(at(502, '502 Bad Gateway')), 'status 502');
  assert.match(await verdict(at(200, 'Back soon'), text('Cart')), /; the page says "Back soon"$/);
  assert.doesNotMatch(await verdict(at(200, 'Inbox of Ann'), { ...text('Cart'), headers: { Cookie: 'a=1' } }), /Ann/);
  for (const status of [404, 500, 503])
    assert.equal(await verdict(`${at(status, 'No topic hunter22')}/hunter22`), `status ${status}`);
  assert.match(await verdict(`${at(503, 'Back soon')}/latest?full=1`), /Back soon/);
  server.close();
});

test('a site is up with a status of 2xx, or with the expected one', async () => {
  assert.equal(await verdict(site), 'up');
  assert.equal(await verdict(`${site}/status?204`), 'up');
  assert.equal(await verdict(`${site}/status?502`), 'status 502');
  assert.equal(await verdict(`${site}/status?401`, { expect: { status: [401, 403] } }), 'up');
  assert.equal(await verdict(site, { expect: { status: 401 } }), 'status 200');
  assert.equal(await verdict(`http://127.0.0.1:${await closedPort()}/secret?token=1`), 'connection refused');
});

test('the text is found across pieces, in compressed bodies and in other charsets', async () => {
  for (const path of ['', 'bytes', 'packed?gzip', 'packed?deflate', 'packed?br', 'latin1', 'meta']) {
    assert.equal(await verdict(`${site}/${path}`, text('Grüße aus Köln')), 'up', path);
    assert.equal(await verdict(`${site}/${path}`, text('Grüße aus Bonn')), 'expected text not found', path);
  }
  for (const encoding of ['gzip', 'br'])
    assert.equal(await verdict(`${site}/damaged?${encoding}`, text('Köln')), 'compressed body is damaged');
});

test('the charset of a page is never guessed, and a text that cannot be searched says so', async () => {
  const ofPage = async (page: Buffer, expect: object) => {
    const answer = Buffer.concat([Buffer.from('HTTP/1.0 200 OK\r\n\r\n'), page]);
    const port = await startTalking((socket) => socket.once('data', () => socket.end(answer)));
    return verdict(`http://127.0.0.1:${port}`, { expect });
  };
  const latin = Buffer.from('ready in Köln, for 5 \x80', 'latin1');
  const unreadable = 'page is not UTF-8 and declares no charset, so only ASCII text can be searched';
  assert.equal(await ofPage(latin, { text: 'ready', absent: 'error' }), 'up');
  assert.equal(await ofPage(latin, { text: 'Köln' }), unreadable);
  assert.equal(await ofPage(latin, { absent: 'Störung' }), unreadable);
  assert.equal(await ofPage(latin, { text: 'done', absent: 'Störung' }), 'expected text not found');
  assert.equal(await ofPage(Buffer.from('K\ufffdln'), { absent: 'Störung' }), 'up');
  const lateTag = Buffer.from(`${' '.repeat(5_000)}<meta charset=latin1>`);
  assert.equal(await ofPage(Buffer.concat([latin, lateTag]), { text: 'Köln, for 5 €', absent: 'Störung' }), 'up');
});

test('a body is read up to a limit, and the reason says so', async () => {
  assert.equal(await verdict(`${site}/endless`), 'up');
  for (const path of ['endless', 'bomb'])
    assert.match(await verdict(`${site}/${path}`, text('end')), /^expected text not found in the first 4 ?MiB$/);
});

test('a stream is up once the status and the text have arrived', async () => {
  const reasons = [{}, { text: 'on air' }, { absent: 'error' }, { absent: 'air' }, { text: 'music' }].map((expect) =>
    verdict(`${site}/stream`, { expect, timeout: '3s' }),
  );
  assert.deepEqual(await Promise.all(reasons), [
    'up',
    'up',
    'up',
    'forbidden text found',
    'expected text not found within 3s',
  ]);
});

test('a page that hangs after its headers or breaks off late is down, but a stream of events may be silent', async () => {
  async function serving(type: string, chunks: string, expect = {}, idleMs = 0) {
    const at = await startTalking((socket) => {
      socket.setTimeout(idleMs, () => socket.end());
      socket.once('data', () =>
        socket.write(`HTTP/1.1 200 OK\r\nContent-Type: ${type}\r\nTransfer-Encoding: chunked\r\n\r\n${chunks}`),
      );
    });
    return verdict(`http://127.0.0.1:${at}`, { expect, timeout: idleMs === 0 ? '3s' : '30s' });
  }
  const [start, hung] = ['6\r\n<html>\r\n', 'no complete answer within 3s'];
  const reasons = await Promise.all([
    serving('text/html; charset=utf-8', ''),
    serving('application/health+json', '', { absent: 'error' }),
    serving('text/html', start, {}, 2_000),
    serving('text/html', start),
    serving('text/html', '0\r\n\r\n'),
    serving('text/event-stream', ''),
  ]);
  assert.deepEqual(reasons, [hung, hung, 'connection closed by the server', hung, 'up', 'up']);
});

test('HTML, JSON and XML that hang halfway are down, while streams of these types stay up', async () => {
  async function serving(type: string, start: string, { expect = {}, again = '' } = {}) {
    const at = await startTalking((socket) =>
      socket.once('data', () => {
        socket.write(`HTTP/1.1 200 OK\r\nContent-Type: ${type}\r\n\r\n${start}`);
        const timer = setInterval(() => again !== '' && socket.write(again), 100);
        socket.once('close', () => clearInterval(timer));
      }),
    );
    return verdict(`http://127.0.0.1:${at}`, { expect, timeout: '3s' });
  }
  const hanging = [
    serving('text/html', '<!doctype html><title>Shop</title><p>Your'),
    serving('text/html', '<!doctype html><title>Shop</title><p>Your', { expect: { text: 'Shop' } }),
    serving('text/html', '<h1>Shop</h1>', { expect: { absent: 'error' } }),
    serving('application/json', '{"a": "\\"}", "b": [1,'),
    serving('application/json', '{"status": "ok", ', { expect: { text: 'ok' } }),
    serving('application/rss+xml', '<?xml version="1.0"?><!-- <a/> --><rss><item></item>'),
  ];
  const streams = [
    serving('text/html', '<HTML><p>All of it</p></HTML>'),
    serving('text/html', '<html><pre>', { again: 'a line\n' }),
    serving('application/json', '{"type": "ADDED"}\n{"type": '),
    serving('application/json', '[', { again: '{"type": "ADDED"},' }),
    serving('text/xml', '<?xml version="1.0"?><event><a/></event>'),
    serving('text/xml', '<event at="1"/>'),
    serving('application/x-ndjson', '{"type": '),
  ];
  assert.deepEqual(await Promise.all([...hanging, ...streams]), [
    ...hanging.map(() => 'no complete answer within 3s'),
    ...streams.map(() => 'up'),
  ]);
});

test('a forbidden text is found after the expected one, and in DNS', async () => {
  for (const path of ['bytes', 'packed?gzip', 'latin1'])
    assert.equal(
      await verdict(`${site}/${path}`, { expect: { text: 'filler', absent: 'Köln' } }),
      'forbidden text found',
    );
  assert.equal(await verdict('dns://several.test', { expect: { absent: '127.0.0.4' } }), 'forbidden text found');
});

test('a request has its method and body, which redirects treat as browsers do, but never take to another origin', async () => {
  for (const [path, fields, sent] of [
    ['request', { body: '{"city": "Köln"}' }, 'POST application/json <{"city": "Köln"}>'],
    ['request', { method: 'get', body: 'a=1' }, 'GET application/x-www-form-urlencoded <a=1>'],
    ['request', { body: 'abc', headers: { 'Content-Type': 'a/b', 'Content-Length': 1 } }, 'POST a/b <abc>'],
    ['request', { method: 'DELETE' }, 'DELETE undefined <>'],
    ['kept?/request', { method: 'PUT', body: '[]' }, 'PUT application/json <[]>'],
    [`moved?${other}/request`, { body: 'secret' }, 'GET undefined <>'],
  ] as const)
    assert.equal(await verdict(`${site}/${path}`, { ...fields, ...text(sent) }), 'up', sent);
  assert.match(await verdict(`${site}/kept?${other}/request`, { body: 'secret' }), /^the body is not sent/);
  for (const url of [`${site}/packed?gzip`, `http://127.0.0.1:${await startRaw('HTTP/1.1 200 OK\r\n\r\na body')}`])
    assert.equal(await verdict(url, { method: 'HEAD' }), 'up');
});

test('sloppy HTTP is accepted, and broken HTTP is down', async () => {
  const raw = async (answer: string, more?: object) => verdict(`http://127.0.0.1:${await startRaw(answer)}`, more);
  assert.equal(await raw('HTTP/1.0 200 OK\nServer: printer\n\nready', text('ready')), 'up');
  assert.equal(await raw('HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 200 OK\r\n\r\n'), 'up');
  assert.equal(await verdict(`${site}/large-headers`), 'up');
  assert.equal(await raw('HTTP/1.1 101 Go\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n'), 'status 101');
  assert.equal(await raw('SSH-2.0-OpenSSH\r\n'), 'response is not valid HTTP');
  assert.equal(await raw(''), 'connection closed by the server');
  assert.equal(await verdict(`${site}/cut`), 'connection closed by the server');
});

test('redirects are followed up to a limit, unless one is expected', async () => {
  assert.equal(await verdict(`${site}/hops?20`, text('Köln')), 'up');
  assert.equal(await verdict(`${site}/hops?21`), 'more than 20 redirects');
  assert.equal(await verdict(`${site}/cookie`), 'up');
  assert.equal(await verdict(`${site}/moved`, { expect: { status: 302 } }), 'up');
  assert.equal(await verdict(`${site}/moved?ftp://127.0.0.1/`), 'redirect to something other than HTTP');
  assert.equal(await verdict(`${site}/moved?${other}/status?503`), `status 503 (redirected to ${other})`);
});

test('only the origin of the URL gets the password and the headers', async () => {
  const login = site.replace('//', '//ops:p%40ss@');
  const sees = (expected: string) => ({ headers: { 'X-Key': 'k1' }, ...text(expected) });
  assert.equal(await verdict(`${login}/moved?/echo`, sees(`Basic ${btoa('ops:p@ss')} k1 127.0.0.1:${port}.`)), 'up');
  assert.equal(await verdict(`${login}/moved?${other}/echo`, sees('undefined undefined')), 'up');
});

test('a redirect to the name in the header Host stays at the server that was asked', async () => {
  // The name leads to 127.0.0.12, where no site listens.
  const asking = (Host: string, more = {}) => ({ headers: { Host, 'X-Key': 'k1' }, ...more });
  assert.equal(await verdict(`${site}/moved?http://twelve.test/status?500`, asking('twelve.test')), 'status 500');
  for (const [host, to] of [
    ['twelve.test', 'twelve.test.'],
    ['Twelve.test:81', 'twelve.test:81'],
    ['twelve.test', `twelve.test:${port}`],
  ] as const)
    assert.equal(await verdict(`${site}/moved?http://${to}/moved?/echo`, asking(host, text(`k1 ${to}.`))), 'up');
  const otherPort = `twelve.test:${new URL(other).port}`;
  const withoutKey = asking('twelve.test', text(`undefined ${otherPort}.`));
  assert.equal(await verdict(`${site}/moved?http://${otherPort}/echo`, withoutKey), 'up');
  const overTls = asking('shop.test', { ca: root.cert });
  assert.equal(await verdict(`${site}/moved?https://shop.test:${securePort}/`, overTls), 'up');
  assert.equal(seenOverTls.names.at(-1), 'shop.test');
  assert.match(await verdict(`${site}/moved?http://missing.test/`, asking('twelve.test')), /^name not found/);
});

test('the timeout covers every phase, and names it', async () => {
  const silent = await startRaw();
  const reasons = await Promise.all(
    ['http://hung.test', `tls://127.0.0.1:${silent}`, `${site}/silent`, `${site}/stalled`].map((url) =>
      verdict(url, { timeout: '1s', ...(url.startsWith('tls') && { ca: root.cert }) }),
    ),
  );
  const missing = ['no answer from DNS', 'no TLS handshake', 'no answer', 'no complete answer'];
  assert.deepEqual(
    reasons,
    missing.map((what) => `${what} within 1s`),
  );
});

test('an agent that stops ends its runs', async () => {
  const stopping = new AbortController();
  const check = parseCheck({ url: `${site}/silent`, timeout: '60s' }) as ServiceCheck;
  const result = probe(check, stopping.signal);
  await until('it has connected', () => connections.open.size === 1);
  stopping.abort();
  assert.equal((await result).up, false);
  assert.equal((await probe(check, stopping.signal)).up, false);
});

test('each run has a new connection and a new look-up, and its phases add up', async () => {
  const [before, asked] = [connections.total, dns.asked.length];
  for (let round = 0; round < 2; round++) {
    const { phases, durationMs } = await run(`https://shop.test:${securePort}`, { ca: root.cert });
    assert.deepEqual(Object.keys(phases), ['dns', 'connect', 'tls', 'wait', 'transfer']);
    assert.ok(Object.values(phases).reduce((sum, ms) => sum + ms) <= durationMs);
  }
  assert.equal(connections.total - before, 2);
  assert.equal(dns.asked.slice(asked).filter((question) => question === 'A shop.test').length, 2);
  assert.deepEqual(Object.keys((await run(`tcp://127.0.0.1:${port}`)).phases), ['connect']);
  assert.equal(await verdict(`tcp://127.0.0.1:${await closedPort()}`), 'connection refused');
});

test('the end of a certificate is known even if it is invalid, and then nothing is sent', async () => {
  const middle = await issue('middle', { days: 20, by: root });
  const stranger = await issue('stranger', { days: 500 });
  const strangersMiddle = await issue('middle of stranger', { days: 400, by: stranger });
  for (const [options, days, expected] of [
    [{ days: 60, hosts, by: root }, 60, ''],
    [{ days: 60, hosts, by: middle }, 20, ''],
    [{ days: -3, hosts, by: root }, -3, 'certificate expired'],
    [{ days: 60, hosts, by: await issue('old middle', { days: -1, by: root }) }, -1, 'certificate expired'],
    [{ days: 60, from: 2, hosts, by: root }, 60, 'certificate not yet valid'],
    [{ days: 30, hosts }, 30, 'certificate is self-signed'],
    [{ days: 40, hosts: ['else.test'], by: root }, 40, 'certificate is for another name'],
    [{ days: 50, hosts, by: strangersMiddle }, 50, 'certificate from an unknown authority'],
    [{ days: 50, hosts, by: stranger }, 50, 'certificate from an unknown authority, or its chain is incomplete'],
  ] as const) {
    const at = await startSecureSite(await issue('shop', options));
    for (const url of [`https://shop.test:${at}`, `tls://127.0.0.1:${at}`]) {
      seenOverTls.paths.length = 0;
      const { reason, certificateEndMs } = await run(url, { ca: root.cert });
      assert.deepEqual([reason, certificateEndMs], [expected, inDays(days)]);
      if (expected !== '') assert.deepEqual(seenOverTls.paths, []);
    }
    const tolerant = await run(`https://shop.test:${at}`, { ca: root.cert, insecure: true });
    assert.deepEqual([tolerant.up, tolerant.certificateEndMs], [true, inDays(days)]);
  }
  assert.equal(await verdict(`https://127.0.0.1:${port}`, { ca: root.cert }), 'the server does not speak TLS');
});

test('a certificate with a short life counts for the alert only near its end', async () => {
  const middle = (from: number, days: number) => issue('middle', { from, days, by: root });
  for (const [from, days, by, counted] of [
    [-0.125, 6.5, root, 1000],
    [-4, 2, root, 1000],
    [-5, 1, root, 1],
    [-85, 5, root, 5],
    [-0.25, 0.25, await middle(-5, 2), 1000],
    [-0.25, 0.25, await middle(-6.5, 0.5), 0.5],
    [-1, 5, await middle(-400, 9), 9],
  ] as const) {
    const at = await startSecureSite(await issue('shop', { from, days, hosts, by }));
    const { certificateEndMs, renewalEndMs } = await run(`tls://shop.test:${at}`, { ca: root.cert });
    assert.deepEqual([certificateEndMs, renewalEndMs], [inDays(days), inDays(counted)]);
  }
});

test('only the certificates on the verified path count', async () => {
  const retired = await issue('retired', { days: 6 });
  const crossed = await issue('root', { days: 5, by: retired }, root);
  const middle = await issue('middle', { days: 200, by: root });
  const { cert, key } = await issue('shop', { days: 300, hosts, by: middle });
  const url = `https://shop.test:${await startSecureSite({ cert: cert + crossed.cert, key })}`;
  for (const [trust, days] of [
    [{ ca: root.cert }, 200],
    [{ ca: retired.cert + root.cert }, 200],
    [{ ca: middle.cert }, 200],
    [{ ca: cert.replace(middle.cert, '') }, 300],
    [{ insecure: true }, 300],
    [{ ca: retired.cert }, 5],
  ] as const) {
    const { reason, certificateEndMs, renewalEndMs } = await run(url, trust);
    assert.deepEqual([reason, certificateEndMs, renewalEndMs], ['', inDays(days), inDays(days)]);
  }
});

test('a check of SMTP greets with a full name, which its URL can choose', async () => {
  const own = await issue('mail', { days: 70, hosts, by: root });
  const heard: string[] = [];
  const url = `smtp://shop.test:${await startMail(own, ['220 mail', '421 no', ''], heard)}`;
  await verdict(url);
  assert.match(heard[0] ?? '', /^EHLO (?!localhost)[\w-]+(?:\.[\w-]+)+$/);
  await verdict(`${url}?hello=mon.example.com`);
  assert.equal(heard.at(-1), 'EHLO mon.example.com');
});

test('a mail server is up if STARTTLS leads to a valid certificate', async () => {
  const own = await issue('mail', { days: 70, hosts, by: root });
  for (const [scheme, texts, commands] of [
    ['smtp', ['220-wait\n220 mail', '250-mail\r\n250 STARTTLS', '220'], /^EHLO (?!localhost)[\w.-]+,STARTTLS,QUIT$/],
    ['imap', ['* OK mail', '* CAPABILITY IMAP4rev1\r\na OK go'], /^a STARTTLS,b LOGOUT$/],
    ['pop3', ['+OK mail', '+OK go'], /^STLS,QUIT$/],
  ] as const) {
    const heard: string[] = [];
    const url = `${scheme}://shop.test:${await startMail(own, texts, heard)}`;
    const { reason, certificateEndMs } = await run(url, { ca: root.cert });
    assert.deepEqual([reason, certificateEndMs], ['', inDays(70)]);
    await until('it has said goodbye', () => commands.test(heard.join()));
    assert.match(await verdict(url), /^certificate from an unknown authority/);
  }
  for (const [scheme, texts, reason] of [
    ['smtp', ['421 busy'], 'refused the connection with status 421'],
    ['smtp', ['220 mail', '250 mail', '454 no key'], 'refused STARTTLS with status 454'],
    ['smtp', ['* OK mail'], 'does not speak SMTP'],
    ['imap', ['* BYE busy'], 'refused the connection'],
    ['imap', ['* OK mail', 'a BAD what'], 'refused STARTTLS'],
    ['imap', ['220 mail'], 'does not speak IMAP'],
  ] as const)
    assert.equal(
      await verdict(`${scheme}://shop.test:${await startMail(own, [...texts, ''])}`),
      `the server ${reason}`,
    );
});

test('a mail server that begins with TLS must greet', async () => {
  const own = await issue('mail', { days: 70, hosts, by: root });
  for (const [scheme, texts, expected, commands] of [
    ['smtps', ['220 mail', '250-mail\r\n250 SIZE', '221'], 'up', /^EHLO [\w.-]+,QUIT$/],
    ['imaps', ['* OK mail', 'b OK'], 'up', /^b LOGOUT$/],
    ['pop3s', ['+OK mail', '+OK'], 'up', /^QUIT$/],
    ['smtps', ['421 busy'], 'the server refused the connection with status 421', /^$/],
    ['imaps', ['* BYE busy'], 'the server refused the connection', /^$/],
    ['pop3s', ['-ERR busy'], 'the server refused the connection', /^$/],
    ['pop3s', ['220 mail'], 'the server does not speak POP3', /^$/],
  ] as const) {
    const heard: string[] = [];
    const url = `${scheme}://shop.test:${await startSecureMail(own, texts, heard)}`;
    assert.equal(await verdict(url, { ca: root.cert }), expected);
    assert.match(heard.join(), commands);
    assert.match(await verdict(url), /^certificate from an unknown authority/);
  }
});

test('a private authority is not trusted by default, also after a redirect', async () => {
  const { reason, certificateEndMs } = await run(`${site}/moved?https://shop.test:${securePort}/`);
  assert.match(reason, /^certificate from an unknown authority.*redirected to https:\/\/shop.test/);
  assert.equal(certificateEndMs, inDays(60));
});

test('the handshake names the site: in punycode, without a final dot, or as the header Host says', async () => {
  for (const [host, headers, name] of [
    ['Bücher.test', {}, 'xn--bcher-kva.test'],
    ['shop.test.', {}, 'shop.test'],
    ['127.0.0.1', { Host: 'shop.test:443' }, 'shop.test'],
  ] as const) {
    assert.equal(await verdict(`https://${host}:${securePort}`, { ca: root.cert, headers }), 'up');
    assert.equal(seenOverTls.names.at(-1), name);
  }
  assert.equal(await verdict(`tls://Bücher.test:${securePort}`, { ca: root.cert }), 'up');
});

test('names come from the hosts file, search domains and DNS, and one working address is enough', async () => {
  for (const host of ['printer', 'localhost', 'app.localhost', 'db', 'nas.local', 'several.test', 'half.test'])
    assert.equal(await verdict(`tcp://${host}:${port}`), 'up', host);
  assert.equal(await verdict('tcp://missing.test:1'), 'name not found');
  assert.equal(await verdict(`tcp://blocked.test:${port}`), 'name is blocked: its address is 0.0.0.0');
  assert.equal(await verdict('tcp://empty.test:1'), 'name has no address');
  assert.equal(await verdict('tcp://broken.test:1'), 'DNS server failure');
  writeFileSync(sources.hostsFile, '127.0.0.1 missing.test\n');
  assert.equal(await verdict(`tcp://missing.test:${port}`), 'up');
});

test('IPv6 works by address and by name, where the host has it', async () => {
  const at = await startSite('::1').catch(() => null);
  if (at === null) return assert.notEqual(await verdict(`tcp://[::1]:${await closedPort()}`), 'up');
  assert.equal(await verdict(`http://[::1]:${at}/echo`, text(`[::1]:${at}.`)), 'up');
  assert.equal(await verdict(`tcp://six.test:${at}`), 'up');
});

test('names that hang take one thread at most, and delay no other check', async () => {
  const [stopping, own] = [new AbortController(), createNodeProbe(sources)];
  askedOfSystem.length = dns.asked.length = 0;
  const hanging = ['hung.test', 'a.local', 'b.local', 'hung.test', 'c.local', 'hung.test', 'hung.test'].map((host) =>
    own(parseCheck({ url: `tcp://${host}:1`, timeout: '60s' }) as ServiceCheck, stopping.signal),
  );
  await until('DNS was asked for all', () => dns.asked.includes('AAAA c.local.corp.test') && askedOfSystem.length > 0);
  assert.equal(await verdict(`http://shop.test:${port}/packed?gzip`, text('Köln'), own), 'up');
  assert.equal(askedOfSystem.length, 1);
  stopping.abort();
  await Promise.all(hanging);
});

test('scrapes and messages find their hosts while the look-ups of the system hang', async () => {
  const asked: string[] = [];
  const askSystem = (name: string) =>
    new Promise<string[]>((resolve) => asked.push(name) === 1 && resolve(['127.0.0.9']));
  const lookUp = createLookUp({ ...sources, askSystem });
  const find = (host: string) => lookUp(host, new AbortController().signal);
  await find('hung.test');
  const found = await Promise.all(['twelve.test', 'twelve.test', 'db', 'hung.test'].map(find));
  assert.deepEqual(found.flat(), ['127.0.0.12', '127.0.0.12', '127.0.0.1', '127.0.0.9']);
  assert.deepEqual(asked, ['hung.test', 'twelve.test', 'db', 'hung.test']);
});

test('a port is up whatever its server says, unless that is an error of MySQL', async () => {
  const saying = async (text: string) =>
    verdict(`tcp://127.0.0.1:${await startTalking((socket) => socket.end(text, 'latin1'))}`);
  for (const text of ['', 'a', 'SSH-2.0-x\r\n', '\x50\0\0\0\n8.4.2']) assert.equal(await saying(text), 'up');
  assert.equal(
    await saying('\x17\0\0\0\xff\x10\x04Too many connections'),
    'MySQL refuses with error 1040: too many connections',
  );
  assert.equal(await saying('\x16\0\0\0\xff\x6a\x04Host is not allowed'), 'up', 'error 1130 is no outage');
  assert.equal(await verdict(`tcp://127.0.0.1:${await startTalking(() => {})}`), 'up', 'it says nothing');
});

test('a DNS check asks for a type of record, at any server', async () => {
  const at = `dns://${dns.address}`;
  const gone = await startDns({});
  await gone.close();
  for (const [url, expected, result] of [
    ['dns://shop.test', '127.0.0.1', 'up'],
    ['dns://six.test', '0:0::1', 'up'],
    ['dns://bücher.test', '', 'up'],
    ['dns://twelve.test', '127.0.0.1', 'expected text not found'],
    ['dns://twelve.test', '127.0.0.', 'up'],
    ['dns://nowhere.test', '', 'name not found'],
    ['dns://six.test?type=A', '', 'no A record'],
    ['dns://shop.test?type=mx', '10 mail.shop.test.', 'up'],
    [`${at}/shop.test?type=TXT`, 'v=spf1 -all', 'up'],
    [`${at}/shop.test.?CLASS=IN;TYPE=NS`, 'ns.shop.test', 'up'],
    [`${at}/shop.test?type=SRV`, '443 www.shop.test', 'up'],
    [`${at}/shop.test?type=SOA`, 'admin.shop.test 7', 'up'],
    [`${at}/shop.test?type=CNAME`, '', 'no CNAME record'],
    [`${at.replace('127.0.0.1', 'shop.test')}/twelve.test`, '', 'up'],
    [`${at}/broken.test`, '', 'DNS server failure'],
    [`dns://${gone.address}/shop.test`, '', 'DNS server unreachable'],
  ] as const)
    assert.equal(await verdict(url, text(expected)), result, url);
});

test('link-local addresses are known in every spelling', () => {
  const v4 = [
    '169.254.0.1',
    '169.254.255.255.',
    '2851995649',
    '0xA9FE0001',
    '0251.0376.0.1',
    '169.254.1',
    '169.16646145',
  ];
  const odd = ['１６９。２５４。０。１', '%31%36%39.254.0.1', '224.0.0.251'];
  const v6 = ['fe80::1', '[FE80::1]', 'fe80::1%eth0', 'febf:0:0:0:0:0:0:1', 'ff02::fb'];
  const embedded = [
    '::ffff:169.254.0.1',
    '::ffff:a9fe:1',
    '::ffff:0:a9fe:1',
    '::a9fe:1',
    '64:ff9b::a9fe:1',
    '2002:a9fe:1::',
  ];
  for (const address of [...v4, ...odd, ...v6, ...embedded]) {
    assert.ok(isLinkLocal(address), address);
    assert.deepEqual(usableAddresses([address]), [], address);
  }
  for (const address of ['169.253.255.255', '169.255.0.0', '10.169.254.1', '::', '::1', 'fec0::1', 'fe7f::1', 'fe8::1'])
    assert.deepEqual(usableAddresses([address]), [address]);
  assert.deepEqual(usableAddresses(['fe80::1', '::1', 'a.test', '10.0.0.1', '0xa.2', '10.0.0.1']), [
    '10.0.0.1',
    '::1',
    '10.0.0.2',
  ]);
});

test('the rule judges every address that a run uses: as written, after DNS, and after a redirect', async () => {
  // A loopback address of this test stands in for a link-local one.
  const strict = createNodeProbe(sources, (found) => found.filter((address) => address !== '127.0.0.12'));
  await startSite('127.0.0.12', port);
  assert.equal(await verdict(`http://twelve.test:${port}`), 'up');
  const before = connections.total;
  for (const scheme of ['http', 'https', 'tcp', 'tls'])
    for (const host of ['0x7f.12', 'twelve.test'])
      assert.equal(await verdict(`${scheme}://${host}:${port}`, {}, strict), 'link-local address refused');
  assert.equal(await verdict(`dns://twelve.test:${port}/shop.test`, {}, strict), 'link-local address refused');
  assert.match(await verdict(`${site}/moved?http://twelve.test:${port}/`, {}, strict), /^link-local address refused/);
  assert.equal(connections.total, before + 1);
});

test.run();
