// The subscriptions of the page, and the state of their connection as signals. The client (src/client) keeps them running.
import { createSignal } from 'solid-js';
import type * as Client from '../../../src/client/browser.ts';
import { type ApiError, client, type Json, logInIfNeeded } from '../parts/api.ts';
import { createLatencyWindow, type Quantiles } from './latency.ts';

export type SubscribeOptions = Client.SubscribeOptions & { readonly backfillMs: number };
export type TopResult = Client.Timed<Json<'TopK'>>;
export type AggregateResult = Json<'Aggregate'>;

type Options =
  | SubscribeOptions
  | (Client.TopKWatch & { readonly kind: 'topk' })
  | (Client.AggregateWatch & { readonly kind: 'aggregate' });

export interface SubscriptionHandlers {
  data?(data: Client.Update): void;
  top?(result: TopResult): void;
  aggregate?(result: AggregateResult): void;
  /** Rows are missing between those that have arrived and those that will. */
  gap?(): void;
  error?(code: string, message: string): void;
}

/**
 * A subscription that has had no data for longer than this and its `backfillMs`, as after the sleep of a laptop, starts anew. It would take a
 * while to receive everything since.
 */
const CATCH_UP_MS = 30_000;

const latencies = createLatencyWindow();
const [latency, setLatency] = createSignal<Quantiles | null>(null);
const [rowsLeftOut, setRowsLeftOut] = createSignal(0);
/** The arrival of the last row, by the clock of the browser, and the newest timestamp of any row. 0 if there is none yet. */
const [lastArrival, setLastArrival] = createSignal(0);
const [newestRow, setNewestRow] = createSignal(0);
const [subscriptions, setSubscriptions] = createSignal(0);
/** The open subscriptions that have received rows. Hosts may report nothing that a page subscribes to. */
const [streaming, setStreaming] = createSignal<ReadonlySet<object>>(new Set());
const [linkState, setLinkState] = createSignal<Client.Status['state']>('connecting');
const [linkStatus, setLinkStatus] = createSignal<Client.Status>();

export { lastArrival, latency, linkState, linkStatus, newestRow, rowsLeftOut, streaming };

/** Milliseconds since 1970 by the dashboard's clock. The clock of the browser may be wrong. */
export const { serverNow } = client;

/** True while the page has a subscription of any kind. */
export const isSubscribed = () => subscriptions() > 0;

/** The time of the last connection, by the dashboard's clock. Rows from before it were replayed, and do not count for the latency. */
let connectedAt = 0;

setInterval(() => setLatency(linkState() === 'live' ? latencies.quantiles(Date.now()) : null), 1_000);

client.keepOpen();
client.status.subscribe((status) => {
  if (status.reconnects !== linkStatus()?.reconnects || status.state !== linkState()) connectedAt = serverNow();
  setLinkStatus(status);
  setLinkState(status.state);
  logInIfNeeded(status.problem);
});

/** Returns the newest timestamp of these rows. Call it also for recent rows that were requested: without a quorum, no others arrive. */
export function noteNewestRow(rows: readonly Pick<Client.Rows, 'timestamps'>[]): number {
  const newest = rows.reduce((most, { timestamps }) => Math.max(most, timestamps.at(-1) ?? 0), 0);
  setNewestRow((before) => Math.max(before, newest));
  return newest;
}

function noteArrival(rows: readonly Client.Rows[], subscribedAt: number): void {
  const now = Date.now();
  const newest = noteNewestRow(rows);
  if (newest >= Math.max(subscribedAt, connectedAt)) latencies.add(now, Math.max(0, serverNow() - newest));
  setLastArrival(now);
}

/** Subscribes until the returned function is called, also across reconnects. */
export function subscribe(options: Options, handlers: SubscriptionHandlers): () => void {
  const key = {};
  const subscribedAt = serverNow();
  const error = ({ code, message }: ApiError) => handlers.error?.(code, message);

  function receive(update: Client.Update): void {
    if (update.gap !== undefined) return handlers.gap?.();
    if (update.rows.length > 0) {
      noteArrival(update.rows, subscribedAt);
      if (!streaming().has(key)) setStreaming((keys) => new Set([...keys, key]));
    }
    if (update.rowsLeftOut > 0) setRowsLeftOut((count) => count + update.rowsLeftOut);
    handlers.data?.(update);
  }

  function start() {
    if (!('kind' in options))
      return client
        .subscribe({ catchUpMs: CATCH_UP_MS, warnings: false, ...options })
        .subscribe({ next: receive, error });
    return options.kind === 'topk'
      ? client.watchTopK(options).subscribe({ next: (result) => handlers.top?.(result), error })
      : client.watchAggregate(options).subscribe({ next: (result) => handlers.aggregate?.(result), error });
  }

  const subscription = start();
  setSubscriptions((count) => count + 1);
  subscription.add(() => {
    setSubscriptions((count) => count - 1);
    setStreaming((keys) => new Set([...keys].filter((each) => each !== key)));
  });
  return () => subscription.unsubscribe();
}
