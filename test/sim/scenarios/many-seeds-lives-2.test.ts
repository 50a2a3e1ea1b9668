// level: slow
// watchdog: 1200s
// The second half of CI's random lives.
import { test } from 'uvu';
import { assertSeedsPass } from '../../support/seeds.ts';

test('random lives 51 to 100 of the whole product equal the model', () =>
  assertSeedsPass({ first: 51, last: 100, isWorld: true, jobs: 1 }));

test.run();
