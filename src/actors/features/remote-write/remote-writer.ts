// Sends the rows of one shard to another system by Prometheus's remote write, while this broker leads the shard. Controlled by the chart in
// src/machines/row-writer.ts.
//
//   log of the shard ─▶ samples of a few seconds ─▶ requests ─▶ accepted ─▶ the position moves
//   files, if entries have left the log ──┘                                  └─ every few seconds ─▶ control group
//
// Invariants
//   1. Every row that passes the filter is sent at least once, or a warning says that it was not.
//   2. Rows are sent in the order of the log, and those from files in the order of time. A new leader starts at the saved position, so it may
//      repeat the last seconds.
//   3. After a failure, the same request is sent again. A receiver may have stored it, and would refuse new samples along with the repeated ones.
import { describeError, unavailable, VedetteError } from '../../../core/base/errors.ts';
import type { LogIndex, Millis, Term } from '../../../core/base/ids.ts';
import type { SentSamples } from '../../../core/data/history/found-series.ts';
import { limits } from '../../../core/base/limits.ts';
import {
  type FilteredLabels,
  type WriteRequest,
  WriteRequestDraft,
} from '../../../core/data/protocols/encode-write-request.ts';
import { SentSeries } from '../../../core/data/protocols/sent-series.ts';
import type { Clock, Timer } from '../../../streams/time/clock.ts';
import type { Inspector } from '../../../streams/charts/inspector.ts';
import type { Random } from '../../../streams/random.ts';
import { createPace } from '../../../streams/run-work.ts';
import type { BrokerHistory } from '../../storage/history/broker-history.ts';
import { runRowWriter } from '../../cluster/shard/run-row-writer.ts';
import type { Gap, ShardReader } from '../../cluster/shard/shard-reader.ts';
import type { ShardReaders } from '../../cluster/shard/shard-readers.ts';
import type { LedShardWriter } from '../../cluster/shard/shard-writers.ts';
import type { Shard } from '../../cluster/shard/shard.ts';
import { type FiledSamples, readFiledSamples, type Slice } from './filed-samples.ts';

/**
 * Sends an encoded WriteRequest. Rejects with INVALID_ARGUMENT if the receiver will never accept it. After other errors it is sent again, but not
 * before their `retryAfterMs`.
 */
export type SendWriteRequest = (body: Uint8Array) => Promise<void>;

/** The last entry that was sent, and the time before which all entries were sent. The time is 0 if it is not known. */
export type SentPosition = readonly [index: LogIndex, coveredMs: Millis];

export interface RemoteWriterPorts {
  readonly id: string;
  readonly shard: Shard;
  readonly readers: ShardReaders;
  /** Null if the broker keeps no history. */
  readonly history: Pick<BrokerHistory, 'samples' | 'hosts'> | null;
  readonly send: SendWriteRequest;
  readonly filtered: FilteredLabels | undefined;
  /** Resolves when `savedPosition` is up to date. After a restart, that takes a moment. */
  readonly caughtUp: () => Promise<void>;
  /** The position in the control group; null if remote write has just been turned on. */
  readonly savedPosition: () => SentPosition | null;
  readonly savePosition: (position: SentPosition) => void;
  readonly clock: Clock;
  readonly random: Random;
  readonly inspector: Inspector;
  readonly warn: (message: string) => void;
}

const { samplesPerRequest, collectMs, retryBaseMs, retryMaxMs } = limits.remoteWrite;

const positionOf = ({ position, coveredMs }: ShardReader): SentPosition => [position, coveredMs];

function rangeOf({ fromMs, toMs }: Gap): string {
  const [from, to] = [fromMs, toMs].map((time) => new Date(time).toISOString());
  return fromMs === 0 ? `before ${to}` : `from ${from} to ${to}`;
}

/** The requests of a draft that is complete. */
interface Outgoing {
  readonly requests: Iterator<WriteRequest, void>;
  /** The one that is being sent, or has failed. */
  current: WriteRequest | null;
  /** The position when all are sent. */
  readonly end: SentPosition | null;
}

/** The reading of a gap from the files. */
interface Filing {
  readonly files: FiledSamples;
  /** The slice that is being sent, and its next series. */
  slice: Slice | null;
  at: number;
  isReading: boolean;
}

const notSent = (shard: number, gap: Gap): string =>
  `remote write: rows of shard ${shard} ${rangeOf(gap)} were not sent: ${gap.reason}`;

export function createRemoteWriter(ports: RemoteWriterPorts): LedShardWriter {
  const { shard, readers, history, send, clock, random, warn } = ports;
  const term: Term = shard.raft.status.term;
  let reader: ShardReader | null = null;
  let position: SentPosition | null = null;
  const stopping = new AbortController();
  let sent = new SentSeries(0);
  let draft = new WriteRequestDraft();
  let outgoing: Outgoing | null = null;
  let filing: Filing | null = null;
  let timer: Timer | null = null;
  /** The timestamp of the oldest entry whose rows were read but not sent; null if there is none. */
  let waitingSince: Millis | null = null;
  let rows = 0;

  const machine = runRowWriter({
    id: ports.id,
    clock,
    random,
    inspector: ports.inspector,
    locate,
    take,
    write,
    backoff: { baseMs: retryBaseMs, maxMs: retryMaxMs },
  });
  const { sendEvent } = machine;

  /** Starts to read after the last entry that was sent. After a failure, the reader goes on where it is. */
  function locate(): void {
    if (position === null) return loadPosition();
    const [after, coveredMs] = position;
    reader ??= readers.open(shard.id, {
      from: { after, coveredMs },
      ready: () => sendEvent('newEntries'),
      failed: (error) => machine.fail(error),
    });
    clock.defer(() => sendEvent('located'));
  }

  function loadPosition(): void {
    ports.caughtUp().then(
      () => {
        if (stopping.signal.aborted) return;
        position = ports.savedPosition() ?? [shard.firstReadable - 1, 0];
        sent = new SentSeries(position[1]);
        locate();
      },
      (error: unknown) =>
        machine.fail(unavailable(`the cluster cannot say where to continue: ${describeError(error)}`)),
    );
  }

  /** Adds the next rows to the request. Tells the chart when the request is large or old enough to be sent. */
  function take(): void {
    if (reader === null) return;
    if (outgoing !== null) return sendEvent('taken');
    if (filing !== null) return takeFiled(filing);
    for (let next = reader.peek(); next !== null && draft.samples < samplesPerRequest; next = reader.peek()) {
      if (next.kind === 'entry') {
        sent.addEntry(next.entry, draft);
        if (draft.samples > 0) waitingSince ??= next.entry.stampMs;
      } else if (draft.samples > 0) return sendEvent('taken');
      // Without its start, a gap could mean the whole history.
      else if (history === null || next.gap.fromMs === 0) warn(notSent(shard.id, next.gap));
      else return beginFiles(history, next.gap);
      reader.take();
      // Move past a gap (entries that have left the log) now, so that it is not reported again if the next request fails.
      if (draft.samples === 0) position = positionOf(reader);
    }
    if (draft.samples >= samplesPerRequest) return sendEvent('taken');
    if (reader.isBehind) return reader.readMore();
    if (draft.samples === 0) {
      position = positionOf(reader);
      waitingSince = null;
      if (machine.failures() > 0) sendEvent('idle');
      return;
    }
    // The labels are sent once for all rows of a request, so a request has the rows of a few seconds.
    const waited = clock.now() - (waitingSince ?? 0);
    // If a clock was wrong, the time of an entry may be far ahead.
    if (waited >= collectMs || waited < -collectMs) sendEvent('taken');
    else
      timer ??= clock.after(collectMs - waited, () => {
        timer = null;
        sendEvent('newEntries');
      });
  }

  /** The reader stays before the gap until the files have been sent. */
  function beginFiles(files: Pick<BrokerHistory, 'samples' | 'hosts'>, gap: Gap): void {
    const startMs = sent.beginFiles(gap.fromMs);
    const { signal } = stopping;
    warn(
      `remote write: rows of shard ${shard.id} ${rangeOf(gap)} have left the log, and are sent from the history files; rows that arrived in that time, but are older than ${new Date(startMs).toISOString()}, are left out`,
    );
    waitingSince = gap.fromMs;
    filing = {
      files: readFiledSamples({ history: files, shard, gap, startMs, signal, pace: createPace(clock, signal) }),
      slice: null,
      at: 0,
      isReading: false,
    };
    takeFiled(filing);
  }

  function takeFiled(current: Filing): void {
    const { files, slice } = current;
    if (slice !== null) {
      const { found, endMs } = slice;
      if (found !== null)
        while (current.at < found.length && draft.samples < samplesPerRequest)
          sent.addFiled(found[current.at++] as SentSamples, draft);
      if (draft.samples > 0) return sendEvent('taken');
      current.slice = null;
      waitingSince = Math.min(Math.max(endMs, files.gap.fromMs), files.gap.toMs);
      if (position !== null) position = [position[0], waitingSince];
    }
    if (current.isReading) return;
    current.isReading = true;
    files.next().then(
      (next) => {
        Object.assign(current, { slice: next, at: 0, isReading: false });
        if (next?.lost) warn(notSent(shard.id, next.lost));
        if (next === null) endFiles();
        sendEvent('newEntries');
      },
      (error: unknown) => {
        current.isReading = false;
        if (!stopping.signal.aborted) machine.fail(unavailable(`the history cannot be read: ${describeError(error)}`));
      },
    );
  }

  function endFiles(): void {
    filing = null;
    reader?.take();
    if (reader !== null) position = positionOf(reader);
  }

  /** Sends the next request of the draft. */
  function write(): void {
    timer?.cancel();
    timer = null;
    if (outgoing === null) {
      const end = reader === null || filing !== null ? position : positionOf(reader);
      outgoing = { requests: draft.requests(ports.filtered), current: null, end };
      draft = new WriteRequestDraft();
    }
    const own = outgoing;
    const request = (own.current ??= own.requests.next().value ?? null);
    const settle = (): void => {
      own.current = own.requests.next().value ?? null;
      if (own.current === null) {
        outgoing = null;
        position = own.end;
        if (filing === null) waitingSince = null;
      }
      sendEvent('written');
    };
    if (request === null) return clock.defer(() => stopping.signal.aborted || settle());
    send(request.body).then(
      () => {
        rows += request.rows;
        settle();
      },
      (error: unknown) => {
        if (!(error instanceof VedetteError) || error.code !== 'INVALID_ARGUMENT') return machine.fail(error);
        const what = request.rows === 0 ? 'samples' : `${request.rows} rows`;
        warn(`remote write: ${what} of shard ${shard.id} were refused: ${error.message}`);
        settle();
      },
    );
  }

  function save(): void {
    if (position === null) return;
    const saved = ports.savedPosition();
    const isFurtherInFiles = filing !== null && position[0] === saved?.[0] && position[1] > saved[1];
    if (saved === null || position[0] > saved[0] || isFurtherInFiles) ports.savePosition(position);
  }

  return {
    shard,
    term,
    get problem() {
      return machine.reason();
    },
    get lagMs() {
      return waitingSince === null ? 0 : Math.max(0, clock.now() - waitingSince);
    },
    get isLagKnown() {
      return waitingSince !== null || reader?.isBehind === false;
    },
    get rows() {
      return rows;
    },
    wake: () => sendEvent('newEntries'),
    poll: save,
    stop() {
      stopping.abort();
      machine.stop();
      timer?.cancel();
      reader?.close();
      save();
    },
  };
}
