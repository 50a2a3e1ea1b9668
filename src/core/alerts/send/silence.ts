// Silences: while one is in effect, the alerts that it selects cause no notifications.
import { remembered } from '../../base/cached.ts';
import { invalidArgument } from '../../base/errors.ts';
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { matchNames } from '../../data/model/names.ts';
import { durationOf, durationText, parseDate } from '../../base/text/units.ts';
import { checkFields, labelsOf, listOf, textOf, wrongValue } from '../../base/fields.ts';
import { matchersOf } from './matchers.ts';
import { type RuleJson } from '../rules/rule.ts';
import { type Labels, type Selectable, rulesOf, selectAlerts } from './selection.ts';
import { isWithin, nextChange, parseWeekly, type Weekly } from './weekly.ts';

/** Optional fields are left out if they have no effect. */
export interface Silence {
  /** Names or globs. Empty matches all. */
  readonly hosts: readonly string[];
  readonly rules: readonly string[];
  readonly labels?: Labels;
  /** In Alertmanager's syntax. */
  readonly matchers?: readonly string[];
  /** Milliseconds since 1970. */
  readonly from?: Millis;
  readonly until: Millis;
  /** The silence is in effect only at these times between `from` and `until`. */
  readonly weekly?: Weekly;
  readonly why: string;
  /** The owner of the token that saved it last. The route sets it, never the user. */
  readonly by?: string;
}

/** The `until` of a weekly silence without an end. Programs expect a time there. */
export const NO_END: Millis = Date.UTC(9999, 0);

/** `id`, `active` and `window` are accepted, because people send back what they have read. */
const FIELDS = [
  'id',
  'hosts',
  'rules',
  'labels',
  'matchers',
  'from',
  'for',
  'until',
  'weekly',
  'why',
  'by',
  'active',
  'window',
];

/**
 * @param now the current time; null to read a stored silence.
 * @throws VedetteError INVALID_ARGUMENT naming the field.
 */
export function parseSilence(written: unknown, now: Millis | null): Silence {
  const json = checkFields(written, FIELDS, 'silence');
  const weekly = (json['weekly'] ?? null) === null ? null : parseWeekly(json['weekly']);
  const delayMs = typeof json['from'] === 'string' ? durationOf(json['from'].replace(/^\+/, '')) : null;
  const from = delayMs === null ? timeOf(json, 'from') : (now ?? 0) + delayMs;
  const durationMs = spanOf(json);
  const until = durationMs === null ? (timeOf(json, 'until') ?? (weekly && NO_END)) : (from ?? now ?? 0) + durationMs;
  if (until === null)
    throw invalidArgument(
      'until',
      'say how long: "for": "1h", or "until": a time in RFC 3339 or milliseconds since 1970',
    );
  const labels = labelsOf(json['labels'] ?? {});
  const matchers = matchersOf(json);
  const silence: Silence = {
    hosts: listOf(json, 'hosts'),
    rules: listOf(json, 'rules'),
    ...(Object.keys(labels).length > 0 && { labels }),
    ...(matchers.length > 0 && { matchers }),
    ...(from !== null && { from }),
    until,
    ...(weekly !== null && { weekly }),
    why: textOf(json, 'why'),
    ...(typeof json['by'] === 'string' && { by: json['by'] }),
  };
  if (now !== null) checkNew(silence, now, durationMs === null ? 'until' : 'for');
  return silence;
}

function checkNew(silence: Silence, now: Millis, endField: string): void {
  const { hosts, rules, labels, matchers, from = now, until, weekly } = silence;
  const { silenceMaxMs } = limits.alerts;
  const { whyLengthMax } = limits.alerts.silences;
  if (silence.why.length > whyLengthMax)
    throw invalidArgument('why', `why has ${silence.why.length} characters; the limit is ${whyLengthMax}`);
  if (until <= now)
    throw invalidArgument(
      endField,
      'the silence would be over already; from and until are in RFC 3339 or milliseconds since 1970, and for is a duration such as 1h',
    );
  if (until <= from)
    throw invalidArgument(endField, 'the silence would end before it begins: until must be after from');
  if (weekly === undefined && until - Math.max(from, now) > silenceMaxMs)
    throw invalidArgument(
      'until',
      `a silence lasts at most ${durationText(silenceMaxMs)}; switch the rule off instead`,
    );
  if (hosts.length === 0 && rules.length === 0 && labels === undefined && matchers === undefined)
    throw invalidArgument(
      'hosts',
      'name the hosts, rules, labels or matchers to silence; the host * silences everything',
    );
}

function timeOf(json: RuleJson, field: 'from' | 'until'): Millis | null {
  const value = json[field] ?? null;
  const time = typeof value === 'string' ? (/^\d{4}-/.test(value) || field === 'until') && parseDate(value) : value;
  if (time === null || (typeof time === 'number' && Math.abs(time) <= NO_END)) return time;
  throw wrongValue(field, value, 'a time in RFC 3339, such as 2030-01-31T22:00:00Z, or milliseconds since 1970');
}

function spanOf({ for: span }: RuleJson): Millis | null {
  const ms = typeof span === 'string' ? durationOf(span) : null;
  if (span === undefined || ms !== null) return ms;
  throw wrongValue('for', span, 'a duration such as 30m, 2h or 7d');
}

export const isInEffect = ({ from = 0, until, weekly }: Silence, now: Millis): boolean =>
  from <= now && now < until && (weekly === undefined || isWithin(weekly, now));

/** The current or next time in which a silence is in effect, from now on. Null if there is none. */
export function windowOf({ from = 0, until, weekly }: Silence, now: Millis): { from: Millis; until: Millis } | null {
  const earliest = Math.max(from, now);
  const begin = weekly === undefined || isWithin(weekly, earliest) ? earliest : nextChange(weekly, earliest);
  if (begin >= until) return null;
  return { from: begin, until: weekly === undefined ? until : Math.min(until, nextChange(weekly, begin)) };
}

export const selectionOf = remembered(
  ({ hosts, rules, labels = {}, matchers = [] }: Silence): ((alert: Selectable) => boolean) => {
    const [isRule, isSelected] = [matchNames(rules), selectAlerts(hosts, labels, matchers, 'every')];
    return (alert) => rulesOf(alert).some(isRule) && isSelected(alert);
  },
);

/** Returns a function that tells whether an alert is silenced at that time. */
export function silencer(silences: readonly Silence[], now: Millis): (alert: Selectable) => boolean {
  const tests = silences.filter((silence) => isInEffect(silence, now)).map(selectionOf);
  return (alert) => tests.some((isSelected) => isSelected(alert));
}
