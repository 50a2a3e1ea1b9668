// Aggregates the series of a selection while they are read, so that `count({job="node"})` holds one series and not all. The evaluator then
// aggregates the parts of all brokers (core/data/promql/aggregate.ts).
//
// Numbers, exponential histograms and those with custom buckets are parts of their own. Only the evaluator sees whether a group mixes them.
import { cached } from '../../../core/base/cached.ts';
import type { HostId } from '../../../core/base/ids.ts';
import { emptyHistogram } from '../../../core/data/histograms/arithmetic.ts';
import { isCustom } from '../../../core/data/histograms/layout.ts';
import { instanceOf } from '../../../core/data/prometheus/series.ts';
import { ACCUMULATORS, type Accumulator } from '../../../core/data/promql/accumulators.ts';
import { addsHistograms, type Grouping, keptLabels, takesAnyValue } from '../../../core/data/promql/aggregate.ts';
import type { SelectedSeries } from '../../../core/data/promql/evaluate.ts';
import { StepSums } from '../../../core/data/promql/native/aggregates.ts';
import type { Note } from '../../../core/data/promql/native/notes.ts';
import { withoutHistograms } from '../../../core/data/promql/native/values.ts';
import { filterLabels, labelKey, type Labels } from '../../../core/data/promql/samples.ts';
import type { Selected } from '../../../core/data/promql/select.ts';
import { mapped, type Work } from '../../../core/base/work.ts';

export interface PartialAggregates {
  /** @returns true if this takes the room of one more series. */
  add(host: HostId, labels: Labels, selected: Selected): boolean;
  series(): Work<SelectedSeries[]>;
}

interface Group {
  readonly labels: Labels;
  readonly accumulator: Accumulator | undefined;
  readonly counts: Float64Array;
  /** Of the exponential histograms, and of the others. */
  readonly sums: (StepSums | undefined)[];
}

/** @param create gets the labels of a new group. */
export function createGroups<T>(grouping: Grouping, create: (labels: Labels) => T) {
  const keep = keptLabels(grouping);
  const keyOf = (labels: Labels) => labelKey(filterLabels(labels, keep));
  // Hosts share the labels of their series, so the keys of both are made apart.
  const [hostKeys, seriesKeys] = [new Map<HostId, string>(), new Map<Labels, string>()];
  const byHost = new Map<string, Map<string, T>>();
  const groups: T[] = [];

  function groupOf(host: HostId, labels: Labels): T {
    const hostKey = cached(hostKeys, host, () => keyOf(instanceOf(host)));
    const ofHost = cached(byHost, hostKey, () => new Map<string, T>());
    return cached(ofHost, cached(seriesKeys, labels, keyOf), () => {
      const group = create(filterLabels({ ...labels, ...instanceOf(host) }, keep));
      groups.push(group);
      return group;
    });
  }
  return { groups, groupOf };
}

const NO_OBSERVATIONS = emptyHistogram({ schema: 0, zeroThreshold: 0, bounds: [] });

/** Returns by how much the sums grow. */
function addToSums({ sums }: Group, op: string, { histograms = [] }: Selected): number {
  let size = 0;
  for (let step = 0; step < histograms.length; step++) {
    // `min` and `max` only need to learn that they leave histograms out.
    const histogram = histograms[step] && (addsHistograms(op) ? histograms[step] : NO_OBSERVATIONS);
    if (histogram === undefined) continue;
    const own = (sums[Number(isCustom(histogram))] ??= new StepSums(histograms.length, op === 'avg'));
    size += own.add(step, histogram);
  }
  return size;
}

function* histogramParts(groups: readonly Group[], op: string): Work<SelectedSeries[]> {
  const parts: SelectedSeries[] = [];
  for (const { labels, sums } of groups)
    for (const own of sums) {
      if (own === undefined) continue;
      const notes = new Set<Note>();
      const part = yield* own.result(notes);
      parts.push({ labels, notes: [...notes], ...part, ...(op === 'avg' && { counts: own.counts() }) });
    }
  return parts;
}

/** @param hold is called with the memory that native histograms take in addition (`histogramSize`). */
export function createPartialAggregates(
  grouping: Grouping,
  steps: number,
  hold: (size: number) => void,
): PartialAggregates {
  const { op } = grouping;
  const { groups, groupOf } = createGroups<Group>(grouping, (labels) => ({
    labels,
    accumulator: ACCUMULATORS[op]?.(steps, new Float64Array(0)),
    counts: new Float64Array(steps),
    sums: [],
  }));
  return {
    add(host, labels, selected) {
      const before = groups.length;
      const group = groupOf(host, labels);
      const { accumulator, counts } = group;
      const isNative = selected.histograms !== undefined && !takesAnyValue(op);
      if (isNative) hold(addToSums(group, op, selected));
      const { values, has } = isNative ? withoutHistograms({ labels, ...selected }) : selected;
      for (let step = has.indexOf(1), last = has.lastIndexOf(1); step <= last; step++) {
        if (has[step] !== 1) continue;
        counts[step] = (counts[step] ?? 0) + 1;
        accumulator?.add(step, values[step] ?? 0);
      }
      return groups.length > before;
    },
    *series() {
      const numbers: SelectedSeries[] = yield* mapped(groups, 50 + 5 * steps, ({ labels, accumulator, counts }) => {
        const values = new Float64Array(steps);
        const has = new Uint8Array(steps);
        for (let step = 0; step < steps; step++) {
          if (counts[step] === 0) continue;
          values[step] = accumulator?.result(step) ?? 0;
          has[step] = 1;
        }
        return op === 'count' || op === 'avg' ? { labels, values, has, counts } : { labels, values, has };
      });
      return numbers.concat(yield* histogramParts(groups, op));
    },
  };
}
