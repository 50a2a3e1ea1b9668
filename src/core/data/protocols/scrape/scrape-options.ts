// What a scrape (scrape.ts) is given.
import type { Millis } from '../../../base/ids.ts';
import type { HistogramRules } from './histogram-rules.ts';
import type { KnownSeries, LabelRules } from './known-series.ts';
import type { PageShape } from './page-shape.ts';

/** Takes a request that is not compressed. */
export type Send = (request: Uint8Array) => void;

/** The settings of a job of prometheus.yml for its pages. */
export interface PageRules extends LabelRules {
  readonly honorsTimestamps: boolean;
  /** True if series with timestamps get stale markers, too. */
  readonly marksTimestamps: boolean;
  /** A scrape fails with more samples after relabelling, or with more characters. */
  readonly sampleLimit: number;
  readonly sizeLimit: number;
  readonly histograms: HistogramRules;
  /** True if a page without a known `Content-Type` is protobuf. */
  readonly fallsBackToProtobuf: boolean;
}

export interface ScrapeOptions {
  /** The series of the service's earlier scrapes. Only one scrape may use them at a time. */
  readonly known: KnownSeries;
  /** Counts the scrapes of the service, from 1. */
  readonly number: number;
  /** True to add the series `scrape_error` to a scrape that fails. */
  readonly namesError?: boolean;
  /** True to leave out `up` and `scrape_*`. */
  readonly isBare?: boolean;
  /** True if the target can end while the agent runs, although it has no `rules`. */
  readonly canEnd?: boolean;
  readonly rules?: PageRules | undefined;
  /** Those that apply to this scrape, which may differ from those of `rules`. The default stores no native histogram. */
  readonly histograms?: HistogramRules;
  /** True if it only repeats the lines of a shape. */
  readonly isReplay?: boolean;
  /** The time of the samples without a timestamp. */
  readonly at: Millis;
  readonly limits: { readonly [Name in 'samplesMax' | 'pageSizeMax' | 'lineSizeMax' | 'shapeSizeMax']: number };
}

/** A shape, and the scrape that has made it. */
export interface Shaped {
  readonly shape: PageShape;
  readonly options: ScrapeOptions;
  readonly samples: number;
  readonly dropped: number;
  readonly histogramFamilies: number;
}
