import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { hasExpired } from '../../../src/actors/storage/history/has-expired.ts';
import type { HistoryStore } from '../../../src/actors/storage/history/history-store.ts';
import { DAY_MS } from '../../../src/core/base/text/units.ts';
import { nextLosses } from '../../../src/core/features/upkeep/recovery.ts';
import { createVirtualClock } from '../../../src/streams/time/virtual-clock.ts';

test('a loss is forgotten when retention has passed it, and has removed the last file of its time', () => {
  const clock = createVirtualClock();
  const gap = { shards: [0], fromMs: clock.now(), toMs: clock.now() + DAY_MS };
  const files = [{ fromMs: gap.fromMs - DAY_MS }, { fromMs: gap.toMs + DAY_MS }];
  const history = { retention: { minuteMs: 30 * DAY_MS }, shards: () => [0], files: () => files };
  const kept = () =>
    nextLosses({ gap }, new Map([['gap', gap]]), ({ toMs }) =>
      hasExpired(history as unknown as HistoryStore, toMs, clock),
    );
  assert.equal(kept(), { gap });
  clock.advance(32 * DAY_MS);
  assert.equal(kept(), { gap });
  files.shift();
  assert.equal(kept(), {});
});

test.run();
