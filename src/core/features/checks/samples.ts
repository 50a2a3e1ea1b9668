// Turns the results of an agent's checks into requests of remote write, like those of a scrape.
import { cached } from '../../base/cached.ts';
import type { HostId, Millis } from '../../base/ids.ts';
import { instanceName } from '../../base/instances.ts';
import { ScrapeEncoder } from '../../data/protocols/scrape/encode-scrape.ts';
import { KnownSeries, type Series } from '../../data/protocols/scrape/known-series.ts';
import { STALE } from '../../data/series/sample-record.ts';
import type { ProbeResult } from './probe.ts';

export interface CheckSamples {
  /** @param result null if the agent no longer runs the check. A series that it lacks, and the last one had, gets a stale marker. */
  add(check: string, atMs: Millis, result: ProbeResult | null): void;
  /** Sends the samples that do not fill a request. */
  flush(): void;
}

/** The names are those that PromQL gives the metrics of core/data/model/host-metrics.ts. */
function valuesOf(check: string, atMs: Millis, result: ProbeResult): Map<string, number> {
  const label = `check=${JSON.stringify(check)}`;
  const seconds = (ms: Millis) => Math.round(ms * 1_000) / 1_000_000;
  const values = new Map([
    [`check_up{${label}}`, Number(result.up)],
    [`check_duration_seconds{${label}}`, seconds(result.durationMs)],
  ]);
  for (const [phase, ms] of Object.entries(result.phases))
    values.set(`check_phase_duration_seconds{${label},phase="${phase}"}`, seconds(ms));
  if (result.certificateEndMs !== null)
    values.set(`check_certificate_remaining_seconds{${label}}`, Math.round((result.certificateEndMs - atMs) / 1_000));
  return values;
}

export function createCheckSamples(hostId: HostId, send: (request: Uint8Array) => void): CheckSamples {
  const known = new KnownSeries({ instance: instanceName(hostId) });
  const encoder = new ScrapeEncoder(send);
  const seriesByCheck = new Map<string, Map<string, Series>>();
  return {
    add(check, atMs, result) {
      const values = result === null ? new Map<string, number>() : valuesOf(check, atMs, result);
      const own = cached(seriesByCheck, check, () => new Map<string, Series>());
      for (const [text, series] of own) {
        if (values.has(text)) continue;
        // The marker must not take the place of a sample of the same millisecond.
        encoder.add(series, atMs === series.recordedAt ? atMs + 1 : atMs, STALE);
        known.forget(series);
        own.delete(text);
      }
      for (const [text, value] of values) {
        const series = cached(own, text, () => known.add(text) as Series);
        series.type = 'gauge';
        series.recordedAt = atMs;
        encoder.add(series, atMs, value);
      }
      if (own.size === 0) seriesByCheck.delete(check);
    },
    flush: () => encoder.flush(),
  };
}
