// Finds the built-in rules that a user's rule replaces: those that it names, and those whose comparison it makes (conditions.ts).
import { remembered } from '../../base/cached.ts';
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { builtInRules, HOST_OFFLINE_METRIC, TARGET_DOWN_METRIC } from './built-in.ts';
import { comparesLike, conditionsOf } from './conditions.ts';
import { exactValue, rangeOf } from './parsed-query.ts';
import { parseStoredRule, type Rule } from './rule.ts';

export interface Replacement {
  /** The names of the built-in rules. */
  readonly rules: readonly string[];
  /** The label `job` that the rule demands; undefined if it takes several. */
  readonly job: string | undefined;
  /** The time for which the problem may last before the rule sees it. */
  readonly rangeMs: Millis;
}

const SCRAPE_FAILS = parseStoredRule('up', { promql: 'up == 0' });

/** A rule over a long range, such as the availability of a day, is not about one failure. */
const tellsSame = (rule: Rule, other: Rule): boolean =>
  comparesLike(rule, other) && rangeOf(rule) <= limits.jobs.ruleWaitMaxMs;

/** True for a rule about failed scrapes, such as `up{job="api"} == 0`. */
export const isAboutScrape = (rule: Rule | undefined): boolean => rule?.off === false && tellsSame(rule, SCRAPE_FAILS);

function sameAs(rule: Rule): string[] {
  if (isAboutScrape(rule)) return ['target-down', 'host-offline'];
  if (rule.metric === HOST_OFFLINE_METRIC || rule.metric === TARGET_DOWN_METRIC)
    return conditionsOf(rule)[0]?.is === 'above' ? ['target-down'] : [];
  if (rule.isBuiltIn) return [];
  return [...builtInRules].flatMap(([name, other]) => (other.service !== '' && tellsSame(rule, other) ? name : []));
}

const replacedBy = remembered((rule: Rule): Replacement => {
  const jobs = new Set(conditionsOf(rule).map(({ matchers }) => exactValue(matchers, 'job')));
  return {
    rules: [...new Set([...rule.replaces, ...sameAs(rule)])].filter((name) => name !== rule.name),
    // A rule that names others may read the series of any job.
    job: jobs.size === 1 && rule.replaces.length === 0 ? [...jobs][0] : undefined,
    rangeMs: rangeOf(rule),
  };
});

/** Null if the rule replaces none. */
export function replacementOf(rule: Rule | undefined): Replacement | null {
  if (rule === undefined || rule.off || rule.hidesNothing) return null;
  const found = replacedBy(rule);
  return found.rules.length > 0 ? found : null;
}
