// level: slow
// GET /api/v1/explain, `vedette why` and the sentences in notifications: whole brokers on virtual time.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { World, WorldOptions } from '../../../scenarios/engine/world/world.ts';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import { paintFor } from '../../../src/cli/common/print/paint.ts';
import { searchedRange, whyLines } from '../../../src/cli/ask/why.ts';
import { VedetteError } from '../../../src/core/base/errors.ts';
import { seriesName } from '../../../src/core/features/explain/sentences.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { labelsFrom } from '../../../src/core/data/model/names.ts';
import { fromPromqlLabels } from '../../../src/core/data/prometheus/series.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { type Course, MIB, own, program, rowsOf, step } from '../../support/changing-host.ts';
import { sampleRecord } from '../../support/rows.ts';
import { allReady, answerOf, commit, listHosts, startAgent } from '../../support/scenes.ts';

const test = suite('explain');
const NOW = 1_700_000_000_000;
const ONSET = NOW - 60_000;
const RANGE = `start=${ONSET}&end=${NOW}`;
const NONE = Number.NaN;

async function started(options: Partial<WorldOptions> = {}): Promise<World> {
  const cluster = createWorld({ brokers: 1, shards: 2, replicas: 1, seed: 1, startMs: NOW, ...options });
  for (const id of cluster.ids) cluster.start(id);
  await cluster.until('all brokers are ready', allReady(cluster));
  return cluster;
}

const ask = (cluster: World, query: string) =>
  answerOf(cluster, query, cluster.fetchJson('http-broker-1:1', `/api/v1/explain?${query}`));

async function explain(cluster: World, query: string): Promise<Json<'Explanation'>> {
  const { status, body } = await ask(cluster, query);
  assert.is(status, 200, JSON.stringify(body));
  return body as Json<'Explanation'>;
}

const round = (value: number): number => Number(value.toPrecision(3));
const notable = ({ changes }: Json<'Explanation'>) =>
  changes.filter((one) => one.notable).map((one) => [seriesName(one), round(one.before), round(one.during)]);

/** A host with noise, a busy but steady program, and bursts of writes. */
function usual(seed: string): Course[] {
  const random = createRandom(seed);
  const noise = (size: number) => (random.integer(0, 1_000) / 1_000) * size;
  return [
    [own('system.uptime'), (second) => 400 + second],
    [own('system.process.count', { 'process.state': 'running' }), () => random.integer(1, 4)],
    [own('system.cpu.core.utilization', { 'cpu.logical_number': '0' }), step(0, 1)],
    [own('system.disk.io', { 'system.device': 'sda' }), (second) => 90 * MIB * Math.floor((second + 9_000) / 45)],
    [program('cpu', 'decoy'), () => 0.9 + noise(0.1)],
    [program('cpu', 'other'), () => noise(0.02)],
  ];
}

test('a program that has just begun is named first, and a steady one or an idle host never', async () => {
  const cluster = await started();
  const busy: Course[] = [
    [own('system.cpu.utilization'), step(0.1, 0.86)],
    [program('cpu', 'pg_dump', 'backup.service'), step(NONE, 6.1)],
  ];
  await commit(cluster, rowsOf('db-3', ONSET, [-340, 60], [...usual('a'), ...busy]));
  await commit(cluster, rowsOf('idle', ONSET, [-340, 60], usual('b')));
  const answer = await explain(cluster, RANGE);
  assert.equal(notable(answer), [
    ['CPU of pg_dump in backup.service', 0, 6.1],
    ['system.cpu.utilization', 0.1, 0.86],
  ]);
  assert.equal([answer.complete, answer.beforeMs, answer.changes.length], [true, ONSET - 300_000, 10]);
  assert.equal(answer.changes[0]?.trend, { before: Array(30).fill(0), during: Array(15).fill(6.1) });
  const short = await explain(cluster, `hosts=db-*&k=1&start=${ONSET}&end=${ONSET + 5_000}`);
  assert.equal(notable(short), [['CPU of pg_dump in backup.service', 0, 6.1]]);
  assert.equal(notable(await explain(cluster, 'hosts=idle&onset=find')), []);

  const found = await explain(cluster, 'hosts=db-3&onset=find');
  assert.is(found.startMs, ONSET);
  const lines = whyLines({ host: 'db-3', period: 'the last 5m', isOver: false }, found, 100, paintFor({}));
  assert.is(lines[1], 'Since then, `pg_dump` in `backup.service` uses 6.1 more cores.');
  assert.match(lines[4] ?? '', /^CPU of pg_dump in backup.service +▁{10}│█{5} +0 cores +6.1 cores +305$/);
});

test("`vedette why` searches by the host's own clock", async () => {
  const cluster = await started();
  const clockSkewMs = -20 * 60_000;
  await commit(cluster, rowsOf('db-3', ONSET + clockSkewMs, [-340, 60], [[program('cpu', 'pg_dump'), step(0, 6.1)]]));
  const host = { state: 'online', lastSeen: NOW - 25_000, stateSince: NOW - 3_600_000, clockSkewMs } as const;
  const period = { since: '5m', sinceMs: 300_000, untilMs: null };
  for (const range of [
    searchedRange(host, period, false),
    searchedRange({ ...host, state: 'offline', stateSince: NOW + 15_000 }, period, false),
    searchedRange(host, { ...period, untilMs: NOW }, false),
    searchedRange(host, { ...period, untilMs: NOW + clockSkewMs }, true),
  ]) {
    const found = await explain(cluster, `hosts=db-3&onset=find&${new URLSearchParams(range).toString()}`);
    assert.equal([notable(found), found.startMs], [[['CPU of pg_dump', 0, 6.1]], ONSET + clockSkewMs]);
    assert.ok(found.endMs >= NOW + clockSkewMs, 'the newest rows are searched, too');
  }
});

test('memory is new only if it did not come out of `other`, and a leak is dated from its beginning', async () => {
  const cluster = await started();
  const other = (second: number) => (second < -100 ? 900 : second < 10 ? 1_000 : 600) * MIB;
  const leak = (second: number) => (second < 7 ? NONE : 10 * MIB * second);
  await commit(
    cluster,
    rowsOf(
      'web-1',
      ONSET,
      [-340, 60],
      [
        [program('memory', 'other'), (second) => other(second) + (second >= 0 && second < 7 ? 10 * MIB * second : 0)],
        [program('memory', 'left'), step(100 * MIB, NONE, -100)],
        [program('memory', 'woke-up'), step(NONE, 400 * MIB, 10)],
        [program('memory', 'leak'), leak],
      ],
    ),
  );
  assert.equal(notable(await explain(cluster, RANGE)), [['memory of leak', 0, round((1_809 * 10 * MIB) / 61)]]);
  assert.is((await explain(cluster, 'hosts=web-1&onset=find')).startMs, ONSET + 7_000);
});

test("an exporter's counters are compared as rates, across gaps, NaN and resets", async () => {
  const cluster = await started();
  const counted = (before: number, during: number) => (second: number) =>
    before * (Math.min(second, -15) + 9_000) + during * Math.max(0, second + 15);
  const courses: Record<string, (second: number) => number> = {
    http_requests_total: (second) => (second < -150 ? counted(2, 2)(second) : counted(2, 40)(second) - 2 * 8_835),
    http_request_duration_seconds_sum: counted(0.1, 3),
    http_errors_total: (second) => (second < 0 ? NONE : 8 * second),
    node_netstat_Tcp_InSegs: counted(100, 140),
    node_memory_Active_bytes: step(1e6, 9e6),
    node_time_seconds: (second) => 1.7e9 + second,
    go_goroutines: step(7, 12),
    queue_length: (second) => (second % 45 === 0 ? NONE : step(2, 30)(second)),
    up: step(1, 0),
  };
  const series = Object.keys(courses).map(
    (name) => fromPromqlLabels({ __name__: name, ...(name === 'up' ? { job: 'shop' } : {}) }).series,
  );
  const seconds = Array.from({ length: 25 }, (_, at) => 15 * at - 300).filter((second) => second !== -60);
  const samples = seconds.flatMap((second) =>
    Object.entries(courses)
      .map(([name, valueAt], column) => [column, ONSET + 1_000 * second, valueAt(second), name] as const)
      .filter(([, , value, name]) => name === 'queue_length' || !Number.isNaN(value))
      .map(([column, time, value]) => [column, time, value] as const),
  );
  await commit(cluster, sampleRecord('app', series, samples));
  const answer = await explain(cluster, RANGE);
  assert.equal(notable(answer), [
    ['http_request_duration_seconds_sum', 0.1, 3],
    ['http_requests_total', 2, 40],
    ['queue_length', 2, 30],
    ['up in shop', 1, 0],
    ['http_errors_total', 0, 6.4],
  ]);
  assert.equal([answer.seriesCompared, answer.changes[1]?.unit], [8, '/s']);
});

/** Scrapes of the job `shop`, with the labels of its target. A course is written as `name` or `name label=value`. */
function scraped(host: string, courses: Record<string, (second: number) => number>) {
  const series = Object.keys(courses).map((text) => {
    const [name = '', ...pairs] = text.split(' ');
    return fromPromqlLabels({ __name__: name, env: 'prod', job: 'shop', ...labelsFrom(pairs, 'labels') }).series;
  });
  const samples = Array.from({ length: 81 }, (_, at) => 5 * at - 340).flatMap((second) =>
    Object.values(courses).map((valueAt, column) => [column, ONSET + 1_000 * second, valueAt(second)] as const),
  );
  return sampleRecord(host, series, samples);
}

const NOISE = {
  go_memstats_last_gc_time_seconds: step(0, NOW / 1_000),
  backup_success_timestamp: step(5, 500),
  newest_order: step(0, NOW),
  certificate_expiry_seconds: step(0, NOW / 1_000 + 90 * 86_400),
  scrape_duration_seconds: step(0.01, 2),
  scrape_samples_post_metric_relabeling: step(60, 3),
  'node_scrape_collector_duration_seconds collector=cpu': step(0.01, 2),
};

test('timestamps and probes are no changes, and names have only the labels that tell series apart', async () => {
  const cluster = await started();
  const real = {
    'queue_length queue=mail': step(2, 30),
    'queue_length queue=print': () => 2,
    cache_size_bytes: step(1e8, NOW / 1_000),
  };
  await commit(cluster, scraped('app', { ...NOISE, ...real }), scraped('web-1', real));
  await commit(cluster, rowsOf('web-1', ONSET, [-100, 60], [[own('check.duration', { check: 'a' }), step(0.1, 9)]]));
  const names = async (query: string) => notable(await explain(cluster, `${RANGE}&${query}`)).map(([name]) => name);
  assert.equal(await names('hosts=app'), ['queue_length mail', 'cache_size_bytes']);
  assert.equal(await names('hosts=web-1'), ['queue_length mail in shop', 'cache_size_bytes in shop']);
  assert.equal(await names('hosts=app&metric=scrape_duration_seconds'), ['scrape_duration_seconds']);
  assert.equal(await names('metric=check.*'), ['check.duration a']);
  assert.equal(await names('metric=duration,cpu'), []);
});

test('`metric` limits the changes and the onset to a resource, a word or a selector', async () => {
  const cluster = await started({ brokers: 3, shards: 8 });
  const courses: Course[] = [
    [program('memory', 'other'), step(1_000 * MIB, 600 * MIB, -30)],
    [program('memory', 'woke-up'), step(NONE, 400 * MIB, -30)],
    [program('memory', 'chromium'), step(100 * MIB, 4_000 * MIB, -30)],
    [program('cpu', 'loop'), step(0, 0.2)],
    [own('system.paging.utilization'), step(0, 0.5, -30)],
  ];
  const hosts = Array.from({ length: 8 }, (_, at) => `db-${at}`);
  await commit(cluster, ...hosts.map((host) => rowsOf(host, ONSET, [-340, 60], courses)));
  const why = (host: string, metric: string) => explain(cluster, `hosts=${host}&onset=find&metric=${metric}`);
  for (const host of hosts) {
    const cpu = await why(host, 'cpu');
    assert.equal([notable(cpu), cpu.startMs, cpu.complete], [[['CPU of loop', 0, 0.2]], ONSET, true]);
  }
  const names = async (metric: string) => notable(await why('db-1', metric)).map(([name]) => name);
  assert.equal(await names('memory'), ['memory of chromium', 'system.paging.utilization']);
  assert.equal(await names('paging'), ['system.paging.utilization']);
  assert.equal(await names('process.*{process.executable.name=woke-up}'), []);
  assert.equal(await names('process_cpu_usage'), await names('process.cpu.usage'));
  const view = { host: 'db-1', period: 'the last 5m', isOver: false, metric: 'process.cpu.usgae' };
  const lines = whyLines(view, await why('db-1', view.metric), 100, paintFor({}));
  assert.match(lines.join('\n'), /no series for --metric process.cpu.usgae[^]*did you mean.*process.cpu.usage/);
  assert.match(JSON.stringify((await ask(cluster, 'metric=a{b')).body), 'has no closing brace');
});

test('the best of many shards are merged, and brokers that fail make the answer incomplete', async () => {
  const cluster = await started({ brokers: 3, shards: 8 });
  const hosts = Array.from({ length: 20 }, (_, at) => `web-${at}`);
  await commit(
    cluster,
    ...hosts.map((host, at) => rowsOf(host, ONSET, [-60, 60], [[program('cpu', 'a'), step(0, at)]])),
  );
  const best = await explain(cluster, `${RANGE}&k=3`);
  assert.equal([best.changes.map(({ hostId }) => hostId), best.seriesCompared], [['web-19', 'web-18', 'web-17'], 20]);

  for (const id of cluster.ids.slice(1))
    cluster.broker(id).service.compare = () => Promise.reject(new VedetteError('UNAVAILABLE', 'it is stopping'));
  const some = await explain(cluster, `${RANGE}&k=100`);
  assert.match(some.incompleteReason ?? '', 'shard');
  const lacking = hosts.filter((host) => some.changes.every(({ hostId }) => hostId !== host));
  assert.ok(lacking.length > 0 && lacking.length < 20 && !some.complete);

  for (const [query, message] of [
    ['k=0', 'k is "0"; it must be a whole number from 1 to 1000'],
    ['k=1001', 'k is 1001; it must be a whole number from 1 to 1000'],
    [`start=${NOW}&end=${NOW}`, 'must be before end'],
    ['start=-40d', 'the range is 40 d long; at most 31 d are allowed'],
    ['onset=find&hosts=web-*', 'an onset is found for one host, not for web-*'],
    ['host=web-1', 'did you mean hosts?'],
  ] as const)
    assert.match(((await ask(cluster, query)).body as Json<'Failure'>).error.message, message);
});

test('rows that have left memory give the same answer from files, and without files it says what is missing', async () => {
  const onset = NOW - 20 * 60_000 - 7_000;
  const courses: Course[] = [
    [own('system.memory.utilization'), (second) => (second < 0 ? 0.2 : 0.5) + (second % 10 === 0 ? 0.1 : 0)],
    [own('system.disk.io'), (second) => 1e12 + (second < 0 ? 1e5 : 2e7) * (second + 5)],
    [program('cpu', 'other'), () => 0],
    [program('cpu', 'late'), step(NONE, 1)],
  ];
  const answers: unknown[] = [];
  for (const options of [{}, { memoryBytes: 1, history: true }, { memoryBytes: 1 }]) {
    const cluster = await started(options);
    for (let from = -6_000; from < 1_200; from += 600)
      await commit(cluster, rowsOf('db-1', onset, [from, from + 595, 5], courses));
    await cluster.advance(3_000);
    const both = [1_195_000, 55_000].map((length) => explain(cluster, `start=${onset}&end=${onset + length}`));
    answers.push((await Promise.all(both)).map((answer) => (answer.complete ? notable(answer) : 'incomplete')));
  }
  const expected = [
    ['CPU of late', 0, 1],
    ['system.memory.utilization', 0.25, 0.55],
    ['system.disk.io', 1e5, 2e7],
  ];
  assert.equal(answers, [
    [expected, expected],
    [expected, expected],
    ['incomplete', 'incomplete'],
  ]);
});

interface Hooked {
  readonly host: string;
  readonly text: string;
  readonly firedMs: number;
  readonly changes: readonly Json<'Change'>[];
}

/** A cluster with a webhook and a chat. Each alert in `hooked` has the time that its message took. */
async function withReceivers(options: Partial<WorldOptions> = {}) {
  const hooked: (Hooked & { readonly tookMs: number })[] = [];
  const chat: string[] = [];
  const cluster: World = await started({
    ...options,
    async sendMessage({ kind }, { body }) {
      const { alerts = [], text = '' } = JSON.parse(body) as { alerts?: Hooked[]; text?: string };
      if (kind === 'telegram') chat.push(text);
      for (const alert of alerts) hooked.push({ ...alert, tookMs: cluster.clock.now() - alert.firedMs });
    },
  });
  const { alerts } = cluster.broker('broker-1' as BrokerId);
  const done = <T>(call: Promise<T>) => answerOf(cluster, 'it is stored', call);
  await done(alerts.putReceiver('hook', { url: 'https://hook/secret' }));
  await done(alerts.putReceiver('chat', { url: 'https://api.telegram.org/bot1:a/sendMessage?chat_id=1' }));
  const putRule = () => done(alerts.putRule('busy', { metric: 'system.cpu.utilization', threshold: 0.5 }, undefined));
  return { cluster, hooked, chat, putRule };
}

const busyRows = (host: string, name: string | null) =>
  rowsOf(
    host,
    ONSET,
    [-100, 60],
    [
      [own('system.cpu.utilization'), step(name === null ? 0.97 : 0.2, 0.97)],
      [program('cpu', name ?? 'steady', 'backup.service'), step(name === null ? 6.1 : NONE, 6.1)],
    ],
  );

test('the alerts of 200 hosts each say what has changed, or nothing, and are not late for it', async () => {
  const { cluster, hooked, putRule } = await withReceivers();
  const hosts = Array.from({ length: 200 }, (_, at) => `db-${at}`);
  await commit(cluster, busyRows('steady', null), ...hosts.map((host) => busyRows(host, `dump-${host}`)));
  const written = own('systemd.unit.disk.io', { 'disk.io.direction': 'write', 'systemd.unit': 'log.service' });
  const busy: Course = [own('system.cpu.utilization'), step(0.2, 0.97)];
  await commit(
    cluster,
    rowsOf('writer', ONSET, [-100, 60], [busy, [written, (at) => (at < -1 ? NONE : 80 * MIB * (at + 1))]]),
  );
  // A check is about another server, so it explains nothing.
  const slowShop: Course = [own('check.duration', { check: 'shop' }), step(0.1, 9)];
  await commit(cluster, rowsOf('only-total', ONSET, [-100, 60], [busy, slowShop]));
  await putRule();
  await cluster.until('all are sent', () => hooked.length > hosts.length, 20_000);
  const of = (name: string) => hooked.find(({ host }) => host === name);
  assert.match(of('db-3')?.text ?? '', /\. Since 22:12:20 UTC, `dump-db-3` in `backup.service` uses 6.1 more cores\.$/);
  for (const host of hosts) assert.is(of(host)?.changes[0]?.labels['process.executable.name'], `dump-${host}`);
  assert.equal([of('steady')?.changes, of('steady')?.text.includes('Since')], [[], false]);
  assert.equal([of('only-total')?.changes.length, of('only-total')?.text.includes('Since')], [1, false]);
  assert.match(of('writer')?.text ?? '', ', `log.service` writes 80 MiB/s more.');
  assert.ok(hooked.every(({ tookMs }) => tookMs <= 5_100));
});

test('an alert names only the changes that concern it', async () => {
  const { cluster, hooked } = await withReceivers();
  const browser: Course[] = [
    [program('memory', 'chromium'), step(100 * MIB, 900 * MIB)],
    [program('cpu', 'chromium'), step(0, 2)],
  ];
  const cases = {
    room: [{ metric: 'room_temperature_celsius' }, { room_temperature_celsius: step(0, 40) }, ''],
    upload: [
      { promql: 'sum by (instance, cpu) (http_upload_errors{disk!="memory"})' },
      { http_upload_errors: step(0, 40) },
      '',
    ],
    down: [{ promql: '1 - up{instance="down"}' }, { up: step(1, 0) }, ''],
    redis: [
      { metric: 'redis_memory_used_bytes' },
      { redis_memory_used_bytes: step(0, 1e9), redis_connected_clients: step(5, 500) },
      '`Redis clients (shop)` is up from 5 to 500',
    ],
    own: [{ promql: 'orders_waiting' }, { orders_waiting: step(0, 40) }, '`java` in `shop.service` uses 3 more cores'],
    load: [{ promql: 'node_load1 / 2' }, { node_load1: step(0, 40) }, '`chromium` uses 2 more cores'],
    swap: [{ metric: 'swap_used_percent' }, { swap_used_percent: step(0, 40) }, '`chromium` uses 800 MiB more memory'],
  } as const;
  const { alerts } = cluster.broker('broker-1' as BrokerId);
  for (const [host, [rule, courses]] of Object.entries(cases)) {
    const java: Course[] = host === 'own' ? [[program('cpu', 'java', 'shop.service'), step(0, 3)]] : [];
    await commit(cluster, scraped(host, { ...NOISE, queue_length: step(2, 30), ...courses }));
    await commit(cluster, rowsOf(host, ONSET, [-340, 60], [...browser, ...java]));
    await answerOf(cluster, host, alerts.putRule(host, { ...rule, threshold: 0.5 }, undefined));
  }
  const totals: Course[] = [
    [own('system.cpu.utilization'), step(0.2, 0.97)],
    [own('system.cpu.load_average.1m'), step(0.2, 9)],
  ];
  await commit(cluster, rowsOf('busy', ONSET, [-340, 60], [...totals, ...browser.slice(0, 1)]));
  await answerOf(cluster, 'busy', alerts.putRule('busy', { metric: 'system.cpu.utilization', threshold: 0.5 }, 0));
  const expected = { busy: '', ...Object.fromEntries(Object.entries(cases).map(([host, [, , text]]) => [host, text])) };
  const hosts = Object.keys(expected);
  await cluster.until('all are sent', () => hosts.every((name) => hooked.some(({ host }) => host === name)), 60_000);
  const said = hooked.map(({ host, text }) => [host, /Since \S+ UTC, (.*)\.$/.exec(text)?.[1] ?? '']);
  assert.equal(Object.fromEntries(said), expected);
});

/** The sentences of the alerts that a rule raises on these series. */
async function saidAbout(rule: object, ...rows: Parameters<typeof commit>[1][]): Promise<string[]> {
  const { cluster, hooked } = await withReceivers();
  await commit(cluster, ...rows);
  const { alerts } = cluster.broker('broker-1' as BrokerId);
  await answerOf(cluster, 'the rule', alerts.putRule('tried', { threshold: 0.5, ...rule }, undefined));
  await cluster.until('it is sent', () => hooked.length > 0, 60_000);
  return hooked.map(({ text }) => /Since \S+ UTC, (.*)\.$/.exec(text)?.[1] ?? '');
}

const growing = (perSecond: number) => (second: number) => MIB * perSecond * Math.max(0, second + 1);

test('an alert about one of several servers names only its own series, and only in words', async () => {
  const neighbour = {
    'redis_connected_clients job=redis port=6383': step(5, 5_000),
    'redis_rdb_changes_since_last_save job=redis port=6383': step(15, 4_000),
    'redis_rdb_changes_since_last_save job=redis port=6380': step(15, 4_000),
    'redis_memory_used_bytes job=redis port=6380': step(0, 1e9),
    'redis_memory_used_bytes job=redis port=6383': () => 0,
  };
  const programs = rowsOf('db', ONSET, [-340, 60], [[program('cpu', 'redis-server'), step(0, 2)]]);
  const clients = { 'redis_connected_clients job=redis port=6380': step(5, 50) };
  for (const rule of [
    { promql: 'redis_memory_used_bytes' },
    { promql: 'max by (instance) (redis_memory_used_bytes{port="6380"})' },
    { metric: 'redis_memory_used_bytes', each: 'series' },
    { metric: 'redis_memory_used_bytes', each: 'host' },
  ]) {
    assert.equal(await saidAbout(rule, scraped('db', neighbour), programs), [''], JSON.stringify(rule));
    assert.equal(await saidAbout(rule, scraped('db', { ...neighbour, ...clients }), programs), [
      '`Redis clients (port 6380)` is up from 5 to 50',
    ]);
  }
  const vague = { promql: 'max by (instance) (redis_memory_used_bytes{port=~"638[01]"})' };
  assert.equal(await saidAbout(vague, scraped('db', neighbour), programs), ['']);
});

test('a full file system is explained only by whoever has written as much as it has grown', async () => {
  const io = (direction: string, unit: string, perSecond: number): Course[] => [
    [own('systemd.unit.disk.io', { 'disk.io.direction': direction, 'systemd.unit': unit }), growing(perSecond)],
    [own('system.disk.io', { 'disk.io.direction': direction, 'system.device': 'sdb' }), growing(perSecond)],
  ];
  function filling(device: string, mountpoint: string, isFull = true): Course[] {
    const labels = { 'system.device': device, 'system.filesystem.mountpoint': mountpoint };
    return [
      [own('system.filesystem.utilization', labels), step(0.1, isFull ? 1 : 0.2)],
      [own('system.filesystem.usage', { ...labels, 'system.filesystem.state': 'used' }), growing(80)],
    ];
  }
  const rule = { metric: 'system.filesystem.utilization', each: 'series' };
  const said = (...courses: Course[][]) => saidAbout(rule, rowsOf('db', ONSET, [-340, 60], courses.flat()));
  const dump = io('write', 'dump.service', 80);
  assert.equal(await said(filling('tmpfs', '/run'), io('read', 'scan.service', 300), dump), ['']);
  assert.equal(await said(filling('/dev/sda1', '/'), filling('/dev/sdb1', '/srv', false), dump), ['']);
  assert.equal(await said(filling('/dev/sda1', '/'), io('write', 'db.service', 900)), ['']);
  assert.equal(await said(filling('/dev/sdb1', '/srv'), io('read', 'scan.service', 300), dump), [
    '`dump.service` writes 80 MiB/s more',
  ]);
});

test('an alert about a disk, an interface, a container or a unit does not name its neighbour', async () => {
  const written = (device: string) => own('system.disk.io', { 'disk.io.direction': 'write', 'system.device': device });
  const nic = (name: string) => ({ 'network.interface.name': name, 'network.io.direction': 'receive' });
  const inContainer = (name: string) => {
    const { labels, ...series } = program('memory', 'java');
    return { ...series, labels: { 'container.name': name, ...labels } };
  };
  const host = rowsOf(
    'db',
    ONSET,
    [-340, 60],
    [
      [own('system.disk.weighted_io_time', { 'system.device': 'sda' }), (second) => 30 * Math.max(0, second + 1)],
      [written('sda'), growing(20)],
      [written('sdb'), growing(300)],
      [own('systemd.unit.disk.io', { 'disk.io.direction': 'write', 'systemd.unit': 'dump.service' }), growing(300)],
      [own('system.network.errors', nic('eth0')), (second) => 30 * Math.max(0, second + 1)],
      [own('system.network.io', nic('eth0')), growing(10)],
      [own('system.network.io', nic('eth1')), growing(900)],
      [own('system.network.conntrack.utilization'), step(0.1, 0.9)],
      [own('container.memory.utilization', { 'container.name': 'web' }), step(0.1, 0.9)],
      [inContainer('web'), step(100 * MIB, 400 * MIB)],
      [inContainer('web-test'), step(100 * MIB, 9_000 * MIB)],
      [own('systemd.unit.memory.utilization', { 'systemd.unit.name': 'shop.service' }), step(0.1, 0.9)],
      [program('memory', 'ruby', 'shop.service'), step(100 * MIB, 300 * MIB)],
    ],
  );
  for (const [metric, fn, text] of [
    ['system.disk.weighted_io_time', 'rate', 'disk `sda` writes 20 MiB/s more'],
    ['system.network.errors', 'rate', 'interface `eth0` receives 10 MiB/s more'],
    ['system.network.conntrack.utilization', 'last', ''],
    ['container.memory.utilization', 'last', '`java` in `web` uses 300 MiB more memory'],
    ['systemd.unit.memory.utilization', 'last', '`ruby` in `shop.service` uses 200 MiB more memory'],
  ])
    assert.equal(await saidAbout({ metric, fn, each: 'series' }, host), [text], metric);
});

test('an alert is sent without a sentence if the answer does not come', async () => {
  const { cluster, hooked, putRule } = await withReceivers({ brokers: 3, shards: 8 });
  const hosts = Array.from({ length: 8 }, (_, at) => `db-${at}`);
  await commit(cluster, ...hosts.map((host) => busyRows(host, 'dump')));
  for (const id of cluster.ids) cluster.broker(id).service.compare = () => new Promise(() => {});
  await putRule();
  await cluster.until('all are sent', () => hooked.length >= hosts.length, 20_000);
  assert.ok(hooked.some(({ changes }) => changes.length === 0));
  assert.ok(hooked.every(({ tookMs }) => tookMs <= 7_000));
});

test("the alert about a dead host names its memory hog, though the shard's leader and then the next leader die", async () => {
  const { cluster, hooked, chat } = await withReceivers({ brokers: 3, replicas: 3, shards: 1 });
  const hog = '<b>@all `hog`\n';
  const beganMs = cluster.clock.now() + 15_000;
  const series = [program('memory', 'other'), program('memory', hog)];
  const { agent } = startAgent(cluster, 'web-1', 1, 1_000, {
    collector: {
      collect: (timestamp) => ({
        timestamp,
        series: timestamp < beganMs ? series.slice(0, 1) : series,
        values: Float64Array.of(900 * MIB, ...(timestamp < beganMs ? [] : [1_536 * MIB])),
      }),
    },
  });
  await cluster.advance(27_000);
  const owner = (await listHosts(cluster))[0]?.owner as BrokerId;
  agent.stop();
  cluster.crash(owner);
  await cluster.until('both receivers are told', () => hooked.length > 0 && chat.length > 0, 60_000);
  const sentence = "In its last minute, `<b>@all 'hog'\ufffd` used 1.5 GiB more memory.";
  assert.is(hooked[0]?.text, `web-1 is offline. ${sentence}`);
  assert.match(chat[0] ?? '', "\nIn its last minute, `&lt;b&gt;@\u200ball 'hog'");

  cluster.start(owner);
  await cluster.until('all brokers are ready again', allReady(cluster));
  const leader = cluster.broker(owner).view.status().leader as BrokerId;
  await answerOf(cluster, 'a snapshot', cluster.broker(leader).admin.snapshot('control'));
  cluster.crash(leader);
  cluster.start(leader);
  await cluster.advance(7_000);
  for (const id of cluster.ids) {
    const alert = cluster
      .broker(id)
      .alerts.list()
      .alerts.find(({ rule }) => rule === 'host-offline');
    assert.equal([alert?.explanation?.text, alert?.changes], [sentence, hooked[0]?.changes]);
  }
  assert.is(hooked[0]?.changes[0]?.labels['process.executable.name'], hog);
});

test.run();
