// Writes a batch to the store. A row is one value there, so new samples of a second that is already stored are merged with it first.
//
//   batch ─▶ read the existing rows ─▶ merge, with pauses if it takes long ─▶ encode ─▶ write ─▶ the store's answer
import type { ClusterId, HostId, Millis, Term } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { sizeText } from '../../../core/base/text/units.ts';
import type { Work } from '../../../core/base/work.ts';
import { runWork } from '../../../streams/run-work.ts';
import { type Clock, timeRange } from '../../../streams/time/clock.ts';
import type { Shard } from '../../cluster/shard/shard.ts';
import type { Batch } from './host-draft.ts';
import type { RecentHosts } from './recent-hosts.ts';
import type { RowEncoder } from './row-json.ts';
import type { HostWrite, RefusedWrite, RowStore } from './row-store.ts';

interface BatchSenderPorts {
  readonly cluster: ClusterId;
  readonly shard: Shard;
  readonly store: Pick<RowStore, 'readExisting' | 'write'>;
  readonly encoder: RowEncoder;
  readonly clock: Clock;
  readonly warn: (message: string) => void;
}

interface Owner {
  readonly term: Term;
  readonly recent: RecentHosts;
  /** Ends a merge at its next pause. */
  readonly signal: AbortSignal;
  /** Called after a merge that needed pauses, with the time that it took. */
  readonly mergedSlowly: (mergeMs: Millis) => void;
  /** Called when the store has written the batch, except for the hosts that it has refused. */
  readonly answered: (batch: Batch, refused: readonly RefusedWrite[]) => void;
  readonly failed: (error: unknown) => void;
}

/** Less work than this, a few milliseconds, is done at once. */
const UNPACED_UNITS = 200_000;

export function createBatchSender(ports: BatchSenderPorts, owner: Owner): { write(batch: Batch): void } {
  const { cluster, shard, store, encoder, clock } = ports;
  const { term, recent, failed } = owner;
  const warnedOfSize = new Set<HostId>();

  function write(batch: Batch): void {
    const keys = batch.drafts.flatMap((draft) => draft.keysToRead());
    if (keys.length === 0) return mergeAndSend(batch, []);
    store.readExisting(keys, (error, found) => (error === null ? mergeAndSend(batch, found) : failed(error)));
  }

  function mergeAndSend(batch: Batch, existing: readonly (string | null)[]): void {
    const work = merge(batch, existing);
    for (let units = 0; units < UNPACED_UNITS; ) {
      const next = work.next();
      if (next.done === true) return send(batch);
      units += next.value;
    }
    const began = clock.monotonic();
    runWork(work, clock, owner.signal)
      .then(() => {
        send(batch);
        owner.mergedSlowly(clock.monotonic() - began);
      })
      .catch(failed);
  }

  /** @param existing one value for each key that `write` has read: first those of the first draft, then those of the second, and so on. */
  function* merge({ drafts }: Batch, existing: readonly (string | null)[]): Work<void> {
    let start = 0;
    for (const draft of drafts) {
      const end = start + draft.keysToRead().length;
      yield* draft.merge(existing.slice(start, end), shard.series.hosts.get(draft.host));
      start = end;
      if (draft.isTooLarge) warnOfSize(draft.host);
    }
  }

  function warnOfSize(host: HostId): void {
    if (warnedOfSize.has(host)) return;
    warnedOfSize.add(host);
    ports.warn(
      `Redis lacks data of ${host}: a second of its samples, or the list of its series, takes more than ${sizeText(limits.redis.rowBytesMax)}`,
    );
  }

  /** The encoder is shared by all shards, so this must not pause. */
  function send(batch: Batch): void {
    const { drafts, after } = batch;
    encoder.reset();
    const writes = drafts.map((draft) => {
      const record = shard.hosts.get(draft.host);
      return draft.write({ after, record, lastSeen: Math.floor(recent.lastSeenMs(draft.host) / 1000), encoder });
    });
    store.write({ cluster, term, now: expirySecond(writes, clock) }, writes, (error, refused) => {
      if (error !== null) return failed(error);
      owner.answered(batch, refused);
    });
  }

  return { write };
}

/**
 * The current second, by which the store expires rows. While the clock is in doubt, it gives only a range, and the newest rows of the hosts
 * choose a time in it. The start of the range would be safe, too, but after a long stop the hosts' indexes would grow for a day.
 */
function expirySecond(writes: readonly HostWrite[], clock: Clock): number {
  const { earliestMs, latestMs } = timeRange(clock);
  const shown = writes.reduce(
    (least, { rows: own }) => Math.min(least, own.at(-1)?.second ?? least),
    Number.POSITIVE_INFINITY,
  );
  const shownMs = Number.isFinite(shown) ? Math.min(shown * 1000, latestMs) : earliestMs;
  return Math.floor(Math.max(earliestMs, shownMs) / 1000);
}
