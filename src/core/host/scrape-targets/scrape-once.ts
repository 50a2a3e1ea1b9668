// Keeps one of the targets that have the same URL. Monitors and annotations often find the same pod, and its series would count twice.
//
// Invariant: the result depends only on the order of the jobs and on the labels, so all agents of a group choose the same target.
import { cached } from '../../base/cached.ts';
import type { Job } from './job.ts';
import type { DroppedTarget, TargetLabels } from './target-state.ts';
import type { Target } from './target.ts';

interface Candidate extends Pick<Target, 'job' | 'key' | 'labels' | 'discoveredLabels'> {
  /** Equal for the same URL, with its secrets. */
  readonly urlHash: string;
}

interface JobResult<One> {
  readonly job: Job;
  readonly targets: readonly One[];
}

/** A dropped target stays the same value while nothing changes, so that its digest is made only once. */
const shown = new WeakMap<TargetLabels, Map<string, DroppedTarget>>();

const droppedFor = ({ job, discoveredLabels }: Candidate, winner: string): DroppedTarget =>
  cached(
    cached(shown, discoveredLabels, () => new Map()),
    winner,
    () => ({ job, discoveredLabels: { ...discoveredLabels, __scraped_by__: winner } }),
  );

/** So `shop` comes before `shop-headless`. */
const rankOf = ({ labels, key }: Candidate): string => `${labels['service'] ?? ''} ${key}`;

/**
 * True if `own` leaves a URL to the earlier job `other`. A monitor leaves it to another one only if both get the same samples, so one with a
 * wrong password or that drops series costs only itself. A default job leaves it to any monitor, unless only the default job logs in.
 * A monitor chooses the labels and the series, so it takes nothing from another namespace unless it is trusted.
 */
function leavesTo(own: Job, other: Job, { discoveredLabels }: Candidate): boolean {
  if (own.yields !== true) return false;
  if (other.reading === undefined) return true;
  if (![undefined, own.tenant, discoveredLabels['__meta_kubernetes_namespace']].includes(other.tenant)) return false;
  if (own.reading !== undefined) return own.reading === other.reading;
  return own.http.authorization === null || other.http.authorization !== null;
}

/** @param results in the order of precedence. */
export function scrapeOnce<One extends Candidate>(results: readonly JobResult<One>[]) {
  const holders = new Map<string, Job[]>();
  const targets: One[] = [];
  const dropped: DroppedTarget[] = [];
  for (const { job, targets: all } of results)
    for (const target of job.yields ? all.toSorted((a, b) => (rankOf(a) < rankOf(b) ? -1 : 1)) : all) {
      const others = cached(holders, target.urlHash, () => []);
      const winner = others.find((other) => leavesTo(job, other, target));
      if (winner !== undefined) dropped.push(droppedFor(target, winner.name));
      else {
        others.push(job);
        targets.push(target);
      }
    }
  return { targets, dropped };
}
