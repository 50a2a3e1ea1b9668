// level: slow
// PromQL over a whole cluster, on virtual time: each broker has only some of the shards.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { World } from '../../../scenarios/engine/world/world.ts';
import type { BrokerId, HostId } from '../../../src/core/base/ids.ts';
import { limits } from '../../../src/core/base/limits.ts';
import { parsePromql } from '../../../src/core/data/promql/parse.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { createRandom } from '../../../src/streams/random.ts';
import { STALE, write } from '../../support/exporters.ts';

const { COUNTER } = vedette.v1.MetricKind;
const test = suite('PromQL over a cluster');
const HOUR = 3_600_000;
const HOSTS = ['a', 'b', 'c', 'd', 'e', 'f'];
const ZONES = ['eu', 'us'];

interface Answer {
  readonly status: string;
  readonly error?: string;
  readonly warnings?: readonly string[];
  readonly data?: { readonly result: readonly Result[] };
}
interface Result {
  readonly metric: Readonly<Record<string, string>>;
  readonly value?: readonly [time: number, value: string];
  readonly values?: readonly (readonly [time: number, value: string])[];
}

async function started(options: Partial<Parameters<typeof createWorld>[0]>): Promise<World> {
  const cluster = createWorld({ brokers: 5, shards: 8, replicas: 3, seed: 1, ...options });
  for (const broker of cluster.ids) cluster.start(broker);
  await cluster.until('all are ready', () => cluster.ids.every((id) => cluster.broker(id).health().ready));
  return cluster;
}

/** Every host reports `app.load`, which is its number, and `app.requests`, which grows by its number every second. */
async function send(cluster: World, from: number, to: number, every: number): Promise<void> {
  const [batches, acknowledged] = [new Map<string, number>(), new Map<string, number>()];
  HOSTS.forEach((host, n) => {
    const { inbox, outbox } = cluster.client(cluster.addresses[n % cluster.addresses.length] ?? '').reportMetrics();
    inbox.subscribe({ next: ({ ackedSequence }) => acknowledged.set(host, ackedSequence), error: () => {} });
    outbox.next({ hello: { agentId: `agent-${host}`, hostId: host, labels: { zone: ZONES[n % 2] ?? '' } } });
    for (let begin = from, sequence = 1; begin < to; begin += 500 * every, sequence++) {
      const rows = Math.ceil((Math.min(to, begin + 500 * every) - begin) / every);
      const timestampsMs = Array.from({ length: rows }, (_, row) => begin + row * every);
      const columns = [
        { metric: 'system.uptime', unit: 's', values: timestampsMs.map((time) => time / 1000) },
        { metric: 'app.load', unit: '1', values: timestampsMs.map(() => n + 1) },
        { metric: 'app.requests', kind: COUNTER, values: timestampsMs.map((time) => ((time - from) / 1000) * (n + 1)) },
      ];
      outbox.next({ batch: { sequence, frames: [{ timestampsMs, columns }] } });
      batches.set(host, sequence);
    }
  });
  await cluster.until('all is acknowledged', () => HOSTS.every((id) => acknowledged.get(id) === batches.get(id)));
}

async function ask(
  cluster: World,
  broker: BrokerId,
  path: string,
  parameters: Record<string, string>,
): Promise<Answer> {
  const { service } = cluster.broker(broker);
  const request = vedette.v1.PrometheusRequest.create({ path, parameters: new URLSearchParams(parameters).toString() });
  let answer: vedette.v1.IPrometheusResponse | null = null;
  const pending = service
    .prometheus(request, { forwarded: false, remoteAddress: '' })
    .then((response) => (answer = response));
  await cluster.until('the query is answered', () => answer !== null);
  return JSON.parse(new TextDecoder().decode((await pending).body ?? new Uint8Array(0))) as Answer;
}

interface RuleGroups {
  readonly groups: readonly {
    readonly rules: readonly { readonly name: string; readonly health: string; readonly lastError?: string }[];
  }[];
}

const valuesOf = ({ data }: Answer, label: string) =>
  Object.fromEntries((data?.result ?? []).map(({ metric, value }) => [metric[label], Number(value?.[1])]));

test('any broker answers for all hosts, until they are silent', async () => {
  const start = 1_700_000_000_000;
  const cluster = await started({ startMs: start });
  await send(cluster, start - 60_000, start, 1_000);
  const time = String(start / 1000 - 1);
  for (const broker of cluster.ids) {
    const query = 'sum by (zone) (rate(app_requests_total[30s]) * on (instance) group_left (zone) target_info)';
    const sums = valuesOf(await ask(cluster, broker, 'query', { query, time }), 'zone');
    assert.equal(sums, { eu: 1 + 3 + 5, us: 2 + 4 + 6 }, broker);
    assert.equal(
      valuesOf(await ask(cluster, broker, 'query', { query: 'topk(1, app_load_ratio)', time }), 'instance'),
      {
        f: 6,
      },
    );
  }
  const [broker] = cluster.ids;
  const single = await ask(cluster, broker as BrokerId, 'query', { query: 'app_load_ratio{instance="b"}', time });
  assert.equal(single.data?.result[0]?.metric, { __name__: 'app_load_ratio', instance: 'b' });

  await cluster.until('the hosts are offline', () =>
    HOSTS.every((host) =>
      [...cluster.broker(broker as BrokerId).shards.values()].every(
        ({ hosts }) => (hosts.get(host as HostId)?.state ?? 'offline') === 'offline',
      ),
    ),
  );
  const counts = await ask(cluster, broker as BrokerId, 'query_range', {
    query: 'count(app_load_ratio)',
    step: '10',
    start: String(start / 1000 - 1),
    end: String(start / 1000 + 39),
  });
  const times = counts.data?.result[0]?.values?.map(([at]) => at - start / 1000);
  assert.equal(times, [-1, 9], 'hosts that are offline have no value 15 s after their last sample');
  const ups = async (query: string, offset: number) =>
    valuesOf(
      await ask(cluster, broker as BrokerId, 'query', { query, time: String(start / 1000 + offset) }),
      'instance',
    );
  const all = (value: number) => Object.fromEntries(HOSTS.map((host) => [host, value]));
  assert.equal(await ups('up', 39), all(0));
  assert.equal(await ups('up == 0', -1), {}, 'they were online then');
  assert.equal(await ups('max_over_time(up[2m])', 39), all(1));
});

test('an answer says which shards are missing, and a recording rule does not store it', async () => {
  const start = 1_700_000_000_000;
  const cluster = await started({ startMs: start, replicas: 1 });
  await send(cluster, start - 60_000, start, 1_000);
  const [survivor, ...others] = cluster.ids;
  for (const broker of others.slice(0, 2)) cluster.crash(broker);
  const time = String(start / 1000 - 1);
  const { warnings, data } = await ask(cluster, survivor as BrokerId, 'query', { query: 'app_load_ratio', time });
  assert.ok((data?.result.length ?? 0) < HOSTS.length);
  assert.match(warnings?.join() ?? '', /no leader with a quorum responds for shard/);
  const day = { start: String(start / 1000 - 86_400), end: time, step: '600' };
  for (const [path, parameters] of [
    ['query_range', { query: 'app_load_ratio', ...day }],
    ['label/instance/values', {}],
    ['query', { query: Array.from({ length: 12 }, (_, at) => `app_load_ratio offset ${at + 1}s`).join(' or '), time }],
  ] as const) {
    const answer = await ask(cluster, survivor as BrokerId, path, parameters);
    assert.match(answer.warnings?.join() ?? JSON.stringify(answer), /no leader with a quorum responds for shard/);
  }

  const { recordingRules } = cluster.broker(survivor as BrokerId);
  const leader = () =>
    cluster.ids
      .filter((id) => !others.slice(0, 2).includes(id))
      .find((id) => cluster.broker(id).view.status().leader === id);
  await cluster.until('there is a leader', () => leader() !== undefined);
  void recordingRules.put('load:sum', { promql: 'sum(app_load_ratio)', every: '5s' });
  const run = () => cluster.broker(leader() as BrokerId).recordingRules.runs.get('load:sum');
  await cluster.until('the rule was evaluated', () => run() !== undefined);
  assert.match(run()?.error ?? '', /not stored, because data is missing/);
});

test('a query over hours reads what has left memory from disk', async () => {
  const start = Date.UTC(2026, 11, 17, 12) - 5_000;
  const cluster = await started({ startMs: start, brokers: 3, shards: 2, memoryBytes: 60_000, history: true });
  await send(cluster, start - 8 * HOUR, start, 20_000);
  const range = { start: String(start / 1000 - 7 * 3600), end: String(start / 1000 - 60), step: '600' };
  for (const broker of cluster.ids) {
    const rates = await ask(cluster, broker, 'query_range', { query: 'sum(rate(app_requests_total[5m]))', ...range });
    const values = rates.data?.result[0]?.values ?? [];
    assert.is(rates.warnings, undefined);
    assert.is(values.length, 42);
    for (const [at, value] of values) assert.ok(Math.abs(Number(value) - 21) < 1e-6, `${value} at ${at}`);
    const highest = await ask(cluster, broker, 'query_range', {
      query: 'max(max_over_time(app_load_ratio[1h]))',
      ...range,
    });
    assert.ok(highest.data?.result[0]?.values?.every(([, value]) => value === '6'));
  }
  const valuesOf = async (query: string) => {
    const { data, warnings } = await ask(cluster, cluster.ids[0] as BrokerId, 'query_range', { query, ...range });
    const values = new Set(data?.result[0]?.values?.map(([, value]) => Number(Number(value).toFixed(3))));
    return { values: [...values], isEstimate: /is an estimate/.test(warnings?.join() ?? '') };
  };
  // Host a has a sample every 20 s.
  assert.equal(await valuesOf('changes(app_requests_total{instance="a"}[10m])'), { values: [29], isEstimate: false });
  // Such series have no rollups, so they are exact even if their samples are many.
  const { exactSamplesMax } = limits.history;
  Object.assign(limits.history, { exactSamplesMax: 400 });
  try {
    for (const [query, expected] of [
      ['increase(app_requests_total{instance="a"}[1m])', 60],
      ['count_over_time(app_load_ratio{instance="a"}[1m])', 3],
      ['sum_over_time(app_load_ratio{instance="a"}[40s])', 2],
    ] as const)
      assert.equal(await valuesOf(query), { values: [expected], isEstimate: false }, query);
  } finally {
    Object.assign(limits.history, { exactSamplesMax });
  }
  assert.equal(cluster.failures, []);
});

test('a recording rule stores its results as a series, also after the leader has died', async () => {
  const start = 1_700_000_000_000;
  const cluster = await started({ startMs: start, brokers: 3, shards: 2 });
  await send(cluster, start - 30_000, start + 120_000, 1_000);
  const [first] = cluster.ids as [BrokerId];
  const wrong = cluster.broker(first).recordingRules.put('a b', { promql: '1' });
  await wrong.then(
    () => assert.unreachable(),
    (error: Error) => assert.match(error.message, /"a b" is not a name for a metric/),
  );
  const promql = 'sum by (zone) (app_load_ratio * on (instance) group_left (zone) target_info)';
  let isStored = false;
  void cluster
    .broker(first)
    .recordingRules.put('zone:load:sum', { promql, every: '5s' })
    .then(() => (isStored = true));
  await cluster.until('the rule is stored', () => isStored);
  const { recordingRules } = cluster.broker(first);
  void recordingRules.put('load:limit', { promql: '4', every: '5s', labels: { team: 'ops' } });
  void recordingRules.put('load:wrong', { promql: 'app_load_ratio * on () app_load_ratio', every: '5s' });
  await cluster.advance(12_000);
  const leader = cluster.ids.find((id) => cluster.broker(id).view.status().leader === id) as BrokerId;
  cluster.crash(leader);
  await cluster.advance(15_000);
  const survivor = cluster.ids.find((id) => id !== leader) as BrokerId;
  const time = String(cluster.clock.now() / 1000);
  const recorded = await ask(cluster, survivor, 'query', { query: 'zone:load:sum', time });
  assert.equal(valuesOf(recorded, 'zone'), { eu: 1 + 3 + 5, us: 2 + 4 + 6 });
  assert.equal(Object.keys(recorded.data?.result[0]?.metric ?? {}).sort(), ['__name__', 'zone']);
  const counts = await ask(cluster, survivor, 'query', { query: 'count_over_time(zone:load:sum[25s])', time });
  const limit = await ask(cluster, survivor, 'query', { query: 'load:limit', time });
  assert.equal(valuesOf(limit, 'team'), { ops: 4 });
  // Only the leader evaluates the rules, but every broker knows their health.
  for (const id of cluster.ids.filter((each) => each !== leader)) {
    const { groups } = (await ask(cluster, id, 'rules', { type: 'record' })).data as unknown as RuleGroups;
    const health = groups.flatMap(({ rules }) => rules).map((rule) => [rule.name, rule.health, rule.lastError]);
    assert.equal(health.slice(0, 1), [['load:limit', 'ok', undefined]]);
    assert.match(String(health.find(([name]) => name === 'load:wrong')), /^load:wrong,err,.*many-to-many/);
  }
  const samples = Object.values(valuesOf(counts, 'zone')) as number[];
  assert.ok(samples.length === 2 && samples.every((count) => count >= 4), JSON.stringify(counts));
});

test('a recorded series ends when it leaves the result, or when its rule is deleted', async () => {
  const start = 1_700_000_000_000;
  const cluster = await started({ startMs: start, brokers: 1, shards: 1 });
  const [broker] = cluster.ids as [BrokerId];
  const { recordingRules } = cluster.broker(broker);
  void recordingRules.put('r:early', { promql: `vector(time()) < ${cluster.clock.now() / 1000 + 15}`, every: '5s' });
  void recordingRules.put('r:deleted', { promql: '1', every: '5s' });
  const namesAfter = async (ms: number) => {
    await cluster.advance(ms);
    const time = String(cluster.clock.now() / 1000);
    return Object.keys(
      valuesOf(await ask(cluster, broker, 'query', { query: '{__name__=~"r:.*"}', time }), '__name__'),
    );
  };
  assert.equal((await namesAfter(12_000)).sort(), ['r:deleted', 'r:early']);
  assert.equal(await namesAfter(10_000), ['r:deleted']);
  void recordingRules.remove('r:deleted');
  assert.equal(await namesAfter(3_000), []);
});

test('rules and alerts have the shapes of Prometheus', async () => {
  const start = 1_700_000_000_000;
  const cluster = await started({ startMs: start, brokers: 1, shards: 1 });
  const [broker] = cluster.ids as [BrokerId];
  const { alerts, recordingRules } = cluster.broker(broker);
  await send(cluster, start - 30_000, start + 60_000, 1_000);
  void alerts.putRule('busy', { promql: 'app_load_ratio > 5', message: '{host} has a load of {value}' }, undefined);
  void recordingRules.put('load:max', { promql: 'max(app_load_ratio)', every: '1m' });
  await cluster.until('the alert fires', () => alerts.list().alerts.some(({ rule }) => rule === 'busy'));
  interface Rules {
    readonly data: { readonly groups: readonly { readonly file: string; readonly rules: readonly object[] }[] };
  }
  const ruleGroups = async (parameters: Record<string, string>, of = broker): Promise<Rules['data']['groups']> =>
    ((await ask(cluster, of, 'rules', parameters)) as unknown as Rules).data.groups;
  const [group, ...others] = await ruleGroups({ 'rule_name[]': 'busy' });
  assert.is(others.length, 0);
  assert.ok(group !== undefined);
  const { alerts: fired, lastEvaluation, evaluationTime, ...facts } = group.rules[0] as Record<string, unknown>;
  assert.equal(facts, {
    name: 'busy',
    query: 'app_load_ratio > 5',
    state: 'firing',
    type: 'alerting',
    health: 'ok',
    duration: 0,
    keepFiringFor: 0,
    labels: {},
    annotations: { summary: '{host} has a load of {value}' },
  });
  assert.ok(Math.abs(Date.parse(String(lastEvaluation)) - cluster.clock.now()) < 5_000);
  assert.ok(typeof evaluationTime === 'number' && evaluationTime < 1);
  const { activeAt, ...alert } = (fired as readonly Record<string, unknown>[])[0] ?? {};
  assert.ok(Date.parse(String(activeAt)) >= start);
  const annotations = { summary: 'f has a load of 6' };
  assert.equal(alert, { labels: { alertname: 'busy', instance: 'f' }, annotations, state: 'firing', value: '6e+00' });
  const recording = await ruleGroups({ type: 'record' });
  assert.equal(
    recording.map(({ file, rules }) => [file, rules.length]),
    [['recording rules', 1]],
  );
  const builtIn = (await ruleGroups({ type: 'alert' })).flatMap(
    ({ rules }) => rules as { name: string; query: string }[],
  );
  const queryOf = (name: string) => builtIn.find((each) => each.name === name)?.query;
  assert.is(queryOf('host-offline'), 'up == 0');
  assert.is(queryOf('cpu-high'), 'avg_over_time(system_cpu_utilization_ratio[1m]) > 0.9');
  for (const { query } of builtIn) parsePromql(query);
});

test('brokers choose the same series for topk as one evaluator does, and more values than a selector may give', async () => {
  const start = 1_700_000_000;
  const cluster = await started({ brokers: 2, shards: 4, replicas: 1, startMs: 1000 * start });
  const random = createRandom('ranks');
  const values = [0, 1, 2, 3, 4, 5, 6, 7, Number.NaN, Number.POSITIVE_INFINITY, STALE];
  const page = (metric: string, length: number) =>
    Array.from(
      { length },
      (_, at) => [`${metric}{n=${at},odd=${at % 2}}`, values[random.integer(0, 10)] ?? 0] as const,
    );
  for (let second = -8; second <= 0; second++)
    for (const host of HOSTS) await write(cluster, host, 1000 * (start + second), page('x', 8));
  const range = (query: string, step = '1') =>
    ask(cluster, cluster.ids[0] as BrokerId, 'query_range', { query, step, start: `${start - 10}`, end: `${start}` });
  for (const op of ['topk', 'bottomk', 'limitk', 'topk by (odd)', 'bottomk without (n)'])
    for (const k of ['1', '2.5', '11', '100', 'time() % 4'])
      for (const inner of ['x', 'sum_over_time(x[2s])']) {
        const { data } = await range(`${op} (${k}, ${inner})`);
        assert.ok(data?.result.length);
        // A sign keeps the brokers from choosing.
        assert.equal(data, (await range(`${op} (${k}, +${inner})`)).data, `${op} (${k}, ${inner})`);
      }

  await write(cluster, 'a', 1000 * start, page('wide', 500));
  assert.match((await range('wide', '0.001')).error ?? '', 'more than 4000000 values');
  assert.is((await range('topk(150, wide)', '0.001')).data?.result.length, 150);
});

test.run();
