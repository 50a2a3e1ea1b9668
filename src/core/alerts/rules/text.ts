// The text of an alert. A rule may have its own text, with placeholders: `The queue of {host} has {value} jobs`. If that names no label, the
// text says which series of the host it is about: `DiskFull of web-1: 0.03 (device=sda1)`.
import { hostMetrics } from '../../data/model/host-metrics.ts';
import { labelOf, parseSelector, sortedLabels, splitSelectors, VERBATIM } from '../../data/model/names.ts';
import { shownName } from '../../data/model/own-hosts.ts';
import { fromPromqlLabels } from '../../data/prometheus/series.ts';
import { apart, exact, finerSizeText, significant, WHOLES } from '../../base/text/rounding.ts';
import { shellWord } from '../../host/services/shell.ts';
import { durationText } from '../../base/text/units.ts';
import type { AgreedAlert } from '../alert-log.ts';
import type { SeriesValue } from '../judge/findings.ts';
import { levelOf } from '../judge/level.ts';
import { isServiceDown } from './meaning.ts';
import type { Rule } from './rule.ts';
import { cutText } from '../../base/text/cut-text.ts';
import { PLACEHOLDER, LABEL } from './placeholders.ts';
import { INSTANCE_MARK, isMarked } from '../../data/prometheus/host-label.ts';

/** The Collector has some of the agent's metrics with these labels. */
const IN_COLLECTOR: ReadonlyMap<string, string> = new Map([
  ['system.device', 'device'],
  ['network.interface.name', 'device'],
  ['network.io.direction', 'direction'],
]);

const LABELS_LENGTH_MAX = 200;

const TITLES: Readonly<Record<string, string>> = {
  'system.cpu.utilization': 'CPU',
  'system.memory.utilization': 'Memory',
  'system.filesystem.utilization': 'Disk',
  'system.paging.utilization': 'Swap',
};

export interface AlertTextFields {
  /** The text for `{reason}`, which built-in rules use. */
  readonly reason?: string;
  readonly isValueUnknown?: boolean;
  /** The title of a check, for `{host}`. */
  readonly title?: string | undefined;
  /** The labels of the series, and the values of the rule's `related`. */
  readonly labels?: SeriesValue['labels'];
  readonly related?: SeriesValue['related'];
  /** Other series of the host that fail, too. */
  readonly others?: readonly SeriesValue[];
}

/** @param value the result of the rule's function. */
export function alertText(
  rule: Rule,
  host: string,
  value: number,
  { reason = '', isValueUnknown, title: checkTitle, labels = {}, related = {}, others = [] }: AlertTextFields = {},
): string {
  const { promql, metric, message, threshold, when, aheadMs, forMs, name } = rule;
  const [base = ''] = metric.split('{');
  const title = promql === '' ? (TITLES[base] ?? metric) : (rule.prometheus?.name ?? name);
  const [verb, time] = aheadMs === 0 ? ['is', ''] : ['will be', ` in ${durationText(aheadMs)}`];
  const defaultMessage = !Number.isFinite(threshold)
    ? `${title} of {host}: {value}`
    : `${title} of {host} ${verb} ${levelOf(rule, value) === 'breached' ? `${when} {threshold}` : '{value}'}${time}`;
  const withReason = (isValueUnknown && rule.messageWithoutValue) || rule.messageWithReason;
  const template = (reason !== '' && rule.hasUsualMessage && withReason) || message || defaultMessage;
  const unsaidPorts = rule.hasUsualMessage ? rule.usualPorts : [];
  const [shown, shownThreshold] = figureTexts(rule, value, threshold, rule.unit);
  const values: Readonly<Record<string, string>> = {
    host: checkTitle ?? shownName(host),
    value: shown,
    threshold: shownThreshold,
    metric,
    rule: name,
    for: durationText(forMs),
    reason,
    ...Object.fromEntries(
      Object.entries(rule.related).map(([key, selector]) => {
        const found = Object.hasOwn(related, key) ? related[key] : undefined;
        return [`related.${key}`, found === undefined ? '?' : figureTexts({ metric: selector, fn: 'last' }, found)[0]];
      }),
    ),
  };
  const valueOf = (label: string) => labelOf(labels, label) ?? labelOf(labels, IN_COLLECTOR.get(label) ?? label);
  // A label that the series lacks takes its separator with it.
  const known = template.replaceAll(/(?::| in)? \{labels\.([^{}]*)\}/g, (whole, label: string) =>
    valueOf(label) && !(label === 'port' && unsaidPorts.includes(valueOf(label) ?? '')) ? whole : '',
  );
  const text = known.replaceAll(PLACEHOLDER, (whole, placeholder: string) => {
    const label = LABEL.exec(placeholder)?.[1];
    return label === undefined ? (values[placeholder] ?? whole) : (valueOf(label) ?? '');
  });
  const named = [...template.matchAll(PLACEHOLDER)].flatMap(
    ([, placeholder = '']) => LABEL.exec(placeholder)?.[1] ?? [],
  );
  const own = named.length > 0 ? '' : seriesText(rule, host, labels, []);
  const also = others.slice(0, LABELS_LENGTH_MAX).map((other) => seriesText(rule, host, other.labels, named));
  const details = [own, also.length === 0 ? '' : `also ${also.join('; ')}`].filter((part) => part !== '');
  // `Broker broker-1` becomes `broker-1`.
  return `${text.replace(/broker (?=broker)/i, '')}${inParentheses(details.join('; '))}`;
}

export const hasReason = (rule: Rule): boolean => rule.message.includes('{reason}') || rule.messageWithReason !== '';

/** The text of an alert that is over. If a value ended it, the text is made again with that value. */
export function endText(rule: Rule, { subject, host, value, text, labels }: AgreedAlert, title?: string): string {
  if (levelOf(rule, value) === 'breached')
    // A query drops the series that no longer meet its condition.
    return rule.promql === '' ? `${text} (it is no longer watched)` : text;
  if (rule.hasUsualMessage && rule.resolved !== '') return text;
  // The text cannot be made again from what is recorded.
  const lacksLabels = Object.keys(labels).length === 0 && rule.message.includes('{labels.');
  if (lacksLabels || rule.prometheus !== null || hasReason(rule) || rule.message.includes('{related.')) return text;
  return alertText(rule, host || subject, value, { labels, title });
}

/** Says what works again; '' if the rule has no words for it, or no value has ended the alert. */
export function resolvedText(
  rule: Rule,
  { subject, host, value, labels, endNote }: AgreedAlert,
  title?: string,
): string {
  const isUnwatched = rule.off || (rule.promql === '' && levelOf(rule, value) === 'breached');
  if (isUnwatched || endNote || !rule.hasUsualMessage || rule.resolved === '') return '';
  const named = rule.resolved.includes('{labels.') ? labels : {};
  return alertText({ ...rule, message: rule.resolved }, host || subject, value, { labels: named, title });
}

/** The rule's `why`. In that of a built-in rule, commands get the name of the alert's unit or container. */
export function adviceOf(rule: Rule | undefined, { ties }: AgreedAlert): string {
  if (!rule?.isBuiltIn) return rule?.why ?? '';
  const nameOf = (kind: string) => ties?.things.find((thing) => thing.startsWith(kind))?.slice(kind.length);
  const first = nameOf('container ') ? 'docker logs' : nameOf('unit ') && 'systemctl status';
  const why = isServiceDown(rule) && first ? `${rule.why} Begin with \`${first}\`.` : rule.why;
  return why.replaceAll(/`(journalctl -u|systemctl \w+|docker \w+)`/g, (whole, command: string) => {
    const name = nameOf(command.startsWith('docker') ? 'container ' : 'unit ');
    return name === undefined || name.includes('`') ? whole : `\`${command} ${shellWord(name)}\``;
  });
}

/** ` (text)`, cut to a readable length; '' for ''. */
export const inParentheses = (text: string): string => (text === '' ? '' : ` (${cutText(text, LABELS_LENGTH_MAX)})`);

/**
 * The labels that neither `host` nor the rule's selector names: `device=sda1, job=node`. A dotted name is shortened to its last part.
 * @param only if it is not empty, other labels are left out.
 */
function seriesText(rule: Rule, host: string, labels: SeriesValue['labels'], only: readonly string[]): string {
  const selected = splitSelectors(rule.metric).length > 1 ? [] : parseSelector(rule.metric).labels;
  const isImplied = (name: string, value: string) =>
    ['instance', VERBATIM, INSTANCE_MARK].includes(name) ||
    (name === 'host' && isMarked(labels)) ||
    host.includes(`${name}=${value}`) ||
    selected.some(([label, pattern]) => label === name && pattern === value);
  const shortened = (name: string) => (rule.promql === '' ? /[^.]*(?=(?:\.name|\.id)?$)/.exec(name)?.[0] : name);
  return Object.entries(sortedLabels(labels))
    .filter(([name, value]) => (only.length === 0 ? !isImplied(name, value) : only.includes(name)))
    .map(([name, value]) => `${shortened(name)}=${value}`)
    .join(', ');
}

/** Returns `share` for metrics from 0 to 1, and otherwise the unit as OpenTelemetry writes it: `By`, `s`. */
export function unitOf(metric: string): string {
  const { unit } = Object.hasOwn(hostMetrics, metric)
    ? hostMetrics[metric as keyof typeof hostMetrics]
    : fromPromqlLabels({ __name__: metric }).series;
  return unit === '1' && /(utilization|_ratio)$/.test(metric) ? 'share' : unit;
}

type Pair<Figure = string> = readonly [value: Figure, threshold: Figure];

/** A value and its threshold: `92 %`, `1.5 GiB`, `3.2`. They look the same only if they are. */
function figureTexts(
  { metric, fn }: Pick<Rule, 'metric' | 'fn'>,
  value: number,
  threshold = 0,
  ofQuery?: string,
): Pair {
  const [base = ''] = metric.split('{');
  const unit = ofQuery || unitOf(base);
  const withUnit = (figures: Pair<number | string>, suffix: string): Pair => {
    const end = suffix + (fn === 'rate' ? '/s' : '');
    return [figures[0] + end, figures[1] + end];
  };
  if (fn === 'count') return withUnit([value, threshold], '');
  if (unit === 'share' || /^vedette\.cluster\.\w+_change$/.test(base))
    return withUnit([significant(value * 100, 3, [100, threshold * 100]), exact(threshold * 100)], ' %');
  if (unit === 'By') return withUnit(apart(value, threshold, finerSizeText), '');
  return withUnit([significant(value, 4, [...WHOLES, threshold]), threshold], unit === 's' ? ' s' : '');
}
