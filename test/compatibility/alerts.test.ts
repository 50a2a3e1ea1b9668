// Upgrades a broker while its alerts fire. Each release wrote its files (record-alerts.ts).
// The alerts must keep their ids and silences, and must not be sent again.
// level: slow
// compile: never
// watchdog: 120s
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createWorld } from '../../scenarios/engine/world/create-world.ts';
import type { SendMessage } from '../../src/actors/alerts/send/send-message.ts';
import type { BrokerId } from '../../src/core/base/ids.ts';
import { allReady } from '../support/scenes.ts';
import { HERE, RELEASES } from './program.ts';
import { diskWith, type FiringState, listed, startHost } from './stored/firing-hosts.ts';

const test = suite('alerts in an upgrade');

async function upgradeFrom(release: string): Promise<void> {
  const before = JSON.parse(gunzipSync(readFileSync(join(HERE, release, 'firing.json.gz'))).toString()) as FiringState;
  const rules = new Set(before.alerts.map((alert) => alert.replace(/\/.*/, '')));
  assert.equal([...rules], ['disk-full-soon', 'own-metric', 'own-query', 'unit-failed']);
  const sent: { id: string; text: string }[] = [];
  const sendMessage: SendMessage = async (_, { body }) =>
    void sent.push(...(JSON.parse(body) as { alerts: typeof sent }).alerts);
  const world = createWorld({
    brokers: 1,
    shards: 1,
    replicas: 1,
    seed: 2,
    startMs: before.nowMs + 1_000,
    sendMessage,
  });
  const id = world.ids[0] as BrokerId;
  const disk = diskWith(world, before.files);
  let dataUsed = 0.1;
  // The formats that older releases lack cannot be held.
  world.start(id, { disk, holdsFormats: release >= '0.7.0' });
  for (const host of ['db-1', 'db-2']) await startHost(join(HERE, '../..'), world, host, () => dataUsed);
  await world.until('the broker is ready', allReady(world));
  await world.advance(30_000);
  world.crash(id);
  world.start(id, { disk });
  // A rule with a window of an hour is evaluated every three minutes.
  await world.advance(200_000);
  const { alerts, view } = world.broker(id);
  assert.ok(view.status().formats?.enabled.includes('alerts'));
  assert.equal(listed(alerts.list().alerts), before.alerts);
  assert.equal(sent, []);

  dataUsed = 0.52;
  await world.advance(25_000);
  assert.equal(
    sent.map((alert) => `${alert.id} firing`).sort(),
    before.alerts.filter((alert) => /^own-.*db-1/.test(alert)),
  );
  for (const { text } of sent) assert.match(text, /db-1.*\/data/);
}

for (const release of RELEASES)
  test(`alerts of ${release} keep their ids and silences, are not sent again, and tell of a further disk`, () =>
    upgradeFrom(release));

test.run();
