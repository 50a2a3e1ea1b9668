// The list of what people have accepted as normal.
import { For, Show } from 'solid-js';
import { Answered } from '../../answers/answered.tsx';
import { unlessGone } from '../../answers/change.ts';
import { request } from '../../parts/api.ts';
import { ChangeButton } from '../../answers/change-button.tsx';
import { whenText } from '../../parts/format.ts';
import { may } from '../../store/session.ts';
import type { AlertsData } from './alerts-data.ts';

export const undoAcceptance = (id: string) =>
  request('DELETE /api/v1/alerts/accepted/{id}', { params: { id } }).catch(unlessGone);

export function Accepted(props: { data: AlertsData }) {
  return (
    <section class="card alert-list accepted" aria-label="Accepted as normal">
      <header>
        <h2>Accepted as normal</h2>
        <p>These problems raise no alert, unless they get much worse.</p>
      </header>
      <Answered
        answer={props.data.answers.accepted()}
        what="the accepted problems"
        isNone={({ accepted }) => accepted.length === 0}
        none={<p class="empty muted">Nothing is accepted as normal.</p>}
      >
        {(list) => (
          <For each={list().accepted}>
            {(one) => (
              <div class="line">
                <p>
                  {one.what}{' '}
                  <span class="muted">
                    · by {one.by}, {whenText(one.atMs)}
                  </span>
                </p>
                <Show when={may('operator')}>
                  <ChangeButton aria-label={`Undo: ${one.what}`} send={() => undoAcceptance(one.id)}>
                    Undo
                  </ChangeButton>
                </Show>
              </div>
            )}
          </For>
        )}
      </Answered>
    </section>
  );
}
