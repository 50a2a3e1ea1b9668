// Follows one service from look to look, and tells whether it restarts in a loop, or hangs while it starts or stops.
//
// Invariants
//   1. Only systemd's own restarts count. `systemctl restart` sets their number to 0, and a timer or a socket does not raise it.
//   2. Restarts from before the first look count as one at most.
//   3. A loop that ends in `failed` lasts until the unit is repaired, so that its alert does not end while the unit is dead.
import type { Millis } from '../ids.ts';
import { limits } from '../limits.ts';
import type { UnitState } from './unit-state.ts';

const { loopEnds, loopWithinMs, loopLastsMs, calmMs, stuckMs } = limits.systemd;

/** A login prompt is restarted after each logout. */
const PROMPT = /^(?:(?:serial-|container-)?getty@.*|console-getty)\.service$/;
/** A run that has begun and ended this close together has done no work. In seconds. */
const SHORT_RUN = 10;
/** Two good runs that are further apart may be a job that RestartSec repeats. */
const GOOD_RUNS_APART_MS = 90_000;

const isWaiting = ({ subState }: UnitState): boolean => subState === 'auto-restart';

/** systemd counts a restart only after `RestartSec`. */
const endsOf = (unit: UnitState): number => unit.restarts + Number(isWaiting(unit));

/** A oneshot is `activating` while it works. A long RestartSec after a good run is a kind of timer. */
const isUnsettled = (unit: UnitState): boolean =>
  unit.state === 'deactivating' ||
  (unit.state === 'activating' && (isWaiting(unit) ? unit.hasFailed : !unit.isOneshot));

export class UnitHistory {
  #last: UnitState | null = null;
  /** The times of the looks that have found the latest ends of runs, one for each end. */
  #ends: Millis[] = [];
  #isLooping = false;
  /** Since when it has been in this state of this run. */
  #since: Millis = 0;
  #isStuck = false;
  /** Since the first look. */
  restarts = 0;

  get problem(): 'restarting' | 'stuck' | null {
    return this.#isLooping ? 'restarting' : this.#isStuck ? 'stuck' : null;
  }

  /** False if nothing would be lost by forgetting it. */
  get isOfInterest(): boolean {
    return this.#ends.length > 0 || this.#last?.state.endsWith('activating') === true;
  }

  observe(unit: UnitState, now: Millis): void {
    const last = this.#last;
    this.#last = unit;
    if (PROMPT.test(unit.name)) return;
    const added = this.#addedEnds(unit, last);
    this.restarts += added;
    // A unit whose starts time out again and again has never come up.
    const isSameStart = unit.run === last?.run || (unit.state === 'activating' && unit.restarts > 0);
    if (unit.state !== last?.state || !isSameStart) this.#since = now;
    this.#isStuck = !this.#isLooping && isUnsettled(unit) && now - this.#since >= stuckMs;
    if (this.#isStuck) this.#ends = [];
    else for (let end = 0; end < Math.min(added, loopEnds); end++) this.#ends.push(now);
    if (this.#isLooping) this.#followLoop(unit, now);
    else this.#findLoop(unit, now, added);
  }

  #addedEnds(unit: UnitState, last: UnitState | null): number {
    if (last === null) return unit.state === 'failed' ? 0 : Math.min(1, endsOf(unit));
    const isStartedByHand = unit.restarts < last.restarts;
    return isStartedByHand ? endsOf(unit) : Math.max(0, endsOf(unit) - endsOf(last));
  }

  #findLoop(unit: UnitState, now: Millis, added: number): void {
    const isStopped = unit.state === 'inactive' && !unit.hasJob;
    this.#ends = isStopped ? [] : this.#ends.filter((at) => now - at <= loopWithinMs);
    const [first = now] = this.#ends;
    // With a long RestartSec, the unit is dead for long before its third run.
    const isShort = isWaiting(unit) && unit.endedAt - unit.startedAt < SHORT_RUN;
    const hasFailedAgain = isShort && (unit.hasFailed || now - first <= GOOD_RUNS_APART_MS);
    const needed = hasFailedAgain ? loopEnds - 1 : loopEnds;
    this.#isLooping = added > 0 && unit.state !== 'failed' && this.#ends.length >= needed && now - first >= loopLastsMs;
  }

  #followLoop(unit: UnitState, now: Millis): void {
    this.#ends = this.#ends.slice(-2 * loopEnds);
    const gaps = this.#ends.map((at, index) => at - (this.#ends[index - 1] ?? at));
    const neededMs = Math.min(loopWithinMs, Math.max(calmMs, 2 * Math.max(...gaps)));
    const runsWell = unit.state === 'active' && now - this.#since >= neededMs;
    if (!runsWell && (unit.state !== 'inactive' || unit.hasJob)) return;
    this.#isLooping = false;
    this.#ends = [];
  }
}
