// Live data without a WebSocket: the client sends a message of the WebSocket in a request, and the answer has the messages that are due.
//
//   1. a stream from now on   ──▶ its first cursor, "now"
//   2. a stream from the client's cursor up to "now"   ──▶ the answer
//
// Invariants
//   1. A pull needs nothing from an earlier one, so each may go to another dashboard.
//   2. Each data message has a cursor that covers it and nothing later. So an answer may end after any of them, and nothing is lost.
import { errorJson, invalidArgument } from '../../../core/base/errors.ts';
import { limits } from '../../../core/base/limits.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { whenAborted } from '../../../streams/run-work.ts';
import type { Route } from '../../base/api/http-route.ts';
import { relayRoute } from '../../base/api/route.ts';
import type { BrokerPool } from '../brokers/broker-pool.ts';
import { type LiveMessage, parseBrowserMessage, pongOf, type SubscribeMessage } from './browser-messages.ts';
import { type LiveQueries, messageOf } from './live-queries.ts';
import { createPushWriter } from './push.ts';
import { isWrongRequest } from './reconnecting-stream.ts';
import { subscribeRequestOf } from './shared-streams.ts';
import type { Subscriber } from './turns.ts';

export interface PullPorts {
  readonly pool: Pick<BrokerPool, 'subscribe'>;
  readonly problem: BrokerPool['problem'];
  readonly queries: LiveQueries;
  readonly clock: Clock;
}

interface Pulled {
  readonly messages: readonly object[];
  readonly more: boolean;
}

type Response = vedette.v1.SubscribeResponse;

const { pullBytes, pullSilenceMs, pullMs } = limits.dashboard;

export function pullRoutes(ports: PullPorts): Route[] {
  const { pool, clock } = ports;

  /**
   * Passes responses to `take` until it returns false, or the stream ends, breaks or is silent. The next pull continues after a break.
   * Rejects only if the request is refused.
   */
  function read(
    request: vedette.v1.ISubscribeRequest,
    signal: AbortSignal | undefined,
    take: (response: Response) => boolean,
  ): Promise<void> {
    return new Promise((resolve, reject) => {
      const source = pool.subscribe(request);
      let silence = clock.after(pullSilenceMs, end);
      let isOver = false;
      function end(): void {
        if (isOver) return;
        isOver = true;
        silence.cancel();
        source.close();
        resolve();
      }
      source.inbox.subscribe({
        next(response) {
          if (isOver) return;
          silence.cancel();
          silence = clock.after(pullSilenceMs, end);
          try {
            if (take(response)) return;
          } catch (error) {
            reject(error);
          }
          end();
        },
        error(error: unknown) {
          if (isWrongRequest(error)) reject(error);
          end();
        },
        complete: end,
      });
      whenAborted(signal, end);
    });
  }

  async function pullRows(request: SubscribeMessage, signal: AbortSignal | undefined): Promise<Pulled> {
    const { id, backfillMs } = request;
    const cursor = request.cursor ?? '';
    const began = clock.monotonic();
    let schemaNumber = 0;
    const writer = createPushWriter(() => ++schemaNumber);
    const messages: object[] = [];
    let bytes = 0;
    let more = false;
    function add(response: Response): boolean {
      const push = writer.write(response);
      const { gap } = push;
      if (gap !== null) messages.push({ op: 'gap', id, fromMs: gap.fromMs, toMs: gap.toMs, reason: gap.reason });
      messages.push({ op: 'data', id, ...push.pulled() });
      bytes += push.size;
      more = bytes >= pullBytes || clock.monotonic() - began >= pullMs;
      return !more;
    }

    const isFromNow = cursor === '' && backfillMs === 0;
    let untilCursor = '';
    await read(subscribeRequestOf(request), signal, (first) => {
      if (isFromNow) add(first);
      else untilCursor = first.cursor;
      return false;
    });
    const range = { cursor, backfillMs: cursor === '' ? backfillMs : 0, untilCursor };
    if (untilCursor !== '') await read({ ...subscribeRequestOf(request), ...range }, signal, add);
    return { messages, more };
  }

  return [
    relayRoute('POST /api/v1/pull', ({ body, signal, caller, connection }): Pulled | Promise<Pulled> => {
      const message = parseBrowserMessage(JSON.stringify(body ?? null));
      if (message.op === 'ping') return { messages: [pongOf(clock.now(), ports.problem())], more: false };
      if (message.op !== 'subscribe')
        throw invalidArgument('op', `op is "${message.op}", but a pull takes only subscribe and ping`);
      if (message.kind === 'rows') return pullRows(message, signal);
      return pullResult(ports, message, { caller: caller?.name ?? '', connection }, signal);
    }),
    // The HTTP server passes requests for an upgrade to the WebSocket server, so this one has none.
    relayRoute('GET /api/v1/stream', () => {
      throw invalidArgument(
        'Upgrade',
        'this path is for WebSockets, but the request has no Upgrade header. A proxy must pass on Upgrade and Connection (docs/proxy.md)',
      );
    }),
  ];
}

/** A pull stays a viewer until shortly before its result is due again, so that other pulls share that result. */
function pullResult(
  { queries, clock }: PullPorts,
  request: LiveMessage,
  subscriber: Subscriber,
  signal: AbortSignal | undefined,
): Promise<Pulled> {
  return new Promise((resolve, reject) => {
    let isOver = false;
    // The next pull continues to wait for a slow query.
    const timer = clock.after(pullMs, () => end([], pullSilenceMs));
    const stop = queries.watch(request, {
      subscriber,
      push(result) {
        const freshMs = result.began + Math.min(0.9 * request.everyMs, pullMs) - clock.monotonic();
        if (!isOver) end([JSON.parse(messageOf(request.id, result)) as object], Math.max(0, freshMs));
      },
      refused(error) {
        // A client repeats a pull after HTTP 429, and tells its subscriber nothing.
        if (error.code === 'RESOURCE_EXHAUSTED')
          return end([{ op: 'error', id: request.id, error: errorJson(error) }], 0);
        reject(error);
        end([], 0);
      },
    });
    function end(messages: readonly object[], stayMs: number): void {
      if (isOver) return;
      isOver = true;
      timer.cancel();
      clock.after(stayMs, stop);
      resolve({ messages, more: false });
    }
    whenAborted(signal, () => end([], 0));
  });
}
