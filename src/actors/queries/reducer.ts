// Aggregates and top k over the samples of this broker's shards.
//
//   reduce(shards on this broker, request) ─▶ partial ─┐
//   another broker: the same, encoded (codec.ts) ──────┴─▶ merge(request, partials) ─▶ result        (both in core/compute)
import type { PartialResult } from '../../core/compute/partial.ts';
import { VedetteError } from '../../core/errors.ts';
import { checkRequest, type ReduceRequest } from '../../core/compute/request.ts';
import { matchNames } from '../../core/names.ts';
import type { BrokerHistory } from '../history/broker-history.ts';
import { type ReadableShard, reduceLong } from '../history/long-reduce.ts';
import type { WindowBudget } from '../shard/window/window-budget.ts';
import type { ReducePool } from '../compute/reduce-pool.ts';
import { missingThrough, plan } from '../compute/plan.ts';

export interface Reducer {
  /**
   * Reduces the rows that these shards have applied so far.
   * @throws VedetteError INVALID_ARGUMENT naming the field, RESOURCE_EXHAUSTED when memory is short, and the errors of `ReducePool.run`.
   */
  reduce(shards: readonly ReadableShard[], request: ReduceRequest): Promise<PartialResult>;
}

export interface ReducerPorts {
  /** The memory for recent rows, which all shards share. */
  readonly budget: WindowBudget;
  readonly pool: ReducePool;
  /** The rows that have left memory. Without a history, they are missing in results. */
  readonly history?: BrokerHistory | null;
  /** Throws if this broker does not answer such a request now. */
  readonly admit?: (request: ReduceRequest) => void;
}

export function createReducer({ budget, pool, history = null, admit = () => {} }: ReducerPorts): Reducer {
  async function reduceMemory(shards: readonly ReadableShard[], request: ReduceRequest): Promise<PartialResult> {
    const memory = budget.read(request.startMs, request.endMs);
    try {
      const { job, nameGroups } = plan(request, shards, memory, budget.numbers);
      return nameGroups(await pool.run(job));
    } finally {
      memory.release();
    }
  }

  return {
    async reduce(shards, request) {
      checkRequest(request);
      admit(request);
      const missing = history === null ? null : missingThrough(shards, matchNames(request.hosts), request);
      if (history === null || missing === null) return reduceMemory(shards, request);
      try {
        return await reduceLong(history, shards, request, missing, (newer) => reduceMemory(shards, newer));
      } catch (error) {
        // The rows in memory are better than nothing. The answer names the missing range.
        if (error instanceof VedetteError && error.code === 'UNAVAILABLE') return reduceMemory(shards, request);
        throw error;
      }
    },
  };
}
