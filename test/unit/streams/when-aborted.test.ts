import { getEventListeners } from 'node:events';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { whenAborted } from '../../../src/streams/run-work.ts';

const test = suite('when aborted');

test('a query that asks 32 brokers cancels the calls that still run, and has too few listeners for a warning', () => {
  const query = new AbortController();
  const canceled: number[] = [];
  const ends = Array.from({ length: 32 }, (_, broker) => whenAborted(query.signal, () => canceled.push(broker)));
  assert.ok(getEventListeners(query.signal, 'abort').length <= 10);
  for (const end of ends.slice(2)) end();
  query.abort();
  assert.equal(canceled, [0, 1]);
  for (const end of ends) end();
  assert.equal(getEventListeners(query.signal, 'abort'), []);
});

test.run();
