// The two ends of a one-way stream with backpressure.
import type { Observable } from 'rxjs';
import type { VedetteError } from '../core/base/errors.ts';

/** The producer's end. */
export interface Sink<T> {
  /** Sends a message. After false, wait for `drained` before the next one. If the other end is gone, the message is dropped. */
  send(message: T): boolean;
  /** Emits when the sink accepts messages again after a `send` that returned false. */
  readonly drained: Observable<void>;
  /** Emits once and completes when the other end is gone, for any reason. Late subscribers get the event, too. */
  readonly closed: Observable<void>;
  close(error?: VedetteError): void;
}

/** Returns a sink that passes each message through `change`. */
export const mapSink = <T>(sink: Sink<T>, change: (message: T) => T): Sink<T> => ({
  send: (message) => sink.send(change(message)),
  drained: sink.drained,
  closed: sink.closed,
  close: (error) => sink.close(error),
});

/** The consumer's end. */
export interface Source<T> {
  /** A hot stream for one subscriber. Errors with a VedetteError; completes when the producer has closed. */
  readonly inbox: Observable<T>;
  /** Set if the source may stay open while nothing can reach its producer. It emits at once, and false for that time. */
  readonly isFed?: Observable<boolean> | undefined;
  pause(): void;
  resume(): void;
  close(): void;
}
