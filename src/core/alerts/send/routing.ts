// The fields with which a receiver chooses its alerts, and the times at which it gets them:
//
//   { "match": { "severity": ["critical"], "hosts": ["db-*"], "labels": { "team": "storage" } }, "after": "15m", "repeat": "4h" }
import { remembered } from '../../base/cached.ts';
import { invalidArgument } from '../../base/errors.ts';
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { matchNames } from '../../data/model/names.ts';
import { durationOf, durationText } from '../../base/text/units.ts';
import type { Integration } from '../alertmanager/integration.ts';
import type { Routed } from '../alertmanager/routed.ts';
import { checkFields, inside, labelsOf, listOf, switchOf, wrongValue } from '../../base/fields.ts';
import { matchersOf } from './matchers.ts';
import { parseDuring } from '../on-call/hours.ts';
import { isSentTo, type Rule, type RuleJson } from '../rules/rule.ts';
import { type Labels, type Selectable, selectAlerts } from './selection.ts';
import type { Weekly } from './weekly.ts';

/** An alert must fit every field, and one item of each list. */
export interface Match {
  readonly severity?: readonly string[];
  readonly hosts?: readonly string[];
  readonly labels?: Labels;
  /** In Alertmanager's syntax. */
  readonly matchers?: readonly string[];
}

/** Fields without an effect are left out. */
export interface Routing {
  readonly match?: Match;
  /** The receiver gets only the alerts that go to no other receiver. */
  readonly fallback?: true;
  /** The receiver gets an alert only if nobody has acknowledged it for this time. */
  readonly after?: string;
  /** The receiver gets an alert again at this interval, until somebody acknowledges it. */
  readonly repeat?: string;
  /** The receiver gets alerts only at these times. */
  readonly during?: readonly Weekly[];
  /** Only alerts with the same values in these labels share a message. */
  readonly groupBy?: readonly string[];
  /** The receiver gets only the alerts that the routes of alertmanager.yml give it. */
  readonly alertmanager?: Integration;
  /** Those routes, if the cluster has them. It is never stored (actors/alerts/documents.ts). */
  readonly routed?: Routed;
}

export const ROUTING_FIELDS = ['match', 'fallback', 'after', 'repeat', 'during', 'groupBy'] as const;

/** @throws VedetteError INVALID_ARGUMENT naming the field. */
export function parseRouting(json: RuleJson): Routing {
  const match = inside('match', () => parseMatch(json['match'] ?? {}));
  const [afterMs, repeatMs] = [spanOf(json, 'after'), spanOf(json, 'repeat')];
  const during = parseDuring(json['during'] ?? []);
  const groupBy = parseGroupBy(json);
  const fallback = switchOf(json, 'fallback');
  return {
    ...(Object.keys(match).length > 0 && { match }),
    ...(fallback && { fallback }),
    ...(afterMs > 0 && { after: durationText(afterMs) }),
    ...(repeatMs > 0 && { repeat: durationText(repeatMs) }),
    ...(during.length > 0 && { during }),
    ...(groupBy.length > 0 && { groupBy }),
  };
}

function parseGroupBy(json: RuleJson): readonly string[] {
  const labels = listOf(json, 'groupBy');
  const { groupByMax } = limits.alerts;
  const areNames = labels.every((label) => !/[,="]|^\s|\s$/.test(label) && (label !== '...' || labels.length === 1));
  if (areNames && labels.length <= groupByMax) return labels;
  throw invalidArgument(
    'groupBy',
    `groupBy is ${JSON.stringify(labels).slice(0, 200)}; it must be a list of at most ${groupByMax} labels such as ["alertname", "team"], or ["..."] for all`,
  );
}

function parseMatch(written: unknown): Match {
  const json = checkFields(written, ['severity', 'hosts', 'labels', 'matchers'], 'match');
  const matchers = matchersOf(json);
  const [severity, hosts, labels] = [listOf(json, 'severity'), listOf(json, 'hosts'), labelsOf(json['labels'] ?? {})];
  return {
    ...(severity.length > 0 && { severity }),
    ...(hosts.length > 0 && { hosts }),
    ...(Object.keys(labels).length > 0 && { labels }),
    ...(matchers.length > 0 && { matchers }),
  };
}

function spanOf(json: RuleJson, field: 'after' | 'repeat'): Millis {
  const value = json[field] ?? 0;
  const ms = value === 0 || value === '' ? 0 : typeof value === 'string' ? durationOf(value) : null;
  const { routingMaxMs } = limits.alerts;
  if (ms === 0 || (ms !== null && ms >= 1_000 && ms <= routingMaxMs)) return Math.round(ms);
  throw wrongValue(field, value, `a duration from 1s to ${durationText(routingMaxMs)}, such as 15m or 4h`);
}

export interface Route {
  readonly matches: (alert: Selectable) => boolean;
  /** 0 for none. */
  readonly afterMs: Millis;
  readonly repeatMs: Millis;
}

export const routeOf = remembered(({ match = {}, after = '', repeat = '', alertmanager, routed }: Routing): Route => {
  const { severity = [], hosts = [], labels = {}, matchers = [] } = match;
  const hasSeverity = matchNames(severity.map((word) => word.toLowerCase()));
  const isSelected = selectAlerts(hosts, labels, matchers, 'some');
  // Every receiver asks about every alert in each second.
  const fits = remembered((alert: Selectable) => isSelected(alert) && hasSeverity(alert.severity.toLowerCase()));
  const isOnRoute = (alert: Selectable): boolean =>
    alertmanager === undefined ||
    routed?.routesOf(alert).some(({ receiver }) => receiver === alertmanager.receiver) === true;
  return {
    matches: (alert) => isOnRoute(alert) && fits(alert),
    afterMs: durationOf(after) ?? 0,
    repeatMs: durationOf(repeat) ?? 0,
  };
});

/**
 * True if the rule's `to` and the receiver's `match` give the alert to this receiver. A fallback gets it if the rule names the fallback, or
 * if only fallbacks are left.
 * @param rule undefined if it was deleted. @param all the receivers of alerts.
 */
export function isRoutedTo(
  alert: Selectable,
  rule: Pick<Rule, 'to'> | undefined,
  [name, receiver]: readonly [string, Routing],
  all: ReadonlyMap<string, Routing>,
): boolean {
  const fits = (each: string, routing: Routing) => isSentTo(rule, each) && routeOf(routing).matches(alert);
  if (receiver.fallback !== true || rule === undefined || rule.to.includes(name)) return fits(name, receiver);
  return routeOf(receiver).matches(alert) && ![...all].some(([each, other]) => !other.fallback && fits(each, other));
}
