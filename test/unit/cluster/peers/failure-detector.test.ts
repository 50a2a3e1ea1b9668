// The failure detector learns how long a normal silence is. Two long gaps change its estimate, but a single one does not.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import {
  arrived,
  type FailureDetector,
  newDetector,
  normalSilenceMs,
} from '../../../../src/machines/raft/failure-detector.ts';

const GAP_MAX_MS = 500;

function after(gaps: readonly number[], detector: FailureDetector = newDetector, from = 0) {
  let at = from;
  let current = detector;
  for (const gap of gaps) {
    at += gap;
    current = arrived(current, gap, at, GAP_MAX_MS);
  }
  return { detector: current, at };
}

const regular = (count: number): number[] => Array.from({ length: count }, () => 50);

test('at the start, no silence is normal', () => {
  assert.equal(normalSilenceMs(newDetector, 1000), 0);
});

test('regular messages need hardly any extra time', () => {
  const { detector, at } = after(regular(200));
  assert.ok(
    normalSilenceMs(detector, at) >= 70 && normalSilenceMs(detector, at) <= 75,
    `${normalSilenceMs(detector, at)}`,
  );
});

test('a single long gap has no effect', () => {
  const { detector, at } = after([...regular(20), 4000, ...regular(20)]);
  assert.ok(normalSilenceMs(detector, at) < 100);
});

test('two long gaps are normal for the link', () => {
  const { detector, at } = after([...regular(20), 300, ...regular(20), 300, 50]);
  assert.ok(normalSilenceMs(detector, at) > 400, `${normalSilenceMs(detector, at)}`);
});

test('a gap above the limit counts as the limit', () => {
  const { detector, at } = after([60_000, 60_000]);
  assert.ok(normalSilenceMs(detector, at) <= 1.5 * GAP_MAX_MS);
});

test('learned gaps fade', () => {
  const irregular = after([400, 400]);
  const { detector, at } = after(regular(20 * 60 * 2), irregular.detector, irregular.at);
  assert.ok(normalSilenceMs(detector, at) < 80, `${normalSilenceMs(detector, at)}`);
});

test('a shorter gap does not replace a longer one that has not faded', () => {
  const { detector, at } = after([400, 50, 400, 50, 50, 50]);
  assert.ok(normalSilenceMs(detector, at) > 550);
});

test.run();
