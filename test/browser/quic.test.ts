// level: slow
// watchdog: 180s
// needs: chromium
/// <reference lib="dom" />
// Live data over QUIC in a real browser. All packets go through the test, which can lose them.
import { createSocket, type Socket } from 'node:dgram';
import type { AddressInfo } from 'node:net';
import { fileURLToPath } from 'node:url';
import type { Browser, Page } from 'playwright-core';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { build } from 'rolldown';
import { packageRoot } from '../../src/actors/base/stores/package-root.ts';
import type { Client } from '../../src/client/browser.ts';
import { launchBrowser } from '../support/browser.ts';
import { type ClusterProcess, startCluster } from '../support/cluster-process.ts';
import { until } from '../support/until.ts';

interface Context {
  cluster: ClusterProcess;
  browser: Browser;
  network: Network;
}

interface Network {
  readonly port: number;
  isDown: boolean;
  close(): void;
}

/** Forwards packets between one client and a port of this machine. */
async function createNetwork(port: number): Promise<Network> {
  const [outside, inside] = [createSocket('udp4'), createSocket('udp4')];
  await Promise.all(
    [outside, inside].map((socket) => new Promise<void>((bound) => socket.bind(0, '127.0.0.1', bound))),
  );
  let client: AddressInfo | null = null;
  const network = {
    port: outside.address().port,
    isDown: false,
    close: () => [outside, inside].forEach((socket: Socket) => socket.close()),
  };
  outside.on('message', (packet, { address, port: from, family }) => {
    client = { address, port: from, family };
    if (!network.isDown) inside.send(packet, port, '127.0.0.1');
  });
  inside.on('message', (packet) => {
    if (!network.isDown && client !== null) outside.send(packet, client.port, client.address);
  });
  return network;
}

const test = suite<Context>('quic');

test.before(async (context) => {
  const one = ['--brokers', '1', '--replicas', '1', '--shards', '1'];
  context.cluster = await startCluster([...one, '--quic', '0']);
  context.browser = await launchBrowser();
  const { port } = (await context.cluster.json('/api/v1/webtransport')) as { port: number };
  context.network = await createNetwork(port);
});

test.after(async ({ browser, cluster, network }) => {
  await browser.close();
  network.close();
  await cluster.stop();
});

async function openPage({ browser, cluster, network }: Context, path: string): Promise<Page> {
  const page = await browser.newPage();
  await page.route('**/api/v1/webtransport', async (route) => {
    const response = await route.fetch();
    await route.fulfill({ response, json: { ...((await response.json()) as object), port: network.port } });
  });
  await page.goto(`${cluster.url}${path}`);
  return page;
}

const transportOf = (page: Page) => page.locator('.corner').getAttribute('data-transport');
const lastRowOf = async (page: Page) => Number(await page.locator('.corner').getAttribute('data-last-row'));

test('a page changes to QUIC, and back to the WebSocket when no packets arrive', async (context) => {
  const page = await openPage(context, '/hosts');
  // If the first attempt takes more than 3 s, the page makes the next one 30 s later.
  await until('QUIC is in use', async () => (await transportOf(page)) === 'webtransport', 60_000);
  const opened = await lastRowOf(page);
  await until('rows arrive', async () => (await lastRowOf(page)) > opened);
  context.network.isDown = true;
  await until('the WebSocket is in use', async () => (await transportOf(page)) === 'websocket', 15_000);
  const changed = await lastRowOf(page);
  await until('rows arrive again', async () => (await lastRowOf(page)) > changed);
  await page.locator('.corner summary').click();
  assert.match(await page.locator('.corner dl').innerText(), /Connection\s+WebSocket\s+Reconnects\s+1/);
  context.network.isDown = false;
  await page.close();
});

test('the address can name the transport', async (context) => {
  const [quic, socket] = await Promise.all([
    openPage(context, '/hosts?transport=webtransport'),
    openPage(context, '/hosts?transport=websocket'),
  ]);
  await until('rows arrive over QUIC', async () => (await lastRowOf(quic)) > 0, 30_000);
  assert.is(await transportOf(quic), 'webtransport');
  await until('rows arrive over the WebSocket', async () => (await lastRowOf(socket)) > 0, 30_000);
  assert.is(await transportOf(socket), 'websocket');
  await Promise.all([quic.close(), socket.close()]);
});

/** The pages' own client, which the next test puts into a page. */
declare const api: { readonly client: Client };

test('PromQL and alerts continue over QUIC after the broker has died, and after the dashboard has', async ({
  browser,
  cluster,
}) => {
  const input = fileURLToPath(new URL('web/src/parts/api.ts', packageRoot));
  const { output } = await build({ input, write: false, output: { format: 'iife', name: 'api' } });
  // A real page would hide a broken stream, because it falls back to requests.
  const page = await browser.newPage();
  await page.goto(`${cluster.url}/api/v1/lanes?transport=webtransport`);
  await page.evaluate(output[0].code);
  const watched = await page.evaluateHandle(() => {
    const seen = { atMs: 0, rules: [''], transports: [] as string[] };
    api.client.watchPromql('time()').subscribe(({ atMs }) => (seen.atMs = atMs));
    api.client.watchAlerts().subscribe(({ alerts }) => (seen.rules = alerts.map(({ rule }) => rule)));
    api.client.status.subscribe(({ state, transport }) => state === 'live' && seen.transports.push(transport));
    return seen;
  });
  await until('a result arrives', async () => (await watched.jsonValue()).atMs > 0, 30_000);
  const rule = { method: 'PUT', headers: { 'Content-Type': 'application/json' }, body: '{"promql":"vector(1)"}' };
  for (const name of ['broker-1', 'dashboard']) {
    process.kill(await cluster.pid(name), 'SIGKILL');
    const addRule = () => fetch(`${cluster.url}/api/v1/alerts/rules/${name}`, rule).catch(() => null);
    await until(`${name} is back`, async () => (await addRule())?.ok === true, 60_000);
    const backMs = Date.now();
    async function areCurrent(): Promise<boolean> {
      const { atMs, rules } = await watched.jsonValue();
      return atMs > backMs && rules.includes(name);
    }
    await until(`both streams outlive ${name}`, areCurrent, 60_000);
  }
  assert.equal([...new Set((await watched.jsonValue()).transports)], ['webtransport']);
});

test.run();
