// Writes the rows of one shard from its log to a RowStore, while this broker leads it. Controlled by the chart in src/machines/row-writer.ts.
//
// Invariants
//   1. All entries up to `through` are written, except for hosts that another cluster writes; `locate` goes back for those. Some hosts may be
//      further ahead.
//   2. The reader is never behind `through`. If it is ahead, a batch is being written, has failed or was refused.
import { cached } from '../../core/cached.ts';
import type { AppliedEntry } from '../../core/frame.ts';
import type { ClusterId, HostId, LogIndex, Millis } from '../../core/ids.ts';
import { isOwnHost } from '../../core/own-hosts.ts';
import { rowsOfEntry } from '../../core/series/sample-record.ts';
import { limits } from '../../core/limits.ts';
import { type Clock, timeRange } from '../../streams/clock.ts';
import type { Inspector } from '../../streams/inspector.ts';
import type { Random } from '../../streams/random.ts';
import { runRowWriter } from '../shard/run-row-writer.ts';
import type { ShardReader } from '../shard/shard-reader.ts';
import type { ShardReaders } from '../shard/shard-readers.ts';
import type { LedShardWriter } from '../shard/shard-writers.ts';
import { lastSeenOf, type Shard } from '../shard/shard.ts';
import { HostDraft } from './host-draft.ts';
import type { RowEncoder } from './row-json.ts';
import { type RefusedWrite, type RowPosition, type RowStore, type HostWrite } from './row-store.ts';
import { blockedHost, withUnknownIndex, type WrittenHost, writtenUpTo } from './written-host.ts';

export interface ShardWriterPorts {
  readonly id: string;
  readonly cluster: ClusterId;
  readonly shard: Shard;
  readonly readers: ShardReaders;
  readonly store: RowStore;
  readonly ttlMs: Millis;
  readonly encoder: RowEncoder;
  readonly clock: Clock;
  readonly random: Random;
  readonly inspector: Inspector;
}

export interface ShardWriter extends LedShardWriter {
  /** The last entry whose rows of this host should be in the store; null if unknown, or if there are none; -1 just after a refused write. */
  indexOf(host: HostId): LogIndex | null;
  /** Calls `done(true)` when everything applied so far is written, or `done(false)` after a timeout. Never synchronously. */
  caughtUp(done: (isWritten: boolean) => void): void;
}

const { batchValues, retryBaseMs, writeRetryMaxMs, otherSilentMs, catchUpMs } = limits.redis;

/** A changed host record counts as this many values towards the size of a batch. */
const CHANGE_VALUES = 10;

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
  let batch: Batch = { hosts: [], after: 0 };
  /** The time at which the oldest unwritten entry was committed; null if all are written. */
  let waitingSince: Millis | null = clock.now();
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
    noteWaiting();
    machine.fail(error);
  }

  function noteWaiting(): void {
    waitingSince ??= clock.now();
  }

  /** Asks the store up to which entry each host is written, and continues from there. */
  function locate(): void {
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
    noteWaiting();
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
    const drafts = new Map<HostId, HostDraft>();
    let values = 0;
    let oldestMs = 0;
    for (let next = reader.peek(); next !== null && values < batchValues; next = reader.peek()) {
      if (next.kind === 'entry') {
        if (drafts.size === 0) oldestMs = next.entry.stampMs;
        values += addEntry(next.entry, drafts);
      }
      reader.take();
    }
    if (drafts.size > 0) {
      waitingSince = oldestMs;
      batch = { hosts: [...drafts.values()], after: reader.position };
      return sendEvent('taken');
    }
    through = reader.position;
    if (reader.isBehind) return reader.readMore();
    waitingSince = null;
    if (machine.failures() > 0) sendEvent('idle');
    for (const check of [...waiting]) check();
  }

  /** Adds the unwritten rows of an entry to the drafts. @returns the number of values. */
  function addEntry(entry: AppliedEntry, drafts: Map<HostId, HostDraft>): number {
    const { index, hosts: changes } = entry;
    let values = 0;
    const draftOf = (host: HostId): HostDraft | null => {
      const known = hosts.get(host);
      if ((known?.done ?? 0) >= index || !isRecent(host)) return null;
      return cached(drafts, host, () => new HostDraft(host, known ?? writtenUpTo(null, 0)));
    };
    for (const block of rowsOfEntry(entry)) {
      const draft = draftOf(block.host);
      if (draft === null) continue;
      draft.add(block, oldest() / 1000);
      values += block.packed.length / 8;
    }
    for (const { host } of changes) if (draftOf(host) !== null) values += CHANGE_VALUES;
    return values;
  }

  function write(): void {
    const keys = batch.hosts.flatMap((draft) => draft.keysToRead());
    if (keys.length === 0) return writeWith([]);
    store.readExisting(keys, (error, found) => (error === null ? writeWith(found) : fail(error)));
  }

  function writeWith(existing: readonly (string | null)[]): void {
    const { hosts: drafts, after } = batch;
    let at = 0;
    encoder.reset();
    const writes = drafts.map((draft) => {
      const own = existing.slice(at, (at += draft.keysToRead().length));
      const record = shard.hosts.get(draft.host);
      return draft.write({ after, record, lastSeen: Math.floor(lastSeen(draft.host) / 1000), existing: own, encoder });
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
      } else {
        otherCluster = other;
        hosts.set(draft.host, blockedHost(clock.monotonic() + otherSilentMs, other));
      }
    }
    // `through` must not advance, or queries would read from a store that lacks rows.
    if (isLost) return sendEvent('refused');
    through = batch.after;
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
      return waitingSince === null ? 0 : Math.max(0, clock.now() - waitingSince);
    },
    get rows() {
      return rows;
    },
    wake() {
      noteWaiting();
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
      reader?.close();
      hosts.clear();
    },
  };
}
