// Recording rules as people write them: { "promql": "avg by (zone) (load)", "every": "1m" }
import { builtInRules } from './built-in.ts';
import { checkFields, labelsOf, textOf } from '../../base/fields.ts';
import { NAMED_BY } from './host-rules.ts';
import { metricsInQuery } from './parsed-query.ts';
import { checkLabelNames, type PrometheusFields, parsePrometheusFields, prometheusJson } from './prometheus-fields.ts';
import { checkPromql, checkRuleName, type Rule } from './rule.ts';
import { documentKind } from '../../features/control/document-kind.ts';
import { invalidArgument } from '../../base/errors.ts';
import type { Millis } from '../../base/ids.ts';
import { objectBehind } from '../../host/kubernetes/rule-source.ts';
import { limits } from '../../base/limits.ts';
import { parseSelector, splitSelectors } from '../../data/model/names.ts';
import { fromPromqlLabels } from '../../data/prometheus/series.ts';
import { durationOf, durationText } from '../../base/text/units.ts';

export interface RecordingRule {
  /** The metric of the results, unless `prometheus` names another one. */
  readonly name: string;
  readonly promql: string;
  readonly everyMs: Millis;
  /** Added to each result. They replace labels with the same names. */
  readonly labels: Readonly<Record<string, string>>;
  /** Null unless the rule comes from a rule file of Prometheus. */
  readonly prometheus: PrometheusFields | null;
}

const { recordEveryMinMs } = limits.promql;

/** @throws VedetteError INVALID_ARGUMENT that names the field. */
export function parseRecordingRule(name: string, written: unknown): RecordingRule {
  const rule = parseStoredRecordingRule(name, written);
  checkPromql(rule.promql, rule.prometheus !== null);
  checkHidesNothing(rule);
  return rule;
}

const withUnderscores = (metric: string): string => metric.replaceAll('.', '_');
let watchedMetrics: ReadonlySet<string> | undefined;

function metricsOf(rule: Rule): string[] {
  const selectors = [rule.metric, ...Object.values(rule.related)].flatMap((text) => splitSelectors(text));
  return [...metricsInQuery(rule), ...selectors.map((text) => parseSelector(text).name)];
}

/** The role `rules` could keep a built-in alert from firing by recording `mysql_up` as 1. @throws VedetteError INVALID_ARGUMENT */
export function checkHidesNothing(rule: RecordingRule): void {
  if (rule.prometheus === null || objectBehind(rule) === null) return;
  watchedMetrics ??= new Set(
    ['up', ...NAMED_BY.values(), ...[...builtInRules.values()].flatMap(metricsOf)].map(withUnderscores),
  );
  const { name } = rule.prometheus;
  const stored = fromPromqlLabels({ __name__: name }).series.metric;
  if (!watchedMetrics.has(name) && !watchedMetrics.has(withUnderscores(stored))) return;
  throw invalidArgument(
    'name',
    `a PrometheusRule may not record ${name}, because built-in alerts read it; write for example job:${name}:max`,
  );
}

/** Does not look into the query, for the reasons given at `parseStoredRule`. */
export function parseStoredRecordingRule(name: string, written: unknown): RecordingRule {
  const json = checkFields(written, ['promql', 'every', 'labels', 'prometheus'], 'recording rule');
  const prometheus = parsePrometheusFields(json['prometheus'], 'record');
  if (prometheus !== null) checkRuleName(name);
  const metric = prometheus?.name ?? name;
  // Prometheus 3 allows any name, but takes braces for a query in the wrong place.
  if (prometheus === null ? !/^[A-Za-z_:][\w:]*$/.test(metric) : /[{}]/.test(metric))
    throw invalidArgument(
      'name',
      `${JSON.stringify(metric)} is not a name for a metric; write for example job:load:avg`,
    );
  const promql = textOf(json, 'promql');
  const every = textOf(json, 'every', '1m');
  const everyMs = durationOf(every);
  if (everyMs === null || everyMs < recordEveryMinMs)
    throw invalidArgument(
      'every',
      `every is ${JSON.stringify(every)}; write at least ${durationText(recordEveryMinMs)}`,
    );
  const labels = checkLabelNames(labelsOf(json['labels']));
  const wrong = Object.keys(labels).find((label) => !/^(?!__)[A-Za-z_]\w*$/.test(label));
  if (wrong !== undefined && prometheus === null)
    throw invalidArgument('labels', `${JSON.stringify(wrong)} is not a name for a label; write for example team`);
  return { name, promql, everyMs, labels, prometheus };
}

/** The form that `parseRecordingRule` reads. */
export const recordingJson = ({ promql, everyMs, labels, prometheus }: RecordingRule) => ({
  promql,
  every: durationText(everyMs),
  ...(Object.keys(labels).length === 0 ? {} : { labels }),
  ...(prometheus === null ? {} : { prometheus: prometheusJson(prometheus) }),
});

export const recordingRuleKind = documentKind({
  name: 'recording rule',
  plural: 'rules',
  path: '/api/v1/recording-rules',
  onlyAnswered: ['error', 'errorUnknown'],
  read: parseStoredRecordingRule,
  parse: parseRecordingRule,
  stored: recordingJson,
  shown: recordingJson,
});
