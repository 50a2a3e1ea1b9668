// Visits pages in Chromium, and measures what a visit costs the brokers and the dashboard.
import { readFileSync } from 'node:fs';
import type { BrowserContext, Request } from 'playwright-core';
import type { Cluster } from '../agents/cluster.ts';
import { launcher } from '../agents/tls.ts';
import { median } from '../flags.ts';
import { BROWSER_FLAGS, CHROMIUM, loadChromium } from '../quiet/browser.ts';
import { sleep, start, stop } from '../support/children.ts';
import { now } from '../support/figures.ts';
import { type Cost, costOf } from './cost.ts';
import type { Place } from './stores.ts';

/** @property drawn appears when the page has its hosts, and their figures. */
export const PAGES = [
  { title: 'Overview', path: '/', drawn: '.cards .host[data-old="false"]' },
  { title: 'Top', path: '/top', drawn: '.race .lane' },
  { title: 'Hosts', path: '/hosts', drawn: ':is(.cards .host, tbody tr)[data-old="false"]' },
] as const;

type Page = (typeof PAGES)[number];

/** Pages ask again after five seconds. A visit ends before that, unless the page is still loading. */
const STAY_MS = 4_000;
const PATIENCE_MS = 120_000;

export interface Pages {
  measure(page: Page, visits: number): Promise<Cost & { readonly bytes: number }>;
  close(): Promise<void>;
}

/** @param place has the dashboard's port. */
export async function openPages({ directory, tls, port }: Place, cluster: Cluster): Promise<Pages> {
  const origin = `https://127.0.0.1:${port}`;
  const log = `${directory}/dashboard.log`;
  const flags = [`--brokers=${cluster.access.brokers.join()}`, `--certs=${tls.directory}`, '--quic=off'];
  const dashboard = start(launcher, ['dashboard', `--listen=127.0.0.1:${port}`, ...flags], log);
  for (const began = now(); !(await tls.ask(port, '/readyz').catch(() => false)); await sleep(200))
    if (dashboard.exitCode !== null || now() - began > PATIENCE_MS)
      throw new Error(`the dashboard is not ready:\n${readFileSync(log, 'utf8')}`);
  const browser = await (await loadChromium()).launch({ executablePath: CHROMIUM, args: BROWSER_FLAGS });
  const context = await browser.newContext({ ignoreHTTPSErrors: true, reducedMotion: 'reduce' });
  context.setDefaultTimeout(PATIENCE_MS);
  await logIn(context, origin, await cluster.createToken('viewer'));

  return {
    async measure(page, visits) {
      const bytes: number[] = [];
      const cost = await costOf([...cluster.processes, dashboard], visits, async () => {
        bytes.push(await visit(context, origin, page));
        return 1;
      });
      return { ...cost, bytes: median(bytes) };
    },
    async close() {
      await browser.close();
      await stop(dashboard);
    },
  };
}

async function logIn(context: BrowserContext, origin: string, token: string): Promise<void> {
  const tab = await context.newPage();
  await tab.goto(`${origin}/login`);
  await tab.getByLabel('Token').fill(token);
  await tab.getByRole('button', { name: 'Log in', exact: true }).click();
  await tab.waitForURL(({ pathname }) => pathname === '/');
  await tab.close();
}

/** Returns the bytes of the API's answers as they were sent, and of the stream's messages. @throws Error if a server fails. */
async function visit(context: BrowserContext, origin: string, { path, drawn }: Page): Promise<number> {
  const tab = await context.newPage();
  const pending = new Set<Request>();
  const failures: string[] = [];
  let bytes = 0;
  tab.on('request', (request) => request.url().includes('/api/') && pending.add(request));
  tab.on('requestfailed', (request) => pending.delete(request));
  tab.on('requestfinished', (request) => {
    if (!pending.has(request)) return;
    // This fails if the tab has been closed.
    const counted = request.sizes().then(({ responseBodySize }) => (bytes += responseBodySize));
    void counted.catch(() => {}).finally(() => pending.delete(request));
  });
  tab.on(
    'response',
    (answer) => answer.status() >= 500 && failures.push(`${answer.url()} answered ${answer.status()}`),
  );
  tab.on('websocket', (socket) => socket.on('framereceived', ({ payload }) => (bytes += Buffer.byteLength(payload))));
  try {
    const began = now();
    await tab.goto(origin + path);
    await Promise.all([tab.locator(drawn).first().waitFor(), sleep(STAY_MS)]);
    for (; pending.size > 0; await sleep(50))
      if (now() - began > PATIENCE_MS) throw new Error('the page does not stop loading');
    if (failures.length > 0) throw new Error(failures[0]);
    return bytes;
  } finally {
    await tab.close();
  }
}
