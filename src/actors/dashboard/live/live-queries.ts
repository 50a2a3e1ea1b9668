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
import { createTurns, type Seat, type Subscriber } from './turns.ts';
import type { ViewerSubscription } from './viewer-subscription.ts';
import { callerError } from '../../../streams/caller-error.ts';

export interface LiveResult {
  readonly op: LiveMessage['kind'] | 'problem';
  /** The monotonic time at which the query began. */
  readonly began: Millis;
  /** The rest of the message after `op` and `id`, as JSON. */
  readonly rest: string;
}

export interface Viewer {
  readonly subscriber: Subscriber;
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
  readonly viewers: Map<Viewer, Seat>;
  newest: LiveResult | null;
  readonly stop: () => void;
}

const REFUSED: ReadonlySet<string> = new Set(['INVALID_ARGUMENT', 'PERMISSION_DENIED', 'UNIMPLEMENTED']);
const { alertsRepeatMs, livePauseFactor, liveQueriesMax, subscriptionsPerConnectionMax } = limits.dashboard;
/** A timer may fire a little early, and the query would then end a whole step too soon. */
const PAST_STEP_MS = 50;
const RETRY_MS = 5_000;

export function createLiveQueries(ports: QuestionPorts): LiveQueries {
  const { clock } = ports;
  const queries = new Map<string, LiveQuery>();
  const turns = createTurns();

  /** A caller with many subscriptions may fill the limit, but must not keep the others out. */
  const hasRoomFor = ({ caller }: Subscriber): boolean =>
    queries.size < (turns.subscriptionsOf(caller) < subscriptionsPerConnectionMax ? 2 : 1) * liveQueriesMax;

  function start(key: string, request: LiveMessage, viewers: LiveQuery['viewers']): LiveQuery {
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
        for (const viewer of viewers.keys()) viewer.push(query.newest);
      }
      try {
        const json = await ask(atMs, signal);
        publish(kind, json);
        if (kind === 'promql' && lacksData(json)) return 0;
      } catch (thrown) {
        const error = callerError(thrown);
        if (REFUSED.has(error.code)) {
          end(key, query);
          for (const viewer of [...viewers.keys()]) viewer.refused(error);
        } else if (!isAggregate) publish('problem', JSON.stringify({ error: errorJson(error) }));
        if (!isAggregate && !wasEvaluated(error)) return 0;
      }
      return clock.monotonic() - began;
    }

    /** A shared query takes the turn of the viewer that has the fewest others. */
    function runInTurn(signal: AbortSignal): Promise<Millis> {
      const seat = [...viewers.values()].reduce((best, other) => (other.rivals() < best.rivals() ? other : best));
      return seat
        .inTurn(() => run(signal), signal)
        .catch((error: unknown) => (signal.aborted ? 0 : Promise.reject(error)));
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

    const query: LiveQuery = { viewers, newest: null, ...poll(clock, { pauseMs, first: 'now' }, runInTurn) };
    return query;
  }

  function end(key: string, query: LiveQuery): void {
    query.stop();
    if (queries.get(key) === query) queries.delete(key);
  }

  return {
    watch(request, viewer) {
      const key = JSON.stringify({ ...request, id: '' });
      if (!queries.has(key) && !hasRoomFor(viewer.subscriber)) {
        const message = `this dashboard runs ${queries.size} different live queries, and the limit is ${liveQueriesMax}; try again later`;
        const refusal = clock.after(0, () => viewer.refused(new VedetteError('RESOURCE_EXHAUSTED', message)));
        return () => refusal.cancel();
      }
      const seat = turns.join(viewer.subscriber, request.kind);
      const watched = queries.get(key) ?? start(key, request, new Map([[viewer, seat]]));
      queries.set(key, watched);
      watched.viewers.set(viewer, seat);
      if (watched.newest !== null)
        clock.defer(() => {
          if (watched.newest !== null && watched.viewers.has(viewer)) viewer.push(watched.newest);
        });
      return () => {
        if (watched.viewers.delete(viewer)) seat.leave();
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
  readonly subscriber: Subscriber;
  /** @returns false if the socket is full. Then `drained` follows. */
  readonly send: (message: string) => boolean;
  /** Called if the request was refused. The error has already been sent to the browser. */
  readonly ended: () => void;
}

/** The subscription of one browser. If it is slow, it skips results, and gets the newest one when it can receive again. */
export function openLiveSubscription(ports: LiveSubscriptionPorts): ViewerSubscription {
  const { request, queries, subscriber, send, ended } = ports;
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
    subscriber,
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
