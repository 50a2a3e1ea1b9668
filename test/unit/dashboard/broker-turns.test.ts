// Requests are distributed over brokers.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { createBrokerBalancer } from '../../../src/actors/dashboard/brokers/broker-balancer.ts';

const countFirst = (turns: { next(): string[] }, rounds: number): Record<string, number> => {
  const count: Record<string, number> = {};
  for (let round = 0; round < rounds; round++) {
    const [first = ''] = turns.next();
    count[first] = (count[first] ?? 0) + 1;
  }
  return count;
};

test('equally fast brokers take turns, starting with the given one', () => {
  const turns = createBrokerBalancer(['a', 'b', 'c'], 1);
  const firsts = Array.from({ length: 6 }, () => turns.next()[0]);
  assert.equal(firsts[0], 'b');
  assert.deepEqual(new Set(firsts.slice(0, 3)), new Set(['a', 'b', 'c']));
  assert.deepEqual(new Set(firsts.slice(3)), new Set(['a', 'b', 'c']));
});

test('a broker that is ten times slower gets a tenth of the requests', () => {
  const turns = createBrokerBalancer(['a', 'b', 'c'], 0);
  turns.answered('a', 10);
  turns.answered('b', 10);
  turns.answered('c', 100);
  assert.deepEqual(countFirst(turns, 21), { a: 10, b: 10, c: 1 });
});

test('brokers that have failed come last until they respond, the most recent failure at the very end', () => {
  const turns = createBrokerBalancer(['a', 'b', 'c'], 0);
  turns.failed('a');
  turns.failed('b');
  for (let round = 0; round < 5; round++) assert.deepEqual(turns.next(), ['c', 'a', 'b']);
  turns.answered('a', 1);
  assert.equal(turns.next().at(-1), 'b');
  assert.ok((countFirst(turns, 10)['a'] ?? 0) >= 5);
});

test('when the list changes, the remaining brokers keep their statistics', () => {
  const turns = createBrokerBalancer(['a', 'b'], 0);
  turns.failed('a');
  turns.setAddresses(['a', 'c', 'd']);
  for (let round = 0; round < 4; round++) assert.equal(turns.next().at(-1), 'a');
  assert.deepEqual([...turns.next()].sort(), ['a', 'c', 'd']);
});

test.run();
