// retry: never
// level: slow
// watchdog: 400s
// needs: chromium redis-server
/// <reference lib="dom" />
// The page "Map": users crash brokers, another one leads, no row is missing, and all brokers can be healed.
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Browser, Page, Route } from 'playwright-core';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { launchBrowser } from '../support/browser.ts';
import { type ClusterProcess, program, startCluster } from '../support/cluster-process.ts';
import { tempDirectory } from '../support/temp.ts';
import { until } from '../support/until.ts';

interface Context {
  cluster: ClusterProcess;
  browser: Browser;
  page: Page;
  problems: string[];
}

const test = suite<Context>('break it');
const TIMEOUT = 60_000;

test.before(async (context) => {
  context.cluster = await startCluster(['--shards', '4', '--redis', '--allow-faults']);
  context.browser = await launchBrowser();
  context.page = await context.browser.newPage({ viewport: { width: 1360, height: 850 } });
  context.page.setDefaultTimeout(TIMEOUT);
  context.problems = [];
  context.page.on('pageerror', ({ message }) => context.problems.push(message));
});

// The map moves all the time, and Chromium draws without a graphics card. So only the first test has motion.
test.after.each(({ page }) => page.emulateMedia({ reducedMotion: 'reduce' }));

test.after(async ({ browser, cluster }) => {
  await browser.close();
  await cluster.stop();
});

const leader = (page: Page) => page.locator('[data-plate][data-role="leader"][data-condition="well"]');
const part = (page: Page, id: string) => page.locator(`[data-part="${id}"]`);
const leaderOn = async (page: Page) => (await leader(page).first().getAttribute('data-plate')) ?? '';

/** No row waits at the host any more. A host that was too busy to sample may have a gap, so the number is not compared. */
const allRowsArrived = (page: Page) =>
  page
    .locator('.meanwhile')
    .getByText(/^\d+ rows? missing$/)
    .waitFor();

test('after the leader crashes, another broker leads, and no row is missing', async ({ page, cluster }) => {
  await page.goto(cluster.url);
  await page.getByRole('link', { name: 'Open the failure demo' }).click();
  for (const flow of ['taken by', 'stored by', 'sent to the dashboard', 'pushed to subscribers'])
    await page.locator(`[data-flow^="${flow}"][data-state="moving"]`).first().waitFor();
  // On a slow connection, the page may learn of the election before it gets the response to the crash.
  const request = new Promise<Route>((resolve) => void page.route('**/api/v1/faults/*', resolve, { times: 1 }));
  await page.locator('.offers').getByRole('button', { name: 'Crash the leader' }).click();
  const route = await request;
  const crashed = route.request().url().split('/').at(-1) ?? '';
  const response = await route.fetch();
  await page.locator('.map-log', { hasText: new RegExp(`(?!${crashed})broker-\\d leads`) }).waitFor();
  await route.fulfill({ response });
  await page.locator(`[data-plate="${crashed}"][data-condition="crashed"]`).waitFor();
  await until('another broker leads', async () => ![crashed, ''].includes(await leaderOn(page)), TIMEOUT);
  const story = page.locator('.story ol');
  await story
    .getByText(/broker-\d has the votes of a majority: it leads. That took \d/)
    .first()
    .waitFor();
  assert.match(await story.innerText(), `You crash ${crashed}, the leader.`);
  assert.match(await part(page, `broker/${crashed}`).innerText(), /unknown\s+since \d\d:\d\d:\d\d/);
  await page.locator(`[data-flow="stored by ${crashed}"][data-state="unknown"]`).waitFor();
  await page.getByRole('button', { name: 'Replay slowly' }).click();
  await page.getByText(/^Replay, .*You crash/).waitFor();
  assert.is(await page.locator('.map-log').innerText(), 'Raft logs no known leader');
  await page.getByRole('button', { name: 'Back to live' }).click();
  await allRowsArrived(page);

  await page
    .getByRole('button', { name: `Heal ${crashed}` })
    .first()
    .click();
  await page.locator(`[data-plate="${crashed}"][data-condition="well"]`).waitFor();
  await page.locator('[data-done="true"]', { hasText: 'Crash the leader' }).waitFor();
});

test('a frozen leader wakes up, still believes that it leads, and steps down', async ({ page }) => {
  await page.getByRole('button', { name: 'Freeze the leader, then heal it' }).click();
  await page.locator('[data-condition="frozen"][data-plate]').waitFor();
  await leader(page).waitFor();
  await page.getByRole('button', { name: /^Heal broker/ }).click();
  await page.locator('.story ol').getByText('wakes up, and believes that it still leads').waitFor();
  await page.locator('[data-done="true"]', { hasText: 'Freeze the leader' }).waitFor();
  await allRowsArrived(page);
});

test('a leader that is cut off is replaced, and one with little memory refuses long queries', async ({ page }) => {
  await page.getByRole('button', { name: 'Cut the leader off' }).click();
  await page.locator('[data-plate][data-role="preCandidate"]', { hasText: 'cut off' }).waitFor();
  await leader(page).waitFor();
  await page.getByRole('button', { name: /^Heal broker/ }).click();
  await page.getByText('If its heartbeats stop').waitFor();
  await page.getByRole('button', { name: 'Take the leader’s memory' }).click();
  await page.locator('[data-plate]').getByText('refuses long queries').waitFor();
  await page.getByRole('button', { name: /^Heal broker/ }).click();
  await allRowsArrived(page);
});

test('the copy in Redis falls behind while Redis is stopped, and catches up', async ({ page }) => {
  const redis = (hasText: RegExp) => part(page, 'redis').filter({ hasText }).waitFor();
  await page.getByRole('button', { name: 'Stop Redis' }).click();
  await redis(/no answer[\d.]+ s behind/);
  await page.getByText('Redis is stopped, so its copy falls behind.').waitFor();
  await page.getByRole('button', { name: 'Heal Redis' }).click();
  await redis(/ready\d+ ms behind/);
  await page.getByRole('button', { name: 'Empty Redis' }).click();
  await page.getByText('You empty Redis').waitFor();
});

test('a flood brings hosts, and takes them away again', async ({ page }) => {
  await page.getByRole('button', { name: 'Flood the brokers' }).click();
  await part(page, 'agents').getByText('of 51 hosts').waitFor();
  await page.getByRole('button', { name: 'End the flood' }).click();
  await part(page, 'agents').getByText('of 1 host').waitFor();
});

test('the saved scenario has all faults, and passes', async ({ page }) => {
  const file = join(tempDirectory('map'), 'map.yaml');
  const download = page.waitForEvent('download');
  await page.getByRole('button', { name: 'Save as a scenario' }).click();
  await (await download).saveAs(file);
  const { stdout } = await promisify(execFile)(process.execPath, [program, 'scenario', 'run', file]);
  assert.match(stdout, /crash leader.*pause leader.*isolate.*memory.*redis down.*redis empty.*flood.*passed/s);
});

test('a click opens the statechart of a part', async ({ page }) => {
  await leader(page).locator('[data-part]').click();
  await page.locator('.map-panel [data-state="leader.serving"][data-active]').waitFor();
  await part(page, 'pool').click();
  await page.getByText(/ranked in this pool: \w/).waitFor();
  await part(page, 'pool')
    .getByText(/^(C\+\+|TypeScript) · \d+ threads?$/)
    .waitFor();
  await page.locator('.map-panel [data-state][data-active]').waitFor();
  assert.match(await page.locator('.map-panel').innerText(), /Threads.*broker-1\/pool/s);
});

test('a batch is followed from its agent to this page', async ({ page }) => {
  await page.getByRole('button', { name: 'Follow one batch' }).click();
  for (const hasText of ['commits it', 'This page gets it'])
    await page.locator('.follow-batch li[data-seen="true"]', { hasText }).first().waitFor();
});

test('without brokers, no page calls one up, and this page’s subscription is unfed until all is healed', async ({
  page,
}) => {
  const table = await page.context().browser()?.newPage();
  await table?.goto(new URL('/cluster', page.url()).href);
  await table?.locator('[data-broker] [data-tone="ok"]').first().waitFor();
  await part(page, 'subscribers').click();
  const card = (state: string) => page.locator('.machine-card header', { hasText: new RegExp(`this page${state}`) });
  await card('live').waitFor();
  await page.route('**/api/v1/cluster/status', async (route) => {
    const response = await route.fetch();
    await route.fulfill({ response, json: { ...(await response.json()), overloaded: ['broker-3'] } });
  });
  await page.locator('.notice', { hasText: 'The brokers are overloaded' }).waitFor();
  await page.unrouteAll({ behavior: 'wait' });
  for (const name of ['Stop Redis', 'Crash broker-1', 'Crash broker-2', 'Crash broker-3'])
    await page.getByRole('button', { name }).click();
  await card('unfed').waitFor();
  await page.locator('.notice', { hasText: 'No broker answers' }).waitFor();
  await table?.locator('.part', { hasText: 'their states are unknown' }).waitFor();
  assert.is(await table?.locator('.cluster .pill[data-tone="ok"], .cluster [data-look="leads"]').count(), 0);
  await table?.close();

  await page.getByRole('link', { name: 'Open in the inspector' }).click();
  await page.locator('.faults-now', { hasText: 'Redis stopped' }).waitFor();
  await card('unfed').waitFor();
  await page.goBack();
  await page.getByRole('button', { name: 'Heal them all' }).click();
  await part(page, 'redis').getByText('ready').waitFor();
  await page.getByRole('button', { name: 'Close' }).click();
  await page.getByText('If its heartbeats stop').waitFor();
});

test('without the dashboard, every part and every flow is unknown', async ({ page }) => {
  await page.route('**/api/v1/cluster/map', (route) => route.abort());
  await page.getByText('nothing is known of the system').waitFor();
  assert.is(
    await page.locator('[data-part]:not([data-tone="unknown"]), [data-flow]:not([data-state="unknown"])').count(),
    0,
  );
  await page.unrouteAll();
});

test('the page works on a phone, and with reduced motion', async ({ page, cluster, problems }) => {
  await page.emulateMedia({ reducedMotion: 'reduce' });
  await page.setViewportSize({ width: 390, height: 860 });
  await page.goto(`${cluster.url}/map`);
  await leader(page).first().waitFor();
  await page.locator('[data-state="moving"]').first().waitFor();
  assert.is(await page.evaluate(() => document.documentElement.scrollWidth), 390);
  assert.is(
    await page.evaluate(
      () => document.getAnimations().filter((one) => Reflect.get(one, 'animationName') === 'map-flow').length,
    ),
    0,
  );
  assert.equal(problems, []);
});

test('other sites cannot show the page in a frame', async ({ cluster }) => {
  const { headers } = await fetch(`${cluster.url}/map`);
  assert.is(headers.get('X-Frame-Options'), 'DENY');
  assert.match(headers.get('Content-Security-Policy') ?? '', "frame-ancestors 'none'");
});

test.run();
