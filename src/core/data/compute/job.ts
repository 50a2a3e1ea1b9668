// The input and output of the function that reduces rows. It has two implementations with the same results: reduce.ts and native/reduce.cc.
//
//   chunk headers ─▶ chunks by host ─▶ samples by series, in time order ─▶ cells of the series' group ─▶ top k groups
//
// Slabs, chunks and headers are explained in slab.ts, and cells in cells.ts. A schema is the list of series in a host's rows. The group of
// a series depends on its host and on its definition: group = hosts[host] × seriesGroups + groupOfSeries[series].
import type { Millis } from '../../base/ids.ts';
import type { ReduceFunction } from './functions.ts';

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
}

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
   * names, which are not known here.)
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
}

export type Reduce = (job: Job) => Reduced;
