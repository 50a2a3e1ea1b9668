// Writes the rows of one shard's log to the history store. Controlled by the chart in src/machines/part-writer.ts.
//
//   log ──ShardReader──▶ where do parts end? ──▶ parts ──▶ store ──▶ their entries may leave the log
//
// A part is a range of entries that becomes one file (core/data/history/part-cutter.ts).
// All replicas cut the log at the same entries, so they store the same parts. A follower copies the leader's files if it can (part-copy.ts).
import { BehaviorSubject, filter, firstValueFrom, type Observable } from 'rxjs';
import { describeError, unavailable } from '../../../core/base/errors.ts';
import type { AppliedEntry } from '../../../core/data/model/frame.ts';
import { type HostEntry, createEntryFilter, timesOf } from '../../../core/data/history/host-entries.ts';
import type { Part } from '../../../core/data/history/files.ts';
import { LogSections } from '../../../core/data/history/log-sections.ts';
import { type CutEntry, IMPORT_PAUSE_MS, PartCutter } from '../../../core/data/history/part-cutter.ts';
import { joinTimes, NO_TIMES, type PartTimes, timesOfEntry } from '../../../core/data/history/part-times.ts';
import type { LogIndex, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { type PartWriterEffect, partWriterMachine } from '../../../machines/part-writer.ts';
import { backoffDelay } from '../../../streams/time/backoff.ts';
import type { Timer } from '../../../streams/time/clock.ts';
import { runMachine } from '../../../streams/charts/run-machine.ts';
import { type Pace, runPaced } from '../../../streams/run-work.ts';
import type { ShardReader } from '../../cluster/shard/shard-reader.ts';
import type { ShardReaders } from '../../cluster/shard/shard-readers.ts';
import type { Shard } from '../../cluster/shard/shard.ts';
import type { HistoryStore, PartCopy, RowSource } from './history-store.ts';
import { narrowed, rowsOfPart } from './log-rows.ts';
import type { WantedPart } from './part-copy.ts';
import type { Unstored } from './rows-in-memory.ts';
import type { ActorPorts } from '../../../streams/actor-ports.ts';

export interface ShardHistoryPorts extends ActorPorts {
  readonly id: string;
  readonly shard: Shard;
  readonly readers: ShardReaders;
  readonly store: HistoryStore;
  /** See `PartCutter`. */
  readonly partValuesMax: number;
  /** Resolves with null if this replica should write the part itself. */
  readonly copyPart: (part: WantedPart) => Promise<PartCopy | null>;
  /** Runs a write after those that were queued before. */
  readonly queueWrite: <T>(write: () => Promise<T>) => Promise<T>;
  readonly warn: (message: string) => void;
}

export interface ShardHistory {
  readonly shard: Shard;
  /** The reason why the last write failed; '' if it succeeded. */
  readonly problem: string;
  /** The number of parts that have ended, and are not stored yet. */
  readonly waitingParts: number;
  /** The most that the old samples in the log will add to the files (core/data/history/old-samples.ts). */
  waitingBytes(): number;
  /** The first entry with rows that are not stored yet; if there is none, the next entry to read. */
  readonly next: LogIndex;
  /** No sample that is older than this waits to be stored. */
  unstoredFromMs(): Millis;
  /** Reads new entries of the log. */
  follow(): void;
  /** Only an entry can end a part. If the hour of the current one is over and none has come, this makes the leader add one. */
  endHour(): void;
  /** The selected host entries that are not stored yet, in the order of the log. */
  recent(selection: Unstored, pace: Pace): Promise<readonly HostEntry[]>;
  stop(): void;
}

interface TimedPart extends Part, PartTimes {
  /** The first entry with rows. */
  readonly rowsFrom: LogIndex;
}

const { retryBaseMs: baseMs, retryMaxMs: maxMs, sectionValues, importWaitingParts } = limits.history;

/** A replica that reads the log after a deletion must end its parts where the others did before it. */
const WHOLE_LOG = { showsMoves: true, showsDeleted: true };

const valuesIn = (parts: readonly TimedPart[]): number => parts.reduce((sum, { values }) => sum + values, 0);

function cutEntryOf(entry: AppliedEntry, { values, oldestMs, oldBytes }: PartTimes): CutEntry {
  const { index, stampMs, isMove = false, imported, hasLongParts, rows, samples } = entry;
  const importedMs = imported && values > 0 ? oldestMs : undefined;
  // A sender of old samples may be waiting for the end of their part (history-room.ts).
  const live = hasLongParts === true && oldBytes === 0 ? [...rows, ...samples] : undefined;
  return { index, stampMs, values, isMove, importedMs, live };
}

async function selectFromLog(
  shard: Shard,
  parts: readonly Part[],
  selection: Unstored,
  pace: Pace,
): Promise<HostEntry[]> {
  const { hosts, startMs, endMs, wanted } = selection;
  // Sending all series to the child process would block this one for seconds if many parts are waiting.
  const select = createEntryFilter(wanted.hasSeries);
  const found: HostEntry[] = [];
  for (const part of parts.flatMap((whole) => narrowed(shard, whole, selection))) {
    const next = rowsOfPart(shard, part);
    for (let entries = await next(); entries !== null; entries = await next())
      for (const entry of entries) {
        const times = timesOf(entry);
        const isInRange = (times[0] ?? 0) <= endMs && (times[times.length - 1] ?? 0) >= startMs;
        const selected = isInRange && hosts.has(entry.host) ? await runPaced(select(entry), pace) : null;
        if (selected !== null) found.push(selected);
        const wait = pace(100);
        if (wait !== null) await wait;
      }
  }
  return found;
}

/** Like `rowsOfPart`, but it fails if entries are missing. */
function allRowsOf(shard: Shard, part: TimedPart, hasLost: () => boolean): RowSource {
  const read = rowsOfPart(shard, part, part.last);
  return async () => {
    if (!hasLost() && shard.firstReadable <= part.rowsFrom) return read();
    throw unavailable(`entries from ${part.rowsFrom} have left the log; other brokers store them`);
  };
}

/**
 * After a restart, the history is far behind. Queries wait for it, because each would otherwise read the same entries, and delay it.
 * @param progress the last entry that it has taken; infinity if it is not behind, or cannot read the log.
 */
const reached = (progress: Observable<LogIndex>, index: LogIndex): Promise<unknown> =>
  firstValueFrom(progress.pipe(filter((position) => position >= index)), { defaultValue: 0 });

/** The entries that the history has not seen yet. They may have old rows, too. */
const unseen = (reader: ShardReader | null): Part[] =>
  reader?.isBehind === true ? [{ first: reader.position + 1, last: reader.shard.appliedIndex }] : [];

export function createShardHistory(ports: ShardHistoryPorts): ShardHistory {
  const { shard, store, clock, random } = ports;
  // Entries that left the log before this broker kept a history are skipped: their rows are lost.
  const after = Math.max(store.storedThrough(shard.id), shard.firstReadable - 1);
  const cutter = new PartCutter(after, ports.partValuesMax);
  /** Parts that are not stored, oldest first. */
  const parts: TimedPart[] = [];
  const sections = new LogSections(sectionValues);
  /** The fields of `TimedPart` for the part that has not ended yet. */
  let rowsFrom: LogIndex = 0;
  let open = NO_TIMES;
  const oldestWaiting = () => Math.min(open.oldestMs, ...parts.map((part) => part.oldestMs));
  const progress = new BehaviorSubject<LogIndex>(Number.POSITIVE_INFINITY);
  let stopped = false;
  let retry: Timer | null = null;
  let readAgain: Timer | null = null;
  let importEnd: Timer | null = null;
  /** The first entry that left the log before it was read, because this broker has received a snapshot. */
  let firstLost: LogIndex | null = null;

  const machine = runMachine<typeof partWriterMachine, PartWriterEffect>(partWriterMachine, {
    id: ports.id,
    kind: 'history',
    input: undefined,
    clock,
    inspector: ports.inspector,
    onEffect(effect) {
      if (effect.type === 'write') return write();
      const delay = backoffDelay(effect.params.failures, { baseMs, maxMs }, random);
      retry = clock.after(delay, () => machine.send({ type: 'retry.due', at: clock.monotonic() }));
    },
  });

  const reader = ports.readers.open(shard.id, {
    from: { after, coveredMs: 0 },
    ...WHOLE_LOG,
    ready: follow,
    failed() {
      readAgain = clock.after(baseMs, follow);
      progress.next(Number.POSITIVE_INFINITY);
    },
  });

  function follow(): void {
    if (reader === null) return;
    store.progress(shard.id).noteDeletions();
    for (let next = reader.peek(); next !== null; next = reader.peek()) {
      const unread = reader.position + 1;
      reader.take();
      if (next.kind === 'gap') {
        if (shard.firstReadable > unread) firstLost ??= unread;
        continue;
      }
      const { index, imported } = next.entry;
      const times = timesOfEntry(next.entry);
      const { values, oldestMs } = times;
      const ended = cutter.take(cutEntryOf(next.entry, times));
      if (ended !== null) {
        parts.push({ ...ended, ...open, rowsFrom });
        open = NO_TIMES;
        machine.send({ type: 'ended', at: clock.monotonic() });
      }
      if (imported) awaitImportEnd();
      if (open.oldestMs === Number.POSITIVE_INFINITY) rowsFrom = index;
      open = joinTimes(open, times);
      if (values > 0) sections.add({ first: index, last: index, oldestMs, values }, cutter.first);
    }
    release();
    progress.next(reader.isBehind ? reader.position : Number.POSITIVE_INFINITY);
    if (reader.isBehind) reader.readMore();
  }

  /** Queries take four times as long while they read an import from the log. The second is for the difference between the clocks. */
  function awaitImportEnd(): void {
    importEnd?.cancel();
    importEnd = clock.after(IMPORT_PAUSE_MS + 1_000, endHour);
  }

  function endHour(): void {
    if (reader?.isBehind === false && cutter.endsAt(clock.now())) shard.markTime();
  }

  /** Stored entries, and entries without rows, may leave the log and snapshots. */
  function release(): void {
    const [oldest] = parts;
    const through = oldest === undefined && cutter.empty ? (reader?.position ?? 0) : (oldest ?? cutter).first - 1;
    if (firstLost === null && !stopped) store.progress(shard.id).settle(through);
    shard.release(through, oldestWaiting(), valuesIn(parts) >= importWaitingParts * ports.partValuesMax);
  }

  function write(): void {
    const [part] = parts;
    if (part === undefined) return;
    const rows = allRowsOf(shard, part, () => firstLost !== null);
    ports
      .copyPart(part)
      .then(async (copy) => stopped || ports.queueWrite(() => store.store(shard.id, part, rows, copy)))
      .then(
        () => {
          if (!stopped && machine.snapshot.context.reason !== '')
            ports.warn(`history files of shard ${shard.id} can be written again`);
          parts.shift();
          sections.remove(part);
          release();
          machine.send({ type: 'written', at: clock.monotonic() });
        },
        (error: unknown) => {
          const reason = describeError(error);
          if (!stopped && reason !== machine.snapshot.context.reason)
            ports.warn(`could not write a history file of shard ${shard.id}; its rows stay in the log: ${reason}`);
          machine.send({ type: 'failed', reason, at: clock.monotonic() });
        },
      );
  }

  return {
    shard,
    get problem() {
      return machine.snapshot.context.reason;
    },
    get waitingParts() {
      return parts.length;
    },
    waitingBytes: () => parts.reduce((sum, { oldBytes }) => sum + oldBytes, open.oldBytes),
    get next() {
      if (firstLost !== null) return firstLost;
      if (parts[0] !== undefined) return parts[0].rowsFrom;
      return open.oldestMs === Number.POSITIVE_INFINITY ? (reader?.position ?? 0) + 1 : rowsFrom;
    },
    unstoredFromMs() {
      follow();
      return reader?.isBehind === false ? oldestWaiting() : Number.NEGATIVE_INFINITY;
    },
    follow,
    endHour,
    async recent(selection, pace) {
      // The notification of the latest entries may still be on its way.
      follow();
      await reached(progress, shard.appliedIndex);
      return selectFromLog(shard, [...sections.before(selection.endMs + 1), ...unseen(reader)], selection, pace);
    },
    stop() {
      stopped = true;
      machine.stop();
      retry?.cancel();
      readAgain?.cancel();
      importEnd?.cancel();
      reader?.close();
      progress.complete();
    },
  };
}
