// Turns a selector such as `up{job="api"} offset 5m` into a selection (../select.ts), and asks the brokers for its series.
import type { Millis } from '../../../base/ids.ts';
import { each } from '../../../base/work.ts';
import type { Grouping } from '../aggregate.ts';
import type { Evaluation, Query } from '../evaluate.ts';
import { dropNames } from '../label-functions.ts';
import { tellNotes } from '../native/notes.ts';
import { METADATA_LABELS, type Steps, type StepSeries } from '../samples.ts';
import type { Selection } from '../select.ts';
import type { Selector, Shift, SourceRange } from '../syntax.ts';
import type { AddWarning } from '../warnings.ts';

type QuerySpan = Pick<Query, 'startMs' | 'endMs'>;

/** The time after `@`, or null if there is none. `@ start()` and `@ end()` mean those of the whole query, also inside a subquery. */
export function atOf({ startMs, endMs }: QuerySpan, { at }: Shift): Millis | null {
  if (at === 'start') return startMs;
  return at === 'end' ? endMs : at;
}

export function selectionOf(
  query: QuerySpan,
  selector: Selector,
  steps: Steps,
  fn: string,
  rangeMs: Millis,
  parameters: readonly number[] = [],
): Selection {
  const { matchers, offsetMs } = selector;
  return { matchers, fn, parameters, rangeMs, offsetMs, atMs: atOf(query, selector), steps };
}

/**
 * Yields the selection, and returns its series.
 * @param dropsName true if the result has no metric name, as that of `rate`.
 * @param place the part of the query that the notes of the brokers are about.
 */
export function* selected(
  selection: Selection,
  dropsName: boolean,
  place: SourceRange,
  warn: AddWarning,
): Evaluation<StepSeries[]> {
  const found = yield dropsName ? { ...selection, grouping: groupingWithoutNames(selection) } : selection;
  const series: StepSeries[] = [];
  yield* each(found, 10, ({ labels, values, has, counts, histograms, notes }) => {
    if (notes !== undefined) tellNotes(notes, labels['__name__'], place, warn);
    if (notes !== undefined && !has.includes(1)) return;
    const one = counts === undefined ? { labels, values, has } : { labels, values, has, counts };
    series.push(histograms === undefined ? one : { histograms, ...one });
  });
  return dropsName ? yield* dropNames(series) : series;
}

/** The brokers group series that still have their names. Series of several metrics must come singly, so that equal ones are noticed. */
function groupingWithoutNames({ grouping, matchers }: Selection): Grouping | undefined {
  if (grouping === undefined || !matchers.some(({ label, op }) => label === '__name__' && op === '=')) return undefined;
  const others = grouping.labels.filter((name) => !METADATA_LABELS.includes(name));
  return { ...grouping, labels: grouping.without ? [...others, ...METADATA_LABELS] : others };
}
