// The blocks of a shard as a store (core/data/series/store.ts). They include the rows that have left memory and are only in the log.
//
//   start ────────── files, and the log ──────────┤ floors ── a minute or two ──┤
//                                                                               ├───── memory ───── end
//
// The files are asked only for the hosts of which memory lacks something.
import type { HostId, Millis } from '../../../core/base/ids.ts';
import { limits } from '../../../core/base/limits.ts';
import type { Work } from '../../../core/base/work.ts';
import type { FiledSamples, FiledSeries, FoundSamples, TooMany } from '../../../core/data/history/found-series.ts';
import type { SampleSelection } from '../../../core/data/history/found-series.ts';
import type { Selector } from '../../../core/data/prometheus/selector.ts';
import type { TimesAndValues } from '../../../core/data/series/sorted-samples.ts';
import type { Selected, Store, StoreQuery, StoreSeries, TimeRange } from '../../../core/data/series/store.ts';
import type { Texts } from '../../../core/data/series/texts.ts';
import { invalidArgument } from '../../../core/base/errors.ts';
import type { ReadableShard } from './reader.ts';
import { cutAfter, type Files, storedHostIds } from './sources.ts';

/** The part of a query that the files of a shard answer. @param evictedMs the time up to which memory lacks samples of the query. */
export function* queryForFiles(
  shard: ReadableShard,
  selector: Selector,
  { startMs, endMs }: TimeRange,
  evictedMs: Millis,
): Work<StoreQuery> {
  const lacking = storedHostIds(shard).filter((host) => mayLack(shard, host, startMs));
  const hosts = (yield* selector.learnHosts(lacking)).filter(selector.hosts);
  // Samples go on leaving memory while the files are read, so both sides overlap.
  return { hosts, wanted: selector, startMs, endMs: Math.min(endMs, cutAfter(cutAfter(evictedMs)) - 1) };
}

/** False if memory has all samples of the host from this time on, and is not about to lose them. */
function mayLack({ window, series, gone }: ReadableShard, host: HostId, startMs: Millis): boolean {
  if (gone?.has(host) === true || !(window.has(host) || series.has(host))) return true;
  const floors = [window.floorOf(host), series.floorOf(host)];
  return floors.some((floor) => floor !== null && cutAfter(cutAfter(floor)) > startMs);
}

/** The times after those of the files. If there are none, the range begins after all floors. */
export const leftForMemory = ({ endMs }: TimeRange, filed: TimeRange): TimeRange => ({
  startMs: filed.endMs < endMs ? filed.endMs + 1 : Number.POSITIVE_INFINITY,
  endMs,
});

export interface SeriesInFiles extends StoreSeries {
  /** Call it before the next batch is asked for. The range is always that of the query. */
  read(range: TimeRange, later?: TimesAndValues): Work<FiledSamples>;
}

export interface SelectedInFiles extends Selected {
  /** The hosts that have series. Ask for them in this order, which is that of the files. */
  readonly hosts: readonly HostId[];
  seriesOf(host: HostId): AsyncIterable<readonly SeriesInFiles[]>;
  /** Files that have expired or are damaged concern all hosts. */
  floorOf(): Millis | null;
  /** Call it in any case. Until then, the files stay on the disk. */
  close(): void;
}

/** All methods throw like `BrokerHistory.samples`. */
export class FileStore implements Store {
  readonly #files: Files;
  readonly #shard: ReadableShard;
  readonly #signal: AbortSignal | undefined;

  constructor(files: Files, shard: ReadableShard, signal?: AbortSignal) {
    this.#files = files;
    this.#shard = shard;
    this.#signal = signal;
  }

  /** @throws VedetteError INVALID_ARGUMENT if there are too many series or samples. */
  async select(query: StoreQuery, summaries?: Pick<SampleSelection, 'detail' | 'workMax'>): Promise<SelectedInFiles> {
    const asked = { shard: this.#shard.id, ...this.#selection(query), ...summaries };
    const found = await this.#files.samples(asked, this.#signal);
    if (found.kind === 'tooMany') throw refusal(found);
    return byHost(found);
  }

  /** Unlike the stores in memory, files may be missing. So the result says up to which time; it is null if the list would be too long. */
  async list(query: StoreQuery, texts?: Texts) {
    const found = await this.#files.series(
      { shards: [this.#shard.id], ...this.#selection(query), texts },
      this.#signal,
    );
    return found.kind === 'tooMany' ? null : found;
  }

  #selection({ hosts, wanted, startMs, endMs }: StoreQuery) {
    const selected = hosts.map((host) => ({ host }));
    return { hosts: selected, selector: wanted, startMs, endMs, seriesMax: limits.promql.seriesMax };
  }
}

const refusal = ({ of }: TooMany) =>
  invalidArgument(
    'query',
    of === 'series'
      ? `the query needs more than ${limits.promql.seriesMax} series from disk: add matchers, or query a shorter time`
      : 'the range is too long to read from disk: use a shorter one',
  );

function byHost({ hosts, batches, missingThroughMs, close }: FoundSamples): SelectedInFiles {
  const iterator = batches[Symbol.asyncIterator]();
  const inFiles = ({ definition, read }: FiledSeries): SeriesInFiles => ({
    definition,
    read: (_, later) => read(later),
  });
  /** The batch that has ended the host before. */
  let ahead: IteratorResult<readonly FiledSeries[]> | null = null;
  return {
    hosts,
    async *seriesOf(host) {
      for (
        ahead ??= await iterator.next();
        ahead.done !== true && ahead.value[0]?.host === host;
        ahead = await iterator.next()
      )
        yield ahead.value.map(inFiles);
    },
    floorOf: missingThroughMs,
    close,
  };
}
