// Subscriptions to `topk`, `aggregate`, `promql` and `alerts`. The query is repeated periodically, once for all viewers (subscriptions of
// browsers) with the same request.
//
//   viewer ──┐
//   viewer ──┼─▶ one live query ─▶ any broker, every `everyMs` ─▶ the whole result, to each viewer
//   viewer ──┘
//
// A live query starts with its first viewer and ends with the last.
import { errorJson, invalidArgument, VedetteError } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import { lacksData } from '../../../core/data/promql/warnings.ts';
import { poll } from '../../../streams/time/poll.ts';
import { errorMessage, type LiveMessage } from './browser-messages.ts';
import { questionOf, type QuestionPorts, wasEvaluated } from './live-questions.ts';
import type { ViewerSubscription } from './viewer-subscription.ts';

export interface LiveResult {
  readonly op: LiveMessage['kind'] | 'problem';
  /** The monotonic time at which the query began. */
  readonly began: Millis;
  /** The rest of the message after `op` and `id`, as JSON. */
  readonly rest: string;
}

export interface Viewer {
  push(result: LiveResult): void;
  /** Called when the request was refused. The query has ended then. */
  refused(error: VedetteError): void;
}

export interface LiveQueries {
  /** Adds a viewer. An existing result is pushed in the next turn of the event loop. @returns a function that removes the viewer. */
  watch(request: LiveMessage, viewer: Viewer): () => void;
  /** The number of different queries. */
  readonly count: number;
  stop(): void;
}

interface LiveQuery {
  readonly viewers: Set<Viewer>;
  newest: LiveResult | null;
  readonly stop: () => void;
}

const REFUSED: ReadonlySet<string> = new Set(['INVALID_ARGUMENT', 'PERMISSION_DENIED', 'UNIMPLEMENTED']);
const { alertsRepeatMs, livePauseFactor, liveQueriesMax } = limits.dashboard;
/** A timer may fire a little early, and the query would then end a whole step too soon. */
const PAST_STEP_MS = 50;
const RETRY_MS = 5_000;

export function createLiveQueries(ports: QuestionPorts): LiveQueries {
  const { clock } = ports;
  const queries = new Map<string, LiveQuery>();

  function start(key: string, request: LiveMessage): LiveQuery {
    const { kind, everyMs } = request;
    const isAggregate = kind === 'topk' || kind === 'aggregate';
    const ask = questionOf(request, ports);
    let sent = { json: '', began: 0 };
    let lastTookMs = 0;

    /** Resolves to the time that it took. The wait for a dead broker or a missing leader says nothing about the cost, and counts as 0. */
    async function run(signal: AbortSignal): Promise<Millis> {
      const began = clock.monotonic();
      const atMs = clock.now();
      function publish(op: LiveResult['op'], json: string): void {
        query.newest = { op, began, rest: `"atMs":${atMs},${json.slice(1)}` };
        if (op === 'alerts' && json === sent.json && began - sent.began < alertsRepeatMs) return;
        sent = { json, began };
        for (const viewer of query.viewers) viewer.push(query.newest);
      }
      try {
        const json = await ask(atMs, signal);
        publish(kind, json);
        if (kind === 'promql' && lacksData(json)) return 0;
      } catch (error) {
        if (error instanceof VedetteError && REFUSED.has(error.code)) {
          end(key, query);
          for (const viewer of [...query.viewers]) viewer.refused(error);
        } else if (!isAggregate) publish('problem', JSON.stringify({ error: errorJson(error) }));
        if (!isAggregate && !wasEvaluated(error)) return 0;
      }
      return clock.monotonic() - began;
    }

    function pauseMs(tookMs: Millis): Millis {
      if (isAggregate) return Math.max(0, everyMs - tookMs);
      // A query is heavy if it is slow twice. One slow answer may come from an election.
      const least = livePauseFactor * Math.min(tookMs, lastTookMs);
      lastTookMs = tookMs;
      if (query.newest?.op === 'problem' && everyMs > RETRY_MS) return least + RETRY_MS;
      // At whole multiples of `everyMs`, the queries of a panel run together, and soon after a step has ended.
      return least + everyMs - ((clock.now() + least) % everyMs) + PAST_STEP_MS;
    }

    const query: LiveQuery = { viewers: new Set(), newest: null, ...poll(clock, { pauseMs, first: 'now' }, run) };
    return query;
  }

  function end(key: string, query: LiveQuery): void {
    query.stop();
    if (queries.get(key) === query) queries.delete(key);
  }

  return {
    watch(request, viewer) {
      const key = JSON.stringify({ ...request, id: '' });
      if (request.kind === 'promql' && !queries.has(key) && queries.size >= liveQueriesMax) {
        const message = `this dashboard runs ${liveQueriesMax} different live queries, which is the limit; try again later`;
        const refusal = clock.after(0, () => viewer.refused(new VedetteError('RESOURCE_EXHAUSTED', message)));
        return () => refusal.cancel();
      }
      const watched = queries.get(key) ?? start(key, request);
      queries.set(key, watched);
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

export const messageOf = (id: string, { op, rest }: LiveResult): string =>
  `{"op":"${op}","id":${JSON.stringify(id)},${rest}`;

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
  const { id, kind } = request;
  let isConfirmed = false;
  let isFull = false;
  let missed: LiveResult | null = null;

  function push(result: LiveResult): void {
    if (isFull) {
      missed = result;
      return;
    }
    // Sent with the first result, because the request may still be refused.
    if (!isConfirmed) send(JSON.stringify({ op: 'subscribed', id }));
    isConfirmed = true;
    isFull = !send(messageOf(id, result));
  }

  const close = queries.watch(request, {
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
      throw invalidArgument('op', `subscriptions of kind ${kind} have no cursor to acknowledge`);
    },
    update() {
      throw invalidArgument(
        'op',
        `a subscription of kind ${kind} cannot be changed; unsubscribe, then subscribe again`,
      );
    },
    close,
  };
}
