// The questions that PromQL asks the history, and the form of its answers.
import type { Chunk } from '../blocks/format.ts';
import type { SeriesDefinition } from '../model/frame.ts';
import type { HostId, Millis } from '../../base/ids.ts';
import type { SeriesPredicate } from '../series/predicate.ts';
import type { Texts } from '../series/texts.ts';
import type { TimesAndValues } from '../series/sorted-samples.ts';
import type { Work } from '../../base/work.ts';
import type { Detail } from './detail.ts';
import type { RunDefinition } from './series-runs.ts';

export interface SelectedHost {
  readonly host: HostId;
}

export interface Selection {
  /** Only the series of these hosts are selected. */
  readonly hosts: readonly SelectedHost[];
  readonly selector: SeriesPredicate;
  /** Both inclusive. */
  readonly startMs: Millis;
  readonly endMs: Millis;
  readonly seriesMax: number;
}

export interface SeriesSelection extends Selection {
  /** If set, the answer has no series. What they contribute is added to this list instead. */
  readonly texts?: Texts | undefined;
}

export interface SampleSelection extends Selection {
  /** Without it, all samples are read, and no rollups. */
  readonly detail?: Detail | undefined;
  /** If the series that have rollups have more samples than this, their rollups give an estimate. It needs a `detail`. */
  readonly workMax?: number;
}

/** Where a series of a host is in blocks. */
export interface SeriesChunks extends SelectedHost {
  /** The newest one, if its unit or kind has changed. */
  definition: RunDefinition;
  /** In the order of the blocks. */
  readonly chunks: Chunk[];
  /** Samples that may be in no block yet. */
  recent: TimesAndValues;
}

export interface FoundSeries {
  readonly kind: 'found';
  /** In no order. A host has each `identityOf` once. */
  readonly series: readonly { readonly host: HostId; readonly definition: SeriesDefinition }[];
  /** Samples up to this time may be missing, because their files have expired or are damaged. Null if none are. */
  readonly missingThroughMs: Millis | null;
}

/** Some of these may be summaries (detail.ts). The values are valid only until the next batch is asked for. */
export interface FiledSamples extends TimesAndValues {
  /** The times of stale markers. */
  readonly ends: Float64Array;
  /** If some values are sums, the number of samples in each value. */
  readonly counts?: Float64Array;
  /** The values up to this time are estimates from rollups. */
  readonly estimatedThroughMs?: Millis;
}

export interface FiledSeries {
  readonly host: HostId;
  readonly definition: SeriesDefinition;
  /**
   * Call it before the next batch is asked for. The result may be empty.
   * @param later samples from memory, which win over the others. They may be after the range, and may have stale markers.
   */
  read(later?: TimesAndValues): Work<FiledSamples>;
}

export interface FoundSamples {
  readonly kind: 'found';
  /** In the order of their batches. */
  readonly hosts: readonly HostId[];
  /** An estimate of the samples in the range. */
  readonly sampleCount: number;
  /** Each batch has series of one host, and the batches of a host come one after another. Can be iterated once. */
  readonly batches: AsyncIterable<readonly FiledSeries[]>;
  /** As in `FoundSeries`. Reading may find more damage, so the last batch may change it. */
  missingThroughMs(): Millis | null;
  /** Call it in any case. Until then, the files stay on the disk. */
  close(): void;
}

/** The samples of a series with its stale markers, as they were sent. */
export interface SentSamples extends TimesAndValues {
  readonly host: HostId;
  readonly definition: SeriesDefinition;
}

export interface TooMany {
  readonly kind: 'tooMany';
  /** The limit that is exceeded: that of the series, or that of the samples of one series. */
  readonly of: 'series' | 'samples';
}
