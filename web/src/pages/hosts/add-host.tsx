// The dialog "Add a host": commands to copy, which install an agent on a host.
import { createResource, createSignal, Match, onMount, Show, Switch } from 'solid-js';
import { Portal } from 'solid-js/web';
import { dashboardUrl } from '../../frame/address.ts';
import { request } from '../../parts/api.ts';
import { CopyCommand } from '../../parts/copy-command.tsx';
import { may } from '../../store/session.ts';
import { installScript } from './install-script.ts';
import './add-host.css';

const isLocal = (address: string) => /^(127\.|localhost|\[::1\])/.test(address);

export function AddHostSteps() {
  const [install] = createResource(() => request('GET /api/v1/install'));
  const [token, setToken] = createSignal('');
  const [problem, setProblem] = createSignal('');

  async function createToken(): Promise<void> {
    try {
      setToken((await request('POST /api/v1/tokens', { body: { role: 'agent', name: 'Add a host' } })).token);
      setProblem('');
    } catch (error) {
      setProblem((error as Error).message);
    }
  }

  return (
    <Switch>
      <Match when={install.error}>
        <p class="notice">{(install.error as Error).message}</p>
      </Match>
      <Match when={install()}>
        {(info) => (
          <>
            <Show
              when={info().authority === null || token() !== ''}
              fallback={
                <>
                  <p class="muted">
                    Agents need a token; one is enough for all of them. Create it to see the commands that install an
                    agent.
                  </p>
                  <Show when={may('admin')} fallback={<p class="muted">Only an admin can do that.</p>}>
                    <button type="button" class="primary" onClick={() => void createToken()}>
                      Create a token
                    </button>
                  </Show>
                </>
              }
            >
              <p class="muted">
                {info().processors.length > 0
                  ? 'Run this on each host that you want to watch. It downloads vedette, and installs an agent as a service.'
                  : 'Run this in a checkout of vedette, on the host that you want to watch.'}
              </p>
              <CopyCommand text={installScript(info(), token(), dashboardUrl)} />
            </Show>
            <Show when={problem()}>
              <p class="notice" role="alert">
                {problem()}
              </p>
            </Show>
            <Show when={info().brokers.every(isLocal)}>
              <p class="muted small">
                The brokers listen only on this host. To watch others, start the brokers with addresses that those can
                reach.
              </p>
            </Show>
          </>
        )}
      </Match>
    </Switch>
  );
}

export function AddHostButton() {
  const [isOpen, setOpen] = createSignal(false);
  return (
    <>
      <button type="button" onClick={() => setOpen(true)}>
        Add a host
      </button>
      <Show when={isOpen()}>
        <AddHostDialog onClose={() => setOpen(false)} />
      </Show>
    </>
  );
}

function AddHostDialog(props: { onClose: () => void }) {
  let dialog!: HTMLDialogElement;
  onMount(() => dialog.showModal());
  return (
    <Portal>
      <dialog class="add-host" ref={dialog} onClose={() => props.onClose()}>
        <h2>Add a host</h2>
        <AddHostSteps />
        <div class="choices-row">
          <button type="button" onClick={() => dialog.close()}>
            Close
          </button>
        </div>
      </dialog>
    </Portal>
  );
}
