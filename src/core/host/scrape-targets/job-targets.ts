// Makes the targets of one job from what its sources have found.
import { limits } from '../../base/limits.ts';
import type { Job } from './job.ts';
import type { Dialect } from './relabel.ts';
import type { DroppedTarget, FoundTarget, TargetLabels } from './target-state.ts';
import { type JobTarget, targetOf } from './target.ts';
import { labelsSize, targetSize } from './target-size.ts';
import { sizeText } from '../../base/text/units.ts';
import type { Work } from '../../base/work.ts';

export interface JobTargets {
  readonly targets: readonly JobTarget[];
  readonly dropped: readonly DroppedTarget[];
  readonly problems: readonly string[];
}

const { jobTargetsMax, jobSizeMax, droppedShownMax } = limits.scrape;
const PROBLEMS_MAX = 5;
/** Units of work (core/base/work.ts) to relabel a target. */
const TARGET_UNITS = 10_000;
const SELECT_UNITS = 200;

const merged = (found: FoundTarget): TargetLabels => (Array.isArray(found) ? Object.assign({}, ...found) : found);

/** For each found target, the result of `targetOf`. Null for a dropped one that is not shown. */
export type Relabelled = WeakMap<FoundTarget, ReturnType<typeof targetOf> | null>;

/** A source with too many targets must not push out those of the others, so the smallest come first. */
export const smallestFirst = <Source extends { readonly targets: readonly unknown[] }>(
  all: Iterable<Source>,
): Source[] => [...all].sort((a, b) => a.targets.length - b.targets.length);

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
  let size = 0;
  let droppedSize = 0;

  /** Returns the reason why the job has no room for this target, or ''. */
  function add(found: FoundTarget, isLocal: boolean): string {
    const showsDropped = dropped.length < droppedMax && droppedSize < jobSizeMax / 4;
    if (!showsDropped && relabelled.get(found) === null) return '';
    const target = resultOf(found);
    relabelled.set(found, target);
    if (typeof target === 'string') {
      if (problems.length < PROBLEMS_MAX) problems.push(target);
    } else if (!('key' in target)) {
      if (!showsDropped) relabelled.set(found, null);
      else dropped.push(target);
      droppedSize += targetSize(found);
    } else {
      if (targets.size === jobTargetsMax && !targets.has(target.key))
        return `it has more than ${jobTargetsMax} targets`;
      size += targetSize(found) + labelsSize(target.labels) + target.url.length;
      if (size > jobSizeMax) return `the labels of its targets take more than ${sizeText(jobSizeMax)}`;
      targets.set(target.key, isLocal ? { ...target, isLoopback: true } : target);
    }
    return '';
  }

  function* addAll(): Work<string> {
    for (const { targets: all, isLocal = false } of smallestFirst(sources))
      for (const found of all) {
        if (job.selects?.(found) === false) {
          yield SELECT_UNITS;
          continue;
        }
        const units = relabelled.has(found) ? TARGET_UNITS : TARGET_UNITS + targetSize(found);
        const excess = add(found, isLocal);
        if (excess !== '') return excess;
        yield units;
      }
    return '';
  }

  const excess = yield* addAll();
  if (excess !== '') problems.push(`${excess}; the others are left out`);
  return { targets: [...targets.values()], dropped, problems: problems.map((text) => `job ${job.name}: ${text}`) };
}
