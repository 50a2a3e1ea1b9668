// Reads the derived counters that vedette has (core/data/host-figures), so that an import can continue them, and `mend` can check them.
import { type Decimals, roundTo } from '../../core/base/text/decimals.ts';
import { describeError } from '../../core/base/errors.ts';
import { DERIVED_FROM_IN_PROMQL } from '../../core/data/host-figures/derived.ts';
import type { Millis } from '../../core/base/ids.ts';
import { labelKey } from '../../core/data/promql/samples.ts';
import { LOOKBACK_MS } from './own-scrapes.ts';
import { type Api, type Labels, samplesOf } from './systems.ts';

export type Sample = readonly [time: Millis, value: number];

export interface StoredSeries {
  readonly labels: Labels;
  /** In order of time. */
  readonly samples: readonly Sample[];
}

export interface Stored {
  /** By `labelKey`. */
  readonly series: Map<string, StoredSeries>;
  readonly warnings: string[];
}

/** The matchers for all derived counters. */
export const COUNTERS = `__name__=~"system_.+_total",${DERIVED_FROM_IN_PROMQL}!=""`;

/** Both ends are inclusive. A range with too many samples for one answer is read in halves. */
export async function readStored(
  vedette: Api,
  matchers: string,
  [startMs, endMs]: readonly [Millis, Millis],
  into: Stored = { series: new Map(), warnings: [] },
): Promise<Stored> {
  try {
    const { series, warnings } = await samplesOf(vedette, `{${matchers}}`, startMs - 1, endMs);
    into.warnings.push(...warnings);
    for (const { labels, samples } of series) {
      const key = labelKey(labels);
      const added = Array.from(samples, ([time, value]): Sample => [time, Number(value)]);
      into.series.set(key, { labels, samples: [...(into.series.get(key)?.samples ?? []), ...added] });
    }
    return into;
  } catch (error) {
    if (startMs === endMs || !/\d values/.test(describeError(error))) throw error;
    const middleMs = Math.floor((startMs + endMs) / 2);
    await readStored(vedette, matchers, [startMs, middleMs], into);
    return readStored(vedette, matchers, [middleMs + 1, endMs], into);
  }
}

const areNeighbours = (earlier: Sample | undefined, later: Sample | undefined): boolean =>
  earlier !== undefined && later !== undefined && later[0] - earlier[0] <= LOOKBACK_MS;

/** Returns the samples from `startMs` on that a counter lacks. They grow as the computed ones do, from the last stored value or from zero. */
export function continued(
  computed: readonly Sample[],
  stored: readonly Sample[],
  startMs: Millis,
  decimals: Decimals,
): Sample[] {
  const added: Sample[] = [];
  let last: Sample | undefined;
  let next = 0;
  for (const [at, [time, value]] of computed.entries()) {
    while ((stored[next]?.[0] ?? Number.POSITIVE_INFINITY) <= time) last = stored[next++];
    if (time < startMs || time === last?.[0] || areNeighbours(stored[next - 1], stored[next])) continue;
    const before = computed[at - 1];
    const growth = before !== undefined && before[0] === last?.[0] ? value - before[1] : 0;
    last = [time, roundTo((last?.[1] ?? 0) + growth, decimals)];
    added.push(last);
  }
  return added;
}

/** The instances of which a counter begins above zero, from `startMs` on. Samples that are imported before it cannot know where to end. */
export function instancesToMend({ series }: Stored, startMs: Millis): string[] {
  const begins = (sample: Sample, at: number, all: readonly Sample[]): boolean =>
    sample[0] >= startMs && sample[1] !== 0 && !areNeighbours(all[at - 1], sample);
  return [...series.values()].flatMap(({ labels, samples }) =>
    samples.some(begins) ? (labels['instance'] ?? []) : [],
  );
}
