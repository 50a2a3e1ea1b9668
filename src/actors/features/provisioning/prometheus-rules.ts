// Converts the groups of Prometheus's rule files to rules of vedette:
//
//   groups:
//     - name: hosts
//       rules:
//         - { alert: HostDown, expr: up == 0, for: 5m, annotations: { summary: "{{ $labels.instance }} is down" } }
//         - { record: "zone:load:avg", expr: avg by (zone) (load) }
//
// Invariant: what `promtool check rules` accepts is no problem here. What cannot work gets a warning.
import { checkFields, labelsOf, textOf } from '../../../core/base/fields.ts';
import type { PrometheusFields } from '../../../core/alerts/rules/prometheus-fields.ts';
import { templateProblems } from '../../../core/alerts/rules/prometheus-templates.ts';
import { checkPromql, parseStoredRule, type RuleJson, ruleJson } from '../../../core/alerts/rules/rule.ts';
import { invalidArgument, renameField } from '../../../core/base/errors.ts';
import { isObject } from '../../../core/base/is-object.ts';
import { limits } from '../../../core/base/limits.ts';
import { listIn, spanIn } from '../../../core/data/prometheus/yaml-fields.ts';
import { parseStoredRecordingRule, recordingJson } from '../../../core/alerts/rules/recording-rule.ts';
import { durationText } from '../../../core/base/text/units.ts';
import type { Path } from '../../base/stores/yaml-documents.ts';

/** A rule that has no name yet: names must be unique in the cluster (rule-names.ts). */
export interface ImportedRule {
  readonly kind: 'rules' | 'recording';
  readonly body: RuleJson;
  readonly prometheus: PrometheusFields;
}

export interface Reporter {
  /** Reports a VedetteError of `read` as a problem in the line of its field, and then returns undefined. */
  attempt<T>(path: Path, name: string, read: () => T): T | undefined;
  /** For what the brokers do not see. */
  note(path: Path, name: string, text: string): void;
  /** For what the brokers warn of, too. */
  warn(path: Path, name: string, text: string): void;
}

const GROUP_FIELDS = ['name', 'interval', 'limit', 'query_offset', 'labels', 'rules'];
/** PrometheusRule allows this field of Thanos. */
const FOREIGN_FIELD = 'partial_response_strategy';
const RULE_FIELDS = ['alert', 'record', 'expr', 'for', 'keep_firing_for', 'labels', 'annotations'];
const { recordEveryMinMs } = limits.promql;

/** A key without a value has the empty text. */
function textsIn(json: RuleJson, field: string): Record<string, string> {
  const value = json[field] ?? {};
  return labelsOf(
    isObject(value) ? Object.fromEntries(Object.entries(value).map(([name, text]) => [name, text ?? ''])) : value,
    field,
  );
}

function readGroup(written: unknown, file: string) {
  const json = checkFields(
    written,
    isObject(written) && FOREIGN_FIELD in written ? [...GROUP_FIELDS, FOREIGN_FIELD] : GROUP_FIELDS,
    'group',
  );
  const limit = Math.trunc(Number(textOf(json, 'limit', '0').replaceAll('_', '')));
  if (!Number.isSafeInteger(limit))
    throw invalidArgument('limit', `limit is ${JSON.stringify(json['limit'])}; it must be a whole number`);
  const intervalMs = spanIn(json, 'interval');
  const shared = {
    ...{ file, group: textOf(json, 'name'), limit: Math.max(0, limit) },
    ...{ interval: durationText(intervalMs), queryOffset: durationText(spanIn(json, 'query_offset')) },
  };
  return { shared, intervalMs, labels: textsIn(json, 'labels'), rules: listIn(json, 'rules') };
}

/** Prometheus 3 has renamed this function. The first alternative skips strings. */
const OLD_FUNCTION = /("(?:\\[^]|[^"\\])*"|'(?:\\[^]|[^'\\])*'|`[^`]*`|#.*)|(?<![\w:])holt_winters(?=\s*\()/g;

function readRule(written: unknown, group: ReturnType<typeof readGroup>, place: number, usualMs: number): ImportedRule {
  const json = checkFields(written, RULE_FIELDS, 'rule');
  const [alert, record] = [textOf(json, 'alert'), textOf(json, 'record')];
  if (alert === '' && record === '') throw invalidArgument('alert', 'a rule needs a name: set "alert" or "record"');
  if (alert !== '' && record !== '')
    throw invalidArgument('record', 'a rule has either "alert" or "record"; begin the next rule with "- "');
  const promql = textOf(json, 'expr')
    .trim()
    .replace(OLD_FUNCTION, (_, kept?: string) => kept ?? 'double_exponential_smoothing');
  if (promql === '') throw invalidArgument('expr', 'expr is missing: for example up == 0');
  const [labels, annotations] = [{ ...group.labels, ...textsIn(json, 'labels') }, textsIn(json, 'annotations')];
  const [forMs, keepFiringMs] = [spanIn(json, 'for'), spanIn(json, 'keep_firing_for')];
  const common = { name: alert || record, ...group.shared, place };
  if (record === '') {
    const { severity = '' } = labels;
    const rule = parseStoredRule('rule', {
      ...{
        promql,
        for: durationText(forMs),
        severity: severity.includes('{{') ? '' : severity.slice(0, limits.alerts.textMax),
      },
      prometheus: { ...common, keepFiringFor: durationText(keepFiringMs), labels, annotations },
    });
    const { name: _, ...body } = ruleJson(rule);
    return { kind: 'rules', body, prometheus: rule.prometheus as PrometheusFields };
  }
  const [wrong] =
    Object.entries({ for: forMs, keep_firing_for: keepFiringMs, annotations: Object.keys(annotations).length }).find(
      ([, value]) => value > 0,
    ) ?? [];
  if (wrong !== undefined) throw invalidArgument(wrong, `a recording rule has no field "${wrong}"`);
  const every = durationText(Math.max(recordEveryMinMs, group.intervalMs || usualMs));
  const rule = parseStoredRecordingRule('rule', { promql, every, labels, prometheus: common });
  return { kind: 'recording', body: recordingJson(rule), prometheus: rule.prometheus as PrometheusFields };
}

/** @param holder the object that has `groups`, at `base` in its document. @param file names the source in the stored rules. */
export function fromPrometheus(
  holder: RuleJson,
  base: Path,
  file: string,
  { attempt, note, warn }: Reporter,
  usualMs: number,
): ImportedRule[] {
  const imported: ImportedRule[] = [];
  for (const [at, writtenGroup] of (attempt(base, 'groups', () => listIn(holder, 'groups')) ?? []).entries()) {
    const groupPath = [...base, 'groups', at];
    const group = writtenGroup === null ? undefined : attempt(groupPath, 'group', () => readGroup(writtenGroup, file));
    if (group === undefined) continue;
    if (group.intervalMs > 0 && group.intervalMs < recordEveryMinMs)
      note(
        [...groupPath, 'interval'],
        'group',
        `alert rules run at most every ${durationText(limits.alerts.everyMs)}, and recording rules every ${durationText(recordEveryMinMs)}`,
      );
    for (const [place, written] of group.rules.entries()) {
      if (written === null) continue;
      const path = [...groupPath, 'rules', place];
      const name = [isObject(written) && written['alert'], isObject(written) && written['record']].find(
        (text) => typeof text === 'string' && text !== '',
      );
      const shown = typeof name === 'string' ? name : 'rule';
      attempt(path, shown, () => {
        try {
          const rule = readRule(written, group, place, usualMs);
          const problem = checkPromql(String(rule.body['promql']), true);
          const { lengthMax } = limits.control.documents;
          if (JSON.stringify(rule.body).length > lengthMax - 1_000)
            throw invalidArgument('annotations', `the rule is too long: at most ${lengthMax - 1_000} characters`);
          if (problem !== '') warn([...path, 'expr'], shown, `the rule cannot be evaluated: ${problem}`);
          for (const { field, name: key, warning } of templateProblems(rule.prometheus))
            warn([...path, field, key], shown, warning);
          imported.push(rule);
        } catch (error) {
          throw renameField(error, { promql: 'expr', name: 'record' });
        }
      });
    }
  }
  return imported;
}
