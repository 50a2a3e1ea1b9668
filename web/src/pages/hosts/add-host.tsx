// The dialog "Add a host": choices for an agent, and the commands that install it.
import { createMemo, createSignal, For, onMount, Show } from 'solid-js';
import { Portal } from 'solid-js/web';
import { type HostAgent, rightsOfHost } from '../../../../src/core/features/sign-on/host-token.ts';
import { Answered } from '../../answers/answered.tsx';
import { createChange } from '../../answers/change.ts';
import { createRouteAnswer } from '../../answers/read.ts';
import { dashboardUrl } from '../../frame/address.ts';
import { messageOf, request } from '../../parts/api.ts';
import { CopyCommand } from '../../parts/copy-command.tsx';
import { Field, labelsIn } from '../../parts/form-dialog.tsx';
import { ManualLink } from '../../parts/manual-link.tsx';
import { Notice, Problem } from '../../parts/problem.tsx';
import { may } from '../../store/session.ts';
import { createTokenMaker } from '../settings/lost-tokens.ts';
import { agentFlags, BOXES } from './agent-choices.ts';
import { type Install, installScript } from './install-script.ts';
import './add-host.css';

const isLocal = (address: string) => /^(127\.|localhost|\[::1\])/.test(address);

/** The brokers refuse a longer name. */
const TOKEN_NAME_MAX = 100;

const tokenNameOf = (host: string): string => `agent of ${host}`.slice(0, TOKEN_NAME_MAX);

function Commands(props: { install: Install; agent: HostAgent; flags: readonly string[] }) {
  /** By their rights, so that the commands never have a token for another name or other labels. */
  const [tokens, setTokens] = createSignal<ReadonlyMap<string, string>>(new Map());
  const token = () => tokens().get(JSON.stringify(rightsOfHost(props.agent))) ?? '';
  let place!: HTMLDivElement;

  const makeToken = createTokenMaker();
  const creation = createChange(async (agent: HostAgent) => {
    const rights = rightsOfHost(agent);
    const body = { role: 'agent', name: tokenNameOf(agent.name), ...rights } as const;
    const created = await makeToken(body, () => request('POST /api/v1/tokens', { body }));
    setTokens(new Map(tokens()).set(JSON.stringify(rights), created.token));
    place.querySelector<HTMLElement>('.command button')?.focus();
  });

  const hasArchive = () => props.install.processors.length > 0;
  const script = () => installScript(props.install, token(), dashboardUrl, props.flags);
  return (
    <div class="add-host-steps" ref={place}>
      <Show
        when={props.install.authority === null || token() !== ''}
        fallback={
          <>
            <p class="muted">
              <Show
                when={props.agent.name !== ''}
                fallback="Enter a name. The commands need a token, which serves only that host."
              >
                The commands need a token, which serves only this host. Under Settings, it will be called “
                <bdi>{tokenNameOf(props.agent.name)}</bdi>”.
              </Show>
            </p>
            <Show when={may('admin')} fallback={<p class="muted">Only an admin can create one.</p>}>
              <button
                type="button"
                class="primary"
                disabled={props.agent.name === ''}
                aria-busy={creation.isUnderWay()}
                onClick={() => void creation.run(props.agent)}
              >
                Create a token
              </button>
            </Show>
          </>
        }
      >
        <p class="muted">
          {hasArchive()
            ? 'Copy the commands, and paste them into a shell on the host. They download vedette, and install an agent as a service.'
            : 'Run this in a checkout of vedette, on the host that you want to watch.'}
        </p>
        <CopyCommand text={script()} summary={script().includes('\n') ? 'Show the commands' : ''} />
      </Show>
      <Problem text={creation.problem()} />
    </div>
  );
}

export function AddHostSteps() {
  const install = createRouteAnswer('GET /api/v1/install');
  const [name, setName] = createSignal('');
  const [labels, setLabels] = createSignal('');
  const [ticked, setTicked] = createSignal(BOXES.flatMap(({ id, off }) => (off === undefined ? [] : id)));
  const tick = (id: string, isOn: boolean) =>
    setTicked(isOn ? [...ticked(), id] : ticked().filter((one) => one !== id));
  const chosen = createMemo(() => {
    try {
      const agent = { name: name().trim(), labels: labelsIn(labels()), runsChecks: ticked().includes('checks') };
      return { agent, flags: agentFlags({ ...agent, ticked: ticked() }), problem: '' };
    } catch (error) {
      return { agent: { name: '', labels: {}, runsChecks: false }, flags: [], problem: messageOf(error) };
    }
  });
  return (
    <Answered answer={install()} what="the commands">
      {(info) => (
        <div class="add-host-steps fields">
          <div class="pair">
            <Field
              label="Name"
              hint={info().authority === null ? "the host's own name" : 'web-1'}
              value={name()}
              onInput={setName}
            />
            <Field label="Labels" hint="none; or role=db, env=prod" value={labels()} onInput={setLabels} />
          </div>
          <fieldset>
            <legend class="unseen">What the agent does</legend>
            <For each={BOXES}>
              {({ id, label, about }) => (
                <label>
                  <input
                    type="checkbox"
                    checked={ticked().includes(id)}
                    onChange={(event) => tick(id, event.currentTarget.checked)}
                  />
                  <div>
                    {label} <span class="muted">· {about}</span>
                  </div>
                </label>
              )}
            </For>
          </fieldset>
          <Notice text={chosen().problem} />
          {/* It stays mounted, because it has the tokens. */}
          <div hidden={chosen().problem !== ''}>
            <Commands install={info()} agent={chosen().agent} flags={chosen().flags} />
          </div>
          <p class="muted small">
            <Show when={info().brokers.every(isLocal)}>
              The brokers listen only on this host. To watch others, start the brokers with addresses that those can
              reach.{' '}
            </Show>
            <ManualLink page="install#agents" />
          </p>
        </div>
      )}
    </Answered>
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
      <dialog class="add-host" aria-label="Add a host" ref={dialog} onClose={() => props.onClose()}>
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
