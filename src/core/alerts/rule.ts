// Alert rules: the value to watch, and the conditions for a notification. A rule is stored in the form in which people write it:
//
//   { "metric": "system.cpu.utilization", "fn": "avg", "window": "1m", "hosts": ["web-*"],
//     "threshold": 0.9, "for": "2m", "recover": 0.8 }
//
//   { "promql": "sum by (instance) (rate(http_errors_total[5m]))", "threshold": 5 }
//   { "promql": "up == 0", "for": "5m" }                 as in Prometheus: an alert for whatever the query returns
import { didYouMean } from '../did-you-mean.ts';
import { invalidArgument, renameField } from '../errors.ts';
import type { Millis } from '../ids.ts';
import { isObject } from '../is-object.ts';
import { limits } from '../limits.ts';
import { matchSeries } from '../names.ts';
import { typeOf } from '../promql/check.ts';
import { parsePromql } from '../promql/parse.ts';
import { durationOf, durationText, sizeOf } from '../units.ts';
import { checkTemplate } from './text.ts';

export interface Rule {
  readonly name: string;
  /** A PromQL query; '' if there is none. With a query, `metric` is PROMQL_METRIC, and the query selects and combines the series itself. */
  readonly promql: string;
  /** A series selector (core/names.ts). */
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
}

/** The threshold of a query without one: every value is above it. */
export const THRESHOLD_NONE = Number.NEGATIVE_INFINITY;

export const DEFAULT_SEVERITY = 'warning';

/** The metric of rules that are PromQL queries. The pages show it like the other metrics of vedette itself. */
const PROMQL_METRIC = 'vedette.promql';

export type RuleJson = Readonly<Record<string, unknown>>;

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
] as const;
type Field = (typeof FIELDS)[number];

const NAME = /^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$/;
/** Without `recover`, an alert ends when the value is this far below (or above) the threshold, as a share of the threshold. */
const RECOVER_SHARE = 0.1;

/** @throws VedetteError INVALID_ARGUMENT naming `field`. */
export function checkName(name: string, field = 'name'): string {
  if (NAME.test(name)) return name;
  throw invalidArgument(
    field,
    `${field} ${JSON.stringify(name)} must have 1 to 64 letters, digits, dots, dashes or underscores, and begin with a letter or digit`,
  );
}

/** @throws VedetteError INVALID_ARGUMENT naming the field and what would be right. */
export function parseRule(name: string, written: unknown): Rule {
  const rule = parseStoredRule(name, written);
  if (rule.promql !== '') checkPromql(rule.promql);
  return rule;
}

/**
 * Like `parseRule`, but does not look into the query. That takes time, and the version that stored the rule may have had other limits. If
 * the query is refused, its evaluation says so.
 */
export function parseStoredRule(name: string, written: unknown): Rule {
  checkName(name);
  const json = checkFields(written, FIELDS, 'rule');
  const promql = textOf(json, 'promql');
  if (promql !== '' && ![undefined, PROMQL_METRIC].some((metric) => metric === json['metric']))
    throw invalidArgument('metric', 'a rule has either metric or promql');
  const metric = promql === '' ? textOf(json, 'metric') : PROMQL_METRIC;
  if (metric === '') throw invalidArgument('metric', 'metric is missing: for example system.cpu.utilization');
  matchSeries([metric], 'metric');
  const when = textOf(json, 'when', 'above');
  if (when !== 'above' && when !== 'below')
    throw invalidArgument('when', `when is ${JSON.stringify(when)}; it must be above or below`);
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
  const recover =
    json['recover'] !== undefined
      ? numberOf(json, 'recover')
      : hasThreshold
        ? Number((threshold + step).toPrecision(6))
        : threshold;
  if (when === 'above' ? recover > threshold : recover < threshold)
    throw invalidArgument(
      'recover',
      `recover (${recover}) must be ${when === 'above' ? 'at most' : 'at least'} the threshold (${threshold}): the alert ends there`,
    );
  const message = shortTextOf(json, 'message');
  const related = relatedOf(json['related']);
  checkTemplate(message, 'message', Object.keys(related));
  const together = switchOf(json, 'together');
  const each = textOf(json, 'each', 'host');
  if (each !== 'host' && each !== 'series')
    throw invalidArgument('each', `each is ${JSON.stringify(each)}; it must be host or series`);
  if (each === 'series' && together && promql === '')
    throw invalidArgument('each', 'together gives one value for all hosts, so there is no alert for each series');
  const { windowMaxMs } = limits.alerts;
  const windowMs = spanOf(json, 'window', 60_000);
  if (windowMs < 1_000 || windowMs > windowMaxMs)
    throw invalidArgument(
      'window',
      `window is ${durationText(windowMs)}; it must be 1s to ${durationText(windowMaxMs)}`,
    );
  return {
    name,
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
  };
}

/** @throws VedetteError INVALID_ARGUMENT naming `promql`. */
export function checkPromql(text: string): void {
  try {
    const type = typeOf(parsePromql(text));
    if (type !== 'vector' && type !== 'scalar')
      throw invalidArgument('promql', `the query gives a ${type}; a rule needs one value for each series`);
  } catch (error) {
    throw renameField(error, { query: 'promql' });
  }
}

/** True if the alerts of a rule are sent to this receiver. @param rule undefined if it was deleted. */
export const isSentTo = (rule: Rule | undefined, receiver: string): boolean =>
  rule !== undefined && (rule.to.length === 0 || rule.to.includes(receiver));

/** Returns the rule with all fields, in the form that `parseRule` reads. */
export function ruleJson({ windowMs, forMs, aheadMs, promql, when, threshold, recover, each, related, ...rule }: Rule) {
  return {
    ...rule,
    ...(each === 'host' ? {} : { each }),
    ...(Object.keys(related).length === 0 ? {} : { related }),
    ...(threshold === THRESHOLD_NONE ? {} : { when, threshold, recover }),
    ...(promql === '' ? {} : { promql }),
    window: durationText(windowMs),
    for: durationText(forMs),
    ...(aheadMs === 0 ? {} : { ahead: durationText(aheadMs) }),
  };
}

/** @throws VedetteError INVALID_ARGUMENT naming an unknown field and the nearest right one. */
export function checkFields(written: unknown, known: readonly string[], what: string): RuleJson {
  if (!isObject(written)) throw invalidArgument('body', `a ${what} is an object with the fields ${known.join(', ')}`);
  for (const field of Object.keys(written)) {
    if (known.includes(field)) continue;
    throw invalidArgument(field, `a ${what} has no field ${JSON.stringify(field)}${didYouMean(field, known)}`);
  }
  return written;
}

export function textOf(json: RuleJson, field: string, preset = ''): string {
  const value = json[field] ?? preset;
  if (typeof value !== 'string')
    throw invalidArgument(field, `${field} is ${JSON.stringify(value)}; it must be a string`);
  return value;
}

function switchOf(json: RuleJson, field: Field): boolean {
  const value = json[field] ?? false;
  if (typeof value === 'boolean') return value;
  throw invalidArgument(field, `${field} is ${JSON.stringify(value)}; it must be true or false, without quotes`);
}

/** The length is limited, because services refuse long messages. */
function shortTextOf(json: RuleJson, field: Field): string {
  const text = textOf(json, field);
  const { textMax } = limits.alerts;
  if (text.length <= textMax) return text;
  throw invalidArgument(field, `${field} has ${text.length} characters; at most ${textMax} are allowed`);
}

/** A list of strings. A single string is accepted, too. */
export function listOf(json: RuleJson, field: string): string[] {
  const value = json[field] ?? [];
  const list: unknown[] = Array.isArray(value) ? value : [value];
  return list.map((item) => {
    if (typeof item === 'string' && item !== '') return item;
    throw invalidArgument(field, `${field} is ${JSON.stringify(value)}; it must be a list of names`);
  });
}

function numberOf(json: RuleJson, field: Field): number {
  const value = json[field];
  const share = typeof value === 'string' ? /^(-?\d+(?:\.\d+)?)\s*%$/.exec(value.trim()) : null;
  if (share !== null) return Number(share[1]) / 100;
  const number = typeof value === 'string' && value.endsWith('iB') ? sizeOf(value) : value;
  if (typeof number === 'number' && Number.isFinite(number)) return number;
  throw invalidArgument(
    field,
    `${field} is ${JSON.stringify(value)}; it must be a number, a share such as "90 %", or a size such as "4 GiB"`,
  );
}

function spanOf(json: RuleJson, field: Field, preset: Millis): Millis {
  const value = json[field];
  if (value === undefined || value === null) return preset;
  // A plain number has no unit, so only 0 is accepted.
  const ms = typeof value === 'string' ? durationOf(value) : value === 0 ? 0 : null;
  if (ms !== null) return ms;
  throw invalidArgument(field, `${field} is ${JSON.stringify(value)}; it must be a duration such as 30s, 2m or 6h`);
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

export function labelsOf(value: unknown): Record<string, string> {
  if (value === undefined) return {};
  if (!isObject(value))
    throw invalidArgument('labels', `labels is ${JSON.stringify(value)}; it must be an object such as {"role": "web"}`);
  return Object.fromEntries(
    Object.entries(value).map(([name, text]: [string, unknown]) => {
      if (['string', 'number', 'boolean'].includes(typeof text)) return [name, String(text)];
      throw invalidArgument('labels', `the label ${name} is ${JSON.stringify(text)}; it must be a string`);
    }),
  );
}
