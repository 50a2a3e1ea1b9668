// The verdict, and below it the other alerts by name. Each name leads to the page of its alert.
import { createMemo, For, Show } from 'solid-js';
import { groupBy } from '../../../../src/core/base/collections.ts';
import { link } from '../../frame/address.ts';
import { count, duration, inOrder, whenText } from '../../parts/format.ts';
import { browserNow } from '../../parts/now.ts';
import { type Alert, firing } from '../../store/alerts.ts';
import { serverNow } from '../../stream/connection.ts';
import { Acknowledge } from '../alerts/acknowledge.tsx';
import { alertAddress } from '../alerts/alert-address.ts';
import { alertCause } from '../alerts/alert-cause.ts';
import { memberName, receiversIn, type Similar } from '../alerts/alert-facts.ts';
import { Severity } from '../alerts/severity.tsx';
import type { OverviewData } from './overview-data.ts';
import { namesText, toldOf } from './verdict.ts';
import type { Check } from './watched.ts';

const ROWS = 5;
const MEMBERS = 12;
const SIGNS = { ok: '✓', warn: '!', bad: '!', none: '?' } as const;

function age({ firedMs }: Alert): string {
  browserNow();
  return duration(serverNow() - firedMs);
}

function takenText({ acknowledged }: Alert): string {
  if (acknowledged === null) return '';
  const { by, atMs, note } = acknowledged;
  return `Acknowledged by ${by || 'somebody'} at ${whenText(atMs)}${note ? `: ${note}` : '.'}`;
}

function Row(props: { alerts: Similar; checkOf: (alert: Alert) => Check | undefined }) {
  const first = () => props.alerts[0];
  const hidden = () => props.alerts.length - MEMBERS;
  return (
    <li>
      <Severity of={first().severity} />
      <div class="grow">
        <a href={link(alertAddress(first()))}>{first().text}</a>
        <Show
          when={props.alerts.length > 1}
          fallback={
            <>
              <small>{alertCause(first())}</small>
              <small>{takenText(first())}</small>
            </>
          }
        >
          <p class="members">
            Also:{' '}
            <For each={props.alerts.slice(1, MEMBERS)}>
              {(alert) => (
                <a href={link(alertAddress(alert))} title={alert.text}>
                  {memberName(alert, props.alerts, props.checkOf(alert)?.title)}
                </a>
              )}
            </For>
            <Show when={hidden() > 0}>
              <a href={link(`/alerts?rule=${encodeURIComponent(first().rule)}`)}>and {hidden()} more</a>
            </Show>
          </p>
        </Show>
      </div>
      <time>{age(first())}</time>
      <span class="wide-only">
        <Acknowledge alerts={props.alerts} />
      </span>
    </li>
  );
}

function Problems(props: { data: OverviewData }) {
  const headline = createMemo(() => props.data.verdict().alert);
  const checks = createMemo(() => new Map(props.data.checks()?.checks.map((check) => [check.name, check])));
  const checkOf = ({ hostId, host }: Alert) => (hostId === host ? undefined : checks().get(hostId));
  const rows = createMemo(() => {
    const alerts = props.data.problems().filter((alert) => alert !== headline());
    // One rule covers sites and jobs, but a late job must not hide a site that is down.
    const keyOf = (alert: Alert) =>
      alerts.length <= ROWS ? alert.id : `${alert.severity} ${alert.rule} ${checkOf(alert)?.url === ''}`;
    const similar = groupBy(alerts, keyOf);
    for (const row of similar.values()) row.sort((a, b) => inOrder(a.hostId, b.hostId));
    return similar as Map<string, unknown> as ReadonlyMap<string, Similar>;
  });
  const rest = () => [...rows().values()].slice(ROWS).flat();
  return (
    <Show when={rows().size > 0}>
      <ul class="rows problems" aria-label="Other alerts">
        <For each={[...rows().keys()].slice(0, ROWS)}>
          {(key) => <Show when={rows().get(key)}>{(alerts) => <Row alerts={alerts()} checkOf={checkOf} />}</Show>}
        </For>
        <Show when={rest().length > 0}>
          <li>
            <a href={link('/alerts')}>{count(rest().length, 'more alert')}</a>
            <span class="grow muted small">{namesText([...new Set(rest().map(({ rule }) => rule))])}</span>
          </li>
        </Show>
      </ul>
    </Show>
  );
}

function toldText({ notified, refusedBy, to, heldBy }: Alert): string {
  const told = receiversIn(notified).filter((name) => !refusedBy.includes(name));
  if (told.length > 0) return `Sent to ${namesText(told)}.`;
  if (heldBy !== '') return 'The messages about another alert speak for it.';
  return to.length > 0 ? `It has not reached ${namesText(to)} yet.` : 'Nobody was told.';
}

function Worst(props: { alert: Alert }) {
  const held = () => firing().filter(({ heldBy }) => heldBy === props.alert.id);
  return (
    <>
      <Show when={alertCause(props.alert)}>
        {(cause) => (
          <p class="cause">
            Likely cause: <b>{cause()}.</b>
          </p>
        )}
      </Show>
      <Show when={held().length > 0}>
        <p>It holds back: {namesText(held().map(({ text }) => text))}.</p>
      </Show>
      <p>
        <Severity of={props.alert.severity} /> for {age(props.alert)}. {takenText(props.alert) || toldText(props.alert)}
      </p>
    </>
  );
}

function OnCall(props: { data: OverviewData }) {
  const duty = () => toldOf(props.data.receivers()?.receivers ?? []).find(({ rotation }) => rotation)?.duty;
  return (
    <Show when={props.data.isKnown('receivers') && duty()?.now}>
      <a class="on-duty" href={link('/alerts?tab=receivers')}>
        On call{duty()?.untilMs ? ` until ${whenText(duty()?.untilMs ?? 0)}` : ''} <b>{duty()?.now}</b>
      </a>
    </Show>
  );
}

export function VerdictCard(props: { data: OverviewData }) {
  const verdict = () => props.data.verdict();
  const alert = createMemo(() => verdict().alert);
  const path = () => (alert() === undefined ? verdict().path : alertAddress(alert() as Alert));
  return (
    <section class="card verdict" data-tone={verdict().tone} data-answer={props.data.isLost() ? 'old' : undefined}>
      <header role={props.data.isLost() ? 'alert' : undefined}>
        <span class="verdict-sign" aria-hidden="true">
          {SIGNS[verdict().tone]}
        </span>
        <div class="grow">
          <h1 aria-live="polite">
            <Show when={path()} fallback={verdict().title}>
              {(to) => <a href={link(to())}>{verdict().title}</a>}
            </Show>
          </h1>
          <Show when={alert()}>{(worst) => <Worst alert={worst()} />}</Show>
          <For each={verdict().lines}>{(line) => <p>{line}</p>}</For>
        </div>
        {/* A half-written note must not pass to the next alert. */}
        <Show when={alert()} keyed fallback={<OnCall data={props.data} />}>
          {(worst) => (
            <div class="verdict-actions">
              <a class="as-button primary" href={link(alertAddress(worst))}>
                See why
              </a>
              <Acknowledge alerts={[worst]} />
            </div>
          )}
        </Show>
      </header>
      <Problems data={props.data} />
    </section>
  );
}
