// The points of an answer have the same text that JavaScript gives their numbers.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { numberText } from '../../../src/core/data/promql/literals.ts';
import { PointOutput } from '../../../src/core/data/promql/point-output.ts';
import { finish } from '../../../src/core/base/work.ts';
import { fc } from '../../support/fast-check.ts';

const time = fc.oneof(
  fc.integer({ min: 0.99e12, max: 4.3e12 }),
  fc.integer({ min: 0, max: 2_000 }).map((ms) => 1_800_000_000_000 + ms),
  fc.constantFrom(0, -1, 1.5e12 + 0.5, 1e12 - 1, 1e12, 2 ** 31 * 1000, 2 ** 32 * 1000 - 1, 2 ** 32 * 1000),
);
const value = fc.oneof(
  fc.double(),
  fc.maxSafeInteger(),
  fc.constantFrom(0, -0, Number.NaN, 7, 10, 1e8 - 1, 1e8, 1e15, 2 ** 53 - 1, 2 ** 53),
);

test('any times, values and texts are written as they are, across the parts of a long answer', () => {
  fc.assert(
    fc.property(fc.array(fc.tuple(time, value)), fc.nat(25_000), (points, length) => {
      const output = new PointOutput();
      const label = '東'.repeat(length);
      output.write(label);
      for (const [at, [timeMs, number]] of points.entries()) output.writePoint(timeMs, number, at > 0);
      output.write('🌧');
      const texts = points.map(([timeMs, number]) => `[${timeMs / 1000},"${numberText(number)}"]`);
      const bytes = finish(output.bytes());
      assert.is(new TextDecoder().decode(bytes), `${label}${texts.join()}🌧`);
      assert.is(output.length, bytes.length);
    }),
  );
});

test.run();
