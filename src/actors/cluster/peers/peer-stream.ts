// One stream to or from another broker.
//
// Invariants
//   1. After the stream has ended, on either side, no message is received or sent.
//   2. A stream without a hello ends after a timeout.
import { Subscription } from 'rxjs';
import { describeError } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { consume } from '../../../streams/channel.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import type { PeerMessage } from '../../../streams/envelope.ts';
import type { Wire } from '../../../streams/wire.ts';

export interface PeerStream {
  /** True after the handshake. */
  readonly isHandshakeDone: boolean;
  finishHandshake(): void;
  send(message: PeerMessage): void;
  /** Does not call `ended`. */
  end(): void;
}

export interface PeerStreamPorts {
  readonly wire: Wire<PeerMessage>;
  readonly clock: Clock;
  readonly helloTimeoutMs: Millis;
  readonly received: (message: PeerMessage) => void;
  /** The peer closed the stream, the connection broke, or no hello came in time. */
  readonly ended: (reason: string) => void;
}

export function openPeerStream({ wire, clock, helloTimeoutMs, received, ended }: PeerStreamPorts): PeerStream {
  let greeted = false;
  let isOpen = true;
  let isOpening = true;
  const inbox = new Subscription();
  const timeout = clock.after(helloTimeoutMs, () => {
    close();
    ended('no answer');
  });

  function close(): void {
    isOpen = false;
    timeout.cancel();
    inbox.unsubscribe();
    wire.outbox.complete();
  }

  function endWith(reason: string): void {
    close();
    // The wire failed while it was being opened. Defer the callback, because the caller does not have this stream yet.
    if (isOpening) clock.defer(() => ended(reason));
    else ended(reason);
  }

  inbox.add(
    consume(wire.inbox, {
      next: (message) => {
        if (isOpen) received(message);
      },
      error: (error: unknown) => endWith(describeError(error)),
      complete: () => endWith('it closed the connection'),
    }),
  );
  isOpening = false;

  return {
    get isHandshakeDone() {
      return greeted;
    },
    finishHandshake() {
      greeted = true;
      timeout.cancel();
    },
    send(message) {
      if (isOpen) wire.outbox.next(message);
    },
    end() {
      if (isOpen) close();
    },
  };
}
