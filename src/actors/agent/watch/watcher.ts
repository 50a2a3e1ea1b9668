// What the folder of each watched thing gives the collector.
import type { Millis } from '../../../core/base/ids.ts';
import type { Line } from '../../../core/host/log-lines/lines.ts';
import type { SampleBuilder } from '../sample-builder.ts';

export interface Watcher {
  /** Adds what is known to the sample. It never waits: a slow question is asked in the background. @param now the monotonic time. */
  addTo(builder: Pick<SampleBuilder, 'add'>, now: Millis): void;
  /** With --journal, the alerts about these get their last lines (last-words.ts). Those of units come from the journal instead. */
  failingThings?(): readonly FailingThing[];
  /** Closes what it has opened. */
  stop?(): void;
}

export interface FailingThing {
  /** The `unit` of its lines. core/alerts/causes/excerpts.ts finds the alert by it. */
  readonly name: string;
  /** When this text changes, the lines are read again. */
  readonly failure: string;
  /** False if the brokers may have the lines from an earlier run of the agent. */
  readonly isNew: boolean;
  readonly readLines: (signal: AbortSignal) => Promise<Line[]>;
}
