// The events that subscribers get: what happened to the brokers, and alerts that fired, were acknowledged or ended. They are computed from the
// state of the control group, so all brokers have the same ones.
import { type AgreedAlert, alertId } from '../../alerts/alert-log.ts';
import { remembered } from '../../base/cached.ts';
import type { ClusterEvent } from './cluster-events.ts';
import type { ControlState } from './control-state.ts';
import type { LogIndex, Millis } from '../../base/ids.ts';

export interface AgreedEvent {
  /** The index of the entry that caused it. */
  readonly index: LogIndex;
  readonly atMs: Millis;
  readonly kind: 'cluster' | 'storage' | 'alert';
  readonly subject: string;
  readonly state: string;
  readonly message: string;
}

const WORDS: Readonly<Record<Exclude<ClusterEvent['state'], 'shards'>, string>> = {
  leader: 'leads the cluster',
  down: 'does not answer',
  up: 'is back',
  degraded: 'is degraded',
  ready: 'is ready again',
};
const SHARDS_NAMED = 8;

/** `leads the cluster`, `now leads shards 3, 5 and 7`. */
function wordsOf({ state, shards }: ClusterEvent): string {
  if (state !== 'shards') return WORDS[state];
  if (shards.length > SHARDS_NAMED) return `now leads ${shards.length} more shards`;
  const names = shards.join(', ').replace(/, (\d+)$/, ' and $1');
  return `now leads ${shards.length === 1 ? 'shard' : 'shards'} ${names}`;
}

function ofAlert(alert: AgreedAlert): AgreedEvent[] {
  const { firedIndex, endedIndex, firedMs, sinceMs, text, acknowledged, unacknowledged } = alert;
  if (firedIndex === 0) return [];
  const event = { kind: 'alert', subject: alertId(alert) } as const;
  const events: AgreedEvent[] = [{ ...event, index: firedIndex, atMs: firedMs, state: 'firing', message: text }];
  if (unacknowledged !== undefined) {
    const { index, atMs, by } = unacknowledged;
    events.push({ ...event, index, atMs, state: 'firing', message: `acknowledgement undone by ${by}: ${text}` });
  }
  if (acknowledged !== null) {
    const { index, atMs, by } = acknowledged;
    events.push({ ...event, index, atMs, state: 'acknowledged', message: `acknowledged by ${by}: ${text}` });
  }
  if (endedIndex !== 0)
    events.push({ ...event, index: endedIndex, atMs: sinceMs, state: 'ended', message: `resolved: ${text}` });
  return events;
}

/** The events are listed after each entry, which changes only a few alerts. */
const eventsOf = remembered(ofAlert);

/** Oldest first. */
export function agreedEvents({ events, alerts }: Pick<ControlState, 'events' | 'alerts'>): AgreedEvent[] {
  const ofBrokers = events.all.map((event): AgreedEvent => {
    const { index, atMs, broker, state, reason } = event;
    const isStorage = state === 'degraded' || state === 'ready';
    const message = `${isStorage ? 'the storage of ' : ''}${broker} ${wordsOf(event)}${reason === '' ? '' : `: ${reason}`}`;
    return { index, atMs, kind: isStorage ? 'storage' : 'cluster', subject: broker, state, message };
  });
  const ofAlerts: AgreedEvent[] = [];
  for (const alert of [...alerts.past, ...alerts.active.values()])
    for (const event of eventsOf(alert)) ofAlerts.push(event);
  return [...ofBrokers, ...ofAlerts].sort((a, b) => a.index - b.index);
}
