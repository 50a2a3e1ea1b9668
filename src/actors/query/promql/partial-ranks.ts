// Keeps the best k series of each group and step while they are read, for `topk`, `bottomk` and `limitk`. The evaluator then chooses among
// those of all brokers (core/data/promql/aggregate.ts).
//
// Invariant: labels decide a tie, as they do in the evaluator. So the answer does not depend on which broker has a series, or on kept steps.
import { cached } from '../../../core/base/cached.ts';
import type { HostId } from '../../../core/base/ids.ts';
import { instanceOf } from '../../../core/data/prometheus/series.ts';
import { compareValues, type Grouping } from '../../../core/data/promql/aggregate.ts';
import type { SelectedSeries } from '../../../core/data/promql/evaluate.ts';
import { checkResultSize, labelKey, type Labels } from '../../../core/data/promql/samples.ts';
import type { Selected } from '../../../core/data/promql/select.ts';
import { each } from '../../../core/base/work.ts';
import { createGroups, type PartialAggregates } from './partial-aggregates.ts';

interface Member {
  readonly host: HostId;
  readonly labels: Labels;
  key?: string;
}

/** One position in the heaps of all steps. */
interface Place {
  readonly values: Float64Array;
  readonly members: (Member | undefined)[];
}

const labelsOf = ({ host, labels }: Member): Labels => ({ ...labels, ...instanceOf(host) });
const keyOf = (member: Member): string => (member.key ??= labelKey(labelsOf(member)));

/** A binary heap for each step, with the worst of its series in the first place. */
class Ranks {
  readonly places: Place[] = [];
  readonly #sizes: Uint32Array;
  readonly #k: number;
  /** As for `compareValues`; 0 if values do not matter. */
  readonly #sign: number;

  constructor(op: string, k: number, steps: number) {
    this.#sizes = new Uint32Array(steps);
    this.#k = k;
    this.#sign = op === 'limitk' ? 0 : op === 'topk' ? -1 : 1;
  }

  add(member: Member, { values, has }: Selected): void {
    for (let step = 0; step < has.length; step++) {
      if (has[step] !== 1) continue;
      const value = values[step] as number;
      if ((this.#sizes[step] as number) < this.#k) this.#push(step, member, value);
      else if (this.#beats(step, member, value, 0)) this.#replaceWorst(step, member, value);
    }
  }

  #push(step: number, member: Member, value: number): void {
    const { length } = this.#sizes;
    let at = this.#sizes[step] as number;
    this.#sizes[step] = at + 1;
    this.places[at] ??= { values: new Float64Array(length), members: new Array<Member>(length) };
    while (at > 0 && !this.#beats(step, member, value, (at - 1) >> 1)) at = this.#fill(step, at, (at - 1) >> 1);
    this.#set(step, at, member, value);
  }

  #replaceWorst(step: number, member: Member, value: number): void {
    let at = 0;
    for (let child = 1; child < this.#k; child = 2 * at + 1) {
      const { members, values } = this.places[child] as Place;
      if (child + 1 < this.#k && this.#beats(step, members[step] as Member, values[step] as number, child + 1)) child++;
      if (!this.#beats(step, member, value, child)) break;
      at = this.#fill(step, at, child);
    }
    this.#set(step, at, member, value);
  }

  #beats(step: number, member: Member, value: number, at: number): boolean {
    const { members, values } = this.places[at] as Place;
    const order = this.#sign === 0 ? 0 : compareValues(value, values[step] as number, this.#sign);
    return order === 0 ? keyOf(member) < keyOf(members[step] as Member) : order < 0;
  }

  /** Returns the place that is free now. */
  #fill(step: number, at: number, from: number): number {
    const { members, values } = this.places[from] as Place;
    this.#set(step, at, members[step] as Member, values[step] as number);
    return from;
  }

  #set(step: number, at: number, member: Member, value: number): void {
    const { members, values } = this.places[at] as Place;
    members[step] = member;
    values[step] = value;
  }
}

export function createPartialRanks(grouping: Grouping, k: number, steps: number): PartialAggregates {
  const { groups, groupOf } = createGroups(grouping, () => new Ranks(grouping.op, k, steps));
  return {
    add(host, labels, selected) {
      const ranks = groupOf(host, labels);
      const before = ranks.places.length;
      ranks.add({ host, labels }, selected);
      return ranks.places.length > before;
    },
    *series() {
      const chosen = new Map<Member, SelectedSeries>();
      function choose(member: Member): SelectedSeries {
        checkResultSize(grouping.op, chosen.size + 1, steps);
        return { labels: labelsOf(member), values: new Float64Array(steps), has: new Uint8Array(steps) };
      }
      for (const { places } of groups)
        for (const { members, values } of places)
          yield* each(members.entries(), 20, ([step, member]) => {
            if (member === undefined) return;
            const series = cached(chosen, member, choose);
            series.values[step] = values[step] as number;
            series.has[step] = 1;
          });
      return [...chosen.values()];
    },
  };
}
