// `vedette install server` waits for a broker that converts its history.
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { watchConversion } from '../../../src/cli/install/conversion-wait.ts';
import { MINUTE_MS } from '../../../src/core/base/text/units.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';

test('it waits as long as files are converted, and gives up when none is', () => {
  const clock = createVirtualClock();
  const lines: string[] = [];
  let left = 0;
  const isConverting = watchConversion(
    () => left,
    clock,
    (line) => lines.push(line),
  );
  assert.not.ok(isConverting());
  for (left = 20; left > 1; left--) {
    assert.ok(isConverting());
    clock.advance(5 * MINUTE_MS);
    assert.ok(isConverting());
  }
  assert.ok(isConverting());
  assert.equal([lines.length, lines[0]], [20, 'the broker has 20 history files left to convert …']);
  clock.advance(11 * MINUTE_MS);
  assert.not.ok(isConverting());
});

test.run();
