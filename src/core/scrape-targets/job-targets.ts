// Makes the targets of one job from what its sources have found.
import { limits } from '../limits.ts';
import type { Job } from './job.ts';
import type { Dialect } from './relabel.ts';
import type { DroppedTarget, TargetLabels } from './target-state.ts';
import { type JobTarget, targetOf } from './target.ts';
import { each, type Work } from '../work.ts';

export interface JobTargets {
  readonly targets: readonly JobTarget[];
  readonly dropped: readonly DroppedTarget[];
  readonly problems: readonly string[];
}

const { jobTargetsMax, droppedShownMax } = limits.scrape;
const PROBLEMS_MAX = 5;
/** Units of work (core/work.ts) to relabel a target. */
const TARGET_UNITS = 10_000;

export function* targetsOfJob(
  job: Job,
  sources: readonly { readonly targets: readonly TargetLabels[]; readonly isLocal?: boolean | undefined }[],
  dialect: Dialect,
): Work<JobTargets> {
  const targets = new Map<string, JobTarget>();
  const [dropped, problems]: [DroppedTarget[], string[]] = [[], []];
  const droppedMax = Math.min(droppedShownMax, job.limits['keep_dropped_targets'] || Infinity);
  let surplus = 0;
  for (const { targets: found, isLocal = false } of sources)
    yield* each(found, TARGET_UNITS, (labels) => {
      const target = targetOf(job, labels, dialect);
      if (typeof target === 'string') return problems.length < PROBLEMS_MAX && problems.push(target);
      if (!('key' in target)) return dropped.length < droppedMax && dropped.push(target);
      if (targets.size === jobTargetsMax) return surplus++;
      return targets.set(target.key, isLocal ? { ...target, isLoopback: true } : target);
    });
  if (surplus > 0) problems.push(`it has more than ${jobTargetsMax} targets; the others are left out`);
  return { targets: [...targets.values()], dropped, problems: problems.map((text) => `job ${job.name}: ${text}`) };
}
