// level: full
// A broker keeps the indexes of blocks, and the labels that it has found in them. No answer may depend on what it has kept.
import { Texts } from '../../../src/core/data/series/texts.ts';
import { strict as assert } from 'node:assert';
import { suite } from 'uvu';
import type { HistorySeries, HistoryStore } from '../../../src/actors/storage/history/history-store.ts';
import type { HostId } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import type { Matcher } from '../../../src/core/data/promql/syntax.ts';
import { HOUR_MS } from '../../../src/core/base/text/units.ts';
import { engineHere, noPause, openStore, samplesIn, selecting } from '../../support/open-store.ts';
import { hostRows, sampleRecord } from '../../support/rows.ts';
import { tempDirectory } from '../../support/temp.ts';

const test = suite('kept indexes');
const START = Date.UTC(2026, 11, 10, 6);
const EVERY_MS = 10_000;
const ROWS = HOUR_MS / EVERY_MS;
const HOSTS = ['a', 'b', 'c', 'd'];
const METRICS = Array.from({ length: 12 }, (_, at) => ({
  metric: `m${at}`,
  labels: {},
  unit: '',
  kind: 'gauge' as const,
}));
const LIMITS = { ...limits.history };
const engine = engineHere();
test.after.each(() => void Object.assign(limits.history, LIMITS));

/** The metrics have decimals, thirds, and large numbers. */
const valueAt = (metric: number, host: string, time: number): number =>
  ((((time - START) / EVERY_MS) * (metric + 1) + host.charCodeAt(0)) % 977) / ([100, 3, 1e-13][metric % 3] ?? 1);

async function storeHour(store: HistoryStore, hour: number): Promise<void> {
  const times = Array.from({ length: ROWS }, (_, row) => START + hour * HOUR_MS + row * EVERY_MS);
  const valuesOf = (host: string) => METRICS.flatMap((_, metric) => times.map((time) => valueAt(metric, host, time)));
  const rows = [HOSTS.map((host) => hostRows(host, METRICS, times, valuesOf(host)))];
  await store.store(0, { first: hour + 1, last: hour + 1 }, async () => rows.shift() ?? null);
}

async function open(hours: number): Promise<HistoryStore> {
  const store = openStore({ directory: tempDirectory('kept'), engine });
  for (let at = 0; at < hours; at++) await storeHour(store, at);
  return store;
}

const hour = (hours: number) => START + hours * HOUR_MS;
const hostsOf = (hosts: readonly string[]) => hosts.map((host) => ({ host: host as HostId }));

async function checkSamples(
  store: HistoryStore,
  metric: number,
  hosts: readonly string[],
  startMs: number,
  endMs: number,
) {
  const selector = selecting([{ label: '__name__', op: '=', value: `m${metric}` }]);
  const found = await samplesIn(store, { hosts: hostsOf(hosts), selector, startMs, endMs });
  const first = Math.ceil(startMs / EVERY_MS) * EVERY_MS;
  const times = Array.from({ length: Math.floor((endMs - first) / EVERY_MS) + 1 }, (_, at) => first + at * EVERY_MS);
  const series = hosts.map((host) => ({
    host,
    metric: `m${metric}`,
    times,
    values: times.map((time) => valueAt(metric, host, time)),
    ends: [],
  }));
  assert.deepEqual(found, { series, missingThroughMs: null });
}

/** Each hour, hosts a and b have a pod for ten minutes, and b has one more that gives only NaN. */
async function openPods() {
  const store = await open(0);
  const pod = (host: string, name: string, fromMs: number, value: number) =>
    sampleRecord(
      host,
      [{ metric: `${name[0]}_up`, labels: { [`${host}_pod`]: name }, unit: '', kind: 'gauge' }],
      [0, 10].map((minutes) => [0, fromMs + minutes * 60_000, value]),
    );
  for (const at of [0, 1]) {
    const rows = [[pod('a', `x${at}`, hour(at), 1), pod('b', `y${at}`, hour(at + 0.5), 1)]];
    rows.push([pod('b', `z${at}`, hour(at + 0.75), Number.NaN)]);
    await store.store(0, { first: at + 1, last: at + 1 }, async () => rows.shift() ?? null);
  }
  return async (label: string | null, from: number, to: number, query: Partial<HistorySeries> = {}) => {
    const matchers: Matcher[] = label === null ? [] : [{ label, op: '!=', value: '' }];
    const all = { shards: [0], recent: [], hosts: hostsOf(HOSTS), selector: selecting(matchers), seriesMax: 100 };
    const texts = new Texts(label);
    const found = await store.series({ ...all, startMs: hour(from), endMs: hour(to), texts, ...query }, noPause);
    return found.kind === 'found' ? [...texts.found].sort().join(' ') : found.kind;
  };
}

async function checkLists(list: Awaited<ReturnType<typeof openPods>>): Promise<void> {
  assert.equal(await list('__name__', 0, 2), 'x_up y_up z_up');
  assert.equal(await list('instance', 0.2, 0.9), 'b');
  assert.equal(await list('instance', 0.2, 0.4), '');
  assert.equal(await list('b_pod', 0.7, 1.6), 'y1 z0');
  assert.equal(await list(null, 0, 0.3), '__name__ a_pod instance');
  assert.equal(await list('b_pod', 0, 2, { hosts: hostsOf(['a']) }), '');
}

for (const [room, changed] of Object.entries({
  'with room': {},
  'without room': { indexBytes: 100, definitionBytes: 100 },
})) {
  test(`${room}: samples are right if a query is repeated or moves on, and if files are added and merged`, async () => {
    Object.assign(limits.history, changed);
    const store = await open(7);
    for (const metric of [0, 1, 2, 0]) {
      await checkSamples(store, metric, HOSTS, hour(0.1) + 1, hour(1.5));
      await checkSamples(store, metric, ['b'], hour(0.8), hour(7) - 1);
    }
    await storeHour(store, 7);
    await checkSamples(store, 0, HOSTS, hour(0), hour(8) - 1);
    await store.tidy(hour(9));
    assert.equal(store.files(0, 'minute').length, 1);
    await checkSamples(store, 0, HOSTS, hour(0), hour(8) - 1);
  });

  test(`${room}: a list of labels does not answer for other hosts, ranges or matchers`, async () => {
    Object.assign(limits.history, changed);
    const list = await openPods();
    assert.equal(await list('__name__', 0, 2, { hosts: hostsOf(['a']) }), 'x_up');
    assert.equal(await list('a_pod', 0, 2), 'x0 x1');
    await checkLists(list);
    const selector = selecting([{ label: '__name__', op: '=~', value: '[xz].*' }]);
    assert.equal(await list('b_pod', 0, 2, { selector }), 'z0 z1');
  });
}

test.run();
