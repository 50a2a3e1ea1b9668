// Reads a shared stream for one viewer (a subscription of a browser), at the viewer's pace. shared-streams.ts has a picture.
import { type BehaviorSubject, type Observable, Subject, type Subscription } from 'rxjs';
import type { VedetteError } from '../../../core/base/errors.ts';
import type { Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { vedette } from '../../../core/data/proto/proto.ts';
import { callerError } from '../../../streams/caller-error.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import type { Source } from '../../../streams/sink.ts';
import type { Push, PushWriter } from './push.ts';
import type { StreamStart, SharedStream } from './shared-streams.ts';

export interface SharedReaderPorts {
  readonly stream: SharedStream;
  /** True while a broker feeds the shared stream. */
  readonly isFed: BehaviorSubject<boolean>;
  readonly from: StreamStart;
  readonly clock: Clock;
  /** Encodes the messages of the viewer's own stream. */
  readonly writer: PushWriter;
  readonly closed: () => void;
}

/** Where the viewer's messages come from: nowhere yet, the shared stream, or a stream of its own. */
type Place =
  | { readonly kind: 'beginning' }
  | { readonly kind: 'shared'; next: number }
  | {
      readonly kind: 'own';
      readonly source: Source<vedette.v1.SubscribeResponse>;
      readonly subscription: Subscription;
    };

export class SharedReader implements Source<Push> {
  readonly inbox: Observable<Push>;
  readonly isFed: BehaviorSubject<boolean>;
  readonly #inbox = new Subject<Push>();
  readonly #ports: SharedReaderPorts;
  readonly #isFromNow: boolean;
  /** The number of the shared stream's next message when this reader was created. */
  readonly #firstLive: number;
  #place: Place = { kind: 'beginning' };
  #cursor: string;
  #isPaused = false;
  #isClosed = false;
  /** When the viewer began to keep up with its own stream. */
  #keepsUpSince: Millis = 0;

  constructor(ports: SharedReaderPorts) {
    this.inbox = this.#inbox;
    this.isFed = ports.isFed;
    this.#ports = ports;
    const { stream, from } = ports;
    this.#isFromNow = !from.cursor && !from.backfillMs;
    this.#firstLive = stream.end;
    this.#cursor = this.#isFromNow ? stream.cursor : (from.cursor ?? '');
    // Deferred, because there is no listener yet.
    ports.clock.defer(() => this.pump());
  }

  /** Passes on the available messages until the viewer has no room. */
  pump(): void {
    const { stream } = this.#ports;
    if (this.#place.kind === 'beginning') this.#begin();
    while (this.#place.kind === 'shared' && !this.#isClosed) {
      const { next } = this.#place;
      // With `latest`, even a paused viewer gets its own stream at once: the broker then keeps only the newest rows for it.
      if (!stream.keeps(next) && (stream.isLatest || !this.#isPaused)) return this.#fallBehind();
      if (this.#isPaused) return;
      const push = stream.message(next);
      if (push === null) return;
      this.#place.next++;
      this.#pass(push);
    }
  }

  pause(): void {
    this.#isPaused = true;
    if (this.#place.kind === 'own') this.#place.source.pause();
  }

  resume(): void {
    this.#isPaused = false;
    this.#keepsUpSince = this.#ports.clock.monotonic();
    if (this.#place.kind === 'own') this.#place.source.resume();
    // Deferred, because the caller can call `pause` again only after this call has returned.
    else this.#ports.clock.defer(() => this.pump());
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#endOwn();
    this.#ports.closed();
  }

  fail(error: VedetteError): void {
    this.#inbox.error(error);
  }

  #pass(push: Push): void {
    if (push.cursor !== '') this.#cursor = push.cursor;
    this.#inbox.next(push);
  }

  #begin(): void {
    const { stream } = this.#ports;
    if (this.#isClosed || stream.cursor === '') return;
    const next = this.#isFromNow ? this.#firstLive : stream.numberAfter(this.#cursor);
    if (next === null) this.#catchUp();
    else this.#join(next);
  }

  #join(next: number): void {
    const { stream } = this.#ports;
    this.#place = { kind: 'shared', next };
    // Without a cursor, the viewer begins with the first message of the stream, and has missed no schemas.
    if (this.#cursor !== '') this.#pass(stream.firstMessage(this.#cursor));
    this.pump();
  }

  /** Called when the shared stream no longer has the viewer's next message. With `latest`, the viewer keeps its own stream while it is slow. */
  #fallBehind(): void {
    if (this.#ports.stream.isLatest) this.#readOwn('', () => this.#catchUp());
    else this.#catchUp();
  }

  /**
   * Opens a stream for this viewer that ends at the newest shared message, and then switches to the shared stream. The viewer may be ahead of
   * that message, if it comes from another dashboard or broker. The broker then ignores the end, and `#rejoinIfFast` tries again later.
   */
  #catchUp(): void {
    const { stream } = this.#ports;
    const { end, cursor } = stream;
    this.#readOwn(cursor, () => {
      this.#cursor = cursor;
      if (stream.canJoinAt(end)) this.#join(end);
      else this.#fallBehind();
    });
  }

  #readOwn(untilCursor: string, ended: () => void): void {
    const { stream, writer, from, clock } = this.#ports;
    this.#endOwn();
    writer.streamBegan();
    this.#keepsUpSince = clock.monotonic();
    const cursor = this.#cursor;
    const source = stream.subscribe({ cursor, backfillMs: cursor === '' ? (from.backfillMs ?? 0) : 0, untilCursor });
    const subscription = source.inbox.subscribe({
      next: (response) => {
        try {
          this.#pass(writer.write(response));
          this.#rejoinIfFast();
        } catch (error) {
          // This runs for the broker's stream, outside the boundary of the viewer's connection.
          this.#inbox.error(callerError(error));
        }
      },
      error: (error: VedetteError) => this.#inbox.error(error),
      complete: () => {
        this.#endOwn();
        ended();
      },
    });
    this.#place = { kind: 'own', source, subscription };
    if (this.#isPaused) source.pause();
  }

  /** Tries the shared stream again if the viewer has kept up with its own stream for a while. */
  #rejoinIfFast(): void {
    if (this.#isClosed || this.#isPaused || this.#place.kind !== 'own') return;
    if (this.#ports.clock.monotonic() - this.#keepsUpSince >= limits.dashboard.rejoinAfterMs) this.#catchUp();
  }

  #endOwn(): void {
    if (this.#place.kind !== 'own') return;
    this.#place.subscription.unsubscribe();
    this.#place.source.close();
    this.#place = { kind: 'beginning' };
  }
}
