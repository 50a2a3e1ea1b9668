// Makes the targets of one job from what its sources have found.
import { limits } from '../limits.ts';
import type { Job } from './job.ts';
import type { Dialect } from './relabel.ts';
import type { DroppedTarget, FoundTarget, TargetLabels } from './target-state.ts';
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

const merged = (found: FoundTarget): TargetLabels => (Array.isArray(found) ? Object.assign({}, ...found) : found);

/** For each found target, the result of `targetOf`. Null for a dropped one that is not shown. */
export type Relabelled = WeakMap<FoundTarget, ReturnType<typeof targetOf> | null>;

/** @param relabelled the results of earlier calls for this job, so that one new pod costs no relabelling of the others. */
export function* targetsOfJob(
  job: Job,
  sources: readonly { readonly targets: readonly FoundTarget[]; readonly isLocal?: boolean | undefined }[],
  dialect: Dialect,
  relabelled: Relabelled = new WeakMap(),
): Work<JobTargets> {
  const targets = new Map<string, JobTarget>();
  const [dropped, problems]: [DroppedTarget[], string[]] = [[], []];
  const droppedMax = Math.min(droppedShownMax, job.limits['keep_dropped_targets'] || Infinity);
  const resultOf = (labels: FoundTarget): ReturnType<typeof targetOf> =>
    relabelled.get(labels) ?? targetOf(job, merged(labels), dialect);
  let surplus = 0;
  for (const { targets: found, isLocal = false } of sources)
    yield* each(found, TARGET_UNITS, (labels) => {
      const hasRoom = dropped.length < droppedMax;
      if (!hasRoom && relabelled.get(labels) === null) return;
      const target = resultOf(labels);
      relabelled.set(labels, target);
      if (typeof target === 'string') return problems.length < PROBLEMS_MAX && problems.push(target);
      if (!('key' in target)) return hasRoom ? dropped.push(target) : relabelled.set(labels, null);
      if (targets.size === jobTargetsMax) return surplus++;
      return targets.set(target.key, isLocal ? { ...target, isLoopback: true } : target);
    });
  if (surplus > 0) problems.push(`it has more than ${jobTargetsMax} targets; the others are left out`);
  return { targets: [...targets.values()], dropped, problems: problems.map((text) => `job ${job.name}: ${text}`) };
}
