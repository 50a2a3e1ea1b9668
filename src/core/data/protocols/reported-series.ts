// Samples that another program reports in a protocol of its own, such as Prometheus's remote write.
import type { SeriesDefinition } from '../model/frame.ts';
import type { HostId } from '../../base/ids.ts';
import type { NativeHistogram } from '../histograms/native-histogram.ts';

export { hostIdFrom } from '../../base/instances.ts';

export interface ReportedSeries {
  readonly host: HostId;
  readonly definition: SeriesDefinition;
  /** Milliseconds since 1970. */
  readonly times: readonly number[];
  /** One for each time. */
  readonly values: readonly number[];
  /** True if its samples do not count when they are refused. OTLP counts data points, and one point may become many series. */
  readonly isUncounted?: boolean;
  /** The start time of a data point of OTLP, as in `Sent`. */
  readonly startMs?: number;
  /** Replaces the only value. Null is the stale marker of a histogram. */
  readonly histogram?: NativeHistogram | null;
}
