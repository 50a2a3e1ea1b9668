// A wire within one process. Messages arrive in a later turn of the clock, as over a network, so calls between two actors do not nest.
//
//   a.outbox ──▶ lane ──▶ b.inbox            a.inbox ◀── lane ◀── b.outbox
//
// Invariants
//   1. Messages arrive in order, at most once, and never synchronously.
//   2. Messages sent before a close arrive before the other inbox completes. If the link breaks, messages that are still on their way when
//      the inboxes error are lost.
//   3. After its inbox has ended, an end receives nothing more, and what it sends is dropped.
import { Subject } from 'rxjs';
import { unavailable, type VedetteError } from '../core/base/errors.ts';
import type { Clock } from './time/clock.ts';
import type { Wire } from './wire.ts';

export interface MemoryWirePair<A, B = A> {
  /** Sends A and receives B. */
  readonly a: Wire<B, A>;
  readonly b: Wire<A, B>;
  /** Breaks the link. Both inboxes error in a later turn. Messages that have not arrived by then are lost. */
  breakLink(error?: VedetteError): void;
}

/** Transports one message, or the end of the stream: it calls `arrive` at any time, or never, but must keep the order. */
export type Carry = (arrive: () => void, what: 'message' | 'end') => void;

/** One direction: from the outbox of one end to the inbox of the other. */
interface Lane<T> {
  readonly inbox: Subject<T>;
  send(message: T): void;
  close(): void;
  break(error: VedetteError): void;
}

function createLane<T>(carry: Carry, defer: (run: () => void) => void, inboxEnded: () => void): Lane<T> {
  const inbox = new Subject<T>();
  let sending = true;
  let open = true;

  function end(how: () => void): void {
    if (!open) return;
    open = false;
    sending = false;
    how();
    inboxEnded();
  }

  return {
    inbox,
    send(message) {
      if (!sending) return;
      carry(() => {
        if (open) inbox.next(message);
      }, 'message');
    },
    close() {
      if (!sending) return;
      sending = false;
      carry(() => end(() => inbox.complete()), 'end');
    },
    break(error) {
      sending = false;
      defer(() => end(() => inbox.error(error)));
    },
  };
}

/** @param carryTo how messages travel to each end. The simulator adds delay and loss. */
export function createMemoryWirePair<A, B = A>(
  clock: Clock,
  carryTo: { readonly a?: Carry; readonly b?: Carry } = {},
): MemoryWirePair<A, B> {
  const defer = (run: () => void) => clock.defer(run);
  const inNextTurn: Carry = (arrive) => clock.defer(arrive);
  // When one end closes, the other one closes, too.
  const toB = createLane<A>(carryTo.b ?? inNextTurn, defer, () => toA.close());
  const toA = createLane<B>(carryTo.a ?? inNextTurn, defer, () => toB.close());

  function wire<In, Out>(incoming: Lane<In>, outgoing: Lane<Out>): Wire<In, Out> {
    return {
      inbox: incoming.inbox.asObservable(),
      outbox: {
        next: (message) => outgoing.send(message),
        complete: () => outgoing.close(),
        error: (error: unknown) =>
          breakLink(error instanceof Error ? unavailable(`the connection was aborted: ${error.message}`) : undefined),
      },
    };
  }

  function breakLink(error: VedetteError = unavailable('the connection is lost')): void {
    toA.break(error);
    toB.break(error);
  }

  return { a: wire(toA, toB), b: wire(toB, toA), breakLink };
}
