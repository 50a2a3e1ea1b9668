// Finds the rules of users that tell the same as a built-in one, and decides how long a built-in alert waits for their alerts.
// inhibitions/built-in.ts says which alert stands in for which.
//
// Invariants
//   1. An alert stands in only at the receivers to which it is routed. It does so while it is pending or silenced, too.
//   2. The rules are evaluated at different times. So a built-in alert waits for a stand-in to begin, and for its own end after that of one.
//   3. A user's rule that has stood in for a warning about a service does so until this alert ends. Their thresholds differ, so it may end
//      long before. A critical alert gives way only while the other one is active.
import { cached } from '../cached.ts';
import type { Millis } from '../ids.ts';
import { splitValues } from '../labels.ts';
import { limits } from '../limits.ts';
import { durationOf } from '../units.ts';
import type { AgreedAlert, Alert } from './alert-log.ts';
import { HOST_OFFLINE_METRIC, MACHINE_OFFLINE_METRIC, TARGET_DOWN_METRIC } from './built-in.ts';
import { isSentTo, type Rule } from './rule.ts';
import { defaultIntervalMs } from './schedule.ts';
import type { Selectable } from './selection.ts';
import { asServiceRule, SERVICE_RULES, type ServiceRule } from './service-rules.ts';
import { asDownRule, asUpRule } from './up-rules.ts';

export type Timed = Selectable & Pick<Alert, 'beganMs' | 'firedMs' | 'waitsUntilMs'>;

export interface StandIns {
  /** @param isRouted tells whether the receiver gets another alert. */
  givesWay(alert: Timed, receiver: string, isRouted: (other: AgreedAlert) => boolean): boolean;
  /** The alerts that tell the same as this one. */
  of(alert: Timed): AgreedAlert[];
  /** The next value of `waitsUntilMs`. */
  waitsUntil(alert: Timed): Millis;
  /** True if the alert is not sent although its stand-in has ended (invariant 3). */
  isReplacedForGood(alert: Timed): boolean;
}

/** The value of `waitsUntilMs` while the alert has a stand-in. */
const WHILE_COVERED = -1;
const { ruleWaitMaxMs, standInMs } = limits.jobs;
/** A rule of Prometheus is read in one round, and recorded in the next. */
const ROUNDS_MS = 3 * limits.alerts.everyMs;
/** The time between the first failed scrape of a target and its state `offline`. */
const OFFLINE_MS = 25_000;

export const watchesOffline = (rule: Rule | undefined): boolean =>
  (rule?.metric === HOST_OFFLINE_METRIC || rule?.metric === MACHINE_OFFLINE_METRIC) &&
  rule.when === 'above' &&
  !rule.off;

/** True for a user's rule about failed scrapes. No built-in alert holds its alerts back. */
export const isAboutScrape = (rule: Rule | undefined): boolean => asUpRule(rule, ruleWaitMaxMs) !== null;

/** A user's rule on the metric of a built-in one is the user's. */
export const isTargetDown = (alert: Timed, rule: Rule | undefined): boolean =>
  alert.rule === 'target-down' && rule?.metric === TARGET_DOWN_METRIC;
export const isHostOffline = (alert: Timed, rule: Rule | undefined): boolean =>
  alert.rule === 'host-offline' && watchesOffline(rule);

export const jobsOf = ({ labels, seriesLabels }: Pick<Alert, 'labels' | 'seriesLabels'>): string[] =>
  splitValues(labels['job'] ?? seriesLabels?.['job']);

/** In `seriesLabels`: the jobs of an alert, with their senders (host-jobs.ts). Stored data depends on this name and the next. */
export const SENT_JOBS = '__sent_jobs__';
/** In `seriesLabels` of `job-silent`: the jobs with which it began. */
export const FIRST_JOBS = '__first_jobs__';

export const sentJobsOf = ({ seriesLabels }: Pick<Alert, 'seriesLabels'>): string[] =>
  splitValues(seriesLabels?.[SENT_JOBS] ?? seriesLabels?.['job']);

/** The time that a rule looks back. */
export function rangeOf({ promql, windowMs }: Rule): Millis {
  const ranges = Array.from(promql.matchAll(/\[\s*(\d\w+)\s*[:\]]/g), ([, range = '']) => durationOf(range) ?? 0);
  return promql === '' ? windowMs : Math.max(0, ...ranges);
}

interface SameTopic {
  /** The names of the built-in rules. */
  readonly builtIn: readonly string[];
  /** The time for which the problem may last before the rule sees it. */
  readonly rangeMs: Millis;
}

function findTopic(rule: Rule): SameTopic | null {
  const text = rule.promql || rule.metric;
  if (rule.off || asServiceRule(rule) !== undefined) return null;
  // Many rules read `redis_up` only to leave out servers that are down.
  const isSame = ({ topic, up, json }: ServiceRule) =>
    topic.test(text) && (json['metric'] !== up || asDownRule(rule, up) !== null);
  const builtIn = [...SERVICE_RULES].flatMap(([name, service]) => (isSame(service) ? name : []));
  const rangeMs = rangeOf(rule);
  // A rule over a long range, such as the availability of a day, is not about one failure.
  return builtIn.length > 0 && rangeMs <= ruleWaitMaxMs ? { builtIn, rangeMs } : null;
}

const topics = new WeakMap<Rule, { readonly found: SameTopic | null }>();

/** Null unless this is a user's rule that reads the metric of a built-in rule about a service. */
export const sameTopicOf = (rule: Rule | undefined): SameTopic | null =>
  rule === undefined ? null : cached(topics, rule, () => ({ found: findTopic(rule) })).found;

/** A user's rule whose alert may stand in, and how long after a built-in one that may begin. */
interface Awaited {
  readonly rule: Rule;
  readonly job: string | undefined;
  readonly waitMs: Millis;
  /** The built-in rules about services that wait for it. Without them, those about scrapes and offline hosts do. */
  readonly builtIn?: readonly string[];
}

const awaitedRules = new WeakMap<ReadonlyMap<string, Rule>, readonly Awaited[]>();

function awaitedOf(rules: ReadonlyMap<string, Rule>): Awaited[] {
  const all = [...rules.values()];
  const defaultMs = defaultIntervalMs(all.filter(({ prometheus, off }) => prometheus !== null && !off).length);
  return all.flatMap((rule): Awaited[] => {
    if (rule.metric === HOST_OFFLINE_METRIC && watchesOffline(rule))
      return [{ rule, job: undefined, waitMs: OFFLINE_MS + ROUNDS_MS }];
    const { prometheus, windowMs } = rule;
    const everyMs = prometheus
      ? (prometheus.intervalMs || defaultMs) + prometheus.queryOffsetMs
      : windowMs / limits.alerts.perWindow;
    const waitFor = (rangeMs: Millis) => Math.min(ruleWaitMaxMs, rangeMs + everyMs) + ROUNDS_MS;
    const [up, same] = [asUpRule(rule, ruleWaitMaxMs), sameTopicOf(rule)];
    return [
      ...(up === null ? [] : [{ rule, job: up.job, waitMs: waitFor(up.rangeMs) }]),
      ...(same === null ? [] : [{ rule, job: undefined, waitMs: waitFor(same.rangeMs), builtIn: same.builtIn }]),
    ];
  });
}

/** @param mayStandIn false for an alert that is not sure to reach its receivers. */
export function createStandIns(
  of: StandIns['of'],
  mayStandIn: (alert: AgreedAlert) => boolean,
  rules: ReadonlyMap<string, Rule>,
  now: Millis,
): StandIns {
  const awaited = cached(awaitedRules, rules, awaitedOf);
  const isDown = (alert: Timed) => isTargetDown(alert, rules.get(alert.rule));
  const isOfService = (alert: Timed) => asServiceRule(rules.get(alert.rule)) !== undefined;
  const mayGiveWay = (alert: Timed) =>
    isDown(alert) || isHostOffline(alert, rules.get(alert.rule)) || isOfService(alert);

  function isAwaiting(alert: Timed, receiver: string): boolean {
    const jobs = jobsOf(alert);
    return awaited.some(
      ({ rule, job, waitMs, builtIn }) =>
        Math.abs(now - alert.beganMs) < waitMs &&
        (builtIn?.includes(alert.rule) ?? !isOfService(alert)) &&
        (isDown(alert) || rule.metric !== HOST_OFFLINE_METRIC) &&
        (job === undefined || jobs.includes(job)) &&
        isSentTo(rule, receiver),
    );
  }

  function waitsUntil(alert: Timed): Millis {
    if (!mayGiveWay(alert)) return 0;
    if (of(alert).length > 0) return WHILE_COVERED;
    if (alert.waitsUntilMs !== WHILE_COVERED) return alert.waitsUntilMs ?? 0;
    const hasUsersRule = awaited.some(({ builtIn }) => builtIn?.includes(alert.rule));
    const isCritical = SERVICE_RULES.get(alert.rule)?.json['severity'] === 'critical';
    return hasUsersRule && !isCritical ? WHILE_COVERED : Math.round(now + standInMs);
  }

  return {
    of,
    waitsUntil,
    isReplacedForGood: (alert) => waitsUntil(alert) === WHILE_COVERED && of(alert).length === 0,
    givesWay(alert, receiver, isRouted) {
      if (!mayGiveWay(alert)) return false;
      const { waitsUntilMs = 0 } = alert;
      const others = of(alert);
      const isEnding = waitsUntilMs === WHILE_COVERED || (now < waitsUntilMs && waitsUntilMs - now <= standInMs);
      const isReplaced = others.some((other) => isRouted(other) && mayStandIn(other));
      return (others.length === 0 ? isEnding : isReplaced) || isAwaiting(alert, receiver);
    },
  };
}
