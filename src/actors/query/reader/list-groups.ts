// Answers an aggregate that needs only the names of its groups, as the hints at spelling do. Each group gets one sample with the value 0.
import { mapped } from '../../../core/base/work.ts';
import { CELL } from '../../../core/data/compute/cells.ts';
import type { PartialResult } from '../../../core/data/compute/partial.ts';
import { checkCells, type ReduceRequest } from '../../../core/data/compute/request.ts';
import { matchHostNames } from '../../../core/data/model/own-hosts.ts';
import type { Selector } from '../../../core/data/prometheus/selector.ts';
import { predicateOf } from '../../../core/data/series/predicate.ts';
import { type Pace, runPaced } from '../../../streams/run-work.ts';
import { listTexts } from './list-series.ts';
import type { ReadableShard } from './reader.ts';
import type { Sources } from './sources.ts';

/** @throws VedetteError INVALID_ARGUMENT if there are too many groups. */
export async function listGroups(
  sources: Sources,
  shards: readonly ReadableShard[],
  { metrics, hosts, by, startMs, endMs }: ReduceRequest,
  pace: Pace,
): Promise<PartialResult> {
  const selector: Selector = {
    ...predicateOf(metrics, 'metric'),
    hosts: matchHostNames(hosts),
    learnHosts: (all) => mapped(all, 1, (host) => host),
  };
  const listed = { by: by[0] === 'series' ? 'series' : 'metric' } as const;
  const found = await listTexts(sources, shards, { selector, startMs, endMs }, listed, pace);
  const keys: string[] = [];
  for await (const batch of found.batches) for (const key of batch) keys.push(key);
  checkCells(keys.length);
  const groupOf = (key: string) => ({ key: [key], cells: new Float64Array(CELL).fill(1, 0, 1), sketches: [] });
  const groups = await runPaced(mapped(keys, 30, groupOf), pace);
  return { groups, groupsWithValue: 0, missingThroughMs: found.missingThroughMs() };
}
