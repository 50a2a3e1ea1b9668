// Says that a restored cluster sends no messages yet, and lets an admin end that.
import { createSignal, Show } from 'solid-js';
import { type Json, messageOf, request } from '../../parts/api.ts';
import type { Polled } from '../../parts/polled.ts';
import { Problem } from '../../parts/problem.tsx';
import { may } from '../../store/session.ts';

export function MessageHold(props: { upkeep: Polled<Json<'Upkeep'>> }) {
  const [problem, setProblem] = createSignal('');
  async function release(): Promise<void> {
    if (!confirm('Send messages to the real receivers, also about the alerts that fire now?')) return;
    try {
      await request('DELETE /api/v1/upkeep/message-hold');
      await props.upkeep.load();
    } catch (error) {
      setProblem(`Messages are still held: ${messageOf(error)}.`);
    }
  }
  return (
    <Show when={props.upkeep.answer()?.holdsMessages}>
      <section class="notice message-hold" role="status">
        <p>
          <b>Nobody gets messages or heartbeats.</b> This cluster was restored from a backup, and may be only a trial.
          Messages begin when an agent of that backup reports, or when an admin confirms.
        </p>
        <Show when={may('admin')}>
          <button type="button" onClick={() => void release()}>
            Send messages
          </button>
        </Show>
      </section>
      <Problem text={problem()} tone="bad" />
    </Show>
  );
}
