// The lines that the page shows: the answer to the search in the address, and while following, the lines since then.
import { createEffect, createSignal, onCleanup } from 'solid-js';
import { logSearch } from '../../../../src/core/base/limits/log-search.ts';
import { type Json, messageOf, request } from '../../parts/api.ts';
import { poll } from '../../parts/poll.ts';

/** `isAfterGap` is set if lines before this one are left out. */
export type Line = Json<'FoundLine'> & { readonly isAfterGap?: boolean };

export interface FoundLines {
  /** Null until the first answer. */
  readonly lines: readonly Line[] | null;
  readonly hasMore: boolean;
  readonly warnings: readonly string[];
  readonly problem: string;
}

export type Search = Readonly<Record<string, string>>;

const NOTHING: FoundLines = { lines: null, hasMore: false, warnings: [], problem: '' };
const LINES = 500;
/** While following, older lines are dropped. */
const KEPT_MAX = 2_000;

function withAnswer(found: FoundLines, { lines, hasMore, warnings }: Json<'LogLines'>): FoundLines {
  if (found.lines === null) return { lines, hasMore, warnings, problem: '' };
  const added = lines.map((line, at): Line => (at === 0 && hasMore ? { ...line, isAfterGap: true } : line));
  const all = [...found.lines, ...added];
  return { lines: all.slice(-KEPT_MAX), hasMore: found.hasMore || all.length > KEPT_MAX, warnings, problem: '' };
}

/** @param search each new value starts again. */
export function findLines(search: () => Search): () => FoundLines {
  const [found, setFound] = createSignal(NOTHING);
  createEffect(() => {
    let query: Search = { ...search(), limit: String(LINES) };
    let isCurrent = true;
    onCleanup(() => (isCurrent = false));
    setFound(NOTHING);
    async function ask(): Promise<void> {
      try {
        const answer = await request('GET /api/v1/logs', { query });
        if (answer.next !== undefined) query = { ...query, follow: answer.next };
        if (isCurrent) setFound((before) => withAnswer(before, answer));
      } catch (error) {
        if (isCurrent) setFound((before) => ({ ...before, problem: messageOf(error) }));
      }
    }
    if (query['follow']) poll(() => logSearch.followMs, ask);
    else void ask();
  });
  return found;
}
