// The form in which an alert rule is stored.
import { DEFAULT_SEVERITY, type Rule, type RuleJson, ruleJson } from './rule.ts';

export function storedRule(rule: Rule): RuleJson {
  const { severity, ...json } = ruleJson(rule);
  return severity === DEFAULT_SEVERITY ? json : { ...json, severity };
}
