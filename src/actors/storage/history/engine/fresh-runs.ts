// A sample may have the time of one in a file: a sender that gets no answer sends again, perhaps much later, and perhaps with another value.
// Brokers drop the duplicates that they still have in memory. This file finds the others, so that no sample is in two rollups.
import { type BlockFile, type Chunk, SAMPLES } from '../../../../core/data/blocks/format.ts';
import { byFirstTime, type LoadedChunks, Unpacker } from '../../../../core/data/blocks/unpacker.ts';
import { hasTime, isMarks } from '../../../../core/data/history/corrections.ts';
import { minuteOf, minutesAt } from '../../../../core/data/history/detail.ts';
import { isIn, isRolledUp, isRollups, samplesIn } from '../../../../core/data/history/spans.ts';
import { MINUTE_MS } from '../../../../core/base/text/units.ts';
import { type HostEntry, timesOf } from '../../../../core/data/history/host-entries.ts';
import { eachRun, firstAtLeast, type SeriesRun } from '../../../../core/data/history/series-runs.ts';
import { partOf } from '../../../../core/data/histograms/parts.ts';
import type { HostId, Millis } from '../../../../core/base/ids.ts';
import { isMeasured } from '../../../../core/data/series/sample-record.ts';
import { filtered, NO_SAMPLES, overlaid, type TimesAndValues } from '../../../../core/data/series/sorted-samples.ts';
import { finish } from '../../../../core/base/work.ts';
import { EVERYTHING, strictRead } from '../blocks/all-series.ts';
import type { BlockCache } from '../blocks/block-cache.ts';
import type { BlockRead } from '../blocks/block-read.ts';

export interface FreshRun {
  /** All samples of the series in the part. */
  readonly run: SeriesRun;
  /** True if it needs rollups. This follows from the log alone, so all replicas agree. */
  readonly isDense: boolean;
  /** The samples for times that the files lack. */
  readonly rows: TimesAndValues;
  /** See core/data/history/corrections.ts. */
  readonly marks: TimesAndValues;
}

interface Divided extends FreshRun {
  marks: TimesAndValues;
  /** The times of the rolled-up samples that the marks replace. */
  readonly replaced: Float64Array;
}

/** A rollup takes about as much room as twelve samples, which is one every five seconds. The limit leaves those room to jitter. */
const DENSE_MS = 4_500;
/** A short part may have only two or three samples of a series, and those may be close by chance. */
const DENSE_STEPS_MIN = 4;
/** The runs that are objects at the same time. They take about 10 MB. */
const BATCH_RUNS = 20_000;

function isDense({ times, series }: SeriesRun): boolean {
  // A histogram cannot be put together from the rollups of its parts.
  if (partOf(series) !== undefined) return false;
  let short = 0;
  for (let at = 1; at < times.length; at++) if ((times[at] ?? 0) - (times[at - 1] ?? 0) < DENSE_MS) short++;
  return short >= DENSE_STEPS_MIN && 2 * short >= times.length;
}

/**
 * @param entries is emptied, to free its memory early. @param blocks and `around`: see `HistoryEngine.write`. @param roomFor see `eachRun`.
 * @returns the runs in the order of `eachRun`, and the times of the oldest and the newest fresh sample among those given so far.
 */
export async function freshRuns(
  cache: BlockCache,
  entries: HostEntry[],
  blocks: readonly BlockFile[],
  around: readonly BlockFile[],
  roomFor: (length: number) => Float64Array,
) {
  const oldest = new Map<HostId, Millis>();
  let endMs = Number.NEGATIVE_INFINITY;
  for (const entry of entries) {
    const times = timesOf(entry);
    oldest.set(
      entry.host,
      Math.min(times[0] ?? Number.POSITIVE_INFINITY, oldest.get(entry.host) ?? Number.POSITIVE_INFINITY),
    );
    endMs = Math.max(endMs, times[times.length - 1] ?? endMs);
  }
  const read = strictRead(cache);
  const stored = await read.find(blocks, { ...EVERYTHING, sinceOf: (host) => oldest.get(host), endMs });
  const hosts = new Set(stored.all.map(({ host }) => host));
  const times = { fromMs: Number.POSITIVE_INFINITY, toMs: Number.NEGATIVE_INFINITY };
  const unpacker = new Unpacker();

  function withChunks(run: SeriesRun) {
    const isNear = ({ timeline }: Chunk) =>
      (run.times[firstAtLeast(run.times, timeline.firstMs)] ?? Number.POSITIVE_INFINITY) <= timeline.lastMs;
    return { run, chunks: hosts.has(run.host) ? (stored.get(run.host, run)?.chunks.filter(isNear) ?? []) : [] };
  }

  async function* batches(): AsyncIterable<readonly FreshRun[]> {
    for (const runs of inBatches(eachRun(entries.splice(0), roomFor))) {
      const batch: Divided[] = [];
      for await (const [some, loaded] of read.load(runs.map(withChunks)))
        for (const { run, chunks } of some)
          batch.push({ run, isDense: isDense(run), ...divide(run, chunks, loaded, unpacker) });
      await markWholeMinutes(
        read,
        around,
        batch.filter(({ replaced }) => replaced.length > 0),
      );
      for (const fresh of batch.flatMap(({ rows, marks }) => [rows.times, marks.times])) {
        times.fromMs = Math.min(times.fromMs, fresh[0] ?? times.fromMs);
        times.toMs = Math.max(times.toMs, fresh.at(-1) ?? times.toMs);
      }
      yield batch;
    }
  }
  return { batches: batches(), times };
}

function* inBatches(runs: Iterable<SeriesRun>): Iterable<readonly SeriesRun[]> {
  let batch: SeriesRun[] = [];
  for (const run of runs) {
    if (batch.push(run) < BATCH_RUNS) continue;
    yield batch;
    batch = [];
  }
  yield batch;
}

function valueAt({ times, values }: TimesAndValues, time: Millis): number | undefined {
  const at = firstAtLeast(times, time);
  return times[at] === time ? values[at] : undefined;
}

function areMeasured(values: Float64Array): boolean {
  for (let at = 0; at < values.length; at++) if (!isMeasured(values[at] ?? 0)) return false;
  return true;
}

function divide(run: SeriesRun, near: readonly Chunk[], loaded: LoadedChunks, unpacker: Unpacker) {
  if (near.length === 0 && areMeasured(run.values)) return { rows: run, marks: NO_SAMPLES, replaced: NO_SAMPLES.times };
  const chunks = near.filter((chunk) => loaded.has(chunk));
  unpacker.reuse();
  const rows = finish(unpacker.samples(loaded, chunks.filter(({ kind }) => kind === SAMPLES).sort(byFirstTime)));
  const storedMarks = finish(unpacker.samples(loaded, chunks.filter(isMarks)));
  // A mark outlasts the sample that it has replaced.
  const isStored = (time: Millis) => hasTime(rows, time) || isMeasured(valueAt(storedMarks, time) ?? Number.NaN);
  const marks = filtered(run, (value, time) => {
    const stored = valueAt(storedMarks, time) ?? valueAt(rows, time);
    // Parquet did not keep the sign of a zero.
    return stored === undefined ? !isMeasured(value) : stored !== value && !Object.is(stored, value);
  });
  const rolledUp = marks.times.length === 0 ? [] : chunks.filter(isRolledUp).sort(byFirstTime);
  const inRollups = finish(unpacker.samples(loaded, rolledUp));
  return {
    rows: filtered(run, (value, time) => isMeasured(value) && !isStored(time)),
    marks,
    replaced: marks.times.filter((time) => hasTime(inRollups, time)),
  };
}

/** Adds a mark for each stored sample in the minutes of the replaced ones. These may be in chunks that the part does not touch. */
async function markWholeMinutes(
  read: BlockRead,
  blocks: readonly BlockFile[],
  runs: readonly Divided[],
): Promise<void> {
  if (runs.length === 0) return;
  const hosts = new Set(runs.map(({ run }) => run.host));
  const metrics = new Set(runs.map(({ run }) => run.series.metric));
  const startMs = minuteOf(Math.min(...runs.map(({ replaced }) => replaced[0] ?? 0)));
  const stored = await read.find(blocks, {
    ...EVERYTHING,
    sinceOf: (host) => (hosts.has(host) ? startMs : undefined),
    endMs: Math.max(...runs.map(({ replaced }) => replaced.at(-1) ?? 0)) + MINUTE_MS,
    metric: ({ metric }) => metrics.has(metric),
  });
  const wanted = runs.map((fresh) => {
    const minutes = minutesAt(fresh.replaced);
    const all = stored.get(fresh.run.host, fresh.run)?.chunks ?? [];
    return { fresh, minutes, chunks: all.filter((chunk) => !isRollups(chunk) && isIn(minutes, chunk)) };
  });
  const unpacker = new Unpacker();
  for await (const [some, loaded] of read.load(wanted))
    for (const { fresh, minutes, chunks } of some) {
      const found = chunks.filter((chunk) => loaded.has(chunk));
      unpacker.reuse();
      const samples = finish(unpacker.samples(loaded, found.filter(isRolledUp).sort(byFirstTime)));
      const marks = finish(unpacker.samples(loaded, found.filter(isMarks)));
      // The result has arrays of its own, because neither argument is empty.
      fresh.marks = overlaid(samplesIn(overlaid(samples, marks), minutes), fresh.marks);
    }
}
