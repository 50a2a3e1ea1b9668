// level: slow
// watchdog: 240s
// needs: chromium
/// <reference lib="dom" />
// The variables, the layout and Edit of a dashboard, and dropped files, in a real browser.
import type { Browser, Page } from 'playwright-core';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { Json } from '../../src/actors/base/api/table/json.ts';
import { launchBrowser, query, visit, watchProblems } from '../support/browser.ts';
import { type ClusterProcess, startCluster } from '../support/cluster-process.ts';
import { until } from '../support/until.ts';

const test = suite('dashboard variables');

let cluster: ClusterProcess;
let browser: Browser;
let page: Page;
let problems: readonly string[];
/** The queries that panels have sent. */
const asked: string[] = [];

const place = (x: number, y: number, width: number, height: number) => ({ place: { x, y, width, height } });
const SUM = 'sum(jobs{team="$team", queue=~"$queue"})';
const QUEUES = {
  variables: [
    { name: 'team', kind: 'query', query: 'label_values(jobs, team)', selected: ['of another cluster'] },
    { name: 'queue', kind: 'query', query: 'label_values(jobs{team="$team"}, queue)', multiple: true, all: true },
  ],
  panels: [
    { title: 'Factor', kind: 'number', query: '7', ...place(12, 40, 12, 4) },
    { title: 'Sum', kind: 'number', queries: [{ promql: SUM, stepMin: '1m' }], decimals: 0, ...place(0, 40, 12, 4) },
    { title: 'Queue $queue', kind: 'row', repeat: 'queue', folded: true },
    { title: 'Jobs of $queue', kind: 'number', query: 'max(jobs{queue=~"$queue"})', ...place(0, 0, 8, 4) },
  ],
};

async function send(method: string, path: string, body?: object): Promise<Json<'Dashboard'>> {
  const json = { headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body) };
  const response = await fetch(`${cluster.url}/${path}`, { method, ...(body && json) });
  const text = await response.text();
  assert.is(response.status, 200, text);
  return JSON.parse(text) as Json<'Dashboard'>;
}
const stored = (name = 'Queues') => send('GET', `api/v1/dashboards/${name}`);
const press = (name: string | RegExp) => page.getByRole('button', { name, exact: true }).last().click();
const option = (name: string) => page.getByRole('option', { name, exact: true }).click();
const cell = (title: string) => page.locator('.dashboard section', { has: page.getByText(title, { exact: true }) });
const boxOf = async (title: string) => (await cell(title).boundingBox()) ?? { x: -1, y: -1, width: 0, height: 0 };
const showsFigure = (title: string, figure: string) => cell(title).getByText(figure, { exact: true }).waitFor();

async function shows(selector: string, ...texts: string[]): Promise<void> {
  const isShown = async () => String(await page.locator(selector).allTextContents()) === String(texts);
  await until(`${selector} has ${texts.join()}`, isShown, 30_000);
}
async function saveDialog(): Promise<void> {
  await press('Save');
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  await page.locator('.dashboard[aria-busy="false"]').waitFor();
}

test.before(async () => {
  [cluster, browser] = await Promise.all([
    startCluster('--brokers 1 --replicas 1 --shards 1 --hosts 0'.split(' ')),
    launchBrowser(),
  ]);
  const attributes = (labels: Record<string, string>) =>
    Object.entries(labels).map(([key, stringValue]) => ({ key, value: { stringValue } }));
  const timeUnixNano = `${Date.now() - 5_000}000000`;
  const point = (asDouble: number, labels: Record<string, string>) => ({
    timeUnixNano,
    asDouble,
    attributes: attributes(labels),
  });
  const jobs = [
    point(1, { team: 'mail', queue: 'in' }),
    point(2, { team: 'mail', queue: 'out (eu)' }),
    point(10, { team: 'pay', queue: 'cards' }),
    point(20, { team: 'shop', queue: 'carts' }),
  ];
  const pods = Array.from({ length: 5_000 }, (_, at) => point(at, { pod: `pod-${at}` }));
  const metrics = Object.entries({ jobs, pods }).map(([name, dataPoints]) => ({ name, gauge: { dataPoints } }));
  const resource = { attributes: attributes({ 'host.name': 'worker' }) };
  await send('POST', 'otlp/v1/metrics', { resourceMetrics: [{ resource, scopeMetrics: [{ metrics }] }] });
  await send('PUT', 'api/v1/dashboards/Queues', QUEUES);
  page = await browser.newPage({ viewport: { width: 1360, height: 850 } });
  page.setDefaultTimeout(30_000);
  page.on('request', (request) => void asked.push(...new URLSearchParams(request.postData() ?? '').getAll('query')));
  problems = watchProblems(page);
});

test.after(async () => {
  await browser.close();
  await cluster.stop();
});

test('a dashboard opens with values that exist, in the places of its file, and a folded row asks nothing', async () => {
  await page.goto(`${cluster.url}/dashboards/Queues`);
  await shows('.variable button', 'mail', 'All');
  await showsFigure('Sum', '3');
  await shows('.dashboard-row h2', 'Queue in', 'Queue out (eu)');
  const filled = 'sum(jobs{team="mail", queue=~"(in|out \\\\(eu\\\\))"})';
  assert.equal([...new Set(asked)].sort(), ['7', filled]);
  const explore = await cell('Sum').getByRole('link', { name: 'Open in Explore' }).getAttribute('href');
  assert.is(new URL(explore ?? '', cluster.url).searchParams.get('q'), filled);

  const [sum, factor] = [await boxOf('Sum'), await boxOf('Factor')];
  assert.equal([factor.y, factor.x - sum.x - sum.width, sum.height], [sum.y, 8, 4 * 38 - 8]);
  await press('Queue out (eu)');
  await page.reload();
  await showsFigure('Jobs of out (eu)', '2');

  await page.setViewportSize({ width: 420, height: 850 });
  const [first, second] = [await boxOf('Sum'), await boxOf('Factor')];
  assert.equal([second.x, second.y], [first.x, first.y + first.height + 8]);
  await page.setViewportSize({ width: 1360, height: 850 });
});

test('a choice loads the variables after it, a list that is no longer wanted is given up, and the address has it all', async () => {
  await visit(page, `${cluster.url}/dashboards/Queues?var-queue=out+(eu)&from=now-6h&to=now`);
  await showsFigure('Sum', '2');
  assert.is(await query(page, 'window'), '21600');
  await page.route(/queue\/values.*pay/, () => {});
  const givenUp = page.waitForEvent('requestfailed', (request) => /queue\/values.*pay/.test(request.url()));
  await press('team: mail');
  await option('pay');
  await press('team: pay');
  await option('shop');
  await showsFigure('Sum', '20');
  await givenUp;
  await page.unrouteAll({ behavior: 'ignoreErrors' });
  await shows('.dashboard-row h2', 'Queue carts');
  assert.equal([await query(page, 'var-team'), await query(page, 'var-queue')], ['shop', '$__all']);
  assert.equal(
    asked.filter((promql) => /pay|shop.*out/.test(promql)),
    [],
  );

  await visit(page, `${cluster.url}/dashboards/Queues?var-team=mail&var-queue=in&var-queue=gone`);
  await showsFigure('Sum', '1');
  await page.getByText('not in the list').waitFor();
  await press('queue: in + gone');
  await option('out (eu)');
  await showsFigure('Sum', '3');
});

test('one of 5,000 values is chosen by keyboard, and each limit and mistake says so', async () => {
  await send('PUT', 'api/v1/dashboards/Pods', {
    variables: [
      { name: 'pod', kind: 'query', query: 'label_values(pods, pod)', sort: 'number', all: true },
      { name: 'top', kind: 'query', query: 'query_result(topk(1, pods))', regex: '/pod="([^"]+)/' },
      { name: 'a', kind: 'query', query: 'label_values(up{x="$b"}, y)' },
      { name: 'b', kind: 'query', query: 'label_values(up{x="$a"}, y)' },
      { name: 'plus', kind: 'text', selected: ['1'] },
    ],
    panels: [
      { title: 'Circle', query: 'up{y="$a"}', ...place(0, 0, 24, 3) },
      { title: '$pod', kind: 'number', repeat: 'pod', query: 'pods{pod=~"$pod"} + $plus', ...place(0, 3, 6, 8) },
    ],
  });
  await visit(page, `${cluster.url}/dashboards/Pods`);
  await page.getByText('only the first 100 of the 5000 values of $pod').waitFor();
  await page.getByText('It waits for $b, but the variables use each other in a circle').waitFor();
  await page.getByText('It needs $a, which is not known').waitFor();
  await page.getByRole('button', { name: 'top: pod-4999' }).waitFor();
  await showsFigure('pod-2', '3');
  assert.not(
    asked.some((promql) => promql.includes('pod-99')),
    'a panel below the screen has asked',
  );

  await page.getByRole('button', { name: 'pod: All' }).press('Enter');
  await page.getByText('Type to search the other 4,801.').waitFor();
  await page.keyboard.type('pod-432');
  for (const key of ['ArrowDown', 'ArrowDown', 'Enter']) await page.keyboard.press(key);
  await shows('.variable button:focus', 'pod-4321');
  await page.getByLabel('plus').fill('-4300');
  await page.keyboard.press('Enter');
  await showsFigure('pod-4321', '21');
});

test('Edit changes a panel and the variables, and no way of saving loses a field', async () => {
  const before = await stored();
  const [factor, sum, ...others] = before.panels;
  await visit(page, `${cluster.url}/dashboards/Queues?edit=1&var-team=pay`);
  await press('Change: Sum');
  await page.getByLabel('Width').fill('6');
  await page.getByLabel('Kind').selectOption('Gauge');
  await page.getByLabel('Unit').selectOption('By');
  await press('Add a threshold');
  await page.getByLabel('Threshold 1', { exact: true }).fill('0.5');
  await saveDialog();
  await until('the panel is narrow', async () => (await boxOf('Sum')).width < 400, 30_000);
  await press('Move down: Sum');
  await until('the panel has moved', async () => (await boxOf('Sum')).x > 600, 30_000);
  const gauge = { ...sum, kind: 'gauge', unit: 'By', thresholds: [{ from: 0.5, color: 'red' }], ...place(12, 0, 6, 4) };
  assert.equal((await stored()).panels, [{ ...factor, ...place(0, 0, 12, 4) }, gauge, ...others]);

  await press('Add a variable');
  await page.getByLabel('Name').fill('step');
  await page.getByLabel('Kind').selectOption('Interval');
  await page.getByLabel('Values').fill('auto, 5m');
  await saveDialog();
  await shows('.variable button', 'pay', 'All', 'auto');
  const edited = await stored();
  assert.equal(edited.variables?.slice(0, 2), before.variables);

  await press('Change: Sum');
  await page.getByRole('link', { name: 'Edit its queries in Explore' }).click();
  await page.locator('.explore .results').getByText('10 B').first().waitFor();
  assert.is(await query(page, 'q'), SUM);
  await press('Save');
  await saveDialog();
  await shows('.variable button', 'pay', 'All', 'auto');
  await press('Edit');
  await press('Settings');
  await page.getByLabel('Name').fill('Renamed');
  await saveDialog();
  assert.equal({ ...(await stored('Renamed')), version: 0 }, { ...edited, name: 'Renamed', version: 0 });
  assert.equal(problems, []);
});

test('dropped files say what will be drawn, and replace a dashboard only when asked to', async () => {
  const stat = { type: 'stat', title: 'Total', targets: [{ expr: 'sum(jobs)' }] };
  const logs = { type: 'timeseries', title: 'Logs', datasource: { type: 'loki' }, targets: [{ expr: '{app="x"}' }] };
  const files = {
    'grafana.json': JSON.stringify({ title: 'Pods', schemaVersion: 39, panels: [stat, logs] }),
    'ours.yml': 'dashboards:\n  Ours:\n    panels:\n      - { query: 1, unit: 1, decimals: 2 }\n',
    'notes.txt': 'no dashboard',
  };
  await visit(page, `${cluster.url}/dashboards`);
  await page.getByRole('link', { name: 'Pods' }).waitFor();
  const dataTransfer = await page.evaluateHandle((entries) => {
    const transfer = new DataTransfer();
    for (const [name, text] of entries) transfer.items.add(new File([text], name));
    return transfer;
  }, Object.entries(files));
  await page.dispatchEvent('main', 'drop', { dataTransfer });
  await page.getByText('notes.txt: it has no dashboard').waitFor();
  await shows('.dropped > p', '1 of 2 panels will be drawn.', '1 of 1 panel will be drawn.');
  await page.getByText(/Logs: .*asks Loki/).waitFor();
  await press('Import');
  await page.getByText('1 dashboard is not saved.').waitFor();
  assert.equal([(await stored('Pods')).panels[0]?.title, (await stored('Ours')).panels[0]?.unit], ['Circle', '1']);
  await page.getByLabel('Replace the saved dashboard').check();
  await press('Import');
  await page.getByRole('link', { name: 'Pods' }).click();
  await showsFigure('Total', '33');
});

test.run();
