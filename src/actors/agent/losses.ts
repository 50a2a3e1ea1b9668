// Tells the brokers which samples the agent drops, so that `samples-dropped` fires. Each loss is a series in the rows of the host: these
// arrive even if the scrapes are refused, and every agent has them.
//
// Invariant: a series keeps its first reason while the loss lasts. Another label would be another alert, and its `for` would begin again.
import type { SeriesDefinition } from '../../core/data/model/frame.ts';
import { hostMetrics } from '../../core/data/model/host-metrics.ts';
import type { Millis } from '../../core/base/ids.ts';
import { limits } from '../../core/base/limits.ts';
import { hideSecrets } from '../../core/base/net/secrets.ts';
import { definitionBytes } from '../../core/data/model/series-codec.ts';
import type { Clock } from '../../streams/time/clock.ts';
import type { QueueLoss } from '../base/stores/queue/queue-losses.ts';
import type { Collector, Sample } from './collector.ts';
import { cutText } from '../../core/base/text/cut-text.ts';

export interface Loss {
  /** The same while the loss lasts. */
  readonly key: string;
  readonly reason: string;
}

const METRIC = 'vedette.agent.dropping';
const SERIES_MAX = 10;
const REASON_MAX = 500;
/** After a loss, its series is 0 for this time, so that the alert ends. */
const ZERO_MS: Millis = 2 * 60_000;
/** A queue loses rows during an outage. The loss is reported for this time after the brokers get current rows again. */
export const REPORTED_MS: Millis = 5 * 60_000;
/** A burst of containers, with their mounts and interfaces, may fill the rows for some minutes. That needs no action. */
const OMITTED_MS: Millis = 15 * 60_000;

/** Returns a function that turns the last loss of each queue into one that lasts long enough for an alert. */
export function queueLossReporter(clock: Clock, isHeard: () => boolean) {
  const known = new Map<string, { readonly loss: QueueLoss; until: Millis }>();
  /** @param what the contents of the queue, such as `rows`. */
  return (what: string, loss: QueueLoss | null | undefined): Loss[] => {
    if (!loss) return [];
    const now = clock.monotonic();
    const before = known.get(what);
    const entry = before?.loss === loss ? before : { loss, until: now + REPORTED_MS };
    known.set(what, entry);
    if (now >= entry.until) return [];
    if (!isHeard()) entry.until = now + REPORTED_MS;
    return [{ key: what, reason: `unsent ${what} are lost: ${loss.reason}` }];
  };
}

function omissionReporter(): (sample: Sample, now: Millis) => Loss[] {
  let sinceAt: Millis | null = null;
  return ({ omitted }, now) => {
    sinceAt = omitted === undefined ? null : (sinceAt ?? now);
    return omitted !== undefined && now - (sinceAt ?? now) >= OMITTED_MS ? [{ key: 'omitted', reason: omitted }] : [];
  };
}

/** The brokers would refuse a row that is too large, so its last series make room. */
function joined(own: readonly SeriesDefinition[], added: readonly SeriesDefinition[]): SeriesDefinition[] {
  const { seriesPerHostMax, seriesBytesMax } = limits.frames;
  let bytes = added.reduce((sum, one) => sum + definitionBytes(one), 0);
  const kept = own
    .slice(0, seriesPerHostMax - added.length)
    .filter((one) => (bytes += definitionBytes(one)) <= seriesBytesMax);
  return [...kept, ...added];
}

function seriesOf({ reason }: Loss): SeriesDefinition {
  const { unit, kind } = hostMetrics[METRIC];
  // A reason may quote any bytes of a page.
  const text = cutText(hideSecrets(reason), REASON_MAX).replace(/[\p{Cc}\p{Cs}]/gu, '?');
  return { metric: METRIC, labels: { reason: text }, unit, kind };
}

export function withLosses(collector: Collector, clock: Clock, losses: () => readonly Loss[]): Collector {
  const shown = new Map<string, { readonly series: SeriesDefinition; seenAt: Millis }>();
  let last: { readonly own: Sample['series']; readonly all: Sample['series'] } | null = null;
  let lastAt: Millis = 0;
  const omissions = omissionReporter();

  function follow(sample: Sample, now: Millis): void {
    for (const loss of [...omissions(sample, now), ...losses()]) {
      const entry = shown.get(loss.key);
      if (entry?.seenAt === lastAt) entry.seenAt = now;
      else if (entry !== undefined || shown.size < SERIES_MAX) add(loss, now);
    }
    for (const [key, { seenAt }] of shown) if (now - seenAt > ZERO_MS && shown.delete(key)) last = null;
    lastAt = now;
  }

  function add(loss: Loss, now: Millis): void {
    const series = seriesOf(loss);
    // The brokers would refuse a row that has a series twice.
    for (const [key, other] of shown)
      if (key !== loss.key && other.series.labels['reason'] === series.labels['reason']) {
        other.seenAt = now;
        return;
      }
    shown.set(loss.key, { series, seenAt: now });
    last = null;
  }

  return {
    collect(timestamp) {
      const sample = collector.collect(timestamp);
      const now = clock.monotonic();
      follow(sample, now);
      if (shown.size === 0) return sample;
      const entries = [...shown.values()];
      const added = entries.map(({ series }) => series);
      if (last?.own !== sample.series) last = { own: sample.series, all: joined(sample.series, added) };
      const own = sample.values.subarray(0, last.all.length - entries.length);
      const values = Float64Array.of(...own, ...entries.map(({ seenAt }) => Number(seenAt === now)));
      return { timestamp: sample.timestamp, series: last.all, values };
    },
  };
}
