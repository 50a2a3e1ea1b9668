// level: slow
// watchdog: 120s
// Runs that have found a bug in the past. They must pass now.
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { replay } from '../../../scenarios/engine/sim/replay.ts';
import { parseScenario } from '../../../scenarios/engine/sim/scenario-file.ts';
import { packageRoot } from '../../../src/actors/base/stores/package-root.ts';

const directory = new URL('test/sim/cluster/found/', packageRoot);

for (const name of readdirSync(directory)) {
  test(name, () => {
    const { violation } = replay(parseScenario(readFileSync(new URL(name, directory), 'utf8'), name));
    assert.is(violation, null, violation?.message);
  });
}

test.run();
