// The services that the agent has found: links to their charts, and the steps that turn on the others. All texts come from the agent.
import { createMemo, For, Index, Show } from 'solid-js';
import { CopyCommand } from '../../../parts/copy-command.tsx';
import type { Host } from '../../../store/host.ts';
import './service-hints.css';
import { SERVICES } from './service-list.ts';

type Found = Host['services'][number];

const LIST = new Intl.ListFormat('en');

/** The port is named only if the host has several of its kind. */
function titleOf({ name, port }: Found, all: readonly Found[]): string {
  const title = SERVICES.find((known) => known.name === name)?.title ?? name;
  return port > 0 && all.some((other) => other.name === name && other.port !== port) ? `${title} ${port}` : title;
}

/** Services with the same state and remedy share a hint. */
function hintsOf(all: readonly Found[]) {
  const groups = new Map<string, Found[]>();
  for (const one of all.filter(({ state }) => state !== 'read')) {
    const key = JSON.stringify([one.state, one.remedy, one.remedy ? '' : one.reason]);
    groups.set(key, [...(groups.get(key) ?? []), one]);
  }
  return [...groups.values()].map((group) => {
    const [{ state, remedy }] = group as [Found];
    const names = LIST.format(group.map((one) => titleOf(one, all)));
    const verb = state === 'refused' ? 'cannot be read' : group.length === 1 ? 'runs here' : 'run here';
    const reasons = new Set(group.flatMap(({ reason }) => reason ?? []));
    return { state, remedy, text: `${names} ${verb}.`, reason: [...reasons].join(' ') };
  });
}

export function ServiceHints(props: { services: readonly Found[] }) {
  const hints = createMemo(() => hintsOf(props.services));
  const charted = createMemo(() =>
    SERVICES.filter(({ name }) => props.services.some((one) => one.name === name && one.state === 'read')),
  );
  // A service with a section has its reason there.
  const noted = () =>
    props.services.filter(
      ({ name, state, reason }) => state === 'read' && reason && !SERVICES.some((known) => known.name === name),
    );
  return (
    <div class="service-hints">
      <Show when={charted().length > 0}>
        <nav aria-label="Services" class="small">
          <span class="muted">Charts of</span>
          <For each={charted()}>
            {({ name, title }) => (
              <button type="button" onClick={() => document.getElementById(`service-${name}`)?.scrollIntoView()}>
                {title}
                <Show when={props.services.some((one) => one.name === name && one.down)}>
                  <b class="service-down"> down</b>
                </Show>
              </button>
            )}
          </For>
        </nav>
      </Show>
      <Index each={noted()}>
        {(one) => (
          <p class="service-note small">
            <b>{titleOf(one(), props.services)}:</b> <span class="muted">{one().reason}</span>
          </p>
        )}
      </Index>
      <Index each={hints()}>
        {(hint) => (
          <div class="card service-hint" data-state={hint().state}>
            <p>
              <b>{hint().text}</b> <span class="muted">{hint().reason}</span>
            </p>
            <Show when={hint().remedy}>{(remedy) => <CopyCommand text={remedy()} />}</Show>
          </div>
        )}
      </Index>
    </div>
  );
}
