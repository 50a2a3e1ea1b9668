// A series gets a second value for one time, from an agent, by remote write or by an import. All queries then give the later one.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../../scenarios/engine/world/create-world.ts';
import type { World } from '../../../scenarios/engine/world/world.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import { DAY_MS } from '../../../src/core/base/text/units.ts';
import { CALL } from '../../support/calls.ts';
import { door, promql, write, writeBody } from '../../support/exporters.ts';
import { hostRows } from '../../support/rows.ts';
import { allReady, answerOf, commit } from '../../support/scenes.ts';
import { storedParts } from '../../support/stored-parts.ts';

type Send = (world: World, host: string, timestamp: number, value: number) => Promise<unknown>;

const SENDERS: Readonly<Record<string, Send>> = {
  agent: (world, host, timestamp, value) =>
    commit(
      world,
      hostRows(host, [{ metric: 'load', labels: { job: 'node' }, unit: '', kind: 'gauge' }], [timestamp], [value]),
    ),
  write: (world, host, timestamp, value) => write(world, host, timestamp, [['load', value]]),
  import(world, instance, timestamp, value) {
    const labels = Object.entries({ __name__: 'load', instance, job: 'node' }).map(([name, text]) => ({
      name,
      value: text,
    }));
    const body = writeBody([{ labels, samples: [{ timestamp, value }] }]);
    return answerOf(world, 'the import', world.broker(door(world, 0)).service.import({ body }, CALL));
  },
};

/** Each host is named after its two senders. */
const PAIRS = Object.entries(SENDERS).flatMap(([one, first]) =>
  Object.entries(SENDERS).map(([other, second]) => ({ host: `${one}-${other}`, first, second })),
);

async function started(): Promise<World> {
  const world = createWorld({ brokers: 1, shards: 1, replicas: 1, seed: 1, history: true, heartbeatMs: 500 });
  for (const id of world.ids) world.start(id);
  await world.until('it is ready', allReady(world));
  await world.advance(5_000);
  return world;
}

/** What PromQL, an aggregate and the rows say of each host. */
async function assertAllGive(world: World, timestamp: number, value: number, when: string): Promise<void> {
  const client = world.client(world.addresses[0] ?? '');
  const range = {
    startTime: { seconds: Math.floor(timestamp / 1_000) - 5 },
    endTime: { seconds: Math.floor(timestamp / 1_000) + 5 },
  };
  const found: string[] = [];
  for (const { host } of PAIRS) {
    const request = vedette.v1.AggregateRequest.create({ metric: 'load', hostIds: [host], function: 'sum', ...range });
    const { series } = await answerOf(world, 'the sum', world.broker(door(world, 0)).service.aggregate(request, CALL));
    const { frame } = await answerOf(
      world,
      'the rows',
      client.getMetrics({ hostId: host, metrics: ['load'], ...range }),
    );
    const sum = await promql(world, `sum_over_time(load{instance="${host}"}[10s] @ ${timestamp / 1_000 + 5})`);
    found.push(
      `${host}: ${sum.join()} ${series?.flatMap(({ values }) => values).join()} ${frame?.columns?.flatMap(({ values }) => values).join()}`,
    );
  }
  assert.equal(
    found,
    PAIRS.map(({ host }) => `${host}: ${value} ${value} ${value}`),
    when,
  );
}

async function fileAll(world: World): Promise<void> {
  const parts = () => storedParts(world, door(world, 0)).length;
  const before = parts();
  // An import of another day ends the part, and is soon in a file itself.
  await SENDERS['import']?.(world, 'other', world.clock.now() - (2 + before) * DAY_MS, 0);
  await world.advance(40_000);
  assert.ok(parts() > before);
}

for (const isFiled of [false, true])
  test(`while the first value is ${isFiled ? 'in a file' : 'in memory'}`, async () => {
    const world = await started();
    const timestamp = world.clock.now() - 10_000;
    for (const { host, first } of PAIRS) await first(world, host, timestamp, 1);
    if (isFiled) await fileAll(world);
    for (const { host, second } of PAIRS) await second(world, host, timestamp, 100);
    await assertAllGive(world, timestamp, 100, 'at once');
    await fileAll(world);
    await assertAllGive(world, timestamp, 100, 'in a file');
  });

test.run();
