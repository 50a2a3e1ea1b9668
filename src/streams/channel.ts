// The streams that carry messages within a process.
//
//   next(message) ─▶ Channel ─┬▶ watchers: subscribe()          source ─▶ routeBy(key) ─┬▶ Channel of key 1
//                             └▶ its consumer: consume()                                └▶ Channel of key 2
//
// Invariants
//   1. A message is delivered within `next`, so a stream changes neither the order of events nor the turn of the clock.
//   2. If a consumer throws, `next` throws. So a failed assertion ends the process, or the simulation, at the message that caused it.
//   3. The newest subscriber gets a message first. So a watcher sees a message before it sees what the consumer makes of it.
import { Observable, type Observer, type Subscriber, Subscription } from 'rxjs';

const NOBODY: readonly never[] = [];

/** A hot stream, like RxJS's Subject, which would serve the oldest subscriber first. */
export class Channel<Message> extends Observable<Message> {
  /** Replaced, never changed, because a subscriber may come or go while a message is delivered. Null after `complete`. */
  #subscribers: readonly Subscriber<Message>[] | null = NOBODY;

  constructor() {
    super((subscriber) => {
      if (this.#subscribers === null) return subscriber.complete();
      this.#subscribers = [subscriber].concat(this.#subscribers);
      return () => {
        this.#subscribers &&= this.#subscribers.filter((other) => other !== subscriber);
      };
    });
  }

  next(message: Message): void {
    const subscribers = this.#subscribers;
    if (subscribers !== null) for (const subscriber of subscribers) subscriber.next(message);
  }

  /** Later messages are dropped. */
  complete(): void {
    const subscribers = this.#subscribers ?? NOBODY;
    this.#subscribers = null;
    for (const subscriber of subscribers) subscriber.complete();
  }
}

function rethrow(error: unknown): never {
  throw error;
}

const nothing = () => {};

/**
 * Passes the messages of a stream to an observer, and catches nothing. RxJS 7 wraps every observer in a try/catch, unless it is also a
 * Subscription, as this one is. test/unit/streams/channel.test.ts fails if a later version changes that.
 */
class Consumer<Message> extends Subscription implements Observer<Message> {
  /** Null once the stream has ended, or the consumer has unsubscribed. */
  #observer: Observer<Message> | null;

  constructor(observer: Observer<Message>) {
    super();
    this.#observer = observer;
  }

  next(message: Message): void {
    this.#observer?.next(message);
  }

  error(error: unknown): void {
    this.#end((observer) => observer.error(error));
  }

  complete(): void {
    this.#end((observer) => observer.complete());
  }

  override unsubscribe(): void {
    this.#observer = null;
    super.unsubscribe();
  }

  #end(notify: (observer: Observer<Message>) => void): void {
    const observer = this.#observer;
    if (observer === null) return;
    this.#observer = null;
    try {
      notify(observer);
    } finally {
      this.unsubscribe();
    }
  }
}

/**
 * Subscribes code that does the work of the process. What it throws reaches the sender of the message (invariant 2).
 * `source.subscribe(consumer)` would catch it, let the process go on, and throw it later from a real timer, which no simulation controls.
 * This holds for a source with at most one operator, such as `merge` or `take`. With more, RxJS ends the subscription and drops the exception.
 */
export function consume<Message>(
  source: Observable<Message>,
  consumer: ((message: Message) => void) | Partial<Observer<Message>>,
): Subscription {
  const {
    next = nothing,
    error = rethrow,
    complete = nothing,
  } = typeof consumer === 'function' ? { next: consumer } : consumer;
  return source.subscribe(new Consumer<Message>({ next, error, complete }));
}

export interface Routes<Key, Message> {
  /** Returns the stream of the messages with this key. It ends an earlier stream of the key. */
  open(key: Key): Channel<Message>;
  close(key: Key): void;
  stop(): void;
}

/**
 * Splits a stream by key, with one look-up for each message. A `filter` for each key would cost one call for each key, and `groupBy`
 * would keep a stream for every key that a peer makes up.
 * @param unrouted gets the messages whose key is not open. By default they are dropped.
 */
export function routeBy<Key, Message>(
  source: Observable<Message>,
  keyOf: (message: Message) => Key,
  unrouted?: (message: Message) => void,
): Routes<Key, Message> {
  const channels = new Map<Key, Channel<Message>>();
  const routing = consume(source, (message) => {
    const channel = channels.get(keyOf(message));
    if (channel === undefined) unrouted?.(message);
    else channel.next(message);
  });

  function close(key: Key): void {
    const channel = channels.get(key);
    channels.delete(key);
    channel?.complete();
  }

  return {
    open(key) {
      close(key);
      const channel = new Channel<Message>();
      channels.set(key, channel);
      return channel;
    },
    close,
    stop() {
      routing.unsubscribe();
      for (const key of channels.keys()) close(key);
    },
  };
}
