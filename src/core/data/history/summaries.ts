// Combines the rollups of one series into summaries (detail.ts). Rollups may come in any order, and a minute may have several.
import type { Millis } from '../../base/ids.ts';
import { MINUTE_MS } from '../../base/text/units.ts';
import { type Detail, minuteOf } from './detail.ts';
import { firstAtLeast } from './series-runs.ts';

/** The fields of a rollup that each kind of summary needs: a time, a value, and what else it takes to combine two. */
export const ROLLUP_FIELDS = {
  min: ['lastTimes', 'mins'],
  max: ['lastTimes', 'maxs'],
  sum: ['lastTimes', 'sums', 'counts'],
  last: ['lastTimes', 'lasts'],
  counter: ['lastTimes', 'lasts', 'increases', 'firsts', 'firstTimes'],
} as const;

const [TIME, VALUE, TOTAL, FIRST, FIRST_TIME] = [0, 1, 2, 3, 4];

export class Summaries {
  readonly #detail: Detail;
  readonly #width: number;
  /** The fields of each summary, side by side. */
  #fields: number[] = [];
  /** The last time that the newest summary may cover. */
  #endMs: Millis = Number.NEGATIVE_INFINITY;
  #isAscending = true;

  constructor(detail: Detail) {
    this.#detail = detail;
    this.#width = ROLLUP_FIELDS[detail.keep].length;
  }

  get length(): number {
    return this.#fields.length / this.#width;
  }

  /** @param rollup its `ROLLUP_FIELDS`. The array may be changed, and may be used again. */
  add(rollup: number[]): void {
    const { keep, cuts, intervalMs } = this.#detail;
    const fields = this.#fields;
    const at = fields.length - this.#width;
    const isLast = keep === 'last' || keep === 'counter';
    // The end of the minute does not jitter, so windows of equal length get the same number of minutes.
    const time = isLast ? (rollup[TIME] ?? 0) : minuteOf(rollup[TIME] ?? 0) + MINUTE_MS - 1;
    const isLater = at < 0 || time >= (fields[at] ?? 0);
    rollup[TIME] = time;
    if (!isLater || time > this.#endMs) {
      const intervalEndMs = (Math.floor(Math.max(0, time) / intervalMs) + 1) * intervalMs - 1;
      this.#endMs = Math.min(intervalEndMs, cuts[firstAtLeast(cuts, time)] ?? intervalEndMs);
      this.#isAscending &&= isLater;
      fields.push(...rollup);
      return;
    }
    const [before, value] = [fields[at + VALUE] ?? 0, rollup[VALUE] ?? 0];
    if (keep === 'sum') fields[at + TOTAL] = (fields[at + TOTAL] ?? 0) + (rollup[TOTAL] ?? 0);
    if (keep === 'counter') fields[at + TOTAL] = (fields[at + TOTAL] ?? 0) + growthTo(rollup, 0, fields, at);
    fields[at + TIME] = time;
    fields[at + VALUE] = isLast ? value : keep === 'sum' ? before + value : Math[keep](before, value);
  }

  /** The summaries in order of time. `counts` has the number of samples in each sum. */
  finish(): { readonly times: Float64Array; readonly values: Float64Array; readonly counts: Float64Array } {
    const width = this.#width;
    if (!this.#isAscending) {
      const all = this.#fields;
      const order = Array.from({ length: this.length }, (_, at) => at * width);
      [this.#fields, this.#endMs, this.#isAscending] = [[], Number.NEGATIVE_INFINITY, true];
      for (const at of order.sort((a, b) => (all[a] ?? 0) - (all[b] ?? 0))) this.add(all.slice(at, at + width));
    }
    const fields = this.#fields;
    const column = (field: number) => new Float64Array(this.length).map((_, at) => fields[at * width + field] ?? 0);
    const [times, values] = [column(TIME), column(VALUE)];
    if (this.#detail.keep === 'counter')
      for (let at = values.length - 1; at > 0; at--)
        values[at - 1] = (values[at] ?? 0) - growthTo(fields, at * width, fields, (at - 1) * width);
    return { times, values, counts: this.#detail.keep === 'sum' ? column(TOTAL) : new Float64Array(0) };
  }
}

/** The growth of a counter from the end of an earlier rollup to the end of a later one. Late samples make rollups overlap. */
function growthTo(later: readonly number[], at: number, earlier: readonly number[], earlierAt: number): number {
  const overlaps = (later[at + FIRST_TIME] ?? 0) <= (earlier[earlierAt + TIME] ?? 0);
  const [before, next] = [earlier[earlierAt + VALUE] ?? 0, later[at + (overlaps ? VALUE : FIRST)] ?? 0];
  return (next >= before ? next - before : next) + (overlaps ? 0 : (later[at + TOTAL] ?? 0));
}
