// Reads paths again and again, of which any number may hang.
//
// Invariants
//   1. Paths share a request only while they answer at once, and without an error. If a shared request is late or fails, each of its paths is
//      asked alone, so a path delays the others by one sample at most.
//   2. A path that was asked alone is not asked again until it answers. So each hang costs at most two waiting requests.
import { cached } from '../../../../core/base/cached.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { DENIED, type IsolatedRead, MISSING, PATHS_MAX } from '../../../base/stores/disk/isolated-reads.ts';
import { SLOW_MS } from './less-often.ts';

export interface PathReading {
  /** The last answer: '' for an error, and null before the first one. */
  readonly word: string | null;
  /** True if the next answer is overdue. */
  readonly hangs: boolean;
}

interface State {
  readonly path: string;
  word: string | null;
  isQuick: boolean;
  /** The request that is under way, and the number of the sample that made it. */
  request: { readonly isShared: boolean; readonly sample: number } | null;
  askedAt: Millis;
}

const TIMEOUT_MS: Millis = 15_000;

/**
 * Returns a function for each sample, which gives the last readings in the order of the items, and starts the reads that are due. An item
 * with a new key is read anew, even if its path is known.
 */
export function watchPaths(
  read: IsolatedRead,
): (items: readonly { readonly key: string; readonly path: string }[], now: Millis) => PathReading[] {
  const states = new Map<string, State>();
  let sample = 0;
  let roundAt = Number.NEGATIVE_INFINITY;

  function ask(group: readonly State[], now: Millis): void {
    const request = { isShared: group.length > 1, sample };
    for (const state of group) Object.assign(state, { request, askedAt: now });
    const end = (words: readonly string[] | null) =>
      group.forEach((state, at) => {
        if (state.request !== request) return;
        state.request = null;
        if (words === null) state.word = null;
        else if (request.isShared && words.length !== group.length) ask([state], now);
        else {
          state.word = words[at] ?? '';
          state.isQuick = sample === request.sample && !['', DENIED, MISSING].includes(state.word);
        }
      });
    read(group.map(({ path }) => path)).then(end, () => end(null));
  }

  return (items, now) => {
    sample++;
    const isRound = now - roundAt >= SLOW_MS;
    if (isRound) roundAt = now;
    const shared: State[] = [];
    const readings = items.map(({ key, path }) => {
      const isNew = !states.has(key);
      const state = cached(states, key, () => ({
        path,
        word: null,
        isQuick: false,
        request: null,
        askedAt: now,
      }));
      const { word, request, isQuick, askedAt } = state;
      if (request?.isShared === true) ask([state], now);
      else if (request === null && (isRound || isNew)) {
        if (isQuick) shared.push(state);
        else ask([state], now);
      }
      return { word, hangs: request?.isShared === false && now - askedAt > TIMEOUT_MS };
    });
    for (let at = 0; at < shared.length; at += PATHS_MAX) ask(shared.slice(at, at + PATHS_MAX), now);
    if (states.size > items.length) {
      const keys = new Set(items.map(({ key }) => key));
      for (const key of states.keys()) if (!keys.has(key)) states.delete(key);
    }
    return readings;
  };
}
