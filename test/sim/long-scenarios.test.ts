// level: slow
// watchdog: 400s
// The scenarios in scenarios/ that take minutes of simulated time pass.
import { test } from 'uvu';
import { assertPasses, scenarioFiles } from '../support/scenario-files.ts';

for (const { file, scenario, isRun, isQuick } of await scenarioFiles())
  if (isRun && !isQuick) test(`${file} passes`, () => assertPasses(scenario));

test.run();
