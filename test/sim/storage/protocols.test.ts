// level: slow
// Samples that come from other programs, and rows that go on to other systems: whole brokers on virtual time.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { World } from '../../../scenarios/engine/world/world.ts';
import { compressSnappy } from '../../../src/actors/base/stores/snappy.ts';
import { unavailable, type VedetteError } from '../../../src/core/base/errors.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { opentelemetry, prometheus, type vedette } from '../../../src/core/data/proto/proto.ts';
import { reportFromRemoteWrite } from '../../support/remote-write.ts';
import { allReady, answerOf, listHosts, readRows, startAgent, started, stopSettled } from '../../support/scenes.ts';

const { ExportMetricsServiceRequest, ExportMetricsServiceResponse } = opentelemetry.proto.collector.metrics.v1;

const test = suite('protocols');

const http = (id: BrokerId | undefined) => `http-${id}:1`;

test('samples of a Prometheus are stored, also while brokers die; its hosts are online until it stops', async () => {
  const cluster = await started(1, 3, 1);
  const [first, second] = cluster.ids;
  if (first === undefined || second === undefined) throw new Error('there are no brokers');
  const begin = cluster.clock.now();
  const send = (at: number) => {
    const labels = [
      { name: '__name__', value: 'test_load' },
      { name: 'instance', value: 'web-1:9100' },
    ];
    const body = prometheus.WriteRequest.encode({ timeseries: [{ labels, samples: [{ timestamp: at, value: 1 }] }] });
    return cluster.fetchJson(http(first), '/prometheus/api/v1/write', {
      method: 'POST',
      body: compressSnappy(body.finish()),
    });
  };
  const sent: number[] = [];
  for (let round = 0; round < 6; round++) {
    if (round === 2) cluster.crash(second);
    const at = begin + round * 15_000;
    const { status, body } = await answerOf(cluster, 'the samples are acknowledged', send(at));
    assert.is(status, 200, JSON.stringify(body));
    sent.push(at);
    await cluster.advance(15_000);
  }
  const old = await answerOf(cluster, 'old samples are refused', send(begin - 30 * 3_600_000));
  assert.match(JSON.stringify(old.body), /1 sample was not stored: timestamp \d+ is 3\d h old; the maximum is 24 h/);
  assert.match(JSON.stringify(old.body), /frames\.pastMaxMs.*test_load.*web-1:9100/);
  assert.equal(await readRows(cluster, 'web-1:9100', first, 'test_load'), sent);
  assert.equal(
    (await listHosts(cluster, first)).map(({ hostId, state }) => `${hostId} ${state}`),
    ['web-1:9100 online'],
  );
  const reportedAt = cluster.clock.now();
  await cluster.advance(3 * 60_000);
  const [host] = await listHosts(cluster, first);
  assert.ok(Math.abs((host?.lastSeen?.seconds ?? 0) * 1000 - reportedAt) < 30_000, 'the time of the last report');
  await cluster.advance(3 * 60_000);
  assert.equal(
    (await listHosts(cluster, first)).map(({ state }) => state),
    ['offline'],
  );
});

test('a target that Prometheus cannot reach is offline, even if a recording rule has results for it', async () => {
  const cluster = await started(1, 1, 1);
  const [id] = cluster.ids;
  if (id === undefined) throw new Error('there are no brokers');
  const states = async () => (await listHosts(cluster, id)).map(({ hostId, state }) => `${hostId} ${state}`);
  async function scrape(up: Readonly<Record<string, number>>): Promise<void> {
    const timeseries = Object.entries(up).map(([instance, value]) => ({
      labels: Object.entries({ __name__: 'up', instance, job: 'node' }).map(([name, text]) => ({ name, value: text })),
      samples: [{ timestamp: cluster.clock.now(), value }],
    }));
    const body = compressSnappy(prometheus.WriteRequest.encode({ timeseries }).finish());
    const sent = cluster.fetchJson(http(id), '/prometheus/api/v1/write', { method: 'POST', body });
    assert.is((await answerOf(cluster, 'the samples are acknowledged', sent)).status, 200);
    await cluster.advance(30_000);
  }
  // The rule has a result that looks like a successful scrape.
  const rule = { promql: 'max_over_time(up{job="node"}[1h])', every: '5s', labels: { job: 'recently' } };
  await answerOf(cluster, 'the rule is stored', cluster.broker(id).recordingRules.put('up', rule));
  await scrape({ db: 1, typo: 0, web: 1 });
  assert.equal(await states(), ['db online', 'typo unseen', 'web online']);
  await scrape({ db: 0, typo: 0, web: 1 });
  assert.equal(await states(), ['db offline', 'typo unseen', 'web online']);
});

/** Calls `Write` at the first broker. Each series is its labels and its times; the values are 1. */
function write(
  cluster: World,
  all: [Record<string, string>, number[]][],
  more: vedette.v1.IWriteRequest = {},
  hosts: string[] = [],
) {
  const timeseries = all.map(([labels, times]) => ({
    labels: Object.entries({ __name__: 'm', instance: 'h', ...labels }).map(([name, value]) => ({ name, value })),
    samples: times.map((timestamp) => ({ timestamp, value: 1 })),
  }));
  const body = compressSnappy(prometheus.WriteRequest.encode({ timeseries }).finish());
  const { service } = cluster.broker(cluster.ids[0] as BrokerId);
  return answerOf(
    cluster,
    'the answer',
    service.write({ body, ...more }, { forwarded: false, remoteAddress: '', hosts }),
  );
}

test('a token cannot write a series of another host, even one that the broker knows', async () => {
  const cluster = await started(1, 1, 1);
  const send = (named: string[], ofToken: string[]) =>
    write(cluster, [[{}, [cluster.clock.now()]]], { hosts: named }, ofToken).then(
      ({ stored }) => stored,
      (error: unknown) => (error as VedetteError).code,
    );
  assert.is(await send(['h'], ['*']), 1);
  assert.is(await send([], ['db-*']), 'PERMISSION_DENIED');
  assert.is(await send(['db-*'], []), 'PERMISSION_DENIED');
  assert.is(await send(['h'], ['db-*']), 'PERMISSION_DENIED');
});

test('a sender over a limit on series is told so by every broker, whether it leads the shard or not', async () => {
  const cluster = await started(1, 3, 1);
  const { admin } = cluster.broker(cluster.ids[0] as BrokerId);
  await answerOf(cluster, 'the limit is set', admin.setConfig(0, { 'series.perHostMax': 1 }));
  for (const id of cluster.ids) {
    await cluster.advance(200);
    const timeseries = ['first', 'second'].map((value) => ({
      labels: [
        { name: '__name__', value },
        { name: 'instance', value: 'h' },
      ],
      samples: [{ timestamp: cluster.clock.now(), value: 1 }],
    }));
    const body = compressSnappy(prometheus.WriteRequest.encode({ timeseries }).finish());
    const sent = cluster.fetchJson(http(id), '/prometheus/api/v1/write', { method: 'POST', body });
    const answer = await answerOf(cluster, 'the answer', sent);
    assert.is(answer.status, 400);
    assert.match(JSON.stringify(answer.body), /1 sample was not stored: .* may have 1 active .*series.perHostMax=2/);
  }
  assert.is((await readRows(cluster, 'h', 0, 'first')).length, 3);
});

test('samples that an agent writes do not keep its host online', async () => {
  const cluster = await started(1, 1, 1);
  await write(cluster, [[{}, [cluster.clock.now()]]], { noHeartbeats: true });
  await cluster.advance(7_000);
  assert.equal(
    (await listHosts(cluster)).map(({ state }) => state),
    ['unseen'],
  );
});

test('a request with more samples than may wait is stored, and series with their own times take no more room', async () => {
  const cluster = await started(1, 1, 1);
  const begin = cluster.clock.now() - 3_600_000;
  let logged = 0;
  cluster
    .broker(cluster.ids[0] as BrokerId)
    .shards.get(0)
    ?.applied.subscribe(({ rows, samples }) => {
      for (const { packed } of rows) logged += packed.length / 8;
      for (const { values } of samples) logged += values.length;
    });
  const all = Array.from({ length: 64 }, (_, n): [Record<string, string>, number[]] => [
    { n: `${n}` },
    n === 0
      ? Array.from({ length: 500_000 }, (_, at) => begin + at)
      : [begin + 500_000 + 2 * n, begin + 500_001 + 2 * n],
  ]);
  assert.equal(await write(cluster, all), { stored: 500_126, rejected: 0, reason: '', storesHistograms: true });
  assert.is(logged, 500_126);
});

test('the response to an OTLP request has the number of samples that were refused', async () => {
  const cluster = await started(1, 1, 1);
  const now = cluster.clock.now();
  const hour = 3_600_000;
  const dataPoints = [0, 1, 2, 3, 30, 31, 32].map((hours) => ({
    timeUnixNano: `${now - hours * hour}000000`,
    asDouble: 1,
  }));
  const metrics = ['a', 'b', 'c'].map((name) => ({ name, gauge: { dataPoints } }));
  const attributes = [{ key: 'host.name', value: { stringValue: 'web-1' } }];
  const request = ExportMetricsServiceRequest.fromObject({
    resourceMetrics: [{ resource: { attributes }, scopeMetrics: [{ metrics }] }],
  });
  const sent = cluster.fetchJson(http(cluster.ids[0]), '/otlp/v1/metrics', {
    method: 'POST',
    body: ExportMetricsServiceRequest.encode(request).finish(),
  });
  const { body } = await answerOf(cluster, 'the samples are acknowledged', sent);
  const { partialSuccess } = ExportMetricsServiceResponse.decode(body as Uint8Array);
  assert.is(partialSuccess?.rejectedDataPoints, 9);
  assert.match(partialSuccess?.errorMessage ?? '', /9 samples were not stored: timestamp/);
});

test('another system gets every row, through its own outage and the death of brokers', async () => {
  const received = new Set<string>();
  const target = { works: true };
  const cluster = createWorld({
    brokers: 3,
    shards: 2,
    replicas: 3,
    seed: 2,
    remoteWrite: {
      name: 'victoria',
      async send(body) {
        if (!target.works) throw unavailable('no route to host');
        for (const { host, times } of reportFromRemoteWrite(body).series)
          for (const time of times) received.add(`${host} ${time}`);
      },
    },
  });
  for (const id of cluster.ids) cluster.start(id);
  await cluster.until('all brokers are ready', allReady(cluster));
  const hosts = ['a', 'b', 'c'];
  const agents = hosts.map((host, at) => startAgent(cluster, host, at).agent);
  await cluster.advance(10_000);
  assert.ok(received.size >= 3 * 6, `${received.size} rows after ten seconds`);
  target.works = false;
  await cluster.advance(20_000);
  assert.ok(
    cluster.warnings.some((text) => text.includes('remote write to victoria fails, and will be tried again: no route')),
  );
  for (const id of cluster.ids) {
    cluster.crash(id);
    await cluster.advance(3_000);
    cluster.start(id);
    await cluster.until('all brokers are ready again', allReady(cluster));
  }
  target.works = true;
  const counts = await stopSettled(cluster, agents);
  const sampled = counts.reduce((sum, rows) => sum + rows, 0);
  await cluster.until('it has every row', () => received.size === sampled, 60_000);
});

// While a request hangs, the old leader notices nothing, so the warning must come from the new one.
for (const outage of ['fails', 'hangs'])
  test(`a warning names the rows that leave the log while the other system ${outage}`, async () => {
    const received = new Set<number>();
    const target = { works: true };
    const cluster = createWorld({
      brokers: 1,
      shards: 1,
      replicas: 1,
      seed: 1,
      snapshots: { everyBytes: 2_000, horizonMs: 8_000, tailBytesMin: 64 },
      remoteWrite: {
        name: 'victoria',
        async send(body) {
          if (!target.works && outage === 'hangs') return new Promise(() => {});
          if (!target.works) throw unavailable('no route to host');
          for (const { host, times } of reportFromRemoteWrite(body).series)
            if (host === 'a') for (const time of times) received.add(time);
        },
      },
    });
    const [id] = cluster.ids;
    if (id === undefined) throw new Error('there are no brokers');
    cluster.start(id);
    await cluster.until('the broker is ready', allReady(cluster));
    const { agent } = startAgent(cluster, 'a', 0);
    await cluster.advance(10_000);
    const outageMs = cluster.clock.now();
    target.works = false;
    await cluster.advance(40_000);
    cluster.crash(id);
    target.works = true;
    cluster.start(id);
    await cluster.until('the broker is ready again', allReady(cluster));
    await stopSettled(cluster, [agent]);
    await cluster.advance(10_000);

    const gaps = cluster.warnings.flatMap((text) => {
      const [, from, to] = /rows of shard 0 from (\S+) to (\S+) were not sent/.exec(text) ?? [];
      return from === undefined || to === undefined ? [] : [{ fromMs: Date.parse(from), toMs: Date.parse(to) }];
    });
    assert.ok(
      gaps.every(({ fromMs }) => fromMs > outageMs - 10_000),
      cluster.warnings.join('\n'),
    );
    const missing = (await readRows(cluster, 'a', id)).filter((time) => !received.has(time));
    assert.ok(missing.length > 2, `only ${missing.length} rows are missing`);
    // A row is a little older than its log entry.
    const unnamed = missing.filter((time) => !gaps.some(({ fromMs, toMs }) => time >= fromMs - 1_000 && time <= toMs));
    assert.equal(unnamed, []);
  });

test.run();
