// Who was told of an alert, who has acknowledged it, and who is next.
import { Index, Show } from 'solid-js';
import type { Json } from '../../../../../src/actors/base/api/table/json.ts';
import { lastValue } from '../../../answers/answer.ts';
import { noteOf } from '../../../answers/answered.tsx';
import { createRouteAnswer } from '../../../answers/read.ts';
import { spanText, whenText } from '../../../parts/format.ts';
import { activeAlerts, type Alert, alertsAnswer } from '../../../store/alerts.ts';
import { failureOfReceiver, receiversIn } from '../alert-facts.ts';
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

const TONES = {
  sent: 'ok',
  refused: 'bad',
  failing: 'bad',
  'not yet': 'warn',
  next: undefined,
  'not sent': undefined,
} as const;
const EVERY_MS = 3_000;

type Fate = Json<'AlertFate'>['receivers'][number];

const reasonText = (fate: Fate | undefined): string | undefined =>
  fate?.untilMs === undefined ? fate?.reason : `${fate.reason} Until ${whenText(fate.untilMs)} at the latest.`;

function noteText({ acknowledged }: Alert): string | undefined {
  if (acknowledged?.note === undefined) return undefined;
  return acknowledged.noteBy === acknowledged.by ? acknowledged.note : `${acknowledged.noteBy}: ${acknowledged.note}`;
}

function stepsOf(alert: Alert, data: AlertsData, fates: readonly Fate[]): Step[] {
  const { to, notified, refusedBy, notifiedOfEnd, deliveries = [], acknowledged, unacknowledged, nextOnDuty } = alert;
  const receiverOf = (name: string) => data.receivers().find((receiver) => receiver.name === name);
  const about = (who: string) => ({ who, what: receiverOf(who) ? `by ${receiverOf(who)?.kind}` : '' });
  const failureOf = (name: string) => failureOfReceiver(name, activeAlerts())?.text;
  const past: Step[] = receiversIn(notified).map((name) => ({
    ...about(name),
    atMs: deliveries.find(({ receiver }) => receiver === name)?.atMs,
    outcome: refusedBy.includes(name) ? 'refused' : 'sent',
    detail:
      receiverOf(name)?.repeat &&
      `the last message; it is reminded every ${spanText(receiverOf(name)?.repeat ?? '')} until somebody acknowledges`,
  }));
  if (alert.worseMs) past.push({ atMs: alert.worseMs, who: 'The outage', what: 'got worse' });
  if (unacknowledged)
    past.push({ atMs: unacknowledged.atMs, who: unacknowledged.by, what: 'undid an acknowledgement' });
  if (acknowledged)
    past.push({ atMs: acknowledged.atMs, who: acknowledged.by, what: 'acknowledged', detail: noteText(alert) });
  const owed = nextOnDuty ? [] : to.filter((name) => !notified.includes(name) && !notifiedOfEnd.includes(name));
  const steps = [
    ...past.sort((a, b) => (a.atMs ?? 0) - (b.atMs ?? 0)),
    ...owed.map(
      (name): Step => ({
        ...about(name),
        detail: failureOf(name) ?? reasonText(fates.find((fate) => fate.name === name)),
        outcome: failureOf(name) ? 'failing' : 'not yet',
      }),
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
  const others = fates.filter(({ name, told }) => !told && !steps.some(({ who, outcome }) => who === name && outcome));
  // Receivers that the alert is not meant for come last.
  others.sort((a, b) => Number(a.stage === 'route') - Number(b.stage === 'route'));
  return [
    ...steps,
    ...others.map(
      (fate): Step => ({
        ...about(fate.name),
        detail: reasonText(fate)?.replace(/^Not sent[.:] /, ''),
        outcome: 'not sent',
      }),
    ),
  ];
}

/** The reason that holds for every receiver, also if there is none; '' otherwise. */
function hindranceOf({ state, ruleNow, hold }: Alert): string {
  if (state === 'silenced') return 'It is silenced.';
  if (state === 'pending' && hold !== undefined && hold.untilMs > Date.now())
    return `It is held until ${whenText(hold.untilMs)} at the latest: ${hold.text}.`;
  return state === 'pending' ? `It is sent when it has lasted for ${spanText(ruleNow?.for ?? '')}.` : '';
}

export function Told(props: { alert: Alert; data: AlertsData }) {
  const fate = createRouteAnswer('GET /api/v1/alerts/explain', {
    call: () => ({ query: { id: props.alert.id } }),
    everyMs: EVERY_MS,
  });
  const steps = () => stepsOf(props.alert, props.data, lastValue(fate())?.receivers ?? []);
  const isUnheard = () => props.alert.notified.length + props.alert.notifiedOfEnd.length + props.alert.to.length === 0;
  const remark = () =>
    [
      isUnheard() && props.alert.heldBy === '' && alertsAnswer().state === 'fresh' ? 'Nobody was told.' : '',
      hindranceOf(props.alert),
      noteOf(fate(), 'the reasons'),
    ]
      .join(' ')
      .trim();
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
