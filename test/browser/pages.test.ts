// level: slow
// watchdog: 600s
// needs: chromium
/// <reference lib="dom" />
// The pages in a real browser, with a cluster that is empty at first, and agents that start and stop.
import type { ChildProcess } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import type { Browser, Locator, Page } from 'playwright-core';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createFleet } from '../../bench/support/fleet.ts';
import { openForwarder } from '../../bench/support/forwarder.ts';
import { createMonitorClients } from '../../src/actors/transports/grpc/grpc-client.ts';
import { expectAccessible } from '../support/accessible.ts';
import {
  launchBrowser,
  query,
  systemMenu,
  titleOf,
  visit,
  watchProblems,
  withoutAlertStream,
} from '../support/browser.ts';
import { freePortBase } from '../../scenarios/engine/live/ports.ts';
import { startSite } from '../support/probe-servers.ts';
import { tempDirectory } from '../support/temp.ts';
import { until } from '../support/until.ts';
import { startVedette } from '../support/vedette-process.ts';

interface Context {
  url: string;
  /** Its gRPC address. */
  broker: string;
  browser: Browser;
  page: Page;
  /** Starts an agent that reports as `host`. */
  report: (host: string, ...flags: string[]) => ChildProcess;
  agents: Map<string, ChildProcess>;
  processes: ChildProcess[];
  /** Errors in the console of the browser. */
  problems: readonly string[];
}

const test = suite<Context>('pages');

/** A time zone in which it is about noon, so that the day is hours old and does not end during the tests. */
function zoneAtNoon(): string {
  const hoursBehind = new Date().getUTCHours() - 12;
  return `Etc/GMT${hoursBehind < 0 ? '' : '+'}${hoursBehind}`;
}

test.before(async (context) => {
  const base = await freePortBase(3);
  const [grpc, http, dashboard] = [1, 2, 3].map((port) => `127.0.0.1:${base + port}`) as [string, string, string];
  const shape = ['--peers', `b1=${grpc}`, '--replicas', '1', '--shards', '4', '--retention-bytes', '20G'];
  context.processes = [];
  const start = (...args: string[]) => {
    const { child } = startVedette(...args);
    context.processes.push(child);
    return child;
  };
  start('broker', '--id', 'b1', '--grpc', grpc, '--http', http, '--data', tempDirectory('broker'), ...shape);
  start('dashboard', '--brokers', grpc, '--listen', dashboard);
  context.agents = new Map();
  context.report = (host, ...flags) => {
    const data = tempDirectory(host);
    const child = start('agent', '--brokers', grpc, '--host-id', host, '--data', data, ...flags);
    context.agents.set(host, child);
    return child;
  };
  context.url = `http://${dashboard}`;
  context.broker = grpc;
  const isReady = () => fetch(`${context.url}/readyz`).then(({ ok }) => ok);
  await until('the dashboard is ready', () => isReady().catch(() => false), 40_000);

  context.browser = await launchBrowser();
  context.page = await context.browser.newPage({ viewport: { width: 1360, height: 850 }, timezoneId: zoneAtNoon() });
  context.page.setDefaultTimeout(30_000);
  context.problems = watchProblems(context.page);
});

test.after(async ({ browser, processes }) => {
  await browser.close();
  for (const child of processes) child.kill('SIGKILL');
});

const hostsOn = (page: Page) => page.locator('[data-host]').evaluateAll((all) => all.map((one) => one.dataset['host']));
const shows = (page: Page, hosts: readonly string[]) =>
  until(`the page shows ${hosts}`, async () => String(await hostsOn(page)) === String(hosts), 20_000);
const rowsOn = async (page: Page) => Number(await page.locator('.charts').getAttribute('data-rows'));
const rangeOn = async (page: Page) => Number(await query(page, 'to')) - Number(await query(page, 'from'));

/** Presses `g` and a letter. The letter must follow within a second, so it does not wait until the page has handled `g`. */
const goByKeys = (page: Page, letter: string) => Promise.all([page.keyboard.press('g'), page.keyboard.press(letter)]);

async function saveRule(page: Page): Promise<void> {
  await page.getByRole('button', { name: 'Save rule' }).click();
  await page.locator('dialog.rule').waitFor({ state: 'detached' });
}

const text = (key: string, value: string) => ({ key, value: { stringValue: value } });

async function sendOtlp(url: string, host: string, metrics: readonly object[]): Promise<void> {
  const resource = { attributes: [text('host.name', host)] };
  const body = JSON.stringify({ resourceMetrics: [{ resource, scopeMetrics: [{ metrics }] }] });
  const headers = { 'content-type': 'application/json' };
  const send = () => fetch(`${url}/otlp/v1/metrics`, { method: 'POST', headers, body });
  await until('the metrics are stored', async () => JSON.stringify(await (await send()).json()) === '{}', 40_000);
}

/** The chart with this title. */
const chart = (page: Page, title: string): Locator =>
  page.locator('.chart', { has: page.getByText(title, { exact: true }) });

/** Drags over a chart. @param from and `to`: parts of its width, from 0 to 1. */
async function drag(page: Page, title: string, from: number, to: number): Promise<void> {
  const plot = chart(page, title).locator('.plot');
  const box = await plot.boundingBox();
  assert.ok(box);
  const at = (part: number) => ({ x: part * box.width, y: box.height / 2 });
  await plot.dragTo(plot, { sourcePosition: at(from), targetPosition: at(to) });
}

test('an empty cluster shows how to add a host', async ({ page, url }) => {
  await page.goto(`${url}/hosts`);
  await page.getByText('No host has reported yet').waitFor();
  assert.match(await page.locator('main').innerText(), 'vedette agent --brokers');
  assert.is(await titleOf(page), 'Hosts · vedette');
});

test('the first page appears without the brokers, with less than a second of CPU time and 150 kB of script', async ({
  browser,
  url,
}) => {
  const page = await browser.newPage();
  // These requests never get a response.
  await page.route('**/api/**', () => {});
  // The elapsed time depends on the load of the machine, so it is printed but not checked.
  const devtools = await page.context().newCDPSession(page);
  await devtools.send('Performance.enable', { timeDomain: 'threadTicks' });
  const sizes: Promise<number>[] = [];
  page.on('response', (response) => {
    if (response.request().resourceType() === 'script') sizes.push(response.headerValue('content-length').then(Number));
  });
  await page.goto(url);
  await page.locator('main h1').waitFor();
  const paint = () => page.evaluate(() => performance.getEntriesByName('first-contentful-paint')[0]?.startTime ?? 0);
  await until('something is painted', async () => (await paint()) > 0);
  const { metrics } = await devtools.send('Performance.getMetrics');
  const cpuMs = Math.round(1000 * (metrics.find(({ name }) => name === 'TaskDuration')?.value ?? 0));
  const script = (await Promise.all(sizes)).reduce((sum, size) => sum + size, 0);
  const figures = `first paint after ${Math.round(await paint())} ms; ${cpuMs} ms of CPU; ${script} bytes of script`;
  await page.close();
  process.stdout.write(`\n# ${figures}\n`);
  assert.ok(cpuMs > 0 && cpuMs < 1_000, figures);
  assert.ok(script > 10_000 && script < 150_000, figures);
});

test('hosts appear with their values as soon as they report', async ({ page, report }) => {
  for (const host of ['web-2', 'web-10', 'db-1']) report(host);
  await shows(page, ['db-1', 'web-2', 'web-10']);
  const card = page.locator('[data-host="web-2"][data-state="online"]');
  await card.waitFor({ timeout: 20_000 });
  await until('its CPU and memory are shown', async () => /CPU\s*[<>\d.]+\s*%[\s\S]*\d %/.test(await card.innerText()));
  await until('the corner says live', async () => /live · \d+ ms/.test(await page.locator('.corner').innerText()));
});

test('search, filter and order are in the address, so a reload shows the same page; keyboard shortcuts work', async ({
  page,
}) => {
  await page.keyboard.press('/');
  await page.keyboard.type('web');
  await shows(page, ['web-2', 'web-10']);
  await page.getByRole('button', { name: 'Table' }).click();
  await page.getByRole('button', { name: 'Memory' }).click();
  await page.reload();
  await page.locator('th[aria-sort="descending"]', { hasText: 'Memory' }).waitFor();
  assert.is((await hostsOn(page)).length, 2);
  await page.getByRole('button', { name: 'Memory' }).click();
  await page.locator('th[aria-sort="ascending"]', { hasText: 'Memory' }).waitFor();

  await page.getByLabel('Search hosts').fill('nobody');
  await page.getByText('3 hosts are hidden by the search for “nobody”.').waitFor();
  await page.getByRole('button', { name: 'Show all' }).click();
  await until('all are shown', async () => (await hostsOn(page)).length === 3);
});

test('a click on the heat map opens that host', async ({ page }) => {
  await page.getByRole('button', { name: 'Heat map' }).click();
  const map = page.getByRole('img', { name: 'CPU of 3 hosts' });
  const box = await map.boundingBox();
  assert.ok(box);
  await map.hover({ position: { x: box.width - 4, y: 4 } });
  await until('the tooltip names the host', async () => /db-1 · /.test(await page.locator('.tip').innerText()));
  await map.click({ position: { x: box.width - 4, y: 4 } });
  await page.getByRole('heading', { name: 'db-1' }).waitFor();
  assert.is(await titleOf(page), 'db-1 · vedette');
});

test('dragging on one chart zooms all of them, and Escape returns to live', async ({ page }) => {
  await chart(page, 'CPU').locator('canvas').waitFor({ timeout: 15_000 });
  await page.getByRole('button', { name: '1 min', exact: true }).click();
  const before = await chart(page, 'Load').screenshot();
  await drag(page, 'CPU', 0.5, 0.9);
  const range = await rangeOn(page);
  assert.ok(range > 15_000 && range < 35_000, `${range} ms of a minute`);
  assert.not.equal(await chart(page, 'Load').screenshot(), before);
  // While zoomed, the chart does not move when new rows arrive.
  await page.mouse.move(0, 0);
  const zoomed = await chart(page, 'Load').screenshot();
  const rows = await rowsOn(page);
  await until('a new row has arrived', async () => (await rowsOn(page)) > rows);
  await page.getByText(/\d s behind/).waitFor();
  assert.equal(await chart(page, 'Load').screenshot(), zoomed);
  await page.keyboard.press('Escape');
  assert.is(await query(page, 'from'), null);
  assert.is(await query(page, 'window'), '60');
});

test('the back button undoes a zoom, and the arrow keys show earlier and later times', async ({ page }) => {
  await drag(page, 'CPU', 0.5, 0.9);
  assert.ok(await query(page, 'from'));
  await page.goBack();
  await page.getByRole('button', { name: 'Hold' }).waitFor();
  assert.is(await query(page, 'window'), '60');

  await page.keyboard.press('ArrowLeft');
  await page.getByText(/[23]\d s behind/).waitFor();
  assert.is(await rangeOn(page), 60_000);
  await page.keyboard.press('ArrowRight');
  await page.keyboard.press('ArrowRight');
  await page.getByRole('button', { name: 'Hold' }).waitFor();

  await page.getByRole('link', { name: 'Hosts' }).first().click();
  await page.locator('[data-host]').first().waitFor();
  await page.getByRole('link', { name: 'db-1', exact: true }).click();
  await page.getByRole('heading', { name: 'db-1' }).waitFor();
  await page.goBack();
  await page.getByRole('heading', { name: 'Hosts', exact: true }).waitFor();
  assert.is((await hostsOn(page)).length, 3, 'the hosts are there at once');
  await page.goForward();
  await chart(page, 'CPU').locator('canvas').waitFor();
});

test('the space bar pauses the charts, and continues with the newest rows', async ({ page }) => {
  await page.keyboard.press('Space');
  await page.getByRole('button', { name: 'Back to live' }).waitFor();
  const paused = await rowsOn(page);
  await until('rows still arrive', async () => (await rowsOn(page)) >= paused + 2);
  await page.keyboard.press('Space');
  await page.getByRole('button', { name: 'Hold' }).waitFor();
});

test('the calendar shows a whole day, with the highest values of each step', async ({ page }) => {
  const peaks = page.waitForResponse((response) => /fn=max.*system\.cpu/.test(response.url()) && response.ok());
  const { midnight, today } = await page.evaluate(() => {
    const date = new Date();
    return { midnight: date.setHours(0, 0, 0, 0), today: [date.getFullYear(), date.getMonth() + 1, date.getDate()] };
  });
  await page.getByLabel('Day').fill(today.map((part) => String(part).padStart(2, '0')).join('-'));
  const { columns } = (await (await peaks).json()) as { columns: readonly { metric: string }[] };
  assert.ok(columns.some(({ metric }) => metric === 'system.cpu.utilization'));
  assert.is(Number(await query(page, 'from')), midnight);
  await page.getByText('The pale bands reach from the lowest to the highest value').waitFor();
  await page.getByText('for 400 days, or less if the files exceed 20 GiB.').waitFor();
  await page.getByRole('button', { name: 'Back to live' }).click();
  assert.is(await query(page, 'from'), null);
});

test('the calendar does not keep a day from before the retention', async ({ page }) => {
  const day = page.getByLabel('Day');
  await day.fill('2001-02-03');
  await page.getByRole('heading', { level: 1 }).click();
  assert.equal([await day.inputValue(), await query(page, 'from')], ['', null]);
});

test('the pointer shows the values at the same time in all charts', async ({ page }) => {
  await chart(page, 'Memory').locator('.plot').hover();
  await until('each chart has the cursor', async () => {
    const [cursors, charts] = await Promise.all([page.locator('.cursor').count(), page.locator('.plot').count()]);
    return charts > 3 && cursors === charts;
  });
  assert.match(await page.locator('.cursor time').innerText(), /^\d\d:\d\d:\d\d$/);
  await page.mouse.move(0, 0);
});

test('a host that has stopped is shown as offline, with its last values in grey', async ({ page, url, agents }) => {
  await goByKeys(page, 'h');
  await page.locator('[data-host="web-10"]').waitFor();
  agents.get('web-10')?.kill('SIGKILL');
  const dead = page.locator('[data-host="web-10"][data-state="offline"][data-old="true"]');
  await dead.waitFor({ timeout: 60_000 });
  const shownSeconds = Number(/offline (\d+) s/.exec(await dead.innerText())?.[1]);
  const { stateSince } = (await (await fetch(`${url}/api/v1/hosts/web-10`)).json()) as { stateSince: number };
  // The last heartbeat is more than ten seconds older.
  assert.ok(shownSeconds <= (Date.now() - stateSince) / 1000 + 5, `${shownSeconds} s count from the change of state`);
  assert.match(await dead.innerText(), /\d\s*%/);
  await page.getByRole('button', { name: '1 offline' }).click();
  await shows(page, ['web-10']);
});

test('a deleted host disappears from the list', async ({ page }) => {
  await page.getByRole('button', { name: 'Delete web-10' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Delete' }).click();
  await page.getByText('No host matches').waitFor();
  await page.getByRole('button', { name: 'Show all' }).click();
  await shows(page, ['db-1', 'web-2']);
});

test('a warning names the addresses of two machines with the same host id', async ({ page, report }) => {
  const twin = report('db-1');
  await page.locator('[data-host="db-1"]', { hasText: '2 agents, one id' }).waitFor({ timeout: 30_000 });
  await page.getByRole('link', { name: 'db-1', exact: true }).click();
  await page.getByText(/2 agents report as db-1, from 127\.0\.0\.1:\d+ and 127\.0\.0\.1:\d+/).waitFor();
  twin.kill('SIGKILL');
});

test('a host that only reports by OTLP has a chart for each metric, which loads when it is visible', async ({
  page,
  url,
}) => {
  const seconds = Math.floor(Date.now() / 1000);
  const points = (values: readonly number[], attributes: readonly object[] = []) =>
    values.map((asDouble, at) => ({ asDouble, attributes, timeUnixNano: `${seconds - 20 + 10 * at}000000000` }));
  const metrics = Array.from({ length: 1_000 }, (_, at) => ({
    name: `queue_${at}`,
    gauge: { dataPoints: ['in', 'out'].flatMap((way) => points([at, at + 1], [text('way', way)])) },
  }));
  const jobs = { name: 'jobs', sum: { isMonotonic: true, aggregationTemporality: 2, dataPoints: points([0, 50]) } };
  await sendOtlp(url, 'exporter-1', [jobs, ...metrics]);

  let requests = 0;
  page.on('request', (request) => (requests += Number(/metrics=(queue|jobs)_/.test(request.url()))));
  // The legends have the values at the end of the range.
  await visit(page, `${url}/hosts/exporter-1?from=${(seconds - 300) * 1000}&to=${(seconds - 9) * 1000}`);
  await page.getByText('1001', { exact: true }).waitFor();
  await chart(page, 'jobs_total').getByText('5/s').waitFor();
  assert.ok(requests < 50, `${requests} charts were loaded`);
  await page.getByLabel('Search metrics').fill('queue 999');
  await chart(page, 'queue_999').getByText('out1 k').waitFor();
  assert.is(await page.locator('.metric').count(), 1);
  assert.is(await query(page, 'metric'), 'queue 999');
  // Shortcuts do not work while a field has the focus.
  await page.getByLabel('Search metrics').blur();
});

test('the page of a host says that earlier rows are missing until they arrive', async ({ browser, url }) => {
  const page = await browser.newPage();
  const error = { code: 'UNAVAILABLE', message: 'no broker could answer' };
  await page.route(/hosts\/exporter-1\/metrics/, (route) => route.fulfill({ status: 503, json: { error } }));
  await page.goto(`${url}/hosts/exporter-1`);
  const note = page.getByText('Could not load the rows: no broker could answer');
  await note.waitFor();
  await page.unrouteAll();
  await note.waitFor({ state: 'detached' });
  await page.close();
});

test('the cluster page shows the brokers, the leader and recent events', async ({ page }) => {
  await goByKeys(page, 'c');
  const broker = page.locator('[data-broker="b1"]');
  await broker.getByText('leader').waitFor();
  await broker.filter({ hasText: '4 of 4' }).waitFor();
  await page.getByText('b1 was elected leader of the cluster').waitFor();
  await page.getByText('db-1 is online').first().waitFor();
});

test('the page of a broker draws its pauses by cause', async ({ browser, url }) => {
  const page = await browser.newPage();
  await page.goto(`${url}/hosts/vedette%2Fb1`);
  for (const line of ['no_core', 'blocked', 'garbage_collection', 'own work'])
    await chart(page, 'Time in pauses').getByText(line).waitFor();
  await page.close();
});

test('the cluster page says which history a broker lacks', async ({ page }) => {
  const gaps = { broker: 'b1', missingFiles: 2, acceptedFiles: 0, copyingShards: 1, fromMs: 0, toMs: Date.now() };
  await page.route('**/api/v1/cluster/status', async (route) => {
    const status = (await (await route.fetch()).json()) as object;
    await route.fulfill({ json: { ...status, missingHistory: [gaps] } });
  });
  try {
    await page.getByText(/b1 lacks 2 history files, with rows up to .* accept-loss b1/).waitFor();
    await page.getByText('b1 has not copied all history of 1 shard yet').waitFor();
  } finally {
    await page.unrouteAll({ behavior: 'wait' });
  }
});

test('an alert rule can be written in PromQL, and changed later', async ({ page, url }) => {
  await goByKeys(page, 'a');
  await page.getByRole('link', { name: /^Rules/ }).click();
  await page.getByRole('button', { name: 'New rule' }).click();
  await page.getByRole('button', { name: 'Write PromQL' }).click();
  await page.getByLabel('PromQL').fill('avg by (instance) (system_cpu_utilization_ratio');
  await page.getByText('parse error').waitFor();
  await page.getByLabel('PromQL').fill('avg by (instance) (system_cpu_utilization_ratio)');
  await page.getByLabel('Name of the rule').fill('busy');
  await saveRule(page);
  await page.getByRole('button', { name: 'busy', exact: true }).click();
  assert.is(await page.getByLabel('PromQL').inputValue(), 'avg by (instance) (system_cpu_utilization_ratio)');
  await page.getByLabel('Threshold').fill('95');
  await saveRule(page);
  await until('the change is stored', async () => {
    const { rule } = (await (await fetch(`${url}/api/v1/alerts/rules/busy`)).json()) as { rule: { threshold: number } };
    return rule.threshold === 95;
  });
});

test('a rule is saved with the threshold that is shown, and editing a query does not add a threshold', async ({
  page,
  url,
}) => {
  await page.getByRole('button', { name: 'New rule' }).click();
  const [threshold, save] = [page.getByLabel('Threshold'), page.getByRole('button', { name: 'Save rule' })];
  await threshold.fill('');
  await save.click();
  await page.getByText('Enter a threshold.').waitFor();
  await threshold.pressSequentially('900');
  await page.getByText('CPU is never above 100 %.').waitFor();
  await threshold.fill('60');
  await page
    .getByText(/^\d hosts? reported this for about \d+ min in the last day\. In that time, the rule would have /)
    .waitFor();
  await saveRule(page);
  await page.getByRole('button', { name: 'cpu-any-above-60', exact: true }).waitFor();

  const down = `${url}/api/v1/alerts/rules/down`;
  const stored = async () => (await (await fetch(down)).json()) as { version: number; rule: object };
  const headers = { 'Content-Type': 'application/json' };
  await fetch(down, { method: 'PUT', headers, body: JSON.stringify({ promql: 'up == 0', for: '5m' }) });
  const { version, rule } = await stored();
  await page.getByRole('button', { name: 'down', exact: true }).click();
  await saveRule(page);
  await until('the rule is stored again', async () => (await stored()).version > version);
  assert.equal((await stored()).rule, rule);
});

test('an alert can be silenced before it fires, and the silence can be ended', async ({ page, url }) => {
  const headers = { 'Content-Type': 'application/json' };
  const rule = { metric: 'system.memory.usage', threshold: 1, for: '1h', message: '{host} uses memory' };
  await fetch(`${url}/api/v1/alerts/rules/memory`, { method: 'PUT', headers, body: JSON.stringify(rule) });
  await visit(page, `${url}/alerts?q=web-2+uses+memory`);
  const card = page.getByRole('article').filter({ hasText: 'web-2 uses memory' }).first();
  await card.getByText('web-2 uses memory').click();
  await page.getByText('It is sent when it has lasted for 1 h.').waitFor();
  await page.getByRole('button', { name: 'Silence…' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Silence' }).click();
  await page.getByText('Silenced until').waitFor();
  page.once('dialog', (question) => void question.accept());
  await page.getByRole('button', { name: 'End silence' }).click();
  await page.getByText('Silenced until').waitFor({ state: 'detached' });
  await page.goBack();
  await fetch(`${url}/api/v1/alerts/rules/memory`, { method: 'DELETE', headers });
});

test('an alert is acknowledged in its row, and a host is silenced on its page', async ({ page, url }) => {
  const headers = { 'Content-Type': 'application/json' };
  const annotations = {
    ...{ summary: '{{ $labels.instance }} <b>is alive</b>', description: 'It <i>reports</i>.' },
    ...{ runbook_url: 'https://example.com/alive', dashboard_url: 'javascript:alert(1)' },
  };
  const rule = { promql: 'up{instance="web-2"}', prometheus: { name: 'alive', annotations } };
  await fetch(`${url}/api/v1/alerts/rules/alive`, { method: 'PUT', headers, body: JSON.stringify(rule) });
  const card = page.getByRole('article').filter({ hasText: 'web-2 <b>is alive</b>' });
  await page.getByLabel('Find an alert').fill('');
  await card.getByRole('button', { name: 'Acknowledge' }).click();
  await card.getByText('✓ a local user').waitFor();
  await card.getByText('is alive').click();
  const part = page.getByRole('region', { name: 'Rule alive' });
  await part.getByText('It <i>reports</i>.').waitFor();
  const links = await part.getByRole('link').evaluateAll((all) => all.map((link) => link.getAttribute('href')));
  assert.equal(links.slice(1), ['https://example.com/alive']);
  await page.getByRole('link', { name: 'Open web-2' }).click();
  await fetch(`${url}/api/v1/alerts/rules/alive`, { method: 'DELETE', headers });

  await page.getByRole('button', { name: 'Silence', exact: true }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Silence' }).click();
  await page.getByText(/^silenced until .*\d\d:\d\d/).waitFor();
  // If any alert is active, the dialog stays open to say which it matches.
  await page.keyboard.press('Escape');
  page.once('dialog', (question) => void question.accept());
  await page.getByRole('button', { name: 'End silence' }).click();
  await page.getByText(/^silenced until/).waitFor({ state: 'detached' });
});

test('a change on the page keeps the fields of a receiver and a rule that the form does not show', async ({
  page,
  url,
}) => {
  const path = `${url}/api/v1/alerts`;
  const put = (name: string, body: object) =>
    fetch(`${path}/${name}`, {
      method: 'PUT',
      headers: { 'Content-Type': 'application/json' },
      body: JSON.stringify(body),
    });
  const get = async (name: string) => (await (await fetch(`${path}/${name}`)).json()) as Record<string, object>;
  await put('receivers/ops', { url: 'http://127.0.0.1:1/a', proxy: 'none', match: { hosts: ['no body'] } });
  await put('rules/big', { metric: 'system.memory.usage', threshold: '1000 GiB', each: 'series', to: ['ops'] });
  const [{ receivers }, { rule }] = [await get('receivers'), await get('rules/big')];
  await visit(page, `${url}/alerts?tab=receivers`);
  await page.getByRole('button', { name: 'ops', exact: true }).click();
  await page.getByLabel('Remind every').fill('4h');
  await page.getByRole('button', { name: 'Save receiver' }).click();
  await page.getByRole('dialog').getByText('no host matches "no body"').waitFor();
  await page.getByRole('dialog').getByRole('button', { name: 'Close' }).click();
  await page.getByText('again every 4 h').waitFor();
  const withoutVersion = (list: unknown) => ({ ...(list as object[])[0], version: 0 });
  assert.equal(withoutVersion((await get('receivers'))['receivers']), { ...withoutVersion(receivers), repeat: '4h' });
  await page.getByRole('link', { name: /^Rules/ }).click();
  await page.getByRole('button', { name: 'big', exact: true }).click();
  await page.getByLabel('Severity').fill('critical');
  await saveRule(page);
  assert.equal((await get('rules/big'))['rule'], { ...rule, severity: 'critical' });
  await fetch(`${path}/receivers/ops`, { method: 'DELETE' });
});

test('a failing rule shows its error, and a new silence says which alerts it matches', async ({ page, url }) => {
  const [path, headers] = [`${url}/api/v1/alerts/rules`, { 'Content-Type': 'application/json' }];
  const rules = {
    broken: { promql: 'vector(1) / on () (label_replace(vector(1), "a", "1", "", "") or vector(1))' },
    always: { promql: 'vector(1)', message: 'one is one' },
  };
  for (const [name, rule] of Object.entries(rules))
    await fetch(`${path}/${name}`, { method: 'PUT', headers, body: JSON.stringify(rule) });
  await visit(page, `${url}/alerts`);
  await page.getByRole('article').filter({ hasText: 'one is one' }).waitFor();
  await page.getByText(/^The rule broken fails: .*duplicate series/).waitFor();
  await page.getByRole('link', { name: /^Silences/ }).click();
  await page.getByRole('button', { name: 'Plan a silence' }).click();
  const dialog = page.getByRole('dialog');
  await dialog.getByLabel('Matchers').fill('alertname=~"alw.*"');
  await dialog.getByRole('button', { name: 'Silence' }).click();
  await dialog.getByText(/It matches 1 of \d+ active alerts?:one is one/).waitFor();
  await dialog.getByRole('button', { name: 'Close' }).click();
  for (const name of Object.keys(rules)) await fetch(`${path}/${name}`, { method: 'DELETE', headers });
});

test('the bell on the chart of a counter creates a rule for its rate', async ({ page, url }) => {
  await visit(page, `${url}/hosts/db-1`);
  await page.getByText('Memory and kernel').click();
  // Charts below the screen are not drawn yet.
  await page.locator('[data-metric="system.process.created"]').scrollIntoViewIfNeeded();
  await page.getByRole('button', { name: 'Alert me about New processes' }).click();
  await page.getByLabel('Threshold').fill('500');
  await saveRule(page);
  await until('the rule is stored', async () => {
    const { rules } = (await (await fetch(`${url}/api/v1/alerts/rules`)).json()) as {
      rules: { rule: { metric: string; fn: string } }[];
    };
    return rules.some(({ rule }) => rule.metric === 'system.process.created' && rule.fn === 'rate');
  });
  // A second rule with the same name must not replace the first.
  await page.getByRole('button', { name: 'Alert me about New processes' }).click();
  await page.getByLabel('Threshold').fill('500');
  await page.getByRole('button', { name: 'Save rule' }).click();
  await page.getByText('There is already a rule').waitFor();
  await visit(page, `${url}/alerts?tab=receivers`);
});

test('a host that has been offline for hours still has charts', async ({ page, url, broker }) => {
  const fleet = { ...createFleet(1, 1), metrics: ['system.cpu.load_average.1m'] };
  const clients = createMonitorClients();
  const lane = openForwarder(clients.get(broker), fleet, 'past');
  await lane.room();
  await lane.send(fleet.report([0], [Date.now() - 7_260_000, Date.now() - 7_200_000]));
  lane.close();
  clients.close();
  await visit(page, `${url}/hosts/host-0?window=21600`);
  await chart(page, 'Load').locator('.plot').waitFor();
});

test('a range on a chart says what has changed, and its address opens the same answer', async ({
  page,
  url,
  broker,
}) => {
  const clients = createMonitorClients();
  const lane = openForwarder(
    clients.get(broker),
    { ...createFleet(1, 1), metrics: ['system.cpu.load_average.1m'] },
    'step',
  );
  const end = Math.floor(Date.now() / 1000) * 1000;
  const timestamps = Array.from({ length: 100 }, (_, at) => end - (99 - at) * 1000);
  await lane.room();
  await lane.send({
    timestamps,
    hosts: [{ host: 'stepped', values: Float64Array.from(timestamps, (_, at) => (at < 70 ? 1 : 9)) }],
  });
  lane.close();
  clients.close();
  await visit(page, `${url}/hosts/stepped?from=${end - 100_000}&to=${end}`);
  const plot = chart(page, 'Load').locator('.plot');
  await plot.waitFor();
  const { x = 0, y = 0, width = 0 } = (await plot.boundingBox()) ?? {};
  await page.mouse.move(x + 0.77 * width, y + 50);
  await page.mouse.down();
  await page.mouse.move(x + width - 5, y + 50, { steps: 3 });
  await page.mouse.up();
  await page.getByRole('button', { name: 'What changed?' }).click();
  const row = page.getByRole('region', { name: 'Changes' }).locator('tbody tr');
  assert.match(await row.innerText(), /^system\.cpu\.load_average\.1m\s+1\.\d+\s+9\s/);
  await page.reload();
  await row.locator('svg').waitFor();
  await page.keyboard.press('Escape');
  await until('the answer is closed', async () => (await query(page, 'explain')) === null);

  // The link in a notification opens this page, so it has the sentence of the alert.
  const explanation = { text: 'In its last minute, `hog` used 1 GiB more memory.', startMs: end - 29_000, endMs: end };
  const alert = { id: 'a', rule: 'host-offline', host: 'stepped', hostId: 'stepped', state: 'firing', ruleNow: null };
  const json = {
    alerts: [{ ...alert, labels: {}, silencedBy: [], firedMs: end, explanation }],
    past: [],
    complete: true,
  };
  const silence = await withoutAlertStream(page);
  await page.route('**/api/v1/alerts', (route) => route.fulfill({ json }));
  await page.reload();
  await page.getByText('hog used 1 GiB more memory').getByRole('link', { name: 'All changes' }).click();
  assert.match(await row.innerText(), /^system\.cpu\.load_average\.1m\s+1\s+9\s/);
  await page.unroute('**/api/v1/alerts');
  await silence.dispose();
});

test('when one part of a stack is hidden, the others close the gap', async ({ page, url }) => {
  // The used memory of this machine may be less than a pixel high.
  const end = Math.floor(Date.now() / 1000);
  const dataPoints = ['used', 'cached'].flatMap((state) =>
    Array.from({ length: 21 }, (_, at) => ({
      asDouble: 2 ** 30,
      attributes: [text('system.memory.state', state)],
      timeUnixNano: `${end - 20 + at}000000000`,
    })),
  );
  const limit = { asDouble: 2 ** 32, timeUnixNano: `${end - 10}000000000` };
  await sendOtlp(url, 'exporter-2', [
    { name: 'system.memory.usage', unit: 'By', gauge: { dataPoints } },
    { name: 'system.memory.limit', unit: 'By', gauge: { dataPoints: [limit] } },
  ]);
  await page.goto(`${url}/hosts/exporter-2?from=${end - 20}000&to=${end}000`);
  const memory = chart(page, 'Memory');
  /** The colour just above the bottom of the chart, near the newest row. */
  const lowest = () =>
    memory.locator('canvas').evaluate((element) => {
      const canvas = element as HTMLCanvasElement;
      const ratio = canvas.width / canvas.clientWidth;
      const pixel = canvas.getContext('2d')?.getImageData(canvas.width - 4, canvas.height - 23 * ratio, 1, 1);
      return String(pixel?.data);
    });
  const isTransparent = (colour: string) => colour.endsWith(',0');
  let used = '';
  await until('the newest row is drawn', async () => !isTransparent((used = await lowest())));
  await memory.getByRole('button', { name: 'used' }).click();
  await until('another part is drawn at the bottom', async () => {
    const colour = await lowest();
    return colour !== used && !isTransparent(colour);
  });
  await memory.getByRole('button', { name: 'used' }).click();
  await until('the hidden part is back', async () => (await lowest()) === used);
});

test('a check is added from an address, changed and deleted, and a job gets its command', async (context) => {
  const { page, url, report } = context;
  const agent = report('checker', '--run-checks');
  const port = await startSite();
  await visit(page, `${url}/checks`);
  await page.getByText('Nothing is checked yet').waitFor();
  await page.getByLabel('URL to check').fill(`ops:secret@127.0.0.1:${port}/echo`);
  await page.keyboard.press('Enter');
  const site = page.locator(`[data-check="127.0.0.1-${port}"]`);
  await site.getByRole('img', { name: 'up', exact: true }).first().waitFor();
  await site.getByRole('link', { name: 'checker' }).waitFor();
  assert.not.match(await page.content(), 'ops:secret');
  await site.getByRole('button', { name: `Web site on 127.0.0.1:${port}` }).waitFor();

  async function expect(field: string, value: string, shown: string): Promise<void> {
    await site.getByRole('button', { name: 'Edit' }).click();
    // A run may time out on a busy machine, and the next one must come before the wait ends.
    await page.getByLabel('Every').fill('10s');
    await page.getByLabel('Expected status').fill('');
    await page.getByLabel(field).fill(value);
    await page.getByRole('button', { name: 'Save check' }).click();
    await site.getByText(shown).first().waitFor();
  }
  await expect('Expected status', '204, 400 - 499', 'down: status 200');
  await site.getByRole('table', { name: 'Outages' }).getByText('status 200').waitFor();
  await expectAccessible(page);
  await expect('Title', '<b>Echo</b>', '<b>Echo</b>');
  await expect('Body to send', 'key=1', 'POST with a body');
  await expect('Forbidden text', 'error', 'forbids “error” · POST with a body');
  // The site still gets the password that the page never saw.
  await expect('Expected text', btoa('ops:secret'), 'expects “');
  await site.getByRole('img', { name: 'up', exact: true }).first().waitFor();
  page.once('dialog', (question) => void question.accept().catch(() => {}));
  await site.getByRole('button', { name: 'Delete' }).click();
  await site.waitFor({ state: 'detached' });
  agent.kill('SIGKILL');

  await page.getByRole('button', { name: 'Watch a scheduled job' }).click();
  await page.getByLabel('Name').fill('Nightly backup');
  await expectAccessible(page);
  await page.getByRole('button', { name: 'Save check' }).click();
  const command = await page.locator('[data-check="nightly-backup"] code').innerText();
  assert.ok((await fetch(command.split(' ').at(-1)?.replace('$?', '0') ?? '')).ok);
  await page.locator('[data-check="nightly-backup"][data-state="up"]').waitFor();
  await page.getByRole('table', { name: 'Runs' }).getByText('success').waitFor();
  await page.getByRole('button', { name: 'Pause' }).press('Enter');
  await page.locator(':focus', { hasText: 'Resume' }).waitFor();
  await expectAccessible(page);
});

test('the page Targets shows what an agent scrapes and drops, and the other sources keep their address', async (context) => {
  const { page, url, report } = context;
  await visit(page, `${url}/targets`);
  await page.getByText('No agent scrapes a target').waitFor();
  const [closed, file] = [(await freePortBase(1)) + 1, `${tempDirectory('scrape')}/prometheus.yml`];
  const job = {
    ...{ job_name: 'shop', scrape_interval: '1s', params: { token: ['hunter22'] } },
    static_configs: [{ targets: [`127.0.0.1:${closed}`, 'old.test:1'], labels: { __meta_team: '<b>pay</b>' } }],
    relabel_configs: [{ source_labels: ['__address__'], regex: 'old.*', action: 'drop' }],
  };
  writeFileSync(file, JSON.stringify({ scrape_configs: [job] }));
  const agent = report(
    'scraper',
    '--scrape-config',
    file,
    '--scrape',
    `self=${url}/metrics`,
    '--scrape-interval',
    '1s',
  );
  const down = page.locator('[data-job="shop"] [data-health="down"]');
  await down.getByText(/refused/i).waitFor();
  await page.locator('[data-job="self"] [data-health="up"]').getByRole('link', { name: 'scraper' }).waitFor();
  await down.getByRole('button').click();
  await down.getByText('<b>pay</b>').waitFor();
  assert.not.match(await page.content(), 'hunter22');
  await page.getByLabel('Search targets').fill('job=self');
  await down.waitFor({ state: 'detached' });
  await page.getByRole('button', { name: 'Dropped' }).click();
  await page.locator('[data-health="dropped"]').getByText('old.test:1').waitFor();
  await visit(page, `${url}/hosts?kind=target&q=job=shop`);
  await page.locator(`[data-target="127.0.0.1:${closed}"]`).waitFor();
  assert.is(await page.locator('.entry-tabs [aria-current]').innerText(), 'Targets');
  agent.kill('SIGKILL');
});

test('the keyboard reaches the content at once', async ({ page, url }) => {
  await page.goto(`${url}/hosts?q=web-2&as=table`);
  await page.locator('.fleet [data-host="web-2"]').waitFor();
  const isInContent = () => page.evaluate(() => document.activeElement?.closest('main') !== null);
  for (const key of ['Tab', 'Enter', 'Tab']) await page.keyboard.press(key);
  assert.ok(await isInContent(), 'after the skip link');

  await page.locator('.system-menu summary').press('Enter');
  for (const key of ['Tab', 'Escape']) await page.keyboard.press(key);
  assert.is(await page.locator('.system-menu:not([open]) summary:focus').count(), 1);
  await (await systemMenu(page)).getByRole('link', { name: 'Cluster' }).press('Enter');
  assert.is(await titleOf(page), 'Cluster · vedette');
  assert.ok(await isInContent(), 'on the next page');
  assert.is(await page.locator('.system-menu[open]').count(), 0);
});

test('the menu switches the theme', async ({ page }) => {
  const theme = () => page.evaluate(() => document.documentElement.dataset['theme']);
  const before = await theme();
  await (await systemMenu(page)).getByRole('button', { name: /Switch to the .* theme/ }).click();
  assert.not.equal(await theme(), before);
});

test('there were no errors in the browser', ({ problems }) => {
  // One request was for a host that does not exist, one for a query that is not complete, and one for a rule whose name is taken.
  assert.equal(
    problems.filter((problem) => !/status of 40[049]/.test(problem)),
    [],
  );
});

test.run();
