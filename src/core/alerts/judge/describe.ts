// Says what an alert is about, in the fields that are recorded and sent.
import type { Check } from '../../features/checks/check.ts';
import { shownUrl } from '../../features/checks/secrets.ts';
import { instanceName } from '../../base/instances.ts';
import { limits } from '../../base/limits.ts';
import { isVerbatim, VERBATIM } from '../../data/model/names.ts';
import { shownName } from '../../data/model/own-hosts.ts';
import { promqlLabel } from '../../data/prometheus/names.ts';
import type { Alert } from '../alert-log.ts';
import { type Finding, hostOf, type SeriesValue } from './findings.ts';
import { nameAt } from '../messages/markup.ts';
import { isSetByRule, TEMPLATE_ERROR } from '../rules/prometheus-templates.ts';
import type { Rule } from '../rules/rule.ts';
import { alertText, inParentheses } from '../rules/text.ts';
import { cutText } from '../../base/text/cut-text.ts';
import { INSTANCE_MARK } from '../../data/prometheus/host-label.ts';

export type Description = Pick<Alert, 'host' | 'text' | 'labels' | 'annotations' | 'severity'>;

/** @param failing the series that the text names; the first one leads. @param reason the text for `{reason}`. */
export function describe(
  rule: Rule,
  finding: Finding,
  failing: readonly SeriesValue[],
  reason: string,
  check?: Check,
): Description {
  const [first, ...others] = failing;
  const [worst] = finding.series;
  const host = hostOf(rule, finding.owner);
  if (rule.prometheus !== null && worst !== undefined) {
    const { labels, annotations = {} } = worst;
    const severity = labels['severity'] ?? rule.severity;
    return { host, text: prometheusText(rule, finding.owner, worst), labels, annotations, severity };
  }
  // A sum can be beyond the threshold while none of its series is. Then the text names one only if the message asks for it.
  const shown = first ?? (/\{(?:labels|related)\./.test(rule.message) ? worst : undefined);
  const value = first === undefined || first === worst ? finding.value : first.value;
  const isNamed =
    shown?.reason !== undefined && rule.message.includes('{reason}') && !rule.message.includes('{labels.');
  const fields = { reason, title: check?.title, ...shown, ...(isNamed && { labels: {} }), others };
  const text = alertText(rule, finding.owner, value, fields) + urlText(rule, check);
  const labels = rule.metric.startsWith('vedette.check.') ? { check: finding.owner } : labelsOf(rule, host, worst);
  return { host, text, labels, annotations: {}, severity: rule.severity };
}

/** True if the alert needs the mark `EXACT_NAMES`. */
export const needsExactNames = ({ promql }: Rule, { series: [worst] }: Finding, labels: Alert['labels']): boolean =>
  (promql !== '' || isVerbatim(worst?.labels ?? {})) && Object.keys(labels).some((name) => name !== promqlLabel(name));

/** A message that a user has written gets no URL, because it may go to outsiders. */
const urlText = ({ hasUsualMessage }: Rule, check: Check | undefined): string =>
  check?.kind === 'service' && hasUsualMessage ? inParentheses(shownUrl(check.url)) : '';

/** The summary, with the host and the labels that it does not name: `db-7: An array has lost a disk. (device=md0)`. */
function prometheusText(rule: Rule, owner: string, { labels: all, annotations = {}, value }: SeriesValue): string {
  const labels = Object.entries(all).filter(([name]) => !isSetByRule(rule, name));
  const written = [annotations['summary'], annotations['message'], annotations['description']]
    .map((text = '') => text.replaceAll(/\s+/g, ' ').trim())
    .find((text) => text !== '' && !text.startsWith(TEMPLATE_ERROR));
  if (written === undefined || rule.message !== '')
    return alertText(rule, owner, value, { labels: Object.fromEntries(labels) });
  const summary = cutText(written, limits.alerts.textMax);
  const host = shownName(hostOf(rule, owner));
  const unnamed = labels.filter(([name, text]) => name !== 'instance' && nameAt(summary, text) < 0);
  const details = inParentheses(unnamed.map(([name, text]) => `${name}=${text}`).join(', '));
  return `${host === '' || nameAt(summary, host) >= 0 ? '' : `${host}: `}${summary}${details}`;
}

function labelsOf(rule: Rule, host: string, series: SeriesValue | undefined): Alert['labels'] {
  if (series === undefined || (rule.promql === '' && (rule.each === 'host' || series.key === ''))) return {};
  // The label `alertname` marks the alerts of Prometheus's rules.
  const { [VERBATIM]: _, [INSTANCE_MARK]: __, alertname, ...labels } = series.labels;
  return {
    ...labels,
    ...(alertname !== undefined && { exported_alertname: alertname }),
    ...(rule.promql === '' && { instance: instanceName(host) }),
  };
}
