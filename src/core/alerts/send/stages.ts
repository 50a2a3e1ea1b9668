// The stages through which an alert passes on its way to one receiver. Each lets it pass, or has a reason. Messages, the drill and
// `vedette alerts explain` all follow from this list.
//
// The law: unless a person has silenced, inhibited or routed away a critical alert, it is sent, or named in a message about its outage.
// Only four stages act without a person, and each is bounded:
//
//   hold          it stays pending until a recorded deadline, for example because its host has announced a reboot
//   replacement   a user's alert tells the same. If that has reached nobody, for 15 minutes at most
//   inhibition    a message about the cause has named it
//   cause         such a message is on its way, for 5 minutes at most. Or a cause or a user's alert may be about to come (awaited.ts)
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { durationText } from '../../base/text/units.ts';
import { type AgreedAlert, hostOrSubject } from '../alert-log.ts';
import type { AtReceiver } from './at-receiver/at-receiver.ts';
import type { Awaited } from './at-receiver/awaited.ts';
import { isNamedAt, raisedAt } from './at-receiver/reach.ts';
import type { Routable, SendState } from './at-receiver/state.ts';
import { rostersOf } from '../on-call/roster.ts';
import { routeOf } from './routing.ts';
import { isSentTo } from '../rules/rule.ts';
import { isCritical } from '../../base/severity.ts';
import { type Silence, windowOf } from './silence.ts';
import type { Selectable } from './selection.ts';

export type { Routable };

export interface StageState extends SendState {
  stateAt(name: string): SendState;
  /** The silences that cover the alert now, by id. */
  silencesOf(alert: Selectable): Map<string, Silence>;
}

type Ask<Answer> = (alert: Routable, at: AtReceiver, state: StageState) => Answer;

export interface Stage {
  readonly name: string;
  readonly stops: Ask<boolean>;
  /** A clause, such as "it is silenced by disks". */
  readonly reason: Ask<string>;
  /** The latest time at which it lets the alert pass, if that is known. */
  readonly until?: Ask<Millis | undefined>;
  /** True if an alert that ends in this stage is still told. */
  readonly onlyDelays?: Ask<boolean>;
}

/** Commands take this in place of an id. */
const nameOf = (alert: AgreedAlert): string => `${alert.rule}/${hostOrSubject(alert)}`;

/** A cause also goes to the receivers of the alerts that it holds back. */
const route: Stage = {
  name: 'route',
  stops: (_, { isRouted }) => !isRouted,
  reason(alert, { name }, { receivers, rules, now }) {
    const rosters = rostersOf(receivers);
    const receiver = receivers.get(name);
    const rule = rules.get(alert.rule);
    if (rosters.onlyMembers.has(name) && !rule?.to.includes(name)) return 'the receiver has no shift for this alert';
    if (!routeOf(receiver ?? {}).matches(alert))
      return receiver?.alertmanager ? 'no route leads the alert to it' : "the receiver's match does not fit";
    if (rule === undefined) return 'the rule was deleted';
    if (!isSentTo(rule, name) && !receiver?.fallback) return `the rule sends only to ${rule.to.join(', ')}`;
    if (!rosters.at(now).ways.has(name)) return 'it is off duty';
    return receiver?.fallback ? 'the receiver is a fallback, and the alert goes to others' : 'the alert goes to others';
  },
  until: (alert, { name }, { duty }) => duty.nextTurn(alert, name),
};

export const silence: Stage = {
  name: 'silence',
  stops: (alert, _, { isSilenced }) => alert.state === 'silenced' || isSilenced(alert),
  reason: (alert, _, { silencesOf }) =>
    `it is silenced by ${[...silencesOf(alert).keys()].join(', ') || 'a silence that has just ended'}`,
  until: (alert, _, { silencesOf, now }) =>
    Math.max(now, ...Array.from(silencesOf(alert).values(), (one) => windowOf(one, now)?.until ?? now)),
};

const pendingHold: Stage = {
  name: 'hold',
  stops: (alert, _, { now }) => alert.state === 'pending' && now < (alert.hold?.untilMs ?? 0),
  reason: ({ hold }) => `it is held${hold?.kind === 'planned' ? ' for a planned change' : ''}: ${hold?.text}`,
  until: (alert) => alert.hold?.untilMs,
};

const condition: Stage = {
  name: 'condition',
  stops: ({ state }) => state !== 'firing',
  reason: ({ state, rule }, _, { rules }) =>
    state === 'pending'
      ? `it is pending, for ${durationText(rules.get(rule)?.forMs ?? 0)} at most`
      : 'its problem seems to be over',
  until: ({ state, rule, sinceMs }, _, { rules }) =>
    state === 'pending' ? sinceMs + (rules.get(rule)?.forMs ?? 0) : undefined,
};

/** A user's `for` may keep a short outage quiet, but not a long one. */
const isLong: Ask<boolean> = ({ firedMs }, _, { now }) => now - firedMs >= limits.alerts.inhibitions.longMs;

const replacement: Stage = {
  name: 'replacement',
  stops: (_, { replaced }) => replaced !== undefined,
  reason(_, { replaced }) {
    const { by, isSettled } = replaced ?? {};
    if (by === undefined) return 'an alert that replaced it has just ended';
    if (isSettled) return `it is replaced by ${nameOf(by)}`;
    return `it is put off by ${nameOf(by)}, which replaces it but is ${by.state === 'firing' ? 'held back' : by.state}`;
  },
  until: (_, { replaced }) => replaced?.untilMs,
  onlyDelays: (alert, at, state) => at.replaced?.untilMs !== undefined && isLong(alert, at, state),
};

const awaitedText = ({ what, replaces }: Awaited): string =>
  replaces
    ? `it waits for the rule ${what}, which may replace it`
    : `it waits for a sign that what it depends on still works (${what})`;

const heldText: Ask<string> = (alert, { name, held }, state) => {
  if (held === undefined) return '';
  const { hold } = held;
  const place = `it is ${hold.row.onlyAwaits ? 'part of the outage of' : 'held back by'} ${nameOf(hold.cause)}`;
  if (held.isOwed) return `${place}, and the next message about ${hold.root.rule} names it`;
  return isNamedAt(alert, name, state.stateAt(name))
    ? `${place}, and was named in the message about ${hold.root.rule}`
    : place;
};

const inhibition: Stage = {
  name: 'inhibition',
  stops: (_, { held }) => held !== undefined && held.untilMs === undefined,
  reason: heldText,
};

/** An acknowledgement does not stop the first message to a receiver without `after`. */
export const escalation: Stage = {
  name: 'escalation',
  stops: (_, { isDue }) => !isDue,
  reason: (alert, { name }, { duty }) =>
    alert.acknowledged === null
      ? `it is sent there only if nobody acknowledges it for ${durationText(duty.timingOf(alert, name).afterMs)}`
      : `${alert.acknowledged.by} has acknowledged it`,
  until: (alert, { name }, state) =>
    alert.acknowledged === null && alert.raisedMs > 0
      ? raisedAt(alert, state.stateAt(name)) + state.duty.timingOf(alert, name).afterMs
      : undefined,
};

const cause: Stage = {
  name: 'cause',
  stops: (_, { held, awaited }) => (awaited ?? held)?.untilMs !== undefined,
  reason: (alert, at, state) => (at.awaited ? awaitedText(at.awaited) : heldText(alert, at, state)),
  until: (_, { held, awaited }) => (awaited ?? held)?.untilMs,
  // Only the law is worth an end of what was never told.
  onlyDelays: (alert, at, state) => isCritical(alert) && (!at.awaited?.replaces || isLong(alert, at, state)),
};

export const STAGES: readonly Stage[] = [
  route,
  silence,
  pendingHold,
  condition,
  replacement,
  inhibition,
  escalation,
  cause,
];
