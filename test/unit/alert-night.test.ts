// A night of samples, on a virtual clock: how often somebody would have been woken.
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { createEvaluator } from '../../src/actors/alerts/evaluator.ts';
import { createAlertLog } from '../../src/core/alerts/alert-log.ts';
import { parseRule } from '../../src/core/alerts/rule.ts';
import { parseSilence, type Silence } from '../../src/core/alerts/silence.ts';
import type { BrokerId } from '../../src/core/ids.ts';
import { createInspector } from '../../src/streams/inspector.ts';
import { createRandom } from '../../src/streams/random.ts';
import { createVirtualClock } from '../../src/streams/virtual-clock.ts';
import { NO_SAMPLES, routerWithoutReceivers } from '../support/alert-router.ts';

const test = suite('a night');

interface Night {
  /** Returns null if the value cannot be read. */
  readonly valueAt: (minute: number) => number | null;
  readonly minutes: number;
  readonly isGone?: (minute: number) => boolean;
  readonly silences?: readonly Silence[];
}

/** The minutes at which alerts were first recorded as firing, which is when receivers are notified. */
async function night(ruleFields: object, { valueAt, minutes, isGone, silences }: Night): Promise<number[]> {
  const clock = createVirtualClock({ startMs: 1_700_000_000_000 });
  const began = clock.now();
  const minute = () => (clock.now() - began) / 60_000;
  const rule = parseRule('busy', ruleFields);
  const log = createAlertLog();
  const fired = new Map<number, number>();
  let index = 0;
  const evaluator = createEvaluator({
    self: 'b1' as BrokerId,
    isLeading: () => true,
    tokenHosts: () => [],
    excuses: { refresh() {}, isExcused: () => false, mayLackRows: () => false },
    readings: {
      refresh: () => Promise.resolve(),
      read() {
        const value = valueAt(minute());
        const values = new Map(value === null ? [] : [['web-1', value]]);
        return Promise.resolve({ values, isGone: () => isGone?.(minute()) ?? false });
      },
    },
    rules: () => new Map([['busy', rule]]),
    router: () => routerWithoutReceivers(clock, silences),
    evidence: NO_SAMPLES,
    recorded: () => log.active,
    recordedMs: () => log.changedMs,
    record({ alertsChanged }) {
      log.change(++index, (alertsChanged?.alerts ?? []) as never);
      for (const { firedMs, state } of log.active.values())
        if (state === 'firing' && !fired.has(firedMs)) fired.set(firedMs, Math.floor(minute()));
      return Promise.resolve(true);
    },
    clock,
    inspector: createInspector({ clock }),
    warn: () => {},
  });
  for (let at = 0; at < minutes * 20; at++) {
    clock.advance(3_000);
    await new Promise((resolve) => setImmediate(resolve));
  }
  evaluator.stop();
  return [...fired.values()];
}

const BUSY = { metric: 'system.cpu.utilization', threshold: 0.9, recover: 0.8, for: '2m' };

test('a noisy value near its threshold alerts once, not forty times', async () => {
  const noise = createRandom(7);
  // The value swings around the threshold every 12 minutes, and falls in the morning.
  const level = (minute: number) => (minute < 470 ? 0.9 + 0.04 * Math.sin((2 * Math.PI * minute) / 12) : 0.5);
  const valueAt = (minute: number) => level(minute) + (noise.next() - 0.5) * 0.01;
  const fired = await night(BUSY, { valueAt, minutes: 480 });
  assert.is(fired.length, 1, `it fired after ${fired.join(', ')} minutes`);
  const without = await night({ ...BUSY, recover: 0.9, for: '1m' }, { valueAt, minutes: 480 });
  assert.ok(without.length >= 39, `without a threshold to recover, it fired ${without.length} times`);
});

test('values that cannot be read do not end an alert; a deleted host does', async () => {
  const valueAt = (minute: number) => (minute > 10 && minute < 30 ? null : 0.95);
  assert.is((await night(BUSY, { valueAt, minutes: 40 })).length, 1);
  const isGone = (minute: number) => minute > 20 && minute < 30;
  assert.is((await night(BUSY, { valueAt, minutes: 40, isGone })).length, 2);
});

test('a silenced alert notifies when the silence is over, if it still holds', async () => {
  const end = 1_700_000_000_000 + 30 * 60_000;
  const silences = [parseSilence({ hosts: ['web-*'], until: end }, null)];
  assert.equal(await night(BUSY, { valueAt: () => 0.95, minutes: 40, silences }), [30]);
  const recovers = (minute: number) => (minute < 15 ? 0.95 : 0.5);
  assert.equal(await night(BUSY, { valueAt: recovers, minutes: 40, silences }), []);
});

test.run();
