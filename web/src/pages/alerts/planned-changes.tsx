// The reboot or installation that a host has announced, on its page.
import { Index, Show } from 'solid-js';
import { freshValue } from '../../answers/answer.ts';
import { AnswerNote } from '../../answers/answered.tsx';
import { createRouteAnswer } from '../../answers/read.ts';
import { whenText } from '../../parts/format.ts';

const EVERY_MS = 10_000;

/** @param props.isHostFresh false if the page already has a note about the host. */
export function PlannedChanges(props: { hostId: string; isHostFresh: boolean }) {
  const list = createRouteAnswer('GET /api/v1/alerts/planned', {
    call: () => ({ query: { host: props.hostId } }),
    everyMs: EVERY_MS,
  });
  return (
    <>
      <Show when={props.isHostFresh}>
        <AnswerNote answer={list()} what="the planned changes" />
      </Show>
      <Index each={freshValue(list())?.planned}>
        {(change) => (
          <p class="notice" role="status">
            {change().text}. Its alerts are held until {whenText(change().untilMs)} at the latest.
          </p>
        )}
      </Index>
    </>
  );
}
