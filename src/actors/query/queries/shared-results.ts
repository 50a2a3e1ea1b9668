// Runs identical queries once, and shares the result among the callers.
//
//   the caller accepts an older result ─▶ a cached one, else that of the run in progress, else start a run
//   it does not ─▶ start a run; if an equal one is in progress, share the next run, which starts when that one ends
//
// Invariant: unless the caller accepts an older result, the run whose result it gets started after its call. For each key at most one
// run is going on, and one waits to start. A run is cancelled when all its callers have left.
import { cached } from '../../../core/base/cached.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Clock } from '../../../streams/time/clock.ts';
import { whenAborted } from '../../../streams/run-work.ts';

export interface SharedFigures {
  /** Queries answered by a run that another query had started. */
  readonly hits: number;
  readonly misses: number;
}

export interface SharedResults<Result> {
  /** @param acceptsOlder accepts a result that is up to `limits.compute.freshMs` old, or that of a run in progress. */
  get(
    key: string,
    acceptsOlder: boolean,
    run: (signal: AbortSignal) => Promise<Result>,
    signal?: AbortSignal,
  ): Promise<Result>;
  readonly figures: SharedFigures;
}

interface Run<Result> {
  readonly result: Promise<Result>;
  readonly unwanted: AbortController;
  callers: number;
}

/** Waits for a run as one more of its callers. */
function join<Result>(run: Run<Result>, signal?: AbortSignal): Promise<Result> {
  run.callers++;
  const stopListening = whenAborted(signal, (reason) => {
    if (--run.callers === 0) run.unwanted.abort(reason);
  });
  return run.result.finally(stopListening);
}

const ifWanted = <Result>(run: Run<Result> | null): Run<Result> | null =>
  run?.unwanted.signal.aborted === false ? run : null;

interface Entry<Result> {
  running: Run<Result> | null;
  next: Run<Result> | null;
  known: { readonly result: Result } | null;
}

/** @param sizeOf how much room a result takes, in values. */
export function createSharedResults<Result>(clock: Clock, sizeOf: (result: Result) => number): SharedResults<Result> {
  const { freshMs, sharedValuesMax } = limits.compute;
  const entries = new Map<string, Entry<Result>>();
  let [hits, misses, keptValues] = [0, 0, 0];

  function forgetIfUnused(key: string, entry: Entry<Result>): void {
    if (entry.running === null && entry.known === null) entries.delete(key);
  }

  /** Caches a result. Its age counts from the start of the run. */
  function keep(key: string, entry: Entry<Result>, result: Result, startedAt: number): void {
    const size = sizeOf(result);
    const left = startedAt + freshMs - clock.monotonic();
    if (left <= 0 || keptValues + size > sharedValuesMax) return;
    const known = { result };
    entry.known = known;
    keptValues += size;
    clock.after(left, () => {
      keptValues -= size;
      if (entry.known === known) entry.known = null;
      forgetIfUnused(key, entry);
    });
  }

  async function start(key: string, entry: Entry<Result>, run: () => Promise<Result>): Promise<Result> {
    const startedAt = clock.monotonic();
    try {
      const result = await run();
      keep(key, entry, result, startedAt);
      return result;
    } finally {
      // The run that has waited begins now.
      [entry.running, entry.next] = [entry.next, null];
      forgetIfUnused(key, entry);
    }
  }

  return {
    get(key, acceptsOlder, run, signal) {
      const entry = cached(entries, key, () => ({ running: null, next: null, known: null }));
      const { known, running, next } = entry;
      if (acceptsOlder && known !== null) {
        hits++;
        return Promise.resolve(known.result);
      }
      const shared = (acceptsOlder ? ifWanted(running) : null) ?? ifWanted(next);
      if (shared !== null) {
        hits++;
        return join(shared, signal);
      }
      misses++;
      const unwanted = new AbortController();
      // An async function, so that even a `run` that throws at once ends after the entry has it.
      const begin = () => start(key, entry, async () => run(unwanted.signal));
      // A waiting run whose callers have left is replaced, and never begins.
      const beginUnlessReplaced = (): Promise<Result> =>
        entry.running === own ? begin() : Promise.reject(unwanted.signal.reason);
      const result = running === null ? begin() : running.result.then(beginUnlessReplaced, beginUnlessReplaced);
      const own: Run<Result> = { result, unwanted, callers: 0 };
      entry[running === null ? 'running' : 'next'] = own;
      return join(own, signal);
    },
    get figures() {
      return { hits, misses };
    },
  };
}
