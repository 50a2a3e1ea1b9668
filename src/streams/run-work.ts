// Runs work (core/base/work.ts) beside everything else that a process does, and stops it when nobody waits for it any more.
//
//   turn of the event loop:  | I/O, timers | work A, 5 ms | I/O, timers | work B, 5 ms | I/O, timers | work A …
//
// Invariants
//   1. All work on one clock shares the time of a turn. So a hundred queries delay an acknowledgement no more than one does.
//   2. Work that ends within its first slice does not wait behind long work. But many such pieces, like the queries of a round of rules,
//      follow each other without a turn of the event loop. So new work waits for the next turn once this one has become long.
//   3. Work gets more time only while turns stay long. After a burst of rows, their acknowledgements need several short turns.
import { cached } from '../core/base/cached.ts';
import { VedetteError } from '../core/base/errors.ts';
import type { Millis } from '../core/base/ids.ts';
import { limits } from '../core/base/limits.ts';
import { SLICE, type Work } from '../core/base/work.ts';
import { currentActivity, doing } from './activity.ts';
import type { Clock } from './time/clock.ts';

type TurnClock = Pick<Clock, 'monotonic' | 'defer'>;

/** Both return null while this turn has time left, and otherwise a promise of a later turn. */
interface Turns {
  forSlice(): Promise<void> | null;
  forNewWork(): Promise<void> | null;
}

const turnsByClock = new WeakMap<TurnClock, Turns>();
/** The units for a yield itself, which passes through every generator above it. */
const YIELD = 50;
const { busyShare, busyTurnMs, busyTurns } = limits.queries;
const { pauseMs } = limits.overload;

/** The function takes the length of each turn. It returns the time that work gets in the next one if the process stays busy, or else 0. */
function createBusyTime(): (lastMs: Millis) => Millis {
  let meanMs: Millis = 0;
  let givenMs: Millis = 0;
  return (lastMs) => {
    // The time that was given does not count, or work would keep the turns long by itself.
    const restMs = Math.max(0, lastMs - givenMs);
    // The bound keeps two pauses of any length from raising the mean that far.
    meanMs += (Math.min(restMs, 3 * pauseMs) - meanMs) / busyTurns;
    givenMs = Math.min(meanMs, restMs) < pauseMs ? 0 : Math.min(busyTurnMs, busyShare * lastMs);
    return givenMs;
  };
}

function createTurns(clock: TurnClock): Turns {
  const waiting: (() => void)[] = [];
  const starting: (() => void)[] = [];
  let beganAt: Millis | null = null;
  const busyTimeAfter = createBusyTime();
  let busyMs: Millis = 0;

  function begin(): Millis {
    const at = clock.monotonic();
    clock.defer(() => {
      const resume = waiting.shift();
      beganAt = resume === undefined && starting.length === 0 ? null : begin();
      busyMs = beganAt === null ? 0 : busyTimeAfter(beganAt - at);
      for (const start of starting.splice(0, limits.queries.startsPerTurn)) start();
      resume?.();
      // A busy process has few turns, so the time that one piece of work leaves must go to others.
      if (busyMs > 0) for (const other of waiting.splice(0, limits.queries.startsPerTurn)) other();
    });
    return at;
  }

  function after(usedMs: Millis, line: (() => void)[]): Promise<void> | null {
    beganAt ??= begin();
    return clock.monotonic() < beganAt + Math.max(usedMs, busyMs) ? null : new Promise((resolve) => line.push(resolve));
  }

  return {
    forSlice: () => after(limits.queries.turnMs, waiting),
    forNewWork: () => after(limits.queries.longTurnMs, starting),
  };
}

/**
 * Takes the units of work since its last call. Returns null to go on, or a promise to wait for. The promise is rejected if the work is no
 * longer wanted.
 */
export type Pace = (units: number) => Promise<void> | null;

/** @param signal its reason is the error with which the work ends. */
export function createPace(clock: TurnClock, signal?: AbortSignal): Pace {
  const turns = cached(turnsByClock, clock, createTurns);
  const activity = currentActivity();
  let units = 0;
  let isNew = true;
  function resume(): void {
    doing(activity);
    signal?.throwIfAborted();
  }
  return (more) => {
    if (activity !== 'other') doing(activity);
    units += more + YIELD;
    const wasNew = isNew;
    isNew = false;
    if (units < SLICE) return wasNew ? (turns.forNewWork()?.then(resume) ?? null) : null;
    units = 0;
    if (signal?.aborted === true) return Promise.reject(signal.reason);
    return turns.forSlice()?.then(resume) ?? null;
  };
}

export async function runPaced<T>(work: Work<T>, pace: Pace): Promise<T> {
  for (let next = work.next(); ; next = work.next()) {
    if (next.done === true) return next.value;
    const wait = pace(next.value);
    if (wait !== null) await wait;
  }
}

/** @throws the errors of the work, and the reason of `signal` once that is aborted. */
export const runWork = <T>(work: Work<T>, clock: TurnClock, signal?: AbortSignal): Promise<T> =>
  signal?.aborted === true ? Promise.reject(signal.reason) : runPaced(work, createPace(clock, signal));

/** The reason with which servers abort the signal of a call. */
export const callerLeft = (): VedetteError => new VedetteError('ABORTED', 'query was canceled: the caller has left');

/** A query listens once for each broker that it asks. They share one listener, because Node.js warns of more than ten. */
const listeners = new WeakMap<AbortSignal, Set<() => void>>();

function callListeners(this: AbortSignal): void {
  for (const call of listeners.get(this) ?? []) call();
}

/** Calls `listener` when `signal` is aborted; at once, if it already is. @returns a function that stops listening. */
export function whenAborted(signal: AbortSignal | undefined, listener: (reason: unknown) => void): () => void {
  if (signal?.aborted === true) listener(signal.reason);
  if (signal === undefined || signal.aborted) return () => {};
  const call = () => listener(signal.reason);
  const calls = cached(listeners, signal, () => new Set()).add(call);
  signal.addEventListener('abort', callListeners);
  return () => {
    if (!calls.delete(call) || calls.size > 0) return;
    listeners.delete(signal);
    signal.removeEventListener('abort', callListeners);
  };
}

export interface Deadline {
  readonly timeoutMs: Millis;
  /** Creates the error for a timeout. */
  readonly timedOut: () => VedetteError;
  /** The signal of the caller. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * Gives `run` a signal that is aborted at the deadline, when the caller leaves, or when `run` fails, so that its other branches stop, too.
 * Rejects at that moment, even if `run` is waiting for something that does not know the signal.
 */
export function withDeadline<T>(
  clock: Clock,
  { timeoutMs, timedOut, signal }: Deadline,
  run: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const own = new AbortController();
  let release = () => {};
  return new Promise<T>((resolve, reject) => {
    const stop = (reason: unknown) => {
      own.abort(reason);
      reject(reason);
    };
    const timer = clock.after(Math.max(0, timeoutMs), () => stop(timedOut()));
    const stopListening = whenAborted(signal, stop);
    release = () => {
      timer.cancel();
      stopListening();
    };
    if (timeoutMs <= 0) stop(timedOut());
    if (!own.signal.aborted) run(own.signal).then(resolve, stop);
  }).finally(() => release());
}
