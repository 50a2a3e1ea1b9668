// Sends the rows of one shard to another system by Prometheus's remote write, while this broker leads the shard. Controlled by the chart in
// src/machines/row-writer.ts.
//
//   log of the shard ─▶ rows of a few seconds ─▶ one request ─▶ accepted ─▶ the position moves
//                                                                            └─ every few seconds ─▶ control group
//
// Invariants
//   1. Every row is sent at least once, or a warning says that it was not.
//   2. Rows are sent in the order of the log. A new leader starts at the saved position, so it may repeat the last seconds.
import { describeError, unavailable, VedetteError } from '../../core/errors.ts';
import type { LogIndex, Millis, Term } from '../../core/ids.ts';
import { rowsOfEntry } from '../../core/series/sample-record.ts';
import { limits } from '../../core/limits.ts';
import { WriteRequestDraft } from '../../core/protocols/encode-write-request.ts';
import type { Clock, Timer } from '../../streams/clock.ts';
import type { Inspector } from '../../streams/inspector.ts';
import type { Random } from '../../streams/random.ts';
import { runRowWriter } from '../shard/run-row-writer.ts';
import type { Gap, ShardReader } from '../shard/shard-reader.ts';
import type { ShardReaders } from '../shard/shard-readers.ts';
import type { LedShardWriter } from '../shard/shard-writers.ts';
import type { Shard } from '../shard/shard.ts';

/** Sends an encoded WriteRequest. Rejects with INVALID_ARGUMENT if the receiver will never accept it. After other errors it is sent again. */
export type SendWriteRequest = (body: Uint8Array) => Promise<void>;

/** The last entry that was sent, and the time before which all entries were sent. The time is 0 if it is not known. */
export type SentPosition = readonly [index: LogIndex, coveredMs: Millis];

export interface RemoteWriterPorts {
  readonly id: string;
  readonly shard: Shard;
  readonly readers: ShardReaders;
  readonly send: SendWriteRequest;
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

export function createRemoteWriter(ports: RemoteWriterPorts): LedShardWriter {
  const { shard, readers, send, clock, random, warn } = ports;
  const term: Term = shard.raft.status.term;
  let reader: ShardReader | null = null;
  let position: SentPosition | null = null;
  let stopped = false;
  let draft = new WriteRequestDraft();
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

  /** Starts to read after the last entry that was sent. */
  function locate(): void {
    if (position === null) return loadPosition();
    const [after, coveredMs] = position;
    draft = new WriteRequestDraft();
    reader?.close();
    reader = readers.open(shard.id, {
      from: { after, coveredMs },
      ready: () => sendEvent('newEntries'),
      failed: (error) => machine.fail(error),
    });
    clock.defer(() => sendEvent('located'));
  }

  function loadPosition(): void {
    ports.caughtUp().then(
      () => {
        if (stopped) return;
        position = ports.savedPosition() ?? [shard.firstReadable - 1, 0];
        locate();
      },
      (error: unknown) =>
        machine.fail(unavailable(`the cluster cannot say where to continue: ${describeError(error)}`)),
    );
  }

  /** Adds the next rows to the request. Tells the chart when the request is large or old enough to be sent. */
  function take(): void {
    if (reader === null) return;
    for (let next = reader.peek(); next !== null && draft.samples < samplesPerRequest; next = reader.peek()) {
      if (next.kind === 'gap') warnOf(next.gap);
      else {
        if (next.entry.rows.length + next.entry.samples.length > 0) waitingSince ??= next.entry.stampMs;
        for (const block of rowsOfEntry(next.entry)) draft.add(block);
      }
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

  function warnOf({ fromMs, toMs, reason }: Gap): void {
    const [from, to] = [fromMs, toMs].map((time) => new Date(time).toISOString());
    const range = fromMs === 0 ? `before ${to}` : `from ${from} to ${to}`;
    warn(`remote write: rows of shard ${shard.id} ${range} were not sent: ${reason}`);
  }

  function write(): void {
    timer?.cancel();
    timer = null;
    const sent = draft;
    const end = reader === null ? position : positionOf(reader);
    const settle = (): void => {
      draft = new WriteRequestDraft();
      position = end;
      waitingSince = null;
      sendEvent('written');
    };
    send(sent.encode()).then(
      () => {
        rows += sent.rows;
        settle();
      },
      (error: unknown) => {
        if (!(error instanceof VedetteError) || error.code !== 'INVALID_ARGUMENT') return machine.fail(error);
        warn(`remote write: ${sent.rows} rows of shard ${shard.id} were refused: ${error.message}`);
        settle();
      },
    );
  }

  function save(): void {
    if (position === null) return;
    const saved = ports.savedPosition();
    if (saved === null || position[0] > saved[0]) ports.savePosition(position);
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
    get rows() {
      return rows;
    },
    wake: () => sendEvent('newEntries'),
    poll: save,
    stop() {
      stopped = true;
      machine.stop();
      timer?.cancel();
      reader?.close();
      save();
    },
  };
}
