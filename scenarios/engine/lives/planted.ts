// Known bugs of the whole product, which random lives must find. Each is wrapped around the history or the shards of a simulated broker.
import type { Broker } from '../../../src/actors/broker/broker.ts';
import type { HistoryStore } from '../../../src/actors/history/history-store.ts';
import type { Shard } from '../../../src/actors/shard/shard.ts';
import type { SeriesDefinition } from '../../../src/core/frame.ts';
import type { FoundSamples } from '../../../src/core/history/found-series.ts';
import { VERBATIM } from '../../../src/core/names.ts';
import { labelsOf } from '../../../src/core/prometheus/selector.ts';
import { MINUTE_MS } from '../../../src/core/units.ts';
import type { Clock } from '../../../src/streams/clock.ts';
import { repeat } from '../../../src/streams/repeat.ts';
import type { WorldOptions } from '../world/world.ts';

export type Planted = Pick<WorldOptions, 'aroundHistory' | 'onStart'>;

const aroundSamples = (change: (found: FoundSamples) => FoundSamples): Planted => ({
  aroundHistory: (store) => ({
    ...store,
    async samples(...query) {
      const found = await store.samples(...query);
      return found.kind === 'found' ? change(found) : found;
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

/** Another definition with the same labels in PromQL. */
function disguised(definition: SeriesDefinition): SeriesDefinition {
  const { __name__: metric = '', ...labels } = labelsOf(definition);
  const isVerbatim = VERBATIM in definition.labels;
  return isVerbatim ? definition : { ...definition, metric, labels: { ...labels, [VERBATIM]: 'true' } };
}

function lastOfEachMinute(found: FoundSamples): FoundSamples {
  const { ends, times, values, counts } = found;
  const minuteAt = (at: number) => Math.floor((times[at] ?? 0) / MINUTE_MS);
  const kept = [...times.keys()].filter((at) => ends.includes(at + 1) || minuteAt(at) !== minuteAt(at + 1));
  const keptOf = (numbers: Float64Array) => Float64Array.from(kept, (at) => numbers[at] ?? 0);
  return {
    ...found,
    ends: ends.map((end) => kept.indexOf(end - 1) + 1),
    times: keptOf(times),
    values: keptOf(values),
    counts: counts && keptOf(counts),
  };
}

export const worldBugs = {
  /** A series that is in memory and in files comes twice. */
  doubledSeries: aroundSamples((found) => ({
    ...found,
    series: found.series.map((one) => ({ ...one, definition: disguised(one.definition) })),
  })),
  /** The files give one sample a minute, without a warning. */
  thinnedSamples: aroundSamples(lastOfEachMinute),
  /** Retention believes a clock that has jumped ahead. */
  deletingClock: {
    aroundHistory: (store: HistoryStore): HistoryStore => ({
      ...store,
      tidy: (now, latestMs = now) => store.tidy(latestMs, latestMs),
    }),
  },
  /** Late samples do not change the steps that a broker has kept. */
  outdatedSteps: { onStart: overlookLateSamples },
} satisfies Record<string, Planted>;

export type WorldBug = keyof typeof worldBugs;

export const isWorldBug = (name: string): name is WorldBug => Object.hasOwn(worldBugs, name);
