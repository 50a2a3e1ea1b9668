// Decides when a receiver does not get a built-in alert, because another alert tells it the same.
//
//   target-down   gives way to a user's rule about `up`, or about offline hosts
//   host-offline  gives way to users' rules about the `up` of all its jobs, and to job-silent if the host is silent with its job
//   redis-down and the other rules about services give way to a user's rule about the same metric (service-stand-ins.ts)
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
import type { AgreedAlert, Alert, AlertLog } from './alert-log.ts';
import { HOST_OFFLINE_METRIC, JOB_SILENT_METRIC, MACHINE_OFFLINE_METRIC, TARGET_DOWN_METRIC } from './built-in.ts';
import { isSentTo, type Rule } from './rule.ts';
import { defaultIntervalMs } from './schedule.ts';
import type { Selectable } from './selection.ts';
import { asServiceRule, SERVICE_RULES } from './service-rules.ts';
import { isSameServer, sameTopicOf } from './service-stand-ins.ts';
import { asUpRule } from './up-rules.ts';

export type Timed = Selectable & Pick<Alert, 'beganMs' | 'firedMs' | 'waitsUntilMs'>;

export interface StandIns {
  /** True if the alert comes from a user's rule about failed scrapes. No built-in alert holds it back. */
  isAboutScrape(alert: Pick<Alert, 'rule'>): boolean;
  /** @param isRouted tells whether the receiver gets another alert. */
  givesWay(alert: Timed, receiver: string, isRouted: (other: AgreedAlert) => boolean): boolean;
  /** The alerts that tell the same as this one. */
  of(alert: Timed): AgreedAlert[];
  /** The next value of `waitsUntilMs`. */
  waitsUntil(alert: Timed): Millis;
}

/** The value of `waitsUntilMs` while the alert has a stand-in. */
const WHILE_COVERED = -1;
const { ruleWaitMaxMs, standInMs, togetherMs, machineWaitMs } = limits.jobs;
/** A rule of Prometheus is read in one round, and recorded in the next. */
const ROUNDS_MS = 3 * limits.alerts.everyMs;
/** The time between the first failed scrape of a target and its state `offline`. */
const OFFLINE_MS = 25_000;

export const watchesOffline = (rule: Rule | undefined): boolean =>
  (rule?.metric === HOST_OFFLINE_METRIC || rule?.metric === MACHINE_OFFLINE_METRIC) &&
  rule.when === 'above' &&
  !rule.off;

export const jobsOf = ({ labels, seriesLabels }: Pick<Alert, 'labels' | 'seriesLabels'>): string[] =>
  splitValues(labels['job'] ?? seriesLabels?.['job']);

/** In `seriesLabels`: the jobs of an alert, with their senders (host-jobs.ts). Stored data depends on this name and the next. */
export const SENT_JOBS = '__sent_jobs__';
/** In `seriesLabels` of `job-silent`: the jobs with which it began. */
export const FIRST_JOBS = '__first_jobs__';

export const sentJobsOf = ({ seriesLabels }: Pick<Alert, 'seriesLabels'>): string[] =>
  splitValues(seriesLabels?.[SENT_JOBS] ?? seriesLabels?.['job']);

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

export function createStandIns(
  { active, past }: Pick<AlertLog, 'active' | 'past'>,
  rules: ReadonlyMap<string, Rule>,
  now: Millis,
): StandIns {
  const metricOf = ({ rule }: Pick<Alert, 'rule'>) => rules.get(rule)?.metric;
  /** A user's rule on the metric of a built-in one is the user's. */
  const isDown = (alert: Timed) => alert.rule === 'target-down' && metricOf(alert) === TARGET_DOWN_METRIC;
  const isOffline = (alert: Timed) => alert.rule === 'host-offline' && watchesOffline(rules.get(alert.rule));
  const isOfService = (alert: Timed) => asServiceRule(rules.get(alert.rule)) !== undefined;
  const mayGiveWay = (alert: Timed) => isDown(alert) || isOffline(alert) || isOfService(alert);
  const isAboutScrape = ({ rule }: Pick<Alert, 'rule'>) => asUpRule(rules.get(rule), ruleWaitMaxMs) !== null;
  const isUsersDown = (other: AgreedAlert) =>
    metricOf(other) === HOST_OFFLINE_METRIC || (metricOf(other) === TARGET_DOWN_METRIC && !isDown(other));

  const byHost = new Map<string, AgreedAlert[]>();
  const silentJobs = past.filter((alert) => now - alert.sinceMs < togetherMs && metricOf(alert) === JOB_SILENT_METRIC);
  for (const alert of active.values())
    if (metricOf(alert) === JOB_SILENT_METRIC) silentJobs.push(alert);
    else if (isAboutScrape(alert) || isUsersDown(alert)) cached(byHost, alert.host, () => []).push(alert);
  const aboutServices = new Map<string, AgreedAlert[]>();
  for (const alert of active.values())
    for (const name of sameTopicOf(rules.get(alert.rule))?.builtIn ?? [])
      cached(aboutServices, `${name} ${alert.host}`, () => []).push(alert);

  function standInsOf(alert: Timed): AgreedAlert[] {
    if (isOfService(alert))
      return (aboutServices.get(`${alert.rule} ${alert.host}`) ?? []).filter((other) => isSameServer(alert, other));
    const jobs = jobsOf(alert);
    const sharesJob = (other: AgreedAlert) => jobsOf(other).some((job) => jobs.includes(job));
    const same = (byHost.get(alert.host) ?? []).filter((other) => jobsOf(other).length === 0 || sharesJob(other));
    if (isDown(alert)) return same;
    // A job that failed long before says nothing about the machine.
    const isRecent = (other: AgreedAlert) => isAboutScrape(other) && other.beganMs >= alert.beganMs - 2 * machineWaitMs;
    const recent = same.filter(isRecent);
    // Nor does a rule about one of its jobs.
    const isCovered = jobs.every((job) =>
      recent.some((other) => jobsOf(other).length === 0 || jobsOf(other).includes(job)),
    );
    // Nor does the silence of another sender.
    const own = [...jobs, ...sentJobsOf(alert)];
    const silent = silentJobs.filter((other) => sentJobsOf(other).some((job) => own.includes(job)));
    return [...(isCovered ? recent : []), ...silent];
  }

  function isAwaiting(alert: Timed, receiver: string): boolean {
    const jobs = jobsOf(alert);
    return cached(awaitedRules, rules, awaitedOf).some(
      ({ rule, job, waitMs, builtIn }) =>
        Math.abs(now - alert.beganMs) < waitMs &&
        (builtIn?.includes(alert.rule) ?? !isOfService(alert)) &&
        (isDown(alert) || rule.metric !== HOST_OFFLINE_METRIC) &&
        (job === undefined || jobs.includes(job)) &&
        isSentTo(rule, receiver),
    );
  }

  return {
    isAboutScrape,
    of: (alert) => (mayGiveWay(alert) ? standInsOf(alert) : []),
    givesWay(alert, receiver, isRouted) {
      if (!mayGiveWay(alert)) return false;
      const { waitsUntilMs = 0 } = alert;
      const others = standInsOf(alert);
      const isEnding = waitsUntilMs === WHILE_COVERED || (now < waitsUntilMs && waitsUntilMs - now <= standInMs);
      return (others.length === 0 ? isEnding : others.some(isRouted)) || isAwaiting(alert, receiver);
    },
    waitsUntil(alert) {
      if (!mayGiveWay(alert)) return 0;
      if (standInsOf(alert).length > 0) return WHILE_COVERED;
      if (alert.waitsUntilMs !== WHILE_COVERED) return alert.waitsUntilMs ?? 0;
      const hasUsersRule = cached(awaitedRules, rules, awaitedOf).some(({ builtIn }) => builtIn?.includes(alert.rule));
      const isCritical = SERVICE_RULES.get(alert.rule)?.json['severity'] === 'critical';
      return hasUsersRule && !isCritical ? WHILE_COVERED : Math.round(now + standInMs);
    },
  };
}
