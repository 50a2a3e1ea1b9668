// The annotations of some hosts in a range and shortly before it, such as upgrades and deploys.
import { For, Show } from 'solid-js';
import { lastValue } from '../answers/answer.ts';
import { AnswerNote } from '../answers/answered.tsx';
import { createRouteAnswer } from '../answers/read.ts';
import { hostName } from '../store/host.ts';

const BEFORE_MS = 15 * 60_000;
const LISTED_MAX = 5;

export function RecentChanges(props: {
  range: readonly [number, number];
  /** Names or globs. Empty for all hosts. */
  hosts: readonly string[];
  timeText: (ms: number) => string;
}) {
  const answer = createRouteAnswer('GET /api/v1/annotations', {
    call() {
      const [start, end] = props.range;
      return {
        query: { start: `${start - BEFORE_MS}`, end: `${end}`, hosts: props.hosts.join(), limit: `${LISTED_MAX}` },
      };
    },
    // The list is incomplete whenever it has reached its limit.
    doubt: () => undefined,
  });
  const annotations = () => lastValue(answer())?.annotations ?? [];
  return (
    <Show when={annotations().length > 0} fallback={<AnswerNote answer={answer()} what="the upgrades and deploys" />}>
      <ul class="recent-changes" aria-label="Annotations">
        <For each={annotations()}>
          {({ atMs, text, hosts }) => (
            <li>
              <span class="muted">{props.timeText(atMs)}</span> <bdi>{text}</bdi>{' '}
              <span class="muted">{hosts.slice(0, 3).map(hostName).join(', ')}</span>
            </li>
          )}
        </For>
        <Show when={lastValue(answer())?.complete === false}>
          <li class="muted">The charts show more.</li>
        </Show>
      </ul>
    </Show>
  );
}
