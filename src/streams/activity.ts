// Names the work that the thread is doing, so that a pause can be explained (cli/run/broker/watch-pauses.ts). Without a watcher, a name has no effect.
import type { Activity } from '../core/data/cluster/pauses.ts';

let current: Activity = 'other';
let watcher: ((next: Activity) => void) | null = null;

/** The watcher is told before each change. It must call `doing('other')` when the callback of the event loop has ended. */
export function watchActivity(listener: (next: Activity) => void): void {
  watcher = listener;
}

export const currentActivity = (): Activity => current;

/** Names the rest of this callback of the event loop, and the promises that it settles. */
export function doing(activity: Activity): void {
  if (watcher === null || activity === current) return;
  watcher(activity);
  current = activity;
}

/** Names one call. */
export function during<T>(activity: Activity, run: () => T): T {
  const before = current;
  doing(activity);
  try {
    return run();
  } finally {
    doing(before);
  }
}
