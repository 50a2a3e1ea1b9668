// Decides when an integration of alertmanager.yml gets a message about a group. A message has the whole group. The answers follow from the
// recorded deliveries and the time alone, so a new leader keeps the rhythm.
//
//   first alert ── group_wait ──▶ message ── group_interval ──▶ a message if an alert has fired or ended, or repeat_interval has passed ─┐
//                                         ▲──────────────────────────────────────────────────────────────────────────────────────────────┘
//
// Invariants
//   1. An alert that two routes bring to one receiver is in two groups. The deliveries of the second are recorded as those of `NAME/2`.
//   2. An alert that has ended untold is sent as firing, and its end follows in the next message. It may be an event, such as the failure
//      of a job. Only the alerts of Prometheus's rules are dropped, as in Alertmanager.
//   3. A muted route sends nothing. Afterwards it sends what is due, but not the alerts that fired and ended while it was muted.
//   4. A group that is refused is sent again at each interval. A mail is not, because some of its recipients may have it.
import { cached } from '../../base/cached.ts';
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { MINUTE_MS } from '../../base/text/units.ts';
import { type AgreedAlert, alertId, alertKey, awaitingEnd, isFromPrometheus } from '../alert-log.ts';
import type { Addressee, Batch, Item } from '../send/batch.ts';
import type { Dispatch, Due } from '../send/dispatch.ts';
import { isMuted, type TreeRoute } from './route-tree.ts';
import { groupAt, type GroupName, type GroupReason, routesTo } from './routed.ts';

/** Its occasion is `fired` if it is news, `reminder` if the receiver knows it, or `ended`. */
type Member = Required<Item>;

interface Group extends GroupName {
  readonly route: TreeRoute;
  readonly members: Member[];
}

/** A message may have left this long after it was due. */
const LATE_MS: Millis = 2_000;

const raisedAt = (alert: AgreedAlert): Millis => alert.raisedMs || alert.firedMs;
const isTold = ({ alert, lane }: Member): boolean => alert.notified.includes(lane);
const isChanged = ({ occasion }: Member): boolean => occasion !== 'reminder';
const earliest = (times: readonly Millis[]): Millis =>
  times.reduce((first, time) => Math.min(first, time), Number.POSITIVE_INFINITY);

function groupsOf({ name, receiver, dispatch }: Addressee, due: readonly Due[], endedSince: Millis): Group[] {
  const { alertmanager: integration, routed } = receiver;
  if (integration === undefined || routed === undefined) return [];
  const occasions = new Map(due.map(({ alert, occasion }) => [alert, occasion]));
  const groups = new Map<string, Group>();
  const lanesOf = (alert: AgreedAlert): [string, TreeRoute][] =>
    routesTo(routed, integration.receiver, alert).map((route, at) => [at === 0 ? name : `${name}/${at + 1}`, route]);
  const hasReached = ({ notified, deliveries }: AgreedAlert, lane: string): boolean =>
    notified.includes(lane) &&
    (integration.type === 'email' || !deliveries.some((last) => last.receiver === lane && last.refusedVersion > 0));
  // Two routes with the same matchers have one group, as in Alertmanager's log of messages.
  const add = (route: TreeRoute, member: Member): void => {
    const group = groupAt(route, routed.labelsOf(member.alert));
    cached(groups, group.key, () => ({ ...group, route, members: [] })).members.push(member);
  };

  for (const alert of dispatch.alerts.active.values()) {
    const isNew = ['fired', 'escalation', 'update', 'worse'].includes(occasions.get(alert) ?? '');
    if (!isNew && !(alert.notified.includes(name) && alert.to.includes(name))) continue;
    for (const [lane, route] of lanesOf(alert)) {
      const isNews = (lane === name && isNew) || !hasReached(alert, lane);
      add(route, { alert, lane, occasion: isNews ? 'fired' : 'reminder' });
    }
  }
  for (const alert of dispatch.alerts.past) {
    const awaiting = alert.sinceMs > endedSince ? awaitingEnd(alert) : [];
    if (awaiting.includes(name) ? !occasions.has(alert) : !awaiting.some((lane) => lane.startsWith(`${name}/`)))
      continue;
    const lanes = lanesOf(alert);
    const isOwed = !isFromPrometheus(alert) && !lanes.some(([lane]) => hasReached(alert, lane));
    const open = lanes.filter(
      ([, route]) => isOwed && !(isMuted(route, raisedAt(alert)) && isMuted(route, alert.sinceMs)),
    );
    for (const [lane, route] of open) add(route, { alert, lane, occasion: 'fired' });
    if (open.length > 0) continue;
    for (const [lane, route] of lanes) if (awaiting.includes(lane)) add(route, { alert, lane, occasion: 'ended' });
  }
  return [...groups.values()];
}

/** `lastMs` is 0 if the group has had no message. `dueAt` is infinite if it has nothing to send or to repeat. */
function timesOf({ route, members }: Group, now: Millis): Record<'lastMs' | 'beganAt' | 'repeatAt' | 'dueAt', Millis> {
  const { groupWaitMs, groupIntervalMs, repeatMs } = route;
  const sentMs = ({ alert, lane }: Member) => alert.deliveries.find(({ receiver }) => receiver === lane)?.atMs ?? 0;
  const lastMs = members.reduce((last, member) => Math.max(last, sentMs(member)), 0);
  const repeats = members.some(({ alert, occasion }) => occasion === 'reminder' && alert.acknowledged === null);
  const repeatAt = repeats ? lastMs + repeatMs : Number.POSITIVE_INFINITY;
  const changes = members
    .filter(isChanged)
    .map(({ alert, occasion }) => (occasion === 'ended' ? alert.sinceMs : raisedAt(alert)));
  const beganAt = lastMs || earliest(members.map(({ alert }) => raisedAt(alert)));
  const intervals = Math.max(1, Math.ceil((earliest([...changes, repeatAt]) - lastMs) / groupIntervalMs));
  const isClockSetBack = now < beganAt - MINUTE_MS && changes.length > 0;
  const dueAt = isClockSetBack ? now : beganAt + (lastMs === 0 ? groupWaitMs : intervals * groupIntervalMs);
  return { lastMs, beganAt, repeatAt, dueAt };
}

/** @param news the members that the receiver does not know as they are. */
function reasonOf({ members }: Group, shown: readonly Member[], news: readonly Member[]): GroupReason {
  const hasEnded = ({ occasion }: Member): boolean => occasion === 'ended';
  const hasArrived = ({ alert, lane }: Member): boolean =>
    alert.deliveries.some(({ receiver, refusedVersion }) => receiver === lane && refusedVersion === 0);
  if (shown.every(hasEnded)) return 'all alerts resolved';
  if (!members.some(hasArrived)) return 'first notification';
  if (!news.every(hasEnded)) return 'new alerts added';
  return news.length > 0 ? 'some alerts resolved' : 'repeat interval elapsed';
}

function batchOf({ name, receiver, dispatch }: Addressee, group: Group, now: Millis): Batch | null {
  const { key, labels, route, members } = group;
  const { lastMs, beganAt, repeatAt, dueAt } = timesOf(group, now);
  const changed = members.filter(isChanged);
  const ended = members.filter(({ occasion }) => occasion === 'ended');
  const quietly = (settled: readonly Member[]): Batch | null =>
    changed.length === 0 ? null : { key, isReady: settled.length > 0, shown: [], settled, atMs: lastMs };
  if (isMuted(route, now)) return quietly(ended.filter((member) => !isTold(member)));
  if (now < dueAt) return quietly([]);

  // Alertmanager knows an alert by its labels. So one that has fired again takes the place of its end.
  const newest = new Map<string, Member>();
  for (const member of members.toSorted((a, b) => a.alert.beganMs - b.alert.beganMs))
    newest.set(alertKey(member.alert), member);
  const usual = [...newest.values()].filter(
    ({ occasion }) => occasion !== 'ended' || receiver.alertmanager?.send_resolved,
  );
  const heldBy = (alert: AgreedAlert) => dispatch.namingOf(alert, name).held;
  // The end of a cause is the last message that can name the alerts that ended under it.
  const owed = changed.filter(
    ({ alert, occasion }) => !(occasion === 'fired' ? [alert] : heldBy(alert)).every(isFromPrometheus),
  );
  const toldKeys = new Set(ended.filter(isTold).map(({ alert }) => alertKey(alert)));
  function isNews({ alert, occasion }: Member): boolean {
    if (occasion === 'fired') return !toldKeys.has(alertKey(alert)) || heldBy(alert).length > 0;
    // A leader may have sent the first message, and died before it could record that.
    return occasion === 'ended' && (lastMs > 0 || alert.sinceMs > beganAt + route.groupWaitMs + LATE_MS);
  }
  const fired = changed.filter(({ occasion }) => occasion === 'fired');
  const news = [...owed, ...[...fired, ...usual].filter(isNews)];
  if (now < repeatAt && news.length === 0) return quietly(changed);
  const shown = [...new Map([...usual, ...owed].map((member) => [member.alert, member])).values()];
  const retry = receiver.alertmanager?.type !== 'email' && { retryMs: route.groupIntervalMs };
  const reason = reasonOf(group, shown, news);
  return { key, isReady: true, group: { key, labels, reason }, shown, settled: members, atMs: now, ...retry };
}

/** @param due what `dispatch.dueFor` has returned for `endedSince`. */
export const groupBatches = (to: Addressee, due: readonly Due[], endedSince: Millis): Batch[] =>
  groupsOf(to, due, endedSince).flatMap((group) => batchOf(to, group, to.dispatch.now) ?? []);

/** The time at which the group of an alert is next sent to an integration. Null if no message is planned, or the route is muted then. */
export function nextSentMs(dispatch: Dispatch, name: string, alert: AgreedAlert): Millis | null {
  const receiver = dispatch.receivers.get(name);
  if (receiver === undefined) return null;
  const to = { name, receiver, dispatch };
  const endedSince = dispatch.now - limits.alerts.giveUpAfterMs;
  const isIt = (item: Item): boolean => alertId(item.alert) === alertId(alert);
  const times = groupsOf(to, dispatch.dueFor(name, endedSince), endedSince).flatMap((group) => {
    const atMs = Math.max(dispatch.now, timesOf(group, dispatch.now).dueAt);
    return group.members.some(isIt) && Number.isFinite(atMs) && batchOf(to, group, atMs)?.shown.some(isIt) ? atMs : [];
  });
  return times.length === 0 ? null : earliest(times);
}
