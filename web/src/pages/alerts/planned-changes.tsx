// The reboot or installation that a host has announced, on its page.
import { Index } from 'solid-js';
import { freshValue } from '../../answers/answer.ts';
import { createRouteAnswer } from '../../answers/read.ts';
import { whenText } from '../../parts/format.ts';

const EVERY_MS = 10_000;

export function PlannedChanges(props: { hostId: string }) {
  const list = createRouteAnswer('GET /api/v1/alerts/planned', {
    call: () => ({ query: { host: props.hostId } }),
    everyMs: EVERY_MS,
  });
  return (
    <Index each={freshValue(list())?.planned}>
      {(change) => (
        <p class="notice" role="status">
          {change().text}. Its alerts are held until {whenText(change().untilMs)} at the latest.
        </p>
      )}
    </Index>
  );
}
