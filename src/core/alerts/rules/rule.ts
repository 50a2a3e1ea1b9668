// Alert rules: the value to watch, and the conditions for a notification. A rule is stored in the form in which people write it:
//
//   { "metric": "system.cpu.utilization", "fn": "avg", "window": "1m", "hosts": ["web-*"],
//     "threshold": 0.9, "for": "2m", "recover": 0.8 }
//
//   { "promql": "sum by (instance) (rate(http_errors_total[5m]))", "threshold": 5 }
//   { "promql": "up == 0", "for": "5m" }                 as in Prometheus: an alert for whatever the query returns
import { checkName } from '../../base/check-name.ts';
import { hasCode, invalidArgument, renameField } from '../../base/errors.ts';
import type { Millis } from '../../base/ids.ts';
import { isObject } from '../../base/is-object.ts';
import { objectBehind } from '../../host/kubernetes/rule-source.ts';
import { limits } from '../../base/limits.ts';
import { matchSeries } from '../../data/model/names.ts';
import { typeOf } from '../../data/promql/check.ts';
import { parsePromql } from '../../data/promql/parse.ts';
import { durationText, sizeOf } from '../../base/text/units.ts';
import { checkFields, labelsOf, listOf, spanOf, switchOf, textOf, unquoted, wrongValue } from '../../base/fields.ts';
import { type Declared, MEANS, type Meaning, NO_MEANING } from './meaning.ts';
import { type PrometheusFields, parsePrometheusFields, prometheusJson } from './prometheus-fields.ts';
import { checkTemplate } from './placeholders.ts';

export const DEFAULT_WINDOW_MS: Millis = 60_000;

type Written = Declared & { readonly usedUpAt: number };

export interface Rule extends Meaning {
  readonly name: string;
  /** A PromQL query; '' if there is none. With a query, `metric` is PROMQL_METRIC, and the query selects and combines the series itself. */
  readonly promql: string;
  /** A series selector (core/data/model/names.ts). */
  readonly metric: string;
  /** The function that reduces the samples in the window to one value. */
  readonly fn: string;
  readonly windowMs: Millis;
  /** Names or globs. Empty selects all. */
  readonly hosts: readonly string[];
  /** Labels that the host or the series must have: names or globs. */
  readonly labels: Readonly<Record<string, string>>;
  /** True to compute one value for all hosts, instead of one for each. */
  readonly together: boolean;
  /** One alert for each host, or for each of its series. */
  readonly each: 'host' | 'series';
  readonly when: 'above' | 'below';
  readonly threshold: number;
  /** The alert ends when the value returns to this level. If it equals the threshold, a value near it may alert again and again. */
  readonly recover: number;
  /** The time for which the condition must be true before the alert fires. */
  readonly forMs: Millis;
  /** If this is not 0, the rule uses the trend in the window to predict the value this far ahead, and compares the prediction. */
  readonly aheadMs: Millis;
  /** The text of the alert, with placeholders. If it is '', the text is made from the other fields. */
  readonly message: string;
  /** Selectors by name. `{related.NAME}` in the message is the last value of the series whose labels agree with those of the alert. */
  readonly related: Readonly<Record<string, string>>;
  /** The reason why the alert matters. */
  readonly why: string;
  /** Any word. Receivers can choose alerts by it. */
  readonly severity: string;
  /** Receivers to notify. Empty notifies all. */
  readonly to: readonly string[];
  /** The rule is kept, but not evaluated. */
  readonly off: boolean;
  /** Null unless the rule comes from a rule file of Prometheus. Then its alerts begin, read and end as they do there. */
  readonly prometheus: PrometheusFields | null;
  /** The part of its meaning that a user has written. Only this is shown and stored, so a copy of a built-in rule hides nothing. */
  readonly declared: Partial<Written>;
  /** True for the rules that the role `rules` may write. Their alerts replace and hold back nothing, unless a person says so. */
  readonly hidesNothing: boolean;
}

/** The threshold of a query without one: every value is above it. */
export const THRESHOLD_NONE = Number.NEGATIVE_INFINITY;

export const DEFAULT_SEVERITY = 'warning';

/** The metric of rules that are PromQL queries. The pages show it like the other metrics of vedette itself. */
const PROMQL_METRIC = 'vedette.promql';

export type RuleJson = Readonly<Record<string, unknown>>;

const DECLARED: { readonly [Field in keyof Declared]: (json: RuleJson, field: string) => Declared[Field] } = {
  service: (json, field) => checkName(textOf(json, field), field),
  means: meansOf,
  holdsBack: listOf,
  replaces: listOf,
  usedUpAt: numberOf,
  needsSeenUp: switchOf,
  words: shortTextOf,
};
export const DECLARED_FIELDS = Object.keys(DECLARED);

const FIELDS = [
  'name',
  'promql',
  'metric',
  'fn',
  'window',
  'hosts',
  'labels',
  'together',
  'each',
  'when',
  'threshold',
  'recover',
  'for',
  'ahead',
  'message',
  'related',
  'why',
  'severity',
  'to',
  'off',
  'prometheus',
  ...DECLARED_FIELDS,
];

const RULE_NAME = /^[\p{L}\p{N}_:][\p{L}\p{N}\p{M}._:-]{0,199}$/u;
/** Without `recover`, an alert ends when the value is this far below (or above) the threshold, as a share of the threshold. */
const RECOVER_SHARE = 0.1;

/** A rule may have a name in any script. @throws VedetteError INVALID_ARGUMENT naming `name`. */
export function checkRuleName(name: string): void {
  if (RULE_NAME.test(name)) return;
  throw invalidArgument(
    'name',
    `name ${JSON.stringify(name)} must have 1 to 200 letters, digits, dots, colons, dashes or underscores, and not begin with a dot or dash`,
  );
}

/** @throws VedetteError INVALID_ARGUMENT naming the field and what would be right. */
export function parseRule(name: string, written: unknown): Rule {
  const rule = parseStoredRule(name, written);
  if (rule.promql !== '') checkPromql(rule.promql, rule.prometheus !== null);
  if (rule.needsSeenUp && (rule.promql !== '' || rule.each !== 'series'))
    throw invalidArgument('needsSeenUp', 'needsSeenUp is only for a rule with metric and "each": "series"');
  if (rule.usedUpAt !== null && rule.when === 'below')
    throw invalidArgument('usedUpAt', 'usedUpAt is only for a rule with "when": "above"');
  return rule;
}

/**
 * Like `parseRule`, but does not look into the query. That takes time, and the version that stored the rule may have had other limits. If
 * the query is refused, its evaluation says so.
 */
export function parseStoredRule(name: string, written: unknown): Rule {
  checkRuleName(name);
  const json = checkFields(written, FIELDS, 'rule');
  const promql = textOf(json, 'promql');
  if (promql !== '' && ![undefined, PROMQL_METRIC].some((metric) => metric === json['metric']))
    throw invalidArgument('metric', 'a rule has either metric or promql');
  const metric = promql === '' ? textOf(json, 'metric') : PROMQL_METRIC;
  if (metric === '') throw invalidArgument('metric', 'metric is missing: for example system.cpu.utilization');
  matchSeries([metric], 'metric');
  const when = textOf(json, 'when', 'above');
  if (when !== 'above' && when !== 'below') throw wrongValue('when', when, 'above or below');
  const hasThreshold = json['threshold'] !== undefined;
  if (!hasThreshold && promql === '')
    throw invalidArgument('threshold', 'threshold is missing: a number, or a share such as "90 %"');
  for (const field of ['when', 'recover'] as const)
    if (!hasThreshold && json[field] !== undefined)
      throw invalidArgument(
        field,
        `${field} needs a threshold; without one, there is an alert for whatever the query returns`,
      );
  const threshold = hasThreshold ? numberOf(json, 'threshold') : THRESHOLD_NONE;
  const step = Math.abs(threshold) * RECOVER_SHARE * (when === 'above' ? -1 : 1);
  const recover = json['recover'] === undefined ? Number((threshold + step).toPrecision(6)) : numberOf(json, 'recover');
  if (when === 'above' ? recover > threshold : recover < threshold)
    throw invalidArgument(
      'recover',
      `recover (${recover}) must be ${when === 'above' ? 'at most' : 'at least'} the threshold (${threshold}): the alert ends there`,
    );
  const message = shortTextOf(json, 'message');
  const related = relatedOf(json['related']);
  checkTemplate(message, 'message', Object.keys(related));
  const together = switchOf(json, 'together');
  const prometheus = parsePrometheusFields(json['prometheus'], 'alert');
  if (prometheus !== null && promql === '') throw invalidArgument('promql', 'a rule with prometheus needs promql');
  const each = prometheus === null ? textOf(json, 'each', 'host') : 'series';
  if (each !== 'host' && each !== 'series') throw wrongValue('each', each, 'host or series');
  if (each === 'series' && together && promql === '')
    throw invalidArgument('each', 'together gives one value for all hosts, so there is no alert for each series');
  const { windowMaxMs } = limits.alerts;
  const windowMs = spanOf(json, 'window', DEFAULT_WINDOW_MS);
  if (windowMs < 1_000 || windowMs > windowMaxMs)
    throw invalidArgument(
      'window',
      `window is ${durationText(windowMs)}; it must be 1s to ${durationText(windowMaxMs)}`,
    );
  const declared: Partial<Written> = Object.fromEntries(
    Object.entries(DECLARED).flatMap(([field, read]) =>
      json[field] === undefined ? [] : [[field, read(json, field)]],
    ),
  );
  return {
    name,
    ...NO_MEANING,
    ...declared,
    declared,
    hidesNothing: objectBehind(json) !== null,
    promql,
    metric,
    fn: textOf(json, 'fn', 'avg'),
    windowMs,
    hosts: listOf(json, 'hosts'),
    labels: labelsOf(json['labels']),
    together,
    each,
    when,
    threshold,
    recover,
    forMs: spanOf(json, 'for', 0),
    aheadMs: spanOf(json, 'ahead', 0),
    message,
    related,
    why: shortTextOf(json, 'why'),
    severity: shortTextOf(json, 'severity').trim() || DEFAULT_SEVERITY,
    to: listOf(json, 'to'),
    off: switchOf(json, 'off'),
    prometheus,
  };
}

/**
 * @param isLenient true to accept what Prometheus loads, even if it cannot be evaluated.
 * @returns why such a query cannot be evaluated; '' if it can.
 * @throws VedetteError naming `promql`.
 */
export function checkPromql(text: string, isLenient: boolean): string {
  let problem: string;
  try {
    const type = typeOf(parsePromql(text));
    if (type === 'vector' || type === 'scalar') return '';
    problem = notVector(type);
  } catch (error) {
    if (isLenient && hasCode(error, 'UNIMPLEMENTED')) return error.message;
    throw renameField(error, { query: 'promql' });
  }
  if (isLenient) return problem;
  throw invalidArgument('promql', problem);
}

export const notVector = (type: string): string => `the query gives a ${type}; a rule needs one value for each series`;

/** An alert about high use waits long before it begins. Its end must not be as late. */
const USE_RECOVERY_MS: Millis = 2 * 60_000;

/** The time for which the condition must be over before an alert ends. */
export const recoveryMs = ({ prometheus, forMs, staysMs, isAboutUse }: Rule): Millis =>
  prometheus?.keepFiringMs ?? Math.max(isAboutUse ? Math.min(forMs, USE_RECOVERY_MS) : forMs, staysMs);

/** True if the alerts of a rule are sent to this receiver. @param rule undefined if it was deleted. */
export const isSentTo = (rule: Pick<Rule, 'to'> | undefined, receiver: string): boolean =>
  rule !== undefined && (rule.to.length === 0 || rule.to.includes(receiver));

/** Returns the rule with all fields, in the form that `parseRule` reads. */
export function ruleJson(whole: Rule) {
  const { windowMs, forMs, aheadMs, promql, when, threshold, recover, each, related, prometheus } = whole;
  const { name, metric, fn, hosts, labels, together, message, why, severity, to, off } = whole;
  const always = { name, metric, fn, hosts, labels, together, message, why, severity, to, off };
  return {
    ...always,
    ...whole.declared,
    ...(each === 'host' || prometheus !== null ? {} : { each }),
    ...(prometheus === null ? {} : { prometheus: prometheusJson(prometheus) }),
    ...(Object.keys(related).length === 0 ? {} : { related }),
    ...(threshold === THRESHOLD_NONE ? {} : { when, threshold, recover }),
    ...(promql === '' ? {} : { promql }),
    window: durationText(windowMs),
    for: durationText(forMs),
    ...(aheadMs === 0 ? {} : { ahead: durationText(aheadMs) }),
  };
}

function meansOf(json: RuleJson, field: string): Declared['means'] {
  const found = MEANS.find((means) => means === json[field]);
  if (found !== undefined) return found;
  throw wrongValue(field, json[field], `one of ${MEANS.join(', ')}`);
}

/** The length is limited, because services refuse long messages. */
function shortTextOf(json: RuleJson, field: string): string {
  const text = textOf(json, field);
  const { textMax } = limits.alerts;
  if (text.length <= textMax) return text;
  throw invalidArgument(field, `${field} has ${text.length} characters; at most ${textMax} are allowed`);
}

export function numberOf(json: RuleJson, field: string): number {
  const value = json[field];
  const share = typeof value === 'string' ? /^(-?\d+(?:\.\d+)?)\s*%$/.exec(value.trim()) : null;
  if (share !== null) return Number(share[1]) / 100;
  const number = typeof value === 'string' && value.endsWith('iB') ? sizeOf(value) : unquoted(value);
  if (typeof number === 'number' && Number.isFinite(number)) return number;
  throw wrongValue(field, value, 'a number, a share such as "90 %", or a size such as "4 GiB"');
}

function relatedOf(value: unknown): Record<string, string> {
  if (value === undefined) return {};
  const { relatedMax } = limits.alerts;
  const entries = isObject(value) ? Object.entries(value) : null;
  const isValid = ([name, selector]: [string, unknown]) => /^[A-Za-z]\w*$/.test(name) && typeof selector === 'string';
  if (entries === null || entries.length > relatedMax || !entries.every(isValid))
    throw invalidArgument(
      'related',
      `related is ${JSON.stringify(value)}; it must have up to ${relatedMax} names with a metric each, such as {"size": "system.filesystem.limit"}`,
    );
  const related = labelsOf(value);
  matchSeries(Object.values(related), 'related');
  return related;
}
