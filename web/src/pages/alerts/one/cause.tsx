// The parts about why an alert fires: its likely cause with the evidence, what changed, its log lines, and what it causes in turn.
import { createMemo, For, Show } from 'solid-js';
import { urgencyOf } from '../../../../../src/core/base/severity.ts';
import { beforeAndDuring } from '../../../../../src/core/features/explain/shown-values.ts';
import { lastValue } from '../../../answers/answer.ts';
import { noteOf } from '../../../answers/answered.tsx';
import { createRouteAnswer } from '../../../answers/read.ts';
import { Named } from '../../../explain/alert-changes.tsx';
import { namesOf } from '../../../explain/change-list.tsx';
import { hostPath, link } from '../../../frame/address.ts';
import { count, whenText } from '../../../parts/format.ts';
import { activeAlerts, type Alert, pastAlerts, alertsAnswer } from '../../../store/alerts.ts';
import { hostName } from '../../../store/host.ts';
import { may } from '../../../store/session.ts';
import { alertAddress } from '../alert-address.ts';
import { findingsOf } from '../alert-cause.ts';
import { aroundPath, isAboutCheck, rangeAround } from '../alert-facts.ts';
import { createLines, LineList } from '../log-lines.tsx';
import { createPaging } from '../long-list.tsx';
import { Severity } from '../severity.tsx';
import { Part } from './part.tsx';

const SHOWN = 5;
/** A change may take a while to do harm, so this looks further back than an explanation. */
const HOURS_BEFORE = 6;
/** Checks and scrapes have their own intervals, so they notice one failure at different times. */
const TOGETHER_MS = 120_000;

const ownHost = ({ host, checkHost }: Alert): string => host || (checkHost ?? '');
/** The host at which the waits end, or else that of the alert. */
const suspectOf = (alert: Alert): string => alert.waitsFor?.at(-1)?.host || ownHost(alert);

function AlertLinks(props: { alerts: readonly Alert[] }) {
  const list = createPaging(() => props.alerts, SHOWN);
  return (
    <>
      <ul class="alert-lines">
        <For each={list.shown()}>
          {(alert) => (
            <li>
              <Severity of={alert.severity} />
              <a href={link(alertAddress(alert))}>{alert.text}</a>
            </li>
          )}
        </For>
      </ul>
      <list.More />
    </>
  );
}

/** The alerts that fire, or that fired at the same time as an alert that has ended. Those that it holds back, and its cause, are shown elsewhere. */
function othersOf(alert: Alert): Alert[] {
  const isOver = alert.state === 'ended';
  const overlaps = ({ firedMs, state, sinceMs }: Alert) =>
    firedMs > 0 && (!isOver || (firedMs < alert.sinceMs && (state !== 'ended' || sinceMs > alert.firedMs)));
  const isElsewhere = ({ id, heldBy }: Alert) => id === alert.id || id === alert.cause?.alert || heldBy === alert.id;
  return [...activeAlerts(), ...(isOver ? pastAlerts() : [])].filter((other) => overlaps(other) && !isElsewhere(other));
}

const isNeighbour = (alert: Alert, { host }: Alert): boolean => host !== '' && host === suspectOf(alert);

/** Alerts elsewhere that began with this one. Those of other rules come first, because they tell more. */
function simultaneousOf(alert: Alert): Alert[] {
  const apartMs = ({ beganMs }: Alert) => Math.abs(beganMs - alert.beganMs);
  const isAlike = ({ rule }: Alert) => Number(rule === alert.rule);
  return othersOf(alert)
    .filter((other) => !isNeighbour(alert, other) && urgencyOf(other) !== 'info' && apartMs(other) <= TOGETHER_MS)
    .sort((a, b) => isAlike(a) - isAlike(b) || apartMs(a) - apartMs(b));
}

function Waits(props: { alert: Alert }) {
  return (
    <ol class="waits" aria-label="Who waits for whom">
      <li>{hostName(props.alert.hostId)}</li>
      <For each={props.alert.waitsFor}>
        {({ host, program, address }) => (
          <li>
            <span class="muted">{props.alert.state === 'ended' ? 'waited' : 'waits'} for </span>
            <Show when={host !== ''} fallback={address}>
              <a href={link(aroundPath(host, { firedMs: props.alert.firedMs }))}>
                <b>{program || 'a program'}</b> on {hostName(host)}
              </a>{' '}
              <span class="muted small">{address}</span>
            </Show>
          </li>
        )}
      </For>
    </ol>
  );
}

export function Cause(props: { alert: Alert }) {
  const noCause = () => (alertsAnswer().state === 'fresh' ? 'No cause found' : 'The cause is not known now');
  const findings = () => [...(props.alert.cause ? [] : [noCause()]), ...findingsOf(props.alert)];
  const neighbours = createMemo(() => othersOf(props.alert).filter((other) => isNeighbour(props.alert, other)));
  const simultaneous = createMemo(() => simultaneousOf(props.alert));
  const whole = createLines(
    () => props.alert,
    () => Boolean(props.alert.cause),
  );
  return (
    <Show when={props.alert.firedMs > 0}>
      <Part title="Likely cause">
        <p class="alert-changes lead">
          <Show when={props.alert.cause?.alert} fallback={<Named text={findings()[0] ?? ''} />}>
            {(id) => <a href={link(alertAddress({ id: id() }))}>{findings()[0]}</a>}
          </Show>
        </p>
        <Show when={lastValue(whole())?.cause?.line}>{(line) => <p class="telling-line">{line()}</p>}</Show>
        <Show when={findings().length > 1}>
          <p class="alert-changes">
            <Named text={findings().slice(1).join(' ')} />
          </p>
        </Show>
        <Show when={!props.alert.cause && ownHost(props.alert) === '' && isAboutCheck(props.alert)}>
          <p class="muted">To have a host searched for the cause, set the check's field “Belongs to the host”.</p>
        </Show>
        <Show when={props.alert.waitsFor}>
          <Waits alert={props.alert} />
        </Show>
        <Show when={neighbours().length > 0}>
          <h3>
            {props.alert.state === 'ended' ? 'At that time' : 'Also'} on {hostName(suspectOf(props.alert))}
          </h3>
          <AlertLinks alerts={neighbours()} />
        </Show>
        <Show when={simultaneous().length > 0}>
          <h3>{count(simultaneous().length, 'other alert')} began within two minutes</h3>
          <AlertLinks alerts={simultaneous()} />
        </Show>
      </Part>
    </Show>
  );
}

export function Changes(props: { alert: Alert }) {
  const hosts = createMemo(() => {
    const waited = props.alert.waitsFor?.map(({ host }) => host) ?? [];
    return [...new Set([ownHost(props.alert), ...waited])].filter(Boolean).join();
  });
  const noted = createRouteAnswer('GET /api/v1/annotations', {
    call() {
      const { beganMs, sinceMs, state } = props.alert;
      const start = String(beganMs - HOURS_BEFORE * 3_600_000);
      return hosts() === ''
        ? null
        : { query: { start, hosts: hosts(), ...(state === 'ended' && { end: `${sinceMs}` }) } };
    },
  });
  const all = () => lastValue(noted())?.annotations ?? [];
  // With a limit, the route would leave out the changes of agents first, even the newest.
  const annotations = () => all().slice(0, SHOWN);
  const remark = () =>
    noteOf(noted(), 'the upgrades and deploys') || (all().length > SHOWN ? 'There are more changes.' : '');
  function allPath(): string {
    const { host, explanation } = props.alert;
    if (host === '' || explanation === null) return aroundPath(suspectOf(props.alert), props.alert);
    return `${hostPath(host)}?from=${explanation.startMs}&to=${explanation.endMs}&explain=1`;
  }
  return (
    <Show when={annotations().length + props.alert.changes.length > 0 || remark()}>
      <Part title="What changed" more={['All changes', allPath()]}>
        <ul class="alert-lines">
          <For each={annotations()}>
            {({ atMs, text, hosts: about }) => (
              <li>
                <time>{whenText(atMs)}</time>
                <span>
                  <bdi>{text}</bdi> <small>{about.slice(0, 3).map(hostName).join(', ')}</small>
                </span>
              </li>
            )}
          </For>
          <For each={props.alert.changes}>
            {(change) => (
              <li>
                <time>{whenText(props.alert.firedMs)}</time>
                <span>
                  <bdi>{namesOf({ ...change, commonLabels: [] }).title}</bdi> went from{' '}
                  {beforeAndDuring(change).join(' to ')}{' '}
                  <small>{namesOf({ ...change, commonLabels: [] }).detail}</small>
                </span>
              </li>
            )}
          </For>
        </ul>
        <Show when={remark()}>
          <p class="muted small">{remark()}</p>
        </Show>
      </Part>
    </Show>
  );
}

export function Lines(props: { alert: Alert }) {
  const host = () => suspectOf(props.alert);
  const search = () => `/logs?host=${encodeURIComponent(host())}&${rangeAround(props.alert)}`;
  const none = () => (alertsAnswer().state === 'fresh' ? 'None are kept with this alert.' : 'They are not known now.');
  const maySearch = () => host() !== '' && may('operator');
  return (
    <Show when={props.alert.logLineCount || maySearch()}>
      <Part title="Last log lines" more={maySearch() ? [`Search on ${hostName(host())}`, search()] : undefined}>
        <Show when={props.alert.logLineCount} fallback={<p class="muted">{none()}</p>}>
          <LineList alert={props.alert} />
        </Show>
      </Part>
    </Show>
  );
}

export function HeldBack(props: { alert: Alert }) {
  const held = createMemo(() => activeAlerts().filter(({ heldBy }) => heldBy === props.alert.id));
  return (
    <Show when={held().length > 0}>
      <Part title={`Holds back ${count(held().length, 'alert')}`}>
        <AlertLinks alerts={held()} />
      </Part>
    </Show>
  );
}
