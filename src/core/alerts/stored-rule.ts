// The form in which an alert rule is stored. Release 0.1.0 ignores a rule that has a field or a placeholder that it does not know.
import { needsFormat } from '../control/features.ts';
import { builtInRules } from './built-in.ts';
import { DEFAULT_SEVERITY, isFormerName, type Rule, type RuleJson, ruleJson } from './rule.ts';

const NEW_FIELDS = ['severity', 'each', 'related'];
const NEW_PLACEHOLDER = /\{(?:related\.|labels\.\w*[^\w}])/;

function withoutDefaults(rule: Rule): RuleJson {
  const { severity, ...json } = ruleJson(rule);
  return severity === DEFAULT_SEVERITY ? json : { ...json, severity };
}

/**
 * @param hasNewFormats true once the cluster has the feature `alerts`. Until then, a changed built-in rule loses the new fields that it
 * has only inherited, so that it can still be switched off.
 * @throws VedetteError FAILED_PRECONDITION if the rule needs that feature.
 */
export function storedRule(rule: Rule, hasNewFormats: boolean): RuleJson {
  const json = withoutDefaults(rule);
  if (hasNewFormats) return json;
  if (rule.prometheus !== null) throw needsFormat('alerts', 'prometheus', 'a rule of Prometheus');
  if (!isFormerName(rule.name)) throw needsFormat('alerts', 'name', `the name ${JSON.stringify(rule.name)}`);
  const builtIn = builtInRules.get(rule.name);
  const inherited = builtIn === undefined ? {} : withoutDefaults(builtIn);
  const isNew = (field: string) =>
    NEW_FIELDS.includes(field) || (field === 'message' && NEW_PLACEHOLDER.test(rule.message));
  const needed = Object.keys(json).find(
    (field) => isNew(field) && JSON.stringify(json[field]) !== JSON.stringify(inherited[field]),
  );
  if (needed !== undefined) throw needsFormat('alerts', needed);
  return Object.fromEntries(Object.entries(json).filter(([field]) => !isNew(field)));
}
