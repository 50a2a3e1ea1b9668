// The inspection stream: events about every running statechart. Where Stately has a name for an event, it is used (`@xstate.actor`). The
// events add the transition taken, its effects, the time and a sequence number.
import type { Millis } from '../../core/base/ids.ts';

interface Common {
  /** The id of the running statechart, e.g. `broker-1/raft/control`. */
  readonly id: string;
  /** Milliseconds since 1970. */
  readonly at: Millis;
  /** Increases by one with each event on this stream. */
  readonly seq: number;
}

/** The definition of a chart. Sent once, before the first event about an actor that runs it. Here `id` is the name of the chart. */
export interface DefinitionInspection extends Common {
  readonly type: '@vedette.definition';
  readonly definition: unknown;
}

/** An actor that runs a chart. Sent when it starts, and at the beginning of the stream for those that run already. */
export interface ActorInspection extends Common {
  readonly type: '@xstate.actor';
  readonly kind: string;
  /** The name of the chart. */
  readonly machine: string;
  /** The active states, in the same form as `from` of a TransitionInspection. */
  readonly state: string;
}

export interface TransitionInspection extends Common {
  readonly type: '@xstate.transition';
  readonly event: string;
  /** The active states without substates, as paths: `a.b.c`. If there are several, they are separated by commas. */
  readonly from: string;
  readonly to: string;
  /** The term of a member of a Raft group. */
  readonly term?: number;
  readonly effects: readonly string[];
}

export interface StoppedInspection extends Common {
  readonly type: '@vedette.stopped';
}

export type Inspection = DefinitionInspection | ActorInspection | TransitionInspection | StoppedInspection;
