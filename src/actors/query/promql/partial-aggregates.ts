// Aggregates the series of a selection while they are read, so that `count({job="node"})` holds one series and not all. The evaluator then
// aggregates the parts of all brokers (core/data/promql/aggregate.ts).
import { cached } from '../../../core/base/cached.ts';
import type { HostId } from '../../../core/base/ids.ts';
import { instanceOf } from '../../../core/data/prometheus/series.ts';
import { ACCUMULATORS, type Accumulator } from '../../../core/data/promql/accumulators.ts';
import { type Grouping, keptLabels } from '../../../core/data/promql/aggregate.ts';
import type { SelectedSeries } from '../../../core/data/promql/evaluate.ts';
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

export function createPartialAggregates(grouping: Grouping, steps: number): PartialAggregates {
  const { groups, groupOf } = createGroups<Group>(grouping, (labels) => ({
    labels,
    accumulator: ACCUMULATORS[grouping.op]?.(steps, new Float64Array(0)),
    counts: new Float64Array(steps),
  }));
  return {
    add(host, labels, { values, has }) {
      const before = groups.length;
      const { accumulator, counts } = groupOf(host, labels);
      for (let step = has.indexOf(1), last = has.lastIndexOf(1); step <= last; step++) {
        if (has[step] !== 1) continue;
        counts[step] = (counts[step] ?? 0) + 1;
        accumulator?.add(step, values[step] ?? 0);
      }
      return groups.length > before;
    },
    series: () =>
      mapped(groups, 50 + 5 * steps, ({ labels, accumulator, counts }) => {
        const values = new Float64Array(steps);
        const has = new Uint8Array(steps);
        for (let step = 0; step < steps; step++) {
          if (counts[step] === 0) continue;
          values[step] = accumulator?.result(step) ?? 0;
          has[step] = 1;
        }
        return grouping.op === 'count' || grouping.op === 'avg'
          ? { labels, values, has, counts }
          : { labels, values, has };
      }),
  };
}
