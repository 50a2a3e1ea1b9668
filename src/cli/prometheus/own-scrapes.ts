// Finds the times in which vedette has scraped a target itself. Prometheus's samples of these times would double those of vedette.
import { cached } from '../../core/base/cached.ts';
import type { Millis } from '../../core/base/ids.ts';
import { labelsText } from '../../core/data/promql/samples.ts';
import { MINUTE_MS } from '../../core/base/text/units.ts';
import { type Api, type Labels, type ResultSeries, samplesOf } from './systems.ts';

/** Both ends are inclusive. */
type Span = [fromMs: Millis, toMs: Millis];

/** Scrapes that are closer belong to one span. PromQL looks back as far. */
export const LOOKBACK_MS = 5 * MINUTE_MS;

export const targetOf = ({ job = '', instance = '' }: Labels): string =>
  `{job=${JSON.stringify(job)}, instance=${JSON.stringify(instance)}}`;

export const isWithin = (spans: readonly Span[] | undefined, time: Millis): boolean =>
  spans !== undefined && spans.some(([fromMs, toMs]) => time >= fromMs && time <= toMs);

/** Gives the spans in which vedette has scraped a series itself. */
export type OwnScrapes = (labels: Labels) => readonly Span[] | undefined;

/** A scrape is vedette's own if it has succeeded, and Prometheus has an `up` with the same labels, but not at its time. */
export async function ownScrapes(
  { prometheus, vedette }: { readonly prometheus: Api; readonly vedette: Api },
  startMs: Millis,
  endMs: Millis,
): Promise<OwnScrapes> {
  const ups = (api: Api) => samplesOf(api, 'up{job!=""}', startMs - LOOKBACK_MS, endMs + LOOKBACK_MS);
  const ours = await ups(vedette);
  // An estimate has other times than the samples. Doubled samples do less harm than missing ones.
  if (ours.series.length === 0 || ours.warnings.length > 0) return () => undefined;
  const theirs = new Map((await ups(prometheus)).series.map(({ labels, samples }) => [labelsText(labels), samples]));
  const spans = new Map<string, Span[]>();
  for (const { labels, samples } of ours.series) {
    // Another site may have a target with the same job and instance.
    const times = theirs.get(labelsText(labels));
    if (times === undefined) continue;
    let last: Span | undefined;
    for (const [time, value] of samples) {
      if (times.has(time)) continue;
      if (value !== '1') last = undefined;
      else if (last !== undefined && time - last[1] <= LOOKBACK_MS) last[1] = time;
      else cached(spans, targetOf(labels), () => []).push((last = [time, time]));
    }
    if (last !== undefined && Date.now() - last[1] <= LOOKBACK_MS) last[1] = Number.POSITIVE_INFINITY;
  }
  const { groups } = (await prometheus<{ groups: { rules: { name: string }[] }[] }>('rules', { type: 'record' })).data;
  // The result of a rule may keep the job and the instance, but it is not scraped.
  const recorded = new Set(groups.flatMap(({ rules }) => rules.map(({ name }) => name)));
  return (labels) => (recorded.has(labels['__name__'] ?? '') ? undefined : spans.get(targetOf(labels)));
}

/**
 * Gives the spans in which vedette's own scrapes have a native histogram, to within a minute. An agent may scrape a target without them.
 * It keeps one answer, because Prometheus sends the series of a metric one after the other.
 */
export function ownHistograms(vedette: Api, startMs: Millis, endMs: Millis) {
  let last: { readonly name: string; readonly spans: ReadonlyMap<string, Span[]> } | null = null;

  async function spansOf(name: string): Promise<Map<string, Span[]>> {
    // Where vedette has scraped, no `up` is imported. So its times tell own histograms from those of an earlier import.
    const query = `timestamp({__name__=${JSON.stringify(name)}}) == on (job, instance) group_left max by (job, instance) (timestamp(up))`;
    const range = { start: `${startMs / 1000}`, end: `${(endMs + MINUTE_MS) / 1000}`, step: '60' };
    const { data } = await vedette<{ result: ResultSeries[] }>('query_range', { query, ...range });
    const spans = new Map<string, Span[]>();
    for (const { metric, values = [] } of data.result)
      spans.set(
        labelsText(metric),
        values.map(([seconds]) => [1000 * seconds - MINUTE_MS, 1000 * seconds + MINUTE_MS]),
      );
    return spans;
  }

  return async ({ __name__: name = '', ...labels }: Labels): Promise<readonly Span[] | undefined> => {
    if (last?.name !== name) last = { name, spans: await spansOf(name) };
    return last.spans.get(labelsText(labels));
  };
}
