// level: slow
// A host is a machine, and a target is any other source of samples: whole brokers on virtual time.
import { readFileSync } from 'node:fs';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { World } from '../../../scenarios/engine/world/world.ts';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import { packageRoot } from '../../../src/actors/base/stores/package-root.ts';
import { collect, door, get, type Page, promql, promqlAnswer, STALE, write } from '../../support/exporters.ts';
import { answerOf, listHosts, startAgent, started } from '../../support/scenes.ts';

const test = suite('targets');
const MINUTE = 60_000;
const MACHINE: Page = [
  ['up', 1],
  ['node_memory_MemTotal_bytes', 100],
  ['node_memory_MemAvailable_bytes', 50],
];
const COLLECTED: Page = [['system.memory.utilization{state=used}', 0.5]];

const listed = async (world: World) =>
  (await listHosts(world, door(world, 0))).map(({ hostId, kind, state }) => `${hostId} ${kind} ${state}`);

async function charts(world: World): Promise<string[]> {
  const { machines } = await get<Json<'MachineList'>>(world, '/api/v1/machines?kind=host');
  return machines.map(({ id }) => id.replace(/.*\/host\//, '')).sort();
}

test('only machines are hosts and have statecharts; a target is listed with its state', async () => {
  const world = await started(1, 1, 1);
  const scrape = async (pages: Record<string, Page>) => {
    for (const [instance, page] of Object.entries(pages)) await write(world, instance, world.clock.now(), page);
    await world.advance(25_000);
  };
  await scrape({ agent: [['up', 1]], db: MACHINE, late: [['up', 0]], shop: [['up', 1]], silent: [['orders', 1]] });
  startAgent(world, 'agent', 1);
  await world.advance(5_000);
  assert.equal(await listed(world), [
    ...['agent host online', 'db host online'],
    ...['late target unseen', 'shop target online', 'silent target online'],
  ]);
  assert.equal(await charts(world), ['agent', 'db']);

  await scrape({ db: [['up', 0]], late: MACHINE, shop: [['up', 0]] });
  assert.equal((await listed(world)).slice(1, 4), ['db host offline', 'late host online', 'shop target offline']);
  await world.advance(5 * MINUTE);
  await scrape({ shop: [['up', STALE]] });
  assert.equal((await listed(world)).slice(3), ['shop target removed', 'silent target offline']);
  assert.equal(await charts(world), ['agent', 'db', 'late']);
});

test('old samples do not make their source online, so it never goes offline', async () => {
  const world = await started(2, 1, 1);
  await write(world, 'db', world.clock.now() - 60 * MINUTE, MACHINE);
  await write(world, 'shop', world.clock.now() - 60 * MINUTE, [['up', 0]]);
  await world.advance(MINUTE);
  assert.equal(await listed(world), ['db host unseen', 'shop target unseen']);

  await write(world, 'db', world.clock.now(), MACHINE);
  await write(world, 'db', world.clock.now() - 30 * MINUTE, [['up', 0]]);
  await world.advance(MINUTE);
  assert.is((await listed(world))[0], 'db host online', 'an old failure does not count either');
});

test("metrics of a machine without a host's name are stored with a warning, and nothing is derived from them", async () => {
  const world = await started(3, 1, 1);
  const service = { 'service.name': 'shop' };
  for (const resource of [{}, service, { ...service, 'service.instance.id': 'ca09310b', 'os.type': 'linux' }])
    assert.match((await collect(world, resource, COLLECTED)).warning ?? '', /no host\.name.*resourcedetection/);
  for (const resource of ['db', { ...service, 'host.name': 'web' }])
    assert.not.ok((await collect(world, resource, COLLECTED)).warning);
  assert.not.ok((await collect(world, { 'service.name': 'mail' }, [['queue.size', 1]])).warning);
  await world.advance(10_000);
  assert.equal(
    (await listed(world)).filter((line) => line.includes(' host ')),
    ['db host online', 'web host online'],
  );
  assert.equal(await promql(world, 'count(system_memory_utilization_ratio)'), [5]);
  assert.equal(await promql(world, 'count(system_memory_utilization_ratio{vedette_derived_from!=""})'), [2]);
});

test('target_info is made up only for a selector that names it, and only while its source reported', async () => {
  const world = await started(4, 1, 1);
  const now = world.clock.now();
  for (const ago of [100, 99, 40, 39]) await write(world, 'shop-1', now - ago * MINUTE, [['queue_depth', 1]]);
  for (const [ago, up] of [
    [3, 1],
    [2, 0],
  ] as const)
    await write(world, 'mail', now - ago * MINUTE, [['up', up]]);
  assert.equal(await promql(world, 'absent({instance="shop-1"})'), [1]);
  assert.equal(await promql(world, 'count({instance="shop-1"} offset 38m)'), [1]);
  const infos = [];
  for (const ago of [110, 98, 70, 38, 30]) infos.push((await promql(world, `target_info offset ${ago}m`)).length);
  assert.equal(infos, [0, 1, 0, 1, 0]);
  assert.equal(await promql(world, 'target_info offset 150s'), [1]);
  assert.equal(await promql(world, 'target_info'), [], 'a failed scrape is no report');
});

test('target_info has the labels that Prometheus gives a target', async () => {
  const world = await started(7, 1, 1);
  for (let scrape = 0; scrape < 3; scrape++) {
    await write(world, 'shop', world.clock.now(), [['up{role=db}', 1]]);
    await world.advance(15_000);
  }
  assert.equal(await promql(world, 'target_info{role="db"}'), [1]);
});

test('a query for a plain name says which hosts it leaves out, and how to get them', async () => {
  const world = await started(5, 1, 1);
  await write(world, 'db', world.clock.now(), MACHINE);
  await world.advance(5_000);
  const infosOf = async (query: string) => (await promqlAnswer(world, query)).infos ?? [];
  const [info = ''] = await infosOf('avg(system_memory_utilization_ratio)');
  assert.match(info, 'leaves out the figures that are derived from the exporters of db');
  const advised = info.replace(/.*write /, '');
  assert.equal([await promql(world, advised), await infosOf(advised)], [[0.5], []]);
  assert.equal(await infosOf('system_memory_utilization_ratio{instance="web"}'), []);
});

test('the built-in rules and the dashboard for Grafana work for a Collector that reports once a minute', async () => {
  const world = await started(6, 1, 1);
  for (let seconds = 0; seconds < 20 * 60; seconds += 60) {
    const counters = {
      'system.cpu.time{cpu=cpu0,state=idle}': 0.7,
      'system.cpu.time{cpu=cpu0,state=user}': 0.3,
      'system.network.io{device=eth0,direction=receive}': 100,
      'system.network.io{device=eth0,direction=transmit}': 100,
      'system.network.errors{device=eth0,direction=receive}': 5,
      'system.disk.io{device=sda,direction=read}': 100,
      'system.disk.io{device=sda,direction=write}': 100,
      'system.disk.io_time{device=sda}': 0.5,
      'system.disk.weighted_io_time{device=sda}': 20,
    };
    await collect(world, 'col', [
      ...Object.entries(counters).map(([series, rate]) => [series, rate * seconds] as const),
      ['system.cpu.load_average.1m', 1],
      ...['used', 'free'].flatMap(
        (state): Page => [
          [`system.memory.usage{state=${state}}`, 100],
          [`system.filesystem.usage{device=/dev/sda1,mountpoint=/,type=ext4,state=${state}}`, 100],
        ],
      ),
    ]);
    await world.advance(MINUTE - 5_000 * Number(seconds === 19 * 60));
  }
  const { alerts } = world.broker(door(world, 0)).alerts.list();
  assert.equal(
    alerts
      .filter(({ state }) => state === 'firing')
      .map(({ text }) => text.replace(/: .*/, ''))
      .sort(),
    ['Interface eth0 of col has receive errors', 'Requests are piling up at disk sda of col'],
  );

  const { panels } = JSON.parse(readFileSync(new URL('docs/grafana/vedette-hosts.json', packageRoot), 'utf8')) as {
    panels: { title: string; targets: { expr: string }[] }[];
  };
  const empty = [];
  for (const { title, targets } of panels)
    for (const { expr } of targets) {
      const query = expr
        .replaceAll('$instance', 'col')
        .replaceAll('$__rate_interval', '20s')
        .replaceAll('$__interval', '5s');
      if ((await promql(world, query)).length === 0) empty.push(title);
    }
  assert.equal(empty, ['Containers by CPU']);
});

test('a label of hosts in the braces of a metric gets a warning that says what to write', async () => {
  const world = await started(8, 1, 1);
  for (let scrape = 0; scrape < 3; scrape++) {
    await write(world, 'shop', world.clock.now(), [
      ['up{role=db}', 1],
      ['waiting{queue=pay}', 1],
    ]);
    await world.advance(5_000);
  }
  const aboutRule = async (metric: string) =>
    (
      await answerOf(
        world,
        'the rule',
        world.broker(door(world, 0)).alerts.putRule('a', { metric, threshold: 9 }, undefined),
      )
    ).warnings;
  const problem = 'the braces of a metric see only the labels of its series, and miss hosts that have role=db';
  assert.equal(await aboutRule('waiting{queue=pay,role=db}'), [
    `${problem}; write "metric": "waiting{queue=pay}", "labels": {"role":"db"}`,
  ]);
  assert.equal([await aboutRule('waiting{queue=pay}'), await aboutRule('up{role=db}')], [[], []]);
  const top = (query: string) => get<Json<'TopK'>>(world, `/api/v1/topk?${query}`);
  assert.equal((await top('metric=waiting{role=db}')).warnings, [`${problem}; select waiting with the labels role=db`]);
  assert.is((await top('metric=waiting&labels=role=db')).rows[0]?.hostId, 'shop');
});

test.run();
