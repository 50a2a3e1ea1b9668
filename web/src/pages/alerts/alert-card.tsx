// The card of an active alert: the problem, its start, the notified receivers, and the values that led to it.
import { createResource, createSignal, For, onCleanup, Show } from 'solid-js';
import { Sparkline } from '../../charts/sparkline.tsx';
import { hostPath } from '../../frame/address.ts';
import { request } from '../../parts/api.ts';
import { spanText, whenText } from '../../parts/format.ts';
import type { Alert } from '../../store/alerts.ts';
import { onlyAdmin } from '../../store/session.ts';
import { hostName } from '../../store/host.ts';

const CHAIN = ['pending', 'firing', 'recovering'] as const;
const SECONDS = 900;
const STEP_MS = 10_000;

/** False if there is nothing to draw: the rule was deleted, or uses a fact that the brokers know (`vedette.…`) instead of samples. */
const isSampled = ({ ruleNow }: Alert) =>
  ruleNow !== null && (ruleNow.promql !== undefined || !ruleNow.metric.startsWith('vedette.'));

/** The address of the page that an alert links to. If that is a host's page, `range` is appended: a query with the time range. */
export function linkOf({ hostId, ruleNow }: Alert, range = ''): string {
  const isAbout = (what: string) => ruleNow?.metric.startsWith(`vedette.${what}.`) === true;
  // If the series of a PromQL rule has no label `instance`, `hostId` is a set of labels, such as zone=eu.
  if (isAbout('receiver') || hostId.includes('=')) return '/alerts';
  return hostId === 'cluster' || isAbout('broker') ? '/cluster' : `${hostPath(hostId)}${range}`;
}

/** Formats a list as `mail, ops and pager`. */
const LIST = new Intl.ListFormat('en-GB');

const notificationText = ({ state, notified, ruleNow }: Alert, silencedUntil: number) => {
  if (silencedUntil > 0) return `no notifications until ${whenText(silencedUntil)}`;
  if (state === 'silenced') return 'see “Silences” below';
  if (state === 'pending') return `notifies after ${spanText(ruleNow?.for ?? '')}`;
  return notified.length === 0 ? 'nobody was notified' : `sent once to ${LIST.format(notified)}`;
};

export function AlertCard(props: {
  alert: Alert;
  /** The end of the silences that cover only this alert or only its host; 0 if there are none. */
  silencedUntil: number;
  onSilence: () => void;
  onEndSilence: () => void;
  onEdit: () => void;
}) {
  return (
    <article class="card alert" data-state={props.alert.state} data-host={props.alert.hostId}>
      <div>
        <h2>
          <a href={linkOf(props.alert)}>{props.alert.text}</a>
        </h2>
        <p class="muted small" title={props.alert.why}>
          since {whenText(props.alert.firedMs || props.alert.beganMs)} ·{' '}
          {notificationText(props.alert, props.silencedUntil)}
        </p>
        <p class="chain">
          <For each={props.alert.state === 'silenced' ? ['silenced'] : CHAIN}>
            {(state, at) => (
              <>
                <Show when={at() > 0}>
                  <span aria-hidden="true">→</span>
                </Show>
                <span data-now={state === props.alert.state}>{state}</span>
              </>
            )}
          </For>
        </p>
      </div>
      <Show when={isSampled(props.alert)} fallback={<p class="muted small">{props.alert.why}</p>}>
        <RecentValues alert={props.alert} />
      </Show>
      <div class="acts">
        <Show when={props.alert.state !== 'silenced' && props.silencedUntil === 0}>
          <button type="button" {...onlyAdmin()} onClick={() => props.onSilence()}>
            Silence 1 h
          </button>
        </Show>
        <Show when={props.silencedUntil > 0}>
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
    </article>
  );
}

/** The points of the series whose `instance` is this host. If there is none, and the query returns just one series, uses that one. */
async function queryPoints(query: string, hostId: string) {
  const end = Math.floor(Date.now() / STEP_MS) * (STEP_MS / 1000);
  const range = { query, start: String(end - SECONDS), end: String(end), step: '10' };
  const { data } = await request('GET /prometheus/api/v1/query_range', { query: range }).catch(() => ({
    data: { result: [] },
  }));
  const ofHost = data.result.find(({ metric }) => metric['instance'] === hostName(hostId));
  const { values } = ofHost ?? (data.result.length === 1 ? data.result[0] : undefined) ?? { values: [] };
  return { times: values.map(([time]) => time), values: values.map(([, value]) => Number(value)), end };
}

/** The last 15 minutes of the rule's value. */
function RecentValues(props: { alert: Alert }) {
  const [turn, setTurn] = createSignal(0);
  const timer = setInterval(() => setTurn((before) => before + 1), STEP_MS);
  onCleanup(() => clearInterval(timer));
  const [points] = createResource(turn, async () => {
    const { hostId, ruleNow } = props.alert;
    const { metric = '', fn = 'avg', promql } = ruleNow ?? {};
    if (promql !== undefined) return queryPoints(promql, hostId);
    const hosts = hostId === 'cluster' ? (ruleNow?.hosts.join() ?? '') : hostId;
    const query = { metric, fn, hosts, step: '10s', start: '-15m' };
    const { series } = await request('GET /api/v1/aggregate', { query }).catch(() => ({ series: [] }));
    const [{ timestamps, values } = { timestamps: [], values: [] }] = series;
    return { times: timestamps.map((time) => time / 1000), values, end: (timestamps.at(-1) ?? 0) / 1000 };
  });
  const data = () => points.latest ?? { times: [], values: [], end: 0 };
  const isShare = () => props.alert.ruleNow?.metric.includes('.utilization') === true;
  const threshold = () => props.alert.ruleNow?.threshold;
  return (
    <Sparkline
      data={data}
      seconds={SECONDS}
      {...(isShare() ? { top: 1 } : {})}
      {...(threshold() === undefined ? {} : { threshold: threshold() as number })}
      label={`${props.alert.text}: last 15 minutes`}
    />
  );
}
