// Gathers the next entries of a shard's log into a batch for the store.
//
// A row is one value in the store, so each batch that adds to it writes it whole. One second of a large host arrives in hundreds of entries. So a
// batch with such a host grows, and waits a moment, until it has as many samples as the host has series. If the samples arrive slowly, it waits
// several times as long as the last merge took, so that writing the row again and again leaves most of the processor to ingest.
import type { HostId, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { AppliedEntry } from '../../../core/data/model/frame.ts';
import type { Clock, Timer } from '../../../streams/time/clock.ts';
import type { ShardReader } from '../../cluster/shard/shard-reader.ts';
import type { Shard } from '../../cluster/shard/shard.ts';
import { type Batch, HostDraft } from './host-draft.ts';
import type { HostPositions } from './host-positions.ts';
import type { RecentHosts } from './recent-hosts.ts';
import type { WriterLag } from './writer-lag.ts';
import { writtenUpTo } from './written-host.ts';

interface BatchGatherer {
  /**
   * Takes the next entries from the reader. Entries that are already written do not count towards the size of the batch.
   * @returns `growing` if the batch waits for more entries, and `empty` if the entries had nothing to write.
   */
  take(reader: ShardReader): Batch | 'growing' | 'empty';
  /** Drops the batch that is growing. */
  discard(): void;
  /** Lets the next batch with a large host wait longer, because a merge took this long. */
  restAfter(mergeMs: Millis): void;
  stop(): void;
}

interface BatchGathererPorts {
  readonly shard: Shard;
  readonly clock: Clock;
  readonly hosts: Pick<HostPositions, 'get'>;
  readonly recent: RecentHosts;
  readonly lag: WriterLag;
  /** Called when a growing batch has waited long enough. */
  readonly ready: () => void;
}

const { batchValues, gatherMaxMs, gatherSeriesPerMs, restFactor, restSeriesPerMs } = limits.redis;

/** A changed host record counts as this many values towards the size of a batch. */
const CHANGE_VALUES = 10;

/** A batch that may still grow. */
interface Gathered {
  readonly drafts: Map<HostId, HostDraft>;
  values: number;
  /** The active series of the largest host that it has records of. */
  series: number;
  /** The monotonic time at which it began. */
  readonly since: Millis;
}

export function createBatchGatherer({ shard, clock, hosts, recent, lag, ready }: BatchGathererPorts): BatchGatherer {
  let gathered: Gathered | null = null;
  let timer: Timer | null = null;
  /** The monotonic time until which a batch with a part of a large host waits for more. */
  let restUntil: Millis = 0;

  function take(reader: ShardReader): Batch | 'growing' | 'empty' {
    const next: Gathered = gathered ?? { drafts: new Map(), values: 0, series: 0, since: clock.monotonic() };
    gathered = null;
    const isFull = () => next.values >= Math.max(batchValues, next.series);
    for (let reading = reader.peek(); reading !== null && !isFull(); reading = reader.peek()) {
      if (reading.kind === 'entry') {
        const isFirst = next.drafts.size === 0;
        addEntry(reading.entry, next);
        if (isFirst && next.drafts.size > 0) lag.noteOldest(reading.entry.stampMs);
      }
      reader.take();
    }
    if (next.drafts.size === 0) return 'empty';
    const waitMs = gatherUntil(next) - clock.monotonic();
    const waitsForMore = next.values < next.series && (reader.isBehind || waitMs > 0);
    if (!waitsForMore) return { drafts: [...next.drafts.values()], after: reader.position };
    gathered = next;
    timer?.cancel();
    if (reader.isBehind) reader.readMore();
    else timer = clock.after(Math.ceil(waitMs), ready);
    return 'growing';
  }

  function gatherUntil({ since, series }: Gathered): Millis {
    const usual = since + Math.min(gatherMaxMs, series / gatherSeriesPerMs);
    return Math.max(usual, Math.min(restUntil, since + series / restSeriesPerMs));
  }

  /** Adds the unwritten rows of an entry to the drafts. */
  function addEntry(entry: AppliedEntry, next: Gathered): void {
    const draftOf = (host: HostId): HostDraft | null => {
      const known = hosts.get(host);
      if ((known?.done ?? 0) >= entry.index || !recent.has(host)) return null;
      const deletedAt = shard.hosts.get(host)?.forgottenIndex ?? 0;
      let draft = next.drafts.get(host);
      // The host may have been deleted while the batch grew.
      if (draft?.deletedAt !== deletedAt) {
        draft = new HostDraft(host, known ?? writtenUpTo(null, 0), deletedAt);
        next.drafts.set(host, draft);
      }
      return draft;
    };
    for (const block of entry.rows) {
      const draft = draftOf(block.host);
      if (draft === null) continue;
      draft.add(block, recent.expiredMs() / 1000);
      next.values += block.packed.length / 8;
    }
    for (const record of entry.samples) {
      const draft = draftOf(record.host);
      if (draft === null) continue;
      draft.addSamples(record, recent.expiredMs() / 1000);
      next.values += record.values.length;
      next.series = Math.max(next.series, shard.series.hosts.get(record.host)?.activeSeries ?? 0);
    }
    for (const { host } of entry.hosts) if (draftOf(host) !== null) next.values += CHANGE_VALUES;
  }

  return {
    take,
    discard() {
      gathered = null;
    },
    restAfter(mergeMs) {
      restUntil = Math.max(restUntil, clock.monotonic() + restFactor * mergeMs);
    },
    stop: () => timer?.cancel(),
  };
}
