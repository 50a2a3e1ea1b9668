// level: slow
// watchdog: 180s
// needs: chromium
/// <reference lib="dom" />
// The first page, from a new installation to an outage, and the page "Upkeep".
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Browser, Page, Route } from 'playwright-core';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { Json } from '../../src/actors/base/api/table/json.ts';
import { programVersion } from '../../src/cli/common/process/process.ts';
import { coverageOf } from '../../src/core/host/services/coverage.ts';
import { expectAccessible } from '../support/accessible.ts';
import { launchBrowser, watchProblems, withoutAlertStream } from '../support/browser.ts';
import { type ClusterProcess, startCluster } from '../support/cluster-process.ts';
import { until } from '../support/until.ts';

const test = suite('the first page');
let cluster: ClusterProcess;
let browser: Browser;
let page: Page;
let problems: readonly string[];

let shopStatus = 200;
/** Both the shop and the receiver. */
const site = createServer((request, response) => response.writeHead(request.url === '/shop' ? shopStatus : 200).end());
const siteUrl = () => `http://127.0.0.1:${(site.address() as AddressInfo).port}`;

async function put(path: string, body: object) {
  const headers = { 'Content-Type': 'application/json' };
  const response = await fetch(`${cluster.url}/api/v1/${path}`, { method: 'PUT', headers, body: JSON.stringify(body) });
  assert.ok(response.ok, await response.text());
}
const verdict = (tone: string, hasText: string) => page.locator(`.verdict[data-tone="${tone}"]`, { hasText }).waitFor();

/** Changes the answers to a path, until `page.unrouteAll`. */
const alter = <Answer>(path: string, change: (answer: Answer) => object) =>
  page.route(`**/api/v1/${path}`, async (route) =>
    route.fulfill({ json: change((await cluster.json(`/api/v1/${path.replace('*', '')}`)) as Answer) }),
  );

test.before(async () => {
  await once(site.listen(0, '127.0.0.1'), 'listening');
  cluster = await startCluster('--brokers 1 --replicas 1 --shards 1 --services off'.split(' '));
  // The agent watches the machine that runs the tests, whose own trouble is not the subject here.
  const { rules } = (await cluster.json('/api/v1/alerts/rules')) as Json<'RuleList'>;
  const others = rules.filter(({ name }) => name !== 'check-down');
  for (const { name } of others) await put(`alerts/rules/${name}`, { off: true });
  browser = await launchBrowser();
  page = await browser.newPage({ viewport: { width: 1366, height: 768 } });
  await withoutAlertStream(page);
  problems = watchProblems(page);
});
test.after.each(() => page.unrouteAll({ behavior: 'ignoreErrors' }));
test.after(async () => {
  await browser?.close();
  await cluster.stop();
  site.close();
});

test('a new installation shows the first steps, and is green only once somebody would be told', async () => {
  await page.goto(cluster.url);
  await verdict('none', 'All is quiet, but nobody would be told');
  await page.getByText('0 of 5 done').waitFor();
  await page.locator('.cards [data-host][data-state="online"]').waitFor();
  assert.is(await page.locator('.failure-demo').count(), 0, 'one broker does not survive its crash');

  await put('alerts/receivers/ops', { url: siteUrl() });
  await put('checks/shop', { url: `${siteUrl()}/shop`, every: '1s', retries: 0, title: 'The <b>shop</b>' });
  await page.reload();
  await verdict('ok', 'Everything is all right');
  await page.getByText('2 of 5 done').waitFor();
  await page.getByRole('button', { name: 'Hide the steps' }).press('Enter');
  await page.locator('button:focus', { hasText: 'Show the first steps' }).waitFor();
});

test('it is not green while an answer fails, is incomplete, or does not come', async () => {
  const refuse = (route: Route) =>
    route.fulfill({ status: 503, json: { error: { code: 'UNAVAILABLE', message: 'no leader' } } });
  const incomplete = (answer: object) => ({
    ...answer,
    complete: false,
    reason: 'b2 is away',
    incompleteReason: 'b2 is away',
  });
  for (const path of ['alerts', 'hosts', 'checks', 'alerts/receivers']) {
    await alter(path, incomplete);
    await page.reload();
    await verdict('warn', `The ${path.replace('alerts/', '')} are not all known`);
    await page.unrouteAll({ behavior: 'ignoreErrors' });
  }
  await page.route('**/api/v1/alerts', refuse);
  await page.reload();
  await verdict('warn', 'The alerts cannot be read: no leader');
  assert.is(await page.locator('.tiles [data-tone="ok"]').count(), 0);
  await page.unrouteAll({ behavior: 'ignoreErrors' });

  const late = await browser.newPage();
  await withoutAlertStream(late);
  await late.clock.install();
  await late.goto(cluster.url);
  await late.locator('.verdict[data-tone="ok"]').waitFor();
  await late.route('**/api/v1/alerts', () => {});
  await late.clock.fastForward(30_000);
  await late.getByText('No data since').waitFor();
  await late.getByText('The state of the brokers is not known').waitFor();
  await late.getByText('last known: up').waitFor();
  await late.close();
});

test('a service that is only found takes the green away, until somebody dismisses it', async () => {
  const services = [{ name: 'redis', port: 6379, state: 'found', remedy: '--watch <all>' }] as const;
  const { hosts } = (await cluster.json('/api/v1/hosts')) as Json<'HostList'>;
  const withRedis = hosts.map((host) => ({ ...host, services }));
  await alter('hosts', (list: object) => ({ ...list, hosts: withRedis }));
  let dismissed = false;
  await page.route('**/api/v1/services/dismissals', (route) => {
    dismissed = (route.request().postDataJSON() as Json<'DismissalChange'> | null)?.dismissed ?? dismissed;
    return route.fulfill({ json: { dismissals: dismissed ? coverageOf(withRedis) : [], complete: true } });
  });
  await page.goto(cluster.url);
  await verdict('warn', 'is not watched');
  await page.getByText('--watch <all>').waitFor();
  await page.getByRole('button', { name: 'Dismiss… redis' }).click();
  await page.getByRole('button', { name: 'Dismiss', exact: true }).click();
  await verdict('ok', 'Dismissed, and not watched: redis');
  await page.getByRole('link', { name: 'Services 1 dismissed' }).click();
  await page.getByText('Dismissed · 1 service').click();
  await page.getByRole('button', { name: 'Undo redis' }).click();
  await page.getByText('Not watched · 1 service').waitFor();
});

test('one healthy server shows its upkeep, and nothing amber', async () => {
  await page.goto(cluster.url);
  await page.getByRole('link', { name: 'Upkeep No backups are scheduled' }).click();
  await page.locator('[data-topic="Version"]', { hasText: `vedette ${programVersion()}` }).waitFor();
  assert.match(await page.locator('.upkeep').innerText(), /1 agent runs .*free on broker.*Samples stay for 7 days/s);
  assert.is(await page.locator('main :is([data-tone="warn"], [data-tone="bad"], .notice)').count(), 0);
});

test('an outage is the headline, and one click leads to its alert', async () => {
  shopStatus = 502;
  await page.goto(cluster.url);
  await verdict('bad', 'is down: status 502');
  await page.locator('.tiles a', { hasText: '1 down The <b>shop</b>' }).waitFor();
  await expectAccessible(page);
  await page.getByRole('link', { name: 'See why' }).click();
  await page.locator('main:not(:has(.overview))', { hasText: 'status 502' }).waitFor();
});

test('the page of an alert names the alerts that began at the same time, also of other hosts', async () => {
  await alter<Json<'AlertList'>>('alerts', (list) => {
    const shop = list.alerts.find(({ rule }) => rule === 'check-down') as Json<'Alert'>;
    const other = (text: string, laterMs: number, severity = 'warning') => ({
      ...shop,
      id: text,
      text,
      severity,
      rule: text,
      host: 'db-1',
      hostId: 'db-1',
      beganMs: shop.beganMs + laterMs,
    });
    const others = [other('Redis is down', 30_000), other('A disk is full', -3_600_000), other('Watchdog', 0, 'info')];
    return { ...list, alerts: [{ ...shop, checkHost: '' }, ...others] };
  });
  await page.reload();
  const cause = page.getByRole('region', { name: 'Likely cause' });
  await cause.getByRole('heading', { name: '1 other alert began within two minutes' }).waitFor();
  assert.equal(await cause.getByRole('listitem').getByRole('link').allInnerTexts(), ['Redis is down']);
  await cause.getByText('No cause found').waitFor();
  await cause.getByText('Belongs to the host').waitFor();
});

test('the page of an alert quotes the line that tells its cause', async () => {
  await alter<Json<'AlertList'>>('alerts*', (list) => ({
    ...list,
    alerts: list.alerts.map((alert) => ({
      ...alert,
      cause: { kind: 'log', text: 'It has logged an error.', line: 'KeyError' },
    })),
  }));
  await page.reload();
  await page.getByRole('region', { name: 'Likely cause' }).getByText('KeyError').waitFor();
});

test('it shows who has taken an alert, and the note', async () => {
  await alter<Json<'AlertList'>>('alerts', (list) => {
    const taken = (id: string, by: string, note: string) => ({
      ...list.alerts[0],
      id,
      acknowledged: { by, note, atMs: 1 },
    });
    return { ...list, alerts: [taken('a', 'Anna', 'I roll <b>back</b>'), taken('b', 'Ben', 'I call them')] };
  });
  await page.goto(cluster.url);
  await page.locator('.verdict header', { hasText: /Acknowledged by Anna at .*: I roll <b>back<\/b>/ }).waitFor();
  await page.locator('.problems li', { hasText: /Acknowledged by Ben at .*: I call them/ }).waitFor();
});

test('with 1,000 hosts and 200 alerts, it names a site among them, and streams only the hosts of six cards', async () => {
  const ids = Array.from({ length: 1_000 }, (_, at) => `web-${at}`);
  await alter<Json<'HostList'>>('hosts', (list) => ({
    ...list,
    hosts: ids.map((hostId) => ({ ...list.hosts[0], hostId })),
  }));
  await alter<Json<'AlertList'>>('alerts', (list) => {
    const shop = list.alerts.find(({ rule }) => rule === 'check-down');
    const about = (id: string) => ({
      ...shop,
      id,
      hostId: id,
      host: id,
      rule: 'hot',
      text: `${id} is hot`,
      firedMs: Date.now(),
    });
    return { ...list, alerts: [...ids.slice(0, 199).map(about), shop] };
  });
  const sent: string[] = [];
  page.on('websocket', (socket) => socket.on('framesent', ({ payload }) => sent.push(String(payload))));
  await page.goto(cluster.url);
  await page.locator('.problems li', { hasText: 'is down: status 502' }).waitFor();
  await page
    .locator('.problems li', { hasText: 'and 186 more' })
    .getByRole('link', { name: 'web-2', exact: true })
    .waitFor();
  await page.locator('.cards [data-host]').nth(5).waitFor();
  assert.is(await page.locator('.fleet-marks [data-tone="bad"]').count(), 199);
  await until('it has subscribed', () => sent.some((text) => text.includes('"hosts"')));
  assert.equal(new Set(sent.join().match(/"(web-\d+|\*)"/g)), new Set(ids.slice(0, 6).map((id) => `"${id}"`)));
});

test('a site shows its requests, errors and time, and says that they are sampled', async () => {
  const figures = { 'site.requests': 20, 'site.errors': 5, 'site.duration': 0.12, 'site.sampled': 1 };
  const series = Object.entries(figures).map(([metric, value]) => ({
    group: { metric, host: 'web-1', site: '<b>shop' },
    values: [value],
  }));
  await page.route(/aggregate\?metric=site\./, (route) => route.fulfill({ json: { series } }));
  await page.goto(cluster.url);
  await page.locator('.site-requests tr', { hasText: /<b>shop web-1.*sampled.*20.*25.*120/ }).waitFor();
});

test('there were no errors in the browser', () => assert.equal(problems, []));

test.run();
