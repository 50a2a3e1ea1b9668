// level: slow
// watchdog: 240s
// needs: chromium
/// <reference lib="dom" />
// The pages "Top", "Compare" and "Explore", and the past of the fleet, in a real browser, with synthetic hosts.
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text as textOf } from 'node:stream/consumers';
import type { Browser, Page } from 'playwright-core';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { Json } from '../../src/actors/base/api/table/json.ts';
import { compressSnappy } from '../../src/actors/base/stores/snappy.ts';
import { prometheus } from '../../src/core/data/proto/proto.ts';
import { launchBrowser, query, titleOf, visit, watchProblems } from '../support/browser.ts';
import { type ClusterProcess, startCluster } from '../support/cluster-process.ts';
import { until } from '../support/until.ts';

interface Context {
  cluster: ClusterProcess;
  browser: Browser;
  page: Page;
  problems: readonly string[];
}

const test = suite<Context>('top');
const HOT = 'web-3';

test.before(async (context) => {
  context.cluster = await startCluster(['--brokers', '1', '--replicas', '1', '--shards', '4', '--hosts', '24']);
  context.browser = await launchBrowser();
  // The cluster is ready before its hosts have reported, and a busy machine needs longer for that than a page waits.
  const ranked = async () => {
    const { rows = [] } = (await context.cluster.json('/api/v1/topk?metric=system.cpu.utilization&k=24&start=-1m')) as {
      rows?: unknown[];
    };
    return rows.length === 24;
  };
  await until('the hosts have reported', ranked, 90_000);
  context.page = await context.browser.newPage({ viewport: { width: 1360, height: 850 } });
  context.page.setDefaultTimeout(20_000);
  context.problems = watchProblems(context.page);
});

// The bars move all the time, and Chromium draws without a graphics card. So only the first test has motion.
test.after.each(({ page }) => page.emulateMedia({ reducedMotion: 'reduce' }));

test.after(async ({ browser, cluster }) => {
  await browser.close();
  await cluster.stop();
});

const bars = (page: Page) =>
  page.locator('.race li').evaluateAll((all) => all.map((one) => (one as HTMLElement).dataset['host'] ?? ''));

async function remoteWrite({ url }: ClusterProcess, timeseries: prometheus.ITimeSeries[]): Promise<void> {
  const body = Buffer.from(compressSnappy(prometheus.WriteRequest.encode({ timeseries }).finish()));
  const headers = { 'content-type': 'application/x-protobuf', 'content-encoding': 'snappy' };
  const written = await fetch(`${url}/prometheus/api/v1/write`, { method: 'POST', headers, body });
  assert.ok(written.ok, await written.text());
}

async function openTop(page: Page, cluster: ClusterProcess): Promise<void> {
  await visit(page, `${cluster.url}/top`);
  await page.locator(`[data-host="${HOT}"]`).waitFor();
}

test('the busiest hosts are on top, in the order of their values', async ({ page, cluster }) => {
  await openTop(page, cluster);
  assert.is(await titleOf(page), 'Top CPU · vedette');
  await until('twelve are shown', async () => (await bars(page)).length === 12, 30_000);
  const all = await bars(page);
  assert.ok(all.indexOf(HOT) < 2, `${HOT} is hot, and only this machine may be busier: ${all}`);

  await page.getByRole('button', { name: '1 min' }).click();
  const lengths = () =>
    page.locator('.race li .track i').evaluateAll((all) => all.map((bar) => bar.getAttribute('style')));
  const before = String(await lengths());
  await until('the bars change', async () => String(await lengths()) !== before);
  const figures = (await page.locator('.race li .figure').allInnerTexts()).map(Number.parseFloat);
  assert.equal(
    figures,
    figures.toSorted((a, b) => b - a),
  );
});

test('a counter is ranked by its rate whatever the address says, and a gauge has no increase', async ({
  page,
  cluster,
}) => {
  const functions = () => page.getByLabel('Function').locator('option').allInnerTexts();
  for (const metric of ['in', 'system.network.io']) {
    await visit(page, `${cluster.url}/top?metric=${metric}&fn=max`);
    await page.locator('.race li .figure').first().waitFor();
    assert.match(await page.locator('.race li .figure').first().innerText(), /B\/s$/);
    assert.equal(await functions(), ['Rate per second', 'Increase']);
  }
  await visit(page, `${cluster.url}/top?fn=increase`);
  await page.getByText('CPU is not a counter').waitFor();
  assert.is(await page.getByLabel('Function').inputValue(), 'avg');
  assert.not.ok((await functions()).includes('Increase'));
});

test('a host that is offline is marked on Top and on Compare, which ask only about their own hosts', async ({
  page,
  cluster,
}) => {
  await page.route(/\/api\/v1\/hosts\?hosts=/, async (route) => {
    const list = (await (await route.fetch()).json()) as Json<'HostList'>;
    const hosts = list.hosts.map((host) => (host.hostId === HOT ? { ...host, state: 'offline' } : host));
    await route.fulfill({ json: { ...list, hosts } });
  });
  try {
    for (const path of ['/top', `/compare?hosts=web-1,${HOT}`]) {
      await visit(page, cluster.url + path);
      await page.locator(`[data-host="${HOT}"] .pill`, { hasText: 'offline' }).waitFor();
    }
  } finally {
    await page.unrouteAll({ behavior: 'ignoreErrors' });
  }
  const { hosts } = (await cluster.json(`/api/v1/hosts?hosts=${HOT},web-1,nobody`)) as Json<'HostList'>;
  assert.equal(
    hosts.map(({ hostId }) => hostId),
    ['web-1', HOT],
  );
});

test('on a phone, Hosts loads only the rows on the screen, counts what the search finds, and a tap shows a value', async ({
  browser,
  cluster,
}) => {
  const page = await browser.newPage({ viewport: { width: 390, height: 600 }, hasTouch: true });
  const loaded = new Set<string>();
  page.on('request', (request) => {
    if (request.url().endsWith('/query/batch'))
      for (const { hostId } of request.postDataJSON().requests) loaded.add(hostId);
  });
  await page.goto(`${cluster.url}/hosts?sort=name`);
  const last = page.locator('tbody tr').last();
  await page.locator('tbody tr').first().filter({ hasText: '%' }).waitFor();
  assert.not.ok(loaded.has((await last.getAttribute('data-host')) ?? ''));
  await last.scrollIntoViewIfNeeded();
  await last.filter({ hasText: '%' }).waitFor();
  await page.getByLabel('Search hosts').fill('web-1,web-3');
  await page.getByRole('button', { name: /\b2 online/ }).waitFor();

  await visit(page, `${cluster.url}/hosts/${HOT}`);
  const chart = page.locator('.chart').first();
  await chart.locator('.plot').tap();
  await chart.locator('.cursor time').waitFor();
  await chart.locator('h2').tap();
  await chart.locator('.cursor').waitFor({ state: 'detached' });
  await page.close();
});

test('users can find any metric by a part of its name, and the address has the query', async ({ page, cluster }) => {
  await openTop(page, cluster);
  await page.keyboard.press('/');
  await page.keyboard.type('packet receive');
  await page.getByRole('option', { name: 'system.network.packet.count · receive' }).waitFor();
  await page.keyboard.press('Enter');
  await page.getByRole('button', { name: 'Lowest' }).click();
  await page.getByLabel('Hosts shown').selectOption('5');
  await until('five are shown', async () => (await bars(page)).length === 5, 30_000);
  assert.is(await query(page, 'fn'), 'rate', 'the default function of a counter is its rate');

  await page.reload();
  await until('a reload shows the same', async () => (await bars(page)).length === 5, 30_000);
  assert.match(await page.locator('.chooser').innerText(), 'system.network.packet.count');
  assert.is(await page.getByLabel('Function').inputValue(), 'rate');
});

test('labels select the hosts of a ranking, and a label in braces is explained', async ({ page, cluster }) => {
  await openTop(page, cluster);
  const labels = page.getByLabel('Labels');
  await labels.fill('role=db');
  await labels.press('Enter');
  const areDatabases = async () => /^(db-\d+,?)+$/.test(String(await bars(page)));
  await until('only databases are shown', areDatabases, 30_000);
  await page.reload();
  await until('a reload shows the same', areDatabases, 30_000);
  await page.getByRole('button', { name: 'Programs' }).click();
  await page.getByText(/mean use on [1-9] hosts/).waitFor();
  await labels.fill('db');
  await labels.press('Enter');
  await page.getByRole('alert').filter({ hasText: 'Write name=value' }).waitFor();
  await visit(page, `${cluster.url}/top?metric=system.memory.utilization{role=db}`);
  await page.getByText('select system.memory.utilization with the labels role=db').waitFor();
});

test('for a misspelled metric, the nearest ones are offered', async ({ page, cluster }) => {
  await openTop(page, cluster);
  await page.keyboard.press('/');
  await page.keyboard.type('memry');
  await page.getByText('No such metric. Did you mean:').waitFor();
  assert.is(await page.getByRole('option').first().innerText(), 'Memory');
  await page.keyboard.press('Escape');
});

test('a click on a bar opens its host', async ({ page, cluster }) => {
  // Other hosts may leave the list at any time.
  await visit(page, `${cluster.url}/top`);
  await page.locator(`.race [data-host="${HOT}"] a`).click();
  await page.getByRole('heading', { name: HOT, exact: true }).waitFor();
  await page.goBack();
  await page.getByRole('heading', { name: 'Top' }).waitFor();
});

test('when a query is refused, the bars of the previous one disappear', async ({ page, cluster }) => {
  await openTop(page, cluster);
  // A new cluster has all samples, so it refuses no function of the list.
  const functions = page.getByLabel('Function');
  await functions.evaluate((select: HTMLSelectElement) => select.add(new Option('unknown')));
  await functions.selectOption('unknown');
  await page.getByRole('alert').waitFor();
  assert.equal(await bars(page), []);
  await functions.selectOption('avg');
  await page.locator(`[data-host="${HOT}"]`).waitFor();
});

test('the busiest programs lead to their host, whose table follows the cursor into the past', async ({
  page,
  cluster,
}) => {
  await visit(page, `${cluster.url}/top`);
  await page.getByRole('button', { name: 'Programs' }).click();
  await page.getByRole('button', { name: 'Total' }).click();
  // The real host is a fifth while another test runs PostgreSQL.
  await page.locator('.race li', { hasText: /postgres.*[45] hosts/ }).waitFor();
  await page.getByRole('button', { name: 'On each host' }).click();
  await page.locator('.race li', { hasText: /convert shop\s*web-3/ }).click();
  const first = page.locator('.moment tbody tr').first();
  await first.filter({ hasText: 'convert' }).waitFor();
  await page.locator('.moment').getByRole('button', { name: 'Memory' }).click();
  await first.filter({ hasText: 'php-fpm' }).waitFor();
  await page.getByRole('button', { name: 'Hold' }).click();
  const time = page.locator('.moment h2');
  const newest = await time.innerText();
  await page.locator('.programs .plot').first().hover();
  await until('the table shows an earlier time', async () => (await time.innerText()) !== newest);
  await page.getByRole('button', { name: '1 h' }).click();
  await time.filter({ hasText: 'Mean of' }).waitFor();
  await first.filter({ hasText: /php-fpm|convert/ }).waitFor();
  await visit(page, `${cluster.url}/hosts/web-3?metric=process`);
  await page.getByText('Memory and kernel').waitFor();
  assert.is(await page.locator('.other-metrics [data-metric^="process."]').count(), 0);
});

const HOUR = 3_600_000;
/** Two hours ago, at the beginning of a minute. */
const THEN = Math.floor((Date.now() - 2 * HOUR) / 60_000) * 60_000;

/** Sends ten minutes of a node_exporter that is scraped every 15 s. */
async function scrape(url: string, instance: string, endMs: number, busy: number): Promise<void> {
  const times = Array.from({ length: 41 }, (_, at) => endMs - (40 - at) * 15_000);
  const series = (name: string, own: object, value: (seconds: number) => number) => ({
    labels: Object.entries({ __name__: name, instance, role: 'nas', ...own }).map(([name, value]) => ({ name, value })),
    samples: times.map((timestamp) => ({ timestamp, value: value((timestamp - THEN + HOUR) / 1000) })),
  });
  const disk = (mountpoint: string, free: number, isReadOnly: number) =>
    Object.entries({ size_bytes: 100, avail_bytes: free, readonly: isReadOnly }).map(([name, value]) =>
      series(`node_filesystem_${name}`, { mountpoint, device: `/dev${mountpoint}`, fstype: 'ext4' }, () => value),
    );
  const timeseries = [
    series('up', {}, () => 1),
    series('node_cpu_seconds_total', { cpu: '0', mode: 'user' }, (seconds) => busy * seconds),
    series('node_cpu_seconds_total', { cpu: '0', mode: 'idle' }, (seconds) => (1 - busy) * seconds),
    series('node_network_receive_bytes_total', { device: 'eth0' }, (seconds) => 2048 * seconds),
    ...disk('/data', 60, 0),
    ...disk('/image', 0, 1),
  ];
  const body = compressSnappy(prometheus.WriteRequest.encode({ timeseries }).finish());
  const headers = { 'content-type': 'application/x-protobuf', 'content-encoding': 'snappy' };
  const response = await fetch(`${url}/prometheus/api/v1/write`, { method: 'POST', headers, body: Buffer.from(body) });
  assert.ok(response.ok, await response.text());
}

test('Hosts, the heat map and Top show a moment of the past, and nothing of the present', async ({ page, cluster }) => {
  await scrape(cluster.url, 'nas-1:9100', THEN, 0.25);
  await scrape(cluster.url, 'nas-2:9100', THEN - 120_000, 0.75);
  const counted = `/api/v1/topk?metric=system.cpu.utilization&fn=count&start=${THEN - HOUR}&end=${THEN}`;
  await until('both have figures', async () => {
    const { rows } = (await cluster.json(counted)) as { rows: { samples: number }[] };
    return rows.filter(({ samples }) => samples === 40).length === 2;
  });
  await visit(page, `${cluster.url}/hosts?at=${THEN}`);
  await page.locator('[data-host="nas-1:9100"][data-state="reporting"]', { hasText: /25.*40 %.*2\.0 KiB/ }).waitFor();
  await page.locator('[data-host="nas-2:9100"]', { hasText: 'no values for 1 min' }).waitFor();
  assert.is(await page.locator('[data-host]').count(), 2, 'the other hosts did not exist yet');
  await page.getByRole('button', { name: 'Heat map' }).click();
  await page.getByText('5 s per column').waitFor();

  await page.getByRole('link', { name: 'Top at this moment' }).click();
  await until('both are ranked', async () => String(await bars(page)) === 'nas-2:9100,nas-1:9100');
  await visit(page, `${cluster.url}/top?at=${THEN}&metric=disk`);
  await page.locator('[data-host="nas-1:9100"]', { hasText: '40 %' }).waitFor();
  await page.getByRole('button', { name: 'Earlier' }).click();
  assert.is(await query(page, 'at'), String(THEN - 300_000));
  await page.getByRole('button', { name: 'Programs' }).click();
  await page.getByText('No host has reported programs in this time').waitFor();
  await page.getByRole('button', { name: 'Back to live' }).click();
  await page.locator('.race li', { hasText: /convert/ }).waitFor();
});

test('selected hosts, and those of a search, are compared with a line each', async ({ page, cluster }) => {
  const legend = page.locator('[data-metric="cpu"] .legend');
  await visit(page, `${cluster.url}/hosts`);
  await page.getByLabel('Search hosts').fill('web-1 web-3');
  for (const host of ['web-1', HOT]) await page.getByLabel(`Select ${host}`, { exact: true }).check();
  await page.getByRole('link', { name: 'Compare 2 hosts' }).click();
  await legend.filter({ hasText: /^web-1[\d.]+ %web-3[\d.]+ %$/ }).waitFor();
  assert.is(await query(page, 'hosts'), 'web-1,web-3');

  await visit(page, `${cluster.url}/hosts?at=${THEN}&q=role%3Dnas`);
  await page.getByRole('link', { name: 'Compare 2 hosts' }).click();
  await legend.filter({ hasText: /^nas-1:910025 %nas-2:9100–$/ }).waitFor();
});

test('a link shows the last minutes of a host that has stopped, and a dash for the time after them', async ({
  page,
  cluster,
}) => {
  const lastMs = Date.now() - 10 * 60_000;
  await scrape(cluster.url, 'crashed:9100', lastMs, 0.5);
  const cpu = page
    .locator('.chart', { has: page.getByRole('heading', { name: 'CPU', exact: true }) })
    .locator('.legend b')
    .first();
  const open = (toMs: number) => page.goto(`${cluster.url}/hosts/crashed:9100?from=${toMs - 60_000}&to=${toMs}`);
  await until('it has a figure', async () => {
    const { rows } = (await cluster.json(
      '/api/v1/topk?metric=system.cpu.utilization&hosts=crashed:9100',
    )) as Json<'TopK'>;
    return rows.length > 0;
  });
  // This is more than 15 minutes ago, but less than 15 minutes before the host's last sample.
  await open(lastMs - 7 * 60_000);
  await cpu.filter({ hasText: '50 %' }).waitFor();
  await open(lastMs + 5 * 60_000);
  await page.getByText('has no rows in this time range').waitFor();
  assert.is(await cpu.innerText(), '–');
});

const legend = (page: Page, within: string) => page.locator(`${within} .legend span`).allInnerTexts();

test('the heat map opens any metric in Explore, and there the fullest disk is a writable one, too', async ({
  page,
  cluster,
}) => {
  const open = async (parameters: string) => {
    await visit(page, `${cluster.url}/hosts?as=heat&${parameters}`);
    await page.getByText('5 s per column').waitFor();
    await page.getByRole('link', { name: /^Open in Explore/ }).click();
  };
  await open('q=web-1,web-3&metric=system.uptime');
  await until('two hosts are drawn', async () => String(await legend(page, '.results')) === 'web-1,web-3');
  await open(`q=nas-1&metric=disk&at=${THEN}`);
  await page.locator('.results .legend', { hasText: /^nas-1:910040 %$/ }).waitFor();
});

test('the heat map and a search by labels say when a shard is missing', async ({ page, cluster }) => {
  const reason = 'shard-1 has no leader';
  const addTo = (path: RegExp, fields: object) =>
    page.route(path, async (route) => route.fulfill({ json: { ...(await (await route.fetch()).json()), ...fields } }));
  await addTo(/\/api\/v1\/aggregate\?/, { complete: false, incompleteReason: reason });
  await addTo(/\/api\/v1\/series\?/, { warnings: [reason] });
  try {
    await visit(page, `${cluster.url}/hosts?as=heat`);
    await page.getByText(`heat map may be old or incomplete: ${reason}`).waitFor();
    for (const path of ['/hosts', '/compare']) {
      await visit(page, `${cluster.url}${path}?q=role%3Dnas`);
      await page.getByText(`hosts may be old or incomplete: ${reason}`).waitFor();
    }
  } finally {
    await page.unrouteAll({ behavior: 'ignoreErrors' });
  }
});

test('a query typed into Top opens in Explore, where the builder writes others', async ({ page, cluster }) => {
  await visit(page, `${cluster.url}/top`);
  await page.locator('.chooser > button').click();
  await page.keyboard.insertText('rate(system_network_io_bytes_total[5m])');
  await page.getByRole('option', { name: /in Explore$/ }).click();
  await page.locator('.results .legend b', { hasText: 'B/s' }).first().waitFor();
  await page.locator('.builder').getByRole('button', { name: 'system_network_io_bytes_total' }).click();
  await page.getByRole('option', { name: 'Memory', exact: true }).click();
  await page.getByLabel('Hosts').fill('web-1, web-3');
  await page.keyboard.press('Enter');
  await until('two hosts are drawn', async () => String(await legend(page, '.results')) === 'web-1,web-3');
  assert.match((await query(page, 'q')) ?? '', /^system_memory_utilization_ratio\{.*instance=~"web-1\|web-3"\}$/);
  await page.getByRole('button', { name: 'Alert me about this' }).click();
  await until('the dialog draws them', async () => String(await legend(page, 'dialog')) === 'web-1,web-3');
  await page.getByRole('button', { name: 'Cancel' }).click();

  await page.locator('.cm-content').fill('');
  await page.keyboard.type('rate(system_upt');
  await page.getByRole('option', { name: 'system_uptime_seconds' }).click();
  await page.keyboard.press('Enter');
  await page.getByRole('alert').filter({ hasText: 'expected type range vector' }).waitFor();
  assert.is(await page.locator('.cm-lintRange-error').innerText(), 'system_uptime_seconds');
});

test('the builder filters and groups by any label, and its alert sends a message to one receiver', async ({
  page,
  cluster,
}) => {
  const ODD = '/"} <b>$__range';
  const series = (route: string, code: string, value: number) => ({
    labels: Object.entries({ __name__: 'answers', code, instance: 'shop', route }).map(([name, text]) => ({
      name,
      value: text,
    })),
    samples: [{ value, timestamp: Date.now() - 70_000 }],
  });
  await remoteWrite(cluster, [
    series('/', '200', 90),
    series('/', '500', 1),
    series('/', '503', 1),
    series(ODD, '500', 3.0004),
  ]);
  const received: string[] = [];
  const hook = createServer(
    (request, response) =>
      void textOf(request).then((body) => (received.push(`${request.url} ${body}`), response.end())),
  );
  await new Promise<void>((done) => hook.listen(0, '127.0.0.1', done).unref());
  for (const name of ['shop', 'others']) {
    const body = JSON.stringify({ url: `http://127.0.0.1:${(hook.address() as AddressInfo).port}/${name}` });
    const headers = { 'Content-Type': 'application/json' };
    await fetch(`${cluster.url}/api/v1/alerts/receivers/${name}`, { method: 'PUT', headers, body });
  }
  const draws = (...names: string[]) =>
    until(`${names} are drawn`, async () => String((await legend(page, '.results')).sort()) === String(names));
  async function filter(number: number, label: string, comparison: string, value: string): Promise<void> {
    await page.getByRole('button', { name: 'Add a filter' }).click();
    const row = page.getByRole('group', { name: `Filter ${number}` });
    await row.locator('option[value="route"]').waitFor({ state: 'attached' });
    await page.keyboard.type(label);
    await row.getByLabel('Comparison').selectOption({ label: comparison });
    await row.getByLabel('Value').focus();
    await row.locator('option[value="503"], option[value="/"]').waitFor({ state: 'attached' });
    await page.keyboard.type(`${value}\n`);
  }

  await visit(page, `${cluster.url}/explore?q=answers&name={{route}}`);
  await filter(1, 'code', 'matches', '5..');
  await page.getByLabel('Group by', { exact: true }).pressSequentially('route\n');
  await draws('/', ODD);
  assert.is(await query(page, 'q'), 'sum by (route) (answers{code=~"5.."})');
  await filter(2, 'route', 'is', ODD);
  await page.reload();
  await draws(ODD);
  assert.is(await page.getByRole('group', { name: 'Filter 2' }).getByLabel('Value').inputValue(), ODD);
  await page.getByRole('button', { name: 'Remove filter' }).last().click();

  await page.getByRole('button', { name: 'Alert me about this' }).click();
  await page.getByLabel('Threshold').fill('3');
  await page.getByLabel('For', { exact: true }).selectOption('0s');
  await page
    .getByText(/^The query had 2 series for about \d min in the last day\. .* fired once, for route=/)
    .waitFor();
  await page.getByLabel('Name of the rule').fill('shop-errors');
  await page.getByLabel('Receiver').selectOption('shop');
  await page.getByLabel('Message').fill('{valeu}');
  await page.getByRole('button', { name: 'Save rule' }).click();
  await page.getByText('did you mean {value}?').waitFor();
  await page.getByLabel('Message').fill('{labels.route} has {value} errors');
  await page.getByRole('button', { name: 'Save rule' }).click();
  const messages = () => received.filter((text) => text.includes('shop-errors'));
  await until('the webhook is called', () => messages().length > 0, 60_000);
  assert.equal(
    messages().map((text) => text.split(' ')[0]),
    ['/shop'],
  );
  assert.match(messages().join(), JSON.stringify(`${ODD} has 3.0004 errors`));
  hook.close();
});

test("Grafana's macros work in the chart, the editor, the download and a rule", async ({ page, cluster }) => {
  const promql = 'rate(system_uptime_seconds{instance="web-1"}[$__rate_interval]) + $__range_s';
  await visit(page, `${cluster.url}/explore?window=900&q=${encodeURIComponent(`${promql} + rat(x[$__interval])`)}`);
  await page
    .getByRole('alert')
    .filter({ hasText: `1:${promql.length + 4}: parse error` })
    .waitFor();
  await page.locator('.cm-lintRange-error', { hasText: /^rat$/ }).waitFor();
  // The editor finds this error by itself, and no other.
  await page.locator('.cm-content').fill(`${promql} + rate(y)`);
  await until('y is marked', async () => String(await page.locator('.cm-lintRange-error').allInnerTexts()) === 'y');
  await page.locator('.cm-content').fill(promql);
  await page.keyboard.press('Enter');
  await page.locator('.results .legend b', { hasText: /^90[01]/ }).waitFor();
  const [file] = await Promise.all([
    page.waitForEvent('download'),
    page.getByRole('button', { name: 'Download CSV' }).click(),
  ]);
  assert.match(await readFile(await file.path(), 'utf8'), /"web-1".*,90[01]/);
  await page.getByRole('button', { name: 'Alert me about this' }).click();
  await page.getByText('it uses 150s for $__rate_interval and 900 for $__range_s.').waitFor();
  await page.getByText(/^The query had 1 series/).waitFor();
  await page.getByLabel('Name of the rule').fill('macros');
  await page.getByRole('button', { name: 'Save rule' }).click();
  await page.locator('dialog').waitFor({ state: 'detached' });
  assert.match(JSON.stringify(await cluster.json('/api/v1/alerts/rules/macros')), '[150s]) + 900');
});

test('a chart of a host has the same values in Explore, which also says what changed', async ({ page, cluster }) => {
  const to = (Math.floor(Date.now() / 1000) - 20) * 1000;
  await visit(page, `${cluster.url}/hosts/${HOT}?from=${to - 60_000}&to=${to}`);
  await page.getByRole('link', { name: 'Open in Explore: Memory' }).click();
  await until('its lines are drawn', async () => String(await legend(page, '.results')) === 'used,buffers,cached');
  const values = await page.locator('.results .legend b').allInnerTexts();
  await page.getByRole('button', { name: 'What changed?' }).click();
  await page.getByText('series compared with').waitFor();
  await page.goBack();
  await page.goBack();
  const memory = page.locator('.chart', { has: page.getByRole('heading', { name: 'Memory', exact: true }) });
  await until(
    `the host has ${values}`,
    async () => String(await memory.locator('.legend b').allInnerTexts()) === String(values),
  );
});

test('the range of a chart opens in Logs, where a line stays text', async ({ page, cluster }) => {
  const to = (Math.floor(Date.now() / 1000) - 20) * 1000;
  await visit(page, `${cluster.url}/hosts/${HOT}?from=${to - 60_000}&to=${to}`);
  await page.getByRole('button', { name: 'Logs' }).click();
  await page.getByText(`No answer from ${HOT}`).waitFor();
  assert.equal([await query(page, 'host'), await query(page, 'to')], [HOT, String(to)]);
  const line = { atMs: to, host: HOT, unit: 'app.service', container: '', priority: 3, text: '<b>Down</b> (1+1)' };
  await page.route('**/api/v1/logs?*', (route) =>
    route.fulfill({ json: { lines: [line], hasMore: true, warnings: [] } }),
  );
  await page.getByPlaceholder('Text').fill('down</b> (1+');
  await page.keyboard.press('Enter');
  await page.getByRole('button', { name: 'Show earlier lines' }).waitFor();
  assert.is(await page.locator('.found-lines mark').innerText(), 'Down</b> (1+');
  await page.unroute('**/api/v1/logs?*');
});

test('Explore draws the largest of 5,000 series, and its CSV has all of them', async ({ page, cluster }) => {
  const series = (queue: string, value: number) => ({
    labels: Object.entries({ __name__: 'jobs', instance: 'queues', queue }).map(([name, text]) => ({
      name,
      value: text,
    })),
    samples: [{ value, timestamp: Date.now() - 10_000 }],
  });
  const timeseries = Array.from({ length: 4_998 }, (_, at) => series(`q${at}`, at));
  timeseries.push(series('=<b>x</b>', -9_000), series('unknown', Number.NaN));
  await remoteWrite(cluster, timeseries);
  await visit(page, `${cluster.url}/explore?q=jobs`);
  await page.getByText('These are the 18 largest of 5,000 series; 4,982 are left out.').waitFor();
  assert.equal((await legend(page, '.results')).slice(0, 2), ['=<b>x</b>', 'q4981']);
  await page.getByRole('button', { name: 'Table' }).click();
  await page.getByText('These are the 200 largest').waitFor();
  const [file] = await Promise.all([
    page.waitForEvent('download'),
    page.getByRole('button', { name: 'Download CSV' }).click(),
  ]);
  const csv = await readFile(await file.path(), 'utf8');
  assert.is(csv.trim().split('\r\n').length, 5_001);
  assert.match(csv, `"'=<b>x</b>",-9000`);
});

test('an unknown address shows an error with a link to the first page', async ({ page, cluster }) => {
  await page.goto(`${cluster.url}/tpo`);
  await page.getByText('There is no page at /tpo').waitFor();
  await page.getByRole('link', { name: 'All hosts' }).click();
  await page.locator(`[data-host="${HOT}"]`).waitFor();
});

test('workloads have their own ranking, and the many metrics of a node are folded until somebody looks for one', async ({
  page,
  cluster,
}) => {
  await page.goto(`${cluster.url}/top?programs=cpu`);
  await page.getByRole('button', { name: 'Workloads' }).click();
  await page.getByText('No host has reported workloads').waitFor();
  const series = (name: string, own: object = {}) => ({
    labels: Object.entries({ __name__: name, instance: 'web-1', ...own }).map(([name, value]) => ({ name, value })),
    samples: [{ timestamp: Date.now(), value: 2 }],
  });
  const java = { process_executable_name: 'java', k8s_namespace_name: 'shop', k8s_workload_name: 'checkout' };
  const ofKubelet = Array.from({ length: 50 }, (_, at) => series(`kubelet_${at}`));
  await remoteWrite(cluster, [series('process_cpu_usage', java), ...ofKubelet]);
  let requests = 0;
  page.on('request', (request) => (requests += Number(request.url().includes('kubelet_'))));
  await page.locator('.race li', { hasText: /shop\/checkout java\s*web-1/ }).click();
  await page.getByRole('link', { name: /^Charts/ }).click();
  await page.getByText('Other metrics').click();
  const others = page.locator('.other-metrics');
  await others.getByRole('button', { name: 'Show all' }).scrollIntoViewIfNeeded();
  assert.equal([await others.locator('.metric').count(), requests], [0, 0]);
  await others.getByLabel('Search metrics').fill('kubelet 49');
  await others.locator('[data-metric="kubelet_49"] .plot').waitFor();
  assert.is(await others.locator('.metric').count(), 1);
  await others.getByLabel('Search metrics').fill('');
  await others.getByRole('button', { name: 'Show all' }).click();
  assert.is(await others.locator('[data-metric^="kubelet_"]').count(), 50);
});

test('there were no errors in the browser', ({ problems }) => {
  assert.equal(
    problems.filter((problem) => !/status of 40[04]/.test(problem)),
    [],
  );
});

test.run();
