// Reads the rows of one host from blocks, oldest first.
import { type LoadedChunks, Unpacker } from '../../../../core/data/blocks/unpacker.ts';
import { cached } from '../../../../core/base/cached.ts';
import type { SeriesDefinition } from '../../../../core/data/model/frame.ts';
import { measuredChunks, measuredSamples } from '../../../../core/data/history/corrections.ts';
import { compareTexts } from '../../../../core/data/history/definitions.ts';
import { mayHave } from '../../../../core/data/history/files.ts';
import type { SeriesChunks } from '../../../../core/data/history/found-series.ts';
import { firstAtLeast, type RunDefinition } from '../../../../core/data/history/series-runs.ts';
import { expiredThrough } from '../../../../core/data/history/spans.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { seriesKey } from '../../../../core/data/model/names.ts';
import { identityHash, isInGroup } from '../../../../core/data/series/series-index.ts';
import { between, overlaid, type TimesAndValues } from '../../../../core/data/series/sorted-samples.ts';
import { each, mapped, sorted, type Work } from '../../../../core/base/work.ts';
import { runPaced } from '../../../../streams/run-work.ts';
import type { WindowColumn, WindowRead } from '../../../cluster/shard/shard.ts';
import type { HistoryRead } from '../history-store.ts';
import type { BlockRead, SeriesFilter } from './block-read.ts';
import { addRecent, filterOf, metricTests } from './filters.ts';
import { samplesWithin } from './select-samples.ts';
import { latest, type ShardBlocks } from './shard-blocks.ts';

interface Found extends TimesAndValues {
  readonly series: SeriesDefinition;
}

/** The time range of the first read. It doubles with each read until there are enough rows. Most requests ask for an hour. */
const SPAN_MS = 2 * 3_600_000;
const { valuesMax } = limits.queries;
/** If a range has more samples, a shorter one is read instead. A host may have 100 million in two hours. */
const SAMPLES_MAX = 2 * valuesMax;

export async function readRows(read: BlockRead, shard: ShardBlocks, query: HistoryRead): Promise<WindowRead> {
  const { startMs, endMs, maxRows } = query;
  const rows = new Rows(maxRows);
  const whole = filterFor(query);
  let expiredMs: Millis | null = null;
  // Begin at the oldest file, because the request may have no start time. The first read takes the recent rows before it, too.
  let fromMs = Math.min(
    endMs,
    Math.max(
      startMs,
      shard.blocks.reduce((least, block) => Math.min(least, block.fromMs), endMs),
    ),
  );
  let spanMs = SPAN_MS;
  for (let isFirst = true; fromMs <= endMs && !rows.isFull; ) {
    const filter = { ...whole, startMs: isFirst ? startMs : fromMs, endMs: Math.min(endMs, fromMs + spanMs - 1) };
    const table = await read.find(
      shard.blocks.filter((block) => mayHave(block, fromMs, filter.endMs + 1)),
      filter,
    );
    let samples = 0;
    const measure = ({ chunks }: SeriesChunks) => {
      samples += samplesWithin(chunks, fromMs, filter.endMs);
      expiredMs = latest(expiredMs, expiredThrough(chunks, startMs, shard.samplesFromMs));
    };
    await runPaced(each(table.all, 20, measure), read.pace);
    if (samples > SAMPLES_MAX && filter.endMs > fromMs) {
      spanMs = Math.ceil((filter.endMs - fromMs) / 4);
      continue;
    }
    await runPaced(addRecent(table, query.recent, filter), read.pace);
    const all = await runPaced(mapped(table.all, 20, withSamplesOnly), read.pace);
    for await (const [some, loaded] of read.load(all)) await runPaced(rows.add(some, loaded, filter), read.pace);
    fromMs = filter.endMs + 1;
    spanMs *= 2;
    isFirst = false;
  }
  const found = await runPaced(rows.finish(), read.pace);
  const missingThroughMs = latest(expiredMs, shard.missingThroughMs());
  return {
    ...found,
    more: found.more || fromMs <= endMs,
    missingThroughMs: missingThroughMs === null ? null : Math.min(missingThroughMs, endMs),
  };
}

function filterFor({ host, metrics, group, startMs, endMs }: HistoryRead): SeriesFilter {
  const tests = metricTests(metrics);
  const series = (definition: RunDefinition) =>
    (group === undefined || isInGroup(identityHash(definition.series), group)) && tests.series(definition);
  return filterOf({ ...tests, series }, [{ host }], startMs, endMs);
}

const withSamplesOnly = (series: SeriesChunks): SeriesChunks => ({ ...series, chunks: measuredChunks(series) });

function areEqual(one: Float64Array, other: Float64Array, from = 0): boolean {
  if (one.length - from !== other.length) return false;
  for (let at = 0; at < other.length; at++) if (one[from + at] !== other[at]) return false;
  return true;
}

class Rows {
  readonly #maxRows: number;
  readonly #unpacker = new Unpacker();
  readonly #found: Found[] = [];
  /** The first times of all series: one more than the result may have. */
  #times: Float64Array = new Float64Array(0);
  #values = 0;

  constructor(maxRows: number) {
    this.#maxRows = maxRows;
  }

  get isFull(): boolean {
    return this.#times.length > this.#maxRows || this.#values >= valuesMax;
  }

  *add(some: readonly SeriesChunks[], loaded: LoadedChunks, { startMs, endMs }: SeriesFilter): Work<void> {
    for (const series of some) {
      this.#unpacker.reuse();
      const all = between(yield* measuredSamples(this.#unpacker, loaded, series, endMs), startMs, endMs);
      const count = Math.min(all.times.length, this.#maxRows + 1);
      if (count === 0) continue;
      const times = all.times.slice(0, count);
      this.#found.push({ series: series.definition.series, times, values: all.values.slice(0, count) });
      this.#values += count;
      // Most series of a host have the same times.
      const isKnown = areEqual(this.#times, times, Math.max(0, this.#times.length - count));
      if (!isKnown)
        this.#times = overlaid({ times: this.#times, values: this.#times }, { times, values: times }).times.subarray(
          0,
          this.#maxRows + 1,
        );
      yield 100 + count + (isKnown ? 0 : this.#times.length);
    }
  }

  *finish(): Work<Omit<WindowRead, 'missingThroughMs'>> {
    const byKey = new Map<string, Found[]>();
    yield* each(this.#found, 100, (found) => cached(byKey, seriesKey(found.series), () => []).push(found));
    // Series with times of their own give many rows that are nearly empty.
    const timestamps = this.#times.slice(0, Math.min(this.#maxRows, Math.max(1, Math.floor(valuesMax / byKey.size))));
    const keys = yield* sorted([...byKey.keys()], 10, compareTexts);
    const columns = yield* mapped(keys, 100 + 2 * timestamps.length, (key) =>
      columnOf(byKey.get(key) ?? [], timestamps),
    );
    return { timestamps, columns, more: this.#times.length > timestamps.length };
  }
}

/** A series gets the unit and kind of its newest samples. */
function columnOf(pieces: readonly Found[], timestamps: Float64Array): WindowColumn {
  const column = new Float64Array(timestamps.length).fill(Number.NaN);
  for (const { times, values } of pieces)
    for (let at = 0, row = firstAtLeast(timestamps, times[0] ?? 0); at < times.length && row < timestamps.length; row++)
      if (timestamps[row] === times[at]) column[row] = values[at++] ?? Number.NaN;
  return { series: (pieces.at(-1) as Found).series, values: column };
}
