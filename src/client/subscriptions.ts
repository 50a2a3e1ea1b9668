// Subscriptions as Observables. All of them share one link, which is open while there is one. On each new connection, they continue from
// their last cursors, so no row is lost or repeated when the dashboard restarts, or the transport changes.
import { BehaviorSubject, distinctUntilChanged, Observable, type Subscriber } from 'rxjs';
import type { Json } from '../actors/base/api/table/json.ts';
import { ApiError, isRefusal, isTransient } from './api-error.ts';
import { createDecoder, type Decode, decodeJson, type JsonData, splitMessage } from './decode.ts';
import { type Link, type LinkPorts, openLink, type Status } from './link.ts';
import type { Grouping, Queries, Ranking, Selection } from './queries.ts';
import { createRepeats, type Repeats } from './repeats.ts';
import type { Gap, Update } from './rows.ts';
import { withWarnings } from './silent-names.ts';
import type { Message } from './transport.ts';

interface Watched {
  /** Called again and again while the brokers cannot answer, or feed no subscription. The subscription continues. */
  readonly onProblem?: (problem: ApiError) => void;
}

export interface SubscribeOptions extends Watched {
  /** Names or globs. By default, all. */
  readonly hosts?: readonly string[];
  /** Names, globs, or `name{label=value}`. By default, all. */
  readonly metrics?: readonly string[];
  /** Labels of the host or the series; the values may be globs. They do not select events. */
  readonly labels?: Readonly<Record<string, string>>;
  /** False saves the queries that check names without rows. */
  readonly warnings?: boolean;
  /** `every`, the default, delivers all rows. With `latest`, a slow connection gets only the newest row of each host. */
  readonly delivery?: 'every' | 'latest';
  /** Begins this long ago, instead of now. */
  readonly backfillMs?: number;
  /** Begins after the update that had this cursor. */
  readonly cursor?: string | undefined;
  /** With `latest`, limits the rows of each host. */
  readonly maxRateHz?: number;
  /** Ends the id of its statechart in the inspector: `dashboard/subscription/7/NAME`. */
  readonly name?: string;
  /** Also delivers the events of hosts, alerts and brokers. */
  readonly events?: boolean;
  /**
   * If the last update is older than this when the subscription resumes, it reports a gap and begins anew, instead of catching up. It is at
   * least `backfillMs`, because a new beginning would otherwise repeat rows.
   */
  readonly catchUpMs?: number;
}

/** A query that is repeated. */
export interface Repeated extends Selection, Watched {
  /** The length of the range, which ends now. By default, five minutes. */
  readonly windowMs?: number;
  /** By default, a second. */
  readonly everyMs?: number;
}

export type TopKWatch = Repeated & Ranking;
export type AggregateWatch = Repeated & Grouping & { readonly stepMs?: number };

interface Watch extends Watched {
  /** By default, a second. */
  readonly everyMs?: number;
}

export interface PromqlWatch extends Watch {
  /** With `stepMs`, asks for a range of this length. */
  readonly windowMs?: number;
  readonly stepMs?: number;
  /** The time of the query, or the end of its range, is rounded down to a multiple of this. By default, `stepMs`. */
  readonly alignMs?: number;
  /** Keeps only this many series, those with the largest values. */
  readonly largest?: number;
}

export interface AlertsWatch extends Watch {
  /** Also emits an unchanged list every few seconds, which shows that it is current. */
  readonly repeats?: boolean;
}

/** `atMs` is the time of the query, by the dashboard's clock. */
export type Timed<Result> = Result & { readonly atMs: number };

export interface Subscriptions {
  /** New rows and events. It resumes after any interruption, and fails only if the request or the caller is refused. */
  subscribe(options?: SubscribeOptions): Observable<Update>;
  watchTopK(query: TopKWatch): Observable<Timed<Json<'TopK'>>>;
  watchAggregate(query: AggregateWatch): Observable<Timed<Json<'Aggregate'>>>;
  /** Emits what `promqlRange` returns, for a range that moves with the time. */
  watchPromql(
    query: string,
    options: PromqlWatch & { readonly windowMs: number; readonly stepMs: number },
  ): Observable<Timed<Json<'PrometheusMatrix'>>>;
  /** Emits what `promql` returns, again and again. */
  watchPromql(query: string, options?: PromqlWatch): Observable<Timed<Json<'PrometheusResult'>>>;
  /** Emits the alerts at once, and after each change. They never have log lines. */
  watchAlerts(options?: AlertsWatch): Observable<Timed<Json<'AlertList'>>>;
  /** The state of the connection for subscriptions, now and whenever it changes. */
  readonly status: Observable<Status>;
  /** Milliseconds since 1970 by the dashboard's clock, once there was a connection. */
  serverNow(): number;
  /** For a page that stays open: connects now, stays connected without subscriptions, and keeps trying if the caller is refused. */
  keepOpen(): void;
  /** Completes all subscriptions, and closes the connection. */
  close(): void;
}

/** The fields of a `subscribe` message. JSON leaves out `onProblem`. */
type Wanted = Watch & { readonly kind: string; readonly [field: string]: unknown };
type Observe = <Item>(request: Wanted, cursor?: string, catchUpMs?: number) => Observable<Item>;

interface Subscription {
  readonly id: string;
  readonly request: Wanted;
  readonly subscriber: Subscriber<unknown>;
  readonly catchUpMs: number;
  readonly repeats: Repeats;
  decode: Decode;
  cursor: string;
  /** The time of the last data message; null if there was none. */
  heardAt: number | null;
  /** Set once a query has had a result. */
  resultAtMs?: unknown;
  retry?: ReturnType<typeof setTimeout>;
}

/** A pull gets the last result of PromQL again while a slow query pauses. */
function emitResult(subscription: Subscription, result: Readonly<Record<string, unknown>>): void {
  if (subscription.request.kind === 'promql' && result['atMs'] === subscription.resultAtMs) return;
  subscription.resultAtMs = result['atMs'];
  subscription.subscriber.next(result);
}

function reportGap({ subscriber, cursor }: Subscription, { fromMs, toMs, reason }: Gap): void {
  subscriber.next({ rows: [], events: [], cursor, rowsLeftOut: 0, gap: { fromMs, toMs, reason } } satisfies Update);
}

function deliver(subscription: Subscription, update: Update): void {
  subscription.heardAt = Date.now();
  // Datagrams have no cursor, because earlier ones may be lost.
  subscription.cursor = update.cursor || subscription.cursor;
  if (update.rows.length + update.events.length + update.rowsLeftOut > 0)
    subscription.subscriber.next({ ...update, cursor: subscription.cursor });
}

const RETRY_MS = 5_000;

/**
 * A new dashboard does not know that a query has worked. So it refuses one that fails for its data, such as two series that overlap during a
 * deploy, and it may be full. Returns such a refusal as a passing problem, and null for a final one.
 */
function passingProblem({ resultAtMs }: Subscription, error: ApiError): ApiError | null {
  if (resultAtMs === undefined) return null;
  if (error.code === 'RESOURCE_EXHAUSTED') return error;
  return error.reason === 'data' ? new ApiError('FAILED_PRECONDITION', error.message, error.field, error.reason) : null;
}

/** A program that does not follow `status` would wait in silence. */
function change(status: BehaviorSubject<Status>, changes: Partial<Status>): void {
  if (changes.state === 'lost' && status.value.state !== 'lost' && !status.observed)
    console.warn(`vedette: ${status.value.problem?.message ?? 'the dashboard does not answer'}; trying again`);
  status.next({ ...status.value, ...changes });
}

const summaryOf = ({ state, transport, problem, fallbackReason, reconnects }: Status): string =>
  JSON.stringify([state, transport, problem?.code, problem?.message, fallbackReason, reconnects]);

const IDLE: Status = { state: 'idle', transport: 'websocket', problem: null, fallbackReason: '', reconnects: 0 };

function errorOf(error: unknown): ApiError {
  const { code, message, field, reason } = error as Json<'Failure'>['error'];
  return new ApiError(code, message, field, reason);
}

function reportFeed(status: BehaviorSubject<Status>, subscriptions: Iterable<Subscription>, pong: Message): void {
  const problem = pong['problem'] === undefined ? null : errorOf(pong['problem']);
  change(status, { problem });
  if (problem !== null) for (const { request } of subscriptions) request.onProblem?.(problem);
}

const streamsOf = (
  observe: Observe,
  queries: Queries,
): Pick<Subscriptions, 'subscribe' | (keyof Subscriptions & `watch${string}`)> => ({
  subscribe(options = {}) {
    const { cursor, catchUpMs = Number.POSITIVE_INFINITY, delivery = 'every', warnings = true, ...request } = options;
    const updates = observe<Update>(
      { ...request, kind: 'rows', delivery },
      cursor,
      Math.max(catchUpMs, request.backfillMs ?? 0),
    );
    return warnings ? withWarnings(updates, options, queries) : updates;
  },
  watchTopK: (query) => observe({ ...query, kind: 'topk' }),
  watchAggregate: (query) => observe({ ...query, kind: 'aggregate' }),
  watchPromql: (query: string, options?: PromqlWatch) => observe<never>({ ...options, query, kind: 'promql' }),
  watchAlerts: ({ repeats, ...options } = {}) =>
    observe<Timed<Json<'AlertList'>>>({ ...options, kind: 'alerts' }).pipe(
      distinctUntilChanged(Object.is, (list) => (repeats ? list : JSON.stringify({ ...list, atMs: 0 }))),
    ),
});

export function createSubscriptions(queries: Queries, ports: Pick<LinkPorts, 'transports' | 'forced'>): Subscriptions {
  const subscriptions = new Map<string, Subscription>();
  const status = new BehaviorSubject(IDLE);
  let link: Link | null = null;
  let isKeptOpen = false;
  let hasConnected = false;
  let clockOffset = 0;
  let nextId = 1;

  const serverNow = () => Date.now() + clockOffset;

  function open(): void {
    if (link !== null) return;
    link = openLink({
      ...ports,
      opened() {
        hasConnected = true;
        for (const subscription of [...subscriptions.values()]) resume(subscription);
      },
      message: receive,
      data(bytes, isDatagram) {
        const { id, body } = splitMessage(bytes);
        const subscription = subscriptions.get(id);
        if (subscription !== undefined) deliver(subscription, subscription.decode(body, isDatagram));
      },
      changed: (changes) => link !== null && change(status, changes),
      failed(reason) {
        // Before the first connection, the address is probably wrong. Later, a proxy may answer anything while the dashboard restarts.
        const isFinal = isRefusal(reason) || (!hasConnected && !isTransient(reason));
        if (isFinal && !isKeptOpen) for (const { subscriber } of [...subscriptions.values()]) subscriber.error(reason);
      },
      pong(message, offsetMs) {
        clockOffset = offsetMs;
        reportFeed(status, [...subscriptions.values()], message);
      },
    });
    status.next({ ...IDLE, state: 'connecting' });
  }

  function closeIfUnused(): void {
    if (link === null || isKeptOpen || subscriptions.size > 0) return;
    link.close();
    link = null;
    status.next(IDLE);
  }

  function resume(subscription: Subscription): void {
    const { id, request, cursor, heardAt, catchUpMs } = subscription;
    clearTimeout(subscription.retry);
    if (!subscriptions.has(id)) return;
    if (heardAt !== null && Date.now() - heardAt > catchUpMs)
      return beginAnew(subscription, 'the last update is older than catchUpMs');
    subscription.decode = createDecoder(subscription.repeats);
    link?.send({ ...request, op: 'subscribe', id, cursor: cursor || null });
  }

  function beginAnew(subscription: Subscription, reason: string): void {
    const gap = { fromMs: (subscription.heardAt ?? 0) + clockOffset, toMs: serverNow(), reason };
    subscription.cursor = '';
    subscription.heardAt = null;
    resume(subscription);
    reportGap(subscription, gap);
  }

  function receive({ op, id = '', ...fields }: Message): void {
    const subscription = subscriptions.get(id);
    if (subscription === undefined) return;
    if (op === subscription.request.kind) emitResult(subscription, fields);
    else if (op === 'problem') subscription.request.onProblem?.(errorOf(fields['error']));
    else if (op === 'data') deliver(subscription, decodeJson(fields as unknown as JsonData));
    else if (op === 'gap') reportGap(subscription, fields as unknown as Gap);
    else if (op === 'error') refuse(subscription, errorOf(fields['error']));
    else if (op === 'subscribed' && typeof fields['cursor'] === 'string')
      deliver(subscription, { rows: [], events: [], cursor: fields['cursor'], rowsLeftOut: 0 });
  }

  function refuse(subscription: Subscription, error: ApiError): void {
    const problem = passingProblem(subscription, error);
    if (problem !== null) {
      clearTimeout(subscription.retry);
      subscription.retry = setTimeout(resume, RETRY_MS, subscription);
      return subscription.request.onProblem?.(problem);
    }
    // The request was accepted before, so its cursor belongs to an earlier cluster, whose data was deleted.
    if (error.code === 'INVALID_ARGUMENT' && subscription.heardAt !== null) beginAnew(subscription, error.message);
    else subscription.subscriber.error(error);
  }

  function observe<Item>(request: Wanted, cursor = '', catchUpMs = Number.POSITIVE_INFINITY): Observable<Item> {
    return new Observable<unknown>((subscriber) => {
      const id = `s${nextId++}`;
      const repeats = createRepeats();
      const decode = createDecoder(repeats);
      const subscription: Subscription = { id, request, subscriber, catchUpMs, repeats, decode, cursor, heardAt: null };
      subscriptions.set(id, subscription);
      open();
      resume(subscription);
      return () => {
        subscriptions.delete(id);
        clearTimeout(subscription.retry);
        link?.send({ op: 'unsubscribe', id });
        closeIfUnused();
      };
    }) as Observable<Item>;
  }

  return {
    ...streamsOf(observe, queries),
    status: status.pipe(distinctUntilChanged(Object.is, summaryOf)),
    serverNow,
    keepOpen() {
      isKeptOpen = true;
      open();
    },
    close() {
      isKeptOpen = false;
      for (const { subscriber } of [...subscriptions.values()]) subscriber.complete();
      closeIfUnused();
    },
  };
}
