// Loads values that the brokers have reduced to steps. Unlike live rows, they cost nothing while nobody looks at them.
import { type Accessor, createMemo } from 'solid-js';
import { type Answer, lastValue } from '../../answers/answer.ts';
import { createAnswer, type ReadOptions } from '../../answers/read.ts';
import type { TimeView } from '../../charts/time-view.ts';
import { isByMinutes, LONG_PATIENCE_MS } from '../../store/moment.ts';
import { serverNow } from '../../stream/connection.ts';
import { type PastRange, pastRange } from './past.ts';

/** The shortest step, in seconds. */
export const STEP = 5;
/** Also request this many seconds before the range, so that lines start at the left edge. */
const BEFORE = 60;
/** A live view asks a little more often than once a step, so that the time of the request does not look like a gap. */
const PAUSE_SHARE = 0.8;
/** A range that ended longer ago than this, in seconds, is requested only once. */
const SETTLED = 60;

export interface Stepped<Value> {
  readonly answer: Accessor<Answer<Value>>;
  /** The last value, even if it is old. */
  readonly value: Accessor<Value | undefined>;
}

interface SteppedOptions<Value> extends Pick<ReadOptions<Value>, 'doubt' | 'patienceMs'> {
  readonly isWanted?: Accessor<boolean>;
  readonly leastStep?: number | undefined;
  /** The seconds that are requested before the range. */
  readonly before?: number;
}

export function useStepped<Value>(
  view: Pick<TimeView, 'range' | 'isLive'>,
  ask: (range: PastRange, signal: AbortSignal) => Promise<Value>,
  { isWanted = () => true, leastStep = STEP, before = BEFORE, ...options }: SteppedOptions<Value> = {},
): Stepped<Value> {
  function neededRange(): PastRange {
    const [from, to] = view.range();
    return pastRange([from - before, to], isByMinutes(from), leastStep);
  }
  const length = createMemo(() => Math.round(view.range()[1] - view.range()[0]));
  const isSettled = () => !view.isLive() && view.range()[1] < serverNow() / 1000 - SETTLED;
  const answer = createAnswer({
    // A live range moves all the time, but stays the same question.
    input: () => (isWanted() ? (view.isLive() ? length() : neededRange()) : null),
    ask: (_, signal) => ask(neededRange(), signal),
    everyMs: () => (isSettled() ? Infinity : PAUSE_SHARE * 1000 * neededRange().step),
    patienceMs: LONG_PATIENCE_MS,
    keepsPrevious: true,
    ...options,
  });
  return { answer, value: createMemo(() => lastValue(answer())) };
}
