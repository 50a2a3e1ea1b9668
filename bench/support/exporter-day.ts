// The day of `bench exporters`: queries over the last hour, 6 hours and 24 hours, while samples keep arriving. The long ranges need files
// and memory together.
//
// 2 % of the series get a new label every ten minutes. Each query is asked five times, with `nocache=1` and up to 480 steps. Each of the
// 200 panels has another metric of one host, with a step of a minute. The panels are asked again 30 s later, with the cache.
//
// Loading takes a quarter of an hour. --keep=DIR saves the day, and later runs with that flag begin with a copy of it.
import { HOUR_MS, MINUTE_MS } from '../../src/core/base/text/units.ts';
import { forEachConcurrently } from '../../src/streams/concurrency.ts';
import { sleep } from './children.ts';
import { type Day, type DayOptions, type DayStore, type DayStores, keepSending, openDay } from './day-stores.ts';
import { dashboardQueries, rangePath, timeQuery } from './exporter-client.ts';
import type { Template } from './exporter-fleet.ts';
import { ms, now, type Report } from './figures.ts';
import { readMetrics } from './store.ts';

const RANGE_HOURS = [1, 6, 24];
/** As in the first part, a range has up to 480 steps. */
const STEP_MS = 15_000;
const PANELS = 200;
/** The connections that a browser opens to one server. */
const PANELS_AT_ONCE = 6;
const REFRESH_MS = 30_000;
/** A panel adds up a metric that has more series than this. */
const LINES_MAX = 8;

export async function measureDay(options: DayOptions, report: Report): Promise<void> {
  const { day, stores } = await openDay(options, report);
  const stopSending = await keepSending(day, stores);
  const metrics = `http://127.0.0.1:${day.port + 1}/metrics`;
  for (const hours of new Set(RANGE_HOURS.map((asked) => Math.min(asked, day.hours)))) {
    const stepMs = STEP_MS * Math.ceil(hours / 2);
    const endMs = Math.floor(stores.now() / STEP_MS) * STEP_MS;
    const queries = dashboardQueries({ startMs: endMs - hours * HOUR_MS, endMs, stepMs }, '5m');
    for (const [title, path] of Object.entries(queries)) {
      const ask = () => compare(`day, ${hours} h: ${title}`, path, stores, report);
      await (hours > 1 && path.startsWith('query_range') ? withBothSources(metrics, title, ask) : ask());
    }
  }
  await withBothSources(metrics, 'the large dashboard', () => measureDashboard(day, stores, report));
  for (const [name, bytes] of stores.peakBytes)
    report.row(`day, ${name}: peak memory, with children`, `${Math.round(bytes / 2 ** 20)} MB`, bytes);
  await stopSending();
  await stores.stop();
}

async function withBothSources(metrics: string, title: string, ask: () => Promise<void>): Promise<void> {
  const before = await readMetrics(metrics);
  await ask();
  const after = await readMetrics(metrics);
  for (const source of ['file', 'memory']) {
    const name = `vedette_promql_${source}_samples_total`;
    if (after(name) === before(name))
      throw new Error(`"${title}" must read files and memory, but ${name} has not grown`);
  }
}

async function compare(title: string, path: string, { all }: DayStores, report: Report): Promise<void> {
  const [texts, figures]: [string[], Record<string, unknown>] = [[], {}];
  for (const { name, url } of all) {
    const { tookMs, firstMs, problem } = await timeQuery(`${url}/api/v1/${path}`);
    texts.push(`${name} ${ms(tookMs)}, at first ${ms(firstMs)} ${problem}`.trim().padEnd(36));
    figures[name] = { ms: tookMs, firstMs, problem };
  }
  report.row(title, texts.join(' ').trim(), figures);
}

/** A query for each of the host's metrics, as far as there are panels. No earlier query has asked for this host. */
function panelsOf(templates: readonly Template[], host: number): string[] {
  const lines = new Map<string, number>();
  for (const { labels } of templates)
    lines.set(labels['__name__'] ?? '', (lines.get(labels['__name__'] ?? '') ?? 0) + 1);
  const metrics = [...lines];
  return Array.from({ length: PANELS }, (_, panel) => {
    const [name = '', count = 0] = metrics[Math.floor((panel * metrics.length) / PANELS)] ?? [];
    const selector = `${name}{instance="host-${host}:9100"}`;
    const query = /_(total|count|sum)$/.test(name) ? `rate(${selector}[5m])` : selector;
    return count > LINES_MAX ? `sum by (mode) (${query})` : query;
  });
}

/** The step is a minute, and the ranges end at whole steps, as Grafana's do. The last range is one step later than the others. */
async function measureDashboard({ fleet, hours }: Day, stores: DayStores, report: Report): Promise<void> {
  const panels = panelsOf(fleet.templates, Math.min(2, fleet.hosts - 1));
  async function load({ url }: DayStore, endMs: number, suffix: string): Promise<number> {
    const range = { startMs: endMs - Math.min(24, hours) * HOUR_MS, endMs, stepMs: MINUTE_MS };
    const answers: string[] = [];
    const began = now();
    await forEachConcurrently(panels, PANELS_AT_ONCE, async (query, at) => {
      answers[at] = await (await fetch(`${url}/api/v1/${rangePath(query, range)}${suffix}`)).text();
    });
    const tookMs = now() - began;
    const bad = answers.findIndex((text) => !text.includes('"values":[[') || text.includes('"warnings"'));
    if (bad !== -1) throw new Error(`${url} has answered ${panels[bad]} with ${answers[bad]?.slice(-300)}`);
    return tookMs;
  }
  async function row(title: string, endMs: number, suffix: string): Promise<void> {
    const times: [string, number][] = [];
    for (const store of stores.all) times.push([store.name, await load(store, endMs, suffix)]);
    const text = times.map(([name, tookMs]) => `${name} ${ms(tookMs)}`.padEnd(36)).join(' ');
    report.row(`day: ${title}`, text.trim(), Object.fromEntries(times));
  }
  const endMs = Math.floor((stores.now() - REFRESH_MS) / MINUTE_MS) * MINUTE_MS;
  await row(`${PANELS} queries of one host`, endMs, '&nocache=1');
  await row('the same, which may be kept', endMs, '');
  await sleep(REFRESH_MS);
  await row('the same again after 30 s', endMs + MINUTE_MS, '');
}
