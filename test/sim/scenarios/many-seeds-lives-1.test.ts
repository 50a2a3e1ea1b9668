// level: slow
// watchdog: 1200s
// The first half of CI's random lives. Each half has its own file, so that two cores can share the work.
import { test } from 'uvu';
import { assertSeedsPass } from '../../support/seeds.ts';

test('random lives 1 to 50 of the whole product equal the model', () =>
  assertSeedsPass({ first: 1, last: 50, isWorld: true, jobs: 1 }));

test.run();
