// What the cluster knows about its own upkeep. Installed dashboards and scheduled backups report it, and the leader records outages.
// Only the program writes these documents.
import type { StoredKind } from '../control/document-kind.ts';
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { ageText, shortList } from '../../base/text/units.ts';

export interface CertificateReport {
  /** The name that browsers use, or the file. */
  readonly name: string;
  /** Null while there is none. */
  readonly expiresMs: Millis | null;
  /** Follows "The certificate of HOST". Empty if nobody must act. */
  readonly problem: string;
}

export interface DashboardReport {
  readonly version: string;
  readonly certificate?: CertificateReport;
}

export interface RunningDashboard extends DashboardReport {
  readonly seenMs: Millis;
}

export interface BackupReport {
  readonly event: 'scheduled' | 'started' | 'ended';
  readonly directory: string;
  /** With `ended`: why it has failed. */
  readonly problem?: string;
  /** With `ended`: the shards that its broker does not have. */
  readonly lacks?: readonly string[];
}

export interface ScheduledBackup {
  readonly directory: string;
  /** The next one must have begun by this time. */
  readonly dueMs: Millis;
  /** The end of the last one that has succeeded. */
  readonly savedMs: Millis | null;
  /** The reason why the last one has failed; empty if it has not. */
  readonly problem: string;
  readonly isRunning?: true;
  /** The shards that the last good one lacks. Missing before the first, and if release 0.5.0 has made it. */
  readonly lacks?: readonly string[];
}

/** A time in which no broker ran. */
export interface Outage {
  readonly fromMs: Millis;
  readonly toMs: Millis;
}

const { reportersMax, silentMs, backupDueMs } = limits.upkeep;

const kindOf = <Value>(name: string): StoredKind<Value> => ({
  name,
  read: (_, stored) => stored as Value,
  quota: { max: reportersMax },
});

/** By the name of their host. */
export const runningDashboardKind = kindOf<RunningDashboard>('running-dashboard');
/** By the id of their broker. */
export const scheduledBackupKind = kindOf<ScheduledBackup>('scheduled-backup');
/** Only the last one is kept. */
export const outageKind = kindOf<Outage>('outage');

export const isAnswering = ({ seenMs }: RunningDashboard, now: Millis): boolean => now - seenMs <= silentMs;

/** A failure stands until a backup succeeds. */
export function afterReport(before: ScheduledBackup | undefined, report: BackupReport, now: Millis): ScheduledBackup {
  const { event, directory, problem = '' } = report;
  const savedMs = before?.savedMs ?? null;
  const lacks = event === 'ended' && problem === '' ? report.lacks : before?.lacks;
  const kept = { directory, savedMs, ...(lacks && { lacks }) };
  if (event === 'ended')
    return { ...kept, dueMs: before?.dueMs ?? now + backupDueMs, savedMs: problem === '' ? now : savedMs, problem };
  const next = { ...kept, dueMs: now + backupDueMs, problem: before?.problem ?? '' };
  if (event === 'scheduled') return next;
  return { ...next, isRunning: true, ...(before?.isRunning && { problem: 'the last one was interrupted' }) };
}

function ownProblem({ dueMs, savedMs, problem }: ScheduledBackup, now: Millis): string {
  if (now <= dueMs) return problem === '' ? '' : `has failed: ${problem}`;
  return `is late: ${savedMs === null ? 'none has been made' : `the last one was made ${ageText(now - savedMs)} ago`}`;
}

/** The texts follow "The backup of BROKER", and are empty if all is well. Only the first broker tells of the shards that no backup has. */
export function backupProblems(backups: ReadonlyMap<string, ScheduledBackup>, now: Millis): Map<string, string> {
  const problems = new Map(Array.from(backups, ([broker, backup]) => [broker, ownProblem(backup, now)]));
  const [first = ''] = [...backups.keys()].sort();
  const isInNone = (shard: string) => [...backups.values()].every(({ lacks }) => lacks?.includes(shard));
  const unsaved = backups.get(first)?.lacks?.filter(isInNone) ?? [];
  if (unsaved.length > 0 && problems.get(first) === '')
    problems.set(
      first,
      `lacks ${shortList(unsaved, 5)}, and so does every other. Run "vedette install backup" on more brokers`,
    );
  return problems;
}

const minuteText = (ms: Millis): string => new Date(ms).toISOString().slice(0, 16).replace('T', ' ');

export const outageText = ({ fromMs, toMs }: Outage): string =>
  `${ageText(toMs - fromMs)}, from ${minuteText(fromMs)} to ${minuteText(toMs)} UTC`;
