import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import { BoundedMap } from '../../../src/core/base/bounded-map.ts';

test('a full map forgets the entry that was not set or used for the longest time', () => {
  const map = new BoundedMap<string, number>(3);
  map.set('a', 1).set('b', 2).set('c', 3);
  assert.equal(map.recall('a', assert.fail), 1);
  map.set('b', 4);
  assert.equal(map.get('c'), 3);
  map.recall('d', () => 5);
  assert.deepEqual(Object.fromEntries(map), { a: 1, b: 4, d: 5 });
});

test('values count with their sizes, and one that can never fit displaces nothing', () => {
  const map = new BoundedMap<string, string>(6, ({ length }) => length);
  const keys = () => [...map.keys()].join('');
  map.set('a', 'xx').set('b', 'xx').set('c', 'xx').set('d', 'xxx').set('e', 'xxxxxxx');
  assert.equal(keys(), 'cd');
  map.delete('d');
  map.set('f', 'xxxx');
  assert.equal(keys(), 'cf');
  map.clear();
  map.set('g', 'xxx').set('h', 'xxx');
  assert.equal(keys(), 'gh');
});

test.run();
