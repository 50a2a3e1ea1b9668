// A recording of a cluster, to look at later: changes of state, messages and faults. It has names, times and the evidence of failed
// expectations, but no contexts, rows or requests.
import type { Millis } from '../../../core/base/ids.ts';
import type { RecordedTransition } from '../../../streams/charts/inspector.ts';
import type { Chart } from './chart.ts';

export interface RecordedMachine {
  readonly id: string;
  readonly kind: string;
  /** The name of its chart. */
  readonly machine: string;
}

export interface RecordedMessage {
  /** Names of processes. */
  readonly from: string;
  readonly to: string;
  readonly type: string;
  readonly term: number;
  readonly sentAt: Millis;
  /** Null if it was lost, or its arrival was not recorded. */
  readonly arrivedAt: Millis | null;
}

export interface RecordedFault {
  readonly kind: string;
  /** Names of processes. */
  readonly on: readonly string[];
  readonly from: Millis;
  readonly to: Millis;
}

/** All times are milliseconds since 1970. */
export interface Recording {
  readonly title: string;
  readonly from: Millis;
  readonly to: Millis;
  readonly machines: readonly RecordedMachine[];
  /** In order. A statechart starts from the state '', and ends in it. */
  readonly transitions: readonly RecordedTransition[];
  readonly messages: readonly RecordedMessage[];
  readonly faults: readonly RecordedFault[];
  /** The expectations of a scenario that were not met, the earliest first. */
  readonly failures?: readonly { readonly expectation: string; readonly evidence: string; readonly at: Millis }[];
  /** The times in which the faults of a scenario left the brokers without a majority. */
  readonly noMajority?: readonly { readonly from: Millis; readonly to: Millis }[];
  readonly charts: readonly Chart[];
  /** The number of messages that did not fit into the recording. */
  readonly messagesLeftOut: number;
}
