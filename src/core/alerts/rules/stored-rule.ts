// Reads and stores rules. A changed built-in rule is stored as `{"changes": {"threshold": 0.5}}`, so it follows later releases in its other
// fields. Releases up to 0.4.0 stored a whole copy. Such a copy keeps its values, because nobody knows which of them a user chose.
import { isSameJson } from '../../base/collections.ts';
import { didYouMean } from '../../base/text/did-you-mean.ts';
import { invalidArgument } from '../../base/errors.ts';
import { isObject } from '../../base/is-object.ts';
import { currentMetricOf, withCurrentQuery } from '../../migrations/rules.ts';
import { BUILT_IN } from './built-in.ts';
import { narrows } from './conditions.ts';
import { DEFAULT_SEVERITY, parseRule, parseStoredRule, type Rule, type RuleJson, ruleJson } from './rule.ts';

/** Completes a change to a built-in rule, such as `{"off": true}` or a narrower `metric`. Returns other rules as they are. */
export function withBuiltIn(name: string, written: unknown): unknown {
  const json = BUILT_IN.get(name)?.json;
  if (json === undefined || !isObject(written) || 'promql' in written) return written;
  const metricOf = ({ metric }: RuleJson): string | undefined => String(metric).split('{')[0];
  if ('metric' in written && ('threshold' in written || metricOf(written) !== metricOf(json))) return written;
  // The built-in `recover` is dropped if the threshold changes, because it may be on the wrong side of the new one.
  return { ...json, ...('threshold' in written ? { recover: undefined } : {}), ...written };
}

function isChangeOf(rule: Rule, usual: Rule): boolean {
  const isSame = currentMetricOf(rule) === usual.metric && rule.promql === usual.promql && rule.when === usual.when;
  return rule.prometheus === null && (isSame || narrows(rule, usual));
}

function withMeaning(given: Rule): Rule {
  const { rule: usual, meaning } = BUILT_IN.get(given.name) ?? {};
  if (usual === undefined) return given;
  const rule = withCurrentQuery(given, usual);
  if (!isChangeOf(rule, usual)) return rule;
  // A user who has changed `for` gets what they asked for.
  const usedUpAt = rule.forMs === usual.forMs ? usual.usedUpAt : null;
  return { ...rule, ...meaning, usedUpAt, hasUsualMessage: rule.message === usual.message, ...rule.declared };
}

/** @throws VedetteError INVALID_ARGUMENT naming the field and what would be right. */
export function writtenRule(name: string, written: unknown): Rule {
  const mayBeChange = !BUILT_IN.has(name) && isObject(written) && !('metric' in written || 'promql' in written);
  const meant = mayBeChange ? didYouMean(name, [...BUILT_IN.keys()], '') : '';
  if (meant !== '') throw invalidArgument('metric', `metric is missing, and no built-in rule has this name${meant}`);
  const rule = parseRule(name, withBuiltIn(name, written));
  const [hiding] = BUILT_IN.has(name) ? ['name'] : Object.keys(rule.declared);
  if (rule.hidesNothing && hiding !== undefined) {
    const advice = hiding === 'name' ? `${name} is built in; choose another name` : `leave out ${hiding}`;
    throw invalidArgument(hiding, `a rule from a PrometheusRule may not hide other alerts: ${advice}`);
  }
  for (const field of ['replaces', 'holdsBack'] as const) {
    const wrong = rule[field].find((other) => other === name || !BUILT_IN.has(other));
    if (wrong === undefined) continue;
    const others = [...BUILT_IN.keys()].filter((other) => other !== name);
    const advice = didYouMean(wrong, others, '') || '; "vedette alerts rules --json" lists them';
    throw invalidArgument(
      field,
      `${field} has ${JSON.stringify(wrong)}, but it must name other built-in rules${advice}`,
    );
  }
  return withMeaning(rule);
}

export function readRule(name: string, stored: unknown): Rule {
  const usual = BUILT_IN.get(name)?.rule;
  const changes = isObject(stored) ? stored['changes'] : undefined;
  if (usual === undefined || !isObject(changes)) return withMeaning(parseStoredRule(name, stored));
  const fields = Object.entries({ ...ruleJson(usual), ...changes }).filter(([, value]) => value !== null);
  return withMeaning(parseStoredRule(name, Object.fromEntries(fields)));
}

/** These are stored together. A later release could otherwise put `recover` on the wrong side of a user's threshold. */
const LEVELS = ['when', 'threshold', 'recover'];

/** Null stands for a field that the user has removed. */
function changesOf(own: RuleJson, usual: RuleJson): RuleJson {
  const differs = (field: string): boolean => !isSameJson(own[field], usual[field]);
  const fields = [...Object.keys({ ...usual, ...own }).filter(differs), ...(LEVELS.some(differs) ? LEVELS : [])];
  return Object.fromEntries(fields.map((field) => [field, own[field] ?? null]));
}

export function storedRule(rule: Rule): RuleJson {
  const usual = BUILT_IN.get(rule.name)?.rule;
  if (usual && rule.isBuiltIn) return { changes: changesOf(ruleJson(rule), ruleJson(usual)) };
  const { severity, ...json } = ruleJson(rule);
  return severity === DEFAULT_SEVERITY ? json : { ...json, severity };
}
