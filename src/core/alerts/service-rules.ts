// To be deleted with its last import.
import { builtInRules } from './built-in.ts';
import { metricsInQuery } from './parsed-query.ts';
import type { Rule, RuleJson } from './rule.ts';

export { isServiceDown } from './meaning.ts';
export const SERVER_LABELS = ['job', 'server', 'port'];
const of = (rule: Rule) => ({
  json: { ...rule } as RuleJson,
  up: rule.upMetric,
  explains: rule.holdsBack,
  isSeenAtOnce: !rule.needsWatching,
  topic: new RegExp(metricsInQuery(rule)[0] ?? rule.metric),
});
export type ServiceRule = ReturnType<typeof of>;
export const SERVICE_RULES = new Map(
  [...builtInRules].filter(([, rule]) => rule.service !== '').map(([name, rule]) => [name, of(rule)]),
);
export const asServiceRule = (rule: Rule | undefined) => (rule?.isBuiltIn ? SERVICE_RULES.get(rule.name) : undefined);
