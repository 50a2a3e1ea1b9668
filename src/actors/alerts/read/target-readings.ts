// The values of the rules about offline hosts, failed scrapes and silent jobs. They follow from the list of hosts (core/data/model/host-jobs.ts).
import type { Alert, AlertLog, Hold } from '../../../core/alerts/alert-log.ts';
import { JOB_SILENT_METRIC, MACHINE_OFFLINE_METRIC } from '../../../core/alerts/rules/built-in.ts';
import { keyOf, type SeriesValue } from '../../../core/alerts/judge/findings.ts';
import { isServiceDown } from '../../../core/alerts/rules/meaning.ts';
import type { Rule } from '../../../core/alerts/rules/rule.ts';
import { ALSO_NAMED } from '../../../core/alerts/send/selection.ts';
import { jobsOf as jobsOfAlert, SENT_JOBS, watchesOffline } from '../../../core/alerts/send/stand-ins.ts';
import { cached } from '../../../core/base/cached.ts';
import { type HostJob, jobName, sentJobName } from '../../../core/data/model/host-jobs.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { formerHostId, instanceName } from '../../../core/base/instances.ts';
import { joinLabels, type Labels, labelsOfHost, matchLabels, SEPARATOR } from '../../../core/data/model/labels.ts';
import { limits } from '../../../core/base/limits.ts';
import { matchHosts } from '../../../core/data/model/own-hosts.ts';
import { serviceNamed, SERVICES } from '../../../core/host/services/catalog.ts';
import type { HostAnswer } from '../../query/queries/fetch-hosts.ts';
import type { AlertContext } from '../context.ts';
import { mayBeSilent } from '../../../core/data/model/quiet-targets.ts';
import type { HostList } from './host-list.ts';
import { goingOn, hasAgent, isReporting, type Jobs, jobsOf, silentReading } from './silent-jobs.ts';
import type { Reading } from './reading.ts';

export interface TargetReadingsPorts extends Pick<AlertContext, 'clock' | 'rules'> {
  readonly alerts: () => Pick<AlertLog, 'active' | 'past'>;
}

const { silentMs, secondReportMs } = limits.jobs;
const { maxMs, serviceMs } = limits.alerts.holds;

/** The parts of one scrape may arrive this far apart. */
const FIRST_REPORT_MS: Millis = 10_000;

/** Returns a test for the `hosts` and `labels` of a rule. Its second argument has the labels of a series. */
export function selectorOf(rule: Rule): (host: HostAnswer, labels?: Labels) => boolean {
  // In these rules, `*` also selects the hosts without the label. Stored rules depend on it.
  const labels = Object.entries(rule.labels).filter(([, pattern]) => pattern !== '*');
  const [isNamed, hasLabels] = [matchHosts(rule.hosts), matchLabels(Object.fromEntries(labels))];
  const isAny = labels.length === 0;
  return (host, own = {}) => isNamed(host.hostId) && (isAny || hasLabels({ ...labelsOfHost(host), ...own }));
}

/** The state of a host changes with its first good scrape, and that of its jobs up to this much later. */
const JOBS_LATE_MS: Millis = 6_000;

const isJustBack = ({ stateSince, firstSeen, jobs }: HostAnswer, now: Millis): boolean =>
  stateSince !== null &&
  stateSince > firstSeen + JOBS_LATE_MS &&
  Math.abs(now - stateSince) < JOBS_LATE_MS &&
  jobs.some(({ isDown }) => isDown);

/** True if a host without an agent has reported only once. Its interval is not known, so it may report again. */
const awaitsSecondReport = (host: HostAnswer, now: Millis): boolean =>
  !hasAgent(host) &&
  host.jobs.length > 0 &&
  host.jobs.every(
    ({ state, isDown, sinceMs }) =>
      !isDown &&
      state !== 'silent' &&
      now - sinceMs < secondReportMs &&
      (host.lastSeen ?? 0) - host.firstSeen < FIRST_REPORT_MS,
  );

/**
 * Describes an offline host without an agent. The labels tell stand-ins.ts which jobs the alert is about. Failed scrapes give a reason,
 * because they do not show that the machine is down.
 */
function describeExporters(host: HostAnswer): { readonly labels: Labels; readonly reason: string } {
  const failing = host.jobs.filter(isReporting);
  const own = failing.length > 0 ? joinLabels(failing.map((job) => job.labels)) : labelsOfHost(host);
  const sent = (failing.length > 0 ? failing : host.jobs).map(sentJobName);
  const error = failing.find((job) => job.error !== '')?.error ?? 'all its scrapes fail';
  return {
    labels: { ...own, [SENT_JOBS]: sent.join(SEPARATOR) },
    reason: failing.some(({ isDown }) => isDown) ? error : '',
  };
}

/** A target also leaves the list because it has been silent for long. That is a recovery only if its job goes on without it. */
async function goneTargets(
  ports: TargetReadingsPorts,
  list: HostList,
  { name }: Rule,
  unlisted: readonly string[],
): Promise<ReadonlySet<string>> {
  if (unlisted.length === 0 || !list.isComplete()) return new Set();
  const reporting = goingOn(list.hosts().values(), ports.clock.now());
  const isJobSilent = (alert: Alert) => alert.rule === name && jobsOfAlert(alert).some((job) => !reporting.has(job));
  const silent = new Set([...ports.alerts().active.values()].filter(isJobSilent).map(({ host }) => host));
  const deleted = await list.deletedOf(unlisted.filter((id) => silent.has(id)));
  return new Set(unlisted.filter((id) => !silent.has(id) || deleted.has(id)));
}

/** The scrape of a found service fails with it, and an alert such as caddy-down says more. So that one is awaited, and then holds it. */
function createServiceHolds({ alerts, rules, clock }: TargetReadingsPorts) {
  /** By subject: the time at which its scrape began to fail, or at which its service last had an alert. */
  let since = new Map<string, Millis>();
  return (hosts: Iterable<HostAnswer>): Map<string, Hold> => {
    const before = since;
    since = new Map();
    const holds = new Map<string, Hold>();
    const down = new Map<string, Alert[]>();
    for (const alert of alerts().active.values()) {
      const rule = rules().get(alert.rule);
      if (rule?.isBuiltIn && isServiceDown(rule)) cached(down, `${alert.host} ${rule.service}`, () => []).push(alert);
    }
    for (const { hostId, services, jobs } of hosts)
      for (const { labels, isDown } of jobs) {
        const { job = '', port } = labels;
        if (!isDown || port === undefined) continue;
        const program = job.replace(/_exporter$/, '');
        const kind = (serviceNamed(program) ?? SERVICES.find(({ family }) => family.includes(program)))?.name;
        if (kind === undefined) continue;
        // An exporter has its own port. It is taken to read the only server of its kind.
        const isOnly = program !== job && services.filter(({ name }) => name === kind).length === 1;
        const alert = down.get(`${hostId} ${kind}`)?.find((one) => isOnly || one.labels['port'] === port);
        const subject = hostId + keyOf(labels);
        const sinceMs = (alert === undefined && before.get(subject)) || Math.round(clock.now());
        since.set(subject, sinceMs);
        const text = alert === undefined ? 'its service may be down, too' : `${alert.rule} tells of this outage`;
        const untilMs = alert === undefined ? sinceMs + serviceMs : alert.beganMs + maxMs;
        holds.set(subject, { kind: 'service', text, untilMs });
      }
    return holds;
  };
}

export function createTargetReadings(ports: TargetReadingsPorts, list: HostList) {
  const known = new WeakMap<object, Jobs>();
  const serviceHolds = createServiceHolds(ports);
  const stoppedMs = new Map<string, Millis>();
  const jobs = (): Jobs =>
    cached(known, list.current(), () =>
      jobsOf([...list.current().values(), ...list.removed()], stoppedMs, ports.clock.now()),
    );
  const isOn = (test: (rule: Rule) => boolean) => [...ports.rules().values()].some((rule) => !rule.off && test(rule));
  const silenceOf = (job: HostJob) => jobs().silent.get(jobName(job)) ?? jobs().silent.get(sentJobName(job));

  /** True if the host is silent with the rest of its job, and `job-silent` may be about to say so. */
  function awaitsJob(host: HostAnswer): boolean {
    const isAhead = (job: HostJob) => {
      const { lastMs = 0, members = [] } = silenceOf(job) ?? {};
      return (
        ports.clock.now() - lastMs < silentMs + 2 * limits.alerts.everyMs && members.some((one) => one.host !== host)
      );
    };
    if (hasAgent(host) || host.jobs.some(isReporting) || !host.jobs.some(isAhead)) return false;
    return isOn(({ metric }) => metric === JOB_SILENT_METRIC);
  }

  /** @param alerted the hosts for which the rule has alerts. */
  async function offline(rule: Rule, alerted: ReadonlySet<string>): Promise<Reading> {
    const [hosts, isSelected] = [list.current(), selectorOf(rule)];
    const isForMachines = rule.metric === MACHINE_OFFLINE_METRIC;
    const isWanted = (host: HostAnswer) => !(isForMachines && host.kind === 'target') && isSelected(host);
    // A host that release 0.1.0 named differently goes on under its new id.
    const renamed = new Set<string>([...hosts.keys()].filter((id) => id.includes('~')).map(formerHostId));
    const values = new Map<string, number>();
    const labels = new Map<string, Labels>();
    const reasons = new Map<string, string>();
    for (const host of hosts.values()) {
      if (!host.current || host.state === 'unseen' || !isWanted(host)) continue;
      const isOffline = host.state === 'offline' && !renamed.has(host.hostId) && !mayBeSilent(host);
      if (isOffline && ((isForMachines && awaitsJob(host)) || awaitsSecondReport(host, ports.clock.now()))) continue;
      values.set(host.hostId, Number(isOffline));
      if (!isOffline || hasAgent(host)) continue;
      const exporters = describeExporters(host);
      labels.set(host.hostId, exporters.labels);
      if (exporters.reason !== '') reasons.set(host.hostId, exporters.reason);
    }
    const unlisted = [...alerted].filter((id) => !hosts.has(id));
    // A target also leaves the list because it has been silent for long. That is no recovery.
    const deleted = isForMachines ? new Set(list.isComplete() ? unlisted : []) : await list.deletedOf(unlisted);
    if (!isForMachines && list.isComplete()) for (const id of unlisted) if (!deleted.has(id)) values.set(id, 1);
    const isGone = (subject: string) => {
      const host = hosts.get(subject);
      return host === undefined ? deleted.has(subject) : !isWanted(host);
    };
    return reasons.size === 0 ? { values, labels, isGone } : { values, labels, reasons, isGone };
  }

  async function down(rule: Rule, alerted: ReadonlySet<string>): Promise<Reading> {
    const [hosts, isWanted, now] = [list.current(), selectorOf(rule), ports.clock.now()];
    const [values, series] = [new Map<string, number>(), new Map<string, SeriesValue[]>()];
    const labels = new Map<string, Labels>();
    const isOfflineTold = isOn(watchesOffline);
    const isLeftToHost = (host: HostAnswer) =>
      host.kind === 'host' && (host.state === 'offline' || isJustBack(host, now)) && isOfflineTold;
    // Silence is no recovery, unless the job goes on without this instance, or another sender scrapes it.
    const counts = (job: HostJob, host: HostAnswer) =>
      isReporting(job) ||
      (job.state === 'silent' &&
        (now - job.sinceMs < silentMs || silenceOf(job) !== undefined) &&
        !host.jobs.some((other) => isReporting(other) && jobName(other) === jobName(job)));
    const undecided = new Set<string>();
    for (const host of hosts.values()) {
      const { hostId, kind } = host;
      if (!host.current || isLeftToHost(host)) undecided.add(hostId);
      const own = undecided.has(hostId)
        ? []
        : host.jobs.filter((job) => counts(job, host) && isWanted(host, job.labels));
      if (own.length === 0) continue;
      values.set(hostId, Number(own.some(({ isDown }) => isDown)));
      if (kind === 'target') labels.set(hostId, { [ALSO_NAMED]: 'host-offline' });
      series.set(
        hostId,
        own.map((job) => ({
          key: keyOf(job.labels),
          labels: { ...job.labels, instance: instanceName(hostId) },
          value: Number(job.isDown),
          reason: `${jobName(job) && ` (job ${jobName(job)})`}${job.error && `: ${job.error}`}`,
        })),
      );
    }
    const unlisted = [...alerted].filter((id) => !hosts.has(id));
    const gone = await goneTargets(ports, list, rule, unlisted);
    const holds = rule.isBuiltIn ? serviceHolds(hosts.values()) : undefined;
    return { values, series, labels, holds, isGone: (id) => (hosts.has(id) ? !undecided.has(id) : gone.has(id)) };
  }

  function silent(rule: Rule): Reading {
    const [alerts, isComplete, now] = [ports.alerts(), list.isComplete(), ports.clock.now()];
    return silentReading(jobs(), { rule: rule.name, alerts, isWanted: selectorOf(rule), isComplete, now });
  }

  return { offline, down, silent };
}
