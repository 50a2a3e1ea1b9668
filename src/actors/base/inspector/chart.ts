// A statechart as data: its states and the arrows between them. It is derived from the definition that runs (describe-chart.ts), so
// nobody has to draw it by hand.
//
// A state is named by its path, e.g. `leader.serving`, and the whole statechart by ''. Names with a colon are pseudo-states, such as the start.
import type { Json } from '../api/table/json.ts';

/** A cause for a change of state, or an event that is handled without one. */
export type Reason = Json<'Reason'>;

/**
 * A state, or a pseudo-state of one of these kinds:
 * - `choice`: a state that is left at once.
 * - `any`: stands for every state in the same outer box.
 * - `start`: points to the initial state.
 */
export type Box = Json<'Box'>;
export type BoxKind = Box['kind'];

export type Chart = Json<'Chart'>;
export type Arrow = Chart['arrows'][number];

/** A box and everything in it. Outer boxes come first. */
export function boxesIn(box: Box): Box[] {
  return [box, ...box.children.flatMap(boxesIn)];
}
