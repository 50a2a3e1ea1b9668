// An open alert: why it matters, who knows of it, and the values that led to it.
import { For, type JSX, Show } from 'solid-js';
import { AlertChanges } from '../../explain/alert-changes.tsx';
import { link } from '../../frame/address.ts';
import { labelsText } from '../../parts/form-dialog.tsx';
import { spanText, whenText } from '../../parts/format.ts';
import { activeAlerts, type Alert } from '../../store/alerts.ts';
import { hostName } from '../../store/host.ts';
import { AlertChart } from './alert-chart.tsx';
import { alertPath, subjectPath } from './alert-facts.ts';
import { LogLines } from './log-lines.tsx';
import { untilText } from './silence-text.ts';

/** False if there is nothing to draw: the rule was deleted, or uses a fact that the brokers know (`vedette.…`) instead of samples. */
const isSampled = ({ ruleNow }: Alert) =>
  ruleNow !== null && (ruleNow.promql !== undefined || !ruleNow.metric.startsWith('vedette.'));

/** Formats a list as `mail, ops and pager`. */
const LIST = new Intl.ListFormat('en-GB');

/** The cause may have ended a moment ago. */
function causeText(id: string): string {
  const cause = activeAlerts().find((alert) => alert.id === id);
  return cause === undefined ? id.replace(/\/.*/s, '') : `“${cause.text}”`;
}

function notificationText(alert: Alert, silencedUntil: number): string {
  const { state, notified, refusedBy, ruleNow, heldBy, replacedBy = [] } = alert;
  if (silencedUntil > 0) return `no notifications ${untilText(silencedUntil)}`;
  if (state === 'silenced') return 'silenced';
  if (state === 'pending' && heldBy === '') return `notifies after ${spanText(ruleNow?.for ?? '')}`;
  const sent = notified.filter((name) => !refusedBy.includes(name));
  const parts = [
    sent.length > 0 && `sent to ${LIST.format(sent)}`,
    refusedBy.length > 0 && `refused by ${LIST.format(refusedBy)}`,
    replacedBy.length > 0 && `the receivers of ${LIST.format(replacedBy)} get that alert instead`,
    heldBy !== '' && `held back by ${causeText(heldBy)}`,
    alert.nextOnDuty &&
      `nobody is on duty: it goes to ${LIST.format(alert.nextOnDuty.receivers)} at ${whenText(alert.nextOnDuty.atMs)}`,
    ...alert.escalations.map(({ receiver, atMs }) => `goes to ${receiver} at ${whenText(atMs)} unless acknowledged`),
  ];
  return parts.filter(Boolean).join(' · ') || 'nobody was notified';
}

/** Anybody who writes a rule or a label can choose this text, so only addresses of web pages become links. */
const isWebAddress = (text: string): boolean => /^https?:\/\/\S+$/i.test(text);

function Annotations(props: { alert: Alert }) {
  const entries = () =>
    Object.entries(props.alert.annotations)
      .map(([name, text]) => [name, text.trim()] as const)
      .filter(([, text]) => text !== '' && !props.alert.text.includes(text));
  const links = () => entries().filter(([, text]) => isWebAddress(text));
  return (
    <>
      <For each={entries().filter(([, text]) => !isWebAddress(text))}>
        {([name, text]) => (
          <p class="small annotation">
            {['description', 'summary', 'message'].includes(name) ? text : `${name}: ${text}`}
          </p>
        )}
      </For>
      <Show when={links().length > 0}>
        <p class="small links">
          <For each={links()}>
            {([name, url]) => (
              <a href={link(url)} title={url} target="_blank" rel="noopener noreferrer">
                {name.replace(/_?url$/i, '').replaceAll('_', ' ') || 'link'}
              </a>
            )}
          </For>
        </p>
      </Show>
    </>
  );
}

const rangeOf = ({ state, host, firedMs, sinceMs }: Alert): string =>
  state === 'ended' && host !== '' ? `?from=${firedMs - 600_000}&to=${sinceMs + 120_000}` : '';

export function AlertDetails(props: {
  alert: Alert;
  /** The end of the silences that cover the alert; 0 if there are none. */
  silencedUntil: number;
  /** Its buttons. */
  children?: JSX.Element;
}) {
  return (
    <div class="alert-details">
      <div>
        <AlertChanges alert={props.alert} />
        <Show when={props.alert.why !== (props.alert.annotations['description'] ?? '')}>
          <p>{props.alert.why}</p>
        </Show>
        <Annotations alert={props.alert} />
        <div class="muted small">
          <p>
            {props.alert.rule} since {whenText(props.alert.firedMs || props.alert.beganMs)} ·{' '}
            {notificationText(props.alert, props.silencedUntil)}
          </p>
          <p>{labelsText(props.alert.labels)}</p>
        </div>
        <Show when={props.alert.acknowledged}>
          {(acknowledged) => (
            <p class="small">
              acknowledged by <b>{acknowledged().by}</b> at {whenText(acknowledged().atMs)}
            </p>
          )}
        </Show>
        <div class="acts small">
          {props.children}
          <Show when={subjectPath(props.alert)}>
            {(path) => <a href={link(path() + rangeOf(props.alert))}>Open {hostName(props.alert.hostId)}</a>}
          </Show>
          <a href={link(alertPath(props.alert))}>Link to this alert</a>
        </div>
      </div>
      <Show when={props.alert.state !== 'ended' && isSampled(props.alert)}>
        <AlertChart alert={props.alert} />
      </Show>
      <LogLines alert={props.alert} />
    </div>
  );
}
