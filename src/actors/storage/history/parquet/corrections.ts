// Applies marks (core/data/history/corrections.ts) for SQL and the export. These read a few blocks at a time, but the marks of a series may
// be in any later block of its time. They are looked up by metric, so a query still reads only the pages of its metrics.
import {
  type BlockFile,
  type Chunk,
  type ChunkKind,
  MARKS,
  PAGE_ROWS_MAX,
  ROLLUPS,
  SAMPLES,
  type Timeline,
} from '../../../../core/data/blocks/format.ts';
import { ROLLUP_COLUMNS, type Rollups } from '../../../../core/data/blocks/rollup-chunk.ts';
import { byFirstTime, Unpacker } from '../../../../core/data/blocks/unpacker.ts';
import { cached } from '../../../../core/base/cached.ts';
import { correctRollups, hasTime, replacedRows, withLater } from '../../../../core/data/history/corrections.ts';
import { compareNames } from '../../../../core/data/history/definitions.ts';
import { minuteOf, minutesAt } from '../../../../core/data/history/detail.ts';
import { mayHave } from '../../../../core/data/history/files.ts';
import { firstAtLeast } from '../../../../core/data/history/series-runs.ts';
import { isLasting, samplesIn } from '../../../../core/data/history/spans.ts';
import type { HostId } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { filtered, NO_SAMPLES, type TimesAndValues } from '../../../../core/data/series/sorted-samples.ts';
import { MINUTE_MS } from '../../../../core/base/text/units.ts';
import { finish } from '../../../../core/base/work.ts';
import { Kept } from '../blocks/kept.ts';
import { type BlockPages, metricAt, type PagedBlock, type SeriesName } from './block-pages.ts';
import { minutesOf } from './rollup-rows.ts';

type Times = Pick<Timeline, 'firstMs' | 'lastMs'>;
/** The chunks of one kind and metric in a block, by their hosts and labels. */
type Index = Map<HostId, Map<string, number[]>>;

const INDEX_ENTRY_BYTES = 300;
/** The cache keeps at least this many indexes, however large they are. Making one again for each chunk would take for ever. */
const INDEXES_MIN = 16;

/** All methods throw VedetteError DATA_LOSS if a block is damaged. A result is valid until the next call of the same method. */
export class Corrections {
  readonly #pages: BlockPages;
  readonly #blocksOf = new Map<HostId, PagedBlock[]>();
  readonly #pagesOf = new Map<PagedBlock, Map<string, number[]>>();
  readonly #indexes = new Kept<Index>(() => limits.history.indexBytes);
  readonly #ofSamples = new Unpacker();
  readonly #ofRollups = new Unpacker();

  constructor(pages: BlockPages) {
    this.#pages = pages;
    for (const paged of pages.blocks)
      for (const host of paged.directory.hosts) cached(this.#blocksOf, host, () => []).push(paged);
  }

  hasMarks(name: SeriesName, times: Times): boolean {
    return this.#find(name, MARKS, times).length > 0;
  }

  /** @param own some samples of the series. */
  samples(name: SeriesName, own: TimesAndValues): TimesAndValues {
    if (own.times.length === 0) return own;
    const chunks = this.#find(name, MARKS, { firstMs: own.times[0] ?? 0, lastMs: own.times.at(-1) ?? 0 });
    this.#ofSamples.reuse();
    const marks = finish(this.#ofSamples.samples(this.#pages.loaded, chunks));
    return withLater(
      own,
      filtered(marks, (_, time) => hasTime(own, time)),
    );
  }

  /** @param own some rollups of the series. If several of one minute are replaced, the first one gets the samples of all. */
  rollups(name: SeriesName, own: Rollups): Rollups {
    if (own.firstTimes.length === 0) return own;
    const { loaded } = this.#pages;
    const unpacker = this.#ofRollups;
    const times = { firstMs: minuteOf(own.firstTimes[0] ?? 0), lastMs: (own.firstTimes.at(-1) ?? 0) + MINUTE_MS };
    unpacker.reuse();
    const marks = finish(unpacker.samples(loaded, this.#find(name, MARKS, times)));
    const startsOf = (rollups: Rollups) => replacedRows(rollups, marks).map((row) => rollups.firstTimes[row] ?? 0);
    const ownStarts = new Set(startsOf(own));
    if (ownStarts.size === 0) return own;
    const all = finish(unpacker.rollups(loaded, this.#find(name, ROLLUPS, times), ROLLUP_COLUMNS));
    const lasting = finish(
      unpacker.samples(loaded, this.#find(name, SAMPLES, times).filter(isLasting).sort(byFirstTime)),
    );
    const firsts = startsOf(all).filter(
      (time, at, starts) => minuteOf(time) > (starts[at - 1] ?? Number.NEGATIVE_INFINITY),
    );
    const minutes = minutesAt(firsts.filter((time) => ownStarts.has(time)));
    const standIns = samplesIn(correctRollups(all, NO_SAMPLES, marks).samples, minutes);
    return minutesOf(
      correctRollups(own, NO_SAMPLES, marks).rollups,
      filtered(standIns, (_, time) => !hasTime(lasting, time)),
    );
  }

  /** The blocks that may have a sample or a rollup that the marks of this one replace. */
  correctedBy({ directory, firstPage }: PagedBlock): Set<BlockFile> {
    const corrected = new Set<BlockFile>();
    for (let page = firstPage; page < firstPage + directory.pages.length; page++)
      for (const [row, kind] of this.#pages.open(page).page.kinds.entries()) {
        if (kind !== MARKS) continue;
        const marks = this.#pages.chunk(page * PAGE_ROWS_MAX + row);
        const name = this.#pages.nameOf(page * PAGE_ROWS_MAX + row);
        this.#ofSamples.reuse();
        const { times } = finish(this.#ofSamples.samples(this.#pages.loaded, [marks]));
        for (const other of [SAMPLES, ROLLUPS] as const)
          for (const { block, timeline } of this.#find(name, other, marks.timeline))
            if ((times[firstAtLeast(times, timeline.firstMs)] ?? Number.POSITIVE_INFINITY) <= timeline.lastMs)
              corrected.add(block);
      }
    return corrected;
  }

  /** The chunks of a series that overlap with these times, in the order of the blocks. */
  #find(name: SeriesName, kind: ChunkKind, { firstMs, lastMs }: Times): Chunk[] {
    const found: Chunk[] = [];
    for (const paged of this.#blocksOf.get(name.host) ?? []) {
      if (!mayHave(paged.block, firstMs, lastMs + 1)) continue;
      const ofHost = this.#index(paged, name.metric, kind).get(name.host);
      if (ofHost === undefined) continue;
      const { labels, series } = name.definition();
      for (const number of ofHost.get(labels) ?? []) {
        const chunk = this.#pages.chunk(number);
        if (chunk.timeline.firstMs > lastMs || chunk.timeline.lastMs < firstMs) continue;
        if (compareNames(series, this.#pages.nameOf(number).definition().series) === 0) found.push(chunk);
      }
    }
    return found;
  }

  #index(paged: PagedBlock, metric: string, kind: ChunkKind): Index {
    const key = `${paged.firstPage} ${kind} ${metric}`;
    const known = this.#indexes.get(key);
    if (known !== undefined) return known;
    const index: Index = new Map();
    let bytes = 0;
    for (const number of cached(this.#pagesOf, paged, pagesByMetric).get(metric) ?? []) {
      const { page, directory } = this.#pages.open(number);
      for (let row = page.kinds.indexOf(kind); row >= 0; row = page.kinds.indexOf(kind, row + 1)) {
        if (directory.metrics[metricAt(page, row)]?.metric !== metric) continue;
        const chunk = number * PAGE_ROWS_MAX + row;
        const ofHost = cached(index, directory.hosts[page.hosts[row] ?? 0] as HostId, () => new Map());
        cached(ofHost, this.#pages.labelsOf(chunk), () => []).push(chunk);
        bytes += INDEX_ENTRY_BYTES;
      }
    }
    this.#indexes.set(key, index, Math.min(bytes, limits.history.indexBytes / INDEXES_MIN));
    return index;
  }
}

function pagesByMetric({ directory, firstPage }: PagedBlock): Map<string, number[]> {
  const pages = new Map<string, number[]>();
  for (const [at, { firstMetric, lastMetric }] of directory.pages.entries())
    for (const metric of new Set(directory.metrics.slice(firstMetric, lastMetric + 1).map((one) => one.metric)))
      cached(pages, metric, () => []).push(firstPage + at);
  return pages;
}
