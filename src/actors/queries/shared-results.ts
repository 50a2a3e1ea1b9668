// Runs identical queries once, and shares the result among the callers.
//
//   the caller accepts an older result ─▶ a cached one, else that of the run in progress, else start a run
//   it does not ─▶ start a run; if an equal one is in progress, share the next run, which starts when that one ends
//
// Invariant: unless the caller accepts an older result, the run whose result it gets started after its call. For each key at most one
// run is going on, and one waits to start.
import { cached } from '../../core/cached.ts';
import { limits } from '../../core/limits.ts';
import type { Clock } from '../../streams/clock.ts';

export interface SharedFigures {
  /** Queries answered by a run that another query had started. */
  readonly hits: number;
  readonly misses: number;
}

export interface SharedResults<Result> {
  /** @param acceptsOlder accepts a result that is up to `limits.compute.freshMs` old, or that of a run in progress. */
  get(key: string, acceptsOlder: boolean, run: () => Promise<Result>): Promise<Result>;
  readonly figures: SharedFigures;
}

interface Entry<Result> {
  running: Promise<Result> | null;
  next: Promise<Result> | null;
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
    const running = run();
    entry.running = running;
    try {
      const result = await running;
      keep(key, entry, result, startedAt);
      return result;
    } finally {
      entry.running = null;
      if (entry.next === null) forgetIfUnused(key, entry);
    }
  }

  return {
    get(key, acceptsOlder, run) {
      const entry = cached(entries, key, () => ({ running: null, next: null, known: null }));
      const { known, running, next } = entry;
      const shared = acceptsOlder ? (known === null ? running : Promise.resolve(known.result)) : next;
      if (shared !== null) {
        hits++;
        return shared;
      }
      misses++;
      if (running === null) return start(key, entry, run);
      const shareable = entry;
      const begin = () => {
        shareable.next = null;
        return start(key, shareable, run);
      };
      entry.next = running.then(begin, begin);
      return entry.next;
    },
    get figures() {
      return { hits, misses };
    },
  };
}
