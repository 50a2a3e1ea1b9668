// level: slow
// watchdog: 360s
// Random lives of the whole product: a few seeds pass, each planted bug is found, and the lives that once found a bug pass now.
import { readdirSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { scenario } from '../../../scenarios/engine/format/scenario.ts';
import type { MonitorService } from '../../../src/actors/base/api/monitor-service.ts';
import { drawNamesakes } from '../../../scenarios/engine/lives/draw-namesakes.ts';
import { fuzzLife } from '../../../scenarios/engine/lives/fuzz-life.ts';
import { type WorldBug, worldBugs } from '../../../scenarios/engine/lives/planted.ts';
import { loadScenario } from '../../../scenarios/engine/run-files.ts';
import { simulate } from '../../../scenarios/engine/world/simulate.ts';
import { readYaml } from '../../../scenarios/engine/yaml-file.ts';

/** A seed that finds each bug. Without the bug, these seeds pass. */
const FOUND_BY: Readonly<Record<WorldBug, number>> = {
  doubledSeries: 2,
  thinnedSamples: 2,
  deletingClock: 23,
  outdatedSteps: 3,
  deletionByTime: 62,
};

// one-life.test.ts has seed 2.
for (const seed of [FOUND_BY.deletingClock, FOUND_BY.outdatedSteps])
  test(`the life of seed ${seed} equals the model, also in answers from files`, async () => {
    const { failure, counts } = await fuzzLife(seed, { bug: null, shrinkRuns: 0 });
    assert.is(failure, null, failure?.scenario);
    assert.ok((counts['historyReads'] ?? 0) > 0);
  });

for (const bug of ['doubledSeries', 'thinnedSamples', 'outdatedSteps'] as const)
  test(`seed ${FOUND_BY[bug]} finds ${bug}`, async () => {
    const { failure } = await fuzzLife(FOUND_BY[bug], { bug, shrinkRuns: 0 });
    assert.match(failure?.rule ?? 'nothing', 'promql');
  });

test(`seed ${FOUND_BY.deletionByTime} finds a deletion that hides a later backlog`, async () => {
  const { failure } = await fuzzLife(FOUND_BY.deletionByTime, { bug: 'deletionByTime', shrinkRuns: 0 });
  assert.match(failure?.message ?? 'nothing', 'deleted-1');
});

test('a life that finds deletingClock is shrunk to a file that fails in the same way', async () => {
  const { failure } = await fuzzLife(FOUND_BY.deletingClock, { bug: 'deletingClock', shrinkRuns: 12 });
  assert.ok(failure !== null && failure.left < failure.drawn, failure?.scenario);
  const saved = readYaml(failure.scenario, 'saved.yaml', (value, path) => scenario.read(value, path));
  const { expectations } = await simulate(saved, worldBugs.deletingClock);
  assert.is(expectations[0]?.evidence.split('\n')[0], failure.message);
});

// Release 0.7.0 knew neither who has sent a scrape, nor what a host was called.
for (const [mistake, evidence, change] of [
  [
    'stores local names as they come',
    'wrong series',
    (service) => ({ write: (request, context) => service.write({ ...request, hostId: '' }, context) }),
  ],
  ['ignores renamings', 'wrong', () => ({ renameHost: async () => ({}) })],
] satisfies [string, string, (service: MonitorService) => Partial<MonitorService>][])
  test(`the life with namesakes finds a broker that ${mistake}`, async () => {
    const { expectations } = await simulate(scenario.read(drawNamesakes(97), []), {
      onStart: ({ service }) => void Object.assign(service, change({ ...service })),
    });
    assert.match(expectations[0]?.evidence ?? '', evidence);
  });

for (const name of readdirSync('test/sim/scenarios/lives'))
  test(name, async () => {
    const { verdict, expectations } = await simulate(await loadScenario(`test/sim/scenarios/lives/${name}`));
    assert.is(verdict, 'passed', expectations[0]?.evidence);
  });

test.run();
