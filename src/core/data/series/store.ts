// What a query may ask of a place that keeps samples. There are three such stores, and actors/query/reader/merge-series.ts joins them.
//
//   the blocks, on disk ─┐
//   the window of rows ──┼─▶ select, list ─▶ merged by series ─▶ rows, aggregates, PromQL
//   the series store ────┘
//
// Of two samples of a series with the same time, the one of the store further down counts.
import type { HostId, Millis } from '../../base/ids.ts';
import type { Work } from '../../base/work.ts';
import type { SeriesDefinition } from '../model/frame.ts';
import type { SeriesPredicate } from './predicate.ts';
import type { TimesAndValues } from './sorted-samples.ts';
import type { Texts } from './texts.ts';

/** Both ends are included. */
export interface TimeRange {
  readonly startMs: Millis;
  readonly endMs: Millis;
}

/** The hosts are all of one shard. */
export interface StoreQuery extends TimeRange {
  readonly hosts: readonly HostId[];
  readonly wanted: SeriesPredicate;
}

/** Neither method reads a sample. Both may include a series that has samples only just before and after the range. */
export interface Store {
  select(query: StoreQuery): Work<Selected> | Promise<Selected>;
  /** Adds what the wanted series contribute to a list, such as their names. */
  list(query: StoreQuery, texts: Texts): Work<unknown> | Promise<unknown>;
}

export interface Selected {
  /** All at once, or in batches if they come from the disk. */
  seriesOf(host: HostId): readonly StoreSeries[] | AsyncIterable<readonly StoreSeries[]>;
  /** The store may lack samples of the host up to this time; null if it has all. Call it after reading, because samples leave meanwhile. */
  floorOf(host: HostId): Millis | null;
}

export interface StoreSeries {
  readonly definition: SeriesDefinition;
  /**
   * The result includes NaN and stale markers. It is valid only until the caller reads another series, or pauses.
   * @param later the samples of the stores further down. A store that summarizes samples needs them, and the others ignore them.
   */
  read(range: TimeRange, later?: TimesAndValues): TimesAndValues | Work<TimesAndValues>;
}

/** A store in memory answers without waiting, and knows its hosts. */
export interface MemoryStore extends Store {
  select(query: StoreQuery): Work<SelectedInMemory>;
  list(query: StoreQuery, texts: Texts): Work<void>;
  hostIds(): Iterable<HostId>;
  has(host: HostId): boolean;
  /** The time of the host's newest sample. */
  newest(host: HostId): Millis | undefined;
  /** Samples of the host up to this time may have left memory; null if none have. */
  floorOf(host: HostId): Millis | null;
  /** Visits the hosts that have a floor. Unlike a loop, it allocates nothing for each of them. */
  eachFloor(visit: (host: HostId, floor: Millis) => void): void;
}

export interface SelectedInMemory extends Selected {
  seriesOf(host: HostId): readonly MemorySeries[];
}

export interface MemorySeries extends StoreSeries {
  /** No sample is newer. */
  readonly newestMs: Millis;
  read(range: TimeRange): TimesAndValues;
}
