// level: slow
// runs: in spare time
// watchdog: 400s
// The scenario files of the last release pass unchanged (docs/compatibility.md).
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { loadScenario } from '../../scenarios/engine/run-files.ts';
import { assertPasses, scenarioFiles } from '../support/scenario-files.ts';
import { HERE, LAST_RELEASE } from './program.ts';

/** The tests of scenarios/ answer for the files that are still there, byte for byte. */
const covered = new Set((await scenarioFiles()).map(({ file }) => readFileSync(file, 'utf8')));

const folder = join(HERE, LAST_RELEASE, 'scenarios');
const names = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.yaml'));
test(`${LAST_RELEASE} has its scenario files`, () => assert.ok(names.length >= 40));
for (const name of names.sort()) {
  if (covered.has(readFileSync(join(folder, name), 'utf8'))) continue;
  test(`${name} of ${LAST_RELEASE} passes`, async () => assertPasses(await loadScenario(join(folder, name))));
}

test.run();
