// level: slow
// watchdog: 240s
// needs: chromium
/// <reference lib="dom" />
// Dashboards and annotations in a real browser, with synthetic hosts.
import type { Browser, Page } from 'playwright-core';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { Json } from '../../src/actors/base/api/table/json.ts';
import { launchBrowser, query, titleOf, visit, watchProblems } from '../support/browser.ts';
import { type ClusterProcess, startCluster } from '../support/cluster-process.ts';
import { until } from '../support/until.ts';

const test = suite('dashboards');
const NAME = 'Größe 100 %?';
const MEMORY = 'system_memory_utilization_ratio';
const MARKUP = '<img src=x onerror=alert(1)> 1.4';

let cluster: ClusterProcess;
let browser: Browser;
let page: Page;
let problems: readonly string[];

async function send<Answer>(method: string, path: string, body?: object): Promise<Answer> {
  const json = { headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body) };
  const response = await fetch(`${cluster.url}/api/v1/${path}`, { method, ...(body && json) });
  assert.is(response.status, 200);
  return (await response.json()) as Answer;
}
const PATH = `dashboards/${encodeURIComponent(NAME)}`;
const stored = () => send<Json<'Dashboard'>>('GET', PATH);
const press = (name: string) => page.getByRole('button', { name, exact: true }).last().click();

async function shows(selector: string, ...texts: string[]): Promise<void> {
  const isShown = async () => String(await page.locator(selector).allTextContents()) === String(texts);
  await until(`${selector} has ${texts.join()}`, isShown, 30_000);
}

test.before(async () => {
  [cluster, browser] = await Promise.all([
    startCluster('--brokers 1 --replicas 1 --shards 1 --hosts 4'.split(' ')),
    launchBrowser(),
  ]);
  page = await browser.newPage({ viewport: { width: 1360, height: 850 } });
  page.setDefaultTimeout(30_000);
  page.on('dialog', (dialog) => void dialog.accept());
  problems = watchProblems(page);
});

test.after(async () => {
  await browser.close();
  await cluster.stop();
});

test('a view of Explore is saved under a name, and follows the chosen hosts', async () => {
  await page.goto(`${cluster.url}/explore?q=${MEMORY}&name={{instance}}`);
  await press('Save');
  await page.getByLabel('Dashboard', { exact: true }).fill(NAME);
  await page.getByLabel('Title of the panel').fill('Memory');
  await page.getByLabel('The new dashboard opens with the hosts').fill('web-1, web-2');
  await press('Save');
  await shows('.dashboard .legend span', 'web-1', 'web-2');
  assert.is(await titleOf(page), `${NAME} · vedette`);

  await page.getByRole('searchbox').fill('web-2, web.1, "} or vector(1) #');
  await page.keyboard.press('Enter');
  await shows('.dashboard .legend span', 'web-2');
  assert.match((await query(page, 'hosts')) ?? '', 'web-2, ');
});

test('a save that has failed, or whose answer was lost, is tried again and adds one panel', async () => {
  await send('PUT', 'dashboards/twice', { panels: [] });
  await visit(page, `${cluster.url}/explore?q=${MEMORY}`);
  const unavailable = { status: 503, json: { error: { code: 'UNAVAILABLE', message: 'no proposal was committed' } } };
  await page.route('**/api/v1/dashboards', (route) => route.fulfill(unavailable));
  let saves = 0;
  await page.route('**/api/v1/dashboards/twice', async (route) => {
    if (route.request().method() !== 'PUT' || ++saves > 1) return route.continue();
    await route.fetch();
    await route.fulfill(unavailable);
  });
  await press('Save');
  await page.getByLabel('Dashboard', { exact: true }).fill('twice');
  await page.locator('dialog').getByRole('button', { name: 'Save' }).click();
  await page.getByText('The change is not confirmed').waitFor();
  await press('Save');
  await page.waitForURL('**/dashboards/twice');
  await page.locator('.dashboard .legend span').first().waitFor();
  assert.is((await send<Json<'Dashboard'>>('GET', 'dashboards/twice')).panels.length, 1);
  await page.unrouteAll({ behavior: 'ignoreErrors' });
  await send('DELETE', 'dashboards/twice');
});

test('a move whose answer was lost is not offered again once the page shows it', async () => {
  const panels = ['A', 'B', 'C'].map((title) => ({ title, queries: [{ promql: MEMORY }] }));
  await send('PUT', 'dashboards/moved', { panels });
  await visit(page, `${cluster.url}/dashboards/moved?edit=1`);
  await page.route('**/api/v1/dashboards/moved', async (route) => {
    if (route.request().method() !== 'PUT') return route.continue();
    await route.fetch();
    await route.fulfill({ status: 503, json: { error: { code: 'UNAVAILABLE', message: 'the answer is lost' } } });
  });
  await press('Move down: A');
  await page.getByRole('button', { name: 'Move up: B', disabled: true }).waitFor();
  assert.is(await page.getByText('The change is not confirmed').count(), 0);
  await page.unrouteAll({ behavior: 'ignoreErrors' });
  await send('DELETE', 'dashboards/moved');
});

test('a variable that a panel uses is not removed, and the page names the panel at once', async () => {
  const panels = [{ title: 'Memory', queries: [{ promql: `${MEMORY}{instance="$h"}` }] }];
  await send('PUT', 'dashboards/used', { panels, variables: [{ name: 'h', kind: 'text' }] });
  await visit(page, `${cluster.url}/dashboards/used?edit=1`);
  await press('Remove $h');
  await page.getByText('First change or remove what uses $h: Memory.').waitFor();
  await send('DELETE', 'dashboards/used');
});

test('a live chart of a week asks for whole steps, and still shows a host that has just begun', async () => {
  const asked = page.waitForRequest(/query_range/);
  await visit(page, `${cluster.url}/explore?q=${MEMORY}{instance="web-1"}&name={{instance}}&window=604800`);
  const form = new URLSearchParams((await asked).postData() ?? '');
  const [start = 1, end = 1, step = 0] = ['start', 'end', 'step'].map((name) => Number(form.get(name)));
  assert.equal([step, start % step, end % step], [1_800, 0, 0]);
  await shows('.results .legend span', 'web-1');
});

test('a live panel and the list of alerts stay current without requests', async () => {
  await send('PUT', 'dashboards/clock', {
    panels: [{ title: 'Clock', kind: 'number', query: 'vector(time() % 900)' }],
  });
  await visit(page, `${cluster.url}/dashboards/clock`);
  const panel = page.locator('.panel-place', { hasText: /\d/ });
  await panel.waitFor();
  await page.route(/\/api\/v1\/(query|query_range|alerts)$/, () => {});
  await send('PUT', 'alerts/rules/streamed', { promql: 'vector(1)', for: '0s' });
  const shown = new Set<string>();
  await until('the number changes twice', async () => shown.add(await panel.innerText()).size > 2, 30_000);
  await page.locator('nav a[href="/alerts"]').first().click();
  await page.locator('main').getByText('streamed').first().waitFor();
  await page.unrouteAll({ behavior: 'ignoreErrors' });
  for (const path of ['dashboards/clock', 'alerts/rules/streamed']) await send('DELETE', path);
});

test('panels are moved and edited, but an unseen change is not overwritten', async () => {
  const { panels } = await stored();
  await send('PUT', PATH, { hosts: ['web-1'], panels: [...panels, { title: 'One', kind: 'number', query: '1' }] });
  await visit(page, `${cluster.url}/${PATH}?edit=1`);
  await press('Move up: One');
  await shows('.dashboard h2', 'One', 'Memory');

  await page.getByRole('link', { name: 'Edit in Explore: Memory' }).click();
  await shows('.results .legend span', 'web-1');
  await press('Table');
  await press('Save');
  await press('Save');
  await page.locator('.dashboard table').waitFor();
  const edited = await stored();
  assert.equal(edited.panels[1], { ...panels[0], kind: 'table' });

  await press('Edit');
  await page.getByRole('link', { name: 'Edit in Explore: One' }).click();
  await send('PUT', PATH, { ...edited, panels });
  await press('Save');
  await press('Save');
  await page.getByText('has changed since you opened this panel').waitFor();
  assert.equal((await stored()).panels, panels);
});

test('an annotation appears as text on the charts of its hosts, and on no others', async () => {
  await visit(page, `${cluster.url}/${PATH}`);
  await shows('.dashboard .legend span', 'web-1');
  await send('POST', 'annotations', { text: 'of another host', hosts: ['web-2'], atMs: Date.now() - 200_000 });
  await send('POST', 'annotations', { text: MARKUP, hosts: ['w*-1'] });
  await shows('.annotation-mark', MARKUP);

  await visit(page, `${cluster.url}/hosts/web-2`);
  await page.locator('.annotation-mark > button').first().hover();
  await shows('.annotation-mark li p:first-child', 'of another host');
  await press('Delete the annotation');
  await shows('.annotation-mark');
});

test('a label may choose more hosts than an address can name', async () => {
  const attribute = (key: string, stringValue: string) => ({ key, value: { stringValue } });
  const gauge = { dataPoints: [{ timeUnixNano: `${Date.now()}000000`, asDouble: 1 }] };
  const resourceMetrics = Array.from({ length: 200 }, (_, at) => ({
    resource: { attributes: [attribute('host.name', `${'long.'.repeat(18)}${at}`), attribute('cloud.region', 'eu')] },
    scopeMetrics: [{ metrics: [{ name: 'jobs', gauge }] }],
  }));
  const json = { headers: { 'Content-Type': 'application/json' }, body: JSON.stringify({ resourceMetrics }) };
  assert.is((await fetch(`${cluster.url}/otlp/v1/metrics`, { method: 'POST', ...json })).status, 200);
  const isListed = async () => (await send<{ hosts: unknown[] }>('GET', 'hosts')).hosts.length > 200;
  await until('the hosts are listed', isListed, 30_000);
  const written = 'sum(jobs{instance=~"$hosts"})';
  await send('PUT', PATH, { hosts: ['cloud.region=eu'], panels: [{ kind: 'number', query: written }] });
  await visit(page, `${cluster.url}/${PATH}`);
  await shows('.result-numbers b', '200');
  await shows('.dashboard h2', written);

  await press('Hold');
  await press('What changed?');
  await page.getByText('200 hosts are too many to name').waitFor();
  await page.getByText('series compared with').waitFor();

  await page.getByRole('link', { name: 'Open in Explore' }).click();
  await shows('.explore .result-numbers b', '200');
  assert.equal([await query(page, 'q'), await query(page, 'hosts')], [written, 'cloud.region=eu']);
});

test('the list deletes a dashboard', async () => {
  await page.getByRole('link', { name: 'Dashboards' }).click();
  await press(`Delete ${NAME}`);
  await page.getByText('No dashboard is saved yet').waitFor();
  assert.equal(problems, []);
});

test.run();
