// Alert rules as PromQL, for programs that read rules from Prometheus's API. The query is only an approximation.
//
//   { "metric": "system.cpu.utilization", "window": "1m", "threshold": 0.9 }  ─▶  avg_over_time(system_cpu_utilization_ratio[1m]) > 0.9
import { parseFunction } from '../../data/compute/functions.ts';
import { hostMetrics } from '../../data/model/host-metrics.ts';
import { globPattern, isGlob, parseSelector, splitSelectors } from '../../data/model/names.ts';
import { operatorAcross } from '../../data/prometheus/across.ts';
import { promqlLabel, promqlName } from '../../data/prometheus/names.ts';
import { durationText } from '../../base/text/units.ts';
import { exprOf } from './parsed-query.ts';
import { type Rule, THRESHOLD_NONE } from './rule.ts';

export function ruleQuery(rule: Rule): string {
  const { promql, when, threshold } = rule;
  if (threshold === THRESHOLD_NONE) return promql;
  if (/^vedette\.(?:(?:host|machine)\.offline|target\.down)$/.test(rule.metric)) return 'up == 0';
  const value = promql === '' ? valueOf(rule) : exprOf(rule)?.type === 'selector' ? promql : `(${promql})`;
  return `${value} ${when === 'above' ? '>' : '<'} ${threshold}`;
}

/** The query for the values that the rule compares with its threshold. */
export const valueQuery = (rule: Rule): string => rule.promql || valueOf(rule);

function valueOf({ metric, fn, windowMs, hosts, labels, together, aheadMs }: Rule): string {
  const { kind, quantile } = functionOf(fn);
  const isRate = kind === 'rate' || kind === 'increase';
  function overWindow(matchers: readonly string[]): string {
    const each = splitSelectors(metric).map((selector) => ofSelector(selector, matchers));
    return each.length > 1 ? `(${each.join(' or ')})` : each.join();
  }
  function ofSelector(selector: string, matchers: readonly string[]): string {
    const range = `${selectorOf(selector, hosts, matchers)}[${durationText(windowMs)}]`;
    if (aheadMs > 0) return `predict_linear(${range}, ${aheadMs / 1000})`;
    if (isRate) return `${kind}(${range})`;
    return kind === 'quantile' ? `quantile_over_time(${quantile}, ${range})` : `${kind}_over_time(${range})`;
  }
  const wanted = Object.entries(labels).map(([label, pattern]) => matcher(promqlLabel(label), [pattern]));
  // The labels may be those of hosts, which only `target_info` has, or those of series. A mix of both is not translated.
  const over =
    wanted.length === 0
      ? overWindow([])
      : `${overWindow([])} and on (instance) target_info{${wanted.join(',')}} or ${overWindow(wanted)}`;
  if (!together || aheadMs > 0) return wanted.length === 0 ? over : `(${over})`;
  return `${operatorAcross(fn)}(${over})`;
}

/** A rule with an unknown function is stored with a warning, so it is listed, too. */
function functionOf(name: string): { readonly kind: string; readonly quantile: number } {
  try {
    return parseFunction(name);
  } catch {
    return { kind: name, quantile: 0 };
  }
}

function selectorOf(metric: string, hosts: readonly string[], others: readonly string[]): string {
  const { name, labels } = parseSelector(metric);
  const definition = Object.hasOwn(hostMetrics, name) ? hostMetrics[name as keyof typeof hostMetrics] : null;
  const matchers = [...labels.map(([label, pattern]) => matcher(promqlLabel(label), [pattern])), ...others];
  if (hosts.length > 0) matchers.push(matcher('instance', hosts));
  const text = definition === null ? name.replaceAll(/[^\w:]/g, '_') : promqlName({ metric: name, ...definition });
  return matchers.length === 0 ? text : `${text}{${matchers.join(',')}}`;
}

function matcher(label: string, globs: readonly string[]): string {
  const [only = ''] = globs;
  if (globs.length === 1 && !isGlob(only)) return `${label}=${JSON.stringify(only)}`;
  return `${label}=~${JSON.stringify(globs.map(globPattern).join('|'))}`;
}
