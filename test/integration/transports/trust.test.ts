// Checks, scrapes, remote write, webhooks and mail trust the same servers as curl.
// needs: curl
// level: slow
import { strict as assert } from 'node:assert';
import { execFile } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { createServer } from 'node:tls';
import { promisify } from 'node:util';
import { suite } from 'uvu';
import { fetchPage } from '../../../src/actors/transports/fetch-page.ts';
import { sendMessage } from '../../../src/actors/transports/notifications/send-message.ts';
import { createNodeProbe } from '../../../src/actors/transports/probes/node-probe.ts';
import { openRemoteWriteTarget } from '../../../src/actors/transports/remote-write-target.ts';
import { parseReceiver } from '../../../src/core/alerts/receivers/parse-receiver.ts';
import { parseCheck, type ServiceCheck } from '../../../src/core/features/checks/check.ts';
import { type Issued, issue, startSecureSite } from '../../support/probe-servers.ts';
import { tempDirectory } from '../../support/temp.ts';

const test = suite('whom vedette trusts');

const directory = tempDirectory('trust');
const [bundle, caFile] = [join(directory, 'bundle.pem'), join(directory, 'ca.pem')];
for (const name of ['CURL_CA_BUNDLE', 'SSL_CERT_DIR', 'NODE_EXTRA_CA_CERTS']) delete process.env[name];
process.env['SSL_CERT_FILE'] = bundle;

const CURL = process.env['VEDETTE_CURL'] ?? 'curl';
const hosts = ['127.0.0.1'];
const root = await issue('root', { days: 900 });
const middle = await issue('middle', { days: 400, by: root });
const leaf = await issue('leaf', { days: 90, hosts, by: middle });
const stranger = await issue('stranger', { days: 900 });
const alone = ({ cert }: Issued): string => new X509Certificate(cert).toString();
const { signal } = new AbortController();

async function startMailServer({ cert, key }: Issued): Promise<number> {
  const server = createServer({ cert, key }, (socket) => {
    socket.on('error', () => {}).write('220 mail\r\n');
    let isText = false;
    socket.on('data', (chunk) => {
      if (isText && !String(chunk).endsWith('.\r\n')) return;
      isText = String(chunk) === 'DATA\r\n';
      socket.write(isText ? '354 go on\r\n' : '250 fine\r\n');
    });
  });
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  return (server.address() as AddressInfo).port;
}

/** Returns the names of the clients that accept the server. Without `ca`, mail to this host accepts any. */
async function accepting(server: Issued, ca?: string): Promise<string[]> {
  const url = `https://127.0.0.1:${await startSecureSite(server)}/`;
  const mail = `smtps://127.0.0.1:${await startMailServer(server)}/?from=a@example.com&to=b@example.com`;
  const notify = (to: string) => sendMessage(parseReceiver({ url: to, ca }), { url: to, subject: '', body: '{}' });
  writeFileSync(caFile, ca ?? '');
  const clients = {
    curl: () => promisify(execFile)(CURL, ['-q', '--noproxy', '*', url, ...(ca ? ['--cacert', caFile] : [])]),
    check: async () => assert.ok((await createNodeProbe()(parseCheck({ url, ca }) as ServiceCheck, signal)).up, 'down'),
    scrape: () => text(fetchPage(url, signal, { ca })),
    'remote write': () => openRemoteWriteTarget(url, { ca }).send(new Uint8Array()),
    webhook: () => notify(url),
    ...(ca !== undefined && { mail: () => notify(mail) }),
  };
  const results = await Promise.allSettled(Object.values(clients).map((client) => client()));
  return Object.keys(clients).filter((_, at) => results[at]?.status === 'fulfilled');
}

const OVER_HTTP = ['curl', 'check', 'scrape', 'remote write', 'webhook'];

test('ca may be any certificate of the chain', async () => {
  const selfSigned = await issue('own', { days: 90, hosts });
  for (const [server, ca] of [
    [leaf, root.cert],
    [leaf, alone(middle)],
    [leaf, alone(leaf)],
    [leaf, `Ours:\r\n${stranger.cert}${alone(middle).replaceAll('\n', '\r\n')}`],
    [{ ...leaf, cert: alone(leaf) }, alone(leaf)],
    [{ ...leaf, cert: alone(leaf) }, alone(middle)],
    [{ ...leaf, cert: `${leaf.cert}${root.cert}` }, alone(leaf)],
    [selfSigned, selfSigned.cert],
  ] as const)
    assert.deepEqual(await accepting(server, ca), [...OVER_HTTP, 'mail']);
});

test('ca excuses no other fault of a certificate', async () => {
  const expired = await issue('expired', { days: -1, hosts, by: middle });
  const misnamed = await issue('misnamed', { days: 90, hosts: ['other.test'], by: middle });
  const oldMiddle = await issue('old middle', { days: -1, by: root });
  const forgedMiddle = await issue('middle', { days: 400, by: stranger });
  const forged = await issue('leaf', { days: 90, hosts, by: forgedMiddle });
  for (const [server, ca] of [
    [leaf, stranger],
    [expired, expired],
    [expired, middle],
    [misnamed, misnamed],
    [misnamed, middle],
    [await issue('below old', { days: 90, hosts, by: oldMiddle }), oldMiddle],
    [await issue('sibling', { days: 90, hosts, by: middle }), leaf],
    [await issue('signed by a server', { days: 90, hosts, by: leaf }), leaf],
    [forged, leaf],
    [{ ...forged, cert: `${alone(forged)}${alone(middle)}` }, middle],
  ] as const)
    assert.deepEqual(await accepting(server, alone(ca)), [], server.subject);
});

test("the host's authorities count from the moment that they are installed, but not beside ca", async () => {
  writeFileSync(bundle, stranger.cert);
  assert.deepEqual(await accepting(leaf), []);
  for (const installed of [root.cert, alone(middle)]) {
    writeFileSync(bundle, `${stranger.cert}${installed}`);
    assert.deepEqual(await accepting(leaf), OVER_HTTP);
  }
  assert.deepEqual(await accepting(leaf, stranger.cert), []);
});

test.run();
