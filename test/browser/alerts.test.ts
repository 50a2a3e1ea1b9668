// level: slow
// watchdog: 300s
// needs: chromium
/// <reference lib="dom" />
// The page "Alerts" with many alerts, and the way from a message to its acknowledgement on a phone.
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import type { Browser, Locator, Page } from 'playwright-core';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { Json } from '../../src/actors/base/api/table/json.ts';
import { expectAccessible } from '../support/accessible.ts';
import { launchBrowser, visit, watchProblems } from '../support/browser.ts';
import { type ClusterProcess, startCluster } from '../support/cluster-process.ts';
import { failJob } from '../support/failed-job.ts';
import { until } from '../support/until.ts';

const test = suite('the page of alerts');
let cluster: ClusterProcess;
let browser: Browser;
let page: Page;
let problems: readonly string[];

/** The link in the message about each rule. */
const links = new Map<string, string>();
/** Likewise, the page of the alert. */
const pages = new Map<string, string>();
const webhook = createServer((request, response) => {
  void text(request).then((body) => {
    for (const alert of JSON.parse(body).alerts) {
      links.set(alert.rule, alert.link);
      pages.set(alert.rule, alert.page);
    }
    response.end();
  });
});

const JSON_TYPE = { 'Content-Type': 'application/json' };

async function put(path: string, body: object) {
  const response = await fetch(`${cluster.url}/api/v1/${path}`, {
    method: 'PUT',
    headers: JSON_TYPE,
    body: JSON.stringify(body),
  });
  assert.ok(response.ok, await response.text());
}
const queues = (...names: string[]) =>
  names.map((name) => `label_replace(vector(1), "queue", "${name}", "", "")`).join(' or ');
const alertsOf = async (name: string) =>
  ((await cluster.json('/api/v1/alerts')) as Partial<Json<'AlertList'>>).alerts?.filter(({ rule }) => rule === name) ??
  [];
const bottomOf = (part: Locator) => part.evaluate((element) => element.getBoundingClientRect().bottom);
const button = (name: string) => page.getByRole('button', { name, exact: true });

test.before(async () => {
  await once(webhook.listen(0, '127.0.0.1'), 'listening');
  cluster = await startCluster('--brokers 1 --replicas 1 --shards 1 --hosts 1'.split(' '));
  await put('alerts/receivers/ops', {
    url: `http://127.0.0.1:${(webhook.address() as AddressInfo).port}`,
    dashboard: cluster.url,
  });
  await put('checks/shop', { url: `${cluster.url}/api/nothing`, every: '1s' });
  for (const name of ['memory', 'twin'])
    await put(`alerts/rules/${name}`, { metric: 'system.memory.utilization', hosts: ['web-1'], threshold: 0 });
  await put('alerts/rules/whole', { promql: 'vector(1)', severity: 'critical' });
  await put('alerts/rules/many', { promql: queues('a', 'b', 'c', 'd', 'e'), severity: 'P1' });
  for (let at = 0; at < 20; at++) await put(`alerts/rules/q${at}`, { promql: queues('a&b #1'), severity: 'info' });
  browser = await launchBrowser();
  page = await browser.newPage({ viewport: { width: 1366, height: 768 } });
  problems = watchProblems(page);
  await until('all are sent', () => ['check-down', 'memory', 'twin', 'q19'].every((rule) => links.has(rule)), 90_000);
});
test.after(async () => {
  await browser?.close();
  await cluster.stop();
  webhook.close();
});

test('twenty rows fit on a laptop, and similar alerts share one', async () => {
  await page.goto(`${cluster.url}/alerts`);
  // A busy machine causes notices, which move the list.
  await page.addStyleTag({ content: '.notice { display: none }' });
  assert.ok((await bottomOf(page.locator('.alert-row').nth(19))) <= 768);
  const group = page.locator('.alert-group', { hasText: 'many' });
  await group.getByText(/queue=a.*queue=e/).waitFor();
  await expectAccessible(page);
  await group.getByText('5 alerts').click();
  assert.is(await group.locator('.alert').count(), 5);
  await button('Acknowledge 5').click();
  await until(
    'all are acknowledged',
    async () => (await group.locator('[data-state="acknowledged"]').count()) === 5,
    30_000,
  );
  assert.ok(
    (await bottomOf(group)) < (await bottomOf(page.locator('.alert', { hasText: 'q19' }))),
    'it keeps its place',
  );
});

test('the tab and the search are in the address, and a built-in rule keeps its words when it is off', async () => {
  await page.getByRole('link', { name: 'Rules' }).click();
  await page.getByLabel('Find a rule').fill('raid degraded');
  await page.reload();
  await page.getByRole('switch').click();
  await page.locator('[data-active="false"]').getByText('A software RAID is degraded or has failed').waitFor();
  await page.goBack();
  await page.getByText('5 alerts').waitFor();
});

test('of two alerts with the same text, that of the link is first and marked', async () => {
  for (const rule of ['memory', 'twin']) {
    await visit(page, links.get(rule) ?? '');
    await page.locator('.alerts-here > :first-child', { hasText: `${rule} · from your link` }).waitFor();
    assert.is(await page.getByText('from your link').count(), 1);
  }
});

test('on a phone, one tap after the link in a message acknowledges its alert', async () => {
  await page.setViewportSize({ width: 420, height: 700 });
  for (const rule of ['memory', 'check-down', 'whole', 'q7']) {
    await page.goto(pages.get(rule) ?? '');
    const first = button('Acknowledge').first();
    assert.ok((await bottomOf(first)) <= 700, rule);
    await first.click();
    await until(
      `${rule} is acknowledged`,
      async () => (await alertsOf(rule))[0]?.acknowledged?.by === 'a local user',
      30_000,
    );
  }
});

test('by keyboard, an acknowledgement gets a note and is undone, and the focus stays', async () => {
  const focused = (name: string) => button(name).and(page.locator(':focus')).waitFor();
  await visit(page, pages.get('q8') ?? '');
  await button('Acknowledge').press('Enter');
  await focused('Add a note');
  await page.keyboard.press('Enter');
  await page.getByRole('textbox', { name: 'Note' }).fill('<b>on it</b>');
  await page.keyboard.press('Enter');
  await focused('Edit note');
  await page.getByRole('region', { name: 'Who was told' }).getByText('<b>on it</b>').waitFor();
  await expectAccessible(page);
  await button('Undo').press('Enter');
  await focused('Acknowledge');
  const audit = JSON.stringify(await cluster.json('/api/v1/audit'));
  assert.match(audit, 'undid the acknowledgement of the alert q8/');
  assert.match(audit, 'with the note \\"<b>on it</b>');
});

test('the link to an alert that is no longer kept leads to its host at that time', async () => {
  await visit(page, `${cluster.url}/alerts/gone?host=web-1&at=1700000000000`);
  await page.getByRole('heading', { name: 'This alert is no longer listed' }).waitFor();
  const href = await page.getByRole('link', { name: /^web-1 at / }).getAttribute('href');
  assert.is(href, '/hosts/web-1?from=1699999100000&to=1700000300000');
});

test('a link by the id of an alert leads to its page, which shows its end', async () => {
  await visit(page, links.get('q7') ?? '');
  await page.getByRole('heading', { name: /^q7 of/ }).waitFor();
  await put('alerts/rules/q7', { promql: queues('a&b #1'), off: true });
  await page.getByText('ended at').waitFor();
  await page.getByText('was told of the end').waitFor();
  await put('alerts/rules/q7', { promql: queues('a&b #1') });
  await page.getByRole('link', { name: 'It began again' }).waitFor();
  await expectAccessible(page);
  await page.getByRole('link', { name: 'History' }).click();
  await page.locator('.alert', { hasText: 'q7' }).waitFor();
});

test('a failing job is accepted as normal on its page, and that is undone in the list', async () => {
  await page.goto(pages.get('memory') ?? '');
  await page.waitForResponse('**/api/v1/alerts/acceptable?*');
  assert.is(await button('This is normal').count(), 0);

  await page.goto(`${cluster.url}/alerts?${new URLSearchParams({ alert: await failJob(cluster.url, 'batch') })}`);
  await button('This is normal').waitFor();
  await button('This is normal').click();
  await page.getByRole('dialog').getByText('report.service (exit code 1)').waitFor();
  await button('Accept').click();
  await page.getByText('Accepted as normal by a local user').waitFor();
  await page.getByText('ended at').waitFor();
  await button('This is normal').waitFor({ state: 'detached' });
  await expectAccessible(page);

  await visit(page, `${cluster.url}/alerts?tab=silences`);
  const undo = page.getByRole('button', { name: /^Undo: .*report\.service/ });
  await undo.waitFor();
  await expectAccessible(page);
  await undo.click();
  await page.getByText('Nothing is accepted as normal.').waitFor();
  const audit = JSON.stringify(await cluster.json('/api/v1/audit'));
  assert.match(audit, /accepted the alert unit-failed\/batch.* as normal/);
  assert.match(audit, /undid the acceptance \w+: A systemd unit has failed on batch/);
});

test('on a phone, the controls of Hosts take two lines until they are opened', async () => {
  await visit(page, `${cluster.url}/hosts`);
  await button('Options').waitFor();
  assert.ok(((await page.locator('.head').boundingBox())?.height ?? 700) < 80);
  await button('Options').click();
  await button('Table').click();
  await page.locator('.fleet').waitFor();
});

test('each role sees only the buttons that it may use', async () => {
  for (const [role, expected] of [
    ['viewer', ['Drill']],
    ['operator', ['Acknowledge', 'Silence…', 'Plan a silence', 'Silence', 'Drill']],
  ] as const) {
    await page.route('**/api/v1/session', (route) => route.fulfill({ json: { token: { id: '1', name: '', role } } }));
    await page.goto(`${cluster.url}/alerts?rule=q1`);
    await page.locator('.session').waitFor({ state: 'attached' });
    await page.locator('.alert-text').click();
    await page.getByRole('region', { name: 'Who was told' }).waitFor();
    const buttons = () => page.locator('main button:not([aria-expanded])').allInnerTexts();
    const seen = await buttons();
    await page.goBack();
    for (const name of ['Rules', 'Silences', 'Receivers 1']) {
      await page.getByRole('link', { name }).click();
      seen.push(...(await buttons()));
    }
    assert.equal(
      seen.filter((name) => !name.startsWith('Show more')),
      expected,
    );
  }
  assert.equal(problems, []);
});

test('an admin sets up a rotation with hours and an override, sees who is on call, and runs a drill', async () => {
  await page.unroute('**/api/v1/session');
  for (const name of ['ana', 'ben'])
    await put(`alerts/receivers/${name}`, { url: `${cluster.url}/api/nothing`, after: '1h' });
  await page.goto(`${cluster.url}/alerts?tab=receivers`);
  await button('New receiver').click();
  const dialog = page.getByRole('dialog');
  await dialog.getByLabel('Name').fill('pager');
  await dialog.getByLabel('Kind').selectOption('rotation');
  await dialog.getByLabel('Receivers, in the order').fill('ana, ben');
  await dialog.getByLabel('The first shift begins').fill('2024-01-01T09:00');
  await dialog.getByLabel('Time zone of the shifts').fill('Europe/Berlin');
  await button('Add override').click();
  await dialog.getByLabel('On duty instead').fill('ben');
  await dialog.getByLabel('From').fill('2024-02-01T00:00');
  await dialog.getByLabel('Until').fill('2099-01-01T00:00');
  await button('Add hours').click();
  for (const day of ['sat', 'sun']) await dialog.getByLabel(day, { exact: true }).check();
  await dialog.getByRole('group', { name: 'Hours 1' }).getByLabel('From').fill('00:00');
  await dialog.getByLabel('To', { exact: true }).fill('00:00');
  await button('Save receiver').click();
  await button('Close').click();
  await page.getByRole('region', { name: 'On call' }).getByText('pager ben').waitFor();

  const stored = async () => {
    const { during, rotation } = (await cluster.json('/api/v1/alerts/receivers/pager')) as unknown as Json<'Receiver'>;
    return { during, rotation };
  };
  const first = await stored();
  assert.equal([first.during?.[0]?.days.length, first.during?.[0]?.to], [7, '24:00']);
  await button('pager').click();
  await button('Save receiver').click();
  await button('Close').click();
  assert.equal(await stored(), first);

  await button('Drill').click();
  await dialog.getByLabel('Host or check').fill('web-1');
  await dialog.getByLabel('It fires at').fill('sun 03:00');
  await button('Run drill').click();
  await dialog.getByText('ben (on duty for pager)').waitFor();
  assert.equal(await dialog.getByLabel('Told', { exact: true }).locator('dt').allInnerTexts(), [
    'at once',
    'after 1 h',
  ]);
  assert.equal(problems, []);
});

test('an admin adds an inhibition, and gives a check a parent', async () => {
  await visit(page, `${cluster.url}/alerts?tab=inhibitions`);
  await page.getByText('offline-host').waitFor();
  await button('New inhibition').click();
  const dialog = page.getByRole('dialog');
  await dialog.getByLabel('Name').fill('memory-first');
  await dialog.getByLabel('While this alert fires').fill('alertname="memory"');
  await dialog.getByLabel('Hold back these').fill('alertname=~"twin"');
  await dialog.getByLabel('If these labels are equal').fill('instance');
  await button('Save inhibition').click();
  await button('memory-first').waitFor();
  assert.match((await alertsOf('twin'))[0]?.heldBy ?? '', /^memory\/web-1\//);

  await put('checks/router', { heartbeat: '1h' });
  await visit(page, `${cluster.url}/checks?check=shop`);
  await button('Edit').click();
  await dialog.getByLabel('Belongs to the host').fill('web-1');
  await dialog.getByLabel('Depends on the checks').fill('router');
  await button('Save check').click();
  await page.getByText('belongs to web-1 · depends on router').waitFor();
});

test('jobs are not in one group with sites', async () => {
  // The checks of one host would be one outage.
  for (const name of ['blog', 'docs', 'wiki'])
    await put(`checks/${name}`, { url: `${cluster.url}/api/nothing`, every: '1s', host: '' });
  await put('checks/backup', { heartbeat: '1h' });
  await fetch(`${cluster.url}/api/v1/checks/backup/ping?status=down`, { method: 'POST' });
  await visit(page, `${cluster.url}/alerts`);
  await page.locator('.alert', { hasText: 'Check backup is down' }).waitFor();
  await page.locator('.alert-group', { hasText: '3 sites blog, docs, wiki' }).waitFor();
});

test('an e-mail address leads to the fields for mail, which are tested before saving and edited without the password', async () => {
  await visit(page, `${cluster.url}/alerts?tab=receivers`);
  await page.getByLabel('Name of the receiver').fill('Ops mail');
  await page.getByLabel('URL of the receiver').fill('ops@example.com');
  await button('Add').click();
  const dialog = page.getByRole('dialog');
  const closed = createServer();
  await once(closed.listen(0, '127.0.0.1'), 'listening');
  const fields = { Sender: 'mon@example.com', 'Mail server': '127.0.0.1', User: 'bot', Password: 'p#ss/word' };
  for (const [label, value] of Object.entries(fields)) await dialog.getByLabel(label, { exact: true }).fill(value);
  await dialog.getByLabel('Port').fill(String((closed.address() as AddressInfo).port));
  await once(closed.close(), 'close');
  await button('Send a test').click();
  await dialog.getByText('did not accept the message').waitFor();
  await expectAccessible(page);
  await button('Save receiver').click();
  await button('Close').click();
  await button('ops-mail').click();
  await dialog.getByLabel('Recipients').fill('ops@example.com ana@example.com');
  await button('Save receiver').click();
  await button('Close').click();
  await page.getByText('to ops@example.com, ana@example.com').waitFor();
  await button('ops-mail').click();
  await dialog.getByLabel('Mail server').fill('localhost');
  await button('Save receiver').click();
  await dialog.getByText('write Password in full: it is kept only for the same server').waitFor();
});

test('a question names what a deletion affects, such as the week-long silence of a whole host', async () => {
  async function questionOf(name: string): Promise<string> {
    let question = '';
    await until('the page knows what depends on it', async () => {
      page.once('dialog', (dialog) => {
        question = dialog.message();
        void dialog.dismiss();
      });
      await button(name).click();
      return !question.includes('does not know');
    });
    return question;
  }
  await page.setViewportSize({ width: 1366, height: 768 });
  await put('silences/move', { hosts: ['web-1'], for: '7d', why: 'the move' });
  await page.goto(pages.get('twin') ?? '');
  assert.match(await questionOf('End silence'), /web-1, everything · until .* · the move/);
  await fetch(`${cluster.url}/api/v1/silences/move`, { method: 'DELETE', headers: JSON_TYPE });
  await put('alerts/rules/paged', { promql: 'vector(1) > 2', to: ['ops'] });
  await page.goto(`${cluster.url}/alerts?tab=receivers`);
  assert.match(await questionOf('Delete ops'), 'It is the only receiver of these rules: paged');
  await put('status-pages/acme', { checks: { Shop: 'shop' } });
  await page.goto(`${cluster.url}/checks?check=shop`);
  assert.match(await questionOf('Delete'), '/status/acme');
});

test('after a lost answer, the second attempt leaves one silence, one token and one check', async () => {
  const other = await browser.newPage();
  async function sendTwice(path: string, action: string, list: string): Promise<number> {
    const count = async () => ((await cluster.json(`/api/v1/${list}`)) as Record<string, unknown[]>)[list]?.length ?? 0;
    const before = await count();
    await other.route(`**/api/v1/${path}`, (route) =>
      route.request().method() === 'GET' ? route.continue() : route.fetch().then(() => route.abort()),
    );
    const press = () => other.getByRole('button', { name: action, exact: true }).click();
    await press();
    await other.getByText('It is safe to try again').waitFor();
    await other.unrouteAll({ behavior: 'wait' });
    await press();
    await other.locator('[aria-busy="true"]').waitFor({ state: 'detached' });
    assert.is(await other.getByRole('alert').count(), 0, path);
    return (await count()) - before;
  }
  await other.goto(`${cluster.url}/alerts?tab=silences`);
  await other.getByLabel('Hosts to silence').fill('db-*');
  assert.is(await sendTwice('silences', 'Silence', 'silences'), 1);
  await other.goto(`${cluster.url}/settings?tab=tokens`);
  await other.getByRole('button', { name: 'New token' }).click();
  await other.getByLabel('Name').fill('ci');
  // The page asks before it revokes the token of the first attempt.
  other.once('dialog', (question) => void question.accept());
  assert.is(await sendTwice('tokens', 'Create token', 'tokens'), 1);
  await other.goto(`${cluster.url}/checks`);
  await other.getByRole('button', { name: 'Watch a scheduled job' }).click();
  await other.getByLabel('Name').fill('Weekly report');
  assert.is(await sendTwice('checks/*', 'Save check', 'checks'), 1);
  await other.close();
});

test.run();
