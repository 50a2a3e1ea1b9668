// Adds the growth of one counter to the cells of its group. A counter that falls was reset to zero, and the growth since the last sample
// before a step counts for that step.
//
// So the steps of a counter whose older samples are in files cannot be computed apart. Memory holds back its first stretch of the counter,
// and the files add it after their own samples.
//
// A sender of OTLP is silent while it counts nothing: between its deltas, before a count begins, and after it has ended. Such an idle time
// counts as if the counter had reported its value at the end of each step. Rows have no such counters, so native/reduce.cc needs none of this.
import type { HostId, Millis } from '../../base/ids.ts';
import { MINUTE_MS } from '../../base/text/units.ts';
import type { Span } from '../history/spans.ts';
import type { SeriesDefinition } from '../model/frame.ts';
import type { Temporality } from '../series/otlp-counters.ts';
import { isCountStart } from '../series/sample-record.ts';
import { addTo, CELL } from './cells.ts';
import type { ReduceFunction } from './functions.ts';
import { BRIDGED_MAX_MS, fillsStep, hasFallenIdle, isPause, type Run, startOf, wasIdle } from './rate.ts';
import { type Range, stepOf } from './request.ts';

/** Successive samples of a counter. */
export interface Stretch {
  readonly count: number;
  readonly firstMs: Millis;
  readonly first: number;
  readonly lastMs: Millis;
  /** From the first sample to the last one. */
  readonly growth: number;
}

/** The size of a stretch in a list of numbers, which has its fields in the order above. */
export const STRETCH = 5;

function stretchAt(numbers: Float64Array, at: number): Stretch {
  const [count = 0, firstMs = 0, first = 0, lastMs = 0, growth = 0] = numbers.subarray(at, at + STRETCH);
  return { count, firstMs, first, lastMs, growth };
}

/** The samples that a counter has in its first step in memory, up to its first pause. */
export interface HeldStretch extends Stretch {
  /** The interval of the counter at its first sample. With it, the files can tell whether that sample ends a pause. */
  readonly intervalMs: Millis;
  /** True if its run continues to the end of the step. */
  readonly goesOn: boolean;
}

/** @param numbers a stretch and its `intervalMs` for each counter. */
export function heldStretchAt(numbers: Float64Array, index: number, goesOn: boolean): HeldStretch {
  const at = index * (STRETCH + 1);
  return { intervalMs: numbers[at + STRETCH] ?? 0, goesOn, ...stretchAt(numbers, at) };
}

export interface FirstStretch extends HeldStretch {
  readonly host: HostId;
  readonly definition: SeriesDefinition;
}

export const isGrowth = ({ kind }: ReduceFunction): boolean => kind === 'rate' || kind === 'increase';

const growthFrom = (before: number, value: number): number => (value >= before ? value - before : value);

const endOfMinute = (ms: Millis): Millis => (Math.floor(ms / MINUTE_MS) + 1) * MINUTE_MS;

interface GrowingGroup {
  readonly cells: Float64Array;
  readonly runs: Run[];
}

export class Growth {
  readonly #request: Range & { readonly fn: ReduceFunction };
  readonly #group: GrowingGroup;
  #hold: ((first: HeldStretch) => void) | undefined;
  /** The growth of the current run, and its rounding error. */
  readonly #sum = new Float64Array(2);
  #step = -1;
  #samples = 0;
  /** The sample at which the growth of the current run begins, and the number of intervals since. */
  #baseMs = 0;
  #base = 0;
  #intervals = 0;
  /** The latest sample so far. */
  #lastMs = Number.NEGATIVE_INFINITY;
  #last = 0;
  /** True if the current run has begun after a pause. */
  #resumes = false;
  #firstIntervalMs = Number.POSITIVE_INFINITY;
  /** The stretches after a long gap wait until their minute ends, because their interval decides whether the gap is a pause. */
  readonly #waiting: { readonly stretch: Stretch; readonly last: number }[] = [];
  #waitEndMs = Number.POSITIVE_INFINITY;
  readonly #isOfDeltas: boolean;
  /** A sender of OTLP tells all its growth, so its silence is neither a pause nor an end. */
  readonly #isOfOtlp: boolean;
  /** The time between the last two samples, and the number of samples that stand for idle times. */
  #lastIntervalMs = Number.POSITIVE_INFINITY;
  #idleSamples = 0;

  /** @param hold gets the first run instead of the group. @param sends is set for a counter of OTLP. */
  constructor(
    request: Range & { readonly fn: ReduceFunction },
    group: GrowingGroup,
    hold?: (first: HeldStretch) => void,
    sends?: Temporality,
  ) {
    this.#request = request;
    this.#group = group;
    this.#hold = hold;
    this.#isOfDeltas = sends === 'deltas';
    this.#isOfOtlp = sends !== undefined;
  }

  addSamples(times: ArrayLike<number>, values: ArrayLike<number>): void {
    const { stepMs, fn } = this.#request;
    const gapMaxMs = fn.kind === 'rate' ? MINUTE_MS : Number.POSITIVE_INFINITY;
    for (let from = 0, to = 1; from < times.length; from = to++) {
      const firstMs = times[from] as number;
      const first = values[from] as number;
      const stepEndMs = stepMs === null ? Number.POSITIVE_INFINITY : (Math.floor(firstMs / stepMs) + 1) * stepMs;
      this.#advanceTo(firstMs);
      // Idle times follow from stretches, so these must be the same as in rollups.
      const nextMs = Math.min(stepEndMs, this.#isOfDeltas ? endOfMinute(firstMs) : this.#waitEndMs);
      let last = first;
      let lost = 0;
      for (; to < times.length && (times[to] as number) < nextMs; to++) {
        if ((times[to] as number) - (times[to - 1] as number) > gapMaxMs) break;
        const value = values[to] as number;
        if (value < last) lost += last;
        last = value;
      }
      const growth = to - from === 1 ? 0 : last - first + lost;
      this.#accept({ count: to - from, firstMs, first, lastMs: times[to - 1] as number, growth }, last);
    }
  }

  addSpan({ rollups, from, to }: Span): void {
    const { counts, firstTimes, firsts, lastTimes, lasts, increases } = rollups;
    for (let row = from; row < to; row++) {
      const stretch = {
        count: counts[row] ?? 0,
        firstMs: firstTimes[row] ?? 0,
        first: firsts[row] ?? 0,
        lastMs: lastTimes[row] ?? 0,
        growth: increases[row] ?? 0,
      };
      this.#advanceTo(stretch.firstMs);
      this.#accept(stretch, lasts[row] ?? 0);
    }
  }

  /** Call it after the last samples. @param next what memory has held back of this counter. @returns the number of idle steps. */
  end(next?: HeldStretch): number {
    this.#release(next?.firstMs ?? Number.POSITIVE_INFINITY);
    if (next !== undefined) this.#add(next, Number.NaN, next.intervalMs);
    else if (this.#endsIdle()) this.#idleUntil(this.#request.endMs, this.#last, true);
    this.#endRun(next?.goesOn ?? false);
    return this.#idleSamples;
  }

  #endsIdle(): boolean {
    return this.#isOfOtlp && hasFallenIdle(this.#request.endMs - this.#lastMs, this.#lastIntervalMs, this.#isOfDeltas);
  }

  /** Tells whether the counter was idle up to this stretch. Before the first stretch of memory, only the files know that. */
  #followsIdle({ firstMs, first }: Stretch, intervalMs: Millis): boolean {
    if (!this.#isOfOtlp) return false;
    if (this.#step >= 0) return isCountStart(first) || (this.#isOfDeltas && growthFrom(this.#last, first) === 0);
    if (this.#hold !== undefined) return false;
    return isCountStart(first) || (this.#isOfDeltas && wasIdle(firstMs - this.#request.startMs, intervalMs));
  }

  /** Repeats the last value. @param first stands for it if there is none yet. @param isEnd true to repeat it at that very time, too. */
  #idleUntil(toMs: Millis, first: number, isEnd = false): void {
    const request = this.#request;
    const value = this.#step < 0 ? first : this.#last;
    const repeatAt = (ms: Millis) => {
      if (ms <= this.#lastMs) return;
      this.#idleSamples++;
      this.#extend({ count: 1, firstMs: ms, first: value, lastMs: ms, growth: 0 }, value, false);
    };
    if (this.#step < 0 && request.startMs < toMs) repeatAt(request.startMs);
    for (let step = Math.max(0, this.#step); step < stepOf(request, toMs); step++)
      repeatAt(startOf(request, step + 1) - 1);
    if (isEnd) repeatAt(toMs);
  }

  /** Ends or begins a wait, before the stretch that begins at this time. */
  #advanceTo(firstMs: Millis): void {
    if (firstMs >= this.#waitEndMs) this.#release(firstMs);
    if ((this.#request.fn.kind !== 'rate' && !this.#isOfDeltas) || this.#waiting.length > 0) return;
    const needsInterval =
      this.#step < 0 ? this.#hold !== undefined || this.#isOfDeltas : firstMs - this.#lastMs > MINUTE_MS;
    if (needsInterval) this.#waitEndMs = endOfMinute(firstMs);
  }

  #accept(stretch: Stretch, last: number): void {
    if (Number.isFinite(this.#waitEndMs)) this.#waiting.push({ stretch, last });
    else this.#add(stretch, last, Number.POSITIVE_INFINITY);
  }

  /** Adds the waiting stretches. Their interval is the mean one, or for a single sample the time until `nextMs`. */
  #release(nextMs: Millis): void {
    const firstMs = this.#waiting[0]?.stretch.firstMs;
    if (firstMs === undefined) return;
    const count = this.#waiting.reduce((sum, { stretch }) => sum + stretch.count, 0);
    const lastMs = this.#waiting.reduce((latest, { stretch }) => Math.max(latest, stretch.lastMs), firstMs);
    const intervalMs = count > 1 ? (lastMs - firstMs) / (count - 1) : nextMs - firstMs;
    if (this.#step < 0) this.#firstIntervalMs = intervalMs;
    for (const { stretch, last } of this.#waiting) this.#add(stretch, last, intervalMs);
    this.#waiting.length = 0;
    this.#waitEndMs = Number.POSITIVE_INFINITY;
  }

  /** The stretch must be within one step, and have no pause. @param last its last value, which only a later stretch needs. */
  #add(stretch: Stretch, last: number, intervalMs: Millis): void {
    const { count, firstMs, first, lastMs } = stretch;
    const gapMs = firstMs - this.#lastMs;
    const mayPause = this.#step >= 0 && this.#request.fn.kind === 'rate' && !this.#isOfOtlp;
    if (this.#followsIdle(stretch, intervalMs)) this.#idleUntil(firstMs, first);
    this.#lastIntervalMs = count > 1 ? (lastMs - firstMs) / (count - 1) : gapMs;
    this.#extend(stretch, last, mayPause && isPause(gapMs, intervalMs));
  }

  #extend({ count, firstMs, first, lastMs, growth }: Stretch, last: number, resumes: boolean): void {
    const step = stepOf(this.#request, firstMs);
    const gapMs = firstMs - this.#lastMs;
    const isFirst = this.#step < 0 || resumes;
    if (step !== this.#step || resumes) {
      this.#endRun(!resumes && gapMs <= BRIDGED_MAX_MS);
      this.#step = step;
      this.#resumes = resumes;
      this.#baseMs = isFirst ? firstMs : this.#lastMs;
      this.#base = isFirst ? first : this.#last;
    }
    this.#samples += count;
    this.#intervals += isFirst ? count - 1 : count;
    // A late sample makes a rollup begin within an earlier one. Its lower value is no reset.
    if (lastMs < this.#lastMs) return;
    const between = firstMs < this.#lastMs ? -growthFrom(first, this.#last) : growthFrom(this.#last, first);
    addTo(this.#sum, 0, growth + (isFirst ? 0 : between));
    this.#lastMs = lastMs;
    this.#last = last;
  }

  #endRun(goesOn: boolean): void {
    if (this.#step < 0) return;
    const sum = this.#sum[0] as number;
    const growth = Number.isFinite(sum) ? sum + (this.#sum[1] as number) : sum;
    if (this.#hold === undefined) this.#addToGroup(growth, goesOn);
    else
      this.#hold({
        count: this.#samples,
        firstMs: this.#baseMs,
        first: this.#base,
        lastMs: this.#lastMs,
        growth,
        intervalMs: this.#firstIntervalMs,
        goesOn,
      });
    this.#hold = undefined;
    this.#sum[0] = this.#sum[1] = this.#samples = this.#intervals = 0;
  }

  #addToGroup(growth: number, goesOn: boolean): void {
    const { cells, runs } = this.#group;
    const at = this.#step * CELL;
    const spanMs = this.#lastMs - this.#baseMs;
    cells[at] = (cells[at] ?? 0) + this.#samples;
    if (spanMs <= 0) return;
    cells[at + 3] = (cells[at + 3] ?? 0) + 1;
    if (this.#request.fn.kind === 'increase') return addTo(cells, at + 1, growth);
    const rate = growth / (spanMs / 1000);
    addTo(cells, at + 1, rate);
    const toMs = goesOn ? startOf(this.#request, this.#step + 1) - 1 : this.#lastMs;
    cells[at + 4] = Math.max(cells[at + 4] ?? 0, toMs);
    const intervalMs = spanMs / this.#intervals;
    const run = { step: this.#step, fromMs: this.#baseMs, toMs, intervalMs, rate };
    // Memory does not know where its first step begins, so it could not tell whether a run after a pause fills it.
    if (this.#resumes || !fillsStep(this.#request, run)) runs.push(run);
  }
}
