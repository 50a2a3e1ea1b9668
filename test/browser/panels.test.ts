// level: slow
// watchdog: 240s
// needs: chromium
/// <reference lib="dom" />
// Each kind of panel in a real browser. What it draws is compared with the answer of its query.
import type { Browser, Page } from 'playwright-core';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { compressSnappy } from '../../src/actors/base/stores/snappy.ts';
import type { Panel } from '../../src/core/features/saved-dashboards/model.ts';
import { prometheus } from '../../src/core/data/proto/proto.ts';
import { expectAccessible } from '../support/accessible.ts';
import { launchBrowser, watchProblems } from '../support/browser.ts';
import { type ClusterProcess, startCluster } from '../support/cluster-process.ts';
import { histogramOf, sentAt } from '../support/native-histograms.ts';

const test = suite('panels');
const END = Math.floor(Date.now() / 60_000) * 60 - 60;
const RANGE = `from=${(END - 900) * 1000}&to=${END * 1000}`;
const LOAD = { promql: 'load', name: '{{pod}}' };
const THRESHOLDS = [{ color: 'green' }, { from: 50, color: 'red' }];

const PANELS: Readonly<Record<string, Omit<Panel, 'title'>>> = {
  chart: {
    kind: 'chart',
    queries: [LOAD, { promql: 'sum(rate(wait_bucket{le="+Inf"}[$__rate_interval]))', name: 'rate' }],
    overrides: [{ name: 'rate', unit: 'reqps' }],
    description: 'The **load** of each pod.',
  },
  stack: { kind: 'stack', queries: [LOAD], overrides: [{ name: 'a', mirrored: true }] },
  number: { kind: 'number', queries: [LOAD], reduce: 'mean', sparkline: true, thresholds: THRESHOLDS },
  gauge: { kind: 'gauge', queries: [LOAD], unit: 'percent', thresholds: THRESHOLDS },
  bars: { kind: 'bars', queries: [LOAD], min: 0, max: 200, thresholds: THRESHOLDS },
  pie: { kind: 'pie', queries: [LOAD] },
  table: {
    kind: 'table',
    queries: ['load', 'load * 1000 + 26'].map((promql) => ({
      promql: `sum by (pod) (${promql})`,
      format: 'table',
      instant: true,
    })),
    transformations: [{ kind: 'merge' }, { kind: 'organize', exclude: ['Time'], rename: [['Value #A', 'Load']] }],
  },
  heatmap: {
    kind: 'heatmap',
    queries: [{ promql: 'rate(wait_bucket[$__rate_interval])', format: 'heatmap' }],
    unit: 's',
  },
  text: { kind: 'text', queries: [], text: '# Help\n<img src=x onerror=alert(1)> [more](https://example.org/)' },
  steps: { kind: 'chart', queries: [LOAD, { promql: 'max(increase(wait_bucket[$__interval]))', name: 'more' }] },
  mixed: { kind: 'chart', queries: [{ ...LOAD, format: 'table' }] },
  states: { kind: 'states', queries: [LOAD], thresholds: THRESHOLDS, mappings: [{ value: '4', text: 'Idle' }] },
  earlier: { kind: 'chart', queries: [LOAD], window: '5m', shift: '10m', legend: ['min', 'max'] },
  undrawn: { kind: 'chart', queries: [], undrawn: 'asks Loki' },
  slow: {
    kind: 'number',
    queries: [{ promql: 'load', name: 'b'.repeat(50) }],
    overrides: [{ regex: '(?!x)(b+)*!', min: 0 }],
  },
  native: { kind: 'heatmap', queries: [{ promql: 'sum(increase(reply_seconds[2m]))' }], unit: 's' },
  counted: { kind: 'number', queries: [{ promql: 'increase(reply_seconds[2m])' }] },
  apart: {
    kind: 'chart',
    queries: ['2m', '5m'].map((stepMin) => ({ promql: 'min(increase(wait_bucket[$__interval]))', stepMin })),
  },
};

let cluster: ClusterProcess;
let browser: Browser;
let page: Page;
let problems: readonly string[];
/** The answer to `load` at the end of the range, for the pods a, b and c. */
let loads: number[];

/** A sample each minute, for half an hour. */
const series = (labels: Record<string, string>, valueAt: (second: number) => number) => ({
  labels: Object.entries({ ...labels, instance: 'shop' }).map(([name, value]) => ({ name, value })),
  samples: Array.from({ length: 31 }, (_, at) => ({
    value: valueAt(60 * at),
    timestamp: (END - 1800 + 60 * at) * 1000,
  })),
});

/** Each minute has three replies of 0.2 s, and one of 3 s. */
function replies() {
  const { labels, samples } = series({ __name__: 'reply_seconds' }, () => 0);
  const after = (minutes: number) => Array.from({ length: minutes }, () => [0.2, 0.2, 0.2, 3]).flat();
  return { labels, histograms: samples.map(({ timestamp }, at) => sentAt(timestamp, histogramOf(after(at + 1), 0))) };
}

async function answerOf(promql: string): Promise<number[]> {
  const path = `/prometheus/api/v1/query?${new URLSearchParams({ query: promql, time: `${END}` })}`;
  const { data } = (await cluster.json(path)) as { data: { result: { value: [number, string] }[] } };
  return data.result.map(({ value }) => Number(value[1]));
}

test.before(async () => {
  [cluster, browser] = await Promise.all([
    startCluster('--brokers 1 --replicas 1 --shards 1 --hosts 0'.split(' ')),
    launchBrowser(),
  ]);
  const timeseries = [
    replies(),
    series({ __name__: 'load', pod: 'a' }, (second) => (second < 1500 ? 4 : 10)),
    series({ __name__: 'load', pod: 'b' }, () => 30),
    series({ __name__: 'load', pod: 'c' }, () => 60),
    series({ __name__: 'last_backup_timestamp_seconds' }, () => Date.UTC(2026, 5, 15, 12) / 1000),
    ...Object.entries({ '0.1': 1, '0.5': 7, '+Inf': 9 }).map(([le, rate]) =>
      series({ __name__: 'wait_bucket', le }, (second) => rate * second),
    ),
  ];
  const written = await fetch(`${cluster.url}/prometheus/api/v1/write`, {
    method: 'POST',
    headers: { 'content-type': 'application/x-protobuf', 'content-encoding': 'snappy' },
    body: Buffer.from(compressSnappy(prometheus.WriteRequest.encode({ timeseries }).finish())),
  });
  assert.ok(written.ok, await written.text());
  const panels = Object.entries(PANELS).map(([title, panel], at) => {
    const place = { x: 8 * (at % 3), y: 6 * Math.floor(at / 3), width: 8, height: 6 };
    return { title, ...panel, place, likeGrafana: true };
  });
  const saved = await fetch(`${cluster.url}/api/v1/dashboards/kinds`, {
    method: 'PUT',
    headers: { 'Content-Type': 'application/json' },
    body: JSON.stringify({ panels }),
  });
  assert.ok(saved.ok, await saved.text());
  loads = await answerOf('sort(load)');
  assert.is(loads.length, 3);
  page = await browser.newPage({ viewport: { width: 1360, height: 1500 } });
  page.setDefaultTimeout(20_000);
  problems = watchProblems(page);
  await page.goto(`${cluster.url}/dashboards/kinds?${RANGE}`);
});

test.after(async () => {
  await browser.close();
  await cluster.stop();
});

const card = (title: string) => page.locator(`.results figure:has(> figcaption h2:text-is("${title}"))`);

async function partsOf(title: string, selector: string) {
  await card(title).locator(selector).first().waitFor({ state: 'attached' });
  return card(title).locator(selector);
}
const texts = async (title: string, selector: string) => (await partsOf(title, selector)).allTextContents();
const figures = async (title: string, selector: string) => (await texts(title, selector)).map(Number.parseFloat);
const dashes = async (title: string, selector: string) =>
  (await partsOf(title, selector)).evaluateAll((all) =>
    all.map((one) => Number.parseFloat(one.getAttribute('stroke-dasharray') ?? '')),
  );

/** The rows in which a column near the right edge of the canvas has each of these colours, from the top. */
async function rowsWith(title: string, variables: readonly string[]): Promise<number[][]> {
  const canvas = await partsOf(title, 'canvas');
  await page.evaluate(() => new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done))));
  return canvas.evaluate((element: HTMLCanvasElement, names) => {
    const { data } = element.getContext('2d')?.getImageData(0.8 * element.width, 0, 1, element.height) ?? { data: [] };
    return names.map((name) => {
      const hex = getComputedStyle(element).getPropertyValue(name);
      const wanted = [1, 3, 5].map((at) => Number.parseInt(hex.slice(at, at + 2), 16));
      return Array.from({ length: element.height }, (_, y) => y).filter(
        (y) => wanted.every((value, at) => Math.abs((data[4 * y + at] ?? 0) - value) < 12) && data[4 * y + 3],
      );
    });
  }, variables);
}

/** Checks that the lines of the three pods are as far apart as these values. */
async function hasLinesAt(title: string, [a = 0, b = 0, c = 0]: readonly number[]): Promise<void> {
  const rows = await rowsWith(title, ['--series-1', '--series-2', '--series-3']);
  const [ya = 0, yb = 0, yc = 0] = rows.map(([first = Number.NaN]) => first);
  assert.ok(yc < ya && Math.abs((ya - yb) / (ya - yc) - (b - a) / (c - a)) < 0.04, `lines at ${rows.join(' ')}`);
}

test('a chart draws its series, and a rate of a scrape each minute in a second unit', async () => {
  const [rate = 0] = await answerOf('rate(wait_bucket{le="+Inf"}[5m])');
  assert.equal(await texts('chart', '.legend span'), ['a', 'b', 'c', 'rate']);
  assert.equal(await texts('chart', '.legend b'), [...loads.map(String), `${Math.round(rate)} req/s`]);
  await hasLinesAt('chart', loads);
  assert.equal(await texts('chart', '.result-notes p'), ['rate: Samples are far apart, so the range is 4 min.']);
});

test('an increase over each step gets longer steps if it needs them, and series in one table are no line', async () => {
  const [more = 0] = await answerOf('max(increase(wait_bucket[2m]))');
  assert.equal(await figures('steps', '.legend b'), [...loads, Math.round(more)]);
  assert.equal(await texts('steps', '.result-notes p'), ['more: Samples are far apart, so the range is 2 min.']);
  assert.match((await texts('mixed', '[role=alert]')).join(), 'several rows for one time');
});

test('each query has its own step, and its value lasts until the next one', async () => {
  assert.equal(await figures('apart', '.legend b'), [120, 300]);
});

test('a stack adds up its series, and mirrors one', async () => {
  const [a = 0, b = 0, c = 0] = loads;
  assert.equal(await figures('stack', '.legend b'), loads);
  await hasLinesAt('stack', [-a, b, b + c]);
});

test('a number is the mean of its range, and trouble has a mark', async () => {
  const means = await answerOf('sort(avg_over_time(load[901s:15s]))');
  assert.equal(
    await figures('number', 'b'),
    means.map((mean) => Number(mean.toPrecision(3))),
  );
  assert.equal(await texts('number', 'p:has([aria-label="from 50"]) span'), ['c']);
});

test('gauges, bars and slices are as large as their values', async () => {
  for (const title of ['gauge', 'bars']) assert.equal(await figures(title, 'b'), loads);
  assert.equal(
    await dashes('gauge', '.level'),
    loads.map((load) => load / 100),
  );
  const bars = await partsOf('bars', '.level');
  const widths = await bars.evaluateAll((all) =>
    all.map((bar) => bar.clientWidth / (bar.parentElement?.clientWidth ?? 0)),
  );
  assert.equal(
    widths.map((width) => Math.round(width * 100)),
    loads.map((load) => load / 2),
  );
  assert.equal(await figures('pie', 'li b'), loads.toReversed());
  assert.equal(await dashes('pie', '[stroke-dasharray]'), await answerOf('sort_desc(load / scalar(sum(load)))'));
});

test('a table has a column for each query, with all digits', async () => {
  assert.equal(await texts('table', 'th'), ['pod', 'Load', 'Value #B']);
  assert.equal(
    await texts('table', 'td'),
    loads.flatMap((load, at) => ['abc'[at], `${load}`, `${load * 1000 + 26}`]),
  );
});

test('a heat map has the rate of each single bucket', async () => {
  const [low = 0, middle = 0] = await answerOf('sort(rate(wait_bucket[5m]))');
  assert.equal(await texts('heatmap', '.legend > span:first-child'), [`up to 500 ms ${Math.round(middle - low)}`]);
  const [darkest = []] = await rowsWith('heatmap', ['--heat-4']);
  const height = await card('heatmap')
    .locator('canvas')
    .evaluate(({ clientHeight }) => clientHeight);
  assert.ok(darkest.length > height / 5 && darkest.every((y) => y > height / 5 && y < 0.7 * height), darkest.join());
});

test('texts are Markdown without HTML, and a panel that is not drawn says why', async () => {
  assert.equal(await texts('text', 'h1, a[href="https://example.org/"], img'), ['Help', 'more']);
  await card('undrawn').getByText('it asks Loki').waitFor();
  await page.getByRole('button', { name: 'About chart' }).click();
  assert.equal(await texts('chart', ':popover-open strong'), ['load']);
});

test('a pattern that takes too long does not freeze the page, and its panel says so', async () => {
  await card('slow').scrollIntoViewIfNeeded();
  await card('slow').getByRole('alert').filter({ hasText: 'overrides[0].regex is ignored' }).waitFor();
});

test('a band tells its states by keyboard, and the range stays', async () => {
  assert.equal(await texts('states', '.states-key span'), ['Idle, below 50', 'from 50']);
  const band = card('states').getByRole('slider', { name: 'a' });
  await band.press('ArrowLeft');
  assert.match((await band.getAttribute('aria-valuetext')) ?? '', /^Idle for 10 min, from /);
  await band.press('ArrowDown');
  assert.match((await texts('states', '.states-key p')).join(), /^below 50 for 15 min, .* · b$/);
  assert.match(page.url(), RANGE);
  await expectAccessible(page);
});

test('a shifted panel says so, and its legend has the figures of that range', async () => {
  assert.equal(await texts('earlier', '.legend button:first-of-type b'), ['4', 'min 4', 'max 4']);
  assert.equal(await texts('earlier', '.result-range'), ['10 min earlier']);
});

test('a heat map draws a native histogram, and a number says that it shows the count', async () => {
  await card('native').scrollIntoViewIfNeeded();
  assert.equal(await texts('native', '.legend > span:first-child'), ['up to 250 ms 6']);
  assert.equal(await texts('counted', 'b'), ['8']);
  assert.match((await texts('counted', '.result-notes p')).join(), 'shown as its count');
});

test("a host's page draws a native histogram as one line, and Explore offers its buckets and figures", async () => {
  await page.goto(`${cluster.url}/hosts/shop?metric=reply&${RANGE}`);
  const chart = page.locator('[data-metric="reply_seconds"]');
  await chart.getByRole('link', { name: 'Open in Explore: reply_seconds · observations' }).waitFor();
  assert.is(await chart.locator('.legend b').count(), 1);
  await chart.getByRole('link').click();
  await page.getByRole('button', { name: 'Buckets' }).click();
  await page.locator('.heat-legend').getByText('up to 250 ms').waitFor();
  await page.getByRole('button', { name: 'Average' }).click();
  await page.locator('.legend b').getByText('900 ms').waitFor();

  await page.getByTitle('Choose a metric').click();
  await page.getByRole('option', { name: 'reply_seconds' }).click();
  await page.getByLabel('Span').selectOption('over 5 min');
  await page.locator('.legend b').getByText('3.89 s').waitFor();
  await page.getByLabel('Function').selectOption('Observations per second');
  await page.locator('.legend b').getByText('0.0667/s').waitFor();
});

test('Explore fills in the macros, shows a timestamp as a date, and does not round up to 100 %', async () => {
  for (const [parameters, text] of [
    ['q=max(rate(wait_bucket[$__rate_interval]))', '9/s'],
    ['q=last_backup_timestamp_seconds', '2026'],
    ['q=vector(0.9996)&unit=1', '99.96 %'],
  ] as const) {
    await page.goto(`${cluster.url}/explore?${parameters}&as=number&${RANGE}`);
    assert.match(await page.locator('.result-numbers b').innerText(), text);
  }
  assert.equal(problems, []);
});

test.run();
