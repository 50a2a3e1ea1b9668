// Tests that every Wire must pass (src/streams/wire.ts).
import { suite, type Test } from 'uvu';
import * as assert from 'uvu/assert';
import { VedetteError } from '../../src/core/base/errors.ts';
import type { Wire } from '../../src/streams/wire.ts';

/** The two ends of a wire. */
export interface WirePair<T> {
  readonly a: Wire<T>;
  readonly b: Wire<T>;
  /** Breaks the link without telling either end. */
  breakLink(): void;
  /** Closes all servers and sockets. */
  close(): Promise<void> | void;
}

export interface WireContractOptions<T> {
  /** Converts a number to a message. `value` converts it back. */
  readonly message: (value: number) => T;
  readonly value: (message: T) => number;
  /** Advances the virtual clock, or waits, until the condition is true. */
  readonly until: (what: string, condition: () => boolean) => Promise<void> | void;
}

interface Received {
  readonly values: number[];
  end: 'open' | 'completed' | VedetteError;
}

/** Creates the suite; call `.run()` on it. */
export function wireContract<T>(
  name: string,
  makePair: () => Promise<WirePair<T>> | WirePair<T>,
  options: WireContractOptions<T>,
): Test {
  const { message, value, until } = options;
  const test = suite(`Wire: ${name}`);

  function listen(wire: Wire<T>): Received {
    const received: Received = { values: [], end: 'open' };
    wire.inbox.subscribe({
      next: (item) => received.values.push(value(item)),
      error: (error: unknown) => {
        assert.instance(error, VedetteError, 'an inbox errors with a VedetteError');
        received.end = error as VedetteError;
      },
      complete: () => {
        received.end = 'completed';
      },
    });
    return received;
  }

  function check(what: string, run: (pair: WirePair<T>) => Promise<void>): void {
    test(what, async () => {
      const pair = await makePair();
      try {
        await run(pair);
      } finally {
        await pair.close();
      }
    });
  }

  check('messages arrive in both directions, in order, each once', async ({ a, b }) => {
    const atA = listen(a);
    const atB = listen(b);
    for (let n = 0; n < 200; n++) {
      a.outbox.next(message(n));
      b.outbox.next(message(1000 + n));
    }
    await until('all arrived', () => atA.values.length >= 200 && atB.values.length >= 200);
    assert.equal(
      atB.values,
      Array.from({ length: 200 }, (_, n) => n),
    );
    assert.equal(
      atA.values,
      Array.from({ length: 200 }, (_, n) => 1000 + n),
    );
  });

  check('messages never arrive synchronously', async ({ a, b }) => {
    const atB = listen(b);
    a.outbox.next(message(1));
    assert.equal(atB.values, []);
    await until('it arrived', () => atB.values.length === 1);
  });

  check('a long exchange of messages needs no deep stack', async ({ a, b }) => {
    let last = 0;
    a.inbox.subscribe((received) => {
      last = value(received);
      a.outbox.next(message(last + 1));
    });
    b.inbox.subscribe((received) => {
      if (value(received) < 2000) b.outbox.next(received);
    });
    a.outbox.next(message(0));
    await until('2000 came back', () => last >= 1999);
  });

  check('messages sent before a close arrive; then both inboxes complete', async ({ a, b }) => {
    const atA = listen(a);
    const atB = listen(b);
    for (let n = 0; n < 20; n++) a.outbox.next(message(n));
    a.outbox.complete();
    await until('both ends closed', () => atB.end !== 'open' && atA.end !== 'open');
    assert.is(atB.end, 'completed');
    assert.is(atB.values.length, 20);
  });

  check('after a close messages are dropped, and sending does not throw', async ({ a, b }) => {
    const atB = listen(b);
    a.outbox.complete();
    a.outbox.next(message(1));
    a.outbox.complete();
    await until('b received the close', () => atB.end !== 'open');
    a.outbox.next(message(2));
    b.outbox.next(message(3));
    assert.equal(atB.values, []);
  });

  check('when the link breaks, both inboxes error once, and sending does not throw', async ({ a, b, breakLink }) => {
    const atA = listen(a);
    const atB = listen(b);
    a.outbox.next(message(1));
    await until('the link works', () => atB.values.length === 1);
    breakLink();
    await until('both ends know', () => atA.end !== 'open' && atB.end !== 'open');
    assert.instance(atA.end, VedetteError);
    assert.instance(atB.end, VedetteError);
    a.outbox.next(message(2));
    b.outbox.next(message(3));
    a.outbox.complete();
    assert.equal(atB.values, [1]);
    assert.equal(atA.values, []);
  });

  check('a broken link loses only the last messages, never some in between', async ({ a, b, breakLink }) => {
    const atB = listen(b);
    listen(a);
    for (let n = 0; n < 50; n++) a.outbox.next(message(n));
    breakLink();
    await until('b knows', () => atB.end !== 'open');
    assert.equal(
      atB.values,
      Array.from({ length: atB.values.length }, (_, n) => n),
    );
  });

  return test;
}
