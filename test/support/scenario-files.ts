// The scenarios in scenarios/, for tests. CI runs them all: scenario-library.test.ts the quick ones, and long-scenarios.test.ts the others.
import { readdirSync } from 'node:fs';
import * as assert from 'uvu/assert';
import { casesOf } from '../../scenarios/engine/batch/cases.ts';
import { loadScenario } from '../../scenarios/engine/run-files.ts';
import type { Scenario } from '../../scenarios/engine/format/scenario.ts';
import { reportText } from '../../scenarios/engine/run/report.ts';
import { simulate } from '../../scenarios/engine/world/simulate.ts';

const QUICK_MAX_MS = 100_000;

export interface ScenarioFile {
  readonly file: string;
  readonly scenario: Scenario;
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
      return { file, scenario, isQuick: scenario.forMs <= QUICK_MAX_MS };
    }),
  );
}

export async function assertPasses(scenario: Scenario): Promise<void> {
  for (const one of casesOf(scenario)) {
    const report = await simulate(one);
    assert.is(
      report.verdict,
      'passed',
      reportText(report, (text) => text),
    );
    assert.ok(report.expectations.length > 0, 'it expects something');
  }
}
