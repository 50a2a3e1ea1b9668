// The subscriptions of the page. On a new connection (link.ts), all of them continue from their last cursors, so no rows are lost when the
// dashboard restarts, or the page changes to another transport. A subscription that has had no data for longer than its `backfillMs`, as
// after the sleep of a laptop, starts anew, because it would take a while to receive everything since.
import { createSignal } from 'solid-js';
import { createDecoder, type Data, type Decode, splitMessage } from './decode.ts';
import { createLatencyWindow, type Quantiles } from './latency.ts';
import {
  linkState,
  webTransportProblem,
  handlePong,
  reconnects,
  send,
  serverNow,
  startLink,
  transport,
} from './link.ts';
import { createRepeats, type Repeats } from './repeats.ts';
import type { Rows } from './rows.ts';
import type { Json } from '../parts/api.ts';

export interface SubscribeOptions {
  readonly hosts: readonly string[];
  readonly metrics: readonly string[];
  readonly delivery: 'every' | 'latest';
  readonly backfillMs: number;
  readonly maxRateHz?: number;
  readonly events?: boolean;
}

/** The hosts with the highest or lowest values of a metric, updated periodically: `topk` in docs/protocol.md. */
export interface TopQuery {
  readonly kind: 'topk';
  readonly metric: string;
  readonly fn: string;
  readonly k: number;
  readonly order: 'desc' | 'asc';
  readonly windowMs: number;
  readonly everyMs: number;
  /** Adds a row for all other hosts together. */
  readonly other: boolean;
}

export interface TopResult extends Json<'TopK'> {
  /** The time of the query, by the dashboard's clock. */
  readonly atMs: number;
}

/** A metric, aggregated by group and time step: `aggregate` in docs/protocol.md. */
export interface AggregateQuery {
  readonly kind: 'aggregate';
  readonly metric: string;
  readonly fn: string;
  readonly by: string;
  readonly stepMs: number;
  readonly windowMs: number;
  readonly everyMs: number;
}

export type AggregateResult = Json<'Aggregate'>;

type Options = SubscribeOptions | TopQuery | AggregateQuery;

export interface SubscriptionHandlers {
  data?(data: Data): void;
  top?(result: TopResult): void;
  aggregate?(result: AggregateResult): void;
  /** Rows are missing between those that have arrived and those that will. */
  gap?(): void;
  error?(code: string, message: string): void;
}

interface Subscription {
  readonly id: string;
  readonly options: Options;
  readonly handlers: SubscriptionHandlers;
  decode: Decode;
  readonly repeats: Repeats;
  cursor: string | null;
  /** The time of the last data message, by the clock of the browser. */
  heardAt: number;
  /** The time of subscribing, by the dashboard's clock. Rows from before it were replayed, and do not count for the latency. */
  liveSince: number;
}

const subscriptions = new Map<string, Subscription>();
const latencies = createLatencyWindow();
const [latency, setLatency] = createSignal<Quantiles | null>(null);
const [rowsLeftOut, setRowsLeftOut] = createSignal(0);
/** The arrival of the last row, by the clock of the browser, and the newest timestamp of any row. 0 if there is none yet. */
const [lastArrival, setLastArrival] = createSignal(0);
const [newestRow, setNewestRow] = createSignal(0);
/** True while the page has a subscription of any kind. */
const [isSubscribed, setSubscribed] = createSignal(false);
/** The open subscriptions that have received rows. Hosts may report nothing that a page subscribes to. */
const [streaming, setStreaming] = createSignal<ReadonlySet<string>>(new Set());

export {
  isSubscribed,
  lastArrival,
  latency,
  linkState,
  newestRow,
  webTransportProblem,
  reconnects,
  rowsLeftOut,
  serverNow,
  streaming,
  transport,
};

let nextId = 1;

setInterval(() => setLatency(linkState() === 'live' ? latencies.quantiles(Date.now()) : null), 1_000);

function sendSubscribe(subscription: Subscription): void {
  const { handlers, heardAt } = subscription;
  const backfillMs = 'backfillMs' in subscription.options ? subscription.options.backfillMs : 0;
  if (subscription.cursor !== null && Date.now() - heardAt > backfillMs) {
    subscription.cursor = null;
    handlers.gap?.();
  }
  subscription.decode = createDecoder(subscription.repeats);
  subscription.liveSince = serverNow();
  const { id, cursor, options } = subscription;
  send({ op: 'subscribe', id, cursor, ...options });
}

function receiveData(bytes: Uint8Array, isDatagram: boolean): void {
  const { id, body } = splitMessage(bytes);
  const subscription = subscriptions.get(id);
  if (subscription === undefined) return;
  const data = subscription.decode(body, isDatagram);
  subscription.heardAt = Date.now();
  // Datagrams have no cursor, because earlier ones may be lost.
  if (data.cursor !== '') subscription.cursor = data.cursor;
  if (data.rows.length > 0) {
    noteArrival(data.rows, subscription.liveSince);
    if (!streaming().has(id)) setStreaming((ids) => new Set([...ids, id]));
  }
  if (data.rowsLeftOut > 0) setRowsLeftOut((count) => count + data.rowsLeftOut);
  subscription.handlers.data?.(data);
}

function noteArrival(rows: readonly Rows[], liveSince: number): void {
  const now = Date.now();
  let newest = 0;
  for (const { timestamps } of rows) newest = Math.max(newest, timestamps.at(-1) ?? 0);
  if (newest >= liveSince) latencies.add(now, Math.max(0, serverNow() - newest));
  setLastArrival(now);
  if (newest > newestRow()) setNewestRow(newest);
}

interface TextMessage {
  readonly op: string;
  readonly id?: string;
  readonly atMs?: number;
  readonly error?: { readonly code: string; readonly message: string };
}

function receiveText(text: string): void {
  const message = JSON.parse(text) as TextMessage;
  if (message.op === 'pong' && message.atMs !== undefined) {
    handlePong(message.atMs);
    return;
  }
  const subscription = message.id === undefined ? undefined : subscriptions.get(message.id);
  if (subscription === undefined) return;
  if (message.op === 'gap') subscription.handlers.gap?.();
  if (message.op === 'topk') subscription.handlers.top?.(message as unknown as TopResult);
  if (message.op === 'aggregate') subscription.handlers.aggregate?.(message as unknown as AggregateResult);
  if (message.op !== 'error' || message.error === undefined) return;
  const { code, message: reason } = message.error;
  if (code === 'INVALID_ARGUMENT' && subscription.cursor !== null) {
    // The cursor belongs to an earlier cluster, whose data was deleted. Start without it.
    subscription.cursor = null;
    sendSubscribe(subscription);
    return;
  }
  subscription.handlers.error?.(code, reason);
}

/** Subscribes until the returned function is called, also across reconnects. */
export function subscribe(options: Options, handlers: SubscriptionHandlers): () => void {
  const id = `s${nextId++}`;
  const repeats = createRepeats();
  const decode = createDecoder(repeats);
  const subscription: Subscription = { id, options, handlers, decode, repeats, cursor: null, heardAt: 0, liveSince: 0 };
  subscriptions.set(id, subscription);
  setSubscribed(true);
  sendSubscribe(subscription);
  return () => {
    subscriptions.delete(id);
    setSubscribed(subscriptions.size > 0);
    setStreaming((ids) => new Set([...ids].filter((each) => each !== id)));
    send({ op: 'unsubscribe', id });
  };
}

startLink({
  opened() {
    for (const subscription of subscriptions.values()) sendSubscribe(subscription);
  },
  text: receiveText,
  data: receiveData,
});
