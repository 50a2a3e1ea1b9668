// The sentence about what had changed on a host when its alert fired, with a link to the whole answer.
import { For, Show } from 'solid-js';
import { hostPath, link } from '../frame/address.ts';
import { findingsOf } from '../pages/alerts/alert-cause.ts';
import type { Json } from '../parts/api.ts';
import { alertsOf } from '../store/alerts.ts';
import './explain.css';

/** The sentence of the host's newest alert that has one. The link in a notification opens the host's page. */
export function HostChanges(props: { hostId: string }) {
  const newest = () =>
    alertsOf(props.hostId)
      .filter(({ explanation }) => explanation?.text)
      .sort((a, b) => b.firedMs - a.firedMs)[0];
  return (
    <Show when={newest()}>
      {(alert) => (
        <div class="host-changes">
          <AlertChanges alert={alert()} />
        </div>
      )}
    </Show>
  );
}

/** Draws the names in a sentence of the brokers. They are in backticks, and have none themselves. */
export const Named = (props: { text: string }) => (
  <For each={props.text.split('`')}>{(part, at) => <>{at() % 2 === 0 ? part : <code>{part}</code>}</>}</For>
);

function AlertChanges(props: { alert: Json<'Alert'> }) {
  return (
    <Show when={props.alert.explanation}>
      {(explanation) => {
        const range = () => `?from=${explanation().startMs}&to=${explanation().endMs}&explain=1`;
        return (
          <p class="alert-changes">
            <Named text={findingsOf(props.alert).join(' ')} />{' '}
            <Show when={props.alert.host !== ''}>
              <a href={link(hostPath(props.alert.host) + range())}>All changes</a>
            </Show>
          </p>
        );
      }}
    </Show>
  );
}
