// Viewers (subscriptions of browsers) with the same request share one stream from the brokers. Its newest messages are kept, and each
// viewer reads them at its own pace.
//
//   broker ──▶ shared stream ──▶ | … | 41 | 42 | 43 |        kept for a few seconds
//                                       ▲         ▲
//                                   slow viewer   the others: each message as it comes
//
//   A viewer that wants older rows, or is slower than that:
//   broker ──▶ its own stream, from its cursor up to message 43 ──▶ then the shared stream, from 44
//
// Invariants
//   1. A viewer gets everything after its cursor once, in order, except the rows that a broker leaves out with `latest`. Its own stream
//      ends exactly where it continues with the shared one.
//   2. A slow viewer never delays the shared stream. Messages are removed whether all viewers have read them or not.
import type { VedetteError } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import { vedette } from '../../../core/data/proto/proto.ts';
import type { Source } from '../../../streams/sink.ts';
import { selectionKey } from '../../query/subscriptions/selection.ts';
import type { BrokerPool } from '../brokers/broker-pool.ts';
import type { SubscribeMessage } from './browser-messages.ts';
import { type ReconnectingStream, openReconnectingStream } from './reconnecting-stream.ts';
import { createPushWriter, type Push, type PushWriter } from './push.ts';
import { SharedReader } from './shared-reader.ts';
import type { ActorPorts } from '../../../streams/actor-ports.ts';

/** The part of a request that decides the stream: viewers with equal parameters share one. */
export type StreamParams = Pick<SubscribeMessage, 'hosts' | 'metrics' | 'labels' | 'delivery' | 'maxRateHz' | 'events'>;

/** The start of a viewer's rows: after a cursor, or this long ago. */
export type StreamStart = Pick<vedette.v1.ISubscribeRequest, 'cursor' | 'backfillMs'>;

export function subscribeRequestOf(params: StreamParams): vedette.v1.ISubscribeRequest {
  const { hosts, metrics, labels, delivery, maxRateHz, events } = params;
  const { EVERY, LATEST } = vedette.v1.Delivery;
  const selection = { hostIds: hosts, metrics, ...(labels && { labelFilters: labels }) };
  return { ...selection, maxRateHz, events, delivery: delivery === 'every' ? EVERY : LATEST };
}

export interface SharedStreams {
  read(params: StreamParams, from: StreamStart): Source<Push>;
  /** The number of shared streams. */
  readonly count: number;
  stop(): void;
}

export interface SharedStreamsPorts extends ActorPorts {
  readonly pool: Pick<BrokerPool, 'brokers' | 'subscribe'>;
}

export function createSharedStreams(ports: SharedStreamsPorts): SharedStreams {
  const streams = new Map<string, SharedStream>();
  let streamNumber = 0;
  let schemaNumber = 0;
  const newWriter = () => createPushWriter(() => ++schemaNumber);

  function streamOf(params: StreamParams): SharedStream {
    const { hosts, metrics, labels = {}, delivery, maxRateHz, events } = params;
    const key = JSON.stringify([selectionKey(hosts, metrics, labels), delivery, maxRateHz, events]);
    const existing = streams.get(key);
    if (existing !== undefined) return existing;
    const ended = () => {
      if (streams.get(key) === stream) streams.delete(key);
    };
    const stream = new SharedStream({
      ...ports,
      params,
      newWriter,
      machineId: `dashboard/stream/${++streamNumber}`,
      ended,
    });
    streams.set(key, stream);
    return stream;
  }

  return {
    read: (params, from) => streamOf(params).read(from),
    get count() {
      return streams.size;
    },
    stop() {
      for (const stream of [...streams.values()]) stream.close();
    },
  };
}

interface SharedStreamPorts extends SharedStreamsPorts {
  readonly params: StreamParams;
  readonly newWriter: () => PushWriter;
  /** The id of the stream's statechart: dashboard/stream/N. */
  readonly machineId: string;
  /** Called when the stream has ended: its last reader has left, or the request was refused. */
  readonly ended: () => void;
}

const { keptMs, keptBytes } = limits.dashboard;

/** One stream from the brokers, with its newest messages. */
export class SharedStream {
  readonly #ports: SharedStreamPorts;
  readonly #writer: PushWriter;
  readonly #stream: ReconnectingStream;
  readonly #readers = new Set<SharedReader>();
  #kept: { readonly push: Push; readonly atMs: number }[] = [];
  #keptBytes = 0;
  /** The number of the first message that is kept. */
  #firstKept = 0;
  /** The number of the first message since the stream was last opened, or retired schemas. `firstMessage` lacks those of earlier ones. */
  #firstSinceOpen = 0;
  #cursor = '';

  constructor(ports: SharedStreamPorts) {
    this.#ports = ports;
    this.#writer = ports.newWriter();
    const { machineId, clock, random, inspector, pool } = ports;
    this.#stream = openReconnectingStream<vedette.v1.SubscribeResponse>({
      machineId,
      clock,
      random,
      inspector,
      brokers: () => pool.brokers.length,
      open: () => {
        this.#writer.streamBegan();
        this.#firstSinceOpen = this.end;
        return this.subscribe({ cursor: this.#cursor });
      },
      pass: (response) => {
        if (response.retiredSchemaIds.length > 0) this.#firstSinceOpen = this.end + 1;
        this.#add(this.#writer.write(response));
      },
      refused: (error) => this.#refuse(error),
    });
  }

  /** The cursor of the newest message; '' until a broker has answered. */
  get cursor(): string {
    return this.#cursor;
  }

  /** The number of the next message. */
  get end(): number {
    return this.#firstKept + this.#kept.length;
  }

  get isLatest(): boolean {
    return this.#ports.params.delivery === 'latest';
  }

  read(from: StreamStart): Source<Push> {
    const { clock, newWriter } = this.#ports;
    const reader = new SharedReader({
      stream: this,
      isFed: this.#stream.isLive,
      from,
      clock,
      writer: newWriter(),
      closed: () => this.#leave(reader),
    });
    this.#readers.add(reader);
    return reader;
  }

  /** Null if the message was removed, or has not arrived yet. */
  message(number: number): Push | null {
    return this.#kept[number - this.#firstKept]?.push ?? null;
  }

  keeps(number: number): boolean {
    return number >= this.#firstKept;
  }

  /** False for messages that were removed, and for those that need schemas from before the stream was opened again. */
  canJoinAt(number: number): boolean {
    return number >= this.#firstKept && number >= this.#firstSinceOpen;
  }

  /** The number of the first message after this cursor; null if the cursor is unknown here, or a viewer cannot join there. */
  numberAfter(cursor: string): number | null {
    if (cursor === '') return null;
    if (cursor === this.#cursor) return this.end;
    const at = this.#kept.findIndex(({ push }) => push.cursor === cursor);
    const number = this.#firstKept + at + 1;
    return at >= 0 && this.canJoinAt(number) ? number : null;
  }

  firstMessage(cursor: string): Push {
    return this.#writer.firstMessage(cursor);
  }

  /** Opens another stream from a broker with the same request. */
  subscribe(range: vedette.v1.ISubscribeRequest): Source<vedette.v1.SubscribeResponse> {
    return this.#ports.pool.subscribe({ ...subscribeRequestOf(this.#ports.params), ...range });
  }

  close(): void {
    this.#ports.ended();
    this.#stream.close();
  }

  #add(push: Push): void {
    if (push.cursor !== '') this.#cursor = push.cursor;
    const now = this.#ports.clock.monotonic();
    this.#kept.push({ push, atMs: now });
    this.#keptBytes += push.size;
    for (const reader of this.#readers) reader.pump();
    let removed = 0;
    for (const { push: oldest, atMs } of this.#kept) {
      if (now - atMs <= keptMs && this.#keptBytes <= keptBytes) break;
      this.#keptBytes -= oldest.size;
      removed++;
    }
    if (removed > 0) this.#kept = this.#kept.slice(removed);
    this.#firstKept += removed;
  }

  #leave(reader: SharedReader): void {
    if (this.#readers.delete(reader) && this.#readers.size === 0) this.close();
  }

  #refuse(error: VedetteError): void {
    this.#ports.ended();
    for (const reader of this.#readers) reader.fail(error);
  }
}
