// level: full
// What a restarted broker answers before it has applied the log of the control group.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { World } from '../../../scenarios/engine/world/world.ts';
import { accessRoutes } from '../../../src/actors/cluster/access/access-routes.ts';
import { alertRoutes } from '../../../src/actors/alerts/api/alert-routes.ts';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import type { BrokerId } from '../../../src/core/base/ids.ts';
import { allReady, answerOf } from '../../support/scenes.ts';

const ONE = 'broker-1' as BrokerId;

async function call<T>(world: World, address: string): Promise<T> {
  const { access, alerts } = world.broker(ONE);
  const routes = [...accessRoutes(access, world.clock), ...alertRoutes(alerts, world.clock)];
  const route = routes.find(({ method, path }) => `${method} ${path}` === address);
  return (await route?.handle({ params: {}, query: new URLSearchParams(), headers: {}, body: undefined })) as T;
}

for (const brokers of [1, 3])
  test(`one of ${brokers} brokers lists all alerts and changes after a crash, or says that it may not`, async () => {
    const world = createWorld({
      brokers,
      shards: 1,
      replicas: brokers,
      seed: 1,
      latency: { networkMs: 5, syncMs: 50 },
    });
    for (const id of world.ids) world.start(id);
    await world.until('all brokers are ready', allReady(world));
    const { alerts, access } = world.broker(ONE);
    void access.record('admin', 'saved a rule');
    await answerOf(world, 'a rule', alerts.putRule('always', { promql: 'vector(1)' }, undefined));
    await world.until('it fires', () => alerts.list().alerts.length > 0);
    world.crash(ONE);
    world.start(ONE);
    const asked: Promise<[Json<'AlertList'>, Json<'AuditLog'>]>[] = [];
    for (let step = 0; step < 80; step++) {
      asked.push(
        Promise.all([
          call<Json<'AlertList'>>(world, 'GET /api/v1/alerts'),
          call<Json<'AuditLog'>>(world, 'GET /api/v1/audit'),
        ]),
      );
      await world.advance(25);
    }
    const answers = await answerOf(world, 'the answers', Promise.all(asked));
    for (const [list] of answers) assert.ok(!list.complete || list.alerts.length > 0, 'alerts are missing');
    for (const [, log] of answers) assert.ok(log.complete === false || log.changes.length > 0, 'changes are missing');
    assert.deepEqual(
      answers.at(-1)?.map(({ complete }) => complete),
      [true, undefined],
    );
  });

test.run();
