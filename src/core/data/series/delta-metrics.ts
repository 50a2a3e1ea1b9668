// The counters that have come as deltas of OTLP, by their job and metric. Their senders are silent while nothing happens, so a time without
// samples is one without growth (core/data/compute/growth.ts). The totals alone do not show that, so each shard keeps this list in its log
// and its snapshots. It also serves the files, and outlasts the series.
import { hash32 } from '../../base/hash.ts';
import type { SeriesDefinition } from '../model/frame.ts';

/** A set of `deltaMetricOf`. */
export type DeltaMetrics = Pick<ReadonlySet<number>, 'has' | 'size'>;

/** Stored data depends on it. */
export const deltaMetricOf = ({ metric, labels }: SeriesDefinition): number =>
  hash32(`${labels['job'] ?? ''}\n${metric}`);

export const isOfDeltas = (known: DeltaMetrics | undefined, definition: SeriesDefinition): boolean =>
  known !== undefined && known.size > 0 && definition.kind === 'counter' && known.has(deltaMetricOf(definition));
