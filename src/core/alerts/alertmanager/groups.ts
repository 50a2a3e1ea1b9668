// Decides when an integration of alertmanager.yml gets a message about a group. A message has the whole group. The answers follow from the
// recorded deliveries and the time alone, so a new leader keeps the rhythm.
//
//   first alert ── group_wait ──▶ message ── group_interval ──▶ a message if an alert has fired or ended, or repeat_interval has passed ─┐
//                                         ▲──────────────────────────────────────────────────────────────────────────────────────────────┘
//
// Invariants
//   1. An alert that two routes bring to one receiver is in two groups. The deliveries of the second are recorded as those of `NAME/2`.
//   2. An alert whose end is held back (dispatch.ts) still fires in its group, so a dead host resolves no incident.
//   3. A muted route sends nothing. What still fires afterwards is sent then, and so are the ends of alerts that the receiver knows.
import { cached } from '../../cached.ts';
import type { Millis } from '../../ids.ts';
import { MINUTE_MS } from '../../units.ts';
import { type AgreedAlert, alertKey, awaitingEnd } from '../alert-log.ts';
import type { Dispatch, Due } from '../dispatch.ts';
import type { Integration } from './integration.ts';
import { isMuted, type TreeRoute } from './route-tree.ts';
import { groupAt, type GroupName, type Routed, routesTo } from './routed.ts';

export interface Member {
  readonly alert: AgreedAlert;
  /** The name under which its deliveries are recorded. */
  readonly lane: string;
  readonly state: 'new' | 'known' | 'end is held' | 'ended';
}

interface Group extends GroupName {
  readonly route: TreeRoute;
  readonly members: Member[];
}

export interface Flush extends GroupName {
  /** The alerts of the message. Empty if there is nothing to say. */
  readonly shown: readonly Member[];
  /** The alerts that are dealt with afterwards, and the time to record for them. */
  readonly settled: readonly Member[];
  readonly atMs: Millis;
}

export interface Served {
  readonly name: string;
  readonly integration: Integration;
  readonly routed: Routed;
}

/** A message may have left this long after it was due. */
const LATE_MS: Millis = 2_000;

function groupsOf({ name, integration, routed }: Served, dispatch: Dispatch, due: readonly Due[], endedSince: Millis) {
  const occasions = new Map(due.map(({ alert, occasion }) => [alert, occasion]));
  const groups = new Map<string, Group>();

  function add(alert: AgreedAlert, stateIn: (lane: string) => Member['state'] | null): void {
    for (const [at, route] of routesTo(routed, integration.receiver, alert).entries()) {
      const lane = at === 0 ? name : `${name}/${at + 1}`;
      const state = stateIn(lane);
      if (state === null) continue;
      const group = groupAt(route, routed.labelsOf(alert));
      const { members } = cached(groups, group.key, () => ({ ...group, route, members: [] }));
      // Two routes with the same matchers have one group, as in Alertmanager's log of messages.
      members.push({ alert, lane, state });
    }
  }

  for (const alert of dispatch.alerts.active.values()) {
    const isNew = ['fired', 'escalation', 'update'].includes(occasions.get(alert) ?? '');
    if (!isNew && !(alert.notified.includes(name) && alert.to.includes(name))) continue;
    add(alert, (lane) => ((lane === name ? isNew : !alert.notified.includes(lane)) ? 'new' : 'known'));
  }
  for (const alert of dispatch.alerts.past) {
    const awaiting = alert.sinceMs > endedSince ? awaitingEnd(alert) : [];
    if (!awaiting.some((lane) => lane === name || lane.startsWith(`${name}/`))) continue;
    const isHeld = awaiting.includes(name) && !occasions.has(alert);
    add(alert, (lane) => {
      if (!awaiting.includes(lane)) return null;
      return !isHeld ? 'ended' : alert.notified.includes(lane) ? 'end is held' : null;
    });
  }
  return groups.values();
}

const raisedAt = ({ alert }: Member): Millis => alert.raisedMs || alert.firedMs;
const isTold = ({ alert, lane }: Member): boolean => alert.notified.includes(lane);
const earliest = (times: readonly Millis[]): Millis =>
  times.reduce((first, time) => Math.min(first, time), Number.POSITIVE_INFINITY);

/** 0 if the group has had no message. */
const lastSentMs = (members: readonly Member[]): Millis =>
  members.reduce(
    (last, { alert, lane }) => Math.max(last, alert.deliveries.find(({ receiver }) => receiver === lane)?.atMs ?? 0),
    0,
  );

function flushOf({ key, labels, route, members }: Group, served: Served, dispatch: Dispatch): Flush | null {
  const { now } = dispatch;
  const sendsResolved = served.integration.send_resolved;
  const { groupWaitMs, groupIntervalMs, repeatMs } = route;
  const lastMs = lastSentMs(members);
  const having = (state: Member['state']): Member[] => members.filter((member) => member.state === state);
  const fired = having('new');
  const ended = having('ended');
  const quietly = (settled: readonly Member[]): Flush | null =>
    settled.length === 0 ? null : { key, labels, shown: [], settled, atMs: lastMs };
  if (isMuted(route, now)) return quietly(ended.filter((member) => !isTold(member)));

  const repeats = having('known').some(({ alert }) => alert.acknowledged === null);
  const repeatAt = repeats ? lastMs + repeatMs : Number.POSITIVE_INFINITY;
  const changedAt = earliest([...fired.map(raisedAt), ...ended.map(({ alert }) => alert.sinceMs), repeatAt]);
  const beganAt = lastMs || earliest(members.map(raisedAt));
  const waitMs =
    lastMs === 0 ? groupWaitMs : Math.max(1, Math.ceil((changedAt - lastMs) / groupIntervalMs)) * groupIntervalMs;
  const isClockSetBack = now < beganAt - MINUTE_MS && fired.length + ended.length > 0;
  if (now < beganAt + waitMs && !isClockSetBack) return null;

  // An alert that has ended and fired again since the last message is the same one for the receiver.
  const newest = new Map<string, Member>();
  for (const member of members.toSorted((a, b) => a.alert.beganMs - b.alert.beganMs))
    newest.set(alertKey(member.alert), member);
  const toldKeys = new Set(ended.filter(isTold).map(({ alert }) => alertKey(alert)));
  const shown = [...newest.values()].filter(({ state }) => sendsResolved || state !== 'ended');
  // A leader may have sent the first message, and died before it could record that.
  const mayKnow = ({ alert }: Member): boolean => lastMs > 0 || alert.sinceMs > beganAt + groupWaitMs + LATE_MS;
  const hasNews =
    now >= repeatAt ||
    fired.some(
      ({ alert }) => !toldKeys.has(alertKey(alert)) || dispatch.namingOf(alert, served.name).held.length > 0,
    ) ||
    shown.some((member) => member.state === 'ended' && mayKnow(member));
  if (!hasNews) return quietly([...fired, ...ended]);
  return { key, labels, shown, settled: members.filter(({ state }) => state !== 'end is held'), atMs: now };
}

/** @param due what `dispatch.dueFor` has returned for `endedSince`. */
export function flushesFor(served: Served, dispatch: Dispatch, due: readonly Due[], endedSince: Millis): Flush[] {
  return [...groupsOf(served, dispatch, due, endedSince)].flatMap((group) => flushOf(group, served, dispatch) ?? []);
}
