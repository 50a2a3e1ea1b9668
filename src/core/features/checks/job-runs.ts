// The last runs of a job. They are in the document of its last call, so they cost no further entry in the log.
import type { Millis } from '../../base/ids.ts';
import { isObject } from '../../base/is-object.ts';
import { limits } from '../../base/limits.ts';
import type { JobCall, JobCheck, NextStart } from './job.ts';

export interface JobRun extends Pick<JobCall, 'atMs' | 'failure'> {
  readonly durationMs?: Millis;
}

export interface JobRuns {
  /** Newest first. */
  readonly runs: readonly JobRun[];
  /** True if the job may have had earlier ones. */
  readonly moreRuns: boolean;
}

type LastCall = JobCall & { readonly history?: JobRuns | undefined };

export const isJobRuns = (json: unknown): json is JobRuns =>
  isObject(json) &&
  typeof json['moreRuns'] === 'boolean' &&
  Array.isArray(json['runs']) &&
  json['runs'].every((run) => isObject(run) && typeof run['atMs'] === 'number');

/** A call that was stored before the format `release-0.4` has no history. */
export function runsOf(last: LastCall | undefined): JobRuns {
  if (last === undefined) return { runs: [], moreRuns: false };
  const { atMs, failure, history } = last;
  return history ?? { runs: [{ atMs, ...(failure !== undefined && { failure }) }], moreRuns: true };
}

export function withRun(last: LastCall | undefined, run: JobRun): JobRuns {
  const { runs, moreRuns } = runsOf(last);
  const { runsKept } = limits.checks;
  return { runs: [run, ...runs].slice(0, runsKept), moreRuns: moreRuns || runs.length >= runsKept };
}

/**
 * A job reports only its end, so its duration is estimated from its schedule. That needs exactly one start without a call within the
 * grace time. Otherwise somebody may have run the job by hand, or the call may belong to several starts.
 * @param dueMs the deadline before this call.
 */
export function durationOf(
  { schedule, withinMs }: JobCheck,
  atMs: Millis,
  dueMs: Millis,
  nextStart: NextStart,
): Millis | undefined {
  if (schedule === null) return undefined;
  const start = atMs <= dueMs ? dueMs - withinMs : nextStart(schedule, atMs - withinMs);
  return start <= atMs && nextStart(schedule, start) > atMs ? atMs - start : undefined;
}
