// One subscription of a browser: writes the messages of a shared stream to the browser's socket, and remembers the last cursor.
import type { VedetteError } from '../../../core/base/errors.ts';
import { streamWarnings } from '../../query/subscriptions/stream-warnings.ts';
import type { BrowserConnection } from './browser-connection.ts';
import type { BrokerPool } from '../brokers/broker-pool.ts';
import { errorMessage, type SubscribeMessage, type UpdateMessage } from './browser-messages.ts';
import { DatagramRows } from './datagram-rows.ts';
import { openReconnectingStream } from './reconnecting-stream.ts';
import { type Format, headOf, type Push } from './push.ts';
import { type SharedStreams, subscribeRequestOf } from './shared-streams.ts';
import type { ActorPorts } from '../../../streams/actor-ports.ts';

export interface ViewerSubscription {
  /** Call this when the browser's socket has room again. */
  drained(): void;
  acknowledge(cursor: string): void;
  update(message: UpdateMessage): void;
  close(): void;
}

export interface ViewerPorts extends ActorPorts {
  /** The id of the chart: dashboard/subscription/N, or dashboard/subscription/N/NAME. */
  readonly machineId: string;
  readonly request: SubscribeMessage;
  readonly format: Format;
  readonly streams: SharedStreams;
  readonly pool: Pick<BrokerPool, 'brokers' | 'call'>;
  /** Returns false if the socket is full. Then `drained` is called later. */
  readonly send: BrowserConnection['send'];
  readonly sendDatagram?: BrowserConnection['sendDatagram'];
  /** Called when the subscription has ended because the request was refused. The error has already been sent to the browser. */
  readonly ended: () => void;
}

export function openViewerSubscription(ports: ViewerPorts): ViewerSubscription {
  const { send, format, streams, pool, clock, random, inspector, machineId } = ports;
  const { id, window = Number.POSITIVE_INFINITY } = ports.request;
  const head = headOf(id, format);
  let params = ports.request;
  let cursor = params.cursor ?? '';
  let isSocketFull = false;
  /** Cursors of data messages that wait for the browser's ack, oldest first; only if the request limits their number with `window`. */
  const unacknowledged: string[] = [];
  let isConfirmed = false;
  const closed = new AbortController();

  const stream = openReconnectingStream<Push>({
    machineId,
    clock,
    random,
    inspector,
    brokers: () => pool.brokers.length,
    open: () => streams.read(params, { cursor, backfillMs: cursor === '' ? params.backfillMs : 0 }),
    pass,
    refused(error: VedetteError) {
      send(errorMessage(id, error));
      ports.ended();
    },
  });

  const datagramRows = openDatagramRows();

  function openDatagramRows(): DatagramRows | null {
    const { sendDatagram } = ports;
    const canLoseRows = params.delivery === 'latest' && params.window === undefined && typeof head !== 'string';
    if (sendDatagram === undefined || !canLoseRows) return null;
    return new DatagramRows({ clock, send: write, sendDatagram: (body) => sendDatagram(head, body) });
  }

  function write(body: Uint8Array): void {
    isSocketFull = !send(head, body);
    if (params.window !== undefined) unacknowledged.push(cursor);
    if (isFull()) stream.pause();
  }

  function pass(push: Push): void {
    // The confirmation waits for the first message, because until then the request may still be refused.
    if (!isConfirmed) confirm(push);
    isConfirmed = true;
    const { gap } = push;
    if (gap !== null) send(JSON.stringify({ op: 'gap', id, fromMs: gap.fromMs, toMs: gap.toMs, reason: gap.reason }));
    if (push.cursor !== '') cursor = push.cursor;
    if (datagramRows !== null) return datagramRows.pass(push);
    const body = push.body(format);
    if (body !== null) write(body);
  }

  /** If no data message follows, the confirmation has the cursor. Without one, a reconnect before the first row would lose rows. */
  function confirm(first: Push): void {
    const isEmpty = first.gap === null && first.body(format) === null;
    send(JSON.stringify({ op: 'subscribed', id, ...(isEmpty && { cursor: first.cursor }) }));
    if (params.warnings) void warn();
  }

  async function warn(): Promise<void> {
    const warnings = await streamWarnings(pool, clock, subscribeRequestOf(params), closed.signal);
    if (warnings.length > 0 && !closed.signal.aborted) send(JSON.stringify({ op: 'warnings', id, warnings }));
  }

  const isFull = () => isSocketFull || unacknowledged.length >= window;

  return {
    drained() {
      isSocketFull = false;
      if (!isFull()) stream.resume();
    },
    acknowledge(acknowledged) {
      const at = unacknowledged.indexOf(acknowledged);
      if (at < 0) return;
      unacknowledged.splice(0, at + 1);
      if (!isFull()) stream.resume();
    },
    update(message) {
      const {
        hosts = params.hosts,
        metrics = params.metrics,
        maxRateHz = params.maxRateHz,
        events = params.events,
      } = message;
      params = { ...params, hosts, metrics, maxRateHz, events };
      stream.reopen();
    },
    close() {
      closed.abort();
      datagramRows?.stop();
      stream.close();
    },
  };
}
