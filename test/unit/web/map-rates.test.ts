// The flows on the map.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { rateOf, total } from '../../../web/src/pages/map/rates.ts';

const eachSecond = (...values: (number | undefined)[]) => rateOf(values.map((value, at) => [1000 * at, value]));

test('a flow is the growth of a counter since its process last started or answered again', () => {
  assert.is(eachSecond(10, 12, 20), 5);
  assert.is(eachSecond(900, 1, 4), 3);
  assert.is(eachSecond(1, undefined, 50, 50), 0);
});

test('a flow that was not measured is unknown, and not zero', () => {
  for (const values of [[], [7], [1, 2, undefined], [900, 1]]) assert.is(eachSecond(...values), null);
  assert.is(total([null, null]), null);
  assert.is(total([2, null, 3]), 5);
});

test.run();
