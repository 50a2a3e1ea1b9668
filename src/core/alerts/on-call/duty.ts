// Tells dispatch.ts which receivers an alert is for now, given their hours and the rotations (roster.ts).
//
// Invariants
//   1. A receiver that is off duty takes no alert away from a fallback.
//   2. Whoever comes on duty gets the alerts that are not acknowledged, also those of which they were told in an earlier shift.
//   3. An alert for which nobody is on duty waits for the next who is. They hear of it even if it has ended by then.
import type { Millis } from '../../base/ids.ts';
import type { AgreedAlert } from '../alert-log.ts';
import { isMuted } from '../alertmanager/route-tree.ts';
import { routesTo } from '../alertmanager/routed.ts';
import { isRoutedTo, routeOf } from '../send/routing.ts';
import type { Rule } from '../rules/rule.ts';
import type { Selectable } from '../send/selection.ts';
import { type Receivers, type Roster, rostersOf, type Way } from './roster.ts';

/** The fields that say whether an alert was acknowledged before somebody's shift. */
export type Handled = Pick<AgreedAlert, 'acknowledged' | 'notified'> & Partial<Pick<AgreedAlert, 'deliveries'>>;

export interface Duty {
  /** The ways on which the alert reaches this receiver now. */
  waysOf(alert: Selectable, name: string): readonly Way[];
  /** True if there is such a way. */
  chooses(alert: Selectable, name: string): boolean;
  /** Like `chooses`, but false while alertmanager.yml mutes the alert's routes to it. */
  isOpen(alert: Selectable, name: string): boolean;
  hasReceiver(alert: Selectable): boolean;
  /** The next time at which the receiver is on duty for the alert. */
  nextTurn(alert: Selectable, name: string): Millis | undefined;
  /** `after` and `repeat` for this alert. */
  timingOf(alert: Selectable, name: string): Pick<Way, 'afterMs' | 'repeatMs'>;
  /** True if the alert was acknowledged before the receiver came on duty. */
  isTakenBefore(alert: Selectable & Handled, name: string): boolean;
  /** True if the receiver has come on duty again since this time. */
  isBackSince(alert: Selectable, name: string, sinceMs: Millis): boolean;
  /** The receiver that an escalation to this one will reach at that time; none if it is off duty then. */
  escalationAt(alert: Selectable, name: string, atMs: Millis): { readonly receiver: string; readonly atMs: Millis }[];
  /** The receivers that the alert waits for, and until when. Undefined if somebody is on duty for it, or nobody will be. */
  nextFor(alert: Selectable): { readonly receivers: string[]; readonly atMs: Millis } | undefined;
  /** False while the end waits for the receiver's hours, and if it has been due since before `givenUpMs`. */
  isEndDue(alert: AgreedAlert, name: string, givenUpMs: Millis): boolean;
}

const hasOneOf = (roster: Roster, ways: readonly Way[]): boolean =>
  ways.some(({ chooser, receiver }) => roster.ways.get(chooser)?.receiver === receiver);

type RuleOf = (name: string) => Pick<Rule, 'to'> | undefined;

function createWays(receivers: Receivers, ruleOf: RuleOf, now: Millis) {
  const rosters = rostersOf(receivers);
  const current = rosters.at(now);

  function chooses({ onDuty, choosing }: Pick<Roster, 'onDuty' | 'choosing'>, alert: Selectable, name: string) {
    const rule = ruleOf(alert.rule);
    const all = rule?.to.length ? onDuty : choosing;
    const receiver = all.get(name);
    return receiver !== undefined && isRoutedTo(alert, rule, [name, receiver], all);
  }

  const waysIn = (roster: Roster, alert: Selectable, name: string): readonly Way[] =>
    roster.waysTo.get(name)?.filter(({ chooser }) => chooses(roster, alert, chooser)) ?? [];

  const receiversIn = (roster: Roster, alert: Selectable): string[] =>
    [...roster.waysTo.keys()].filter((name) => waysIn(roster, alert, name).length > 0);

  /** An alert about an offline host also goes to receivers that do not choose it. Any way to them counts then. */
  function currentWays(alert: Selectable, name: string): readonly Way[] {
    const all = current.waysTo.get(name) ?? [];
    if (all.length <= 1 && !rosters.onlyMembers.has(name)) return all;
    const own = waysIn(current, alert, name);
    return own.length > 0 ? own : all.filter(({ chooser }) => current.choosing.has(chooser));
  }

  function isMeantForAny(alert: Selectable): boolean {
    const rule = ruleOf(alert.rule);
    return [...receivers].some(
      ([name, receiver]) =>
        (receiver.during ?? receiver.rotation) !== undefined &&
        (rule?.to.length && !receiver.fallback ? rule.to.includes(name) : !rosters.onlyMembers.has(name)) &&
        routeOf(receiver).matches(alert),
    );
  }

  /** Undefined unless the receiver comes on duty for the alert only after this time. */
  function turnAfter(sinceMs: Millis, alert: Selectable, name: string): Millis | undefined {
    for (const roster of isMeantForAny(alert) ? rosters.from(sinceMs) : [])
      if (waysIn(roster, alert, name).length > 0) return roster.from > sinceMs ? roster.from : undefined;
    return undefined;
  }

  return { rosters, current, waysIn, receiversIn, currentWays, isMeantForAny, turnAfter };
}

export function createDuty(receivers: Receivers, ruleOf: RuleOf, now: Millis): Duty {
  const { rosters, current, waysIn, receiversIn, currentWays, isMeantForAny, turnAfter } = createWays(
    receivers,
    ruleOf,
    now,
  );
  const isAlways = ({ chooser, receiver }: Way): boolean => chooser === receiver && !receivers.get(chooser)?.during;

  function isOpen(alert: Selectable, name: string): boolean {
    if (waysIn(current, alert, name).length === 0) return false;
    const { routed, alertmanager } = receivers.get(name) ?? {};
    return !routed || !alertmanager || routesTo(routed, alertmanager.receiver, alert).some((one) => !isMuted(one, now));
  }

  return {
    waysOf: (alert, name) => waysIn(current, alert, name),
    chooses: (alert, name) => waysIn(current, alert, name).length > 0,
    isOpen,
    hasReceiver: (alert) => [...receivers.keys()].some((name) => isOpen(alert, name)),
    nextTurn: (alert, name) => turnAfter(now, alert, name),
    timingOf(alert, name) {
      const ways = currentWays(alert, name);
      if (ways.length <= 1) return ways[0] ?? routeOf(receivers.get(name) ?? {});
      const repeats = ways.map(({ repeatMs }) => repeatMs).filter(Boolean);
      const afterMs = Math.min(...ways.map((way) => way.afterMs));
      return { afterMs, repeatMs: repeats.length === 0 ? 0 : Math.min(...repeats) };
    },
    isTakenBefore(alert, name) {
      const { acknowledged, notified, deliveries = [] } = alert;
      // If a further series has failed, nobody counts as notified. The acknowledgement was not about that one.
      if (acknowledged === null || (notified.length === 0 && deliveries.length > 0)) return false;
      const told = deliveries.flatMap(({ receiver, atMs }) => (notified.includes(receiver) ? atMs : []));
      const then = rosters.at(Math.max(acknowledged.atMs, told.length === 0 ? 0 : Math.min(...told)));
      if (then === current) return false;
      // A fallback is always on duty, but may have had no reason to get the alert.
      const isChosenOnlyNow = waysIn(current, alert, name).length > 0 && waysIn(then, alert, name).length === 0;
      return isChosenOnlyNow || !hasOneOf(then, currentWays(alert, name));
    },
    isBackSince(alert, name, sinceMs) {
      const ways = sinceMs >= current.from ? [] : currentWays(alert, name);
      if (ways.length === 0 || ways.some(isAlways)) return false;
      for (const roster of rosters.from(sinceMs)) {
        if (roster.until > now) break;
        if (!hasOneOf(roster, ways)) return true;
      }
      return false;
    },
    escalationAt(alert, name, atMs) {
      if (atMs < current.until) return [{ receiver: name, atMs }];
      const { ways } = rosters.at(atMs);
      const names = new Set(currentWays(alert, name).flatMap(({ chooser }) => ways.get(chooser)?.receiver ?? []));
      return [...names].map((receiver) => ({ receiver, atMs }));
    },
    nextFor(alert) {
      if (!isMeantForAny(alert)) return undefined;
      for (const roster of rosters.from(now)) {
        const names = receiversIn(roster, alert);
        if (names.length > 0) return roster.from <= now ? undefined : { receivers: names, atMs: roster.from };
      }
      return undefined;
    },
    isEndDue(alert, name, givenUpMs) {
      const waitedUntil = alert.notified.includes(name) ? 0 : (turnAfter(alert.sinceMs, alert, name) ?? 0);
      const isRotation = receivers.get(name)?.rotation !== undefined;
      return !isRotation && waitedUntil <= now && Math.max(waitedUntil, alert.sinceMs) > givenUpMs;
    },
  };
}
