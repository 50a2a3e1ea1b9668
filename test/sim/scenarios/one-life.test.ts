// level: full
// watchdog: 120s
// One random life of the whole product. lives.test.ts and many-seeds-lives-*.test.ts have the others.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { fuzzLife } from '../../../scenarios/engine/lives/fuzz-life.ts';

test('a random life equals the model, also in answers from files', async () => {
  const { failure, counts } = await fuzzLife(2, { bug: null, shrinkRuns: 0 });
  assert.is(failure, null, failure?.scenario);
  assert.ok((counts['historyReads'] ?? 0) > 0);
});

test.run();
