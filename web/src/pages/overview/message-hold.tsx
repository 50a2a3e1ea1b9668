// Says that a restored cluster sends no messages yet, and lets an admin end that.
import { Show } from 'solid-js';
import { createChange } from '../../answers/change.ts';
import { request } from '../../parts/api.ts';
import { Problem } from '../../parts/problem.tsx';
import { may } from '../../store/session.ts';

const QUESTION = 'Send messages to the real receivers, also about the alerts that fire now?';

export function MessageHold(props: { isHeld: boolean }) {
  const release = createChange(() => request('DELETE /api/v1/upkeep/message-hold'));
  return (
    <Show when={props.isHeld}>
      <section class="notice message-hold" role="status">
        <p>
          <b>Nobody gets messages or heartbeats.</b> This cluster was restored from a backup, and may be only a trial.
          Messages begin when an agent of that backup reports, or when an admin confirms.
        </p>
        <Show when={may('admin')}>
          <button
            type="button"
            aria-busy={release.isUnderWay()}
            onClick={() => confirm(QUESTION) && void release.run()}
          >
            Send messages
          </button>
        </Show>
      </section>
      <Problem text={release.problem()} tone="bad" />
    </Show>
  );
}
