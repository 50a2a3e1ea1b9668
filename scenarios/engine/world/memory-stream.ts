// The stream of responses to a subscriber, in memory and with backpressure. Messages are encoded and decoded, and arrive in a later turn
// unless the subscriber has paused.
import { ReplaySubject, Subject } from 'rxjs';
import { assert } from '../../../src/core/base/assert.ts';
import type { VedetteError } from '../../../src/core/base/errors.ts';
import { vedette } from '../../../src/core/data/proto/proto.ts';
import type { Clock } from '../../../src/streams/time/clock.ts';
import type { Sink, Source } from '../../../src/streams/sink.ts';

const { SubscribeResponse } = vedette.v1;

export interface MemoryStream {
  readonly sink: Sink<vedette.v1.ISubscribeResponse>;
  readonly source: Source<vedette.v1.SubscribeResponse>;
  /** Breaks the stream. Messages in transit are lost. */
  fail(error: VedetteError): void;
}

/** @param room the sink is full when this many messages have not been read. */
export function createMemoryStream(clock: Clock, room = 4): MemoryStream {
  const inbox = new Subject<vedette.v1.SubscribeResponse>();
  const drained = new Subject<void>();
  const closed = new ReplaySubject<void>(1);
  let waiting: Uint8Array[] = [];
  let paused = false;
  let open = true;
  let wasFull = false;
  let ending: { readonly error: VedetteError | undefined } | null = null;

  function end(): void {
    open = false;
    waiting = [];
    closed.next();
    closed.complete();
  }

  function carry(): void {
    while (!paused && open) {
      const bytes = waiting.shift();
      if (bytes === undefined) break;
      inbox.next(SubscribeResponse.decode(bytes));
    }
    if (open && wasFull && waiting.length < room) {
      wasFull = false;
      drained.next();
    }
    if (!open || ending === null || waiting.length > 0) return;
    end();
    if (ending.error === undefined) inbox.complete();
    else inbox.error(ending.error);
  }

  return {
    sink: {
      send(message) {
        if (!open) return false;
        assert(!wasFull, 'after a send that returned false, the sender must wait for `drained`');
        waiting.push(SubscribeResponse.encode(message).finish());
        clock.after(1, carry);
        wasFull = waiting.length >= room;
        return !wasFull;
      },
      drained,
      closed,
      close(error) {
        if (!open || ending !== null) return;
        ending = { error };
        clock.defer(carry);
      },
    },
    source: {
      inbox,
      pause() {
        paused = true;
      },
      resume() {
        paused = false;
        clock.defer(carry);
      },
      close: end,
    },
    fail(error) {
      if (!open) return;
      end();
      clock.defer(() => inbox.error(error));
    },
  };
}
