// The jobs that report for a host or a target. The leader of its shard keeps them in its record (actors/cluster/shard/hosts/watch-jobs.ts).
import type { Millis } from '../../base/ids.ts';
import type { Labels } from './labels.ts';
import { labelOf, sameLabels } from './names.ts';
import type { vedette } from '../proto/proto.ts';
import { labelBytes } from './series-codec.ts';

/** One `up` of a host, or the series that have the same label `job` and no `up`. */
export interface HostJob {
  /** As PromQL names them, without `instance`. */
  readonly labels: Labels;
  /** A job is `ended` after a stale marker, if it has reported only once, or if it `mayEnd`. Otherwise it becomes `silent`. */
  readonly state: 'reporting' | 'silent' | 'ended';
  /** While the job reports, the time at which it began. Afterwards, the time of its last sample. */
  readonly sinceMs: Millis;
  /** True if its last `up` is 0. */
  readonly isDown: boolean;
  /** The reason why the scrape fails; '' if it is not known. */
  readonly error: string;
  /** The time between its samples, if it reports rarely. */
  readonly intervalMs?: Millis | undefined;
  /** True for a sender of OTLP whose silence is no outage (actors/cluster/shard/hosts/sender-runs.ts). */
  readonly mayEnd?: boolean | undefined;
  /** True if it sends deltas of OTLP. It then leaves out the metrics for which nothing has happened. */
  readonly hasDeltas?: boolean | undefined;
}

/** An agent sends this series, with the label `error`, while its scrape fails. */
export const SCRAPE_ERROR = 'scrape_error';

export const jobName = ({ labels }: Pick<HostJob, 'labels'>): string => labelOf(labels, 'job') ?? '';

/** The usual external labels of Prometheus. Remote write does not say which labels are external. */
export const SENDER_LABELS = ['prometheus', 'prometheus_replica', 'replica', '__replica__', 'cluster', 'monitor'];

/** The job as one sender reports it: `node (replica=a)`. Without such labels, it is the name of the job. */
export function sentJobName(job: Pick<HostJob, 'labels'>): string {
  const sender = SENDER_LABELS.flatMap((name) => (job.labels[name] ? `${name}=${job.labels[name]}` : []));
  return sender.length === 0 ? jobName(job) : `${jobName(job)} (${sender.join(', ')})`;
}

/** At least its size in a message. */
export const jobBytes = ({ labels, error }: HostJob): number => 52 + labelBytes(labels) + 3 * error.length;

const sameJob = (a: HostJob, b: HostJob | undefined): boolean =>
  a.state === b?.state &&
  a.sinceMs === b.sinceMs &&
  a.isDown === b.isDown &&
  a.error === b.error &&
  a.intervalMs === b.intervalMs &&
  a.mayEnd === b.mayEnd &&
  a.hasDeltas === b.hasDeltas &&
  sameLabels(a.labels, b.labels);

export const sameJobs = (a: readonly HostJob[] = [], b: readonly HostJob[] = []): boolean =>
  a === b || (a.length === b.length && a.every((job, at) => sameJob(job, b[at])));

export const jobsToProto = (jobs: readonly HostJob[]): vedette.v1.IHostJob[] =>
  jobs.map(({ intervalMs, mayEnd, hasDeltas, ...job }) => ({
    ...job,
    ...(intervalMs !== undefined && { intervalMs }),
    ...(mayEnd === true && { mayEnd }),
    ...(hasDeltas === true && { hasDeltas }),
  }));

export const jobsFromProto = (jobs: readonly vedette.v1.IHostJob[]): HostJob[] =>
  jobs.map(({ labels, state, sinceMs, isDown, error, intervalMs, mayEnd, hasDeltas }) => ({
    labels: labels ?? {},
    state: state === 'reporting' || state === 'silent' ? state : 'ended',
    sinceMs: sinceMs ?? 0,
    isDown: isDown ?? false,
    error: error ?? '',
    ...(intervalMs ? { intervalMs } : {}),
    ...(mayEnd === true && { mayEnd }),
    ...(hasDeltas === true && { hasDeltas }),
  }));
