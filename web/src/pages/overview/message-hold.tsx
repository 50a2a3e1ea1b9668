// Says that a restored cluster writes to no other system yet, and lets an admin end that.
import { Show } from 'solid-js';
import { createChange } from '../../answers/change.ts';
import { request } from '../../parts/api.ts';
import { Problem } from '../../parts/problem.tsx';
import { may } from '../../store/session.ts';

const QUESTION =
  'Write to the real backups, remote write and Redis, and send messages to the real receivers, also about the alerts that fire now?';

export function MessageHold(props: { isHeld: boolean }) {
  const release = createChange(() => request('DELETE /api/v1/upkeep/message-hold'));
  return (
    <Show when={props.isHeld}>
      <section class="notice message-hold" role="status">
        <p>
          <b>Nobody gets messages or heartbeats, and no nightly backup is made.</b> This cluster was restored from a
          backup, and may be only a trial. Remote write and the copy in Redis wait, too. They all go on when an agent of
          that backup reports, or when an admin confirms.
        </p>
        <Show when={may('admin')}>
          <button
            type="button"
            aria-busy={release.isUnderWay()}
            onClick={() => confirm(QUESTION) && void release.run()}
          >
            End the hold
          </button>
        </Show>
      </section>
      <Problem text={release.problem()} tone="bad" />
    </Show>
  );
}
