// Draws an answer in each of its four states.
import { type Accessor, createMemo, type JSX, Show } from 'solid-js';
import { day, dayAndSecond, timeOfDay } from '../parts/format.ts';
import { type Answer, lastValue } from './answer.ts';
import { inLocalTime } from './local-times.ts';

const timeText = (ms: number): string => (day(ms) === day(Date.now()) ? timeOfDay(ms) : dayAndSecond(ms));

/** A sentence about an answer that is failed or old; '' if there is nothing to say. @param what such as "the silences". */
export function noteOf(answer: Answer<unknown>, what: string): string {
  if (!('reason' in answer) || answer.reason === '') return '';
  const reason = inLocalTime(answer.reason).replace(/\.$/, '');
  if (answer.state === 'failed') return `Could not load ${what}: ${reason}.`;
  if (answer.sinceMs === null) return `What is shown of ${what} may be old or incomplete: ${reason}.`;
  return `Could not update ${what} since ${timeText(answer.sinceMs)}: ${reason}.`;
}

/** Says why an answer is failed or old. `Answered` includes it. */
export function AnswerNote(props: { answer: Answer<unknown>; what: string }) {
  return (
    <Show when={noteOf(props.answer, props.what)}>
      {(text) => (
        <p class="notice answer-note" role={props.answer.state === 'failed' ? 'alert' : 'status'}>
          {text()}
        </p>
      )}
    </Show>
  );
}

export function Answered<Value>(props: {
  answer: Answer<Value>;
  /** Completes "Could not load …", such as "the silences". */
  what: string;
  /** True for a value with nothing to draw. Then `none` is drawn, but only while the answer is fresh. */
  isNone?: (value: Value) => boolean;
  none?: JSX.Element;
  /** Replaces the word "Loading". */
  loading?: JSX.Element;
  /** Is called once, and stays while values come and grow old. */
  children: (value: Accessor<Value>, isFresh: Accessor<boolean>) => JSX.Element;
}) {
  const answer = createMemo(() => props.answer);
  const isFresh = createMemo(() => answer().state === 'fresh');
  // What is being removed may still read the value.
  const value = createMemo<Value>((before) => ('value' in answer() ? lastValue(answer()) : before) as Value);
  const isNone = createMemo(() => 'value' in answer() && props.isNone?.(value()) === true);
  return (
    <>
      <AnswerNote answer={answer()} what={props.what} />
      <div class="answer" data-answer={answer().state}>
        <Show when={answer().state === 'loading'}>{props.loading ?? <p class="muted loading">Loading…</p>}</Show>
        <Show when={isNone() && isFresh()}>{props.none}</Show>
        <Show when={'value' in answer() && !isNone()}>{(_shown) => props.children(value, isFresh)}</Show>
      </div>
    </>
  );
}
