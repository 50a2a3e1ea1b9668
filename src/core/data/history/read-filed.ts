// Gives PromQL one series from its chunks: samples, and summaries of rollups where the query allows them (detail.ts).
//
// Invariants
//   1. Each minute of a series is read from its samples or from its rollups, never from both (spans.ts).
//   2. Rollups know neither marks nor recent samples. So a minute that may have one is read from samples, unless it is an estimate anyway.
//   3. Of samples with one time, one from memory wins over a recent one, that over a mark, and a mark over the others.
import { type Chunk, countOf, SAMPLES } from '../blocks/format.ts';
import { byFirstTime, type LoadedChunks, Unpacker } from '../blocks/unpacker.ts';
import type { Millis } from '../../base/ids.ts';
import { STALE } from '../series/sample-record.ts';
import { between, filtered, overlaid, type TimesAndValues } from '../series/sorted-samples.ts';
import { MINUTE_MS } from '../../base/text/units.ts';
import type { Work } from '../../base/work.ts';
import { correctRollups, fieldsFor, isMarks, withLater } from './corrections.ts';
import { type Detail, minuteOf, type Minutes, minutesAt, touches, withRanges } from './detail.ts';
import type { FiledSamples, SampleSelection, SeriesChunks } from './found-series.ts';
import { firstAtLeast } from './series-runs.ts';
import {
  asRollups,
  deletionCuts,
  expiredThrough,
  isIn,
  isLasting,
  isRolledUp,
  isRollups,
  type KeptRange,
  samplesIn,
  spansOf,
  without,
} from './spans.ts';
import { ROLLUP_FIELDS, Summaries } from './summaries.ts';

/** How one series is read. */
export interface Reading {
  readonly series: SeriesChunks;
  readonly chunks: readonly Chunk[];
  /** Null if there are no summaries. */
  readonly sampled: Minutes | null;
  /** Earlier values are estimates. */
  readonly exactFromMs: Millis;
}

/** What has come after the samples and rollups of a series. */
interface Later {
  readonly marks: TimesAndValues;
  /** The values and the stale markers in the minutes that are read from samples. */
  readonly added: TimesAndValues;
  readonly ends: Float64Array;
}

const NONE = new Float64Array(0);
const NEVER = Number.POSITIVE_INFINITY;

export class FiledReader {
  readonly #query: SampleSelection;
  /** Each holds the times of another kind of chunk. */
  readonly #samples = new Unpacker();
  readonly #lasting = new Unpacker();
  readonly #marks = new Unpacker();
  #cutMinutes: Minutes | undefined;

  constructor(query: SampleSelection) {
    this.#query = query;
  }

  /** See `Unpacker.reuse`. */
  reuse(): void {
    this.#samples.reuse();
    this.#lasting.reuse();
    this.#marks.reuse();
  }

  /** @param isRough true if rollups stand in for all samples that have some. */
  plan(series: SeriesChunks, kept: KeptRange, isRough: boolean): Reading {
    const { detail, startMs, endMs } = this.#query;
    const needed = detail === undefined ? series.chunks : series.chunks.filter((chunk) => isIn(detail.needed, chunk));
    const plain = { series, chunks: needed.filter((chunk) => !isRollups(chunk)), sampled: null, exactFromMs: startMs };
    if (detail === undefined || plain.chunks.length === needed.length) return plain;
    const roughMs = expiredThrough(needed, startMs, isRough && kept.hasAllRollups ? NEVER : kept.samplesFromMs);
    const exactFromMs = roughMs === null ? startMs : Math.min(endMs + 1, minuteOf(roughMs) + MINUTE_MS);
    const readingOf = (sampled: Minutes): Reading => {
      const isWanted = (chunk: Chunk) =>
        isRollups(chunk)
          ? chunk.timeline.firstMs < (sampled.at(-1) === NEVER ? exactFromMs : NEVER)
          : !isRolledUp(chunk) || isIn(sampled, chunk);
      return { series, chunks: needed.filter(isWanted), sampled, exactFromMs };
    };
    const whole = roughMs === null ? plain : readingOf(Float64Array.of(exactFromMs, NEVER));
    if (detail.rollups !== 'uncut' || !kept.hasAllRollups) return whole;
    const uncut = readingOf(this.#sampledOf(series, needed, detail, exactFromMs));
    // A chunk is unpacked as a whole, so many cuts leave nothing to save.
    return 2 * countOf(uncut.chunks.filter(isRolledUp)) < countOf(whole.chunks) ? uncut : whole;
  }

  *read(loaded: LoadedChunks, reading: Reading, later: TimesAndValues): Work<FiledSamples> {
    const { series, sampled, exactFromMs } = reading;
    const { startMs, endMs } = this.#query;
    const chunks = reading.chunks.filter((chunk) => loaded.has(chunk));
    const marks = yield* this.#marks.samples(loaded, chunks.filter(isMarks), endMs);
    // Summaries stand for all samples of their time, so memory must not add any to them.
    const laterFromMs =
      sampled === null ? Number.NEGATIVE_INFINITY : sampled.at(-1) === NEVER ? exactFromMs : endMs + 1;
    const filed = between(overlaid(marks, series.recent), Math.max(startMs, exactFromMs), endMs);
    const others = overlaid(filed, between(later, laterFromMs, NEVER));
    const ends = others.values.includes(STALE) ? filtered(others, (value) => value === STALE).times : NONE;
    const added = ends.length === 0 ? others : filtered(others, (value) => value !== STALE);
    if (sampled !== null) return yield* this.#summarize(loaded, { ...reading, chunks }, { marks, added, ends });
    const rows = chunks.filter(({ kind }) => kind === SAMPLES).sort(byFirstTime);
    if ((added.times[0] ?? NEVER) < startMs) {
      const own = between(yield* this.#samples.samples(loaded, rows, endMs), startMs, NEVER);
      return withEnds(overlaid(own, added), ends);
    }
    return withEnds(between(yield* this.#samples.samples(loaded, rows, endMs, added), startMs, NEVER), ends);
  }

  #sampledOf(series: SeriesChunks, chunks: readonly Chunk[], detail: Detail, exactFromMs: Millis): Minutes {
    const { times } = series.recent;
    const ranges = chunks.filter(isMarks).map(({ timeline }) => [timeline.firstMs, timeline.lastMs] as const);
    if (times.length > 0) ranges.push([times[0] ?? 0, times.at(-1) ?? 0]);
    ranges.push(...deletionCuts(chunks));
    this.#cutMinutes ??= minutesAt(detail.cuts);
    return withRanges(this.#cutMinutes, ranges).map((bound) => Math.max(bound, exactFromMs));
  }

  *#summarize(loaded: LoadedChunks, reading: Reading, { marks, added, ends }: Later): Work<FiledSamples> {
    const { series, chunks, exactFromMs } = reading;
    const { startMs, endMs } = this.#query;
    const detail = this.#query.detail as Detail;
    const sampled = reading.sampled ?? NONE;
    const rolledUp = yield* this.#samples.samples(loaded, chunks.filter(isRolledUp).sort(byFirstTime), endMs);
    const lasting = yield* this.#lasting.samples(loaded, chunks.filter(isLasting).sort(byFirstTime), endMs);
    const exact = between(overlaid(samplesIn(rolledUp, sampled), samplesIn(lasting, sampled)), startMs, endMs);
    const fields = ROLLUP_FIELDS[detail.keep];
    const stored = yield* this.#marks.rollups(loaded, chunks.filter(isRollups), fieldsFor(marks, fields));
    const { rollups, samples } = correctRollups(stored, lasting, marks);
    const rough = withLater(samples, between(series.recent, startMs, exactFromMs - 1));
    const ranges = without(sampled, startMs, endMs + 1);
    const summaries = new Summaries(detail);
    const rollup = fields.map(() => 0.5);
    for (const span of spansOf(rollups, ranges, asRollups(samplesIn(rough, ranges)))) {
      const columns = fields.map((field) => span.rollups[field]);
      for (let row = span.from; row < span.to; row++) {
        const time = span.rollups.lastTimes[row] ?? 0;
        if (time > endMs || !touches(detail.needed, time)) continue;
        for (let field = 0; field < columns.length; field++) rollup[field] = columns[field]?.[row] ?? 0;
        summaries.add(rollup);
      }
      yield 20 + 4 * (span.to - span.from);
    }
    const summed = summaries.finish();
    const all = withEnds(overlaid(summed, overlaid(exact, added)), ends);
    return {
      ...all,
      ...(summed.counts.length > 0 && { counts: countsAt(all.times, summed.times, summed.counts) }),
      ...(exactFromMs > startMs && { estimatedThroughMs: exactFromMs - 1 }),
    };
  }
}

/** Removes the samples that a stale marker has replaced. Usually there are none. */
function withEnds(samples: TimesAndValues, ends: Float64Array): FiledSamples {
  const isIn = (times: Float64Array, time: Millis) => times[firstAtLeast(times, time)] === time;
  const isReplaced = ends.some((time) => isIn(samples.times, time));
  const { times, values } = isReplaced ? filtered(samples, (_, time) => !isIn(ends, time)) : samples;
  return { times, values, ends };
}

/** The number of samples that each of the `times` stands for: 1, unless it is one of `counted`. */
function countsAt(times: Float64Array, counted: Float64Array, counts: Float64Array): Float64Array {
  let at = 0;
  return times.map((time) => {
    while ((counted[at] ?? time) < time) at++;
    return counted[at] === time ? (counts[at] ?? 1) : 1;
  });
}
