// A button that deletes an offline host, after a confirmation.
import { createSignal, type JSX, onMount, Show } from 'solid-js';
import { Portal } from 'solid-js/web';
import { createChange, unlessGone } from '../answers/change.ts';
import { request } from './api.ts';
import { Problem } from './problem.tsx';
import { may } from '../store/session.ts';
import { type Host, hostName } from '../store/host.ts';

interface DeleteHostProps {
  readonly host: Pick<Host, 'hostId' | 'formerNames' | 'exporters'>;
  readonly onDeleted: () => void;
}

export function DeleteHost(props: DeleteHostProps & { class?: string; children: JSX.Element }) {
  const [isConfirming, setConfirming] = createSignal(false);
  return (
    <Show when={may('admin')}>
      <button
        type="button"
        class={props.class}
        aria-label={`Delete ${props.host.hostId}`}
        title={`Delete ${props.host.hostId}`}
        onClick={() => setConfirming(true)}
      >
        {props.children}
      </button>
      <Show when={isConfirming()}>
        {/* The dialog is not inside the row, because rows may be sorted again while it is open. */}
        <Portal>
          <ConfirmDialog host={props.host} onDeleted={props.onDeleted} onClose={() => setConfirming(false)} />
        </Portal>
      </Show>
    </Show>
  );
}

function ConfirmDialog(props: DeleteHostProps & { onClose: () => void }) {
  let dialog!: HTMLDialogElement;
  const deletion = createChange(() =>
    request('DELETE /api/v1/hosts/{id}', { params: { id: props.host.hostId } }).catch(unlessGone),
  );
  const otherNames = () =>
    [...(props.host.formerNames ?? []), ...(props.host.exporters ?? [])].map(hostName).join(', ');
  onMount(() => dialog.showModal());

  async function remove(event: Event): Promise<void> {
    event.preventDefault();
    if ((await deletion.run()) === undefined) return;
    dialog.close();
    props.onDeleted();
  }

  return (
    <dialog ref={dialog} onClose={() => props.onClose()}>
      <h2>Delete {hostName(props.host.hostId)}?</h2>
      <p>This also deletes all samples that are stored under this name. If the host reports again, it reappears.</p>
      <p>
        Their bytes leave the disks when their files expire, by default after 400 days. Backups keep them, but an export
        loses them at its next run.
      </p>
      <Show when={otherNames()}>
        {(names) => <p>Its other names keep their samples until you delete them, too: {names()}.</p>}
      </Show>
      <Problem text={deletion.problem()} />
      <form method="dialog" onSubmit={(event) => void remove(event)}>
        <button type="button" onClick={() => dialog.close()}>
          Cancel
        </button>
        <button type="submit" class="primary" aria-busy={deletion.isUnderWay()}>
          Delete
        </button>
      </form>
    </dialog>
  );
}
