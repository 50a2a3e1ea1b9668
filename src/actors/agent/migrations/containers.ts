// Release 0.4.0 left the mark `interrupted` on containers that somebody had stopped long ago. They would be expected to return.
import { type Container, hasEnded } from '../../../core/host/containers/container.ts';
import { failureOf, type History } from '../../../core/host/containers/problem.ts';

interface Saved {
  /** Release 0.4.0 did not write it. */
  readonly savedMs?: number;
  readonly followed: readonly [id: string, { readonly container: Container | null; readonly history: History }][];
}

/** Returns the saved text of a tracker in today's form. A damaged one is left to the tracker. */
export function migrateContainers(text: string): string {
  try {
    const saved = JSON.parse(text) as Saved;
    if (saved.savedMs !== undefined) return text;
    for (const [, { container, history }] of saved.followed)
      if (container && hasEnded(container) && history.interrupted && failureOf(container, history) === null)
        Object.assign(history, { excused: history.interrupted, interrupted: '' });
    return JSON.stringify(saved);
  } catch {
    return text;
  }
}
