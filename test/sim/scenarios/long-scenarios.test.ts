// level: slow
// watchdog: 1200s
// The scenarios in scenarios/ that take minutes or hours of simulated time pass.
import { test } from 'uvu';
import { assertPasses, scenarioFiles } from '../../support/scenario-files.ts';

for (const { file, scenario, isQuick } of await scenarioFiles())
  if (!isQuick) test(`${file} passes`, () => assertPasses(scenario));

test.run();
