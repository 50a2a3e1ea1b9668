// Finds the samples that a PromQL selector matches in the blocks of a shard.
import { type Chunk, countOf } from '../../../../core/data/blocks/format.ts';
import type { LoadedChunks } from '../../../../core/data/blocks/unpacker.ts';
import { cached } from '../../../../core/base/cached.ts';
import type { FiledSeries, FoundSamples, SeriesChunks, TooMany } from '../../../../core/data/history/found-series.ts';
import { FiledReader, type Reading } from '../../../../core/data/history/read-filed.ts';
import { expiredThrough, isRolledUp, isRollups } from '../../../../core/data/history/spans.ts';
import type { HostId, Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { NO_SAMPLES } from '../../../../core/data/series/sorted-samples.ts';
import { each, mapped, type Work } from '../../../../core/base/work.ts';
import { runPaced } from '../../../../streams/run-work.ts';
import type { HistorySamples } from '../history-store.ts';
import { type BlockRead, SeriesTable } from './block-read.ts';
import { addRecent, filterOf, promqlTests } from './filters.ts';
import { latest, type ShardBlocks } from './shard-blocks.ts';

/** A batch ends with this many series or samples. Its values then stay in the processor's cache until the caller has used them. */
const BATCH_SERIES = 256;
const BATCH_SAMPLES = 50_000;

/** The series of each host together. Within a host they keep their order, which is that of their chunks in the files. */
export function* byHost(all: readonly SeriesChunks[]): Work<SeriesChunks[]> {
  const groups = new Map<HostId, SeriesChunks[]>();
  yield* each(all, 5, (series) => cached(groups, series.host, () => []).push(series));
  return [...groups.values()].flat();
}

/** About how many samples the chunks have in a range. */
export function samplesWithin(chunks: readonly Chunk[], startMs: Millis, endMs: Millis): number {
  let sum = 0;
  for (const chunk of chunks) {
    const { count, firstMs, lastMs } = chunk.timeline;
    const withinMs = Math.min(lastMs, endMs) - Math.max(firstMs, startMs);
    if (!isRollups(chunk) && withinMs >= 0) sum += (count * (withinMs + 1)) / (lastMs - firstMs + 1);
  }
  return sum;
}

export async function selectSamples(
  read: BlockRead,
  shard: ShardBlocks,
  query: HistorySamples,
): Promise<Omit<FoundSamples, 'close'> | TooMany> {
  const { startMs, endMs, detail, seriesMax, workMax = Number.POSITIVE_INFINITY } = query;
  const { samplesMax } = limits.history;
  const filter = filterOf(promqlTests(query.selector), query.hosts, startMs, endMs);
  const table = await read.find(shard.blocks, filter, new SeriesTable(), seriesMax);
  await runPaced(addRecent(table, query.recent, filter), read.pace);
  if (table.all.length > seriesMax) return { kind: 'tooMany', of: 'series' };
  const all = await runPaced(byHost(table.all), read.pace);
  const reader = new FiledReader(query);
  const cost = ({ chunks }: SeriesChunks) => 50 + 10 * chunks.length;
  let work = 0;
  let longest = 0;
  let sampleCount = 0;
  let expiredMs: Millis | null = null;
  function plan(series: SeriesChunks, isRough: boolean): Reading {
    const usual = reader.plan(series, shard, isRough);
    const reading = countOf(usual.chunks) > samplesMax ? reader.plan(series, shard, true) : usual;
    work += countOf(reading.chunks.filter(isRolledUp));
    longest = Math.max(longest, countOf(reading.chunks));
    if (!isRough) sampleCount += series.recent.times.length + samplesWithin(series.chunks, startMs, endMs);
    if (detail === undefined)
      expiredMs = latest(expiredMs, expiredThrough(series.chunks, startMs, shard.samplesFromMs));
    return reading;
  }
  const planAll = (isRough: boolean) =>
    runPaced(
      mapped(all, cost, (series) => plan(series, isRough)),
      read.pace,
    );
  const exact = await planAll(false);
  const readings = work > workMax && detail !== undefined ? await planAll(true) : exact;
  if (longest > samplesMax) return { kind: 'tooMany', of: 'samples' };
  return {
    kind: 'found',
    hosts: [...new Set(all.map(({ host }) => host))],
    sampleCount,
    batches: batchesOf(read, reader, readings),
    missingThroughMs: () => latest(expiredMs === null ? null : Math.min(expiredMs, endMs), shard.missingThroughMs()),
  };
}

async function* batchesOf(
  read: BlockRead,
  reader: FiledReader,
  readings: readonly Reading[],
): AsyncIterable<readonly FiledSeries[]> {
  const filedOf = (reading: Reading, loaded: LoadedChunks): FiledSeries => ({
    host: reading.series.host,
    definition: reading.series.definition.series,
    read: (later = NO_SAMPLES) => reader.read(loaded, reading, later),
  });
  for await (const [some, loaded] of read.load(readings)) {
    let batch: FiledSeries[] = [];
    let samples = 0;
    for (const [at, reading] of some.entries()) {
      batch.push(filedOf(reading, loaded));
      samples += countOf(reading.chunks);
      const goesOn = some[at + 1]?.series.host === reading.series.host;
      if (goesOn && batch.length < BATCH_SERIES && samples < BATCH_SAMPLES) continue;
      reader.reuse();
      yield batch;
      batch = [];
      samples = 0;
    }
  }
}
