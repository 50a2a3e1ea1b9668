// "This is normal" on the page of an alert, and the way back.
import { createSignal, Show } from 'solid-js';
import { lastValue } from '../../../answers/answer.ts';
import { createRouteAnswer } from '../../../answers/read.ts';
import { request } from '../../../parts/api.ts';
import { ChangeButton } from '../../../answers/change-button.tsx';
import { FormDialog } from '../../../parts/form-dialog.tsx';
import { whenText } from '../../../parts/format.ts';
import type { Alert } from '../../../store/alerts.ts';
import { may } from '../../../store/session.ts';
import { undoAcceptance } from '../accepted.tsx';
import type { AlertsData } from '../alerts-data.ts';

const EVERY_MS = 10_000;

export function Accept(props: { alert: Alert }) {
  const [isOpen, setOpen] = createSignal(false);
  const asked = createRouteAnswer('GET /api/v1/alerts/acceptable', {
    call: () => ({ query: { id: props.alert.id } }),
    everyMs: EVERY_MS,
  });
  const answer = () => lastValue(asked());
  const save = () => request('POST /api/v1/alerts/accept', { body: { id: props.alert.id } }).then(() => []);
  return (
    <>
      <Show when={answer()?.acceptable}>
        <button type="button" onClick={() => setOpen(true)}>
          This is normal
        </button>
      </Show>
      <Show when={isOpen()}>
        <FormDialog title="Accept this as normal" action="Accept" save={save} onClose={() => setOpen(false)}>
          <p>{answer()?.what}</p>
          <p class="muted">
            It is not told again. Anything else, and anything much worse, still is. You can undo this.
          </p>
        </FormDialog>
      </Show>
    </>
  );
}

/** Says who has accepted the alert. An acceptance that was undone leaves only the note about the end. */
export function AcceptedNote(props: { alert: Alert; data: AlertsData }) {
  const own = () => props.data.accepted().find(({ alert }) => alert === props.alert.id);
  return (
    <Show when={own()} fallback={props.alert.endNote && <p class="muted">It ended, because {props.alert.endNote}.</p>}>
      {(acceptance) => (
        <p role="status">
          Accepted as normal by {acceptance().by} at {whenText(acceptance().atMs)}.{' '}
          <Show when={may('operator')}>
            <ChangeButton send={() => undoAcceptance(acceptance().id)}>Undo</ChangeButton>
          </Show>
        </p>
      )}
    </Show>
  );
}
