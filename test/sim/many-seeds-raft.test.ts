// level: slow
// watchdog: 1200s
// Many seeds of the simulator of Raft groups.
import { test } from 'uvu';
import { assertSeedsPass } from '../support/seeds.ts';

test('500 Raft groups keep all invariants under faults, and recover', () =>
  assertSeedsPass({ first: 1, last: 500, isWorld: false, jobs: 1 }));

test.run();
