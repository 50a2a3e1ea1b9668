// Lets a release run until its alerts fire, and saves the files of its broker for alerts.test.ts:
//
//   node --import tsx test/compatibility/record-alerts.ts CHECKOUT
import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { gzipSync } from 'node:zlib';
import type { BrokerId } from '../../src/core/base/ids.ts';
import { HERE } from './program.ts';
import { filesOn, type FiringState, importFrom, listed, START_MS, startHost } from './stored/firing-hosts.ts';

const checkout = resolve(process.argv[2] ?? '');
const { version } = JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8')) as { version: string };
type Worlds = typeof import('../../scenarios/engine/world/create-world.ts');
const { createWorld } = await importFrom<Worlds>(checkout, 'scenarios/engine/world/create-world.ts');
const { allReady, answerOf } = await importFrom<typeof import('../support/scenes.ts')>(
  checkout,
  'test/support/scenes.ts',
);

const world = createWorld({ brokers: 1, shards: 1, replicas: 1, seed: 1, heartbeatMs: 500, startMs: START_MS });
const id = world.ids[0] as BrokerId;
world.start(id);
await world.until('the broker is ready', allReady(world));
const { alerts } = world.broker(id);
const changes = [
  () => alerts.putReceiver('ops', { url: 'https://example.com/' }),
  () => alerts.putRule('own-metric', { metric: 'system.filesystem.utilization', fn: 'max', threshold: 0.5 }, undefined),
  () => alerts.putRule('own-query', { promql: 'system_filesystem_utilization_ratio > 0.5' }, undefined),
  () => alerts.putSilence('work', { hosts: ['db-2'], for: '7d' }, undefined),
];
for (const change of changes) await answerOf<unknown>(world, 'a change', change());
for (const host of ['db-1', 'db-2']) await startHost(checkout, world, host);
await world.advance(65 * 60_000);
// An alert that is still pending would change its state in the test.
while (alerts.list().alerts.some(({ state }) => state === 'pending')) await world.advance(2 * 60_000);

const active = listed(alerts.list().alerts);
world.crash(id);
const state: FiringState = { nowMs: world.clock.now(), alerts: active, files: filesOn(world.disk(id)) };
writeFileSync(join(HERE, version, 'firing.json.gz'), gzipSync(JSON.stringify(state)));
process.stdout.write(`${active.join('\n')}\n`);
