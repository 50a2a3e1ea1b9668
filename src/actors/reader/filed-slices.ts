// Reads the samples of a selector from files, in slices, so that neither the broker nor the history process holds them all. A slice has
// whole series, so every function can be computed from one slice. The history says how large the series are when it refuses a read.
//
//   all hosts ─ too many ─▶ │ host a, host b │ host c, to series x │ host c, from series x │ …
import { cached } from '../../core/cached.ts';
import { invalidArgument } from '../../core/errors.ts';
import type { Detail } from '../../core/history/detail.ts';
import type { FoundSamples, SelectedHost, TooMany } from '../../core/history/found-series.ts';
import type { HostId, ShardId } from '../../core/ids.ts';
import { limits } from '../../core/limits.ts';
import { sorted, type Work } from '../../core/work.ts';
import { type Pace, runPaced } from '../../streams/run-work.ts';
import type { HistorySamples } from '../history/history-store.ts';
import { type Files, filesOrMemory } from './sources.ts';

export interface FiledSlice {
  /** A host is in a slice once. */
  readonly hosts: readonly SelectedHost[];
  /** Null if the files cannot be read now. */
  readonly found: FoundSamples | null;
}

export interface SlicedRead {
  readonly files: Files;
  /** Its hosts are in the order of their shards, so a slice opens the files of few shards. */
  readonly query: Omit<HistorySamples, 'recent' | 'samplesMax'>;
  readonly shardsOf: (hosts: readonly SelectedHost[]) => readonly ShardId[];
  readonly pace: Pace;
  readonly signal: AbortSignal | undefined;
}

type Size = NonNullable<TooMany['sizes']>[number];

/** A series counts as this many samples more, for its labels. */
const SERIES_SAMPLES = 20;

/** The slices have each series of the hosts once. @throws VedetteError INVALID_ARGUMENT if even an estimate needs too much. */
export function readSlices({ files, query, shardsOf, pace, signal }: SlicedRead): AsyncIterable<FiledSlice> {
  const { samplesMax: seriesSamplesMax, exactSamplesMax: workMax } = limits.history;
  const sliceSamples = seriesSamplesMax / 4;

  /** @param samplesMax is higher for a slice that was planned, because sizes are only estimates. */
  async function* read(
    hosts: readonly SelectedHost[],
    detail: Detail | undefined,
    samplesMax: number,
  ): AsyncIterable<FiledSlice> {
    const asked = { ...query, shards: shardsOf(hosts), hosts, detail, samplesMax, workMax };
    const found = await filesOrMemory<FoundSamples | TooMany | null>(
      files,
      0,
      () => files.samples(asked, signal),
      () => null,
    );
    if (found === null || found.kind === 'found') return yield { hosts, found };
    const { of, sizes = [] } = found;
    if (of === 'series')
      throw invalidArgument(
        'query',
        `the query needs more than ${query.seriesMax} series from disk: add matchers, or query a shorter time`,
      );
    if (sizes.length > 1) {
      const slices = await runPaced(slicesOf(hosts, sizes, Math.min(sliceSamples, found.count / 2)), pace);
      for (const slice of slices) yield* read(slice, detail, 2 * sliceSamples);
    } else if (of === 'samples' && samplesMax < seriesSamplesMax) yield* read(hosts, detail, seriesSamplesMax);
    else if (detail !== undefined && detail.rollups !== 'all')
      yield* read(hosts, { ...detail, rollups: 'all' }, sliceSamples);
    else throw invalidArgument('query', 'the range is too long to read from disk: use a shorter one');
  }
  return read(query.hosts, query.detail, sliceSamples);
}

/** Divides the hosts, and where necessary their series. Series that have no size are in some slice, too. */
function* slicesOf(hosts: readonly SelectedHost[], sizes: readonly Size[], samplesMax: number): Work<SelectedHost[][]> {
  const byHost = new Map<HostId, Size[]>();
  for (const size of sizes) cached(byHost, size.host, () => []).push(size);
  yield 10 * sizes.length;
  const slices: SelectedHost[][] = [[]];
  let samples = 0;
  for (const host of hosts) {
    let { from } = host;
    const own = yield* sorted(byHost.get(host.host) ?? [], 20, (a, b) => (a.identity < b.identity ? -1 : 1));
    for (const [at, size] of own.entries()) {
      if (samples > 0 && samples + size.samples > samplesMax) {
        if (at > 0) slices.at(-1)?.push({ ...host, from, before: size.identity });
        if (at > 0) from = size.identity;
        slices.push([]);
        samples = 0;
      }
      samples += size.samples + SERIES_SAMPLES;
    }
    slices.at(-1)?.push({ ...host, from });
    yield 10 + 2 * own.length;
  }
  return slices;
}
