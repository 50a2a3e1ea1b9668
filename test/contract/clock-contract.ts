// Tests that every Clock must pass (src/streams/time/clock.ts).
import { suite, type Test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Clock, Timer } from '../../src/streams/time/clock.ts';

export interface ClockUnderTest {
  readonly clock: Clock;
  /** Advances the virtual clock, or waits, until the condition is true. */
  readonly until: (what: string, condition: () => boolean) => Promise<void> | void;
}

/** Creates the suite; call `.run()` on it. */
export function clockContract(name: string, make: () => ClockUnderTest): Test {
  const test = suite(`Clock: ${name}`);

  test('a timer fires once, asynchronously, and never early', async () => {
    const { clock, until } = make();
    const began = clock.monotonic();
    const elapsed: number[] = [];
    const delays = [0, 0.3, 1, 1.7, 3, 7.5, 12];
    for (const delay of delays) clock.after(delay, () => elapsed.push(clock.monotonic() - began - delay));
    assert.is(elapsed.length, 0, 'nothing fires synchronously');
    await until('all fired', () => elapsed.length >= delays.length);
    for (const late of elapsed) assert.ok(late >= 0, `${late} ms too early`);
    let more = false;
    clock.after(5, () => {
      more = true;
    });
    await until('another timer fired', () => more);
    assert.is(elapsed.length, delays.length, 'each fired once');
  });

  test('timers fire in the order of their due time, then of their start', async () => {
    const { clock, until } = make();
    const fired: { start: number; delay: number; dueFrom: number; dueTo: number }[] = [];
    // Real time passes between the starts, so a due time is known only within bounds. With a virtual clock the bounds are equal.
    for (const [start, delay] of [9, 4, 4, 4, 4, 4, 1].entries()) {
      const dueFrom = clock.monotonic() + delay;
      clock.after(delay, () => fired.push({ start, delay, dueFrom, dueTo }));
      const dueTo = clock.monotonic() + delay;
    }
    await until('all fired', () => fired.length === 7);
    for (const [at, { dueFrom }] of fired.entries())
      assert.ok(
        fired.slice(at + 1).every(({ dueTo }) => dueTo >= dueFrom),
        JSON.stringify(fired),
      );
    assert.equal(
      fired.filter(({ delay }) => delay === 4).map(({ start }) => start),
      [1, 2, 3, 4, 5],
    );
  });

  test('a cancelled timer never fires; cancelling it again, or after it has fired, does nothing', async () => {
    const { clock, until } = make();
    let wrong = 0;
    let done = false;
    const cancelled = clock.after(2, () => wrong++);
    // This timer starts first, so it is due first even if the process stalls here.
    clock.after(1, () => second.cancel());
    const second: Timer = clock.after(4, () => wrong++);
    cancelled.cancel();
    cancelled.cancel();
    const last = clock.after(8, () => {
      done = true;
    });
    await until('the last one fired', () => done);
    last.cancel();
    assert.is(wrong, 0);
  });

  test('a timer started by another timer waits for its own delay', async () => {
    const { clock, until } = make();
    const moments: number[] = [clock.monotonic()];
    const next = () => {
      moments.push(clock.monotonic());
      if (moments.length < 5) clock.after(2, next);
    };
    clock.after(2, next);
    await until('five moments', () => moments.length === 5);
    for (let n = 1; n < 5; n++) assert.ok((moments[n] as number) - (moments[n - 1] as number) >= 2);
  });

  test('deferred callbacks run later, in order, and do not starve timers', async () => {
    const { clock, until } = make();
    const ran: string[] = [];
    clock.defer(() => ran.push('first'));
    clock.defer(() => ran.push('second'));
    assert.equal(ran, []);
    await until('both ran', () => ran.length === 2);
    assert.equal(ran, ['first', 'second']);
    let fired = false;
    let spins = 0;
    // The timer must fire although new callbacks are deferred all the time.
    clock.after(0, () => {
      fired = true;
    });
    const spin = () => {
      spins++;
      if (!fired && spins < 1_000_000) clock.defer(spin);
    };
    clock.defer(spin);
    await until('the timer fired', () => fired);
  });

  test('monotonic time never goes back; the wall clock shows a plausible year', async () => {
    const { clock, until } = make();
    const readings = [clock.monotonic()];
    const read = () => {
      readings.push(clock.monotonic());
      if (readings.length < 50) clock.defer(read);
    };
    read();
    await until('fifty readings', () => readings.length >= 50);
    for (let n = 1; n < readings.length; n++) assert.ok((readings[n] as number) >= (readings[n - 1] as number));
    assert.ok(clock.now() > 1_577_836_800_000);
  });

  return test;
}
