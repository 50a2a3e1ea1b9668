// A target that is gone has no record, and so no labels. An aggregate that uses labels reads them from its `up` and `target_info` instead.
import { cached } from '../../../core/base/cached.ts';
import { usesLabels } from '../../../core/data/compute/groups.ts';
import type { ReduceRequest } from '../../../core/data/compute/request.ts';
import type { HostId } from '../../../core/base/ids.ts';
import { joinLabels, type Labels } from '../../../core/data/model/labels.ts';
import { limits } from '../../../core/base/limits.ts';
import { matchHostNames, NO_HOST } from '../../../core/data/model/own-hosts.ts';
import { selectSeries } from '../../../core/data/prometheus/selector.ts';
import { each, finish } from '../../../core/base/work.ts';
import { type Pace, runPaced } from '../../../streams/run-work.ts';
import { later } from './find-series.ts';
import type { WithGone } from './gone-targets.ts';
import { listSeries } from './list-series.ts';
import type { ReadableShard } from './reader.ts';
import type { Sources } from './sources.ts';

const DESCRIBING = [{ label: '__name__', op: '=~', value: 'up|target_info' }] as const;

export async function withGoneLabels(
  sources: Sources,
  found: WithGone<ReadableShard>,
  request: ReduceRequest,
  pace: Pace,
): Promise<WithGone<ReadableShard>> {
  if (!usesLabels(request)) return found;
  const { shards } = found;
  const isWanted = matchHostNames(request.hosts);
  const gone = new Set<string>();
  // After a start, the log brings the series of such targets back into memory for a while.
  for (const { gone: inFiles = [], series, hosts } of shards)
    for (const names of [inFiles, series.hostIds()])
      for (const host of names) if (!hosts.has(host) && host !== NO_HOST && isWanted(host)) gone.add(host);
  if (gone.size === 0) return found;
  const selector = { ...finish(selectSeries(DESCRIBING)), hosts: (host: string) => gone.has(host) };
  // A short range may have other samples of a target, but none of these series.
  const range = { startMs: Math.max(0, request.startMs - limits.jobs.silentMs), endMs: request.endMs };
  const listed = await listSeries(sources, shards, { selector, ...range }, pace);
  const sets = new Map<HostId, Labels[]>();
  for await (const batch of listed.batches)
    for (const { host, labels } of batch) {
      const { __name__: _, ...own } = labels;
      cached(sets, host, () => []).push(own);
    }
  const goneLabels = new Map<HostId, Labels>();
  await runPaced(
    each(sets, 200, ([host, all]) => goneLabels.set(host, joinLabels(all))),
    pace,
  );
  return {
    // The shard goes on changing, so it is not copied.
    shards: shards.map((shard) => Object.create(shard, { goneLabels: { value: goneLabels } }) as ReadableShard),
    missingThroughMs: later(found.missingThroughMs, listed.missingThroughMs()),
  };
}
