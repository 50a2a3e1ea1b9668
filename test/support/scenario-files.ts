// The scenarios in scenarios/, for tests.
import { readdirSync } from 'node:fs';
import * as assert from 'uvu/assert';
import { loadScenario } from '../../scenarios/engine/run-files.ts';
import type { Scenario } from '../../scenarios/engine/format/scenario.ts';
import { reportText } from '../../scenarios/engine/run/report.ts';
import { simulate } from '../../scenarios/engine/world/simulate.ts';

/** Tests load scenarios that are longer than this, but do not run them. */
const RUN_MAX_MS = 10 * 60_000;
/** Longer scenarios run with `npm run test:long`. */
const QUICK_MAX_MS = 100_000;

export interface ScenarioFile {
  readonly file: string;
  readonly scenario: Scenario;
  /** False if the scenario takes too long to run in tests. */
  readonly isRun: boolean;
  readonly isQuick: boolean;
}

export function scenarioFiles(): Promise<ScenarioFile[]> {
  const files = readdirSync('scenarios', { recursive: true, encoding: 'utf8' }).filter((name) =>
    name.endsWith('.yaml'),
  );
  return Promise.all(
    files.map(async (name) => {
      const file = `scenarios/${name}`;
      const scenario = await loadScenario(file);
      return { file, scenario, isRun: scenario.forMs <= RUN_MAX_MS, isQuick: scenario.forMs <= QUICK_MAX_MS };
    }),
  );
}

export async function assertPasses(scenario: Scenario): Promise<void> {
  const report = await simulate(scenario);
  assert.is(
    report.verdict,
    'passed',
    reportText(report, (text) => text),
  );
  assert.ok(report.expectations.length > 0, 'it expects something');
}
