// The page of one alert, in the order in which somebody who was woken asks: what is broken, why, and who knows of it.
import { createEffect, createMemo, Show } from 'solid-js';
import { linkMark } from '../../../../../src/core/alerts/messages/link-mark.ts';
import { lastValue } from '../../../answers/answer.ts';
import { AnswerNote } from '../../../answers/answered.tsx';
import { createRouteAnswer } from '../../../answers/read.ts';
import { Named } from '../../../explain/alert-changes.tsx';
import { hostPath, link, query } from '../../../frame/address.ts';
import { setTitle } from '../../../frame/title.ts';
import { labelsText } from '../../../parts/form-dialog.tsx';
import { duration, whenText } from '../../../parts/format.ts';
import { browserNow } from '../../../parts/now.ts';
import { activeAlerts, type Alert, alertsAnswer, pastAlerts } from '../../../store/alerts.ts';
import { hostName } from '../../../store/host.ts';
import { serverNow } from '../../../stream/connection.ts';
import { alertAddress } from '../alert-address.ts';
import { aroundPath, checkPath, isAboutCheck, shownState, subjectPath } from '../alert-facts.ts';
import { type AlertsData, createAlertsData } from '../alerts-data.ts';
import { Severity } from '../severity.tsx';
import { AcceptedNote } from './accept.tsx';
import { AdminActions, AlertActions } from './alert-actions.tsx';
import { AlertChart } from './alert-chart.tsx';
import { Annotations } from './annotations.tsx';
import { Cause, Changes, HeldBack, Lines } from './cause.tsx';
import { Part } from './part.tsx';
import { Told } from './told.tsx';
import './alert-page.css';

/** False if there is nothing to draw: the rule was deleted, or uses a fact that the brokers know (`vedette.…`) instead of samples. */
const isSampled = ({ ruleNow }: Alert) =>
  ruleNow !== null && (ruleNow.promql !== undefined || !ruleNow.metric.startsWith('vedette.'));

function timeText({ state, firedMs, beganMs, sinceMs }: Alert): string {
  browserNow();
  const startMs = firedMs || beganMs;
  if (state === 'ended') return `lasted ${duration(sinceMs - startMs)}, from ${whenText(startMs)}`;
  return `for ${duration(Math.max(0, serverNow() - startMs))}, since ${whenText(startMs)}`;
}

function Subject(props: { alert: Alert }) {
  const answer = createRouteAnswer('GET /api/v1/checks/{name}', {
    call: () => (isAboutCheck(props.alert) ? { params: { name: props.alert.hostId } } : null),
  });
  const check = () => lastValue(answer());
  function path(): string {
    const { id, host, state } = props.alert;
    if (host === '') return subjectPath(props.alert);
    return state === 'ended' ? aroundPath(host, props.alert) : `${hostPath(host)}?mark=${linkMark(id)}`;
  }
  return (
    <Show when={path()}>
      <p>
        <a href={link(path())}>Open {check()?.title || hostName(props.alert.hostId)}</a>{' '}
        <span class="muted">{check()?.url}</span>
      </p>
    </Show>
  );
}

function Head(props: { alert: Alert; data: AlertsData }) {
  const state = () => shownState(props.alert);
  // An id ends with the time at which its alert began.
  const keyOf = ({ id }: Alert) => id.slice(0, id.lastIndexOf('/'));
  const successor = () => state() === 'ended' && activeAlerts().find((other) => keyOf(other) === keyOf(props.alert));
  // The messages about an outage link to its first alert, which may end before the others.
  const outlasts = ({ host, severity, firedMs }: Alert) =>
    host !== '' && host === props.alert.host && severity === 'critical' && firedMs > 0 && firedMs < props.alert.sinceMs;
  const lasting = () => state() === 'ended' && activeAlerts().find(outlasts);
  const isOver = () => state() === 'ended' || state() === 'recovering';
  return (
    <div class="alert-title">
      <p class="alert-facts">
        <Severity of={props.alert.severity} />
        <Show when={state() !== 'firing'}>
          <span class="pill" data-tone={isOver() && !props.alert.endNote ? 'ok' : undefined}>
            {state() === 'ended'
              ? `${props.alert.endNote ? '' : '✓ '}ended at ${whenText(props.alert.sinceMs)}`
              : state()}
          </span>
        </Show>
        <span class="muted">{timeText(props.alert)}</span>
      </p>
      <h1>
        <Show when={state() === 'ended'}>
          <span class="muted">Ended: </span>
        </Show>
        {props.alert.text}
      </h1>
      <Show when={props.alert.notified.length > 0 && props.alert.firstText}>
        {(text) => <p class="muted">The messages say: {text()}</p>}
      </Show>
      <Show when={props.alert.unknown}>{(why) => <p class="muted">It waits for samples, because {why()}.</p>}</Show>
      <AcceptedNote alert={props.alert} data={props.data} />
      <Subject alert={props.alert} />
      <Show when={successor()}>
        {(alert) => (
          <p class="notice" data-tone="bad">
            <a href={link(alertAddress(alert()))}>It began again at {whenText(alert().beganMs)}.</a>
          </p>
        )}
      </Show>
      <Show when={lasting()}>
        {(alert) => (
          <p class="notice" data-tone="bad">
            <a href={link(alertAddress(alert()))}>Still firing: {alert().text}</a>
          </p>
        )}
      </Show>
    </div>
  );
}

function Known(props: { alert: Alert }) {
  const data = createAlertsData();
  createEffect(() => setTitle(props.alert.text));
  return (
    <div class="alert-page" data-state={props.alert.state} data-answer={alertsAnswer().state}>
      <div class="alert-head">
        <Head alert={props.alert} data={data} />
        <AlertActions alert={props.alert} data={data} />
      </div>
      <div class="alert-column">
        <Cause alert={props.alert} />
        <HeldBack alert={props.alert} />
        <Changes alert={props.alert} />
        <Lines alert={props.alert} />
        <Show when={props.alert.state !== 'ended' && isSampled(props.alert)}>
          <Part title="Values">
            <AlertChart alert={props.alert} />
          </Part>
        </Show>
      </div>
      <div class="alert-column">
        <Told alert={props.alert} data={data} />
        <Part
          title={`Rule ${props.alert.rule}`}
          more={['History', `/alerts?tab=history&q=${encodeURIComponent(`${props.alert.rule} ${props.alert.hostId}`)}`]}
        >
          <Show when={props.alert.why !== (props.alert.annotations['description'] ?? '')}>
            <p>
              <Named text={props.alert.why} />
            </p>
          </Show>
          <Annotations alert={props.alert} />
          <Show when={labelsText(props.alert.labels)}>{(text) => <p class="muted small">{text()}</p>}</Show>
          <AdminActions alert={props.alert} data={data} />
        </Part>
      </div>
    </div>
  );
}

/** The link in a message also names the host or the check, and the time (src/core/alerts/messages/facts.ts). */
function Unknown() {
  const firedMs = () => (/^\d{13}$/.test(query('at') ?? '') ? Number(query('at')) : serverNow());
  const isComplete = () => alertsAnswer().state === 'fresh';
  const isLoaded = () => alertsAnswer().state !== 'loading';
  return (
    <section class="card empty">
      <h1>
        {isComplete() ? 'This alert is no longer listed' : isLoaded() ? 'This alert is not known now' : 'Loading…'}
      </h1>
      <Show when={isLoaded()}>
        <p class="muted">
          {isComplete() ? 'It is not active, and not among the last alerts that ended.' : 'It may still be active.'}
        </p>
        <p class="ways-out">
          <Show when={query('host')}>
            {(host) => (
              <a href={link(aroundPath(host(), { firedMs: firedMs() }))}>
                {hostName(host())} at {whenText(firedMs())}
              </a>
            )}
          </Show>
          <Show when={query('check')}>{(name) => <a href={link(checkPath(name()))}>Open {name()}</a>}</Show>
          <a href={link('/alerts')}>Active alerts</a>
        </p>
      </Show>
    </section>
  );
}

/** @param props.id the mark of the alert. */
export function AlertPage(props: { id: string }) {
  const found = createMemo(() => [...activeAlerts(), ...pastAlerts()].find(({ id }) => linkMark(id) === props.id));
  return (
    <>
      <AnswerNote answer={alertsAnswer()} what="the alerts" />
      <Show when={found()} fallback={<Unknown />}>
        {(alert) => <Known alert={alert()} />}
      </Show>
    </>
  );
}
