// Finds the times in which vedette has scraped a target itself. Prometheus's samples of these times would double those of vedette.
import { cached } from '../../core/cached.ts';
import type { Millis } from '../../core/ids.ts';
import { MINUTE_MS } from '../../core/units.ts';
import { type Api, type Labels, samplesOf } from './systems.ts';

/** Both ends are inclusive. */
export type Span = [fromMs: Millis, toMs: Millis];

/** Scrapes that are closer belong to one span. PromQL looks back as far. */
export const LOOKBACK_MS = 5 * MINUTE_MS;

export const targetOf = ({ job = '', instance = '' }: Labels): string =>
  `{job=${JSON.stringify(job)}, instance=${JSON.stringify(instance)}}`;

export const isWithin = (spans: readonly Span[] | undefined, time: Millis): boolean =>
  spans !== undefined && spans.some(([fromMs, toMs]) => time >= fromMs && time <= toMs);

/** Returns the spans by `targetOf`. A scrape is vedette's own if Prometheus has no `up` at its time. */
export async function ownScrapes(
  { prometheus, vedette }: { readonly prometheus: Api; readonly vedette: Api },
  startMs: Millis,
  endMs: Millis,
): Promise<ReadonlyMap<string, readonly Span[]>> {
  const ups = (api: Api) => samplesOf(api, 'up{job!=""}', startMs - LOOKBACK_MS, endMs + LOOKBACK_MS);
  const spans = new Map<string, Span[]>();
  const ours = await ups(vedette);
  // An estimate has other times than the samples. Doubled samples do less harm than missing ones.
  if (ours.series.length === 0 || ours.warnings.length > 0) return spans;
  const theirs = new Map<string, Set<Millis>>();
  for (const { labels, samples } of (await ups(prometheus)).series)
    for (const time of samples.keys()) cached(theirs, targetOf(labels), () => new Set()).add(time);
  for (const { labels, samples } of ours.series) {
    const target = targetOf(labels);
    let last: Span | undefined;
    for (const time of samples.keys()) {
      if (theirs.get(target)?.has(time) === true) continue;
      if (last !== undefined && time - last[1] <= LOOKBACK_MS) last[1] = time;
      else cached(spans, target, () => []).push((last = [time, time]));
    }
    if (last !== undefined && Date.now() - last[1] <= LOOKBACK_MS) last[1] = Number.POSITIVE_INFINITY;
  }
  return spans;
}
