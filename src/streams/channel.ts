// The streams that carry messages within a process.
//
//   next(message) ─▶ Channel ─┬▶ watchers: subscribe()          source ─▶ routeBy(key) ─┬▶ Channel of key 1
//                             └▶ its consumer: consume()                                └▶ Channel of key 2
//
// Invariants
//   1. A message is delivered within `next`, so a stream changes neither the order of events nor the turn of the clock.
//   2. If a consumer throws, `next` throws. So a failed assertion ends the process, or the simulation, at the message that caused it.
//   3. The newest subscriber gets a message first. So a watcher sees a message before it sees what the consumer makes of it.
import { Observable, type Observer, Subscriber, Subscription, type TeardownLogic } from 'rxjs';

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
 * Passes the messages of a stream to an observer, and its exceptions to the sender. It relies on two habits of RxJS 7, and
 * test/unit/streams/channel.test.ts fails if a later version changes them:
 *
 *   - RxJS wraps every observer in a try/catch, unless it is also a Subscription, as this one is.
 *   - An operator adds its subscriber to the next one. So `add` finds all subscribers between the sources and this one.
 *
 * An operator that catches an exception ends the stream. So the exception is held while operators are on the stack, and the subscriber that
 * the sender has called throws it.
 */
class Consumer<Message> extends Subscription implements Observer<Message> {
  /** Null once the stream has ended, or the consumer has unsubscribed. */
  #observer: Observer<Message> | null;
  #isInOperators = false;
  #held: unknown[] | null = null;

  constructor(observer: Observer<Message>) {
    super();
    this.#observer = observer;
  }

  /** A source may send at once. Then the sender is the caller, who gets no subscription to end. */
  start(source: Observable<Message>): void {
    try {
      this.#enter(() => source.subscribe(this), source, undefined);
    } catch (error) {
      this.unsubscribe();
      throw error;
    }
  }

  next(message: Message): void {
    const observer = this.#observer;
    if (observer === null) return;
    if (this.#isInOperators) this.#leave(observer.next, message);
    else observer.next(message);
  }

  error(error: unknown): void {
    this.#end(this.#observer?.error, error);
  }

  complete(): void {
    this.#end(this.#observer?.complete, undefined);
  }

  override add(teardown: TeardownLogic): void {
    this.#guard(teardown);
    super.add(teardown);
  }

  override unsubscribe(): void {
    this.#observer = null;
    super.unsubscribe();
  }

  #end<Value>(notify: ((value: Value) => void) | undefined, value: Value): void {
    if (notify === undefined) return;
    this.#observer = null;
    try {
      if (this.#isInOperators) this.#leave(notify, value);
      else notify(value);
    } finally {
      this.unsubscribe();
    }
  }

  #guard(subscriber: TeardownLogic): void {
    if (!(subscriber instanceof Subscriber) || Object.hasOwn(subscriber, 'add')) return;
    const { add, next, error, complete } = subscriber;
    subscriber.add = (teardown) => {
      this.#guard(teardown);
      add.call(subscriber, teardown);
    };
    subscriber.next = (message) => this.#enter(next, subscriber, message);
    subscriber.error = (reason) => this.#enter(error, subscriber, reason);
    subscriber.complete = () => this.#enter(complete, subscriber, undefined);
  }

  /** Calls operators. If a sender does so, this throws what the observer has thrown behind them. */
  #enter<Value>(method: (value: Value) => unknown, target: object, value: Value): void {
    if (this.#isInOperators) return void method.call(target, value);
    this.#isInOperators = true;
    try {
      method.call(target, value);
    } catch (error) {
      (this.#held ??= []).push(error);
    }
    const held = this.#held;
    this.#isInOperators = false;
    this.#held = null;
    if (held !== null)
      throw held.length === 1 ? held[0] : new AggregateError(held, 'a consumer has failed several times');
  }

  /** Calls the observer from within operators. If it sends to its own stream, it is a sender like any other. */
  #leave<Value>(notify: (value: Value) => void, value: Value): void {
    let held = this.#held;
    this.#isInOperators = false;
    this.#held = null;
    try {
      notify(value);
    } catch (error) {
      (held ??= []).push(error);
    }
    this.#isInOperators = true;
    this.#held = held;
  }
}

/**
 * Subscribes code that does the work of the process. What it throws reaches the sender of the message (invariant 2), also behind operators,
 * and the stream goes on. `source.subscribe(consumer)` would catch it, let the process go on, and throw it later from a real timer, which no
 * simulation controls. If the function of an operator throws, the stream ends with that error. Without `error`, the sender gets that, too.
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
  const subscription = new Consumer<Message>({ next, error, complete });
  subscription.start(source);
  return subscription;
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
