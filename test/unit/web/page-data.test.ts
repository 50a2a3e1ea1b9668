// How the pages store rows and prepare them for display: rates, gaps, time labels, searching and sorting.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { day } from '../../../web/src/parts/format.ts';
import { buckets } from '../../../web/src/store/buckets.ts';
import { timeMarks } from '../../../web/src/charts/time-axis.ts';
import { onSteps } from '../../../web/src/store/steps.ts';
import { searchHosts } from '../../../web/src/store/host-search.ts';
import { sortHosts } from '../../../web/src/pages/hosts/choose-hosts.ts';
import { leaderless } from '../../../web/src/parts/elections.ts';
import { figuresOf } from '../../../web/src/pages/hosts/figures.ts';
import { ruleName } from '../../../web/src/parts/rule-name.ts';
import type { Host } from '../../../web/src/store/host.ts';
import { breakAtGaps, gapsIn, rowAt, silenceAt } from '../../../web/src/store/gaps.ts';
import { createHostRows } from '../../../web/src/store/host-rows.ts';
import { functionFor, metricOf } from '../../../web/src/store/metrics.ts';
import { gauge, rate, sum, withinSteps, withValues } from '../../../web/src/store/points.ts';
import { createRepeats } from '../../../src/client/repeats.ts';
import type { Rows } from '../../../web/src/stream/rows.ts';

const test = suite('page data');

/** One row for each of `seconds`. Every series has the same value: by default, 10 × the second. */
function rows(seconds: readonly number[], metrics: readonly string[], value = (second: number) => 10 * second): Rows {
  return {
    hostId: 'h',
    timestamps: seconds.map((second) => second * 1000),
    series: metrics.map((metric) => ({ metric, labels: {}, unit: '1', isCounter: false })),
    value: (_, row) => value(seconds[row] ?? 0),
  };
}

test('rows that arrive late, twice or by a later request are inserted at their places', () => {
  const host = createHostRows(3600);
  host.add(rows([10, 11, 14], ['cpu']));
  host.add(rows([12, 13], ['cpu']));
  host.add(rows([1, 2, 10], ['cpu']));
  assert.equal(host.times, [1, 2, 10, 11, 12, 13, 14]);
  assert.equal(host.columns.get('cpu')?.values, [10, 20, 100, 110, 120, 130, 140]);
});

test('a series has no samples before its start and after its end', () => {
  const host = createHostRows(3600);
  host.add(rows([1, 2], ['cpu']));
  host.add(rows([3], ['cpu', 'swap']));
  host.add(rows([4], ['cpu']));
  assert.equal(host.columns.get('swap')?.values, [Number.NaN, Number.NaN, 30, Number.NaN]);
});

test('old rows are dropped; a range includes one more row on each side', () => {
  const host = createHostRows(100);
  host.add(rows([...Array(200).keys()], ['cpu']));
  assert.is(host.times[0], 99);
  const { times, columns } = host.between(150.5, 152);
  assert.equal(times, [150, 151, 152]);
  assert.equal(columns.get('cpu')?.values, [1500, 1510, 1520]);
});

test('a counter is shown as a rate since its last sample, with gaps after a restart and for missing samples', () => {
  assert.equal(rate([1, 2, 4, 5, 6, 7], [100, 110, 150, 3, Number.NaN, 9]), [null, 10, 20, null, null, 3]);
  assert.equal(sum([rate([1, 2], [0, 5]), [null, null]]), [null, 5]);
});

test('a peak of one row stays visible in a long step', () => {
  const times = [...Array(30).keys()];
  const points = times.map((second) => (second === 14 ? 0.9 : 0.1));
  assert.equal(withinSteps([0, 10, 20, 40], times, points, Math.max), [0.1, 0.9, 0.1, null]);
  assert.equal(withinSteps([10, 20], times, [...points.slice(0, 20), ...Array(10).fill(null)], Math.min), [0.1, null]);
});

test('lines are interrupted at gaps; a silent host has a gap until now', () => {
  const times = [1, 2, 3, 9, 10];
  const gaps = gapsIn(times, 30);
  assert.equal(gaps, [
    [3, 9],
    [10, 30],
  ]);
  const { lines } = breakAtGaps(times, [[1, 1, 1, 2, 2]], gaps);
  assert.equal(lines, [[1, 1, 1, null, 2, 2, null]]);
  assert.equal(gapsIn(times.slice(0, 3), 3.5), []);
});

test('a host that reports for a while every day has gaps between, and before its first row', () => {
  const day = 86_400;
  const times = [10 * day, 10 * day + 600, 11 * day, 12 * day];
  assert.equal(gapsIn(times, 12 * day, { start: 9 * day, step: 600 }), [
    [9 * day, 10 * day],
    [10 * day + 600, 11 * day],
    [11 * day, 12 * day],
  ]);
});

test('rows of scraped metrics do not interrupt the lines of other series', () => {
  const host = createHostRows(3600);
  host.add(rows([1, 2, 3, 4, 9], ['cpu']));
  host.add(rows([2.4, 3.4], ['scraped']));
  const values = host.columns.get('cpu')?.values ?? [];
  const { times, lines } = withValues(host.times, [{ points: gauge(values) }, { points: rate(host.times, values) }]);
  assert.equal(times, [1, 2, 3, 4, 9]);
  assert.equal(lines, [{ points: [10, 20, 30, 40, 90] }, { points: [null, 10, 10, 10, 10] }]);
  assert.equal(gapsIn(times, 9), [[4, 9]], 'rows are missing here');
});

test('a cell of the heat map is the average of its rows, or empty', () => {
  assert.equal(buckets([0, 1, 2, 3, 9], [1, 3, null, 5, 7], [0, 8], 4), [2, 5, null, null]);
});

test('time labels are round, do not overlap, and are not cut off at the edges', () => {
  for (const span of [10, 60, 300, 900, 3600, 86_400, 604_800]) {
    const from = 1_800_000_123;
    const marks = timeMarks(from, from + span, 600);
    assert.ok(marks.length >= 2 && marks.length <= 8, `${span} s: ${marks.length} marks`);
    assert.ok(marks.every(({ time }) => time - from > 0.04 * span && from + span - time > 0.04 * span));
    assert.is(new Set(marks.map(({ text }) => text)).size, marks.length);
  }
});

test('time labels stay at midnight when summer time begins or ends', () => {
  const zone = process.env['TZ'];
  process.env['TZ'] = 'Europe/Berlin';
  for (const middle of ['2026-03-29T12:00', '2026-10-25T12:00']) {
    const noon = new Date(middle).getTime() / 1000;
    for (const { time, text } of timeMarks(noon - 4 * 86_400, noon + 4 * 86_400, 900)) {
      assert.is(new Date(time * 1000).getHours(), 0);
      assert.is(text, day(time * 1000));
    }
  }
  if (zone === undefined) delete process.env['TZ'];
  else process.env['TZ'] = zone;
});

const hostNamed = (hostId: string, labels: Record<string, string> = {}): Host => ({
  hostId,
  kind: 'host',
  labels,
  state: 'online',
  stateSince: 0,
  current: true,
  lastSeen: 0,
  owner: '',
  shard: 0,
  clockSkewMs: 0,
  firstSeen: 0,
  duplicates: [],
  jobs: [],
  services: [],
  rejection: '',
});

test('a search matches parts of names and labels, or key=value; all words must match', () => {
  const host = hostNamed('web-12', { region: 'eu-west', role: 'frontend', team: 'Night owls' });
  for (const search of ['', 'WEB', 'west', 'region=eu-west', 'web front', 'team=night owls'])
    assert.is(searchHosts([host], search).hosts.length, 1, search);
  for (const search of ['db', 'region=eu', 'web db']) assert.is(searchHosts([host], search).hosts.length, 0, search);
});

test('a search takes globs, lists of names, and the labels of exporters', () => {
  const web = ['web-1', 'web-3', 'web-10'].map((name) => hostNamed(name, { role: 'web' }));
  const hosts = [...web, hostNamed('db-1', { role: 'db' }), hostNamed('db-2:9100'), hostNamed('old-db-1')];
  const ofExporters = new Map([['db-2:9100', [['role', 'db'] as const, ['cloud_region', 'eu'] as const]]]);
  for (const [search, names] of Object.entries({
    'db-*': 'db-1 db-2:9100',
    '*b-?': 'web-1 web-3 db-1 db-2:9100 old-db-1',
    'web-1': 'web-1 web-10',
    'web-1,web-3': 'web-1 web-3',
    'web-1 web-3': 'web-1 web-3',
    'Web-1, db-2': 'web-1 db-2:9100',
    'role=db': 'db-1 db-2:9100',
    'role=db,web *-1': 'web-1 db-1',
    'cloud.region=eu': 'db-2:9100',
    '(*[': '',
  })) {
    const found = searchHosts(hosts, search, ofExporters).hosts;
    assert.is(found.map(({ hostId }) => hostId).join(' '), names, search);
  }
  assert.equal(searchHosts(hosts, 'web-1,web-7').unmatched, ['web-7']);
});

test('in Compare, the line of an exporter crosses the steps between its scrapes, but not an outage', () => {
  const _ = null;
  assert.equal(onSteps([0, 2, 4, 10], [0, 2, 4, 9], 12), [0, 1, 2, 3, 4, _, _, _, _, _, 9, 9]);
  assert.equal(onSteps([0, 1, 2, 4], [1, 1, 1, 1], 8), [1, 1, 1, _, 1, _, _, _]);
});

test('host names are sorted with their numbers in natural order, and hosts without the figure come last', () => {
  const hosts = ['web-10', 'web-2', 'db-1'].map((name) => hostNamed(name));
  const figures = ({ hostId }: Host) => (hostId === 'db-1' ? null : hostId === 'web-10' ? 0.9 : 0.1);
  const names = (key: 'name' | 'cpu', isReversed = false) =>
    sortHosts(hosts, key, figures, isReversed).map(({ hostId }) => hostId);
  assert.equal(names('name'), ['db-1', 'web-2', 'web-10']);
  assert.equal(names('cpu'), ['web-10', 'web-2', 'db-1']);
  assert.equal(names('name', true), ['web-10', 'web-2', 'db-1']);
  assert.equal(names('cpu', true), ['web-2', 'web-10', 'db-1']);
});

test("a host's figures come from derived series and totals, or from the devices of an old agent", () => {
  const host = createHostRows(600);
  const add = (
    seconds: readonly number[],
    metric: string,
    labels: Record<string, string>,
    value: (at: number) => number,
  ) => host.add({ ...rows(seconds, [], value), series: [{ metric, labels, unit: '', isCounter: false }] });
  const receive = { 'network.io.direction': 'receive' };
  add([1, 2], 'system.cpu.utilization', { 'vedette.derived_from': 'collector' }, (at) => at / 4);
  add([1, 2], 'system.cpu.utilization', { state: 'idle' }, () => 1);
  add([1, 2], 'system.filesystem.utilization', { mountpoint: '/snap' }, () => 1);
  for (const name of ['eno1', 'eno2'])
    add([1, 2, 3, 4], 'system.network.io', { ...receive, 'network.interface.name': name }, (at) => 500 * at);
  assert.equal(figuresOf(host), { cpu: 0.5, memory: null, disk: null, in: 1000, out: null, load: null });
  add([3, 4], 'system.network.host.io', receive, (at) => 700 * at);
  assert.is(figuresOf(host).in, 700);
  for (const [path, used, readonly] of [['/', 0.4, 0] as const, ['/usr', 1, 1] as const]) {
    add([3, 4], 'system.filesystem.utilization', { 'system.filesystem.mountpoint': path }, () => used);
    add([3, 4], 'system.filesystem.readonly', { 'system.filesystem.mountpoint': path }, () => readonly);
  }
  assert.is(figuresOf(host).disk, 0.4, 'a read-only mount is not the fullest disk');
});

test('traffic has no peak where an agent takes over from an exporter, and rates of the brokers stay as they are', () => {
  const labels = { 'network.io.direction': 'receive' };
  const own = { metric: 'system.network.host.io', labels, unit: 'By', isCounter: true };
  const derived = { ...own, labels: { ...labels, 'vedette.derived_from': 'node_exporter' } };
  const live = createHostRows(600);
  live.add({ ...rows([1, 2], [], (at) => 700 * at), series: [derived] });
  live.add({ ...rows([3], [], () => 5e12), series: [own] });
  assert.is(figuresOf(live).in, 700);
  const past = createHostRows(600);
  const reduced = { ...derived, isCounter: false, isReduced: true };
  past.add({ ...rows([1, 2], [], () => 700), series: [reduced] });
  assert.is(figuresOf(past).in, 700);
});

test('rules about different hosts have different names, however long the name of the metric is', () => {
  assert.is(ruleName(['cpu', 'any', 'above', '90']), 'cpu-any-above-90');
  const metric = 'system.filesystem.utilization{system.filesystem.mountpoint=/var/lib}';
  const names = ['web-1', 'web-2'].map((host) => ruleName([metric, host, 'above', '90']));
  assert.is.not(names[0], names[1]);
  for (const name of [...names, ruleName([':load', 'any'])]) assert.match(name, /^[A-Za-z0-9][\w.-]{0,63}$/);
});

test('a counter is ranked by its growth whatever the address says, and a gauge never is', () => {
  const used = (wanted: string | null, id: string, isCounter?: boolean) =>
    functionFor(
      wanted,
      metricOf(id),
      isCounter === undefined ? undefined : { metric: id, labels: {}, unit: '', isCounter },
    );
  assert.equal([used('max', 'in'), used('last', 'write'), used('increase', 'in')], ['rate', 'rate', 'increase']);
  assert.equal([used(null, 'site.requests', true), used('p95', 'site.requests', true)], ['rate', 'rate']);
  assert.equal([used('increase', 'cpu'), used('rate', 'disk'), used('p95', 'cpu')], ['avg', 'max', 'p95']);
  assert.is(used('increase', 'node_load1', false), 'avg');
  assert.is(used('rate', 'http_seconds_count', false), 'rate', 'remote write does not say that this is a counter');
});

test('no row stands for a time in a gap', () => {
  const times = [1, 2, 3, 600, 601];
  assert.equal(
    [3.4, 5, 60, 599, 700].map((time) => rowAt(times, time, 1)),
    [2, 2, -1, 3, -1],
  );
  assert.is(rowAt([], 0, 1), -1);
});

test('a host is silent after three of its own intervals', () => {
  assert.is(silenceAt([0, 5, 10], 5, 25), 0);
  assert.is(silenceAt([0, 5, 10], 5, 75), 60);
  assert.is(silenceAt([0, 60, 120], 5, 200), 0, 'an exporter is scraped once a minute');
});

test('a shard had no leader while there was an election and nobody led', () => {
  const changes = (...states: readonly (readonly [at: number, to: string])[]) =>
    states.map(([at, to], n) => ({ at, from: states[n - 1]?.[1] ?? 'follower', to }));
  const elected = changes([5_000, 'preCandidate'], [5_010, 'candidate'], [5_200, 'leader.settling']);
  const outvoted = changes([4_900, 'preCandidate'], [5_100, 'follower']);
  assert.equal(leaderless([elected, outvoted], 60_000), [[4_900, 5_200]]);
  const cutOff = changes([20_000, 'preCandidate'], [30_000, 'follower']);
  assert.equal(
    leaderless([elected, cutOff], 60_000),
    [[5_000, 5_200]],
    'another broker led while this one was disconnected',
  );
  assert.equal(
    leaderless([changes([50_000, 'preCandidate'])], 60_000),
    [[50_000, 60_000]],
    'the time without a leader has not ended',
  );
  const frozen = changes([1_000, 'leader'], [40_000, 'follower']);
  assert.equal(leaderless([frozen, elected], 60_000), [[5_000, 5_200]], 'a frozen leader notices its successor late');
  const alone = changes([5_000, 'preCandidate'], [40_100, 'follower']);
  const next = changes([40_050, 'preCandidate'], [40_200, 'leader']);
  assert.equal(leaderless([frozen, alone, next], 60_000), [[5_000, 40_200]], 'two of three members were frozen');
  const born = elected.map((change) => ({ ...change, term: 1 }));
  assert.equal(leaderless([born], 60_000), [], 'a new group has not lost a leader');
  const asked = changes([9_000, 'candidate'], [9_010, 'leader']).map((change) => ({ ...change, event: 'timeoutNow' }));
  assert.equal(leaderless([asked], 60_000), [[9_000, 9_010, 'handover']], 'the leader has handed over');
});

test('a shard had no working leader while its leader or most of its members were silent', () => {
  const change = (at: number, from: string, to: string) => ({ at, from, to });
  const led = change(1_000, 'follower', 'leader');
  const elected = [change(44_000, 'follower', 'preCandidate'), change(46_000, 'preCandidate', 'leader')];
  const outage = [[6_000, 40_000]] as const;
  assert.equal(leaderless([elected, [], []], 60_000, [outage, outage, outage]), [[6_000, 46_000]], 'all have crashed');
  assert.equal(leaderless([[], [], []], 40_000, [outage, outage, []]), [[6_000, 40_000, 'unknown']], 'two are frozen');
  const longer = [[6_000, 55_000]] as const;
  assert.equal(leaderless([elected, [], []], 60_000, [[], longer, longer]), [[6_000, 46_000]], 'the winner answers');
  const outvoted = [change(44_000, 'follower', 'preCandidate'), change(46_000, 'preCandidate', 'follower')];
  assert.equal(leaderless([outvoted, [], []], 60_000, [[], longer, longer]), [
    [6_000, 46_000],
    [46_000, 55_000, 'unknown'],
  ]);
  assert.equal(leaderless([[], [], []], 60_000, [outage, [], []]), [], 'one follower was silent');
  assert.equal(leaderless([[], [], [led]], 60_000, [outage, outage, []]), [], 'the leader has kept its majority');
  assert.equal(leaderless([[led], elected, []], 60_000, [[[39_000, 50_000]], [], []]), [[39_000, 46_000]]);
});

test('rows that came in datagrams are taken once, even if the newest one comes late on the stream', () => {
  const repeats = createRepeats();
  for (const time of [1, 2, 4, 5]) repeats.arrived('web-1 cpu', time);
  assert.not.ok(repeats.has('web-2 cpu', 2));
  assert.not.ok(repeats.has('web-1 cpu', 3), 'its datagram was lost');
  assert.ok(repeats.has('web-1 cpu', 4));
  assert.ok(repeats.has('web-1 cpu', 5));
  assert.not.ok(repeats.has('web-1 cpu', 6));
});

test.run();
