// Upgrades a broker while its sites fail. Each release since 0.5.0 wrote its files (record-symptoms.ts).
// level: slow
// compile: never
// watchdog: 180s
import { strict as assert } from 'node:assert';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { test } from 'uvu';
import { createWorld } from '../../scenarios/engine/world/create-world.ts';
import type { BrokerId } from '../../src/core/base/ids.ts';
import { allReady } from '../support/scenes.ts';
import { HERE, RELEASES } from './program.ts';
import { startSites } from './stored/failing-sites.ts';
import { diskWith } from './stored/firing-hosts.ts';
import { alertsIn, noteIn, type Outage } from './stored/outage.ts';

for (const release of RELEASES.slice(RELEASES.indexOf('0.5.0')))
  test(`the symptoms of ${release} go on without a message, and those that were sent get one end`, async () => {
    const text = gunzipSync(readFileSync(join(HERE, release, 'symptoms.json.gz'))).toString();
    const { nowMs, files, ...before } = JSON.parse(text) as Outage;
    const sent = before.alerts.filter(({ notified }) => notified.length > 0);
    assert.equal(before.alerts.length - sent.length, release === '0.5.0' ? 4 : 3);

    const told: string[] = [];
    const options = { brokers: 1, shards: 1, replicas: 1, seed: 2 };
    const world = createWorld({ ...options, startMs: nowMs + 1_000, sendMessage: noteIn(told) });
    const id = world.ids[0] as BrokerId;
    const disk = diskWith(world, files);
    let isFailing = true;
    world.start(id, { disk, holdsFormats: release >= '0.7.0' });
    await startSites(join(HERE, '../..'), world, () => isFailing);
    await world.until('the broker is ready', allReady(world));
    await world.advance(90_000);
    world.crash(id);
    world.start(id, { disk });
    await world.advance(240_000);
    assert.deepEqual(world.broker(id).view.status().formats?.pending, []);
    assert.deepEqual(await alertsIn(world), before);
    assert.deepEqual(told, []);

    isFailing = false;
    await world.advance(180_000);
    assert.deepEqual(told.sort(), sent.map(({ rule }) => `ops ${rule} ended`).sort());
  });

test.run();
