// Reads the last counters of a host that are no longer in memory, so that its live figures continue them (shard/hosts/figure-plan.ts).
import { unavailable } from '../../core/base/errors.ts';
import { COUNTER_NAMES, DERIVED_FROM_IN_PROMQL } from '../../core/data/host-figures/derived.ts';
import { limits } from '../../core/base/limits.ts';
import { identityOf, selectSeries } from '../../core/data/prometheus/selector.ts';
import { instanceOf } from '../../core/data/prometheus/series.ts';
import { finish } from '../../core/base/work.ts';
import type { Clock } from '../../streams/time/clock.ts';
import { createPace, withDeadline } from '../../streams/run-work.ts';
import type { ReadableShard, Reader } from '../query/reader/reader.ts';
import type { Filed } from '../cluster/shard/hosts/figure-plan.ts';
import type { SeriesHost } from '../cluster/shard/series/series-store.ts';

const { filedMs, waitMs } = limits.figures;
const DEADLINE = { timeoutMs: waitMs, timedOut: () => unavailable('the files are slow') };

/** Hosts take turns, so that they leave room for queries. An answer that may lack the last sample counts as empty. */
export function filedCountersOf(clock: Clock, source: () => { reader: Reader; shard: ReadableShard | undefined }) {
  let turn: Promise<unknown> = Promise.resolve();
  async function read({ id, floor }: SeriesHost, signal: AbortSignal): Promise<Filed> {
    const { reader, shard } = source();
    const filed: Filed = new Map();
    if (floor === null || shard === undefined || signal.aborted) return filed;
    const selecting = selectSeries([
      { label: 'instance', op: '=', value: instanceOf(id)['instance'] ?? '' },
      { label: '__name__', op: '=~', value: COUNTER_NAMES },
      { label: DERIVED_FROM_IN_PROMQL, op: '=~', value: '.*' },
    ]);
    const query = { selector: finish(selecting), startMs: floor - filedMs, endMs: floor, signal };
    const found = await reader.samples([shard], query, createPace(clock, signal));
    for await (const batch of found.batches)
      for (const series of batch) if (series.host === id) filed.set(identityOf(series.definition), series);
    return found.missingThroughMs() === null ? filed : new Map();
  }
  return (host: SeriesHost): Promise<Filed> =>
    (turn = withDeadline(clock, DEADLINE, (signal) => turn.then(() => read(host, signal))).catch(() => new Map()));
}
