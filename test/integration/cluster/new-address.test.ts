// level: slow
// watchdog: 300s
// Brokers return with their data at new addresses. A copy of a directory is refused while the original runs.
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { freePortBase } from '../../../scenarios/engine/live/ports.ts';
import type { Json } from '../../../src/actors/base/api/table/json.ts';
import { tempDirectory } from '../../support/temp.ts';
import { until } from '../../support/until.ts';
import { startVedette, type VedetteProcess } from '../../support/vedette-process.ts';

const base = await freePortBase(16);
const data = tempDirectory('new-address');
const at = (place: number) => `127.0.0.1:${base + place}`;
const places = { a: 1, b: 2, c: 3, d: 7 };
type Id = keyof typeof places;
const running = new Map<string, VedetteProcess>();

function start(id: Id, how: string[], { directory = `${id}`, place = places[id] } = {}) {
  const addresses = ['--grpc', at(place), '--http', at(place + 8)];
  const broker = startVedette('broker', '--id', id, ...addresses, '--data', join(data, directory), ...how);
  running.set(directory, broker);
  return broker;
}
async function stop(id: Id) {
  running.get(id)?.child.kill('SIGKILL');
  await running.get(id)?.closed;
}
const founders = () => ['--peers', `a=${at(places.a)},b=${at(places.b)},c=${at(places.c)}`, '--shards', '1'];
const joins = () => ['--join', at(places.b)];

async function nodesAt(id: Id): Promise<Json<'ClusterStatus'>['brokers']> {
  const answer = await fetch(`http://${at(places[id] + 8)}/api/v1/cluster/status`).catch(() => null);
  return answer?.ok ? ((await answer.json()) as Json<'ClusterStatus'>).brokers : [];
}

/** Waits until each of these brokers is connected to the others of them, at their present addresses. */
const areTogether = (...ids: Id[]) =>
  until(
    `${ids.join()} are together`,
    async () => {
      for (const asked of ids) {
        const nodes = await nodesAt(asked);
        const isThere = (id: Id) =>
          nodes.some(
            (node) =>
              node.id === id && node.grpc === at(places[id]) && node.state === 'up' && node.membership === 'member',
          );
        if (!ids.every(isThere)) return false;
      }
      return true;
    },
    40_000,
  );

test.before(async () => {
  for (const id of ['a', 'b', 'c'] as const) start(id, founders());
  await areTogether('a', 'b', 'c');
});

test.after(() => running.forEach(({ child }) => child.kill('SIGKILL')));

test('a founder returns at a new address, and the others keep it in spite of their old --peers', async () => {
  const oldFlags = founders();
  await stop('a');
  places.a = 4;
  start('a', founders());
  await areTogether('a', 'b', 'c');
  await stop('b');
  start('b', oldFlags);
  await areTogether('a', 'b', 'c');
});

test('a broker that has joined returns at a new address, and a copy of it is refused', async () => {
  start('d', joins());
  await areTogether('a', 'b', 'c', 'd');
  await stop('d');
  cpSync(join(data, 'd'), join(data, 'copy'), { recursive: true });
  places.d = 5;
  start('d', joins());
  await areTogether('a', 'b', 'c', 'd');

  const copy = start('d', joins(), { directory: 'copy', place: 6 });
  assert.is.not(await copy.closed, 0);
  assert.match(copy.output(), 'or a copy of it, is connected');
  await areTogether('a', 'b', 'c', 'd');
});

test.run();
