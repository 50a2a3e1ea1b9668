// One line for an alert, which leads to its page; or for a group of similar ones, which opens to show them.
import { createMemo, type JSX, Show } from 'solid-js';
import { link } from '../../frame/address.ts';
import { duration, whenText } from '../../parts/format.ts';
import { browserNow } from '../../parts/now.ts';
import type { Alert } from '../../store/alerts.ts';
import { serverNow } from '../../stream/connection.ts';
import { Acknowledge } from './acknowledge.tsx';
import { alertAddress } from './alert-address.ts';
import { memberName, shownState, type Similar } from './alert-facts.ts';
import { Severity } from './severity.tsx';

/** A closed group names this many members. */
const NAMED = 20;

function membersText(alerts: Similar, titleOf: (alert: Alert) => string | undefined): string {
  const names = alerts.slice(0, NAMED).map((alert) => memberName(alert, alerts, titleOf(alert)));
  return `${names.join(', ')}${alerts.length > NAMED ? ` and ${alerts.length - NAMED} more` : ''}`;
}

const stateOf = (alerts: Similar): string => shownState(alerts.find(({ acknowledged }) => !acknowledged) ?? alerts[0]);

function Cells(props: { alerts: Similar; children: JSX.Element }) {
  const first = () => props.alerts[0];
  const state = createMemo(() => stateOf(props.alerts));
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
    <>
      <Severity of={first().severity} />
      <span class="alert-text">{props.children}</span>
      <span class="alert-rule">{first().rule}</span>
      <span class="alert-state" title={first().acknowledged?.note ?? state()}>
        {stateText()}
      </span>
      <time title={`since ${whenText(startMs())}`}>{age()}</time>
    </>
  );
}

export const AlertRow = (props: { alert: Alert }) => (
  <article class="alert" data-state={shownState(props.alert)} data-host={props.alert.hostId}>
    <div class="alert-row">
      <a class="alert-cells" href={link(alertAddress(props.alert))}>
        <Cells alerts={[props.alert]}>{props.alert.text}</Cells>
      </a>
      <Acknowledge alerts={[props.alert]} />
    </div>
  </article>
);

/** @param props.noun what its members are, such as `jobs`. */
export const AlertGroup = (props: {
  alerts: Similar;
  noun: string;
  titleOf: (alert: Alert) => string | undefined;
  isOpen: boolean;
  onToggle: () => void;
  children: JSX.Element;
}) => (
  <article class="alert-group" data-state={stateOf(props.alerts)}>
    <div class="alert-row">
      <button type="button" class="alert-cells" aria-expanded={props.isOpen} onClick={() => props.onToggle()}>
        <Cells alerts={props.alerts}>
          <b class="total">
            {props.alerts.length} {props.noun}
          </b>{' '}
          {membersText(props.alerts, props.titleOf)}
          <small class="muted">such as {props.alerts[0].text}</small>
        </Cells>
      </button>
      <Acknowledge alerts={props.alerts} />
    </div>
    <Show when={props.isOpen}>{props.children}</Show>
  </article>
);
