// Who was told of an alert, who has acknowledged it, and who is next.
import { Index, Show } from 'solid-js';
import { spanText, whenText } from '../../../parts/format.ts';
import { activeAlerts, type Alert } from '../../../store/alerts.ts';
import { receiversIn } from '../alert-facts.ts';
import type { AlertsData } from '../alerts-data.ts';
import { Part } from './part.tsx';

interface Step {
  /** Missing if the time is not known. */
  readonly atMs?: number | undefined;
  readonly who: string;
  readonly what: string;
  readonly detail?: string | undefined;
  readonly outcome?: keyof typeof TONES;
}

const TONES = { sent: 'ok', refused: 'bad', failing: 'bad', 'not yet': 'warn', next: undefined } as const;
/** Formats a list as `mail, ops and pager`. */
const LIST = new Intl.ListFormat('en-GB');

function noteText({ acknowledged }: Alert): string | undefined {
  if (acknowledged?.note === undefined) return undefined;
  return acknowledged.noteBy === acknowledged.by ? acknowledged.note : `${acknowledged.noteBy}: ${acknowledged.note}`;
}

function stepsOf(alert: Alert, data: AlertsData): Step[] {
  const { to, notified, refusedBy, notifiedOfEnd, deliveries = [], acknowledged, unacknowledged, nextOnDuty } = alert;
  const receiverOf = (name: string) => data.receivers()?.find((receiver) => receiver.name === name);
  const about = (who: string) => ({ who, what: receiverOf(who) ? `by ${receiverOf(who)?.kind}` : '' });
  const failureOf = (name: string) =>
    activeAlerts().find(
      ({ rule, hostId, state }) => rule === 'receiver-failing' && hostId === name && state !== 'recovering',
    )?.text;
  const past: Step[] = receiversIn(notified).map((name) => ({
    ...about(name),
    atMs: deliveries.find(({ receiver }) => receiver === name)?.atMs,
    outcome: refusedBy.includes(name) ? 'refused' : 'sent',
    detail:
      receiverOf(name)?.repeat &&
      `the last message; it is reminded every ${spanText(receiverOf(name)?.repeat ?? '')} until somebody acknowledges`,
  }));
  if (unacknowledged)
    past.push({ atMs: unacknowledged.atMs, who: unacknowledged.by, what: 'undid an acknowledgement' });
  if (acknowledged)
    past.push({ atMs: acknowledged.atMs, who: acknowledged.by, what: 'acknowledged', detail: noteText(alert) });
  const owed = nextOnDuty ? [] : to.filter((name) => !notified.includes(name) && !notifiedOfEnd.includes(name));
  return [
    ...past.sort((a, b) => (a.atMs ?? 0) - (b.atMs ?? 0)),
    ...owed.map(
      (name): Step => ({ ...about(name), detail: failureOf(name), outcome: failureOf(name) ? 'failing' : 'not yet' }),
    ),
    ...receiversIn(notifiedOfEnd).map((who): Step => ({ who, what: 'was told of the end' })),
    ...(nextOnDuty?.receivers ?? []).map(
      (name): Step => ({
        ...about(name),
        atMs: nextOnDuty?.atMs,
        detail: 'nobody is on duty until then',
        outcome: 'next',
      }),
    ),
    ...alert.escalations
      .filter(({ receiver }) => !owed.includes(receiver))
      .toSorted((a, b) => a.atMs - b.atMs)
      .map(
        ({ receiver, atMs }): Step => ({
          ...about(receiver),
          atMs,
          detail: 'unless somebody acknowledges',
          outcome: 'next',
        }),
      ),
  ];
}

/** Says why some or all receivers get no message; '' if nothing keeps them from it. */
function hindranceOf({ state, ruleNow, heldBy, replacedBy = [] }: Alert): string {
  if (state === 'silenced') return 'It is silenced.';
  if (heldBy !== '') return 'Its likely cause holds it back. The messages about that alert name it.';
  if (state === 'pending') return `It is sent when it has lasted for ${spanText(ruleNow?.for ?? '')}.`;
  return replacedBy.length > 0 ? `The receivers of ${LIST.format(replacedBy)} get that alert instead.` : '';
}

export function Told(props: { alert: Alert; data: AlertsData }) {
  const steps = () => stepsOf(props.alert, props.data);
  const isUnheard = () => props.alert.notified.length + props.alert.notifiedOfEnd.length + props.alert.to.length === 0;
  const remark = () => [isUnheard() ? 'Nobody was told.' : '', hindranceOf(props.alert)].join(' ').trim();
  return (
    <Part title="Who was told" more={['Receivers', '/alerts?tab=receivers']}>
      <Show when={remark()}>
        <p>{remark()}</p>
      </Show>
      <ul class="alert-lines">
        <Index each={steps()}>
          {(step) => (
            <li>
              <time>{step().atMs ? whenText(step().atMs ?? 0) : ''}</time>
              <span>
                <b>{step().who}</b> {step().what} <small>{step().detail}</small>
              </span>
              <Show when={step().outcome}>
                {(outcome) => (
                  <span class="pill" data-tone={TONES[outcome()]}>
                    {outcome()}
                  </span>
                )}
              </Show>
            </li>
          )}
        </Index>
      </ul>
    </Part>
  );
}
