// level: full
// Runs seeds of the simulator on all cores. SIMULATOR_SEEDS=A..B selects others. (VEDETTE_SEEDS is taken: it sets a flag of the command.)
// watchdog: 600s
import { availableParallelism } from 'node:os';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { drawOptions } from '../../scenarios/engine/sim/options.ts';
import { parseSeeds } from '../../scenarios/engine/sim/report.ts';
import { runSimulation } from '../../scenarios/engine/sim/simulation.ts';
import { assertSeedsPass } from '../support/seeds.ts';

const { first, last } = parseSeeds(process.env['SIMULATOR_SEEDS'] ?? '1..30');

test(`seeds ${first}..${last}: Raft groups keep all invariants under faults, and recover`, () =>
  assertSeedsPass({ first, last, isWorld: false, jobs: availableParallelism() }));

test('the same seed gives the same trace, and another seed a different one', () => {
  for (let seed = first; seed < first + 5; seed++) {
    const once = runSimulation(drawOptions(seed));
    const again = runSimulation(drawOptions(seed));
    assert.is(again.hash, once.hash, `seed ${seed}`);
    assert.is(again.delivered, once.delivered);
    assert.is.not(runSimulation(drawOptions(`${seed} in other words`)).hash, once.hash);
  }
});

test('tracing a run does not change it', () => {
  const lines: string[] = [];
  const watched = runSimulation(drawOptions(first), { trace: (line) => lines.push(line) });
  assert.is(watched.hash, runSimulation(drawOptions(first)).hash);
  assert.ok(lines.length > watched.delivered, 'there is a line for every delivered message, and more');
});

test.run();
