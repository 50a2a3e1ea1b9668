// Finds the rules that read the series of Prometheus or Alertmanager themselves, which end with these programs.
import type { ImportedRule } from '../../actors/features/provisioning/prometheus-rules.ts';
import { exactValue, exprOf, partsOf } from '../../core/alerts/rules/parsed-query.ts';

/** vedette answers the job that scraped Prometheus. */
const KEPT = /^(?:up|prometheus_config_last_reload_successful)$/;

/** Returns a sentence for each rule. */
export function rulesAbout(program: 'prometheus' | 'alertmanager', rules: readonly ImportedRule[]): string[] {
  const recorded = new Set(rules.map(({ prometheus }) => prometheus.name));
  return rules.flatMap(({ body, prometheus }) => {
    const [lost] = partsOf(exprOf({ promql: String(body['promql']) })).flatMap((part) => {
      const matchers = part.type === 'selector' ? part.matchers : [];
      const name = matchers.find(({ label, op }) => label === '__name__' && op.startsWith('='))?.value ?? '';
      const isOfJob = exactValue(matchers, 'job') === program && /^(?:up$|go_|process_|promhttp_)/.test(name);
      const isKept = recorded.has(name) || (program === 'prometheus' && KEPT.test(name));
      return (isOfJob || name.startsWith(`${program}_`)) && !isKept ? name : [];
    });
    if (lost === undefined) return [];
    return `the rule ${prometheus.name} reads ${lost}, which ends with this program. Remove it, or it fires always or never`;
  });
}
