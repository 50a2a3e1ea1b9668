// level: slow
// Telegraf names its machine in the label `host`. Its machines are hosts, and PromQL shows what it has sent.
import { strict as assert } from 'node:assert';
import protobuf from 'protobufjs';
import { test } from 'uvu';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { World } from '../../../scenarios/engine/world/world.ts';
import { compressSnappy } from '../../../src/actors/base/stores/snappy.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { prometheus, vedette } from '../../../src/core/data/proto/proto.ts';
import { watchedWorld } from '../../support/machines.ts';
import { allReady, answerOf, listHosts, startAgent } from '../../support/scenes.ts';
import { storedParts } from '../../support/stored-parts.ts';

type Labels = Record<string, string>;
type Sample = readonly [name: string, labels: Labels, value: number];

const ONE = 'broker-1' as BrokerId;
const CALL = { forwarded: false, remoteAddress: '' };
const START_MS = Date.UTC(2026, 11, 17, 12) - 60_000;

async function started(options: Partial<Parameters<typeof createWorld>[0]> = {}, holdsFormats = false) {
  const world = createWorld({ brokers: 1, shards: 4, replicas: 1, seed: 1, startMs: START_MS, ...options });
  for (const id of world.ids) world.start(id, { holdsFormats });
  await world.until('the brokers are ready', allReady(world));
  await world.advance(3_000);
  return world;
}

async function call(world: World, path: string, options?: Parameters<World['fetchJson']>[2]) {
  const { status, body } = await answerOf(world, path, world.fetchJson(`http-${ONE}:1`, path, options));
  return { status, text: body instanceof Uint8Array ? Buffer.from(body).toString() : JSON.stringify(body) };
}

function bodyOf(samples: readonly Sample[], timestamp: number): Uint8Array {
  const timeseries = samples.map(([__name__, labels, value]) => ({
    labels: Object.entries({ __name__, ...labels }).map(([name, text]) => ({ name, value: text })),
    samples: [{ timestamp, value }],
  }));
  return compressSnappy(prometheus.WriteRequest.encode({ timeseries }).finish());
}

const write = (world: World, samples: readonly Sample[], timestamp = world.clock.now()) =>
  call(world, '/prometheus/api/v1/write', { method: 'POST', body: bodyOf(samples, timestamp) });

async function ask(world: World, path: string, parameters: Labels = {}) {
  const { status, text } = await call(world, `/prometheus/api/v1/${path}?${new URLSearchParams(parameters)}`);
  assert.equal(status, 200, text);
  return JSON.parse(text).data;
}

const textOf = (labels: Labels) => Object.entries(labels).sort().join(' ');
async function promql(world: World, query: string, atMs = world.clock.now()): Promise<string[]> {
  const { result } = await ask(world, 'query', { query, time: String(atMs / 1000) });
  return result.map((one: { metric: Labels; value: string[] }) => `${textOf(one.metric)}: ${one.value[1]}`).sort();
}

/** A part of what Telegraf's default inputs send. */
function machine(host: string, round: number): Sample[] {
  const disk = { host, device: 'sda1', fstype: 'ext4', mode: 'rw', path: '/' };
  return [
    ['cpu_usage_idle', { host, cpu: 'cpu-total' }, 70],
    ['cpu_usage_idle', { host, cpu: 'cpu0' }, 90],
    ['cpu_usage_iowait', { host, cpu: 'cpu-total' }, 5],
    ['mem_total', { host }, 1_000],
    ['mem_available', { host }, 400],
    ['mem_used_percent', { host }, 99],
    ['disk_total', disk, 100],
    ['disk_used', disk, 45],
    ['disk_free', disk, 45],
    ['net_bytes_recv', { host, interface: 'eth0' }, 1_000 * round],
    ['net_bytes_recv', { host, interface: 'docker0' }, 5_000 * round],
    ['system_load1', { host }, 2],
  ];
}

test('its machines are listed, ranked and watched as hosts; what names no machine raises nothing', async () => {
  const world = await started({ heartbeatMs: 1_000 });
  const rule = { metric: 'mem_used_percent', threshold: 90, for: '0s' };
  const put = await call(world, '/api/v1/alerts/rules/full', { method: 'PUT', body: rule });
  assert.equal(put.status, 200, put.text);
  const alerts = async (): Promise<string[]> =>
    JSON.parse((await call(world, '/api/v1/alerts')).text)
      .alerts.map(({ rule: name, text }: Labels) => `${name}: ${text}`)
      .sort();
  const others: Sample[] = [
    ['ingress_requests', { host: 'shop.example.com', job: 'ingress' }, 1],
    ['host:requests:sum', { host: 'blog.example.com' }, 1],
    ['mem_total', { host: 'localhost' }, 1],
    ['ALERTS', { host: 'tele-2', alertname: 'Slow' }, 1],
  ];
  startAgent(world, 'tele-3', 1, 10_000);
  for (let round = 0; round < 4; round++) {
    await write(world, [...['tele-1', 'tele-2', 'tele-3'].flatMap((host) => machine(host, round)), ...others]);
    await world.advance(15_000);
  }
  const listed = JSON.parse((await call(world, '/api/v1/hosts')).text).hosts;
  assert.deepEqual(
    listed.filter(({ kind }: Labels) => kind === 'host').map(({ hostId, state }: Labels) => `${hostId} ${state}`),
    ['tele-1 online', 'tele-2 online', 'tele-3 online'],
  );
  assert.ok(!(await listHosts(world)).some(({ hostId }) => hostId === 'blog.example.com'));
  const startTime = { seconds: START_MS / 1000 };
  const request = vedette.v1.TopKRequest.create({ metric: 'mem_used_percent', k: 5, by: 'avg', startTime });
  const { rows } = await answerOf(world, 'the top', world.broker(ONE).service.topK(request, CALL));
  assert.deepEqual(rows?.map(({ hostId }) => hostId).sort(), ['tele-1', 'tele-2', 'tele-3']);
  const figures = {
    system_cpu_utilization_ratio: 0.25,
    system_memory_utilization_ratio: 0.6,
    system_filesystem_utilization_ratio: 0.5,
    system_network_host_io_bytes_total: 3_000,
  };
  for (const [name, value] of Object.entries(figures))
    assert.deepEqual(await promql(world, `sum(${name}{instance="tele-1", vedette_derived_from="telegraf"})`), [
      `: ${value}`,
    ]);
  assert.deepEqual(
    (await alerts()).map((text) => text.replace(/ is above.*?(?=\(|$)/, '')),
    [1, 2, 3].map((at) => `full: mem_used_percent of tele-${at}`),
  );

  // One machine no longer has the rule's series, and another one is lost. So is the ingress.
  for (let round = 4; round < 30; round++) {
    const going = [...machine('tele-1', round).filter(([name]) => name !== 'mem_used_percent'), ...others.slice(1)];
    await write(world, going);
    await world.advance(30_000);
  }
  const late = (await alerts()).filter((text) => !/tele-3|^rule-blind/.test(text));
  assert.deepEqual(
    late.map((text) => `${text.split(':')[0]} ${/tele-\d/.exec(text)?.[0]}`),
    ['full tele-2', 'host-offline tele-2'],
    late.join('\n'),
  );
});

test('the alert of a PromQL rule belongs to the machine in its label host, so a silence of that host covers it', async () => {
  const { cluster, broker, ask: answer, news, get } = await watchedWorld();
  const rule = { promql: 'mem_used_percent', threshold: 90, for: '0s' };
  await answer(broker().alerts.putRule('full', rule, undefined));
  const silence = await call(cluster, '/api/v1/silences', { method: 'POST', body: { hosts: ['tele-1'], for: '1h' } });
  assert.equal(silence.status, 200, silence.text);
  for (let round = 0; round < 4; round++) {
    await write(
      cluster,
      ['tele-1', 'tele-2'].flatMap((host) => machine(host, round)),
    );
    await cluster.advance(15_000);
  }
  const { alerts } = await get<{ alerts: Labels[] }>('/api/v1/alerts');
  assert.deepEqual(alerts.map(({ checkHost }) => checkHost).sort(), ['tele-1', 'tele-2']);
  assert.deepEqual(
    news()
      .join()
      .match(/tele-\d/g),
    ['tele-2'],
  );
});

test('PromQL, federate and remote write show the labels that were sent, from memory and from files', async () => {
  const received: string[] = [];
  const send = async (body: Uint8Array) => {
    for (const { labels } of prometheus.WriteRequest.decode(body).timeseries)
      received.push(textOf(Object.fromEntries((labels ?? []).map(({ name, value }) => [name, value]))));
  };
  const world = await started({ history: true, shards: 2, remoteWrite: { name: 'next', send } });
  const atMs = world.clock.now();
  const samples: Sample[] = [
    ['m', { host: 'a' }, 1],
    ['m', { host: 'b' }, 2],
    ['m', { host: 'a', instance: 'a' }, 4],
    ['m', {}, 8],
    ['only', { host: 'b' }, 16],
  ];
  const sent = samples.map(([__name__, labels]) => textOf({ __name__, ...labels }));
  assert.equal((await write(world, samples)).status, 200);
  async function check(): Promise<void> {
    assert.deepEqual(
      await promql(world, '{__name__=~"m|only"}', atMs),
      sent.map((text, at) => `${text}: ${2 ** at}`).sort(),
    );
    const sums = {
      'instance="a"': 4,
      'instance=""': 11,
      'instance!="a"': 11,
      'instance!="b"': 15,
      'instance=~".+"': 4,
      'instance=~".*"': 15,
      'instance=~"a|"': 15,
      'host="a"': 5,
      'host="a", instance=""': 1,
    };
    for (const [matchers, sum] of Object.entries(sums))
      assert.deepEqual(await promql(world, `sum(m{${matchers}})`, atMs), [`: ${sum}`], matchers);
    assert.deepEqual(await promql(world, 'sum by (instance) (m)', atMs), [': 11', 'instance,a: 4']);
    assert.deepEqual(await promql(world, 'topk(1, only)', atMs), ['__name__,only host,b: 16']);
    assert.deepEqual(await promql(world, 'count by (instance) (target_info)', atMs), ['instance,a: 1']);
    const range = { start: String(atMs / 1000 - 1), end: String(atMs / 1000 + 1) };
    assert.deepEqual(await ask(world, 'label/instance/values', range), ['a']);
    assert.deepEqual(await ask(world, 'label/host/values', range), ['a', 'b']);
    assert.deepEqual(await ask(world, 'label/__instance__/values', range), []);
    assert.deepEqual(await ask(world, 'labels', { ...range, 'match[]': 'only' }), ['__name__', 'host']);
    assert.deepEqual(await ask(world, 'labels', { ...range, 'match[]': 'm' }), ['__name__', 'host', 'instance']);
    assert.deepEqual(
      (await ask(world, 'series', { ...range, 'match[]': 'm' })).map(textOf).sort(),
      sent.slice(0, 4).sort(),
    );
  }
  await check();
  assert.match(
    (await call(world, '/prometheus/federate?match[]=only')).text,
    /only\{host=\\?"b\\?"(?:,instance=\\?"\\?")?\} 16/,
  );
  await world.until('all are sent on', () => received.length >= samples.length);
  assert.deepEqual(received.sort(), sent.toSorted());

  await world.until('the files are written', () => storedParts(world, ONE).length >= 2, 600_000);
  for (const { series } of world.broker(ONE).shards.values())
    for (const days of [1, 2]) series.sweep(days * 86_400_000, Number.POSITIVE_INFINITY);
  await check();
});

test('a series that belonged to no host goes on as one series when the format is turned on', async () => {
  const world = await started({ brokers: 3, replicas: 1 }, true);
  const beginMs = world.clock.now();
  let total = 0;
  // The twin has an instance, so it stays where it is.
  async function report(): Promise<void> {
    for (let round = 0; round < 6; round++) {
      const value = (total += 10 + round);
      const both = (host: string): Sample[] => [
        ['moves', { host }, value],
        ['stays', { host, instance: 'x' }, value],
      ];
      assert.equal((await write(world, ['tele-1', 'tele-2', 'tele-3'].flatMap(both))).status, 200);
      await world.advance(10_000);
    }
  }
  const hosts = async () => (await listHosts(world)).map(({ hostId }) => hostId);
  await report();
  assert.deepEqual(await hosts(), ['x']);
  // The broker that takes the samples restarts first, so it knows their labels when the format changes.
  for (const id of world.ids) {
    world.crash(id);
    world.start(id);
    await world.until('all are ready', allReady(world));
    if (id === ONE) await report();
  }
  await world.advance(5_000);
  await report();
  assert.deepEqual(await hosts(), ['tele-1', 'tele-2', 'tele-3', 'x']);

  const range = { start: String(beginMs / 1000), end: String(world.clock.now() / 1000), step: '7' };
  async function values(path: string, query: string, times: Labels) {
    const { result } = await ask(world, path, { query, ...times });
    assert.ok(result.length > 0, query);
    return result.map((one: { metric: Labels; values: unknown }) => [one.metric['host'], one.values]).sort();
  }
  const queries = [
    'X',
    'sum(X)',
    'count(X{instance!="y"})',
    'rate(X[25s])',
    'sum(increase(X[2m] offset 9s))',
    'timestamp(X)',
  ];
  for (const query of [...queries, 'topk by (host) (1, max_over_time(X[1m]))', 'count_over_time(X[1h] @ end())']) {
    const of = (name: string) => values('query_range', query.replace('X', name), range);
    assert.deepEqual(await of('moves'), await of('stays'), query);
  }
  assert.deepEqual(await values('query', 'moves[1h]', {}), await values('query', 'stays[1h]', {}));
  assert.equal((await ask(world, 'series', { 'match[]': 'moves' })).length, 3);
});

test('the token of one host writes only that host, and a refusal says how Telegraf gets past it', async () => {
  const world = await started();
  const caller = { ...CALL, hosts: ['tele-1'] };
  const send = (host: string) =>
    answerOf(
      world,
      host,
      world.broker(ONE).service.write({ body: bodyOf(machine(host, 0), world.clock.now()) }, caller),
    );
  assert.equal((await send('tele-1')).stored, 12);
  await assert.rejects(send('tele-2'), { code: 'PERMISSION_DENIED' });

  const old = await write(world, machine('tele-1', 0), world.clock.now() - 50 * 3_600_000);
  const unreadable = await call(world, '/prometheus/api/v1/write', { method: 'POST', body: Buffer.from('cpu idle=1') });
  assert.equal(old.status, 400);
  for (const { text } of [old, unreadable]) assert.match(text, /non_retryable_statuscodes = \[400, 413\]/);
  assert.match((await write(world, [['m', { instance: 'a', __instance__: 'none' }, 1]])).text, /rename it/);
});

test('remote write 2.0 and an import find the host, too', async () => {
  const world = await started({ history: true });
  const { service } = world.broker(ONE);
  const writer = protobuf.Writer.create();
  for (const symbol of ['', '__name__', 'mem_free', 'host', 'tele-1']) writer.uint32((4 << 3) | 2).string(symbol);
  writer.uint32((5 << 3) | 2).fork();
  writer.uint32((1 << 3) | 2).bytes(Uint8Array.of(1, 2, 3, 4));
  writer.uint32((2 << 3) | 2).fork();
  writer.uint32((1 << 3) | 1).double(2);
  writer.uint32(2 << 3).int64(world.clock.now());
  const body = compressSnappy(writer.ldelim().ldelim().finish());
  await answerOf(world, 'the write', service.write({ body, format: vedette.v1.WriteFormat.REMOTE_WRITE_2 }, CALL));
  const old = bodyOf([['mem_free', { host: 'tele-1' }, 1]], START_MS - 3 * 86_400_000);
  await answerOf(world, 'the import', service.import({ body: old }, CALL));
  assert.deepEqual(await promql(world, 'sum_over_time(mem_free[7d])'), ['host,tele-1: 3']);
  assert.deepEqual(await promql(world, 'sum by (instance) (sum_over_time(mem_free{__instance__="none"}[7d]))'), [
    'instance,tele-1: 3',
  ]);
});

test.run();
