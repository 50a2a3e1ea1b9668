// The lines that the page shows: the answer to the search in the address, and while following, the lines since then.
import { createMemo } from 'solid-js';
import { logSearch } from '../../../../src/core/base/limits/log-search.ts';
import type { Answer } from '../../answers/answer.ts';
import { createAnswer } from '../../answers/read.ts';
import { type Json, request } from '../../parts/api.ts';

/** `isAfterGap` is set if lines before this one are left out. */
export type Line = Json<'FoundLine'> & { readonly isAfterGap?: boolean };

export interface FoundLines {
  readonly lines: readonly Line[];
  readonly hasMore: boolean;
  readonly warnings: readonly string[];
  /** The cursor for the lines that follow. */
  readonly next?: string | undefined;
}

export type Search = Readonly<Record<string, string>>;

const LINES = 500;
/** While following, older lines are dropped. */
const KEPT_MAX = 2_000;
/** The brokers wait for slow agents. */
const PATIENCE_MS = 20_000;

let searches = 0;

function withAnswer(found: FoundLines | undefined, { lines, hasMore, warnings, next }: Json<'LogLines'>): FoundLines {
  if (found === undefined) return { lines, hasMore, warnings, next };
  const added = lines.map((line, at): Line => (at === 0 && hasMore ? { ...line, isAfterGap: true } : line));
  const all = [...found.lines, ...added];
  return {
    lines: all.slice(-KEPT_MAX),
    hasMore: found.hasMore || all.length > KEPT_MAX,
    warnings,
    next: next ?? found.next,
  };
}

/** @param search each new value starts again, even if it is equal. */
export function findLines(search: () => Search): () => Answer<FoundLines> {
  const asked = createMemo(() => ({ search: search(), number: ++searches }));
  const isFollowing = () => Boolean(asked().search['follow']);
  const foundSoFar = new WeakMap<object, FoundLines>();
  async function ask(input: ReturnType<typeof asked>, signal: AbortSignal): Promise<FoundLines> {
    const before = input.search['follow'] ? foundSoFar.get(input) : undefined;
    const query = { ...input.search, limit: String(LINES), ...(before?.next !== undefined && { follow: before.next }) };
    const found = withAnswer(before, await request('GET /api/v1/logs', { query, signal }));
    foundSoFar.set(input, found);
    return found;
  }
  const question = { name: 'log lines', ask, patienceMs: PATIENCE_MS };
  const once = createAnswer({ ...question, input: () => (isFollowing() ? null : asked()) });
  const followed = createAnswer({
    ...question,
    input: () => (isFollowing() ? asked() : null),
    everyMs: logSearch.followMs,
  });
  return () => (isFollowing() ? followed() : once());
}
