// The source of the inspector's data: the live cluster (live-source.ts), a recording (recording-source.ts), or the lab.
import type { Answer } from '../../answers/answer.ts';
import type { Track } from './track.ts';
import type { Json } from '../../parts/api.ts';

export type Chart = Json<'DrawnChart'>;
export type ChartBox = Json<'Box'>;

export interface Fault {
  readonly kind: string;
  /** Names of processes. */
  readonly on: readonly string[];
  readonly from: number;
  /** Null while it lasts. */
  readonly to: number | null;
}

export type Message = Json<'Message'>;
export const isVote = ({ type }: Message): boolean => /vote/i.test(type);

/** An expectation of a scenario that was not met. */
interface Failure {
  readonly expectation: string;
  readonly evidence: string;
  readonly at: number;
  /** The statechart that shows it. */
  readonly machine?: string;
}

export interface Source {
  readonly failures?: readonly Failure[];
  /** Without a group, it is the majority of all brokers. */
  readonly noMajority?: readonly { readonly from: number; readonly to: number; readonly group?: string }[];
  /** True if more data is to come. Otherwise it is a recording. */
  readonly isLive: boolean;
  readonly title: string;
  /** Times are counted from here. Null: they are times of day. */
  readonly began: number | null;
  /** The part of the timeline that is visible at first. Null: all of it. */
  readonly windowMs: number | null;
  /** The start and the end of the timeline, in milliseconds. */
  readonly span: () => readonly [from: number, to: number];
  readonly faults: () => readonly Fault[];
  /** In the order in which they were sent. */
  readonly messages: () => readonly Message[];
  readonly tracks: () => ReadonlyMap<string, Track>;
  /** Tells whether the list of machines has arrived, and is current. */
  readonly answer: () => Answer<unknown>;
  /** A message to show if there is a problem with the data. */
  readonly problem: () => string | null;
  chart(name: string): Promise<Chart>;
  /** The context of a machine now; null if it is not known. */
  context(id: string): Promise<Readonly<Record<string, unknown>> | null>;
}
