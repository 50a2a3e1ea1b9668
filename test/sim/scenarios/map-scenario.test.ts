// level: slow
// The files that "Save as a scenario" writes on the map.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { loadScenario } from '../../../scenarios/engine/run-files.ts';
import { readRuleFiles } from '../../../src/cli/manage/alerts/rule-files.ts';
import type { Act, ActKind } from '../../../web/src/break-it/story.ts';
import { scenarioText } from '../../../web/src/pages/map/scenario-text.ts';
import { assertPasses } from '../../support/scenario-files.ts';
import { tempDirectory } from '../../support/temp.ts';

const elected = [{ id: 'b1', at: 0, from: 'candidate', to: 'leader.settling' }];
const shape = { brokers: 3, shards: 4, replicas: 3, storage: 'embedded' };
const act = (at: number, kind: ActKind, id: string): Act => ({ at, kind, id });

async function run(text: string): Promise<void> {
  const file = join(tempDirectory('map'), 'map.yaml');
  writeFileSync(file, text);
  await assertPasses(await loadScenario(file, readRuleFiles));
}

test('the example of the guide is what the map saves, and it passes', async () => {
  const text = scenarioText([act(1000, 'crash', 'b1'), act(7000, 'start', 'b1')], elected, shape);
  assert.ok(readFileSync('docs/inspect.md', 'utf8').includes(text), text);
  await run(text);
});

test('a user breaks all brokers at once, crashes a frozen one, and heals none', async () => {
  const acts = [act(1, 'pause', 'b1'), act(2, 'crash', 'b2'), act(3, 'crash', 'b3'), act(4, 'crash', 'b1')];
  await run(scenarioText(acts, elected, { ...shape, shards: 1, storage: 'redis' }));
});

test.run();
