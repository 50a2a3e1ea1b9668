// level: slow
// watchdog: 180s
// An agent and a node_exporter of one machine: whole brokers and agents on virtual time.
import { strict as assert } from 'node:assert';
import { suite } from 'uvu';
import { toTimestamp } from '../../../../src/actors/query/queries/timestamps.ts';
import { vedette } from '../../../../src/core/data/proto/proto.ts';
import { CALL } from '../../../support/calls.ts';
import { job, MINUTE, watchedWorld, writeOf } from '../../../support/machines.ts';

const test = suite('twins');
const node = [job('node', ['localhost:9100'])];
const metric = 'system.memory.utilization';

type World = Awaited<ReturnType<typeof watchedWorld>>;
type Machine = ReturnType<World['machine']>;

/** A Prometheus scrapes these machines for a while. */
async function scrape({ cluster, write, advance }: World, targets: Record<string, Machine>, ms: number) {
  for (let passed = 0; passed < ms; passed += 15_000) {
    for (const [instance, { state, page }] of Object.entries(targets))
      await write(
        writeOf({ instance, job: 'node' }, state.hasExporter ? { ...page(), up: 1 } : { up: 0 }, [cluster.clock.now()]),
      );
    await advance(15_000);
  }
}

test('two machines that scrape their own exporters are two hosts, and a full memory and a death are told once', async () => {
  const { machine, advance, hosts, host, news, ask, broker } = await watchedWorld();
  await ask(broker().alerts.putRule('memory-high', { window: '30s', for: '0s', message: '{host} is full' }, undefined));
  // Clones that were started together.
  const same = { jobs: node, hostname: 'debian', bootMs: 1e12 };
  const first = machine('web-1', same);
  const second = machine('web-2', same);
  first.start();
  await advance(6_000);
  second.start();
  await advance(30_000);
  assert.deepEqual(await hosts(), ['web-1 online', 'web-2 online']);
  assert.deepEqual((await host('web-1')).exporters, ['localhost:9100']);
  assert.equal((await host('web-2:9100')).sameAs, 'web-2');
  second.state.memory = 0.99;
  await advance(MINUTE);
  assert.deepEqual(news(), ['web-2 is full']);
  first.stop();
  await advance(7 * MINUTE);
  assert.match(news().join('|'), /^web-1 is offline[^|]*$/);
});

test('an exporter that Prometheus scrapes stays joined while the machine is down, and after its reboot', async () => {
  const world = await watchedWorld();
  const { machine, hosts, news, cluster } = world;
  const web = machine('web-1');
  const targets = { '203.0.113.7:19100': web };
  await scrape(world, targets, MINUTE);
  assert.deepEqual(await hosts(), ['203.0.113.7:19100 online']);
  web.start();
  await scrape(world, targets, MINUTE);
  assert.deepEqual(await hosts(), ['web-1 online']);
  web.stop();
  web.state.hasExporter = false;
  await scrape(world, targets, 4 * MINUTE);
  assert.match(news().join('|'), /^web-1 is offline[^|]*$/);
  // The exporter starts first.
  Object.assign(web.state, { bootMs: cluster.clock.now(), hasExporter: true });
  await scrape(world, targets, MINUTE);
  assert.deepEqual(await hosts(), ['web-1 offline']);
  web.start();
  await scrape(world, targets, MINUTE);
  assert.deepEqual(await hosts(), ['web-1 online']);
  assert.match(news().join('|'), /^over: web-1[^|]*$/);
  web.state.hasExporter = false;
  await scrape(world, targets, 3 * MINUTE);
  assert.deepEqual(news(), ['A scrape of 203.0.113.7:19100 fails (job node)']);
});

test('clones and containers stay apart, and an address that passes to another machine is parted', async () => {
  const world = await watchedWorld();
  const { machine, hosts } = world;
  const web = machine('web-1');
  const clone = machine('clone');
  const { bootMs } = web.state;
  for (const one of [web, clone]) one.start();
  const others = {
    'namesake:9100': machine('x', { hostname: 'web-1' }),
    'container:9100': machine('x', { hostname: 'shop', bootMs }),
    'clone-a:9100': clone,
    'clone-b:9100': clone,
  };
  const inDocker = machine('x', { hostname: '3f2a9c81d07e', bootMs });
  await scrape(world, { ...others, '10.0.0.1:9100': web, 'web-1:9101': inDocker }, MINUTE);
  const apart = [...Object.keys(others), 'clone', 'web-1'].map((name) => `${name} online`).sort();
  assert.deepEqual(await hosts(), apart);
  await scrape(world, { ...others, '10.0.0.1:9100': machine('db-1'), 'web-1:9101': inDocker }, 12 * MINUTE);
  assert.deepEqual(await hosts(), ['10.0.0.1:9100 online', ...apart]);
});

for (const place of ['memory', 'files'])
  test(`over a past in ${place}, a machine counts once, and with the time before its agent`, async () => {
    const startMs = Date.UTC(2026, 0, 31, 22, 50);
    const world = await watchedWorld({ history: true, startMs }, { holdsFormats: true });
    const { cluster, machine, ask, broker } = world;
    const web = machine('web-1');
    const targets = { '10.0.0.1:9100': web, 'db-1:9100': machine('db-1') };
    web.state.memory = 0.9;
    await scrape(world, targets, 2 * MINUTE);
    web.state.memory = 0.25;
    web.start();
    // As before an upgrade, both are hosts for a while.
    await scrape(world, targets, 3 * MINUTE);
    for (const id of cluster.ids) cluster.crash(id);
    for (const id of cluster.ids) cluster.start(id);
    await cluster.advance(5_000);
    await scrape(world, targets, MINUTE);
    const range = { metric, startTime: toTimestamp(startMs), endTime: toTimestamp(cluster.clock.now()) };
    if (place === 'files') {
      web.stop();
      for (let hours = 0; hours < 4; hours++) {
        cluster.clock.jump(80 * MINUTE);
        for (const id of cluster.ids) cluster.clockOf(id).leap(80 * MINUTE);
        await scrape(world, targets, 30_000);
      }
    }
    async function top(by: string, hostIds: string[] = []) {
      const answer = await ask(
        broker().service.topK(vedette.v1.TopKRequest.create({ ...range, by, k: 5, hostIds }), CALL),
      );
      assert.equal(answer.complete, true);
      return answer.rows?.map(({ hostId, value }) => `${hostId} ${value?.toFixed(2)}`);
    }
    assert.deepEqual(await top('max'), ['web-1 0.90', 'db-1:9100 0.50']);
    assert.deepEqual(await top('last'), ['db-1:9100 0.50', 'web-1 0.25']);
    const { rows, hostsConsidered } = await ask(
      broker().service.topK(vedette.v1.TopKRequest.create({ ...range, by: 'min', k: 1 }), CALL),
    );
    assert.deepEqual([rows?.map(({ hostId }) => hostId), hostsConsidered], [['db-1:9100'], 2]);
    assert.deepEqual(await top('max', ['web-1']), ['web-1 0.90']);
    assert.deepEqual(
      await top('min', ['10.0.0.1:9100']),
      ['10.0.0.1:9100 0.25'],
      'the exporter itself has all its past',
    );
    const request = vedette.v1.AggregateRequest.create({ ...range, function: 'count', stepMs: MINUTE });
    const { series } = await ask(broker().service.aggregate(request, CALL));
    // In a minute, the agent has 12 rows, and each exporter 4 scrapes.
    assert.deepEqual(
      [1, 3, 4].map((minute) => series?.[0]?.values?.[minute]),
      [8, 16, 16],
    );
  });

test.run();
