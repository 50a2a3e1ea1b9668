// The input and output of the function that reduces rows. It has two implementations with the same results: reduce.ts and native/reduce.cc.
//
//   chunk headers ─▶ chunks by host ─▶ samples by series, in time order ─▶ cells of the series' group ─▶ top k groups
//
// Slabs, chunks and headers are explained in slab.ts, and cells in cells.ts. A schema is the list of series in a host's rows. The group of
// a series depends on its host and on its definition: group = hosts[host] × seriesGroups + groupOfSeries[series].
import type { Millis } from '../../base/ids.ts';
import { cached } from '../../base/cached.ts';
import { hash32 } from '../../base/hash.ts';
import type { ReduceFunction } from './functions.ts';
import { RUN, type Run, runAt } from './rate.ts';
import type { ReduceRequest } from './request.ts';
import type { Windows } from './windows.ts';

export interface Job {
  readonly fn: ReduceFunction;
  /** Both inclusive. */
  readonly startMs: Millis;
  readonly endMs: Millis;
  /** Steps begin at multiples of this length; step 0 is the one that contains startMs. */
  readonly stepMs: Millis;
  readonly steps: number;
  /** Oldest first. */
  readonly slabs: readonly SharedArrayBuffer[];
  /** For each slab, the first header to read and the end of the headers. */
  readonly headers: Int32Array;
  /** The group of each host, indexed by the host's number in the headers. Negative if the host is not selected. */
  readonly hosts: Int32Array;
  readonly hostGroups: number;
  /** Three numbers for each schema: its series count, and the range of its entries in `columns`. */
  readonly schemas: Int32Array;
  /** Pairs of a selected column and its series number. A series has the same number in all schemas. */
  readonly columns: Int32Array;
  /** Indexed by series number. */
  readonly groupOfSeries: Int32Array;
  readonly seriesGroups: number;
  /** Null to return all groups. A top k requires a single step. */
  readonly top: Top | null;
  /** The groups of `ReduceRequest.splitHosts`. A top k has them beside its k best. */
  readonly unranked?: readonly number[];
  /** As in `ReduceRequest`. */
  readonly holdsFirsts?: boolean;
  /** Jobs with the same key usually select the same columns, and may share summaries of chunks (native/summaries.h). 0 keeps none. */
  readonly summaryKey?: number;
  /** With these, the result has single series instead of groups. */
  readonly windows?: Windows;
}

/** Pages and streams repeat a top k as its range slides, so only that is worth its summaries. */
export const optionsOf = (request: ReduceRequest): Pick<Job, 'holdsFirsts' | 'summaryKey'> => ({
  holdsFirsts: request.holdsFirsts === true,
  summaryKey: request.inThread === true ? 1 + (hash32(request.metrics.join()) >>> 2) : 0,
});

export interface Top {
  readonly k: number;
  /** Return the k lowest instead of the k highest. */
  readonly lowest: boolean;
  /** Also merge all other groups into one. */
  readonly rest: boolean;
}

/** The merged group of everything outside the top k. */
export const REST = -1;

export interface Reduced {
  /**
   * Groups with samples, ascending. For a top k: the k best and all that tie with the last of them, then REST. (Ties are broken later, by host
   * names, which are not known here.) A top k of rates may have more, if their runs can change their ranks.
   */
  readonly groups: Int32Array;
  /** `steps` cells for each group. */
  readonly cells: Float64Array;
  /** For quantiles: the number of buckets in each cell, then the buckets of all cells with their counts. */
  readonly sizes: Int32Array;
  readonly buckets: Int32Array;
  readonly counts: Float64Array;
  /** For a top k: the number of groups that have a value. */
  readonly groupsWithValue: number;
  /** For rates: the number of a group, then one of its runs (rate.ts), and so on. */
  readonly runs: Float64Array;
  /**
   * For windows and first stretches, four numbers for each series: its host, its own number, its count of samples, and a flag. That is 1
   * if its windows are reduced, or if its stretch goes on. `numbers` has the results of these series, one after another.
   */
  readonly series: Int32Array;
  readonly numbers: Float64Array;
  /** For windows: the hosts with lower numbers are done. */
  readonly hostsDone: number;
}

/** The size of an entry of `Reduced.series`. */
export const SERIES = 4;

export function runsByGroup({ runs }: Reduced): Map<number, Run[]> {
  const found = new Map<number, Run[]>();
  for (let at = 0; at < runs.length; at += 1 + RUN) cached(found, runs[at] ?? REST, () => []).push(runAt(runs, at + 1));
  return found;
}

export type Reduce = (job: Job) => Reduced;
