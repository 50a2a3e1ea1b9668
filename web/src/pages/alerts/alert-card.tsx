// The card of an active alert: the problem, its start, who knows of it, and the values that led to it.
import { createMemo, createResource, createSignal, For, onCleanup, Show } from 'solid-js';
import { type SparkData, Sparkline } from '../../charts/sparkline.tsx';
import { AlertChanges } from '../../explain/alert-changes.tsx';
import { hostPath, link } from '../../frame/address.ts';
import { ExploreLink } from '../../panels/explore-link.tsx';
import { request } from '../../parts/api.ts';
import { secondsOf, spanText, whenText } from '../../parts/format.ts';
import type { Alert } from '../../store/alerts.ts';
import { onlyAdmin } from '../../store/session.ts';
import { hostName } from '../../store/host.ts';
import { seriesOf, specOf } from './alert-series.ts';
import { forecastOf } from './forecast.ts';
import { LogLines } from './log-lines.tsx';
import { Severity } from './severity.tsx';
import { untilText } from './silence-text.ts';

const SECONDS = 900;
const STEP_MS = 10_000;

/** False if there is nothing to draw: the rule was deleted, or uses a fact that the brokers know (`vedette.…`) instead of samples. */
const isSampled = ({ ruleNow }: Alert) =>
  ruleNow !== null && (ruleNow.promql !== undefined || !ruleNow.metric.startsWith('vedette.'));

/** The address of the page that an alert links to. If that is a host's page, `range` is appended: a query with the time range. */
export function linkOf({ hostId, host, ruleNow }: Alert, range = ''): string {
  const isAbout = (what: string) => ruleNow?.metric.startsWith(`vedette.${what}.`) === true;
  if (host !== '') return `${hostPath(host)}${range}`;
  if (isAbout('check')) return `/checks?check=${encodeURIComponent(hostId)}`;
  return hostId === 'cluster' || isAbout('broker') ? '/cluster' : '/alerts';
}

/** Formats a list as `mail, ops and pager`. */
const LIST = new Intl.ListFormat('en-GB');

function notificationText(alert: Alert, silencedUntil: number): string {
  const { state, notified, refusedBy, ruleNow, heldBy, host, replacedBy = [] } = alert;
  if (silencedUntil > 0) return `no notifications ${untilText(silencedUntil)}`;
  if (state === 'silenced') return 'see “Silences” below';
  if (state === 'pending' && heldBy === '') return `notifies after ${spanText(ruleNow?.for ?? '')}`;
  const sent = notified.filter((name) => !refusedBy.includes(name));
  const parts = [
    sent.length > 0 && `sent to ${LIST.format(sent)}`,
    refusedBy.length > 0 && `refused by ${LIST.format(refusedBy)}`,
    replacedBy.length > 0 && `the receivers of ${LIST.format(replacedBy)} get that alert instead`,
    heldBy !== '' && `held back until ${hostName(host)} is online again`,
    ...alert.escalations.map(({ receiver, atMs }) => `goes to ${receiver} at ${whenText(atMs)} unless acknowledged`),
  ];
  return parts.filter(Boolean).join(' · ') || 'nobody was notified';
}

export const canAcknowledge = ({ firedMs, acknowledged }: Alert): boolean => firedMs > 0 && acknowledged === null;

const canEnd = ({ firedMs, ruleNow }: Alert): boolean => firedMs > 0 && ruleNow?.metric === 'vedette.job.silent';

/** The state of the statechart. For programs, an acknowledged alert is still `firing`. */
export const shownState = ({ state, acknowledged }: Alert): string =>
  state === 'firing' && acknowledged !== null ? 'acknowledged' : state;

const chainOf = ({ state, acknowledged }: Alert): readonly string[] =>
  state === 'silenced' ? [state] : ['pending', 'firing', ...(acknowledged ? ['acknowledged'] : []), 'recovering'];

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

export function AlertCard(props: {
  alert: Alert;
  /** The end of the silences that cover the alert; 0 if there are none. */
  silencedUntil: number;
  /** True if there are silences that cover only this alert or only its host. */
  canEndSilence: boolean;
  onAcknowledge: () => void;
  onEnd: () => void;
  onSilence: () => void;
  onEndSilence: () => void;
  onEdit: () => void;
}) {
  // Each chart costs a query, and there may be hundreds of cards.
  const [isVisible, setVisible] = createSignal(false);
  const observer = new IntersectionObserver((entries) => setVisible(entries.at(-1)?.isIntersecting === true));
  onCleanup(() => observer.disconnect());
  return (
    <article
      class="card alert"
      ref={(card) => observer.observe(card)}
      data-state={shownState(props.alert)}
      data-host={props.alert.hostId}
    >
      <div class="about">
        <h2>
          <a href={link(linkOf(props.alert))}>{props.alert.text}</a> <Severity of={props.alert.severity} />
        </h2>
        <AlertChanges alert={props.alert} />
        <Annotations alert={props.alert} />
        <p class="muted small" title={props.alert.why}>
          {props.alert.rule} since {whenText(props.alert.firedMs || props.alert.beganMs)} ·{' '}
          {notificationText(props.alert, props.silencedUntil)}
        </p>
        <Show when={props.alert.acknowledged}>
          {(acknowledged) => (
            <p class="small">
              acknowledged by <b>{acknowledged().by}</b> at {whenText(acknowledged().atMs)}
            </p>
          )}
        </Show>
        <p class="chain">
          <For each={chainOf(props.alert)}>
            {(state, at) => (
              <>
                <Show when={at() > 0}>
                  <span aria-hidden="true">→</span>
                </Show>
                <span data-now={state === shownState(props.alert)}>{state}</span>
              </>
            )}
          </For>
        </p>
      </div>
      <Show when={isSampled(props.alert)} fallback={<p class="muted small">{props.alert.why}</p>}>
        <RecentValues alert={props.alert} isVisible={isVisible()} />
      </Show>
      <div class="acts">
        <Show when={canAcknowledge(props.alert)}>
          <button
            type="button"
            title="Stops escalations and reminders until the alert ends"
            {...onlyAdmin()}
            onClick={() => props.onAcknowledge()}
          >
            Acknowledge
          </button>
        </Show>
        <Show when={canEnd(props.alert)}>
          <button
            type="button"
            title="For a job that is gone on purpose"
            {...onlyAdmin()}
            onClick={() => props.onEnd()}
          >
            End
          </button>
        </Show>
        <Show when={props.alert.state !== 'silenced' && props.silencedUntil === 0}>
          <button type="button" {...onlyAdmin()} onClick={() => props.onSilence()}>
            Silence 1 h
          </button>
        </Show>
        <Show when={props.canEndSilence}>
          <button type="button" {...onlyAdmin()} onClick={() => props.onEndSilence()}>
            End silence
          </button>
        </Show>
        <Show when={props.alert.ruleNow !== null}>
          <button type="button" {...onlyAdmin()} onClick={() => props.onEdit()}>
            Edit
          </button>
        </Show>
      </div>
      <LogLines alert={props.alert} />
    </article>
  );
}

/** The points of the series of the alert, or else of its host. If there is none, and the query returns just one series, uses that one. */
async function queryPoints(query: string, { hostId, labels }: Alert) {
  const end = Math.floor(Date.now() / STEP_MS) * (STEP_MS / 1000);
  const range = { query, start: String(end - SECONDS), end: String(end), step: '10' };
  const { data } = await request('POST /prometheus/api/v1/query_range', { form: range }).catch(() => ({
    data: { result: [] },
  }));
  const isOwn = ([name, value]: [string, string]) => name === '__name__' || labels[name] === value;
  const ofHost =
    data.result.find(({ metric }) => Object.entries(metric).every(isOwn)) ??
    data.result.find(({ metric }) => metric['instance'] === hostName(hostId));
  const { values } = ofHost ?? (data.result.length === 1 ? data.result[0] : undefined) ?? { values: [] };
  return { times: values.map(([time]) => time), values: values.map(([, value]) => Number(value)), end };
}

/** The last 15 minutes of the rule's value. If the rule looks ahead, its window and the forecast. */
function RecentValues(props: { alert: Alert; isVisible: boolean }) {
  const [turn, setTurn] = createSignal(0);
  const timer = setInterval(() => setTurn((before) => before + 1), STEP_MS);
  onCleanup(() => clearInterval(timer));
  const [span, ahead] = [
    () => secondsOf(props.alert.ruleNow?.window ?? ''),
    () => secondsOf(props.alert.ruleNow?.ahead ?? ''),
  ];
  const threshold = () => props.alert.ruleNow?.threshold;
  const [points] = createResource(
    () => props.isVisible && [turn()],
    async () => {
      const { fn = 'avg', promql } = props.alert.ruleNow ?? {};
      if (promql !== undefined) return queryPoints(promql, props.alert);
      const { selector, hosts } = seriesOf(props.alert);
      const range =
        ahead() === 0
          ? { step: '10s', start: '-15m' }
          : { step: `${Math.ceil(span() / 12)}s`, start: `-${Math.ceil(3 * span())}s` };
      const query = { metric: selector, fn, hosts: hosts.join(), ...range };
      const { series } = await request('GET /api/v1/aggregate', { query }).catch(() => ({ series: [] }));
      const [{ timestamps, values } = { timestamps: [], values: [] }] = series;
      return { times: timestamps.map((time) => time / 1000), values, end: (timestamps.at(-1) ?? 0) / 1000 };
    },
  );
  const data = createMemo((): SparkData => {
    const past = points.latest ?? { times: [], values: [], end: 0 };
    const forecast =
      ahead() === 0 ? undefined : forecastOf(past, { window: span(), ahead: ahead(), threshold: threshold() ?? 0 });
    return forecast === undefined ? past : { ...past, forecast, end: forecast.to[0] };
  });
  const isShare = () => props.alert.ruleNow?.metric.includes('.utilization') === true;
  return (
    <div class="recent">
      <ExploreLink
        spec={specOf(props.alert, STEP_MS / 1000)}
        when={ahead() === 0 ? SECONDS : 3 * span()}
        about={props.alert.rule}
      />
      <Sparkline
        data={data}
        seconds={data().forecast === undefined ? SECONDS : data().end - (data().times[0] ?? 0)}
        {...(isShare() ? { top: 1 } : {})}
        {...(threshold() === undefined ? {} : { threshold: threshold() as number })}
        label={`${props.alert.text}: ${data().forecast === undefined ? 'last 15 minutes' : 'trend and forecast'}`}
      />
      <Show when={data().forecast?.reaches}>
        <p class="muted small">
          At this rate, {isShare() && threshold() === 1 ? 'full' : 'at the threshold'} around{' '}
          {whenText(data().end * 1000)}
        </p>
      </Show>
    </div>
  );
}
