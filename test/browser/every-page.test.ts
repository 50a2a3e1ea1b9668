// level: slow
// watchdog: 280s
// needs: chromium
/// <reference lib="dom" />
// Every page says only what it knows, recovers without a reload, and fits on a phone. A new route or tab joins by itself, if a page links to it.
// `PAGES=/alerts,/checks` limits the walk to the addresses that begin so. The page's clock is put forward, so nothing waits for a timeout.
import { readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { Browser, Page, Route, WebSocketRoute } from 'playwright-core';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { packageRoot } from '../../src/actors/base/stores/package-root.ts';
import { launchBrowser } from '../support/browser.ts';
import { type ClusterProcess, startCluster } from '../support/cluster-process.ts';
import { claimsOfPage, overflowOfPage } from '../support/page-claims.ts';
import { until } from '../support/until.ts';

/** Views that no plain link opens. */
const MORE = [
  ...['history', 'rules', 'silences', 'inhibitions', 'receivers'].map((tab) => `/alerts?tab=${tab}`),
  ...['tokens', 'provider', 'audit'].map((tab) => `/settings?tab=${tab}`),
  '/targets?kind=service',
  '/hosts?as=table',
  '/hosts?as=heat',
  '/compare?q=web-*',
  '/explore?q=vedette_hosts',
];
/** These ask nothing of the brokers. */
const WITHOUT_DATA = /^\/(?:manual|explore$|compare$)/;
/** A finished search of the past stays true, so these pages must search again to be in doubt. */
const ASKED_ONCE = /^\/logs|tab=logs/;

const UNSURE = 'main :is([data-answer="old"], [data-answer="failed"], .answer-note)';
const LOADING = 'main :is([data-answer="loading"], [aria-busy="true"])';
/** Longer than a page waits for any answer. */
const OVERDUE_MS = 65_000;
/** The pause before a page asks again. */
const RETRY_MS = 2_000;
const DEADLINE_MS = 10_000;
/** A new leader doubts its list of targets until all agents have had the time to report. */
const RECOVERY_MS = 45_000;

const test = suite('every page');
const wanted = process.env['PAGES']?.split(',');
const problems: string[] = [];
let cluster: ClusterProcess;
let browser: Browser;
let page: Page;
let loads = 0;

/** What happens to the requests and the streams of the page. */
let network: 'works' | 'fails' | 'hangs' = 'works';
const sockets = new Set<WebSocketRoute>();
const held: Route[] = [];

async function setNetwork(next: typeof network): Promise<void> {
  network = next;
  for (const route of held.splice(0)) await route.abort().catch(() => {});
  if (next === 'works') return;
  for (const socket of sockets) await socket.close();
  sockets.clear();
}

async function interceptNetwork(): Promise<void> {
  const error = { code: 'UNAVAILABLE', message: 'the test refuses it' };
  await page.route(/\/api\/v1\//, (route) => {
    if (network === 'hangs') return void held.push(route);
    return network === 'fails' ? route.fulfill({ status: 503, json: { error } }) : route.continue();
  });
  await page.routeWebSocket(/./, async (socket) => {
    if (network !== 'works') return socket.close();
    sockets.add(socket).add(socket.connectToServer());
  });
}

const has = (selector: string): Promise<boolean> =>
  page.evaluate((css) => document.querySelector(css) !== null, selector);

/** Opens an address as a link does, and waits for its view. */
async function open(address: string): Promise<void> {
  await page.evaluate((to) => {
    for (const step of ['/nowhere', to]) {
      history.pushState(null, '', step);
      dispatchEvent(new PopStateEvent('popstate'));
    }
  }, address);
  await until(
    `${address} is not blank`,
    () => has('main > :not(.notice, .answer), main .answer > *, .answer-note'),
    DEADLINE_MS,
  );
}

/** Waits until `find` returns nothing, and otherwise returns its last findings. Meanwhile the page's clock leaps by `leapMs` now and then. */
async function settled(find: () => Promise<string[]>, leapMs = 0, deadlineMs = DEADLINE_MS): Promise<string[]> {
  let found: string[] = [];
  let leaps = 0;
  let nextAt = 0;
  async function isClean(): Promise<boolean> {
    if (leapMs > 0 && performance.now() >= nextAt) {
      await page.clock.fastForward(leapMs);
      // The pauses grow, so that a request can arrive between two leaps on a slow machine.
      nextAt = performance.now() + 100 * ++leaps;
    }
    found = await find();
    return found.length === 0;
  }
  await until('the page has settled', isClean, deadlineMs).catch(() => {});
  return found;
}

/** Charts below the screen ask for nothing. */
const onScreen = (selector: string): Promise<string[]> =>
  page
    .locator(selector)
    .evaluateAll((all) =>
      all
        .filter((one) => one.getBoundingClientRect().top < innerHeight)
        .map(({ outerHTML }) => outerHTML.slice(0, 160)),
    );

const doubts = (): Promise<string[]> => onScreen(`${UNSURE}, ${LOADING}`);

async function falseClaims(address: string): Promise<string[]> {
  const admits = WITHOUT_DATA.test(address) || (await has(UNSURE));
  return admits ? page.evaluate(claimsOfPage) : ['it does not say that an answer is old or failed'];
}

/** The patterns of all pages, from their source. */
function routes(): RegExp[] {
  const folder = fileURLToPath(new URL('web/src/pages/', packageRoot));
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((name) => /\.tsx?$/.test(name));
  const sources = files.flatMap((file) => [
    ...readFileSync(folder + file, 'utf8').matchAll(/^ {2}path: \/(\^.*)\/,$/gm),
  ]);
  return sources.map(([, source = '']) => new RegExp(source));
}

const addresses: string[] = [];
const overflows: string[] = [];

/** Follows links from the first page until it has seen each route, and each of its tabs, once. */
async function walk(): Promise<void> {
  const patterns = routes();
  const kindOf = ({ pathname, searchParams }: URL) =>
    `${patterns.find((pattern) => pattern.test(pathname))} ${searchParams.get('tab') ?? ''}`;
  const found = new Map([[kindOf(new URL(cluster.url)), '/'], ...MORE.map((to) => [to, to] as const)]);
  for (const address of found.values()) {
    await open(address);
    await settled(() => onScreen(LOADING));
    overflows.push(...(await page.evaluate(overflowOfPage)).map((text) => `${address}: ${text}`));
    const links = await page.locator('a[href^="/"]').evaluateAll((all) => all.map((a) => a.getAttribute('href')));
    for (const url of links.map((href) => new URL(href ?? '', cluster.url))) {
      const tab = url.searchParams.has('tab') ? `?tab=${url.searchParams.get('tab')}` : '';
      const isPage = patterns.some((pattern) => pattern.test(url.pathname));
      if (isPage && !found.has(kindOf(url)) && !MORE.includes(url.pathname + tab))
        found.set(kindOf(url), url.pathname + tab);
    }
  }
  const paths = [...found.values()].map((address) => address.split('?')[0] ?? '');
  const missed = patterns.filter((pattern) => !paths.some((path) => pattern.test(path)));
  assert.ok(
    patterns.length > 0 && missed.length === 0,
    `no link leads to ${missed.join(', ')}; add an address to MORE`,
  );
  const isWanted = (address: string) =>
    wanted?.some((start) => (start === '/' ? address === start : address.startsWith(start))) ?? true;
  addresses.push(...[...found.values()].filter(isWanted));
}

async function put(path: string, body: object): Promise<void> {
  const headers = { 'Content-Type': 'application/json' };
  const response = await fetch(`${cluster.url}/api/v1/${path}`, { method: 'PUT', headers, body: JSON.stringify(body) });
  assert.ok(response.ok, await response.text());
}

test.before(async () => {
  cluster = await startCluster('--brokers 1 --replicas 1 --shards 1 --hosts 2'.split(' '));
  await put('checks/ready', { url: `${cluster.url}/healthz`, every: '1s' });
  await put('alerts/rules/memory', { metric: 'system.memory.utilization', hosts: ['web-1'], threshold: 0 });
  const figure = { kind: 'number', thresholds: [{ color: 'green' }], queries: [{ promql: 'vedette_hosts' }] };
  await put('dashboards/demo', { panels: [figure, { title: 'Empty', queries: [{ promql: 'nobody_reports_this' }] }] });
  browser = await launchBrowser();
  page = await browser.newPage({ viewport: { width: 390, height: 1600 }, reducedMotion: 'reduce' });
  page.on('pageerror', ({ message }) => problems.push(message));
  page.on('load', () => loads++);
  await page.clock.install();
  await interceptNetwork();
  await page.goto(`${cluster.url}/?transport=websocket`);
  await page.locator('a[href^="/alerts/"]').first().waitFor();
  await walk();
});
test.after(async () => {
  await browser?.close();
  await cluster.stop();
});

const expectNone = (findings: readonly string[]) => assert.ok(findings.length === 0, findings.join('\n'));

test('no page scrolls sideways on a phone', () => expectNone(overflows));

test('no page is green, says "nothing" or is blank while it cannot know, and each recovers without a reload', async () => {
  const findings: string[] = [];
  const note = (address: string, when: string, found: readonly string[]) =>
    findings.push(...found.map((text) => `${address}, ${when}: ${text}`));
  for (const address of addresses) {
    // After this time, the page has forgotten its earlier answers.
    await setNetwork('fails');
    await open('/nowhere');
    await page.clock.fastForward('06:00');
    await open(address);
    note(address, 'while the API fails', await settled(() => falseClaims(address), OVERDUE_MS));
    await setNetwork('works');
    note(address, 'after the API has returned', await settled(doubts, RETRY_MS, RECOVERY_MS));
    await setNetwork('hangs');
    if (ASKED_ONCE.test(address)) await open(address);
    note(address, 'while the API hangs', await settled(() => falseClaims(address), OVERDUE_MS));
  }
  await setNetwork('works');

  // `vedette up` would start the broker again.
  const broker = await cluster.pid('broker-1');
  cluster.process.kill('SIGSTOP');
  try {
    process.kill(broker, 'SIGKILL');
    for (const address of addresses) {
      await open(address);
      note(address, 'while the broker is dead', await settled(() => falseClaims(address), OVERDUE_MS));
    }
  } finally {
    cluster.process.kill('SIGCONT');
  }
  note('the last page', 'after the broker has returned', await settled(doubts, RETRY_MS, RECOVERY_MS));
  expectNone([...findings, ...problems]);
  assert.is(loads, 1);
});

test('a view whose code has failed to load comes back, and an open tab follows an upgrade', async () => {
  const tab = await browser.newPage();
  const connections: WebSocketRoute[] = [];
  await tab.routeWebSocket(/./, (socket) => void connections.push(socket, socket.connectToServer()));
  await tab.goto(`${cluster.url}/hosts?transport=websocket`);
  await tab.locator('.corner[data-state="live"]').waitFor();
  await tab.route('**', (route) => route.abort());
  await tab.getByRole('link', { name: 'Checks', exact: true }).click();
  await tab.getByText('This view could not be loaded').waitFor();
  await tab.getByRole('link', { name: 'Hosts', exact: true }).click();
  await tab.getByRole('heading', { name: 'Hosts' }).waitFor();
  await tab.goBack();
  await tab.unrouteAll();
  await tab.getByRole('heading', { name: 'Checks', exact: true }).waitFor();

  await tab.locator('.corner[data-state="live"]').waitFor();
  await tab.route(`${cluster.url}/`, (route) =>
    route.fulfill({ body: '<script type="module" src="new.js"></script>' }),
  );
  const reloaded = tab.waitForEvent('load');
  for (const connection of connections) await connection.close();
  await reloaded;
});

test.run();
