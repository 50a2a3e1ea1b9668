// Samples that another program reports in a protocol of its own, such as Prometheus's remote write.
import type { SeriesDefinition } from '../model/frame.ts';
import type { HostId } from '../../base/ids.ts';
import { problemWithSeries } from '../model/series-check.ts';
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
  /** Replaces the only value. Null is the stale marker of a histogram. */
  readonly histogram?: NativeHistogram | null;
}

/** The series of a request, and the number of samples that were rejected. */
export interface Report {
  readonly series: readonly ReportedSeries[];
  /** The number of samples that cannot be stored. */
  readonly rejected: number;
  /** The reason why the first of them cannot be stored; '' if there is none. */
  readonly reason: string;
}

/** Collects the series of a report, and counts what cannot be stored. */
export class ReportDraft {
  readonly series: ReportedSeries[] = [];
  #rejected = 0;
  #reason = '';

  /** Adds a series. If the limits do not allow it, its samples are rejected. */
  add(series: ReportedSeries): void {
    const problem = problemWithSeries(series.definition);
    if (problem === '') this.series.push(series);
    else this.reject(series.times.length, problem);
  }

  reject(samples: number, reason: string): void {
    if (samples === 0) return;
    this.#rejected += samples;
    this.#reason ||= reason;
  }

  /** Returns what it has collected, and begins anew. */
  finish(): Report {
    const report = { series: this.series.splice(0), rejected: this.#rejected, reason: this.#reason };
    [this.#rejected, this.#reason] = [0, ''];
    return report;
  }
}
