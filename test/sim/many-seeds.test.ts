// level: slow
// watchdog: 2400s
// runs: beside
// Many seeds of both simulators. They use one core, because another test file runs beside them.
import { test } from 'uvu';
import { assertSeedsPass } from '../support/seeds.ts';

test('500 Raft groups keep all invariants under faults, and recover', () =>
  assertSeedsPass({ first: 1, last: 500, isWorld: false, jobs: 1 }));

test('100 random lives of the whole product equal the model', () =>
  assertSeedsPass({ first: 1, last: 100, isWorld: true, jobs: 1 }));

test.run();
