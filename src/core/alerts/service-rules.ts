// The built-in rules about services; things/ has a file for each. They read the series of the usual exporters, which the agent's readers also give.
//
// Invariants
//   1. No query names a job, and each keeps the labels that tell two servers apart. So it works however the series were scraped.
//   2. Each message names a label. That keeps the others, such as `job`, out of its text (text.ts).
import type { Rule, RuleJson } from './rule.ts';
import type { ServiceEntry } from './things/entry.ts';
import { OF_MYSQL } from './things/mysql.ts';
import { OF_NGINX } from './things/nginx.ts';
import { OF_POSTGRESQL } from './things/postgresql.ts';
import { OF_REDIS } from './things/redis.ts';

export interface ServiceRule extends Pick<ServiceEntry, 'unit' | 'words' | 'former' | 'explains' | 'isSeenAtOnce'> {
  readonly json: RuleJson;
  /** The rule is evaluated only while some host has this metric. */
  readonly up: string;
  /** A user's rule that reads such a metric is about the same problem (stand-ins.ts). */
  readonly topic: RegExp;
}

/** These tell the servers of one host apart. */
export const SERVER_LABELS = ['job', 'server', 'port'];

/** The agent gives each server its port, or that of its exporter. Messages leave out these. */
const USUAL_PORTS = ['5432', '3306', '6379', '80', '443', '9187', '9104', '9121', '9113'];

/** By the metric that is 0 while the service is down. */
const BY_UP = {
  pg_up: OF_POSTGRESQL,
  mysql_up: OF_MYSQL,
  redis_up: OF_REDIS,
  nginx_up: OF_NGINX,
};

export const SERVICE_RULES: ReadonlyMap<string, ServiceRule> = new Map(
  Object.entries(BY_UP).flatMap(([up, entries]) =>
    Object.entries(entries).map(([name, { topic, unit, words, former, explains, isSeenAtOnce, ...json }]) => [
      name,
      {
        json: { ...json, each: 'series' },
        up,
        words,
        topic: new RegExp(`\\b(?:${topic})\\b`),
        ...(unit && { unit }),
        ...(former && { former }),
        ...(explains && { explains }),
        ...(isSeenAtOnce && { isSeenAtOnce }),
      },
    ]),
  ),
);

/** Undefined for other rules, and for a user's rule that has only the name of a built-in one. */
export function asServiceRule(rule: Pick<Rule, 'name' | 'metric' | 'promql'> | undefined): ServiceRule | undefined {
  const found = SERVICE_RULES.get(rule?.name ?? '');
  const own = [found?.json['promql'] ?? found?.json['metric'], found?.former?.promql];
  return own.includes(rule?.promql || rule?.metric) ? found : undefined;
}

/** True for the built-in rules such as `redis-down`. */
export const isServiceDown = (rule: Rule): boolean => asServiceRule(rule)?.up === rule.metric;

/**
 * Gives a built-in rule the query of this release, or that of 0.3.0 while a broker of it may lead. A user's change, such as another
 * threshold, is stored with all other fields, so this also applies to stored rules.
 */
export function withQueryOfRelease(rule: Rule, isNewest: boolean): Rule {
  const { former, json } = asServiceRule(rule) ?? {};
  if (former === undefined || json === undefined) return rule;
  const newest = { promql: String(json['promql']), message: String(json['message']) };
  const [from, to] = isNewest ? [{ ...newest, ...former }, newest] : [newest, { ...newest, ...former }];
  if (rule.promql === to.promql) return rule;
  return { ...rule, promql: to.promql, message: rule.message === from.message ? to.message : rule.message };
}

/** True if the built-in message of this rule leaves out a label with this value. */
export const isUnsaid = (rule: Rule, label: string, value: string | undefined): boolean =>
  label === 'port' &&
  USUAL_PORTS.includes(value ?? '') &&
  [asServiceRule(rule)?.json['message'], asServiceRule(rule)?.former?.message].includes(rule.message);
