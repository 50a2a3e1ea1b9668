// The top of a host's page, which all tabs share: name, state, silences, facts and alerts.
import { Index, Show } from 'solid-js';
import { labelsOfHost } from '../../../../src/core/data/model/labels.ts';
import { AnswerNote } from '../../answers/answered.tsx';
import { HostChanges } from '../../explain/alert-changes.tsx';
import { go, hostPath, link } from '../../frame/address.ts';
import { DeleteHost } from '../../parts/delete-host.tsx';
import { duplicatesText, rejectionText, StateMark, stateOf, stateText, toneOf } from '../../parts/host-state.tsx';
import { hostName } from '../../store/host.ts';
import { AlertsHere } from '../alerts/alerts-here.tsx';
import { HostSilence } from '../alerts/host-silence.tsx';
import { PlannedChanges } from '../alerts/planned-changes.tsx';
import { Facts, OtherNames } from './facts.tsx';
import { Presence } from './presence.tsx';
import type { ShownHost } from './shown-host.ts';

/** The name is in the heading, and the others are among the facts. */
const AGENTS_LABELS = ['host.name', 'os.type', 'host.arch'];

export function HostHead(props: { host: ShownHost }) {
  const { id, broker, source, view, newestRow } = props.host;
  const labels = () =>
    Object.entries(source.host()?.labels ?? {}).flatMap(([name, value]) =>
      AGENTS_LABELS.includes(name) ? [] : `${name}=${value}`,
    );
  function notices(): string[] {
    const host = source.host();
    return [rejectionText(host) || (host && duplicatesText(host)), source.problem()].flatMap((text) => text || []);
  }
  return (
    <>
      <div class="head host-head">
        <a href={link(broker === '' ? '/hosts' : '/cluster')} class="muted">
          {broker === '' ? 'Hosts' : 'Cluster'}
        </a>
        <span class="muted">/</span>
        <h1>{broker || hostName(id)}</h1>
        <Show when={source.host()}>
          {(host) => (
            <>
              <span
                class="pill"
                data-tone={toneOf(stateOf(host()))}
                data-state={stateOf(host())}
                data-answer={source.answer().state}
              >
                <StateMark state={stateOf(host())} />
                {stateText(host(), (newestRow() ?? 0) * 1000) || 'online'}
              </span>
              <Index each={labels()}>
                {(label) => (
                  <a
                    class="pill"
                    href={link(`/hosts?q=${encodeURIComponent(label())}`)}
                    title={`Hosts with ${label()}`}
                  >
                    {label()}
                  </a>
                )}
              </Index>
              <div class="controls">
                <HostSilence hostId={id} labels={labelsOfHost(host())} />
                <Show
                  when={
                    ['offline', 'quiet'].includes(stateOf(host())) || (stateOf(host()) === 'removed' && host().sameAs)
                  }
                >
                  <DeleteHost host={host()} onDeleted={() => go('/hosts')}>
                    Delete
                  </DeleteHost>
                </Show>
              </div>
            </>
          )}
        </Show>
      </div>
      <Show when={source.host()}>{(host) => <Facts host={host()} table={props.host.values()} />}</Show>
      <Show when={source.host()}>{(host) => <OtherNames host={host()} />}</Show>
      <Show when={broker === '' && source.host()}>{(host) => <Presence host={host()} onChoose={view.zoom} />}</Show>
      <AnswerNote answer={source.answer()} what="this host" />
      <PlannedChanges hostId={id} isHostFresh={source.answer().state === 'fresh'} />
      <AlertsHere path={hostPath(id)} />
      <HostChanges hostId={id} />
      <Index each={notices()}>
        {(text) => (
          <p class="notice" role="status">
            {text()}
          </p>
        )}
      </Index>
    </>
  );
}
