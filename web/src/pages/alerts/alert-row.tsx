// One line for an alert, or for a group of similar ones. It opens to show its children.
import { createMemo, type JSX, Show } from 'solid-js';
import { duration, whenText } from '../../parts/format.ts';
import { browserNow } from '../../parts/now.ts';
import type { Alert } from '../../store/alerts.ts';
import { hostName } from '../../store/host.ts';
import { serverNow } from '../../stream/connection.ts';
import { Acknowledge } from './acknowledge.tsx';
import { shownState } from './alert-facts.ts';
import { Severity } from './severity.tsx';

/** A group names this many of its other hosts. */
const NAMED = 3;

function othersText([first, ...others]: readonly Alert[]): string {
  const hosts = [...new Set(others.map(({ host }) => host))].filter((host) => host !== '' && host !== first?.host);
  if (hosts.length === 0) return '';
  return `also on ${hosts.slice(0, NAMED).map(hostName).join(', ')}${hosts.length > NAMED ? ', …' : ''}`;
}

function totalText(alerts: readonly Alert[]): string {
  const hosts = new Set(alerts.flatMap(({ host }) => host || [])).size;
  return `${alerts.length} alerts${hosts > 1 ? ` on ${hosts} hosts` : ''}`;
}

export function AlertRow(props: {
  alerts: readonly [Alert, ...Alert[]];
  isOpen: boolean;
  onToggle: () => void;
  children: JSX.Element;
}) {
  const first = () => props.alerts[0];
  const isGroup = () => props.alerts.length > 1;
  const state = createMemo(() => shownState(props.alerts.find(({ acknowledged }) => !acknowledged) ?? first()));
  const startMs = createMemo(() => Math.min(...props.alerts.map(({ firedMs, beganMs }) => firedMs || beganMs)));
  const age = () => {
    browserNow();
    return duration((state() === 'ended' ? first().sinceMs : serverNow()) - startMs());
  };
  function stateText(): string {
    if (state() === 'ended') return `ended ${whenText(first().sinceMs)}`;
    if (state() !== 'acknowledged') return state();
    return `✓ ${[...new Set(props.alerts.map(({ acknowledged }) => acknowledged?.by))].join(', ')}`;
  }
  return (
    <article class={isGroup() ? 'alert-group' : 'alert'} data-state={state()} data-host={first().hostId}>
      <div class="alert-row">
        <button type="button" aria-expanded={props.isOpen} onClick={() => props.onToggle()}>
          <Severity of={first().severity} />
          <span class="alert-text">
            <Show when={isGroup()}>
              <b class="total">{totalText(props.alerts)}</b> <span class="muted">such as</span>{' '}
            </Show>
            {first().text} <span class="muted small">{othersText(props.alerts)}</span>
          </span>
          <span class="alert-rule">{first().rule}</span>
          <span class="alert-state" title={state()}>
            {stateText()}
          </span>
          <time title={`since ${whenText(startMs())}`}>{age()}</time>
        </button>
        <Acknowledge alerts={props.alerts} />
      </div>
      <Show when={props.isOpen}>{props.children}</Show>
    </article>
  );
}
