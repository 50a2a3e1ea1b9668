// level: slow
// watchdog: 300s
// Aggregates over HTTP, as pages and scripts request them, from a cluster of real processes. One broker is killed during queries.
import { once } from 'node:events';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import WebSocket from 'ws';
import { createMonitorClients } from '../../../src/actors/transports/grpc/grpc-client.ts';
import { type ClusterProcess, startCluster } from '../../support/cluster-process.ts';
import { startVedette } from '../../support/vedette-process.ts';
import { until } from '../../support/until.ts';

const test = suite('aggregates over HTTP');
const SECONDS = 60;
const FROM = (Math.floor(Date.now() / 60_000) - 2) * 60_000;
const RANGE = `start=${FROM}&end=${FROM + SECONDS * 1_000 - 1}`;
const hosts = Array.from({ length: 30 }, (_, at) => ({
  id: `web-${at}`,
  region: at % 2 === 0 ? 'eu' : 'us',
  loads: Array.from({ length: SECONDS }, (_, second) => ((at * 17 + second * 5) % 89) / 8),
}));
const average = (values: readonly number[]) => values.reduce((sum, value) => sum + value, 0) / values.length;
const BUSIEST = hosts
  .map(({ id, loads }) => ({ hostId: id, value: average(loads), samples: SECONDS, other: false }))
  .sort((a, b) => b.value - a.value || (a.hostId < b.hostId ? -1 : 1));

let cluster: ClusterProcess;
let places: readonly string[] = [];

test.before(async () => {
  cluster = await startCluster(['--shards', '4']);
  const clients = createMonitorClients();
  const timestampsMs = Array.from({ length: SECONDS }, (_, second) => FROM + second * 1_000);
  const acknowledged = new Set<string>();
  const sessions = hosts.map(({ id, region, loads }, at) => {
    const session = clients.get(cluster.brokers[at % 3] ?? '').reportMetrics();
    session.inbox.subscribe({
      next: ({ ackedSequence }) => ackedSequence === 1 && acknowledged.add(id),
      error: () => {},
    });
    const requests = loads.map((_, second) => second + 1);
    const columns = [
      { metric: 'web.load', unit: '1', values: loads },
      { metric: 'web.requests', unit: '{request}', kind: 1, labels: { code: '200' }, values: requests },
    ];
    session.outbox.next({ hello: { agentId: `agent-${id}`, hostId: id, labels: { region } } });
    session.outbox.next({ batch: { sequence: 1, frames: [{ timestampsMs, columns }] } });
    return session;
  });
  await until('all rows are acknowledged', () => acknowledged.size === hosts.length, 30_000);
  for (const { outbox } of sessions) outbox.complete();
  clients.close();
  places = [cluster.url, ...cluster.http.map((address) => `http://${address}`)];
  // Followers answer aggregates, too, and they may not have applied all acknowledged rows and labels yet.
  for (const place of places)
    await until(
      `${place} has all rows and labels`,
      async () => {
        const { body } = await ask(place, `/api/v1/aggregate?metric=web.load&by=region&fn=count&${RANGE}`);
        const series = (body['series'] ?? []) as { group: { region?: string }; values: number[] }[];
        const counts = series.flatMap(({ group, values }) => (group.region ? values : []));
        return counts.reduce((sum, count) => sum + count, 0) === hosts.length * SECONDS;
      },
      30_000,
    );
});
test.after(async () => {
  await cluster.stop();
});

async function ask(place: string, path: string) {
  const response = await fetch(`${place}${path}`);
  return { status: response.status, body: (await response.json()) as Record<string, never> };
}

/** Waits for a complete answer. During an election, answers say that they are incomplete. */
async function askComplete(place: string, path: string) {
  let body: Record<string, never> = {};
  await until(
    `a complete answer to ${place}${path}`,
    async () => {
      const answer = await ask(place, path);
      assert.is(answer.status, 200, JSON.stringify(answer.body));
      body = answer.body;
      return (body['complete'] as unknown) === true;
    },
    30_000,
  );
  return body;
}

test('the dashboard and every broker return the same busiest hosts', async () => {
  for (const place of places) {
    const body = await askComplete(place, `/api/v1/topk?metric=web.load&k=4&${RANGE}`);
    assert.equal(body, { rows: BUSIEST.slice(0, 4), hostsConsidered: hosts.length, complete: true }, place);
  }
  const { body } = await ask(cluster.url, `/api/v1/topk?metric=web.load&k=2&order=asc&other=true&fn=max&${RANGE}`);
  const rows = body['rows'] as unknown as { hostId: string; samples: number; other: boolean }[];
  assert.equal([rows.length, rows[2]?.hostId, rows[2]?.other, rows[2]?.samples], [3, '', true, 28 * SECONDS]);
});

test('averages are grouped by region, in steps of ten seconds', async () => {
  const body = await askComplete(cluster.url, `/api/v1/aggregate?metric=web.load&by=region&step=10s&${RANGE}`);
  const series = body['series'] as unknown as {
    group: object;
    timestamps: number[];
    values: number[];
    counts: number[];
  }[];
  assert.equal(
    series.map(({ group }) => group),
    [{ region: 'eu' }, { region: 'us' }],
  );
  series.forEach(({ timestamps, values, counts }, at) => {
    const own = hosts.filter(({ region }) => region === ['eu', 'us'][at]);
    assert.equal(
      timestamps,
      [0, 1, 2, 3, 4, 5].map((step) => FROM + step * 10_000),
    );
    assert.equal(
      counts,
      timestamps.map(() => 150),
    );
    values.forEach((value, step) => {
      const expected = average(own.flatMap(({ loads }) => loads.slice(step * 10, step * 10 + 10)));
      assert.ok(Math.abs(value - expected) < 1e-9);
    });
  });
});

test('each series of a host is aggregated separately', async () => {
  const { body } = await ask(cluster.url, `/api/v1/hosts/web-3/metrics?metrics=web.*&step=30s&fn=increase&${RANGE}`);
  const [load, requests] = body['columns'] as unknown as { metric: string }[];
  assert.is(load?.metric, 'web.load');
  const series = { metric: 'web.requests', labels: { code: '200' }, unit: '{request}', kind: 'counter' };
  assert.equal(requests, { ...series, values: [29, 30] });
  assert.equal(body['timestamps'], [FROM, FROM + 30_000]);
  assert.is((await ask(cluster.url, '/api/v1/hosts/nobody/metrics?fn=avg')).status, 404);
});

test('a batch has a response for each request, even if others fail', async () => {
  const requests = [
    { hostId: 'web-1', metrics: ['web.load'], start: FROM, end: FROM + 2_000 },
    { hostId: 'nobody' },
    { hostId: 'web-2', metric: 'web.load' },
    { hostId: 'web-2', metrics: 'web.load', fn: 'max', start: FROM, end: FROM + 59_999 },
  ];
  for (const place of places) {
    const headers = { 'Content-Type': 'application/json' };
    const response = await fetch(`${place}/api/v1/query/batch`, {
      method: 'POST',
      headers,
      body: JSON.stringify({ requests }),
    });
    const { results } = (await response.json()) as { results: Record<string, Record<string, unknown>>[] };
    assert.equal(
      results.map(({ response: answer, error }) => answer?.['timestamps'] ?? [error?.['code'], error?.['field']]),
      [[FROM, FROM + 1_000, FROM + 2_000], ['NOT_FOUND', 'host_id'], ['INVALID_ARGUMENT', 'metric'], [FROM]],
    );
  }
});

const seconds = Math.floor(FROM / 1_000);
for (const [field, path, message] of [
  ['metric', '/api/v1/hosts/web-1/metrics?metric=web.load', /did you mean metrics\?/],
  ['metrics', '/api/v1/topk?metrics=web.load', /did you mean metric\?/],
  ['metric', '/api/v1/aggregate?fn=avg', /metric is missing/],
  [
    'fn',
    '/api/v1/aggregate?metric=web.load&fn=average',
    /unknown function "average"; did you mean avg\? The functions are avg,/,
  ],
  ['fn', '/api/v1/topk?metric=web.load&fn=medain', /unknown function "medain"/],
  ['k', '/api/v1/topk?metric=web.load&k=0', /k is 0; it must be a whole number from 1 to 1000/],
  ['k', '/api/v1/topk?metric=web.load&k=ten', /whole number/],
  ['order', '/api/v1/topk?metric=web.load&order=up', /desc or asc/],
  [
    'step',
    `/api/v1/aggregate?metric=web.load&step=2m&${RANGE}`,
    /longer than the range \(60000 ms\): use at most 60000/,
  ],
  ['step', `/api/v1/aggregate?metric=web.load&step=10&${RANGE}`, /for 10 seconds write 10000 or 10s/],
  ['start', `/api/v1/aggregate?metric=web.load&start=${seconds}`, new RegExp(`looks like seconds; use ${FROM}`)],
  ['start', `/api/v1/hosts/web-1/metrics?start=${seconds}`, /looks like seconds/],
  ['start', '/api/v1/hosts/web-1/metrics?start=now-5', /or a duration before now such as -5m/],
  ['end', '/api/v1/hosts/web-1/metrics?end=2026-02-29T12:00:00Z', /an RFC 3339 time .* not "2026-02-29/],
  ['id', '/api/v1/hosts/web-*', /may hold only letters/],
  ['labels', '/api/v1/topk?metric=web.load&labels=region', /name=value/],
] as const) {
  test(`is refused, and the error suggests a valid value: ${path}`, async () => {
    for (const place of places) {
      const { status, body } = await ask(place, path);
      const error = body['error'] as unknown as { field: string; message: string };
      assert.equal([status, error.field], [400, field]);
      assert.match(error.message, message);
    }
  });
}

test('subscriptions to aggregates and to a top k receive each new result', async () => {
  const socket = new WebSocket(`${cluster.url.replace('http', 'ws')}/api/v1/stream`);
  const messages: Record<string, unknown>[] = [];
  socket.on('message', (data: Buffer) => messages.push(JSON.parse(data.toString('utf8')) as Record<string, unknown>));
  await once(socket, 'open');
  const windowMs = 600_000;
  const common = { op: 'subscribe', metric: 'web.load', fn: 'avg', windowMs, everyMs: 300 };
  socket.send(JSON.stringify({ ...common, id: 't', kind: 'topk', k: 3 }));
  socket.send(JSON.stringify({ ...common, id: 'a', kind: 'aggregate', by: 'region', stepMs: 60_000 }));
  const of = (id: string) => messages.filter((message) => message['id'] === id);
  const hasResults = (id: string) => of(id).length > 3 && of(id).at(-1)?.['complete'] === true;
  await until('both have several results, and the last is complete', () => hasResults('t') && hasResults('a'));
  assert.equal(
    [of('t')[0], of('a')[0]],
    [
      { op: 'subscribed', id: 't' },
      { op: 'subscribed', id: 'a' },
    ],
  );
  const [top, averages] = [of('t').at(-1) ?? {}, of('a').at(-1) ?? {}];
  assert.equal([top['op'], top['rows'], top['complete']], ['topk', BUSIEST.slice(0, 3), true]);
  const series = averages['series'] as { group: object; timestamps: number[] }[];
  assert.equal(
    series.map(({ group, timestamps }) => [group, timestamps]),
    [
      [{ region: 'eu' }, [FROM]],
      [{ region: 'us' }, [FROM]],
    ],
  );
  socket.close();
});

test('vedette top and vedette query show the same values, and suggest a name after a typo', async () => {
  const run = async (...args: string[]) => {
    const { child, output } = startVedette(...args, '--brokers', cluster.brokers.join());
    const [code] = (await once(child, 'close')) as [number];
    return { code, said: output() };
  };
  const since = '10m';
  const top = await run('top', 'web.load', '--k', '3', '--since', since, '--json');
  assert.equal((JSON.parse(top.said) as { rows: object[] }).rows, BUSIEST.slice(0, 3));
  const shown = await run('top', 'web.load', '--k', '3', '--since', since);
  assert.match(
    shown.said,
    new RegExp(
      BUSIEST.slice(0, 3)
        .map(({ hostId }) => `${hostId} .*█.*`)
        .join('\\n'),
    ),
  );
  const { said } = await run('query', 'web-3', 'web.requests', '--fn', 'last', '--since', since);
  assert.match(said, /web\.requests 200 +▁.*█ +10 +60 +60\n/);
  const usual = await run('query', 'web-3', '--since', since);
  assert.match(usual.said, /web\.requests 200 .* 1\/s +1\/s\n/, 'counters are shown as rates');
  assert.match((await run('top', 'web.requests', '--since', since)).said, /rate of the last 10m.*\n.*\n.* 1\/s/);
  assert.equal(await run('top', 'web.laod'), {
    code: 2,
    said: 'vedette: no host reports "web.laod"; did you mean web.load?\n',
  });
  assert.match((await run('query', 'web-3', '--until', '2026-02-31')).said, '"2026-02-31" is not a valid date');
  assert.not.match((await run('query', 'web-3', '--until', '2024-02-29')).said, 'is not a valid date');
  assert.match((await run('query', 'wbe-3')).said, /there is no host "wbe-3"; did you mean web-\d\?/);
  const [before, past, instant, range, wrong] = await Promise.all([
    run('top', 'web.load', '--until', '-10m', '--json'),
    run('top', 'web.load', '--since=-10m', '--until', new Date(FROM + 10_000).toISOString(), '--json'),
    run('query', 'sum by (code) (web_requests_total)', '--until', new Date(FROM + 9_000).toISOString()),
    run('query', 'web_load_ratio', '--since', '-5m', '--until=-10s', '--json'),
    run('query', 'sum(web_load_ratio'),
  ]);
  assert.equal(JSON.parse(before.said).rows, [], 'there were no rows ten minutes ago');
  assert.is(JSON.parse(past.said).rows[0].samples, 10);
  assert.match(instant.said, /code +value\n200 +300\n/);
  assert.equal([JSON.parse(range.said).data.resultType, JSON.parse(range.said).data.result.length], ['matrix', 30]);
  assert.equal([wrong.code, /1:\d+/.test(wrong.said)], [2, true], wrong.said);
  assert.match((await run('why', 'web-3', '--since', since)).said, /web-3 .*in the /);
  assert.match((await run('why', 'web-3', '--since', since, '--metric', 'cpu')).said, /no series for --metric cpu/);
  const compared = async (...flags: string[]) => {
    const { said } = await run(
      'why',
      'web-3',
      '--since',
      '30s',
      '--until',
      new Date(FROM + 59_000).toISOString(),
      ...flags,
    );
    return (JSON.parse(said) as { changes: { metric: string }[] }).changes.map(({ metric }) => metric).sort();
  };
  assert.equal(await compared('--json'), ['web.load', 'web.requests']);
  assert.equal(await compared('--json', '--metric', 'load'), ['web.load']);
  assert.match((await run('top', 'web.load', '--labels', 'nolabel=x')).said, /nolabel/);
  assert.match((await run('why', 'wbe-3')).said, /there is no host "wbe-3"; did you mean web-\d\?/);
});

test('answers warn about names that nobody reports', async () => {
  const warnings = async (path: string) =>
    ((await cluster.json(`/api/v1/${path}`)) as { warnings?: string[] }).warnings ?? [];
  assert.equal(await warnings('topk?metric=web.laod'), ['no host reports "web.laod"; did you mean web.load?']);
  assert.match((await warnings('topk?metric=web.load&hosts=wbe-3')).join(), /^there is no host "wbe-3"; did you mean/);
  const byLabel = (label: string) => warnings(`aggregate?metric=web.load&by=${label}&start=${FROM}`);
  assert.equal(await byLabel('regoin'), ['no host or series has the label "regoin"; did you mean region?']);
  assert.equal(await byLabel('region'), []);
  // A broker reports its own metrics only every few seconds. Until then, there are no names to compare with.
  const own = async () => (await warnings('hosts/vedette%2Fbroker-1/metrics?metrics=web.load')).join();
  await until(
    'there is a warning about the broker',
    async () => (await own()).startsWith('vedette/broker-1 does not report "web.load"'),
    30_000,
  );
});

test('results stay correct while a broker is killed, and say if recent rows may be missing', async () => {
  const [, ...brokers] = places;
  const pid = await cluster.pid('broker-2');
  // All queries are different, so that none shares the result of another.
  for (let answers = 0; answers < 60; answers++) {
    const k = 3 + (answers % 20);
    const path = `/api/v1/topk?metric=web.load&k=${k}&start=${FROM - answers}&end=${FROM + SECONDS * 1_000 - 1}`;
    const asked = ask((answers % 2 === 0 ? cluster.url : brokers[0]) ?? '', path);
    if (answers === 10) process.kill(pid, 'SIGKILL');
    const { status, body } = await asked;
    assert.equal([status, body['rows']], [200, BUSIEST.slice(0, k)], `answer ${answers}`);
    // On a busy machine, the election may take longer than a query. Then a replica answers.
    if ((body['complete'] as unknown) !== true)
      assert.match(String(body['incompleteReason']), /^no leader .* recent rows may be missing$/, `answer ${answers}`);
  }
  const isComplete = async () =>
    ((await ask(cluster.url, '/api/v1/topk?metric=web.load&k=1')).body['complete'] as unknown) === true;
  await until('results are complete again', isComplete, 30_000);
});

test('the metrics count queries that shared the result of another one', async () => {
  const read = async () => {
    const text = await (await fetch(`${places[1]}/metrics`)).text();
    return Number(/^vedette_query_cache_hits_total (\d+)/m.exec(text)?.[1]);
  };
  const hits = await read();
  const path = `/api/v1/aggregate?metric=web.load&by=host&${RANGE}`;
  await Promise.all(Array.from({ length: 100 }, () => ask(places[1] ?? '', path)));
  const hitsNow = await read();
  assert.ok(hitsNow - hits > 80, `only ${hitsNow - hits} of 100 shared a result`);
});

test('a rate of a gauge has a warning, unless the name may be a counter', async () => {
  const answerTo = async (metric: string) =>
    JSON.stringify((await ask(cluster.url, `/api/v1/topk?metric=${metric}&fn=rate&${RANGE}`)).body);
  assert.match(await answerTo('system.cpu.utilization'), 'is a gauge, but rate is for counters');
  for (const metric of ['system.cpu.time', 'web.load']) assert.not.match(await answerTo(metric), 'is a gauge');
});

test.run();
