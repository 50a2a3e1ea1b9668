// A recording of a cluster, to look at later: changes of state, messages and faults. It has names, times and the evidence of failed
// expectations, but no contexts, rows or requests.
import type { Chart } from './chart.ts';
import type { Json } from '../api/table/json.ts';

/**
 * All times are milliseconds since 1970. Messages and faults name processes. Transitions are in order: a statechart starts from the state '',
 * and ends in it. `failures` has the expectations of a scenario that were not met, the earliest first, and perhaps the `machine` that shows
 * each. `noMajority` has the times in which its faults left the brokers, or the replicas of the shard in `group`, without a majority.
 */
export interface Recording extends Json<'Recording'> {
  readonly charts: readonly Chart[];
}

export type RecordedMachine = Recording['machines'][number];
export type RecordedMessage = Json<'Message'>;
export type RecordedFault = Recording['faults'][number];
