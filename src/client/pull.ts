// A transport for networks in which WebSockets do not get through. Each subscription asks for its new rows every two seconds, by its cursor.
// Unlike a WebSocket in a browser, a request also says why it was refused.
import { ApiError, isRefusal } from './api-error.ts';
import type { Request } from './request.ts';
import type { Message, Transport, TransportEvents } from './transport.ts';

const PULL_EVERY_MS = 2_000;
/** The dashboard answers sooner, even if no broker does. */
const TIMEOUT_MS = 30_000;
/** A pull that is this late follows the sleep of a laptop. The timers of a hidden page are up to a minute late. */
const ASLEEP_MS = 90_000;

export function openPull(request: Request, events: TransportEvents): Transport {
  /** Each of these ends a ping or a subscription. */
  const stops = new Map<string, () => void>();

  function close(): void {
    for (const stop of stops.values()) stop();
    stops.clear();
  }

  function fail(reason?: ApiError): void {
    close();
    events.closed(reason);
  }

  /** Sends a ping once, or a subscription again and again. */
  function start(first: Message, receive: (message: Message) => void): void {
    const { op, id = '' } = first;
    const everyMs = Math.max(PULL_EVERY_MS, Number(first['everyMs'] ?? 0));
    const stopped = new AbortController();
    const { signal } = stopped;
    let cursor = first['cursor'];
    let timer: ReturnType<typeof setTimeout> | undefined;
    stops.get(id)?.();
    stops.set(id, () => {
      clearTimeout(timer);
      stopped.abort();
    });

    async function pull(): Promise<void> {
      const began = Date.now();
      let waitMs = everyMs;
      timer = setTimeout(fail, TIMEOUT_MS);
      try {
        const body = { ...first, op: op === 'ping' ? op : 'subscribe', cursor } as const;
        const { messages, more } = await request('POST /api/v1/pull', { body, signal });
        clearTimeout(timer);
        for (const message of messages) {
          if (signal.aborted) return;
          cursor = message['cursor'] || cursor;
          receive(message);
        }
        // Without a message, no broker has answered.
        waitMs = more ? 0 : messages.length === 0 ? PULL_EVERY_MS : everyMs;
      } catch (caught) {
        clearTimeout(timer);
        if (signal.aborted) return;
        const error = caught instanceof ApiError ? caught : new ApiError('UNREACHABLE', String(caught));
        const isFinal = ['INVALID_ARGUMENT', 'UNIMPLEMENTED'].includes(error.code);
        if (op === 'ping' || error.code === 'UNREACHABLE' || isRefusal(error)) return fail(error);
        if (isFinal) return receive({ op: 'error', id, error });
      }
      if (op === 'ping' || signal.aborted) return;
      const next = () => (Date.now() - began > waitMs + ASLEEP_MS ? fail() : void pull());
      timer = setTimeout(next, Math.min(waitMs, Math.max(0, began + waitMs - Date.now())));
    }
    void pull();
  }

  start({ op: 'ping' }, () => events.opened());
  return {
    send(message) {
      if (message.op !== 'unsubscribe') return start(message, (answer) => events.message(answer));
      stops.get(message.id ?? '')?.();
      stops.delete(message.id ?? '');
    },
    close,
  };
}
