// A sample may have the time of one in a file: a sender that gets no answer sends again, perhaps much later, and perhaps with another value.
// Brokers drop the duplicates that they still have in memory. This file finds the others, so that no sample is in two rollups.
import { type BlockFile, type Chunk, MARKS, SAMPLES } from '../../../../core/data/blocks/format.ts';
import { byFirstTime, type LoadedChunks, Unpacker } from '../../../../core/data/blocks/unpacker.ts';
import { type HostEntry, timesOf } from '../../../../core/data/history/host-entries.ts';
import { eachRun, firstAtLeast, type SeriesRun } from '../../../../core/data/history/series-runs.ts';
import type { HostId, Millis } from '../../../../core/base/ids.ts';
import { isMeasured } from '../../../../core/data/series/sample-record.ts';
import { filtered, NO_SAMPLES, type TimesAndValues } from '../../../../core/data/series/sorted-samples.ts';
import { finish } from '../../../../core/base/work.ts';
import { EVERYTHING, strictRead } from '../blocks/all-series.ts';
import type { BlockCache } from '../blocks/block-cache.ts';

export interface FreshRun {
  /** All samples of the series in the part. */
  readonly run: SeriesRun;
  /** True if it needs rollups. This follows from the log alone, so all replicas agree. */
  readonly isDense: boolean;
  /** A sample that the files have with the same value is in neither of these. */
  readonly rows: TimesAndValues;
  readonly marks: TimesAndValues;
}

/** A rollup takes about as much room as twelve samples, which is one every five seconds. The limit leaves those room to jitter. */
const DENSE_MS = 4_500;
/** A short part may have only two or three samples of a series, and those may be close by chance. */
const DENSE_STEPS_MIN = 4;
/** The runs that are objects at the same time. They take about 10 MB. */
const BATCH_RUNS = 20_000;

function isDense({ times }: SeriesRun): boolean {
  let short = 0;
  for (let at = 1; at < times.length; at++) if ((times[at] ?? 0) - (times[at - 1] ?? 0) < DENSE_MS) short++;
  return short >= DENSE_STEPS_MIN && 2 * short >= times.length;
}

/**
 * @param entries is emptied, to free its memory early. @param blocks see `HistoryEngine.write`. @param roomFor see `eachRun`.
 * @returns the runs in the order of `eachRun`, and the times of the oldest and the newest fresh sample among those given so far.
 */
export async function freshRuns(
  cache: BlockCache,
  entries: HostEntry[],
  blocks: readonly BlockFile[],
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
      const batch: FreshRun[] = [];
      for await (const [some, loaded] of read.load(runs.map(withChunks)))
        for (const { run, chunks } of some)
          batch.push({ run, isDense: isDense(run), ...divide(run, chunks, loaded, unpacker) });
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
  if (near.length === 0 && areMeasured(run.values)) return { rows: run, marks: NO_SAMPLES };
  const chunks = near.filter((chunk) => loaded.has(chunk));
  unpacker.reuse();
  const rows = finish(unpacker.samples(loaded, chunks.filter(({ kind }) => kind === SAMPLES).sort(byFirstTime)));
  const marks = finish(
    unpacker.samples(
      loaded,
      chunks.filter(({ kind }) => kind === MARKS),
    ),
  );
  return {
    rows: filtered(run, (value, time) => isMeasured(value) && valueAt(rows, time) === undefined),
    marks: filtered(run, (value, time) => {
      const stored = valueAt(marks, time) ?? valueAt(rows, time);
      // Parquet does not keep the sign of a zero.
      return stored === undefined ? !isMeasured(value) : stored !== value && !Object.is(stored, value);
    }),
  };
}
