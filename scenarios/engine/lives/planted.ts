// Known bugs of the whole product, which random lives must find. Each is wrapped around the history or the shards of a simulated broker.
import type { Broker } from '../../../src/actors/broker/broker.ts';
import type { HistoryStore, Replica } from '../../../src/actors/storage/history/history-store.ts';
import type { Shard } from '../../../src/actors/cluster/shard/shard.ts';
import type { SeriesDefinition } from '../../../src/core/data/model/frame.ts';
import type { FiledSamples, FiledSeries, FoundSamples } from '../../../src/core/data/history/found-series.ts';
import { VERBATIM } from '../../../src/core/data/model/names.ts';
import { labelsOf } from '../../../src/core/data/prometheus/selector.ts';
import { MINUTE_MS } from '../../../src/core/base/text/units.ts';
import type { Clock } from '../../../src/streams/time/clock.ts';
import { repeat } from '../../../src/streams/time/repeat.ts';
import type { WorldOptions } from '../world/world.ts';

export type Planted = Pick<WorldOptions, 'aroundHistory' | 'onStart'>;

async function* changedBatches(found: FoundSamples, change: (one: FiledSeries) => FiledSeries) {
  for await (const batch of found.batches) yield batch.map(change);
}

const aroundSeries = (change: (one: FiledSeries) => FiledSeries): Planted => ({
  aroundHistory: (store) => ({
    ...store,
    async samples(...query) {
      const found = await store.samples(...query);
      return found.kind === 'found' ? { ...found, batches: changedBatches(found, change) } : found;
    },
  }),
});

/** Each shard believes that no sample is more than two seconds late. */
function overlookLateSamples(broker: Broker, clock: Clock): void {
  const changed = new WeakSet<Shard>();
  repeat(clock, 100, () => {
    for (const shard of [...broker.shards.values()].filter((one) => !changed.has(one))) {
      const { changedFromMs } = shard.changes;
      shard.changes.changedFromMs = (mark) => Math.max(changedFromMs(mark), shard.stampMs - 2_000);
      changed.add(shard);
    }
  });
}

function deletingByTime(replica: Replica | undefined): Replica | undefined {
  if (replica === undefined) return undefined;
  const always = [{ index: Number.MAX_SAFE_INTEGER }];
  const deletions = new Map(Array.from(replica.deletions().keys(), (host) => [host, always]));
  return { appliedIndex: replica.appliedIndex, deletions: () => deletions };
}

/** Another definition with the same labels in PromQL. */
function disguised(definition: SeriesDefinition): SeriesDefinition {
  const { __name__: metric = '', ...labels } = labelsOf(definition);
  const isVerbatim = VERBATIM in definition.labels;
  return isVerbatim ? definition : { ...definition, metric, labels: { ...labels, [VERBATIM]: 'true' } };
}

/** @param laterFromMs the samples from this time on are from memory, and stay. */
function lastOfEachMinute(found: FiledSamples, laterFromMs = Number.POSITIVE_INFINITY): FiledSamples {
  const { times, values, counts } = found;
  const minuteAt = (at: number) => Math.floor((times[at] ?? 0) / MINUTE_MS);
  const kept = [...times.keys()].filter((at) => (times[at] ?? 0) >= laterFromMs || minuteAt(at) !== minuteAt(at + 1));
  const keptOf = (numbers: Float64Array) => Float64Array.from(kept, (at) => numbers[at] ?? 0);
  return { ...found, times: keptOf(times), values: keptOf(values), ...(counts && { counts: keptOf(counts) }) };
}

export const worldBugs = {
  /** A series that is in memory and in files comes twice. */
  doubledSeries: aroundSeries((one) => ({
    host: one.host,
    definition: disguised(one.definition),
    read: (later) => one.read(later),
  })),
  /** The files give one sample a minute, without a warning. */
  thinnedSamples: aroundSeries((one) => ({
    host: one.host,
    definition: one.definition,
    *read(later) {
      return lastOfEachMinute(yield* one.read(later), later?.times[0]);
    },
  })),
  /** Retention believes a clock that has jumped ahead. */
  deletingClock: {
    aroundHistory: (store: HistoryStore): HistoryStore => ({
      ...store,
      tidy: (now, latestMs = now) => store.tidy(latestMs, latestMs),
    }),
  },
  /** The files hide all old samples of a host that was deleted, also those that came afterwards. */
  deletionByTime: {
    aroundHistory: (store: HistoryStore): HistoryStore => ({
      ...store,
      follow: (replicaOf) => store.follow((shard) => deletingByTime(replicaOf(shard))),
    }),
  },
  /** Late samples do not change the steps that a broker has kept. */
  outdatedSteps: { onStart: overlookLateSamples },
} satisfies Record<string, Planted>;

export type WorldBug = keyof typeof worldBugs;

export const isWorldBug = (name: string): name is WorldBug => Object.hasOwn(worldBugs, name);
