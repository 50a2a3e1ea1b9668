// Warnings about valid rules that probably do not do what was meant. Such a rule may work later, once a host reports its metric.
import { parseFunction } from '../../data/compute/functions.ts';
import { foreignHint, foreignLabelHint, foreignLabelWarnings } from '../../base/text/foreign-patterns.ts';
import type { SeriesDefinition } from '../../data/model/frame.ts';
import { hostMetrics } from '../../data/model/host-metrics.ts';
import { findLabel, type Labels, matchValues } from '../../data/model/labels.ts';
import { misplacedLabels } from '../../data/model/misplaced-labels.ts';
import { isGlob, labelsOfSelectors, matchNames, parseSelector } from '../../data/model/names.ts';
import { nearestMetric } from '../../data/model/nearest-metric.ts';
import { matchHosts, namesOfHost } from '../../data/model/own-hosts.ts';
import { exact } from '../../base/text/rounding.ts';
import { templateProblems } from './prometheus-templates.ts';
import type { Rule } from './rule.ts';
import type { Silence } from '../send/silence.ts';
import { unitOf } from './text.ts';

const AGENT_COUNTERS = Object.entries(hostMetrics).flatMap(([name, { kind }]) => (kind === 'counter' ? [name] : []));

export const NOT_CHECKED = 'the names of hosts and labels are not checked, because the brokers cannot list them now';
export const USE_MATCHERS = 'matchers take regular expressions and negations, such as instance=~"web-.*"';

function missing(what: string, name: string, names: readonly string[], hint = foreignHint(name)): string {
  if (hint !== '') return `${what} ${JSON.stringify(name)}: ${hint}`;
  const near = nearestMetric(name, names);
  return `${what} ${JSON.stringify(name)}${near === undefined ? '' : `; did you mean ${near}?`}`;
}

/** Each of these searches all known names, so a long list gets only this many warnings, and only this many of its globs are checked. */
export const WARNINGS_MAX = 10;
const GLOBS_MAX = 100;

/** Warns about the patterns that match none of the names. */
function unmatched(
  what: string,
  patterns: readonly string[],
  names: readonly string[],
  { match = matchNames, advice = '' } = {},
): string[] {
  const known = new Set(names);
  let globs = 0;
  const wrong = patterns.filter((pattern) =>
    isGlob(pattern) ? ++globs <= GLOBS_MAX && !names.some(match([pattern])) : !known.has(pattern),
  );
  const warnings = wrong
    .slice(0, WARNINGS_MAX)
    .map((pattern) => missing(`no ${what} matches`, pattern, names, foreignHint(pattern, advice)));
  return wrong.length > WARNINGS_MAX
    ? [...warnings, `no ${what} matches ${wrong.length - WARNINGS_MAX} more names`]
    : warnings;
}

/** The names that rules can use now. */
export interface KnownNames {
  readonly metrics: readonly string[];
  /** One for each metric, with the names of the labels of all its series. */
  readonly series?: readonly SeriesDefinition[];
  /** The metrics that are counters. The agent's own counters need not be listed. */
  readonly counters?: readonly string[];
  /** Undefined if they are not known. */
  readonly hosts?: readonly string[];
  /** The values of each label; undefined if they are not known. */
  readonly labels?: ReadonlyMap<string, ReadonlySet<string>>;
  /** The labels of all hosts and targets together, and those that agents were given. */
  readonly hostLabels?: { readonly all: Labels; readonly ofAgents: Labels };
}

/** @param known null if nothing is known. */
export function ruleWarnings(rule: Rule, known: KnownNames | null): string[] {
  const { promql, metric, fn } = rule;
  const templates = rule.prometheus === null ? [] : templateProblems(rule.prometheus);
  if (promql !== '') return [...unusedWarnings(rule), ...templates.map(({ warning }) => warning)];
  const [name = ''] = metric.split('{');
  const warnings = [...unitWarnings(name, rule), ...reachWarnings(name, rule)];
  try {
    parseFunction(fn);
  } catch (error) {
    if (error instanceof Error) warnings.push(error.message);
  }
  if (fn === 'avg' && (AGENT_COUNTERS.includes(name) || known?.counters?.includes(name) === true))
    warnings.push(`${name} is a counter, which only grows; add "fn": "rate" to compare its growth per second`);
  if (known?.hosts === undefined) warnings.push(...foreignWarnings(rule));
  if (known === null) return warnings;
  if (!isGlob(name) && !known.metrics.includes(name))
    warnings.push(missing('no host reports the metric', name, known.metrics));
  return [...warnings, ...selectionWarnings(rule, known), ...bracesWarnings(rule, known)];
}

/** Prometheus puts the labels of a target on all its series, but an agent puts its own on none. */
function bracesWarnings({ metric }: Rule, { series = [], hostLabels }: KnownNames): string[] {
  if (hostLabels === undefined) return [];
  const { name } = parseSelector(metric);
  const isNamed = matchNames([name]);
  const ofSeries = series.flatMap((one) => (isNamed(one.metric) ? Object.keys(one.labels) : []));
  const misplaced = misplacedLabels(metric, (label, pattern) => {
    const has = (labels: Labels) => pattern !== '' && matchValues(pattern)(findLabel(labels, label));
    return ofSeries.includes(label) ? has(hostLabels.ofAgents) : has(hostLabels.all);
  });
  if (misplaced === null) return [];
  const fields = `"metric": ${JSON.stringify(misplaced.metric)}, "labels": ${JSON.stringify(misplaced.labels)}`;
  return [`${misplaced.problem}; write ${fields}`];
}

/** Warns about fields that a PromQL rule ignores: its query selects and combines the series itself. */
function unusedWarnings({ hosts, labels, together, aheadMs, related }: Rule): string[] {
  const has = (object: object) => Object.keys(object).length > 0;
  const isSet = { hosts: has(hosts), labels: has(labels), together, ahead: aheadMs > 0, related: has(related) };
  return Object.entries(isSet).flatMap(([field, set]) =>
    set ? [`${field} has no effect with promql; write it into the query`] : [],
  );
}

/** Without the names that exist, only the form of a selector shows that it is misread. */
function foreignWarnings({ hosts, labels, metric }: Rule): string[] {
  return [
    ...foreignNameWarnings('hosts', hosts),
    ...foreignLabelWarnings('labels', Object.entries(labels)),
    ...foreignLabelWarnings('metric', labelsOfSelectors(metric)),
  ].slice(0, WARNINGS_MAX);
}

export const foreignNameWarnings = (field: string, patterns: readonly string[], advice = ''): string[] =>
  patterns
    .filter((pattern) => foreignHint(pattern) !== '')
    .slice(0, WARNINGS_MAX)
    .map((pattern) => `${field} has ${JSON.stringify(pattern)}: ${foreignHint(pattern, advice)}`);

/** Warns about hosts and labels that select nothing. */
function selectionWarnings(rule: Rule, { hosts, labels }: KnownNames): string[] {
  const warnings =
    hosts === undefined ? [] : unmatched('host', rule.hosts, hosts.flatMap(namesOfHost), { match: matchHosts });
  const selected = [...Object.entries(rule.labels), ...labelsOfSelectors(rule.metric)];
  for (const [label, pattern] of labels === undefined ? [] : selected.slice(0, WARNINGS_MAX)) {
    const values = labels?.get(label);
    if (values === undefined)
      warnings.push(
        missing('no host has the label', label, [...(labels?.keys() ?? [])], foreignLabelHint(label, pattern)),
      );
    else if (![...values].some(matchNames([pattern])))
      warnings.push(missing(`no host has the label ${label} with the value`, pattern, [...values]));
  }
  return warnings;
}

const named = (patterns: readonly string[]): string[] => patterns.filter((pattern) => pattern !== '*');

/** Warnings about the hosts of a silence or a receiver that do not exist. @param hosts undefined if they are not known. */
export const hostWarnings = (
  patterns: readonly string[],
  hosts: readonly string[] | undefined,
  advice = '',
): string[] =>
  hosts === undefined
    ? foreignNameWarnings('hosts', patterns, advice)
    : unmatched('host', named(patterns), hosts.flatMap(namesOfHost), { advice });

/** Several rules of Prometheus may have one name in their files, but only the first keeps it here. */
export function namesakeWarnings(silence: Silence, rules: readonly Rule[]): string[] {
  const isSilenced = matchNames(silence.rules);
  return rules
    .flatMap(({ name, prometheus }) =>
      prometheus !== null && silence.rules.includes(prometheus.name) && !isSilenced(name)
        ? `the rule ${name} is also called ${prometheus.name}, but is not silenced; the label alertname=${prometheus.name} selects all of them`
        : [],
    )
    .slice(0, WARNINGS_MAX);
}

/** Warnings about hosts and rules that do not exist: nothing is silenced for them. */
export function silenceWarnings(
  silence: Silence,
  known: { readonly hosts: readonly string[] | undefined; readonly rules: readonly string[] },
): string[] {
  return [
    ...hostWarnings(silence.hosts, known.hosts, USE_MATCHERS),
    ...unmatched('rule', named(silence.rules), known.rules, { advice: USE_MATCHERS }),
  ];
}

/** Warnings about receivers in `to` that do not exist: they are not notified. */
export const receiverWarnings = ({ to }: Rule, receivers: readonly string[], what = 'there is no receiver'): string[] =>
  to
    .filter((name) => !receivers.includes(name))
    .slice(0, WARNINGS_MAX)
    .map((name) => missing(what, name, receivers));

/**
 * Warns if the threshold is never or always crossed. Predictions are not checked, because they can have any value. For a share, a threshold
 * of 2 or more is left to `unitWarnings`.
 */
function reachWarnings(name: string, { fn, when, threshold, aheadMs }: Rule): string[] {
  const unit = unitOf(name);
  if (aheadMs > 0 || !['share', 'By'].includes(unit) || ['count', 'sum'].includes(fn)) return [];
  const highest = unit === 'share' ? 1 : Number.POSITIVE_INFINITY;
  if (when === 'above' && threshold >= highest && threshold < 2)
    return [`${name} is never above 100 %, so this rule never fires`];
  if (when === 'below' && threshold <= 0) return [`${name} is never below 0, so this rule never fires`];
  if (when === 'above' && threshold < 0) return [`${name} is always above ${threshold}, so this rule always fires`];
  if (when === 'below' && threshold > highest && threshold < 2)
    return [`${name} is always below ${exact(threshold * 100)} %, so this rule always fires`];
  return [];
}

/** Warns about a threshold in the wrong unit, such as 60 for a share, or 90 % for bytes. */
function unitWarnings(name: string, { fn, threshold }: Rule): string[] {
  const unit = unitOf(name);
  const percent = `${(threshold * 100).toLocaleString('en', { maximumSignificantDigits: 14 })} %`;
  if (unit === 'share' && threshold >= 2 && !['count', 'sum'].includes(fn)) {
    const meant = threshold <= 100 ? threshold : 90;
    const right = `${meant} % or ${Number((meant / 100).toPrecision(6))}`;
    return [`${name} is a share from 0 to 1, so ${threshold} means ${percent}; write ${right}`];
  }
  if (unit === 'By' && threshold > 0 && threshold <= 1 && fn !== 'count') {
    const share = name.replace(/[^.]*$/, 'utilization');
    const hint = Object.hasOwn(hostMetrics, share) ? `, or use ${share}` : '';
    return [`${name} is in bytes, so ${percent} means ${threshold} bytes; write a number of bytes${hint}`];
  }
  return [];
}
