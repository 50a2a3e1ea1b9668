// Subscriptions to `topk` and `aggregate`. The query is repeated periodically, once for all viewers (subscriptions of browsers) with the
// same request.
//
//   viewer ──┐
//   viewer ──┼─▶ one live query ─▶ any broker, every `everyMs` ─▶ the whole result, to each viewer
//   viewer ──┘
//
// A live query starts with its first viewer and ends with the last.
import { invalidArgument, VedetteError } from '../../core/errors.ts';
import type { Clock, Timer } from '../../streams/clock.ts';
import { aggregateJson, askAggregate, askTopK, topKJson } from '../queries/aggregate-routes.ts';
import type { QueryPool } from '../api/query-client.ts';
import { toTimestamp } from '../queries/timestamps.ts';
import { errorMessage, type LiveMessage } from './browser-messages.ts';
import type { ViewerSubscription } from './viewer-subscription.ts';

export type LiveQueryParams = Omit<LiveMessage, 'op' | 'id'>;

export interface Viewer {
  /** @param result the fields of the message that follow `op` and `id`, as JSON. */
  push(result: string): void;
  /** Called when the request was refused. The query has ended then. */
  refused(error: VedetteError): void;
}

export interface LiveQueries {
  /** Adds a viewer. An existing result is pushed in the next turn of the event loop. @returns a function that removes the viewer. */
  watch(params: LiveQueryParams, viewer: Viewer): () => void;
  /** The number of different queries. */
  readonly count: number;
  stop(): void;
}

interface LiveQuery {
  readonly viewers: Set<Viewer>;
  newest: string | null;
  due: Timer | null;
}

const REFUSED: ReadonlySet<string> = new Set(['INVALID_ARGUMENT', 'PERMISSION_DENIED', 'UNIMPLEMENTED']);

export function createLiveQueries(pool: QueryPool, clock: Clock): LiveQueries {
  const queries = new Map<string, LiveQuery>();

  /** Runs the query once. Its start is rounded down to a full second, or to a full step of an aggregate. */
  async function ask({ kind, ...params }: LiveQueryParams): Promise<object> {
    const { metric, fn, hosts, labels, windowMs, stepMs } = params;
    const now = clock.now();
    const unit = kind === 'aggregate' && stepMs > 0 ? stepMs : 1_000;
    const startTime = toTimestamp(Math.floor((now - windowMs) / unit) * unit);
    const common = { metric, hostIds: hosts, labelFilters: labels, startTime };
    if (kind === 'aggregate')
      return aggregateJson(await askAggregate(pool, now, { ...common, function: fn, groupBy: params.by, stepMs }));
    const { k, order, other } = params;
    return topKJson(
      await askTopK(pool, now, { ...common, by: fn, k, ascending: order === 'asc', includeOther: other }),
    );
  }

  async function run(key: string, query: LiveQuery, params: LiveQueryParams): Promise<void> {
    const began = clock.monotonic();
    const atMs = clock.now();
    try {
      const result = await ask(params);
      query.newest = JSON.stringify({ atMs, ...result }).slice(1);
      for (const viewer of query.viewers) viewer.push(query.newest);
    } catch (error) {
      // Other errors may be temporary. The next run tries again.
      if (error instanceof VedetteError && REFUSED.has(error.code)) {
        end(key, query);
        for (const viewer of [...query.viewers]) viewer.refused(error);
        return;
      }
    }
    if (queries.get(key) !== query) return;
    const wait = Math.max(0, began + params.everyMs - clock.monotonic());
    query.due = clock.after(wait, () => void run(key, query, params));
  }

  function end(key: string, query: LiveQuery): void {
    query.due?.cancel();
    if (queries.get(key) === query) queries.delete(key);
  }

  return {
    watch(params, viewer) {
      const key = JSON.stringify(params);
      let query = queries.get(key);
      if (query === undefined) {
        query = { viewers: new Set(), newest: null, due: null };
        queries.set(key, query);
        void run(key, query, params);
      }
      const watched = query;
      watched.viewers.add(viewer);
      if (watched.newest !== null)
        clock.defer(() => {
          if (watched.newest !== null && watched.viewers.has(viewer)) viewer.push(watched.newest);
        });
      return () => {
        watched.viewers.delete(viewer);
        if (watched.viewers.size === 0) end(key, watched);
      };
    },
    get count() {
      return queries.size;
    },
    stop() {
      for (const [key, query] of queries) end(key, query);
    },
  };
}

interface LiveSubscriptionPorts {
  readonly request: LiveMessage;
  readonly queries: LiveQueries;
  /** @returns false if the socket is full. Then `drained` follows. */
  readonly send: (message: string) => boolean;
  /** Called if the request was refused. The error has already been sent to the browser. */
  readonly ended: () => void;
}

/** The subscription of one browser. If it is slow, it skips results, and gets the newest one when it can receive again. */
export function openLiveSubscription({ request, queries, send, ended }: LiveSubscriptionPorts): ViewerSubscription {
  const { op: _, id, ...params } = request;
  const head = `${JSON.stringify({ op: params.kind, id }).slice(0, -1)},`;
  let isConfirmed = false;
  let isFull = false;
  let missed: string | null = null;

  function push(result: string): void {
    if (isFull) {
      missed = result;
      return;
    }
    // Sent with the first result, because the request may still be refused.
    if (!isConfirmed) send(JSON.stringify({ op: 'subscribed', id }));
    isConfirmed = true;
    isFull = !send(`${head}${result}`);
  }

  const close = queries.watch(params, {
    push,
    refused(error) {
      send(errorMessage(id, error));
      ended();
    },
  });

  return {
    drained() {
      isFull = false;
      if (missed === null) return;
      const newest = missed;
      missed = null;
      push(newest);
    },
    acknowledge() {
      throw invalidArgument('op', `subscriptions of kind ${params.kind} have no cursor to acknowledge`);
    },
    update() {
      throw invalidArgument(
        'op',
        `a subscription of kind ${params.kind} cannot be changed; unsubscribe, then subscribe again`,
      );
    },
    close,
  };
}
