// Stops the parts of something that is assembled from many. Each part is added where it is created.
//
// Invariants
//   1. Parts stop once, the newest first. So a part can still use the older ones, which it was given, while it stops. RxJS's Subscription
//      goes in the other direction.
//   2. A part that throws does not keep the others running. The first error is thrown when all have stopped.
//   3. A part that is added after the stop is stopped at once.
import type { Unsubscribable } from 'rxjs';
import type { Timer } from './time/clock.ts';

/** Null is a part that the settings leave out. */
export type Stoppable = { stop(): void } | Timer | Unsubscribable | null;

export interface Stops {
  /** @returns the part. */
  add<Part extends Stoppable>(part: Part): Part;
  stop(): void;
}

/** Calls `build`. If it throws, the parts that it has added so far are stopped. */
export function assemble<Whole>(build: (stops: Stops) => Whole): Whole {
  const parts: Stoppable[] = [];
  let stopped = false;

  /** @returns what the parts threw. */
  function stopAll(): unknown[] {
    stopped = true;
    const errors: unknown[] = [];
    for (const part of parts.splice(0).reverse()) {
      try {
        stopPart(part);
      } catch (error) {
        errors.push(error);
      }
    }
    return errors;
  }

  try {
    return build({
      add(part) {
        if (stopped) stopPart(part);
        else parts.push(part);
        return part;
      },
      stop() {
        const errors = stopAll();
        if (errors.length > 0) throw errors[0];
      },
    });
  } catch (error) {
    // The caller needs the reason why the assembly failed, more than what followed from it.
    stopAll();
    throw error;
  }
}

function stopPart(part: Stoppable): void {
  if (part === null) return;
  if ('stop' in part) part.stop();
  else if ('cancel' in part) part.cancel();
  else part.unsubscribe();
}
