// A log view stores terms as runs of entries with the same term. These tests compare it with a plain list of terms.
import { strict as assert } from 'node:assert';
import { test } from 'uvu';
import type { Term } from '../../../../src/core/base/ids.ts';
import { cutAfter, extend, type LogView, lastNotAbove, runsBetween } from '../../../../src/machines/raft/log-view.ts';
import { runsOf } from '../../../support/raft-charts.ts';
import { fc } from '../../../support/fast-check.ts';

/** A log as a plain list of terms, from entry `first` on. */
interface Plain {
  readonly first: number;
  readonly previousTerm: Term;
  readonly terms: readonly Term[];
}
const view = ({ first, previousTerm, terms }: Plain): LogView => ({
  firstIndex: first,
  previousTerm,
  runs: runsOf(terms, first),
  lastIndex: first - 1 + terms.length,
});
const whole = (terms: readonly Term[]): LogView => view({ first: 1, previousTerm: 0, terms });
const termAt = (log: Plain, index: number): Term | undefined =>
  index === log.first - 1 ? log.previousTerm : log.terms[index - log.first];

const ascending = (from: Term, maxLength = 12) =>
  fc.array(fc.integer({ min: from, max: from + 6 }), { maxLength }).map((terms) => terms.toSorted((a, b) => a - b));
const plain = fc
  .record({ first: fc.integer({ min: 1, max: 5 }), previousTerm: fc.integer({ min: 1, max: 3 }) })
  .chain(({ first, previousTerm }) =>
    ascending(first === 1 ? 1 : previousTerm).map(
      (terms): Plain => ({ first, previousTerm: first === 1 ? 0 : previousTerm, terms }),
    ),
  );

test('extending, truncating and slicing work as on a list', () => {
  fc.assert(
    fc.property(
      plain,
      fc.integer({ min: 0, max: 3 }),
      fc.integer({ min: 0, max: 4 }),
      fc.nat(14),
      (log, rise, count, where) => {
        const term = (log.terms.at(-1) ?? log.previousTerm) + rise;
        assert.deepEqual(
          extend(view(log), term, count),
          view({ ...log, terms: [...log.terms, ...Array<Term>(count).fill(term)] }),
        );

        const after = log.first - 1 + Math.min(where, log.terms.length + 1);
        assert.deepEqual(
          cutAfter(view(log), after),
          view({ ...log, terms: log.terms.slice(0, after - log.first + 1) }),
        );

        const from = log.first + Math.min(where, log.terms.length);
        const through = log.first - 1 + log.terms.length;
        assert.deepEqual(runsBetween(view(log), from, through), runsOf(log.terms.slice(from - log.first), from));
        assert.deepEqual(
          runsBetween(view(log), log.first, from - 1),
          runsOf(log.terms.slice(0, from - log.first), log.first),
        );
      },
    ),
  );
});

test('decreasing terms and truncation of compacted entries are errors', () => {
  assert.throws(() => extend(whole([3]), 2, 1), /terms never decrease/);
  assert.throws(
    () => cutAfter(view({ first: 5, previousTerm: 1, terms: [1] }), 3),
    /compacted entries cannot be truncated/,
  );
});

test('lastNotAbove() finds the same index as a linear search', () => {
  fc.assert(
    fc.property(plain, fc.nat(20), fc.nat(12), (log, index, term) => {
      let expected = Math.min(index, log.first - 1 + log.terms.length);
      while (expected >= log.first && (termAt(log, expected) ?? 0) > term) expected--;
      assert.equal(lastNotAbove(view(log), index, term), Math.max(expected, log.first - 1));
    }),
  );
});

test.run();
