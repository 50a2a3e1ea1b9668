// level: full
// A host is a machine, and a target is any other source of samples: whole brokers on virtual time.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { World } from '../../scenarios/engine/world/world.ts';
import type { Json } from '../../src/actors/api/table/json.ts';
import { collect, door, get, type Page, promql, STALE, write } from '../support/exporters.ts';
import { listHosts, startAgent, started } from '../support/scenes.ts';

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

test.run();
