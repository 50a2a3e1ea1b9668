// The values of the rules about offline hosts, failed scrapes and silent jobs. They follow from the list of hosts (core/host-jobs.ts).
import type { AgreedAlert, AlertLog } from '../../core/alerts/alert-log.ts';
import { JOB_SILENT_METRIC, MACHINE_OFFLINE_METRIC } from '../../core/alerts/built-in.ts';
import { keyOf, type SeriesValue, shortKey } from '../../core/alerts/findings.ts';
import type { Rule } from '../../core/alerts/rule.ts';
import { ALSO_NAMED } from '../../core/alerts/selection.ts';
import { watchesOffline } from '../../core/alerts/stand-ins.ts';
import { cached } from '../../core/cached.ts';
import { type HostJob, jobName } from '../../core/host-jobs.ts';
import type { Millis } from '../../core/ids.ts';
import { formerHostId, instanceName } from '../../core/instances.ts';
import { joinLabels, type Labels, labelsOfHost, matchLabels, SEPARATOR, splitValues } from '../../core/labels.ts';
import { limits } from '../../core/limits.ts';
import { matchHosts } from '../../core/own-hosts.ts';
import { shortList } from '../../core/units.ts';
import type { Clock } from '../../streams/clock.ts';
import type { HostAnswer } from '../queries/fetch-hosts.ts';
import type { HostList } from './host-list.ts';
import type { Reading } from './readings.ts';

export interface TargetReadingsPorts {
  readonly clock: Clock;
  readonly rules: () => ReadonlyMap<string, Rule>;
  readonly alerts: () => Pick<AlertLog, 'active' | 'past'>;
}

interface Member extends HostJob {
  readonly host: HostAnswer;
}

/** A job for which nobody reports any more. */
interface SilentJob {
  readonly lastMs: Millis;
  /** Those that reported until the end. */
  readonly members: readonly Member[];
}

interface Jobs {
  readonly reporting: ReadonlySet<string>;
  readonly silent: ReadonlyMap<string, SilentJob>;
}

const { silentMs, togetherMs, beginsWithinMs } = limits.jobs;
const NAMED_MAX = 10;

const hasAgent = ({ labels }: HostAnswer): boolean => Object.keys(labels).length > 0;
const isReporting = ({ state }: HostJob): boolean => state === 'reporting';
const jobsOfAlert = ({ seriesLabels }: AgreedAlert): string[] => splitValues(seriesLabels?.['job']);

/** An agent that is away has its own alert, and one that is back needs a moment. So does a single machine that is silent altogether. */
function isHostToBlame(members: readonly Member[], now: Millis): boolean {
  const isAway = ({ host }: Member) =>
    hasAgent(host) && (host.state !== 'online' || now - (host.stateSince ?? 0) < togetherMs);
  const host = members[0]?.host;
  const isOneMachine = host?.kind === 'host' && !hasAgent(host) && members.every((one) => one.host === host);
  return members.every(isAway) || (isOneMachine && !host.jobs.some(isReporting));
}

/** @param stoppedMs the latest sample of the instances that have stopped, by job. It outlasts them, because removed ones soon leave the list. */
function jobsOf(hosts: readonly HostAnswer[], stoppedMs: Map<string, Millis>, now: Millis): Jobs {
  for (const [name, ms] of stoppedMs) if (now - ms > beginsWithinMs || ms > now) stoppedMs.delete(name);
  const reporting = new Set<string>();
  const stopped = new Map<string, Member[]>();
  for (const host of hosts)
    for (const job of host.jobs)
      if (isReporting(job)) reporting.add(jobName(job));
      else cached(stopped, jobName(job), () => []).push({ ...job, host });
  const silent = new Map<string, SilentJob>();
  for (const [name, all] of stopped) {
    // An instance that fell silent earlier says nothing about a job that was removed later.
    const lastMs = all.reduce((ms, { sinceMs }) => Math.max(ms, sinceMs), stoppedMs.get(name) ?? 0);
    stoppedMs.set(name, lastMs);
    const members = all.filter(({ state, sinceMs }) => state === 'silent' && sinceMs >= lastMs - togetherMs);
    if (name !== '' && !reporting.has(name) && members.length > 0) silent.set(name, { lastMs, members });
  }
  return { reporting, silent };
}

/** The labels that all sets have, with the same value. */
const sharedLabels = ([first = {}, ...others]: readonly Labels[]): Labels =>
  Object.fromEntries(Object.entries(first).filter(([name, text]) => others.every((labels) => labels[name] === text)));

/** Jobs that fall silent together most likely had one sender. @param jobs sorted by time. */
function groupsOf(jobs: readonly (readonly [string, SilentJob])[]): (readonly [string, SilentJob])[][] {
  const groups: (readonly [string, SilentJob])[][] = [];
  for (const job of jobs) {
    const group = groups.at(-1);
    if (group?.[0] !== undefined && job[1].lastMs - group[0][1].lastMs <= togetherMs) group.push(job);
    else groups.push([job]);
  }
  return groups;
}

/** Returns a test for the `hosts` and `labels` of a rule. Its second argument has the labels of a series. */
export function selectorOf(rule: Rule): (host: HostAnswer, labels?: Labels) => boolean {
  // In these rules, `*` also selects the hosts without the label. Stored rules depend on it.
  const labels = Object.entries(rule.labels).filter(([, pattern]) => pattern !== '*');
  const [isNamed, hasLabels] = [matchHosts(rule.hosts), matchLabels(Object.fromEntries(labels))];
  const isAny = labels.length === 0;
  return (host, own = {}) => isNamed(host.hostId) && (isAny || hasLabels({ ...labelsOfHost(host), ...own }));
}

/** An alert lasts until its jobs report again, whatever the list of hosts still knows of them. */
function silentReading(rule: Rule, jobs: Jobs, isComplete: boolean, ports: TargetReadingsPorts): Reading {
  const [{ active, past }, now, isWanted] = [ports.alerts(), ports.clock.now(), selectorOf(rule)];
  const [values, reasons, labels] = [new Map<string, number>(), new Map<string, string>(), new Map<string, Labels>()];
  function add(subject: string, names: readonly string[], shared: Labels): void {
    values.set(subject, Number(names.length > 0));
    reasons.set(subject, `${names.length === 1 ? 'job' : 'jobs'} ${shortList(names, NAMED_MAX)}`);
    labels.set(subject, { ...shared, job: names.join(SEPARATOR) });
  }
  /** The time up to which the silence of a job has been reported. A person may have ended its alert. */
  const toldMs = new Map<string, Millis>();
  for (const alert of [...past, ...active.values()].filter((each) => each.rule === rule.name)) {
    const names = jobsOfAlert(alert);
    for (const name of names) toldMs.set(name, alert.state === 'ended' ? alert.sinceMs : Number.POSITIVE_INFINITY);
    const left = names.filter((name) => !jobs.reporting.has(name));
    if (alert.state !== 'ended') add(alert.subject, left, alert.seriesLabels ?? {});
  }
  const untold = [...jobs.silent]
    .filter(([name, { lastMs }]) => lastMs > (toldMs.get(name) ?? 0) && now - lastMs < beginsWithinMs)
    .filter(([, { members }]) => members.some((one) => isWanted(one.host, one.labels)))
    .sort(([, a], [, b]) => a.lastMs - b.lastMs);
  // A job may go on in a shard that cannot be read.
  for (const group of isComplete ? groupsOf(untold) : []) {
    const members = group.flatMap(([, job]) => job.members);
    if (now - (group[0]?.[1].lastMs ?? now) < silentMs || isHostToBlame(members, now)) continue;
    const names = group.map(([name]) => name).sort();
    let subject = shortKey(`job=${names[0]}`);
    while (values.has(subject)) subject += '+';
    add(subject, names, sharedLabels(members.map((one) => ({ ...labelsOfHost(one.host), ...one.labels }))));
  }
  return { values, reasons, labels, isGone: () => true };
}

export function createTargetReadings(ports: TargetReadingsPorts, list: HostList) {
  const known = new WeakMap<object, Jobs>();
  const stoppedMs = new Map<string, Millis>();
  const jobs = (): Jobs =>
    cached(known, list.current(), () =>
      jobsOf([...list.current().values(), ...list.removed()], stoppedMs, ports.clock.now()),
    );
  const isOn = (test: (rule: Rule) => boolean) => [...ports.rules().values()].some((rule) => !rule.off && test(rule));

  /** True if the host is silent with the rest of its job, and `job-silent` may be about to say so. */
  function awaitsJob(host: HostAnswer): boolean {
    const isAhead = (job: HostJob) => {
      const { lastMs = 0, members = [] } = jobs().silent.get(jobName(job)) ?? {};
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
    const [values, labels] = [new Map<string, number>(), new Map<string, Labels>()];
    for (const host of hosts.values()) {
      if (!host.current || host.state === 'unseen' || !isWanted(host)) continue;
      const isOffline = host.state === 'offline' && !renamed.has(host.hostId);
      if (isOffline && isForMachines && awaitsJob(host)) continue;
      values.set(host.hostId, Number(isOffline));
      if (!isOffline || hasAgent(host)) continue;
      // These tell stand-ins.ts which jobs the alert is about.
      const failing = host.jobs.filter(isReporting);
      labels.set(host.hostId, failing.length > 0 ? joinLabels(failing.map((job) => job.labels)) : labelsOfHost(host));
    }
    const unlisted = [...alerted].filter((id) => !hosts.has(id));
    // A target also leaves the list because it has been silent for long. That is no recovery.
    const deleted = isForMachines ? new Set(list.isComplete() ? unlisted : []) : await list.deletedOf(unlisted);
    if (!isForMachines && list.isComplete()) for (const id of unlisted) if (!deleted.has(id)) values.set(id, 1);
    const isGone = (subject: string) => {
      const host = hosts.get(subject);
      return host === undefined ? deleted.has(subject) : !isWanted(host);
    };
    return { values, labels, isGone };
  }

  function down(rule: Rule): Reading {
    const [hosts, isWanted, now] = [list.current(), selectorOf(rule), ports.clock.now()];
    const [values, series] = [new Map<string, number>(), new Map<string, SeriesValue[]>()];
    const labels = new Map<string, Labels>();
    const isLeftToHost = ({ kind, state }: HostAnswer) =>
      kind === 'host' && state === 'offline' && isOn(watchesOffline);
    // Silence is no recovery, unless the job goes on without this instance.
    const counts = (job: HostJob) =>
      isReporting(job) || (job.state === 'silent' && (now - job.sinceMs < silentMs || jobs().silent.has(jobName(job))));
    const undecided = new Set<string>();
    for (const host of hosts.values()) {
      const { hostId, kind } = host;
      if (!host.current || isLeftToHost(host)) undecided.add(hostId);
      const own = undecided.has(hostId) ? [] : host.jobs.filter((job) => counts(job) && isWanted(host, job.labels));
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
    return { values, series, labels, isGone: (id) => (hosts.has(id) ? !undecided.has(id) : list.isComplete()) };
  }

  return { offline, down, silent: (rule: Rule) => silentReading(rule, jobs(), list.isComplete(), ports) };
}
