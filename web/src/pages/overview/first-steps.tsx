// What a new installation still lacks. The steps tick themselves off, and go when all are done or an admin hides them.
import { createMemo, createSignal, Index, Show, untrack } from 'solid-js';
import { Dynamic } from 'solid-js/web';
import { link } from '../../frame/address.ts';
import { stored } from '../../frame/stored.ts';
import type { Json } from '../../parts/api.ts';
import { may } from '../../store/session.ts';
import { AddHostButton } from '../hosts/add-host.tsx';
import type { OverviewData } from './overview-data.ts';
import { toldOf } from './verdict.ts';

const KEY = 'vedette.hides-steps';

const [isHidden, setHidden] = createSignal(stored(() => localStorage.getItem(KEY)) !== null);

function hide(hides: boolean): void {
  stored(() => (hides ? localStorage.setItem(KEY, '') : localStorage.removeItem(KEY)));
  setHidden(hides);
}

const linkTo = (path: string, text: string) => () => (
  <a class="as-button" href={link(path)}>
    {text}
  </a>
);

function stepsOf(data: OverviewData, upkeep: Json<'Upkeep'>) {
  const receivers = data.receivers()?.receivers ?? [];
  const hosts = data.ofHosts().hosts.things.length;
  return [
    {
      title: 'Get told',
      text: 'By e-mail, in a chat, or on your phone.',
      action: linkTo('/alerts?tab=receivers', 'Add a receiver'),
      isDone: toldOf(receivers).length > 0,
    },
    {
      title: hosts === 0 ? 'Watch a host' : 'Watch another host',
      text: 'One command installs its agent.',
      action: AddHostButton,
      isDone: hosts > 1,
    },
    {
      title: 'Watch a site or scheduled job',
      text: 'A URL, a port, or a cron job that must call.',
      action: linkTo('/checks', 'Add a check'),
      isDone: (data.checks()?.checks.length ?? 0) > 0,
    },
    {
      title: 'Keep a backup',
      text: 'Of samples, settings and certificates, every night.',
      action: linkTo('/upkeep', 'Set up backups'),
      isDone: upkeep.backups.length > 0,
    },
    {
      title: 'Watch vedette itself',
      text: 'An outside service tells you if this server dies.',
      action: linkTo('/manual/receivers#heartbeats', 'Add a heartbeat'),
      isDone: receivers.some(({ kind }) => kind === 'heartbeat'),
    },
  ];
}

export function FirstSteps(props: { data: OverviewData; upkeep: Json<'Upkeep'> | undefined }) {
  const isKnown = () => (['hosts', 'checks', 'receivers'] as const).every(props.data.isKnown);
  // They stay while an answer is missing, and so does a dialog that one has opened.
  const steps = createMemo<ReturnType<typeof stepsOf>>(
    (before) => (isKnown() && props.upkeep ? stepsOf(props.data, props.upkeep) : before),
    [],
  );
  const done = () => steps().filter(({ isDone }) => isDone).length;
  return (
    <Show when={may('admin') && done() < steps().length}>
      <section
        class="first-steps"
        classList={{ card: !isHidden() }}
        data-answer={isKnown() && props.upkeep ? 'fresh' : 'old'}
      >
        <header>
          <Show when={!isHidden()}>
            <h2>First steps</h2>
            <span class="muted small">
              {done()} of {steps().length} done
            </span>
          </Show>
          <button type="button" class="plain small" onClick={() => hide(!isHidden())}>
            {isHidden() ? 'Show the first steps' : 'Hide the steps'}
          </button>
        </header>
        <Show when={!isHidden()}>
          <ol>
            <Index each={steps()}>
              {(step, at) => (
                <li data-done={step().isDone}>
                  <h3>
                    <i aria-hidden="true">{step().isDone ? '✓' : at + 1}</i>
                    {step().title}
                  </h3>
                  <p class="muted">{step().isDone ? 'Done.' : step().text}</p>
                  <Show when={!step().isDone}>
                    <Dynamic component={untrack(step).action} />
                  </Show>
                </li>
              )}
            </Index>
          </ol>
        </Show>
      </section>
    </Show>
  );
}
