// The fields with which a receiver chooses its alerts, and the times at which it gets them:
//
//   { "match": { "severity": ["critical"], "hosts": ["db-*"], "labels": { "team": "storage" } }, "after": "15m", "repeat": "4h" }
import { cached } from '../cached.ts';
import { invalidArgument, VedetteError } from '../errors.ts';
import type { Millis } from '../ids.ts';
import { limits } from '../limits.ts';
import { matchNames } from '../names.ts';
import { durationOf, durationText } from '../units.ts';
import { checkFields, labelsOf, listOf } from './fields.ts';
import { type RuleJson } from './rule.ts';
import { type Labels, type Selectable, selectAlerts } from './selection.ts';

/** An alert must fit every field, and one item of each list. */
export interface Match {
  readonly severity?: readonly string[];
  readonly hosts?: readonly string[];
  readonly labels?: Labels;
}

/** Fields without an effect are left out, so that release 0.1.0 can read a receiver that does not use them. */
export interface Routing {
  readonly match?: Match;
  /** The receiver gets an alert only if nobody has acknowledged it for this time. */
  readonly after?: string;
  /** The receiver gets an alert again at this interval, until somebody acknowledges it. */
  readonly repeat?: string;
}

export const ROUTING_FIELDS = ['match', 'after', 'repeat'] as const;

/** @throws VedetteError INVALID_ARGUMENT naming the field. */
export function parseRouting(json: RuleJson): Routing {
  const match = parseMatch(json['match'] ?? {});
  const [afterMs, repeatMs] = [spanOf(json, 'after'), spanOf(json, 'repeat')];
  return {
    ...(Object.keys(match).length > 0 && { match }),
    ...(afterMs > 0 && { after: durationText(afterMs) }),
    ...(repeatMs > 0 && { repeat: durationText(repeatMs) }),
  };
}

function parseMatch(written: unknown): Match {
  try {
    const json = checkFields(written, ['severity', 'hosts', 'labels'], 'match');
    const [severity, hosts, labels] = [listOf(json, 'severity'), listOf(json, 'hosts'), labelsOf(json['labels'] ?? {})];
    return {
      ...(severity.length > 0 && { severity }),
      ...(hosts.length > 0 && { hosts }),
      ...(Object.keys(labels).length > 0 && { labels }),
    };
  } catch (error) {
    throw error instanceof VedetteError ? invalidArgument('match', `match: ${error.message}`) : error;
  }
}

function spanOf(json: RuleJson, field: 'after' | 'repeat'): Millis {
  const value = json[field] ?? 0;
  const ms = value === 0 || value === '' ? 0 : typeof value === 'string' ? durationOf(value) : null;
  const { routingMaxMs } = limits.alerts;
  if (ms === 0 || (ms !== null && ms >= 1_000 && ms <= routingMaxMs)) return Math.round(ms);
  throw invalidArgument(
    field,
    `${field} is ${JSON.stringify(value)}; it must be a duration from 1s to ${durationText(routingMaxMs)}, such as 15m or 4h`,
  );
}

export interface Route {
  readonly matches: (alert: Selectable) => boolean;
  /** 0 for none. */
  readonly afterMs: Millis;
  readonly repeatMs: Millis;
}

const routes = new WeakMap<Routing, Route>();

export const routeOf = (routing: Routing): Route =>
  cached(routes, routing, ({ match: { severity = [], hosts = [], labels = {} } = {}, after = '', repeat = '' }) => {
    const hasSeverity = matchNames(severity.map((word) => word.toLowerCase()));
    const isSelected = selectAlerts(hosts, labels);
    return {
      matches: (alert) => hasSeverity(alert.severity.toLowerCase()) && isSelected(alert),
      afterMs: durationOf(after) ?? 0,
      repeatMs: durationOf(repeat) ?? 0,
    };
  });
