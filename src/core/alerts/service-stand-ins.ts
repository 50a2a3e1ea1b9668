// Finds the rules and alerts of users that tell the same as a built-in one about a service, such as `pg_up == 0`. stand-ins.ts uses them.
import { cached } from '../cached.ts';
import type { Millis } from '../ids.ts';
import { splitValues } from '../labels.ts';
import { limits } from '../limits.ts';
import { durationOf } from '../units.ts';
import type { Alert } from './alert-log.ts';
import type { Rule } from './rule.ts';
import { asServiceRule, SERVER_LABELS, SERVICE_RULES, type ServiceRule } from './service-rules.ts';
import { asDownRule } from './up-rules.ts';

export interface SameTopic {
  /** The names of the built-in rules. */
  readonly builtIn: readonly string[];
  /** The time for which the problem may last before the rule sees it. */
  readonly rangeMs: Millis;
}

function find(rule: Rule): SameTopic | null {
  const text = rule.promql || rule.metric;
  if (rule.off || asServiceRule(rule) !== undefined) return null;
  // Many rules read `redis_up` only to leave out servers that are down.
  const isSame = ({ topic, up, json }: ServiceRule) =>
    topic.test(text) && (json['metric'] !== up || asDownRule(rule, up) !== null);
  const builtIn = [...SERVICE_RULES].flatMap(([name, service]) => (isSame(service) ? name : []));
  const ranges = Array.from(text.matchAll(/\[\s*(\d\w+)\s*[:\]]/g), ([, range = '']) => durationOf(range) ?? 0);
  const rangeMs = rule.promql === '' ? rule.windowMs : Math.max(0, ...ranges);
  // A rule over a long range, such as the availability of a day, is not about one failure.
  return builtIn.length > 0 && rangeMs <= limits.jobs.ruleWaitMaxMs ? { builtIn, rangeMs } : null;
}

const known = new WeakMap<Rule, { readonly found: SameTopic | null }>();

/** Null unless this is a user's rule that reads the metric of a built-in rule about a service. */
export const sameTopicOf = (rule: Rule | undefined): SameTopic | null =>
  rule === undefined ? null : cached(known, rule, () => ({ found: find(rule) })).found;

type Labelled = Pick<Alert, 'labels' | 'seriesLabels'>;

/** False if two alerts of one host name different servers. */
export function isSameServer(one: Labelled, other: Labelled): boolean {
  return SERVER_LABELS.every((name) => {
    const [own = [], others = []] = [one, other].map((alert) =>
      splitValues(alert.labels[name] ?? alert.seriesLabels?.[name]),
    );
    return own.length === 0 || others.length === 0 || own.some((value) => others.includes(value));
  });
}
