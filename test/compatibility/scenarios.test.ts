// level: slow
// runs: in spare time
// watchdog: 400s
// The scenario files of each release pass unchanged (docs/compatibility.md).
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { loadScenario } from '../../scenarios/engine/run-files.ts';
import { assertPasses, scenarioFiles } from '../support/scenario-files.ts';
import { HERE, RELEASES } from './program.ts';

/** The tests of scenarios/ answer for the files that are still there, byte for byte. */
const covered = new Set((await scenarioFiles()).map(({ file }) => readFileSync(file, 'utf8')));

for (const release of RELEASES) {
  const folder = join(HERE, release, 'scenarios');
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.yaml'));
  test(`${release} has its scenario files`, () => assert.ok(names.length >= 40));
  for (const name of names.sort()) {
    const text = readFileSync(join(folder, name), 'utf8');
    if (covered.has(text)) continue;
    covered.add(text);
    test(`${name} of ${release} passes`, async () => assertPasses(await loadScenario(join(folder, name))));
  }
}

test.run();
