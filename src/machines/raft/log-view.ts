// The chart's view of the log: its first and last index, and the term of each entry, but not the entries themselves.
//
//   index   1   2   3   4   5   6   7
//   term    1   1   1   2   2   5   5        runs: {first 1, term 1} {first 4, term 2} {first 6, term 5}
//
// Invariants
//   1. Runs ascend in `first` and in `term`. The first run starts at firstIndex. An empty log has no runs.
//   2. lastIndex ≥ firstIndex − 1. `previousTerm` is the term of the entry before firstIndex.
//
// Terms change rarely, and most lookups are for the newest entries, so every search starts at the end.
import { assert } from '../../core/base/assert.ts';
import type { LogIndex, Term } from '../../core/base/ids.ts';
import type { TermRun } from './messages.ts';

export interface LogView {
  readonly firstIndex: LogIndex;
  readonly previousTerm: Term;
  readonly runs: readonly TermRun[];
  readonly lastIndex: LogIndex;
}

export const emptyLog: LogView = { firstIndex: 1, previousTerm: 0, runs: [], lastIndex: 0 };

export function lastTerm(log: LogView): Term {
  return log.runs.at(-1)?.term ?? log.previousTerm;
}

/** The term of the entry at `index`; undefined if that is neither in the log nor directly before it. */
export function termAt(log: LogView, index: LogIndex): Term | undefined {
  if (index === log.firstIndex - 1) return log.previousTerm;
  if (index < log.firstIndex || index > log.lastIndex) return undefined;
  return log.runs.findLast((run) => run.first <= index)?.term;
}

/** The last index of the run at `position` in `runs`, which end at `last`. */
function endOf(runs: readonly TermRun[], position: number, last: LogIndex): LogIndex {
  return (runs[position + 1]?.first ?? last + 1) - 1;
}

/** Appends `count` entries of `term`. */
export function extend(log: LogView, term: Term, count: number): LogView {
  if (count === 0) return log;
  assert(term >= lastTerm(log), () => `terms never decrease in a log: ${term} after ${lastTerm(log)}`);
  const continuesRun = log.runs.length > 0 && lastTerm(log) === term;
  return {
    firstIndex: log.firstIndex,
    previousTerm: log.previousTerm,
    runs: continuesRun ? log.runs : [...log.runs, { first: log.lastIndex + 1, term }],
    lastIndex: log.lastIndex + count,
  };
}

/**
 * Appends those entries of a message that come after the end of the log. `runs` has the terms of all entries in the message, and `last`
 * is the index of its last one.
 */
export function extendWith(log: LogView, runs: readonly TermRun[], last: LogIndex): LogView {
  let extended = log;
  runs.forEach((run, position) => {
    const count = endOf(runs, position, last) - Math.max(run.first - 1, extended.lastIndex);
    if (count > 0) extended = extend(extended, run.term, count);
  });
  return extended;
}

/** Removes all entries after `index`. */
export function cutAfter(log: LogView, index: LogIndex): LogView {
  assert(index >= log.firstIndex - 1, 'compacted entries cannot be truncated');
  if (index >= log.lastIndex) return log;
  return { ...log, runs: log.runs.filter((run) => run.first <= index), lastIndex: index };
}

/**
 * Removes all entries up to `index`, whose term is `term`. If the log does not hold that exact entry, it is emptied and continues
 * after `index`. Does nothing if the log already starts later.
 */
export function compactThrough(log: LogView, index: LogIndex, term: Term): LogView {
  if (index < log.firstIndex) return log;
  if (termAt(log, index) !== term) return { firstIndex: index + 1, previousTerm: term, runs: [], lastIndex: index };
  return {
    firstIndex: index + 1,
    previousTerm: term,
    runs: runsBetween(log, index + 1, log.lastIndex),
    lastIndex: log.lastIndex,
  };
}

/** The terms of the entries `from` to `through`, as messages carry them. */
export function runsBetween(log: LogView, from: LogIndex, through: LogIndex): readonly TermRun[] {
  if (through < from) return [];
  const newest = log.runs.at(-1);
  if (newest !== undefined && newest.first <= from) return [{ first: from, term: newest.term }];
  const begin = Math.max(
    0,
    log.runs.findLastIndex((run) => run.first <= from),
  );
  const end = log.runs.findLastIndex((run) => run.first <= through);
  const runs = log.runs.slice(begin, end + 1);
  const first = runs[0];
  if (first !== undefined && first.first < from) runs[0] = { first: from, term: first.term };
  return runs;
}

/**
 * The first index at which an entry of a message differs from the log, or is missing in it. Null if the log holds all of them.
 * (§3.5 of Ongaro's dissertation: two entries with the same index and term are equal, and so are all entries before them.) Compacted
 * entries were committed, so they are equal in all logs.
 */
export function firstConflict(log: LogView, runs: readonly TermRun[], last: LogIndex): LogIndex | null {
  for (let position = 0; position < runs.length; position++) {
    const run = runs[position];
    if (run === undefined) break;
    const end = endOf(runs, position, last);
    let index = Math.max(run.first, log.firstIndex);
    while (index <= end) {
      if (index > log.lastIndex) return index;
      const mine = log.runs.findLastIndex((candidate) => candidate.first <= index);
      if (log.runs[mine]?.term !== run.term) return index;
      index = endOf(log.runs, mine, log.lastIndex) + 1;
    }
  }
  return null;
}

/**
 * The last index up to `index` whose term is at most `term`. Later entries have a newer term, so they differ from those of a log that
 * has `term` at `index`. When an append is rejected, each side applies this to the other's hint, so that whole terms are skipped
 * (§3.5; etcd/raft's findConflictByTerm).
 */
export function lastNotAbove(log: LogView, index: LogIndex, term: Term): LogIndex {
  const within = Math.min(index, log.lastIndex);
  for (let position = log.runs.length - 1; position >= 0; position--) {
    const run = log.runs[position];
    if (run !== undefined && run.term <= term && run.first <= within)
      return Math.min(within, endOf(log.runs, position, log.lastIndex));
  }
  return log.firstIndex - 1;
}

/** §3.6.1: true if a log that ends at (index, term) is at least as up to date as this one. */
export function isUpToDate(log: LogView, index: LogIndex, term: Term): boolean {
  const mine = lastTerm(log);
  return term > mine || (term === mine && index >= log.lastIndex);
}
