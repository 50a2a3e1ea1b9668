// level: slow
// watchdog: 400s
// The scenarios in scenarios/ pass in simulated time, the same way every time.
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { loadScenario } from '../../../scenarios/engine/run-files.ts';
import { simulate } from '../../../scenarios/engine/world/simulate.ts';
import { assertPasses, scenarioFiles } from '../../support/scenario-files.ts';

const files = await scenarioFiles();

test('every file leads an editor to the schema, and has a comment before its first field', () => {
  assert.ok(files.length >= 20);
  for (const { file } of files) {
    const [first = '', second = ''] = readFileSync(file, 'utf8').split('\n');
    const [, schema = ''] = /^# yaml-language-server: \$schema=(.+)$/.exec(first) ?? [];
    assert.is(join(dirname(file), schema), 'scenarios/schema.json', `${file} names the schema "${schema}"`);
    assert.match(second, /^# \S/, `${file} has no comment`);
  }
});

for (const { file, scenario } of files.filter(({ isQuick }) => isQuick))
  test(`${file} passes`, () => assertPasses(scenario));

test('runs with the same seed are equal', async () => {
  const scenario = await loadScenario('scenarios/leader-crash.yaml');
  const [first, again, other] = [
    await simulate(scenario),
    await simulate(scenario),
    await simulate({ ...scenario, seed: '2' }),
  ];
  assert.is(first.traceHash, again.traceHash);
  assert.is.not(first.traceHash, other.traceHash);
});

test.run();
