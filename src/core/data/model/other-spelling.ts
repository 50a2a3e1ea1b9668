// A metric has two spellings: as it is stored, `system.network.io`, and as PromQL shows it, `system_network_io_bytes_total`. People copy one
// where the other is expected.
import { cached } from '../../base/cached.ts';
import type { SeriesDefinition } from './frame.ts';
import { hostMetrics } from './host-metrics.ts';
import { isGlob, matchSeries, parseSelector } from './names.ts';
import { promqlLabel, promqlName } from '../prometheus/names.ts';

type Metric = Pick<SeriesDefinition, 'metric' | 'unit' | 'kind'>;

export const OF_AGENTS: readonly SeriesDefinition[] = Object.entries(hostMetrics).map(([metric, { unit, kind }]) => ({
  metric,
  labels: {},
  unit,
  kind,
}));

/** With and without the words that PromQL adds for the unit and the kind. */
const spellingsOf = (metric: Metric): string[] => [promqlName(metric), metric.metric.replaceAll('.', '_')];

const spellingsOfName = (name: string): string[] =>
  spellingsOf(OF_AGENTS.find(({ metric }) => metric === name) ?? { metric: name, unit: '', kind: 'gauge' });

/**
 * Returns the selector with the names under which its metric and its labels are stored. A name that is stored is never changed.
 * @param stored series that exist. They must include those that are meant.
 */
export function inStoredSpelling(selector: string, stored: readonly SeriesDefinition[]): string {
  const { name } = parseSelector(selector);
  if (isGlob(name)) return selector;
  const others = spellingsOfName(name);
  const found =
    stored.find(({ metric }) => metric === name) ??
    stored.find((series) => spellingsOf(series).includes(name)) ??
    stored.find(({ metric }) => others.includes(metric));
  if (found === undefined) return selector;
  const labels = [
    ...new Set(stored.flatMap((series) => (series.metric === found.metric ? Object.keys(series.labels) : []))),
  ];
  const storedLabel = (label: string) =>
    labels.includes(label) ? label : (labels.find((other) => promqlLabel(other) === promqlLabel(label)) ?? label);
  const braces = selector.slice(name.length);
  return (
    found.metric +
    braces.replace(/=\s*"[^"]*"|(?<=[{,]\s*)[\w.]+(?=\s*=)/g, (part) =>
      part.startsWith('=') ? part : storedLabel(part),
    )
  );
}

/** Like `matchSeries`, for a stream. It cannot know which spelling will be stored, so it takes both. */
export function matchEitherSpelling(selectors: readonly string[]): (series: SeriesDefinition) => boolean {
  const matches = matchSeries(selectors);
  const byName = new Map<string, string[]>();
  for (const selector of selectors) {
    const { name } = parseSelector(selector);
    for (const spelling of new Set([name, ...spellingsOfName(name)])) cached(byName, spelling, () => []).push(selector);
  }
  const hasPromqlNames = selectors.some((selector) => /^[\w:]+(?:\{|$)/.test(selector));
  return (series) =>
    matches(series) ||
    [series.metric, ...(hasPromqlNames ? spellingsOf(series) : [])].some((name) =>
      byName.get(name)?.some((selector) => matchSeries([inStoredSpelling(selector, [series])])(series)),
    );
}
