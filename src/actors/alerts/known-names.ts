// The names of metrics, hosts and labels, for warnings about rules. Reading them asks every shard, so lists of rules use a recent answer.
import type { KnownNames } from '../../core/alerts/warnings.ts';
import type { Millis } from '../../core/ids.ts';
import type { Clock } from '../../streams/clock.ts';
import { createQueryQueue } from '../../streams/concurrency.ts';

const RECENT_MS: Millis = 60_000;

/** @param readNames resolves to null if the names cannot be read. */
export function createKnownNames(readNames: () => Promise<KnownNames | null>, clock: Clock) {
  let names: KnownNames | null = null;
  let readAt = Number.NEGATIVE_INFINITY;

  /** One read at a time, however many rules are being saved. */
  const enqueue = createQueryQueue({ atOnce: 1, waitingMax: Number.POSITIVE_INFINITY });
  let next: Promise<KnownNames | null> | null = null;

  /** Callers that wait for the same read share it. It begins after their call. */
  function read(): Promise<KnownNames | null> {
    readAt = clock.monotonic();
    next ??= Promise.resolve().then(() =>
      enqueue(async () => {
        next = null;
        names = await readNames();
        return names;
      }),
    );
    return next;
  }

  return {
    read,
    /** Returns the last answer, or null if it is too old. Reads the names again in the background when that is due. */
    recent(): KnownNames | null {
      const age = clock.monotonic() - readAt;
      if (age > 2 * RECENT_MS) names = null;
      if (age > RECENT_MS) void read();
      return names;
    },
  };
}
