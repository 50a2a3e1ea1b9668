// Follows one service from look to look, and tells whether it restarts in a loop, has crashed and waits long for its restart, or hangs while it starts or stops.
//
// Invariants
//   1. Only systemd's own restarts count. `systemctl restart` sets their number to 0, and a timer or a socket does not raise it.
//   2. Restarts from before the first look count as one at most.
//   3. A loop that ends in `failed` lasts until the unit is repaired, so that its alert does not end while the unit is dead.
//   4. Ends that are a minute apart count only if they are known to be failures. A worker may end on purpose, to be started afresh.
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import type { UnitState } from './unit-state.ts';

const { loopEnds, loopWithinMs, loopLastsMs, plannedRunMs, calmMs, stuckMs } = limits.systemd;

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
  /** The look that has found the last end, counted or not. */
  #endSeenAt: Millis = Number.NEGATIVE_INFINITY;
  /** About when the run before the present one has ended, in systemd's time. */
  #endedAt = 0;
  #hasEndedLately = false;
  #isLooping = false;
  /** Since when it has been in this state of this run. */
  #since: Millis = 0;
  #isStuck = false;
  /** It lasts until the unit has come up again. */
  #isCrashed = false;
  /** Since the first look. */
  restarts = 0;

  /** Continues a loop that an earlier agent has found. */
  static ofLoop(gapMs: Millis, now: Millis): UnitHistory {
    const history = new UnitHistory();
    history.#isLooping = true;
    history.#ends = [now - gapMs, now];
    return history;
  }

  /** The longest time between its latest ends. */
  get gapMs(): Millis {
    return Math.max(0, ...this.#ends.map((at, index) => at - (this.#ends[index - 1] ?? at)));
  }

  get problem(): 'restarting' | 'crashed' | 'stuck' | null {
    if (this.#isLooping) return 'restarting';
    return this.#isCrashed ? 'crashed' : this.#isStuck ? 'stuck' : null;
  }

  /** False if nothing would be lost by forgetting it. */
  get isOfInterest(): boolean {
    return this.#ends.length > 0 || this.#hasEndedLately || this.#last?.state.endsWith('activating') === true;
  }

  /** @param hasCrashed true if the journal has a failure since the last look. */
  observe(unit: UnitState, now: Millis, hasCrashed: boolean): void {
    const last = this.#last;
    this.#last = unit;
    if (PROMPT.test(unit.name)) return;
    const all = this.#addedEnds(unit, last);
    this.restarts += all;
    const isFailure = isWaiting(unit) ? unit.hasFailed : unit.restartsOnFailure || hasCrashed;
    // `startedAt` also moves when the wait for a restart begins.
    const isPlanned =
      all > 0 && !isFailure && last !== null && (unit.startedAt - this.#endedAt) * 1000 >= all * plannedRunMs;
    const added = isPlanned ? 0 : all;
    if (all > 0 || endsOf(unit) === 0) this.#endedAt = unit.startedAt;
    if (all > 0) this.#endSeenAt = now;
    this.#hasEndedLately = now - this.#endSeenAt <= loopWithinMs;
    // A unit whose starts time out again and again has never come up.
    const isSameStart = unit.run === last?.run || (unit.state === 'activating' && unit.restarts > 0);
    if (unit.state !== last?.state || !isSameStart) this.#since = now;
    this.#isStuck = !this.#isLooping && isUnsettled(unit) && now - this.#since >= stuckMs;
    this.#isCrashed = isWaiting(unit)
      ? unit.hasFailed && unit.restartsLate
      : this.#isCrashed && unit.state === 'activating';
    if (this.#isStuck || (this.#isCrashed && !this.#isLooping)) this.#ends = [];
    else for (let end = 0; end < Math.min(added, loopEnds); end++) this.#ends.push(now);
    if (this.#isLooping) this.#followLoop(unit, now, isPlanned);
    else this.#findLoop(unit, last, now, added);
  }

  #addedEnds(unit: UnitState, last: UnitState | null): number {
    if (last === null) return unit.state === 'failed' ? 0 : Math.min(1, endsOf(unit));
    const isStartedByHand = unit.restarts < last.restarts;
    return isStartedByHand ? endsOf(unit) : Math.max(0, endsOf(unit) - endsOf(last));
  }

  #findLoop(unit: UnitState, last: UnitState | null, now: Millis, added: number): void {
    const isStopped = unit.state === 'inactive' && !unit.hasJob;
    this.#ends = isStopped ? [] : this.#ends.filter((at) => now - at <= loopWithinMs);
    const [first = now] = this.#ends;
    // With a long RestartSec, the unit is dead for long before its third run.
    const isShort = isWaiting(unit) && (last === null || isWaiting(last) || unit.endedAt - last.startedAt < SHORT_RUN);
    const needed = isShort && (unit.hasFailed || now - first <= GOOD_RUNS_APART_MS) ? loopEnds - 1 : loopEnds;
    this.#isLooping = added > 0 && unit.state !== 'failed' && this.#ends.length >= needed && now - first >= loopLastsMs;
  }

  #followLoop(unit: UnitState, now: Millis, isPlanned: boolean): void {
    this.#ends = this.#ends.slice(-2 * loopEnds);
    const neededMs = Math.min(loopWithinMs, Math.max(calmMs, 2 * this.gapMs));
    const calmSince = isPlanned ? (this.#ends.at(-1) ?? now) : unit.state === 'active' ? this.#since : now;
    const runsWell = now - calmSince >= neededMs;
    if (!runsWell && (unit.state !== 'inactive' || unit.hasJob)) return;
    this.#isLooping = false;
    this.#ends = [];
  }
}
