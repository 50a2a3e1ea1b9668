// level: full
// watchdog: 600s
// A few seeds of the simulator of Raft groups. many-seeds-raft.test.ts has the others.
// SIMULATOR_SEEDS=A..B selects others. (VEDETTE_SEEDS is taken: it sets a flag of the command.)
import { test } from 'uvu';
import { parseSeeds } from '../../../scenarios/engine/sim/report.ts';
import { assertSeedsPass } from '../../support/seeds.ts';

const { first, last } = parseSeeds(process.env['SIMULATOR_SEEDS'] ?? '1..5');

test(`seeds ${first}..${last}: Raft groups keep all invariants under faults, and recover`, () =>
  assertSeedsPass({ first, last, isWorld: false, jobs: 1 }));

test.run();
