// The states of what a page shows, and the words for what has failed.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { ApiError } from '../../../src/client/api-error.ts';
import { answerOf, combine, fresh, LOADING, serversDoubt } from '../../../web/src/answers/answer.ts';
import { problemOf } from '../../../web/src/answers/words.ts';

const arrived = <Value>(value: Value, atMs = 1) => ({ value, atMs, doubt: serversDoubt(value) });

test('a value is fresh only while nothing has failed, nothing is due, and the server has no doubt', () => {
  assert.equal(answerOf(undefined, null), LOADING);
  assert.equal(answerOf(undefined, 'down'), { state: 'failed', reason: 'down' });
  assert.equal(answerOf(arrived([]), null), fresh([]));
  assert.equal(answerOf(arrived([], 7), 'down'), { state: 'old', value: [], sinceMs: 7, reason: 'down' });
  assert.is(answerOf(arrived([]), '').state, 'old');
  const value = { complete: false, incompleteReason: 'no leader' };
  assert.equal(answerOf(arrived(value), null), { state: 'old', value, sinceMs: null, reason: 'no leader' });
});

test('several answers have the worst state of any, and the age of the oldest', () => {
  const failed = answerOf(undefined, 'down');
  assert.equal(combine({ a: fresh(1), b: fresh(2) }), fresh({ a: 1, b: 2 }));
  assert.equal(combine({ a: fresh(1), b: LOADING }), LOADING);
  assert.equal(combine({ a: LOADING, b: failed }), failed);
  const old = combine({ a: answerOf(arrived(1, 9), 'down'), b: answerOf(arrived(2, 5), ''), c: fresh(3) });
  assert.equal(old, { state: 'old', value: { a: 1, b: 2, c: 3 }, sinceMs: 5, reason: 'down' });
});

test('a dialog shows no inner words, and leaves what the user has typed as it is', () => {
  const refused = (message: string, field: string) => new ApiError('INVALID_ARGUMENT', message, field);
  const late = new ApiError('DEADLINE_EXCEEDED', 'the proposal was not committed in time');
  assert.is(problemOf(late), 'The change is not confirmed, because no answer came in time. It is safe to try again.');
  const path = 'panels[0].queries[1].promql';
  assert.is(problemOf(refused(`${path} is "a[5].b"`, path)), 'panel 1, query 2, promql is "a[5].b"');
  const labels = { hosts: 'Hosts', for: 'Duration' };
  assert.is(problemOf(refused('"hosts": ["*"] silences all', 'hosts'), labels), '“*” in Hosts silences all');
  assert.is(
    problemOf(refused('for is "x"; write 1h for an hour', 'for'), labels),
    'Duration is "x"; write 1h for an hour',
  );
});

test.run();
