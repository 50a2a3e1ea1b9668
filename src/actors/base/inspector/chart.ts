// A statechart as data: its states and the arrows between them. It is derived from the definition that runs (describe-chart.ts), so
// nobody has to draw it by hand.
//
// A state is named by its path, e.g. `leader.serving`, and the whole statechart by ''. Names with a colon are pseudo-states, such as the start.

/** A cause for a change of state, or an event that is handled without one. */
export interface Reason {
  readonly event: string;
  readonly guard: string | null;
  /** The label of the arrow. */
  readonly words: string;
}

export interface Arrow {
  readonly from: string;
  readonly to: string;
  readonly reasons: readonly Reason[];
}

/**
 * - `choice`: a state that is left at once.
 * - `any`: stands for every state in the same outer box.
 * - `start`: points to the initial state.
 */
export type BoxKind = 'state' | 'parallel' | 'final' | 'choice' | 'any' | 'start';

export interface Box {
  readonly id: string;
  readonly name: string;
  readonly kind: BoxKind;
  readonly description: string;
  readonly children: readonly Box[];
  /** Events that the state handles without a transition to another one. */
  readonly handles: readonly Reason[];
}

export interface Chart {
  readonly machine: string;
  readonly root: Box;
  readonly arrows: readonly Arrow[];
}

/** A box and everything in it. Outer boxes come first. */
export function boxesIn(box: Box): Box[] {
  return [box, ...box.children.flatMap(boxesIn)];
}
