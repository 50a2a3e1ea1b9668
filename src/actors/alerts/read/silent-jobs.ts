// Finds the jobs from which no samples arrive any more, and makes the reading of `job-silent` from them.
//
// A job is silent as a whole, and then has its plain name; or for one of several senders, and then has its `sentJobName`.
import type { AlertLog } from '../../../core/alerts/alert-log.ts';
import { shortKey } from '../../../core/alerts/judge/findings.ts';
import { FIRST_JOBS, SENT_JOBS, sentJobsOf } from '../../../core/alerts/send/stand-ins.ts';
import { cached } from '../../../core/base/cached.ts';
import { filterValues } from '../../../core/base/collections.ts';
import { type HostJob, jobName, sentJobName } from '../../../core/data/model/host-jobs.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { type Labels, labelsOfHost, SEPARATOR, splitValues } from '../../../core/data/model/labels.ts';
import { limits } from '../../../core/base/limits.ts';
import { shortList } from '../../../core/base/text/units.ts';
import type { HostAnswer } from '../../query/queries/fetch-hosts.ts';
import type { Reading } from './reading.ts';

interface Member extends HostJob {
  readonly host: HostAnswer;
  /** The host on which it runs, if that is known. Otherwise `host`. */
  readonly machine: HostAnswer;
}

/** A job for which nobody reports any more. */
interface SilentJob {
  readonly lastMs: Millis;
  /** Those that reported until the end. */
  readonly members: readonly Member[];
}

export interface Jobs {
  readonly reporting: ReadonlySet<string>;
  readonly silent: ReadonlyMap<string, SilentJob>;
}

const { quietMs, silentMs, togetherMs, beginsWithinMs } = limits.jobs;
const NAMED_MAX = 10;

export const hasAgent = ({ labels }: HostAnswer): boolean => Object.keys(labels).length > 0;
export const isReporting = ({ state }: HostJob): boolean => state === 'reporting';

/**
 * For each job that goes on, the time at which its youngest instance was first seen. The very young do not count: after a long outage, all
 * instances return as new ones, one after the other.
 */
export function goingOn(hosts: Iterable<HostAnswer>, now: Millis): Map<string, Millis> {
  const youngest = new Map<string, Millis>();
  for (const { jobs, firstSeen } of hosts)
    for (const name of now - firstSeen < quietMs ? [] : jobs.filter(isReporting).map(jobName))
      youngest.set(name, Math.max(firstSeen, youngest.get(name) ?? 0));
  return youngest;
}

/** An agent that is away has its own alert, and one that is back needs a moment. So does a single machine that is silent altogether. */
function isHostToBlame(members: readonly Member[], now: Millis): boolean {
  const isAway = ({ machine }: Member) =>
    hasAgent(machine) && (machine.state !== 'online' || now - (machine.stateSince ?? 0) < togetherMs);
  const host = members[0]?.host;
  const isOneMachine = host?.kind === 'host' && !hasAgent(host) && members.every((one) => one.host === host);
  return members.every(isAway) || (isOneMachine && !host.jobs.some(isReporting));
}

const latestOf = (jobs: readonly HostJob[], leastMs: Millis): Millis =>
  jobs.reduce((ms, { sinceMs }) => Math.max(ms, sinceMs), leastMs);

/** @param stoppedMs the latest sample of the instances that have stopped, by job. It outlasts them, because removed ones soon leave the list. */
export function jobsOf(hosts: readonly HostAnswer[], stoppedMs: Map<string, Millis>, now: Millis): Jobs {
  for (const [name, ms] of stoppedMs) if (now - ms > beginsWithinMs || ms > now) stoppedMs.delete(name);
  const reporting = new Set<string>();
  let byId: ReadonlyMap<string, HostAnswer> | undefined;
  /** A target such as `web-2:9100` has the name of its machine. */
  function machineOf(host: HostAnswer): HostAnswer {
    byId ??= new Map(hosts.map((one) => [one.hostId, one]));
    return byId.get(host.sameAs ?? host.writer ?? host.hostId.split(':')[0] ?? '') ?? host;
  }
  /** For each job, since when each of its senders has reported it. */
  const senders = new Map<string, Map<string, Millis>>();
  const stopped = new Map<string, Member[]>();
  for (const host of hosts)
    for (const job of host.jobs) {
      const [name, sent] = [jobName(job), sentJobName(job)];
      if (name === '') continue;
      if (isReporting(job)) {
        const began = cached(senders, name, () => new Map());
        began.set(sent, Math.min(job.sinceMs, began.get(sent) ?? job.sinceMs));
        reporting.add(name).add(sent);
      } else
        for (const key of new Set([name, sent]))
          cached(stopped, key, () => []).push({ ...job, host, machine: machineOf(host) });
    }
  const silent = new Map<string, SilentJob>();
  for (const [key, all] of stopped) {
    // An instance that fell silent earlier says nothing about a job that was removed later.
    const steadyMs = latestOf(
      all.filter(({ mayEnd }) => mayEnd !== true),
      stoppedMs.get(key) ?? 0,
    );
    stoppedMs.set(key, steadyMs);
    // A successor that has run only briefly has not replaced it.
    const lastMs = now - steadyMs < beginsWithinMs ? latestOf(all, steadyMs) : steadyMs;
    const members = all.filter(({ state, sinceMs }) => state === 'silent' && sinceMs >= steadyMs - togetherMs);
    if (members[0] === undefined || reporting.has(key)) continue;
    const name = jobName(members[0]);
    const others = [...(senders.get(name)?.values() ?? [])];
    // A sender that has begun since then is most likely the same one with other labels.
    const isLeftBehind = others.length > 0 && others.every((beganMs) => beganMs <= lastMs - togetherMs);
    if (key === name || isLeftBehind) silent.set(key, { lastMs, members });
  }
  return { reporting, silent };
}

/** The labels that all sets have, with the same value. */
const sharedLabels = ([first = {}, ...others]: readonly Labels[]): Labels =>
  filterValues(first, (text, name) => others.every((labels) => labels[name] === text));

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

export interface SilentState {
  readonly rule: string;
  readonly alerts: Pick<AlertLog, 'active' | 'past'>;
  readonly isWanted: (host: HostAnswer, labels: Labels) => boolean;
  /** False if some shards are missing in the list of hosts. */
  readonly isComplete: boolean;
  readonly now: Millis;
}

/** An alert lasts until its jobs report again, whatever the list of hosts still knows of them. */
export function silentReading(jobs: Jobs, { rule, alerts, isWanted, isComplete, now }: SilentState): Reading {
  const [values, reasons, labels] = [new Map<string, number>(), new Map<string, string>(), new Map<string, Labels>()];
  /** @param first the labels with which the alert began. */
  function add(subject: string, keys: readonly string[], first: Labels): void {
    const isLeft = (name: string) => keys.some((key) => key === name || key.startsWith(`${name} (`));
    const job = splitValues(first['job']).filter(isLeft).join(SEPARATOR);
    values.set(subject, Number(keys.length > 0));
    reasons.set(subject, `${keys.length === 1 ? 'job' : 'jobs'} ${shortList(keys, NAMED_MAX)}`);
    labels.set(subject, { ...first, job, [SENT_JOBS]: keys.join(SEPARATOR) });
  }
  /** The time up to which the silence of a job has been reported. A person may have ended its alert. */
  const toldMs = new Map<string, Millis>();
  for (const alert of [...alerts.past, ...alerts.active.values()].filter((each) => each.rule === rule)) {
    const keys = sentJobsOf(alert);
    for (const key of keys) toldMs.set(key, alert.state === 'ended' ? alert.beganMs : Number.POSITIVE_INFINITY);
    const left = keys.filter((key) => !jobs.reporting.has(key));
    if (alert.state !== 'ended') add(alert.subject, left, alert.seriesLabels ?? {});
  }
  const untold = [...jobs.silent]
    .filter(([key, { lastMs }]) => lastMs > (toldMs.get(key) ?? 0) && now - lastMs < beginsWithinMs)
    .filter(([, { members }]) => members.some((one) => isWanted(one.host, one.labels)))
    .sort(([, a], [, b]) => a.lastMs - b.lastMs);
  // A job may go on in a shard that cannot be read.
  for (const group of isComplete ? groupsOf(untold) : []) {
    const members = group.flatMap(([, job]) => job.members);
    if (now - (group[0]?.[1].lastMs ?? now) < silentMs || isHostToBlame(members, now)) continue;
    const keys = group.map(([key]) => key).sort();
    const job = [...new Set(members.map(jobName))].sort().join(SEPARATOR);
    let subject = shortKey(`job=${keys[0]}`);
    while (values.has(subject)) subject += '+';
    const shared = sharedLabels(members.map((one) => ({ ...labelsOfHost(one.host), ...one.labels })));
    add(subject, keys, { ...shared, job, [FIRST_JOBS]: job });
  }
  return { values, reasons, labels, isGone: () => true };
}
