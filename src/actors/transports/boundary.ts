// A request or a connection can end only itself. A server gives each one a boundary, and runs all its code inside it.
//
//   a handler, or a listener of one of its streams ──throws──▶ the caller is told ──that throws, too──▶ the connection is cut
//
// Node.js throws an `error` event that has no listener, so a boundary gets that, too. Only a broken invariant passes (caller-error.ts).
import type { EventEmitter } from 'node:events';
import { Duplex } from 'node:stream';
import type { VedetteError } from '../../core/base/errors.ts';
import { callerError } from '../../streams/caller-error.ts';

type Emitter = Pick<EventEmitter, 'emit'>;

/** Passes what the listeners of `emitter` throw to `fail`, with the arguments of the event. */
function catchListeners(emitter: Emitter, fail: (error: unknown, event: readonly unknown[]) => void): void {
  const emit = emitter.emit.bind(emitter);
  emitter.emit = (...event: Parameters<Emitter['emit']>) => {
    try {
      return emit(...event);
    } catch (error) {
      fail(error, event);
      return true;
    }
  };
}

/** For the listeners that run before a request has a boundary. An error in one ends the connection or stream that the event is about. */
export function catchServerListeners(server: Emitter): void {
  catchListeners(server, (error, event) => {
    callerError(error);
    event.find((part) => part instanceof Duplex)?.destroy();
  });
}

export class Boundary {
  readonly #tell: (failure: VedetteError) => unknown;
  readonly #cut: () => void;
  #hasFailed = false;

  /** @param tell ends the request with an error. @param cut ends it without a word, and must not throw. */
  constructor(tell: (failure: VedetteError) => unknown, cut: () => void) {
    this.#tell = tell;
    this.#cut = cut;
  }

  readonly fail = (error: unknown): void => {
    const failure = callerError(error);
    if (this.#hasFailed) return this.#cut();
    this.#hasFailed = true;
    this.run(() => this.#tell(failure));
  };

  /** Also takes the error of a promise that `work` returns. */
  run(work: () => unknown): void {
    try {
      const result = work();
      if (result instanceof Promise) result.catch(this.fail);
    } catch (error) {
      this.fail(error);
    }
  }

  /** Puts all listeners of these streams inside the boundary, also those of libraries and those that are added later. */
  enclose(...emitters: Emitter[]): this {
    for (const emitter of emitters) catchListeners(emitter, this.fail);
    return this;
  }
}
