// One line of the list: the state of a check and its reason, its response time, its certificate and its availability.
import { createMemo, Index, Show } from 'solid-js';
import { fixed, uptimeText } from '../../../../src/core/base/text/rounding.ts';
import { type Answer, lastValue } from '../../answers/answer.ts';
import { inLocalTime } from '../../answers/local-times.ts';
import { count, dayAndTime, duration, shortDuration, spanText } from '../../parts/format.ts';
import { browserNow } from '../../parts/now.ts';
import { serverNow } from '../../stream/connection.ts';
import { type Availability, type Check, titleOf } from './checks-data.ts';

/** The worst first. */
export const GROUPS = ['down', 'partly failing', 'unknown', 'up', 'paused'] as const;
type Group = (typeof GROUPS)[number];

const LOOKS: Readonly<Record<Group, readonly [mark: string, tone: string]>> = {
  down: ['offline', 'bad'],
  'partly failing': ['stale', 'warn'],
  unknown: ['unknown', ''],
  up: ['online', ''],
  paused: ['unknown', ''],
};
const DAY_MS = 86_400_000;
/** As in the built-in rule `certificate-expires`. */
const SOON_MS = 14 * DAY_MS;
/** A step with less is red, and not amber. */
const BAD_SHARE = 0.95;

export const groupOf = ({ state, agents, paused }: Check): Group =>
  paused ? 'paused' : state === 'up' && agents.some((agent) => agent.state === 'down') ? 'partly failing' : state;

export const StateMark = (props: { group: Group }) => (
  <span class="mark" data-state={LOOKS[props.group][0]} role="img" aria-label={props.group} title={props.group} />
);

/** The time of the brokers. It is reactive. */
export function now(): number {
  browserNow();
  return serverNow();
}

export const timeText = (ms: number | null | undefined): string =>
  ms === null || ms === undefined ? '–' : ms < 9.95 ? `${fixed(ms, 1)} ms` : shortDuration(ms);

export function CertificateLeft(props: { endMs: number | null; renewal: Check['renewal'] }) {
  const isDue = () => props.renewal?.unseenMs === 0 && props.renewal.endMs - now() < SOON_MS;
  const left = () => (props.endMs ?? 0) - now();
  const text = () => (left() < 2 * DAY_MS ? duration(left()) : count(Math.floor(left() / DAY_MS), 'day'));
  return (
    <Show when={props.endMs !== null} fallback="–">
      <span
        data-tone={left() <= 0 ? 'bad' : isDue() ? 'warn' : ''}
        title={`Valid until ${new Date(props.endMs ?? 0).toLocaleString()}`}
      >
        {left() <= 0 ? 'expired' : `${text()} left`}
      </span>
    </Show>
  );
}

function Strip(props: { name: string; label: string; steps: number; answer: Answer<Availability> }) {
  const all = () => lastValue(props.answer);
  const own = createMemo(() => all()?.checks.find(({ name }) => name === props.name));
  const beginOf = (at: number) => (all()?.startMs ?? 0) + at * (all()?.stepMs ?? 0);
  const toneOf = (share: number | null) =>
    share === null ? '' : share === 1 ? 'ok' : share < BAD_SHARE ? 'bad' : 'warn';
  const up = () => own()?.up ?? null;
  const known = () => (up() === null ? 1 : (own()?.known ?? 1));
  return (
    <div class="uptime" data-answer={props.answer.state}>
      <div class="uptime-steps" aria-hidden="true">
        <Index each={own()?.steps ?? Array<null>(props.steps).fill(null)}>
          {(share, at) => (
            <i
              data-tone={toneOf(share())}
              title={share() === null ? 'not known' : `${uptimeText(share() ?? 0)} up, from ${dayAndTime(beginOf(at))}`}
            />
          )}
        </Index>
      </div>
      <span class="small">
        <span class="muted narrow-label">{props.label} </span>
        {up() === null ? '–' : uptimeText(up() ?? 0)}
        <Show when={known() < 0.99}>
          <span class="muted" title="For the rest of the time, its state is not known.">
            {' '}
            of {duration(known() * (serverNow() - beginOf(0)))}
          </span>
        </Show>
      </span>
    </div>
  );
}

export function CheckRow(props: {
  check: Check;
  day: Answer<Availability>;
  month: Answer<Availability>;
  isOpen: boolean;
  onToggle: () => void;
}) {
  const group = () => groupOf(props.check);
  function jobText(): string {
    const { heartbeat = '', cron, zone, grace = '', lastPingMs } = props.check;
    const last = lastPingMs === null ? '' : `, last call ${duration(now() - lastPingMs)} ago`;
    if (cron !== undefined) return `scheduled job, due within ${spanText(grace)} of “${cron}” (${zone})${last}`;
    return `scheduled job, due every ${spanText(heartbeat)}${last}`;
  }
  return (
    <div class="check-row">
      <div class="check-name">
        <button type="button" class="plain" aria-expanded={props.isOpen} onClick={() => props.onToggle()}>
          <StateMark group={group()} />
          <b dir="auto">{titleOf(props.check)}</b>
        </button>
        <p class="muted small">{props.check.url || jobText()}</p>
        <Show when={group() !== 'up'}>
          <p class="small" data-tone={LOOKS[group()][1]}>
            <Show when={!props.check.paused} fallback={<b>paused</b>}>
              <b>{props.check.state}</b>
              {props.check.state === 'up' ? ', but ' : ': '}
              {inLocalTime(props.check.reason)}
            </Show>
          </p>
        </Show>
      </div>
      <span class="number" data-empty={props.check.durationMs === null}>
        <span class="muted narrow-label">Response </span>
        {timeText(props.check.durationMs)}
      </span>
      <span class="number" data-empty={props.check.certificateEndMs === null}>
        <span class="muted narrow-label">Certificate </span>
        <CertificateLeft endMs={props.check.certificateEndMs} renewal={props.check.renewal} />
      </span>
      <Strip name={props.check.name} label="24 hours" steps={24} answer={props.day} />
      <Strip name={props.check.name} label="30 days" steps={30} answer={props.month} />
    </div>
  );
}
