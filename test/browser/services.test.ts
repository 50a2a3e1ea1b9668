// level: slow
// watchdog: 240s
// needs: chromium
/// <reference lib="dom" />
// The tabs of a host's page, in a real browser. Their series are made up, and so is the agent's list.
import type { Browser, Page } from 'playwright-core';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { Json } from '../../src/actors/base/api/table/json.ts';
import { compressSnappy } from '../../src/actors/base/stores/snappy.ts';
import { linkMark } from '../../src/core/alerts/messages/link-mark.ts';
import { parseSelector } from '../../src/core/data/model/names.ts';
import { prometheus } from '../../src/core/data/proto/proto.ts';
import type { HostService } from '../../src/core/data/model/host-service.ts';
import { expectAccessible } from '../support/accessible.ts';
import { launchBrowser, query, visit, watchProblems } from '../support/browser.ts';
import { type ClusterProcess, startCluster } from '../support/cluster-process.ts';
import { until } from '../support/until.ts';

const test = suite('the tabs of a host');

/** The value of a gauge, or `[rate]` for a counter. */
type Series = Readonly<Record<string, number | readonly [number]>>;

const DATABASE: Series = {
  pg_up: 1,
  pg_settings_max_connections: 100,
  pg_settings_work_mem_bytes: 4e6,
  'pg_stat_activity_count{datname=shop,state=active}': 3,
  'pg_stat_activity_count{datname=mail,state=active}': 4,
  'pg_stat_database_xact_commit{datname=shop}': [20],
  'pg_stat_database_xact_commit{datname=mail}': [5],
  'pg_stat_database_blks_hit{datname=shop}': [90],
  'pg_stat_database_blks_read{datname=shop}': [10],
  'redis_commands_processed_total{port=6379}': [7],
  'redis_commands_processed_total{port=6380}': [8],
  redis_memory_used_bytes: 2 ** 20,
  redis_memory_max_bytes: 0,
};

const FACTS = {
  addresses: ['fd00::1', '10.0.1.12'],
  distribution: 'Debian <12>',
  kernel: '6.1.0-28',
  agentVersion: '0.4.0',
};

const TROUBLE: Series = {
  'systemd_unit_state{systemd_unit_name=apt.service}': 0,
  'systemd_unit_state{systemd_unit_name=backup.service}': 1,
  'script_status{script=disk}': 0,
  'script_status{script=queue}': 2,
  'script_problem{script=queue,level=critical}': 0,
  'script_value{script=queue,label=age}': 90,
  'script_value_info{script=queue,label=age,unit=seconds}': 1,
  'smartctl_device{device=sda,model_name=Solid,serial_number=S1}': 1,
  'smartctl_device_smart_status{device=sda}': 1,
  'smartctl_device_percentage_used{device=sda}': 7,
  'smartctl_device{device=sdb,model_name=Spinner,serial_number=Z1}': 1,
  'smartctl_device_smart_status{device=sdb}': 0,
  'smartctl_device_errors{device=sdb,kind=pending}': 9,
  'lvm_thin_pool_used_ratio{pool=pve/data,part=data}': 0.25,
  'lvm_thin_pool_used_ratio{pool=pve/data,part=metadata}': 0.1,
};

let cluster: ClusterProcess;
let browser: Browser;
let page: Page;
let problems: readonly string[];
let services: readonly HostService[] = [];
const scripts: string[] = [];

/** Writes ten minutes of the past, and four of the future, so that the values last while the test runs. */
async function write(instance: string, all: Series): Promise<void> {
  const startMs = Date.now() - 600_000;
  const timeseries = Object.entries(all).map(([selector, value]) => {
    const { name: __name__, labels } = parseSelector(selector);
    const named = Object.entries({ __name__, instance, job: 'made-up', ...Object.fromEntries(labels) });
    return {
      labels: named.map(([name, text]) => ({ name, value: text })),
      samples: Array.from({ length: 57 }, (_, at) => ({
        timestamp: startMs + 15_000 * at,
        value: typeof value === 'number' ? value : 1e6 + 15 * at * value[0],
      })),
    };
  });
  const body = Buffer.from(compressSnappy(prometheus.WriteRequest.encode({ timeseries }).finish()));
  const headers = { 'content-type': 'application/x-protobuf', 'content-encoding': 'snappy' };
  const send = () => fetch(`${cluster.url}/prometheus/api/v1/write`, { method: 'POST', headers, body });
  await until('the samples are stored', async () => (await send()).ok);
}

test.before(async () => {
  [cluster, browser] = await Promise.all([
    startCluster('--brokers 1 --replicas 1 --shards 1 --hosts 0'.split(' ')),
    launchBrowser(),
  ]);
  await write('db-1', DATABASE);
  await write('web-1', { queue_length: 3 });
  page = await browser.newPage({ viewport: { width: 1360, height: 1600 } });
  page.setDefaultTimeout(60_000);
  problems = watchProblems(page);
  page.on('request', (request) => request.resourceType() === 'script' && scripts.push(request.url()));
  await page.route('**/api/v1/hosts/web-1', async (route) => {
    const host = (await cluster.json('/api/v1/hosts/web-1')) as object;
    await route.fulfill({ json: { ...host, ...FACTS, services } });
  });
});

test.after(async () => {
  await browser.close();
  await cluster.stop();
});

const chart = (service: string, title: string) =>
  page.locator(`#service-${service} figure:has(h2:text-is("${title}"))`);

async function hasLegend(service: string, title: string, expected: string): Promise<void> {
  const legend = async () =>
    (await chart(service, title).locator('.legend span, .legend b').allTextContents()).join(' ');
  await until(`${title} shows ${expected}`, async () => (await legend()) === expected, 30_000).catch(async () =>
    assert.is(await legend(), expected),
  );
}

const tab = (name: string) => page.getByRole('navigation', { name: 'Parts of this host' }).getByRole('link', { name });

async function rowsOf(list: string): Promise<string[]> {
  const rows = page.getByRole('region', { name: list, exact: true }).locator('tbody tr:not(.thing-alert)');
  await rows.first().waitFor();
  return (await rows.allInnerTexts()).map((text) => text.replace(/[\s–]+/g, ' ').trim());
}

const hints = () => page.locator('.service-hint').allTextContents();

test('a host without services loads no code for them', async () => {
  await page.goto(`${cluster.url}/hosts/web-1`);
  await page.locator('.other-metrics [data-metric="queue_length"]').waitFor();
  assert.not.match(scripts.join(), /services-tab/);
});

test('the header has the facts of the host', async () => {
  assert.match(
    (await page.locator('.host-facts').textContent()) ?? '',
    'Address 10.0.1.12, fd00::1System Debian <12>Kernel 6.1.0-28Agent 0.4.0',
  );
});

test('hints follow the agent without a reload, and a step for several services is shown once', async () => {
  const found = { state: 'found', remedy: 'vedette agent --services auto' } as const;
  services = [
    { name: 'redis', port: 6379, ...found },
    { name: 'redis', port: 6380, ...found },
    { name: 'nginx', port: 80, ...found },
  ];
  await tab('Services').click();
  await page.locator('.service-hint').waitFor();
  assert.equal(await hints(), ['Redis 6379, Redis 6380, and nginx run here. vedette agent --services autoCopy']);
  services = [{ name: 'nginx', port: 80, state: 'refused', reason: 'It says <b>404</b>.', remedy: 'a <i>\n  b' }];
  await page.locator('.service-hint[data-state="refused"]').waitFor();
  assert.equal(await hints(), ['nginx cannot be read. It says <b>404</b>.a <i>\n  bCopy']);
  services = [{ name: 'nginx', port: 80, state: 'read' }];
  await page.locator('.service-hint').waitFor({ state: 'detached' });
  await write('web-1', { nginx_up: 1, nginx_http_requests_total: [12] });
  await hasLegend('nginx', 'Requests', 'requests 12/s');
  assert.equal(await hints(), []);
});

test('a stopped exporter comes first with its reason, marks the tab, and can be forgotten', async () => {
  const reason = 'It has stopped.';
  services = [
    { name: 'nginx', port: 80, state: 'read', reason: 'nginx_exporter reads it.' },
    { name: 'nginx_exporter', port: 9113, state: 'read' },
    { name: 'mysqld_exporter', port: 9104, state: 'read', down: true, reason },
  ];
  await page.getByText(reason).waitFor();
  assert.is((await rowsOf('Services'))[0], `mysqld_exporter ${reason} down 9104`);
  await tab('Services has a problem').waitFor();
  await page.route('**/api/v1/services/forget', (route) => {
    const json = route.request().postDataJSON() as Json<'ServiceId'>;
    services = services.filter(({ name, port }) => name !== json.name || port !== json.port);
    return route.fulfill({ json });
  });
  await page.getByRole('button', { name: 'Forget mysqld_exporter' }).click();
  await page.getByRole('button', { name: 'Forget', exact: true }).click();
  await page.getByText(reason).waitFor({ state: 'detached' });
});

test('units, drives and scripts are lists with the broken ones first, and none of their states is a chart', async () => {
  await write('nas-1', TROUBLE);
  await visit(page, `${cluster.url}/hosts/nas-1?window=900`);
  await tab('Units has a problem').press('Enter');
  assert.equal(await rowsOf('Units'), ['backup.service failed', 'apt.service no problem']);
  assert.is(await page.locator(':focus').innerText(), 'Units');
  await tab('Disks has a problem').click();
  assert.equal(await rowsOf('Drives'), [
    'sdb Spinner, serial number Z1 · pending sectors: 9 SMART failed',
    'sda Solid, serial number S1 · 7 % worn SMART passed',
  ]);
  assert.equal(await rowsOf('Thin pools'), ['pve/data 25 % of its data, 10 % of its metadata ok']);
  await tab('Scripts has a problem').click();
  assert.equal(await rowsOf('Scripts'), ['queue age 1 min critical', 'disk ok']);
  await tab('Scripts').locator('[data-grade="bad"]').waitFor();
  await page.getByRole('button', { name: 'Alert me about queue: age' }).waitFor();
  await expectAccessible(page);
  await tab('Charts').click();
  assert.equal(await page.locator('.other-metrics figure h2').allTextContents(), [
    'smartctl_device_errors',
    'smartctl_device_percentage_used',
  ]);
  assert.is(await query(page, 'window'), '900');
});

test('a flag is a band, and an info metric is a list, unless its values say otherwise', async () => {
  const flags = { up: 1, 'probe_success{site=a}': 1, 'probe_success{site=b}': 0, 'shop_build_info{version=2.1}': 1 };
  await write('shop-1', { ...flags, shop_queue_state: 3, shop_orders: 1 });
  await visit(page, `${cluster.url}/hosts/shop-1/`);
  async function textsOf(metric: string, part: string): Promise<string[]> {
    const parts = page.locator(`[data-metric="${metric}"] ${part}`);
    await parts.first().waitFor();
    return parts.allTextContents();
  }
  assert.equal(await textsOf('up', '.states-key span'), ['up']);
  assert.equal(await textsOf('probe_success', '.states span'), ['b', 'a']);
  await page.locator('[role="slider"][aria-label="b"][aria-valuetext^="no for "]').waitFor();
  assert.equal(await textsOf('shop_build_info', 'li'), ['version 2.1 ']);
  assert.equal(await textsOf('shop_queue_state', '.legend b'), ['3']);
  assert.equal(await textsOf('shop_orders', '.legend b'), ['1']);
  await page.getByRole('button', { name: 'Alert me about probe_success' }).waitFor();
  await expectAccessible(page);
});

test("the search on a broker's page keeps the focus while rows arrive", async () => {
  const { brokers } = (await cluster.json('/api/v1/cluster/status')) as Json<'ClusterStatus'>;
  await visit(page, `${cluster.url}/hosts/vedette%2F${brokers[0]?.id}`);
  const newest = () => page.locator('[data-newest]').getAttribute('data-newest');
  const first = await newest();
  await page.getByLabel('Search metrics').focus();
  await until('another row has arrived', async () => (await newest()) !== first, 30_000);
  assert.is(await page.locator('[aria-label="Search metrics"]:focus').count(), 1);
});

test('the link of an old message opens the tab of its alert', async () => {
  const rule = { metric: 'systemd.unit.state', each: 'series', fn: 'last', threshold: 0.5, for: '0s' };
  const headers = { 'content-type': 'application/json' };
  await fetch(`${cluster.url}/api/v1/alerts/rules/unit`, { method: 'PUT', headers, body: JSON.stringify(rule) });
  let id = '';
  await until(
    'the alert fires',
    async () => {
      const { alerts } = (await cluster.json('/api/v1/alerts')) as Json<'AlertList'>;
      id = alerts.find((alert) => alert.rule === 'unit' && alert.state === 'firing')?.id ?? '';
      return id !== '';
    },
    60_000,
  );
  const nowMs = Date.now();
  await page.goto(`${cluster.url}/hosts/nas-1?from=${nowMs - 900_000}&to=${nowMs + 300_000}&mark=${linkMark(id)}`);
  await page.locator('tr:has-text("backup.service") + .thing-alert').waitFor();
  assert.match(await page.title(), /^\(\d\) nas-1 · vedette$/);
});

test('each service has the charts whose series exist, and these are not shown again', async () => {
  await visit(page, `${cluster.url}/hosts/db-1`);
  await hasLegend('postgresql', 'Connections', 'active 7 limit 100');
  await hasLegend('postgresql', 'Transactions', 'commits 25/s');
  await hasLegend('postgresql', 'Blocks found in the cache', 'hits 90 %');
  assert.is(await page.locator('.service figure').count(), 3);
  await page.getByRole('link', { name: 'Redis' }).click();
  await hasLegend('redis', 'Commands', 'commands · 6379 7/s commands · 6380 8/s');
  await hasLegend('redis', 'Memory', 'used 1.0 MiB');
  assert.is(await page.locator('.service figure').count(), 2);
  assert.is(await page.locator('.service .result-notes p').count(), 0);
  await expectAccessible(page);
  await tab('Charts').click();
  await page.locator('.other-metrics').waitFor();
  assert.equal(await page.locator('.other-metrics figure h2').allTextContents(), ['pg_settings_work_mem_bytes']);
});

test('an address opens its service, and the bell of a chart offers its query', async () => {
  await visit(page, `${cluster.url}/hosts/db-1?tab=services&service=redis`);
  await page.getByRole('button', { name: 'Alert me about Memory' }).click();
  assert.is(await page.getByLabel('PromQL').inputValue(), 'redis_memory_used_bytes{instance="db-1"}');
  await page.keyboard.press('Escape');
  await page.getByRole('link', { name: 'PostgreSQL' }).click();
});

test('a chart zooms the page, and opens in Explore', async () => {
  const plot = chart('postgresql', 'Transactions').locator('.plot');
  await plot.dragTo(plot, { sourcePosition: { x: 480, y: 50 }, targetPosition: { x: 590, y: 50 } });
  await until('the address has a range', async () => (await query(page, 'from')) !== null);
  await chart('postgresql', 'Transactions').locator('a[href*="/explore"]').click();
  await page.waitForURL(/explore/);
  assert.match((await query(page, 'q')) ?? '', 'rate(pg_stat_database_xact_commit{instance="db-1"}');
  assert.equal(problems, []);
});

test.run();
