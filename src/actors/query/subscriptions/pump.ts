// Runs the turns of a subscription until nothing is left to do. A turn takes rows from the feeds and sends them. After a certain amount of
// data, it yields to the event loop.
import { limits } from '../../../core/base/limits.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { oncePerTurn } from '../../../streams/time/repeat.ts';

export interface PumpPorts {
  readonly clock: Clock;
  /** Delivers rows. Returns the number of bytes that were taken. */
  readonly turn: () => number;
  readonly isOver: () => boolean;
}

export interface Pump {
  /** Runs a turn. If this is called during a turn, another one follows. */
  run(): void;
  /** Makes another turn follow the current one. */
  requestTurn(): void;
  /** Ends this run, because the subscriber is full. The statechart may not know that yet: it gets `sink.full` only after its current step. */
  pause(): void;
  /** True if no turn is running or due. */
  isIdle(): boolean;
}

export function createPump({ clock, turn, isOver }: PumpPorts): Pump {
  let running = false;
  let isRequested = false;
  let paused = false;

  function run(): void {
    isRequested = true;
    if (running) return;
    running = true;
    paused = false;
    let bytes = 0;
    while (isRequested && !isOver() && !paused && bytes < limits.subscriptions.turnBytes) {
      isRequested = false;
      bytes += turn();
    }
    running = false;
    if (isRequested && !isOver()) runLater();
  }

  const runLater = oncePerTurn(clock, run);

  return {
    run,
    requestTurn() {
      isRequested = true;
    },
    pause() {
      paused = true;
    },
    isIdle: () => !running && !isRequested,
  };
}
