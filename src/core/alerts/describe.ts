// Says what an alert is about, in the fields that are recorded and sent.
import { instanceName } from '../instances.ts';
import { VERBATIM } from '../names.ts';
import type { Alert } from './alert-log.ts';
import { type Finding, hostOf, type SeriesValue } from './findings.ts';
import type { Rule } from './rule.ts';
import { alertText } from './text.ts';

export type Description = Pick<Alert, 'host' | 'text' | 'labels' | 'annotations' | 'severity'>;

/** @param failing the series that the text names; the first one leads. @param reason the text for `{reason}`. */
export function describe(rule: Rule, finding: Finding, failing: readonly SeriesValue[], reason: string): Description {
  const [first, ...others] = failing;
  const [worst] = finding.series;
  const host = hostOf(rule, finding.owner);
  // A sum can be beyond the threshold while none of its series is. Then the text names one only if the message asks for it.
  const shown = first ?? (/\{(?:labels|related)\./.test(rule.message) ? worst : undefined);
  const value = first === undefined || first === worst ? finding.value : first.value;
  const text = alertText(rule, finding.owner, value, { ...shown, reason, others });
  return { host, text, labels: labelsOf(rule, host, worst), annotations: {}, severity: rule.severity };
}

function labelsOf(rule: Rule, host: string, series: SeriesValue | undefined): Alert['labels'] {
  if (series === undefined) return {};
  if (rule.promql !== '') return series.labels;
  const { [VERBATIM]: _, ...labels } = series.labels;
  return rule.each === 'host' || series.key === '' ? {} : { ...labels, instance: instanceName(host) };
}
