// Upgrades a cluster of 0.7.0 under load (scripts/upgrade-cluster.mjs). The steps depend on each other, so all run before the first test.
// level: slow
// watchdog: 1200s
// retry: never
// compile: never
// needs: registry
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { upgradeFrom } from '../../scripts/upgrade-run.mjs';

for (const { claim, isMet, evidence } of await upgradeFrom('0.7.0')) test(claim, () => assert.ok(isMet, evidence));

test.run();
