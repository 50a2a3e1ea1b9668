// Lets an actor list what it does for each effect of its chart. The compiler refuses a table that lacks an effect.
//
//   onEffect: fromTable<DoorEffect, DoorEvent>({
//     lock: () => bolt.close(),
//     ring: ({ times }) => bell.ring(times),
//   }),
import type { Effect } from './run-machine.ts';

/** Each function gets the parameters of its effect, and the event that caused it. That is null in the chart's first step. */
export type EffectTable<TEffect extends Effect, TEvent> = {
  readonly [One in TEffect as One['type']]: (params: One['params'], event: TEvent | null) => void;
};

/** Returns the `onEffect` for `runMachine`. */
export function fromTable<TEffect extends Effect, TEvent>(
  table: EffectTable<TEffect, TEvent>,
): (effect: TEffect, event: TEvent | null) => void {
  // TypeScript cannot see that the type of an effect selects the function for its parameters.
  const byType = table as unknown as Readonly<Record<TEffect['type'], (params: unknown, event: TEvent | null) => void>>;
  return (effect, event) => byType[effect.type as TEffect['type']](effect.params, event);
}
