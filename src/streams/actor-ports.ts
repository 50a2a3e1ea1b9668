import type { Inspector } from './charts/inspector.ts';
import type { Random } from './random.ts';
import type { Clock } from './time/clock.ts';

/** The ports that actors with a statechart share. A simulation passes its own, so that its runs can be repeated. */
export interface ActorPorts {
  readonly clock: Clock;
  readonly random: Random;
  readonly inspector: Inspector;
}
