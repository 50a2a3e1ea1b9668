// Keeps one of the targets that have the same URL. Monitors and annotations often find the same pod, and its series would count twice.
//
// Invariant: the result depends only on the order of the jobs and on the labels, so all agents of a group choose the same target.
import { cached } from '../cached.ts';
import type { Job } from './job.ts';
import type { DroppedTarget, TargetLabels } from './target-state.ts';
import type { Target } from './target.ts';

interface Candidate extends Pick<Target, 'job' | 'key' | 'labels' | 'discoveredLabels'> {
  /** Equal for the same URL, with its secrets. */
  readonly urlHash: string;
}

interface JobResult<One> {
  readonly job: Pick<Job, 'yields' | 'reading'>;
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

/** @param results in the order of precedence. */
export function scrapeOnce<One extends Candidate>(results: readonly JobResult<One>[]) {
  const holders = new Map<string, { readonly name: string; readonly reading: string | undefined }[]>();
  const targets: One[] = [];
  const dropped: DroppedTarget[] = [];
  for (const { job, targets: all } of results) {
    const { yields, reading } = job;
    for (const target of yields ? all.toSorted((a, b) => (rankOf(a) < rankOf(b) ? -1 : 1)) : all) {
      const others = cached(holders, target.urlHash, () => []);
      // A monitor with a wrong password, or one that drops series, must not take the target of another.
      const winner = others.find((other) => !reading || !other.reading || other.reading === reading);
      if (yields && winner !== undefined) dropped.push(droppedFor(target, winner.name));
      else {
        others.push({ name: target.job, reading });
        targets.push(target);
      }
    }
  }
  return { targets, dropped };
}
