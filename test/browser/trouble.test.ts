// level: slow
// watchdog: 240s
// needs: chromium
// The pages show when the brokers or the dashboard do not respond.
import type { Browser, Page, WebSocket } from 'playwright-core';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { launchBrowser } from '../support/browser.ts';
import { type ClusterProcess, startCluster } from '../support/cluster-process.ts';
import { until } from '../support/until.ts';

interface Context {
  cluster: ClusterProcess;
  browser: Browser;
  page: Page;
}

const test = suite<Context>('trouble');
const TIMEOUT = 45_000;
const corner = (page: Page) => page.locator('.corner summary').innerText();

test.before(async (context) => {
  context.cluster = await startCluster(['--shards', '4']);
  context.browser = await launchBrowser();
  context.page = await context.browser.newPage();
  context.page.setDefaultTimeout(TIMEOUT);
  await context.page.goto(`${context.cluster.url}/hosts`);
  await context.page.locator('[data-host][data-state="online"]').waitFor();
  await context.page.locator('.corner:not([data-last-row="0"])').waitFor();
});

test.after(async ({ browser, cluster }) => {
  await browser.close();
  await cluster.stop();
});

test('without a quorum the last known hosts are shown and marked as such, also after a reload', async ({
  cluster,
  page,
}) => {
  const pids = await Promise.all(['broker-2', 'broker-3'].map((name) => cluster.pid(name)));
  for (const pid of pids) process.kill(pid, 'SIGSTOP');
  try {
    const notice = page.getByText(
      /2 of 3 brokers are down: nothing can be stored until one is back. .* last known values, as of \d\d:\d\d:\d\d/,
    );
    for (const reloads of [false, true]) {
      if (reloads) await page.reload();
      await notice.waitFor();
      await page.locator('[data-host][data-state="unknown"]').waitFor();
      await page.locator('.corner summary', { hasText: 'no quorum · 1 of 3 brokers' }).waitFor();
    }
    await until('the dashboard is not ready', async () => (await fetch(`${cluster.url}/readyz`)).status === 503);
  } finally {
    for (const pid of pids) process.kill(pid, 'SIGCONT');
  }
  await page.locator('[data-host][data-state="online"]').waitFor();
  await until('the notice is gone', async () => (await page.locator('.notice').count()) === 0, TIMEOUT);
});

test('without the dashboard, the page shows a lost connection, and later reconnects by itself', async ({
  cluster,
  page,
}) => {
  await page.locator('.corner:not([data-last-row="0"])').waitFor();
  const pid = await cluster.pid('dashboard');
  // The dashboard is frozen: the connection stays open, but is silent.
  process.kill(pid, 'SIGSTOP');
  try {
    await page.getByText(/Connection lost, trying again. Last row \d+ s ago./).waitFor();
    assert.match(await corner(page), 'connection lost');
    await page.locator('[data-host][data-state="unknown"]').waitFor();
  } finally {
    process.kill(pid, 'SIGCONT');
  }
  await until('rows arrive again', async () => /live/.test(await corner(page)), TIMEOUT);
  await page.locator('[data-host][data-state="online"]').waitFor();
});

test('an empty panel stops saying so as soon as the connection is lost', async ({ cluster, browser }) => {
  const page = await browser.newPage();
  page.setDefaultTimeout(TIMEOUT);
  const body = JSON.stringify({ panels: [{ title: 'Down', kind: 'table', queries: [{ promql: 'up == 7' }] }] });
  const headers = { 'Content-Type': 'application/json' };
  await fetch(`${cluster.url}/api/v1/dashboards/empty`, { method: 'PUT', headers, body });
  await page.goto(`${cluster.url}/dashboards/empty?window=86400`);
  const none = page.getByText('No series at this time.');
  await none.waitFor();
  const pid = await cluster.pid('dashboard');
  process.kill(pid, 'SIGSTOP');
  try {
    await page.getByText('Connection lost, trying again.').waitFor();
    assert.is(await none.count(), 0);
  } finally {
    process.kill(pid, 'SIGCONT');
  }
  await none.waitFor();
  await page.close();
});

test('when a laptop wakes up, the page is live at once, and requests only recent rows', async ({
  cluster,
  browser,
  page: hostsPage,
}) => {
  const host = await hostsPage.locator('[data-host]').getAttribute('data-host');
  const page = await browser.newPage();
  await page.clock.install();
  const subscribed: { delivery?: string; cursor?: string | null }[] = [];
  const sockets: WebSocket[] = [];
  page.on('websocket', (socket) => {
    sockets.push(socket);
    socket.on('framesent', ({ payload }) => {
      const message = JSON.parse(String(payload));
      if (message.op === 'subscribe' && message.kind === 'rows') subscribed.push(message);
    });
  });
  await page.goto(`${cluster.url}/hosts/${host}`);
  const charts = page.locator('.charts');
  const newest = async () => Number(await charts.getAttribute('data-newest'));
  // Rows from the stream give the page a cursor.
  await page.locator('.corner:not([data-last-row="0"])').waitFor();

  // The page's timers stop first, so that it neither reconnects nor receives rows before the hour has passed.
  await page.clock.pauseAt(Date.now() + 20_000);
  process.kill(await cluster.pid('dashboard'), 'SIGKILL');
  await until('the connection is closed', () => sockets.every((socket) => socket.isClosed()));
  const [before, subscribedBefore] = [await newest(), subscribed.length];
  await page.clock.fastForward('01:00:00');
  await page.clock.resume();
  await until('rows arrive again', async () => (await newest()) > before + 2, TIMEOUT);
  assert.is(subscribed[subscribedBefore]?.cursor, null);
  await until('there is no notice', async () => (await page.locator('.notice').count()) === 0);
  await page.close();
});

test.run();
