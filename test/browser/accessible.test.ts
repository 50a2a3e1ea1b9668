// level: slow
// watchdog: 600s
// needs: chromium
/// <reference lib="dom" />
// axe-core finds nothing on any page: wide in the light theme, and on a phone in the dark one. Dialogs are checked in the tests of their pages.
import type { Browser, Page } from 'playwright-core';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { expectAccessible } from '../support/accessible.ts';
import { launchBrowser, systemMenu, visit } from '../support/browser.ts';
import { type ClusterProcess, startCluster } from '../support/cluster-process.ts';

const test = suite('accessibility');
let cluster: ClusterProcess;
let browser: Browser;
let page: Page;

/** Each address with an element that appears when its data has arrived. */
const PAGES = {
  '/': '.verdict[data-tone="bad"] ~ * [data-host]',
  '/alerts': 'text=status 404',
  '/alerts?tab=silences': 'h1',
  '/alerts?tab=receivers': 'h1',
  '/hosts': '.alert-mark',
  '/hosts?as=table': '[data-host]',
  '/hosts?as=heat': 'canvas',
  '/hosts/web-1': 'canvas',
  '/top': '[data-host]',
  '/compare?q=web-*': 'canvas',
  '/targets': '.card',
  '/checks': '[data-check]',
  '/explore?q=vedette_hosts': 'canvas',
  '/logs': '.notice',
  '/dashboards': 'text=demo',
  '/dashboards/demo?edit=1': 'canvas',
  '/upkeep': '.upkeep',
  '/map?part=pool': '.meanwhile',
  '/cluster': '[data-broker]',
  '/inspector': '.machine-chart svg',
  '/settings': '.card',
  '/manual/start': 'table',
  '/nothing': '.empty',
  '/login': 'form',
  '/login-link': 'form',
};

async function put(path: string, body: object) {
  const headers = { 'Content-Type': 'application/json' };
  const response = await fetch(`${cluster.url}/api/v1/${path}`, { method: 'PUT', headers, body: JSON.stringify(body) });
  assert.ok(response.ok, await response.text());
}

test.before(async () => {
  cluster = await startCluster('--brokers 1 --replicas 1 --shards 1 --hosts 2'.split(' '));
  await put('checks/shop', { url: `${cluster.url}/api/nothing`, every: '1s', retries: 0 });
  await put('alerts/rules/memory', { metric: 'system.memory.utilization', hosts: ['web-1'], threshold: 0 });
  await put('dashboards/demo', { panels: [{ title: 'Hosts', queries: [{ promql: 'vedette_hosts' }] }] });
  browser = await launchBrowser();
  page = await browser.newPage();
});
test.after(async () => {
  await browser?.close();
  await cluster.stop();
});

async function check(path: string, loaded: string): Promise<void> {
  await page.setViewportSize({ width: 1366, height: 768 });
  await page.emulateMedia({ colorScheme: 'light' });
  // The login pages are documents of their own, and have no script that follows the system's theme.
  const isLogin = path.startsWith('/login');
  await (isLogin ? page.goto(cluster.url + path) : visit(page, cluster.url + path));
  await page.locator('main').locator(loaded).first().waitFor();
  await expectAccessible(page);

  await page.setViewportSize({ width: 420, height: 860 });
  await page.emulateMedia({ colorScheme: 'dark' });
  if (isLogin) await page.reload();
  await page.locator('html[data-theme="dark"]').waitFor();
  await expectAccessible(page);
}

for (const [path, loaded] of Object.entries(PAGES)) test(path, () => check(path, loaded));

test('the page of an alert, and the open menu', async () => {
  await visit(page, cluster.url);
  const path = await page.getByRole('link', { name: 'See why' }).getAttribute('href');
  await check(path ?? '', 'text=Acknowledge');
  await systemMenu(page);
  await expectAccessible(page);
  await page.keyboard.press('Escape');
  await page.locator('.system-menu:not([open])').waitFor();
});

test.run();
