// The check of a job (docs/jobs.md): its fields, and its state after its last call.
import { spanWithin, textOf } from '../../base/fields.ts';
import { checkZone } from '../../alerts/send/weekly.ts';
import type { Fields } from '../control/document-kind.ts';
import { invalidArgument } from '../../base/errors.ts';
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import { durationText, HOUR_MS } from '../../base/text/units.ts';
import { minuteText, undecided, type Verdict, waitingFor } from './vote.ts';

/** actors/features/checks/schedule.ts checks and reads `cron`, because it loads a library for that. */
export interface Schedule {
  readonly cron: string;
  readonly zone: string;
}

export interface JobCheck {
  readonly kind: 'job';
  readonly schedule: Schedule | null;
  /** The time that the job has for a call: after a start by its schedule, or else after its last call. */
  readonly withinMs: Millis;
}

export interface JobCall {
  readonly atMs: Millis;
  /** The reason; missing after a success. */
  readonly failure?: string;
  /** A start after the call, for which it counts (`earlyStartOf`). */
  readonly startMs?: Millis | undefined;
}

export interface FailedCall {
  readonly atMs: Millis;
  readonly failure: string;
}

export const JOB_FIELDS = ['heartbeat', 'cron', 'zone', 'grace'];
const { heartbeatMaxMs, earlyCallMs, clockAheadMaxMs } = limits.checks;

const firstIn = (json: Fields): string | undefined => JOB_FIELDS.find((field) => (json[field] ?? null) !== null);

export const isJob = (json: Fields): boolean => firstIn(json) !== undefined;

/** @param others the fields that a job must not have. @throws VedetteError INVALID_ARGUMENT */
export function parseJob(json: Fields, others: readonly string[]): JobCheck {
  const first = firstIn(json) ?? '';
  if (first !== 'heartbeat' && first !== 'cron')
    throw invalidArgument(
      first,
      `${first} is for a scheduled job with cron, such as "0 3 * * *": add cron, or leave out ${first}`,
    );
  const refused = first === 'cron' ? others : [...others, ...JOB_FIELDS.slice(1)];
  const other = refused.find((field) => (json[field] ?? '') !== '');
  if (other === 'grace')
    throw invalidArgument(
      other,
      'grace is for a scheduled job with cron: add its time to heartbeat, and leave out grace',
    );
  if (other !== undefined)
    throw invalidArgument(other, `a check with ${first} waits for the calls of a scheduled job: leave out ${other}`);
  if (first === 'heartbeat')
    return { kind: 'job', schedule: null, withinMs: spanWithin(json, 'heartbeat', 0, 1_000, heartbeatMaxMs) };
  const cron = textOf(json, 'cron').trim().replaceAll(/\s+/g, ' ');
  const zone = checkZone(textOf(json, 'zone', 'UTC').trim(), 'zone');
  return { kind: 'job', schedule: { cron, zone }, withinMs: spanWithin(json, 'grace', HOUR_MS, 1_000, heartbeatMaxMs) };
}

export const jobJson = ({ schedule, withinMs }: JobCheck) =>
  schedule === null ? { heartbeat: durationText(withinMs) } : { ...schedule, grace: durationText(withinMs) };

/** The times after which a job is late. */
export interface Deadlines {
  /** By its last call; -Infinity without one. */
  readonly ofCallMs: Millis;
  /** No earlier than the first. A job owes no call for the time before it was watched. */
  readonly dueMs: Millis;
}

export type NextStart = (schedule: Schedule, after: Millis) => Millis;

/** @param sinceMs the time at which the job was created, was resumed, or got its schedule. */
export function deadlinesOf(
  { schedule, withinMs }: JobCheck,
  sinceMs: Millis,
  last: JobCall | undefined,
  nextStart: NextStart,
): Deadlines {
  const after = (ms: Millis) => (schedule === null ? ms : nextStart(schedule, ms + earlyCallMs)) + withinMs;
  const ofCallMs = last === undefined ? Number.NEGATIVE_INFINITY : after(last.startMs ?? last.atMs);
  return { ofCallMs, dueMs: last !== undefined && last.atMs >= sinceMs ? ofCallMs : after(sinceMs) };
}

/**
 * A short job on a host whose clock is ahead calls before its start. Returns that start if the call counts for it: it comes soon, and
 * the start before needs no call.
 * @param dueMs the deadline before this call.
 */
export function earlyStartOf(
  { schedule, withinMs }: JobCheck,
  atMs: Millis,
  last: JobCall | undefined,
  dueMs: Millis,
  nextStart: NextStart,
): Millis | undefined {
  if (schedule === null) return undefined;
  const startSoonAfter = (ms: Millis): Millis | undefined => {
    const start = nextStart(schedule, ms);
    return start - ms <= Math.min(clockAheadMaxMs, (nextStart(schedule, start) - start) / 2) ? start : undefined;
  };
  const start = startSoonAfter(atMs);
  if (start === undefined || dueMs - withinMs >= start) return start;
  // A run was missed. If a host that always calls early had to make up for it, it would be late every time from then on.
  return atMs > dueMs && last !== undefined && startSoonAfter(last.atMs) !== undefined ? start : undefined;
}

const down = (reason: string): Verdict => ({ ...undecided(reason), state: 'down' });

export const failedVerdict = ({ failure, atMs }: FailedCall): Verdict => down(`${failure} at ${minuteText(atMs)}`);

export function jobVerdict(
  job: JobCheck,
  last: JobCall | undefined,
  { ofCallMs, dueMs }: Deadlines,
  now: Millis,
): Verdict {
  if (last?.failure !== undefined) return failedVerdict({ atMs: last.atMs, failure: last.failure });
  if (now <= ofCallMs) return { ...undecided(''), state: 'up' };
  if (now <= dueMs) return waitingFor(`the ${last === undefined ? 'first' : 'next'} call of the scheduled job`);
  const within = durationText(job.withinMs) + (job.schedule === null ? '' : ` of ${minuteText(dueMs - job.withinMs)}`);
  return down(
    last === undefined
      ? `the scheduled job has never called, and was due within ${within}`
      : `the scheduled job is late: no call within ${within}, the last was at ${minuteText(last.atMs)}`,
  );
}
