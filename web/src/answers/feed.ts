// Turns what a subscription delivers into an answer.
import { type Accessor, batch, createMemo, createSignal } from 'solid-js';
import { duration } from '../parts/format.ts';
import { browserNow } from '../parts/now.ts';
import { linkState } from '../stream/connection.ts';
import { type Answer, answerOf, isSameAnswer, serversDoubt } from './answer.ts';
import type { ReadOptions } from './read.ts';

export interface Feed<Value> extends Accessor<Answer<Value>> {
  readonly take: (value: Value) => void;
  /** The answer is old or failed until the next value. */
  readonly fail: (reason: string) => void;
  /** Forgets the value. Call it when the subscription is for something else. */
  readonly reset: () => void;
}

/** @param silentMs the longest time between two values of a healthy stream. Infinity for one that sends only changes. */
export function createFeed<Value>(
  silentMs: number | Accessor<number>,
  doubt: ReadOptions<Value>['doubt'] = serversDoubt,
): Feed<Value> {
  const [last, setLast] = createSignal<{ value: Value; atMs: number; doubt: string | undefined }>();
  const [failure, setFailure] = createSignal<string | null>(null);
  const [openedMs, setOpenedMs] = createSignal(Date.now());
  function problem(): string | null {
    if (failure() !== null) return failure();
    if (linkState() === 'lost') return 'the connection is lost';
    const limitMs = typeof silentMs === 'number' ? silentMs : silentMs();
    return browserNow() - (last()?.atMs ?? openedMs()) > limitMs ? `nothing arrived within ${duration(limitMs)}` : null;
  }
  const answer = createMemo(() => answerOf(last(), problem()), undefined, { equals: isSameAnswer });
  return Object.assign(answer, {
    take: (value: Value) =>
      batch(() => {
        setLast({ value, atMs: Date.now(), doubt: doubt(value) });
        setFailure(null);
      }),
    fail: (reason: string) => void setFailure(reason),
    reset: () =>
      batch(() => {
        setLast(undefined);
        setFailure(null);
        setOpenedMs(Date.now());
      }),
  });
}
