// Syncs the files of a queue (queue.ts) in the background, some seconds after a write. Most files are emptied before that, and need none.
import type { Millis } from '../../../../core/base/ids.ts';
import type { Clock, Timer } from '../../../../streams/time/clock.ts';
import type { DiskFile } from '../disk/disk.ts';

export interface StoredFile {
  readonly path: string;
  readonly file: DiskFile;
}

/** Null stands for a segment in memory, which needs nothing. */
export interface SegmentSyncs {
  /** The file was written to. */
  add(stored: StoredFile | null): void;
  /** What was written is no longer needed. */
  cancel(stored: StoredFile): void;
  /** Closes the file when its syncs have ended. */
  close(stored: StoredFile | null): void;
  /** Calls `listener` at each round of syncs. */
  readonly listen: (listener: () => void) => void;
}

const SYNC_AFTER_MS: Millis = 5_000;

export function createSegmentSyncs(clock: Clock, warn: (message: string) => void): SegmentSyncs {
  const unsynced = new Set<StoredFile>();
  /** The number of syncs in progress for each file. */
  const running = new Map<StoredFile, number>();
  const closing = new Set<StoredFile>();
  const listeners: (() => void)[] = [];
  let timer: Timer | null = null;

  function sync(stored: StoredFile): void {
    running.set(stored, (running.get(stored) ?? 0) + 1);
    stored.file.sync((error) => {
      const left = (running.get(stored) ?? 0) - 1;
      if (left > 0) running.set(stored, left);
      else running.delete(stored);
      if (left === 0 && closing.delete(stored)) stored.file.close();
      if (error !== null) warn(`syncing ${stored.path} failed: ${error.message}`);
    });
  }

  function syncAll(): void {
    timer = null;
    for (const listener of listeners) listener();
    unsynced.forEach(sync);
    unsynced.clear();
  }

  function cancel(stored: StoredFile): void {
    unsynced.delete(stored);
    if (unsynced.size > 0) return;
    timer?.cancel();
    timer = null;
  }

  return {
    add(stored) {
      if (stored === null) return;
      unsynced.add(stored);
      timer ??= clock.after(SYNC_AFTER_MS, syncAll);
    },
    cancel,
    close(stored) {
      if (stored === null) return;
      cancel(stored);
      if (running.has(stored)) closing.add(stored);
      else stored.file.close();
    },
    listen: (listener) => void listeners.push(listener),
  };
}
