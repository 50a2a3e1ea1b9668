// level: slow
// watchdog: 240s
// needs: chromium
/// <reference lib="dom" />
// The services on the page of a host, in a real browser. Their series are made up, and so is the agent's list.
import type { Browser, Page } from 'playwright-core';
import SnappyJS from 'snappyjs';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { parseSelector } from '../../src/core/names.ts';
import { prometheus } from '../../src/core/proto.ts';
import type { HostService } from '../../src/core/services/host-service.ts';
import { launchBrowser, query, watchProblems } from '../support/browser.ts';
import { type ClusterProcess, startCluster } from '../support/cluster-process.ts';
import { until } from '../support/until.ts';

const test = suite('services on the page of a host');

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
  const body = Buffer.from(SnappyJS.compress(prometheus.WriteRequest.encode({ timeseries }).finish()));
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
    await route.fulfill({ json: { ...host, services } });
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

const hints = () => page.locator('.service-hint').allTextContents();

test('a host without services loads no code for them', async () => {
  await page.goto(`${cluster.url}/hosts/web-1`);
  await page.locator('.other-metrics [data-metric="queue_length"]').waitFor();
  assert.not.match(scripts.join(), /service-/);
});

test('hints follow the agent without a reload, and a step for several services is shown once', async () => {
  const found = { state: 'found', remedy: 'vedette agent --services auto' } as const;
  services = [
    { name: 'redis', port: 6379, ...found },
    { name: 'redis', port: 6380, ...found },
    { name: 'nginx', port: 80, ...found },
  ];
  await page.locator('.service-hint').waitFor();
  assert.equal(await hints(), ['Redis 6379, Redis 6380, and nginx run here. vedette agent --services autoCopy']);
  services = [{ name: 'nginx', port: 80, state: 'refused', reason: 'It says <b>404</b>.', remedy: 'a <i>\n  b' }];
  await page.locator('.service-hint[data-state="refused"]').waitFor();
  assert.equal(await hints(), ['nginx cannot be read. It says <b>404</b>.a <i>\n  bCopy']);
  services = [{ name: 'nginx', port: 80, state: 'read' }];
  await page.getByRole('navigation', { name: 'Services' }).getByRole('button', { name: 'nginx' }).waitFor();
  await write('web-1', { nginx_up: 1, nginx_http_requests_total: [12] });
  await hasLegend('nginx', 'Requests', 'requests 12/s');
  assert.equal(await hints(), []);
});

test('a stopped exporter has its hint, although it has no section', async () => {
  const reason =
    'It has stopped; if it was removed on purpose, delete /var/lib/vedette/agent/services/mysqld_exporter-9104.';
  services = [
    { name: 'nginx', port: 80, state: 'read', reason: 'nginx_exporter reads it.' },
    { name: 'nginx_exporter', port: 9113, state: 'read' },
    { name: 'mysqld_exporter', port: 9104, state: 'read', reason },
  ];
  await page.getByText(reason).waitFor();
  assert.equal(await page.locator('.service-note').allTextContents(), [`mysqld_exporter: ${reason}`]);
});

test('each service has the charts whose series exist, and these are not shown again', async () => {
  await page.goto(`${cluster.url}/hosts/db-1`);
  await hasLegend('postgresql', 'Connections', 'active 7 limit 100');
  await hasLegend('postgresql', 'Transactions', 'commits 25/s');
  await hasLegend('postgresql', 'Blocks found in the cache', 'hits 90 %');
  await hasLegend('redis', 'Commands', 'commands · 6379 7/s commands · 6380 8/s');
  await hasLegend('redis', 'Memory', 'used 1.0 MiB');
  assert.equal(await page.locator('.service > header h2').allTextContents(), ['PostgreSQL', 'Redis']);
  assert.is(await page.locator('.service figure').count(), 5);
  assert.is(await page.locator('.service .result-notes p').count(), 0);
  assert.equal(await page.locator('.other-metrics figure h2').allTextContents(), ['pg_settings_work_mem_bytes']);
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
