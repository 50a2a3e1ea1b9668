// Writes the rows of one shard from its log to a RowStore, while this broker leads it. Controlled by the chart in src/machines/row-writer.ts.
//
// Invariants
//   1. All entries up to `through` are written, except for hosts that another cluster writes; `locate` goes back for those. Some hosts may be
//      further ahead.
//   2. The reader is never behind `through`. If it is ahead, a batch is being gathered or written, has failed or was refused.
//
// A row is one value in the store, so each batch that adds to it writes it whole. The second of a large host arrives in hundreds of entries. So a
// batch with such a host grows, and waits a moment, until it has as many samples as the host has series. If the samples arrive slowly, it waits
// several times as long as the last merge took, so that writing the row again and again leaves most of the processor to ingest.
import { cached } from '../../../core/base/cached.ts';
import type { AppliedEntry } from '../../../core/data/model/frame.ts';
import type { ClusterId, HostId, LogIndex, Millis } from '../../../core/base/ids.ts';
import { isOwnHost } from '../../../core/data/model/own-hosts.ts';
import { limits } from '../../../core/base/limits.ts';
import { sizeText } from '../../../core/base/text/units.ts';
import type { Work } from '../../../core/base/work.ts';
import { type Timer, timeRange } from '../../../streams/time/clock.ts';
import { runWork } from '../../../streams/run-work.ts';
import { runRowWriter } from '../../cluster/shard/run-row-writer.ts';
import type { ShardReader } from '../../cluster/shard/shard-reader.ts';
import type { ShardReaders } from '../../cluster/shard/shard-readers.ts';
import type { LedShardWriter } from '../../cluster/shard/shard-writers.ts';
import { lastSeenOf, type Shard } from '../../cluster/shard/shard.ts';
import { HostDraft } from './host-draft.ts';
import type { RowEncoder } from './row-json.ts';
import type { HostWrite, RefusedWrite, RowPosition, RowStore } from './row-store.ts';
import { WriterLag } from './writer-lag.ts';
import { blockedHost, withUnknownIndex, type WrittenHost, writtenUpTo } from './written-host.ts';
import type { ActorPorts } from '../../../streams/actor-ports.ts';

export interface ShardWriterPorts extends ActorPorts {
  readonly id: string;
  readonly cluster: ClusterId;
  readonly shard: Shard;
  readonly readers: ShardReaders;
  readonly store: RowStore;
  readonly ttlMs: Millis;
  readonly encoder: RowEncoder;
  readonly warn: (message: string) => void;
}

export interface ShardWriter extends LedShardWriter {
  /** The last entry whose rows of this host should be in the store; null if unknown, or if there are none; -1 just after a refused write. */
  indexOf(host: HostId): LogIndex | null;
  /** Calls `done(true)` when everything applied so far is written, or `done(false)` after a timeout. Never synchronously. */
  caughtUp(done: (isWritten: boolean) => void): void;
}

const {
  batchValues,
  gatherMaxMs,
  gatherSeriesPerMs,
  restFactor,
  restSeriesPerMs,
  rowBytesMax,
  retryBaseMs,
  writeRetryMaxMs,
  otherSilentMs,
  catchUpMs,
} = limits.redis;

/** A changed host record counts as this many values towards the size of a batch. */
const CHANGE_VALUES = 10;

/** Less work than this, a few milliseconds, is done at once. */
const UNPACED_UNITS = 200_000;

/** A batch that may still grow. */
interface Gathered {
  readonly drafts: Map<HostId, HostDraft>;
  values: number;
  /** The active series of the largest host that it has records of. */
  series: number;
  /** The monotonic time at which it began. */
  readonly since: Millis;
}

interface Batch {
  readonly hosts: readonly HostDraft[];
  readonly after: LogIndex;
}

export function createShardWriter(ports: ShardWriterPorts): ShardWriter {
  const { cluster, shard, readers, store, ttlMs, encoder, clock, random } = ports;
  const { term } = shard.raft.status;
  const hosts = new Map<HostId, WrittenHost>();
  const waiting = new Set<() => void>();
  let reader: ShardReader | null = null;
  let through: LogIndex = 0;
  let gathered: Gathered | null = null;
  let gatherTimer: Timer | null = null;
  /** The monotonic time until which a batch with a part of a large host waits for more. */
  let restUntil: Millis = 0;
  let batch: Batch = { hosts: [], after: 0 };
  const stopping = new AbortController();
  const warnedOfSize = new Set<HostId>();
  const lag = new WriterLag(clock);
  let rows = 0;
  let otherCluster = '';

  /** Rows up to this time have expired. */
  const oldest = (): Millis => timeRange(clock).earliestMs - ttlMs;

  const lastSeen = (host: HostId): Millis => lastSeenOf(shard, host, timeRange(clock).latestMs);
  /** True if the host has rows that have not expired. Brokers are left out: programs that read Redis expect only monitored hosts. */
  const isRecent = (host: HostId): boolean => !isOwnHost(host) && lastSeen(host) > oldest();

  const machine = runRowWriter({
    id: ports.id,
    clock,
    random,
    inspector: ports.inspector,
    locate,
    take,
    write,
    backoff: { baseMs: retryBaseMs, maxMs: writeRetryMaxMs },
  });
  const { sendEvent } = machine;

  function fail(error: unknown): void {
    if (stopping.signal.aborted) return;
    lag.noteWaiting();
    machine.fail(error);
  }

  /** Asks the store up to which entry each host is written, and continues from there. Hosts that are gone are forgotten here. */
  function locate(): void {
    gathered = null;
    const hostIds = [...new Set([...shard.hosts.keys(), ...hosts.keys()])].filter(isRecent);
    // A host that first appears after this point has rows only in later entries.
    const applied = shard.appliedIndex;
    store.positions(cluster, hostIds, (error, positions) => {
      if (error !== null) return fail(error);
      resumeFrom(reader === null ? applied : through, hostIds, positions);
      sendEvent('located');
    });
  }

  /** @param latest all entries up to this one are written, unless the positions show that some are not. */
  function resumeFrom(latest: LogIndex, hostIds: readonly HostId[], positions: readonly (RowPosition | null)[]): void {
    const first = Math.max(shard.indexAt(oldest()), shard.firstReadable);
    let from = latest;
    const before = new Map(hosts);
    hosts.clear();
    hostIds.forEach((host, at) => {
      const position = positions[at] ?? null;
      const known = before.get(host);
      const isUnchanged = known?.blockedUntil === 0 && known.index === (position?.index ?? null);
      if (known !== undefined && (isUnchanged || known.blockedUntil > clock.monotonic())) {
        hosts.set(host, { ...known, done: Math.max(known.done, through) });
        return;
      }
      // If the writer has followed the log until now, it has seen every host, so an unknown host has no earlier rows.
      const written = writtenUpTo(position, known === undefined && reader !== null ? latest : first - 1);
      hosts.set(host, written);
      from = Math.min(from, written.done);
    });
    otherCluster = [...hosts.values()].find((host) => host.otherCluster !== '')?.otherCluster ?? '';
    if (reader !== null && reader.position === through && from === through) return;
    lag.noteWaiting();
    if (from < through) lag.isKnown = false;
    reader?.close();
    through = from;
    reader = readers.open(shard.id, {
      from: { after: from, coveredMs: 0 },
      ready: () => sendEvent('newEntries'),
      failed: fail,
    });
  }

  /** Starts a batch with the next entries of the log. Entries that are already written do not count towards its size. */
  function take(): void {
    if (reader === null) return;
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
    if (next.drafts.size > 0) {
      const waitMs = gatherUntil(next) - clock.monotonic();
      if (next.values < next.series && (reader.isBehind || waitMs > 0)) return gatherMore(next, waitMs);
      batch = { hosts: [...next.drafts.values()], after: reader.position };
      return sendEvent('taken');
    }
    through = reader.position;
    if (reader.isBehind) return reader.readMore();
    lag.noteOldest(null);
    if (machine.failures() > 0) sendEvent('idle');
    for (const check of [...waiting]) check();
  }

  function gatherUntil({ since, series }: Gathered): Millis {
    const usual = since + Math.min(gatherMaxMs, series / gatherSeriesPerMs);
    return Math.max(usual, Math.min(restUntil, since + series / restSeriesPerMs));
  }

  function gatherMore(next: Gathered, waitMs: Millis): void {
    gathered = next;
    gatherTimer?.cancel();
    if (reader?.isBehind === true) reader.readMore();
    else gatherTimer = clock.after(Math.ceil(waitMs), () => sendEvent('newEntries'));
  }

  /** Adds the unwritten rows of an entry to the drafts. */
  function addEntry(entry: AppliedEntry, next: Gathered): void {
    const draftOf = (host: HostId): HostDraft | null => {
      const known = hosts.get(host);
      if ((known?.done ?? 0) >= entry.index || !isRecent(host)) return null;
      return cached(next.drafts, host, () => new HostDraft(host, known ?? writtenUpTo(null, 0)));
    };
    for (const block of entry.rows) {
      const draft = draftOf(block.host);
      if (draft === null) continue;
      draft.add(block, oldest() / 1000);
      next.values += block.packed.length / 8;
    }
    for (const record of entry.samples) {
      const draft = draftOf(record.host);
      if (draft === null) continue;
      draft.addSamples(record, oldest() / 1000);
      next.values += record.values.length;
      next.series = Math.max(next.series, shard.series.hosts.get(record.host)?.activeSeries ?? 0);
    }
    for (const { host } of entry.hosts) if (draftOf(host) !== null) next.values += CHANGE_VALUES;
  }

  function write(): void {
    const keys = batch.hosts.flatMap((draft) => draft.keysToRead());
    if (keys.length === 0) return writeWith([]);
    store.readExisting(keys, (error, found) => (error === null ? writeWith(found) : fail(error)));
  }

  function writeWith(existing: readonly (string | null)[]): void {
    const work = mergeAll(existing);
    for (let units = 0; units < UNPACED_UNITS; ) {
      const next = work.next();
      if (next.done === true) return send();
      units += next.value;
    }
    const began = clock.monotonic();
    runWork(work, clock, stopping.signal)
      .then(() => {
        send();
        restUntil = Math.max(restUntil, clock.monotonic() + restFactor * (clock.monotonic() - began));
      })
      .catch(fail);
  }

  function* mergeAll(existing: readonly (string | null)[]): Work<void> {
    let at = 0;
    for (const draft of batch.hosts) {
      const { host } = draft;
      yield* draft.merge(existing.slice(at, (at += draft.keysToRead().length)), shard.series.hosts.get(host));
      if (!draft.isTooLarge || warnedOfSize.has(host)) continue;
      warnedOfSize.add(host);
      ports.warn(
        `Redis lacks data of ${host}: a second of its samples, or the list of its series, takes more than ${sizeText(rowBytesMax)}`,
      );
    }
  }

  /** The encoder is shared by all shards, so this must not pause. */
  function send(): void {
    const { hosts: drafts, after } = batch;
    encoder.reset();
    const writes = drafts.map((draft) => {
      const record = shard.hosts.get(draft.host);
      return draft.write({ after, record, lastSeen: Math.floor(lastSeen(draft.host) / 1000), encoder });
    });
    store.write({ cluster, term, now: expirySecond(writes) }, writes, (error, refused) => {
      if (error !== null) return fail(error);
      settle(refused);
    });
  }

  /**
   * While the clock is in doubt, the rows show what time it is. The earliest possible time alone would be safe, too, but after a long stop
   * the hosts' indexes would grow for a day.
   */
  function expirySecond(writes: readonly HostWrite[]): number {
    const { earliestMs, latestMs } = timeRange(clock);
    const shown = writes.reduce(
      (least, { rows: own }) => Math.min(least, own.at(-1)?.second ?? least),
      Number.POSITIVE_INFINITY,
    );
    const shownMs = Number.isFinite(shown) ? Math.min(shown * 1000, latestMs) : earliestMs;
    return Math.floor(Math.max(earliestMs, shownMs) / 1000);
  }

  function settle(refused: readonly RefusedWrite[]): void {
    const others = new Map(refused.map((refusal) => [refusal.host, refusal.otherCluster]));
    let isLost = false;
    for (const draft of batch.hosts) {
      const other = others.get(draft.host);
      if (other === undefined) {
        hosts.set(draft.host, draft.written(batch.after));
        rows += draft.rowCount;
      } else if (other === '') {
        hosts.set(draft.host, withUnknownIndex(draft.written(batch.after)));
        isLost = true;
        lag.isKnown = false;
      } else {
        otherCluster = other;
        hosts.set(draft.host, blockedHost(clock.monotonic() + otherSilentMs, other));
      }
    }
    // `through` must not advance, or queries would read from a store that lacks rows.
    if (isLost) return sendEvent('refused');
    through = batch.after;
    batch = { hosts: [], after: through };
    for (const check of [...waiting]) check();
    sendEvent('written');
  }

  return {
    shard,
    term,
    indexOf: (host) => hosts.get(host)?.index ?? null,
    get problem() {
      const reason = machine.reason();
      if (reason !== '' || otherCluster === '') return reason;
      return `cluster ${otherCluster} writes to the same hosts; give each cluster its own prefix (?prefix=)`;
    },
    get lagMs() {
      return lag.ms();
    },
    get isLagKnown() {
      return lag.isKnown;
    },
    get rows() {
      return rows;
    },
    wake() {
      lag.noteWaiting();
      sendEvent('newEntries');
    },
    poll: () => sendEvent('check.due'),
    caughtUp(done) {
      const target = shard.appliedIndex;
      const end = (isWritten: boolean): void => {
        timer.cancel();
        waiting.delete(check);
        done(isWritten);
      };
      const check = (): void => {
        if (through >= target) end(true);
      };
      const timer = clock.after(catchUpMs, () => end(false));
      waiting.add(check);
      clock.defer(() => {
        sendEvent('newEntries');
        check();
      });
    },
    stop() {
      machine.stop();
      stopping.abort();
      gatherTimer?.cancel();
      reader?.close();
      hosts.clear();
    },
  };
}
