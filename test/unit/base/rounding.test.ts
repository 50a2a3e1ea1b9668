// A rounded figure says nothing false: on the pages, in the terminal, and in the texts of alerts.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { valueText } from '../../../src/cli/common/print/figures-text.ts';
import { parseRule } from '../../../src/core/alerts/rules/rule.ts';
import { alertText } from '../../../src/core/alerts/rules/text.ts';
import { changeSentence } from '../../../src/core/features/explain/sentences.ts';
import { fixed, significant, uptimeText } from '../../../src/core/base/text/rounding.ts';
import { sizeText } from '../../../src/core/base/text/units.ts';
import { bytes, percent, plainNumber, shortDuration, shortNumber } from '../../../web/src/parts/format.ts';
import { fc } from '../../support/fast-check.ts';

const test = suite('rounding');

test('only the whole is 100 %, and only nothing is 0 %', () => {
  const shares = [0, 1e-7, 0.0003, 0.052, 0.5, 0.996, 0.9996, 0.999999, 1, 1.004];
  assert.is(shares.map(percent).join(), '0 %,<0.01 %,0.03 %,5.2 %,50 %,99.6 %,99.96 %,>99.99 %,100 %,100.4 %');
  assert.is(
    shares.map((share) => valueText(share, '1', 'system.cpu.utilization')).join(),
    '0.0 %,<0.01 %,0.03 %,5.2 %,50.0 %,99.6 %,99.96 %,>99.99 %,100.0 %,100.4 %',
  );
  assert.is([0, 0.00004, 0.99899, 0.999999, 1].map(uptimeText).join(), '0 %,<0.01 %,99.89 %,99.99 %,100 %');
  assert.is([0.9996, 99.96, -0.9996].map(shortNumber).join(), '0.9996,99.96,-1');
  assert.is(valueText(0.9996, '', 'up'), '0.9996');
});

test('the error of a double adds no digits', () => {
  assert.equal([percent(0.7 + 0.2 + 0.1), fixed(0.1 + 0.2, 1, [0.3]), fixed(-0, 1)], ['100 %', '0.3', '0.0']);
});

test('a small amount is not nothing', () => {
  assert.equal([bytes(0.3), plainNumber(0.003), shortDuration(0.3)], ['0.3 B', '0.003', '0.3 ms']);
  assert.equal([fixed(-0.001, 1), fixed(2e-20, 1), valueText(0.3, 'By/s', '')], ['-0.001', '2e-20', '0.3 bytes/s']);
});

test('a figure that rounds up to the next unit gets that unit', () => {
  assert.is([999.4, 999.96, -999_960].map(shortNumber).join(), '999,1 k,-1 M');
  assert.is([9_999.6, 999_960].map((value) => valueText(value, '', '')).join(), '10k,1M');
  assert.equal([sizeText(2 ** 20 - 1), shortDuration(999.6), bytes(-2048)], ['1 MiB', '1.0 s', '-2.0 KiB']);
});

test('a figure is on the same side of each mark as its value', () => {
  const near = fc.tuple(fc.integer({ min: -1e6, max: 1e6 }), fc.integer({ min: -9, max: 9 }), fc.nat(6), fc.nat(3));
  fc.assert(
    fc.property(near, ([thousandths, off, power, digits]) => {
      const mark = thousandths / 1000;
      const value = mark + off / 10 ** (power + 3);
      const shown = [Number(fixed(value, digits, [mark])), significant(value, digits + 1, [mark])];
      return shown.every((figure) => Math.sign(figure - mark) === Math.sign(off) || (off === 0 && figure === mark));
    }),
  );
});

test('an alert has its threshold as it was written, and a value that differs from it', () => {
  const text = (watched: object, threshold: number | string, value: number) =>
    alertText(parseRule('r', { ...watched, threshold, message: '{value} > {threshold}' }), 'h', value);
  const [cpu, memory] = [{ metric: 'system.cpu.utilization' }, { metric: 'system.memory.usage' }];
  assert.is(text(cpu, '90 %', 0.9002), '90.02 % > 90 %');
  assert.is(text(cpu, '99.95 %', 0.99996), '99.996 % > 99.95 %');
  assert.is(text(memory, '4 GiB', 4.004 * 2 ** 30), '4.004 GiB > 4 GiB');
  assert.is(text(memory, 1e9, 1.00001e9), '953.68 MiB > 953.67 MiB');
  assert.is(text({ promql: 'x' }, 12_345, 12_346), '12346 > 12345');
  assert.is(alertText(parseRule('r', { promql: 'x < 1' }), 'h', 0.99996), 'r of h: 0.99996');
});

test('a change does not lead from a figure to the same figure', () => {
  const said = (unit: string, before: number, during: number) =>
    changeSentence([{ metric: 'x', labels: {}, unit, before, during } as never], true);
  assert.is(said('By', 8 * 2 ** 30, 8.02 * 2 ** 30), '`x` rose from 8 GiB to 8.02 GiB');
  assert.is(said('s', 2.501, 2.503), '`x` rose from 2.501 s to 2.503 s');
});

test.run();
