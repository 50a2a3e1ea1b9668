// Learns the interval of a job that reports rarely, such as a speed test. Remote write and OTLP do not tell it, so it follows from the samples.
import type { HostJob } from '../../../../core/data/model/host-jobs.ts';
import type { Millis } from '../../../../core/base/ids.ts';
import { limits } from '../../../../core/base/limits.ts';
import { MINUTE_MS } from '../../../../core/base/text/units.ts';
import type { SeriesStore, StoredSeries } from '../series/series-store.ts';

const { silentMs, rareMs, intervalMaxMs } = limits.jobs;

/** The distances between the last three samples of a series, as far as they are in memory. The latest comes first. */
export function lastDistances(store: SeriesStore, series: StoredSeries): Millis[] {
  const timesWithin = (ms: Millis) => store.samples(series, series.newest - ms, series.newest).times;
  const recent = timesWithin(silentMs);
  const times = [...(recent.length >= 3 ? recent : timesWithin(2 * intervalMaxMs)).slice(-3)].reverse();
  return times.slice(1).map((time, at) => (times[at] ?? time) - time);
}

/** In whole minutes, so that jitter does not change the record of the host. */
function rounded(ms: Millis): Millis {
  const whole = Math.round(ms / MINUTE_MS) * MINUTE_MS;
  return whole > rareMs && whole <= intervalMaxMs ? whole : 0;
}

/** Returns 0 for a job that reports often. It takes two distances to change an interval, because one may be an outage or a restart. */
export function nextInterval(before: HostJob | undefined, newest: Millis, distances: readonly Millis[]): Millis {
  const known = before?.intervalMs ?? 0;
  const [last, earlier] = distances.map(rounded);
  // The only other sample of the job may have left memory.
  if (last === undefined) return known || (before?.state === 'ended' ? rounded(newest - before.sinceMs) : 0);
  return earlier === undefined ? Math.max(known, last) : ([known, last, earlier].sort((a, b) => a - b)[1] ?? 0);
}

/** True if all jobs of a host report rarely, and none is overdue or fails. Then its silence means nothing. */
export function isBetweenReports(jobs: readonly HostJob[] = []): boolean {
  const live = jobs.filter(({ state }) => state !== 'ended');
  const isWaiting = ({ state, intervalMs, isDown }: HostJob) =>
    state === 'reporting' && intervalMs !== undefined && !isDown;
  return live.length > 0 && live.every(isWaiting);
}
