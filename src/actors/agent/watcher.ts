// What the folder of each watched thing gives the collector.
import type { Millis } from '../../core/ids.ts';
import type { SampleBuilder } from './sample-builder.ts';

export interface Watcher {
  /** Adds what is known to the sample. It never waits: a slow question is asked in the background. @param now the monotonic time. */
  addTo(builder: Pick<SampleBuilder, 'add'>, now: Millis): void;
  /** Closes what it has opened. */
  stop?(): void;
}
