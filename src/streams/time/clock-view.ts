// The clocks of one process, derived from another clock. For simulated processes, and for real ones with injected faults: the clocks may be
// wrong, fast or slow, and the process may be paused or dead. A crash revokes the view, so nothing that the dead process has started runs
// any more.
import { assert } from '../../core/base/assert.ts';
import type { Millis } from '../../core/base/ids.ts';
import type { Clock, Timer } from './clock.ts';

export interface ClockViewOptions {
  /** Runs every callback of this process. The simulator uses it to check the process after each one. */
  readonly turn?: (run: () => void) => void;
  /** How far the wall clock is ahead. */
  readonly skewMs?: Millis;
  /** The deviation of the clocks from the right speed, in parts per million; more than −1 000 000. */
  readonly driftPpm?: number;
  /** Allows `leap`, which needs a list of all running timers. */
  readonly leaps?: boolean;
  /** Makes `now` return whole milliseconds, as the real clock does. Timestamps are stored and shown as it returns them. */
  readonly wholeMs?: boolean;
}

export interface ClockView extends Clock {
  /** Runs a callback that comes from outside, such as a message: now, after `resume` if paused, or never if revoked. */
  enter(run: () => void): void;
  /** Moves the wall clock forward or back. Monotonic time does not change. */
  jump(ms: Millis): void;
  /**
   * Moves both clocks forward, like those of a virtual machine that was suspended. Timers that are due by then fire in order. Needs the
   * option `leaps`.
   */
  leap(ms: Millis): void;
  /** Changes how fast the clocks run, in parts per million. Running timers may fire late, but never early. */
  drift(ppm: number): void;
  /** Like SIGSTOP: time passes, but no callback runs until `resume`. */
  pause(): void;
  /** Runs the callbacks that were due meanwhile, in order. */
  resume(): void;
  readonly paused: boolean;
  /** No callback runs any more. */
  revoke(): void;
}

/** The speed of the clocks relative to the base clock. */
function rateOf(driftPpm: number): number {
  assert(driftPpm > -1_000_000, 'a clock must run forward');
  return 1 + driftPpm / 1_000_000;
}

export function createClockView(base: Clock, options: ClockViewOptions = {}): ClockView {
  return new View(base, options);
}

class View implements ClockView {
  readonly #base: Clock;
  readonly #turn: (run: () => void) => void;
  readonly #wholeMs: boolean;
  #rate: number;
  #wallBegan: Millis;
  #began: Millis;
  /** The time of the base clock when this view's time was `#began`. */
  #baseBegan: Millis;
  #jumped: Millis = 0;
  #paused = false;
  #revoked = false;
  /** Callbacks that became due while the process was paused, and all later ones until these have run. */
  readonly #held: (() => void)[] = [];
  readonly #running: Set<ViewTimer> | null;

  constructor(base: Clock, options: ClockViewOptions) {
    const { turn = (run) => run(), skewMs = 0, driftPpm = 0, leaps = false, wholeMs = false } = options;
    this.#base = base;
    this.#turn = turn;
    this.#wholeMs = wholeMs;
    this.#rate = rateOf(driftPpm);
    this.#wallBegan = base.now() + skewMs;
    this.#began = base.monotonic();
    this.#baseBegan = this.#began;
    this.#running = leaps ? new Set() : null;
  }

  now(): Millis {
    const now = this.#wallBegan + this.#jumped + this.#elapsed();
    return this.#wholeMs ? Math.floor(now) : now;
  }

  monotonic(): Millis {
    // Adding zero could still round, so an undisturbed view returns the base time itself.
    return this.#rate === 1 && this.#began === this.#baseBegan ? this.#base.monotonic() : this.#began + this.#elapsed();
  }

  after(delay: Millis, fire: () => void): Timer {
    const timer = new ViewTimer(this, this.monotonic() + delay, fire);
    timer.wait(delay);
    this.#running?.add(timer);
    return timer;
  }

  defer(run: () => void): void {
    this.#base.defer(() => this.enter(run));
  }

  enter(run: () => void): void {
    if (this.#revoked) return;
    if (this.#paused || this.#held.length > 0) this.#held.push(run);
    else this.#turn(run);
  }

  jump(ms: Millis): void {
    this.#jumped += ms;
  }

  leap(ms: Millis): void {
    assert(this.#running !== null && ms >= 0, 'leap() needs the option `leaps` and must go forward');
    this.#rebase(ms);
    for (const timer of [...this.#running].sort((a, b) => a.due - b.due)) timer.restart();
  }

  drift(ppm: number): void {
    const next = rateOf(ppm);
    this.#rebase(0);
    this.#rate = next;
  }

  pause(): void {
    this.#paused = true;
  }

  resume(): void {
    if (!this.#paused) return;
    this.#paused = false;
    this.#base.defer(() => this.#release());
  }

  get paused(): boolean {
    return this.#paused;
  }

  revoke(): void {
    this.#revoked = true;
    this.#held.length = 0;
  }

  /** For {@link ViewTimer} only. `delay` is in the time of this view; converting it to base time may round it. */
  onBase(delay: Millis, run: () => void): Timer {
    return this.#base.after(delay / this.#rate, run);
  }

  /** For {@link ViewTimer} only. */
  ended(timer: ViewTimer): void {
    this.#running?.delete(timer);
  }

  #elapsed(): Millis {
    return (this.#base.monotonic() - this.#baseBegan) * this.#rate;
  }

  /** Makes this moment the new origin of both clocks, and moves them forward by `ahead`. */
  #rebase(ahead: Millis): void {
    const now = this.monotonic();
    this.#wallBegan += this.#elapsed() + ahead;
    this.#baseBegan = this.#base.monotonic();
    this.#began = now + ahead;
  }

  /** Runs the held callbacks, each in its own turn, like the event loop of a process that was paused. */
  #release(): void {
    if (this.#paused || this.#revoked) return;
    const fire = this.#held.shift();
    if (fire !== undefined) this.#turn(fire);
    if (this.#held.length > 0) this.#base.defer(() => this.#release());
  }
}

class ViewTimer implements Timer {
  /** In the time of the view. */
  readonly due: Millis;
  readonly #view: View;
  readonly #fire: () => void;
  #open = true;
  #timer: Timer | null = null;

  constructor(view: View, due: Millis, fire: () => void) {
    this.due = due;
    this.#view = view;
    this.#fire = fire;
  }

  wait(delay: Millis): void {
    this.#timer = this.#view.onBase(delay, this.#reached);
  }

  /** Restarts the timer with the time that is left. */
  restart(): void {
    this.#timer?.cancel();
    this.wait(this.due - this.#view.monotonic());
  }

  cancel(): void {
    this.#open = false;
    this.#view.ended(this);
    this.#timer?.cancel();
  }

  readonly #reached = (): void => this.#view.enter(this.#run);

  readonly #run = (): void => {
    if (!this.#open) return;
    const left = this.due - this.#view.monotonic();
    if (left > 0) {
      this.wait(left);
      return;
    }
    this.#open = false;
    this.#view.ended(this);
    this.#fire();
  };
}
