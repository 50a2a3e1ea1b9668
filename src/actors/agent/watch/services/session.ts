// Keeps the connection of a reader to one server, and gives each reading its time limit.
import { limits } from '../../../../core/base/limits.ts';
import type { Clock } from '../../../../streams/time/clock.ts';
import { whenAborted } from '../../../../streams/run-work.ts';
import type { ServiceAccess } from './access.ts';
import { Busy, type Found, Full, type KnownService, type Reader, Recovering, Refusal } from './reader.ts';
import { readerOf } from './scan-host.ts';

const { recovery } = limits.services;
const { waitMs } = limits.scrape;

class Silent extends Busy {}

export interface Session {
  /** Returns a page without the metric `up`. @param hasJustWorked true if the last reading gave one. */
  read(found: Found, hasJustWorked: boolean): Promise<string>;
  /** The next reading connects again. */
  close(): void;
}

export function createSession(known: KnownService, access: ServiceAccess, clock: Clock): Session {
  let readPage: (() => Promise<string>) | null = null;
  let closing = new AbortController();

  function close(): void {
    closing.abort(new Busy('it has stopped'));
    closing = new AbortController();
    readPage = null;
  }

  async function ask(found: Found): Promise<string> {
    if (found.obstacle !== undefined) throw new Refusal(found.obstacle, found.remedy);
    const own = closing;
    const timer = clock.after(waitMs, () => own.abort(new Silent(`no answer in ${waitMs / 1000} s`)));
    let stopListening = () => {};
    let reader: Reader | undefined;
    try {
      reader = await readerOf(known);
      own.signal.throwIfAborted();
      const read = (readPage ??= reader.open(access.open(found, own.signal), known));
      return await new Promise((resolve, reject) => {
        stopListening = whenAborted(own.signal, () => reject(own.signal.reason));
        read().then(resolve, reject);
      });
    } catch (error) {
      if (closing === own) close();
      throw (error instanceof Silent && reader?.whySilent?.(access.open(found, own.signal))) || error;
    } finally {
      timer.cancel();
      stopListening();
    }
  }

  /** A server whose crashes keep step with the readings would otherwise seem to be down. */
  async function askPatiently(found: Found, tries: number): Promise<string> {
    try {
      return await ask(found);
    } catch (error) {
      if (!(error instanceof Recovering) || tries === 0) throw error;
      const { signal } = closing;
      await new Promise<void>((resolve) => clock.after(recovery.pauseMs, resolve));
      if (signal.aborted) throw error;
      return askPatiently(found, tries - 1);
    }
  }

  return {
    close,
    read(found, hasJustWorked) {
      const tries = hasJustWorked ? recovery.tries : 0;
      // The server may have closed a connection that was open, at a restart or because it was idle.
      const wasOpen = readPage !== null;
      return askPatiently(found, tries).catch((error: unknown) => {
        if (!wasOpen || [Silent, Full, Refusal, Recovering].some((kind) => error instanceof kind)) throw error;
        return askPatiently(found, tries);
      });
    },
  };
}
