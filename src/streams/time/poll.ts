// Periodic work that waits for I/O. Its rounds never overlap.
//
//   everyMs:  tick, tick, tick ─▶ exhaustMap(round)
//   pauseMs:  round ─▶ pause ─▶ round
//
// A round handles its own failures. One that rejects is an unhandled rejection, like any other bug.
import { exhaustMap, Observable } from 'rxjs';
import type { Millis } from '../../core/base/ids.ts';
import { Channel, consume } from '../channel.ts';
import type { Clock, Timer } from './clock.ts';
import { repeat } from './repeat.ts';

// RxJS's `from` would end the stream at a rejection, and throw it from a real timer.
const untilSettled = (promise: Promise<unknown>): Observable<never> =>
  new Observable((subscriber) => void promise.finally(() => subscriber.complete()));

/** Returns a function that begins `work`, unless it is still running. */
export function unlessBusy<Input = void>(work: (input: Input) => Promise<unknown>): (input: Input) => void {
  const calls = new Channel<Input>();
  consume(calls.pipe(exhaustMap((input) => untilSettled(work(input)))), {});
  return (input) => calls.next(input);
}

export type Schedule<Result> =
  /** Rounds are due as with `repeat`. One that is due while another runs is left out. */
  | { readonly everyMs: Millis; readonly first?: 'now' }
  /** The pause begins when a round ends. `first` is the delay of the first round. */
  | { readonly pauseMs: (result: Result) => Millis; readonly first: 'now' | Millis };

export interface Polling {
  /** Begins no more rounds, and aborts the signal of the one that runs. */
  readonly stop: () => void;
}

export function poll<Result>(
  clock: Clock,
  schedule: Schedule<Result>,
  round: (signal: AbortSignal) => Promise<Result>,
): Polling {
  const stopping = new AbortController();
  const { signal } = stopping;
  let timer: Timer | undefined;

  async function runAndPause(pauseMs: (result: Result) => Millis): Promise<void> {
    const result = await round(signal);
    if (!signal.aborted) timer = clock.after(pauseMs(result), begin);
  }

  const begin: () => void =
    'everyMs' in schedule ? unlessBusy(() => round(signal)) : () => void runAndPause(schedule.pauseMs);
  if (schedule.first === 'now') begin();
  else if (schedule.first !== undefined) timer = clock.after(schedule.first, begin);
  if ('everyMs' in schedule) timer = repeat(clock, schedule.everyMs, begin);
  return {
    stop() {
      stopping.abort();
      timer?.cancel();
    },
  };
}
