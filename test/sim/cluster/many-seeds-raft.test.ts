// level: slow
// watchdog: 1200s
// Many seeds of the simulator of Raft groups.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { drawOptions } from '../../../scenarios/engine/sim/options.ts';
import { runSimulation } from '../../../scenarios/engine/sim/simulation.ts';
import { assertSeedsPass } from '../../support/seeds.ts';

test('500 Raft groups keep all invariants under faults, and recover', () =>
  assertSeedsPass({ first: 1, last: 500, isWorld: false, jobs: 1 }));

test('the same seed gives the same trace, and another seed a different one', () => {
  for (let seed = 1; seed <= 5; seed++) {
    const once = runSimulation(drawOptions(seed));
    const again = runSimulation(drawOptions(seed));
    assert.is(again.hash, once.hash, `seed ${seed}`);
    assert.is(again.delivered, once.delivered);
    assert.is.not(runSimulation(drawOptions(`${seed} in other words`)).hash, once.hash);
  }
});

test('tracing a run does not change it', () => {
  const lines: string[] = [];
  const watched = runSimulation(drawOptions(1), { trace: (line) => lines.push(line) });
  assert.is(watched.hash, runSimulation(drawOptions(1)).hash);
  assert.ok(lines.length > watched.delivered, 'there is a line for every delivered message, and more');
});

test.run();
