// Samples that another program reports in a protocol of its own, such as Prometheus's remote write.
import type { SeriesDefinition } from '../frame.ts';
import { type HostId, parseReportedHostId } from '../ids.ts';
import { VedetteError } from '../errors.ts';
import { problemWithSeries } from '../frame-check.ts';
import { hash32 } from '../hash.ts';
import { NO_HOST } from '../own-hosts.ts';

export interface ReportedSeries {
  readonly host: HostId;
  readonly definition: SeriesDefinition;
  /** Milliseconds since 1970. */
  readonly times: readonly number[];
  /** One for each time. */
  readonly values: readonly number[];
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

  finish(): Report {
    return { series: this.series, rejected: this.#rejected, reason: this.#reason };
  }
}

/**
 * Turns any text into a host id. Characters that are not allowed become `_`, and a hash then keeps different texts apart. An empty text
 * becomes `NO_HOST`.
 */
export function hostIdFrom(text: string): HostId {
  if (text === '') return NO_HOST;
  try {
    return parseReportedHostId(text);
  } catch (error) {
    if (!(error instanceof VedetteError)) throw error;
    const allowed = text.replace(/[^A-Za-z0-9._:\-@/]/g, '_').slice(0, 119);
    return parseReportedHostId(`${allowed}-${hash32(text).toString(16)}`);
  }
}
