// Upgrades a broker in an outage. Each release since 0.4.0 wrote its files (record-outage.ts). They have changed built-in rules, inhibitions
// and an alertmanager.yml, and alerts that are sent, held back and replaced. No alert may end or change its id, and no message may be repeated.
// level: slow
// watchdog: 300s
import { strict as assert } from 'node:assert';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { test } from 'uvu';
import { createWorld } from '../../scenarios/engine/world/create-world.ts';
import type { BrokerId } from '../../src/core/base/ids.ts';
import { allReady } from '../support/scenes.ts';
import { HERE, RELEASES } from './program.ts';
import { diskWith } from './stored/firing-hosts.ts';
import { alertsIn, ask, type Listed, noteIn, type Outage, SITES, startScraping } from './stored/outage.ts';

const MINUTE = 60_000;
const rulesOf = (alerts: readonly Listed[]) => [...new Set(alerts.map(({ rule }) => rule))];

for (const release of RELEASES.slice(RELEASES.indexOf('0.4.0'))) {
  const text = gunzipSync(readFileSync(join(HERE, release, 'outage.json.gz'))).toString();
  const { nowMs, files, ...before } = JSON.parse(text) as Outage;
  const told: string[] = [];
  const failing = new Set(SITES);
  const options = { brokers: 1, shards: 1, replicas: 1, seed: 2, heartbeatMs: 500 };
  const world = createWorld({ ...options, startMs: nowMs + 1_000, sendMessage: noteIn(told) });
  const id = world.ids[0] as BrokerId;
  const disk = diskWith(world, files);

  test(`the outage of ${release} has alerts that are sent, held back and replaced`, () => {
    const { alerts } = before;
    assert.deepEqual(rulesOf(alerts.filter(({ notified }) => notified.length > 0)), [
      'host-offline',
      'own-postgresql',
      'own-power',
      'own-uplink',
      'redis-connections-full',
      'redis-saving-fails',
    ]);
    assert.deepEqual(rulesOf(alerts.filter(({ heldBy }) => heldBy !== '')), [
      'check-down',
      'own-latency',
      'own-orders',
    ]);
    assert.deepEqual(rulesOf(alerts.filter(({ replacedBy }) => replacedBy.length > 0)), ['postgresql-down']);
  });

  test(`after the first start, the alerts of ${release} stay as they are, and nothing is sent`, async () => {
    world.start(id, { disk, holdsFormats: release >= '0.7.0' });
    startScraping(world, failing);
    await world.until('the broker is ready', allReady(world));
    await world.advance(2 * MINUTE);
    assert.deepEqual(await alertsIn(world), before);
    assert.deepEqual(told, []);
  });

  test(`with all formats, the alerts of ${release} stay as they are, and nothing is sent`, async () => {
    world.crash(id);
    world.start(id, { disk });
    await world.advance(10 * MINUTE);
    assert.deepEqual(world.broker(id).view.status().formats?.pending, []);
    assert.deepEqual(await alertsIn(world), before);
    assert.deepEqual(told, []);
  });

  test(`when the outage of ${release} is over, those who were told of an alert get its end`, async () => {
    failing.clear();
    for (const site of SITES) {
      await ask(world, 'PUT', `checks/job-${site}`, { heartbeat: '1d', host: `worker-${site}` });
      await ask(world, 'POST', `checks/job-${site}/ping`, {});
    }
    await world.advance(6 * MINUTE);
    const ends = before.alerts.flatMap(({ rule, notified }) =>
      notified.map((receiver) => `${receiver} ${rule} ${receiver === 'ops' ? 'ended' : 'resolved'}`),
    );
    // Alertmanager's form repeats the alerts of a group that still fire.
    const news = told.filter((line) => line.startsWith('ops ') || !line.endsWith(' firing'));
    assert.deepEqual(news.sort(), ends.sort());
    assert.deepEqual((await alertsIn(world)).alerts, []);
  });
}

test.run();
