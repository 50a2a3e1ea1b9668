// Says what a series is about, by the words of its name, and selects the series of a question.
import type { SeriesDefinition } from '../../data/model/frame.ts';
import { matchSeries } from '../../data/model/names.ts';
import { inStoredSpelling, OF_AGENTS } from '../../data/model/other-spelling.ts';
import { wordsOf } from './scale.ts';

export type Named = Pick<SeriesDefinition, 'metric' | 'labels'>;

/** The first match counts. */
const RESOURCES = [
  ['cpu', / (?:cpus?|load(?:1|5|15)|loadavg|load average) /],
  ['memory', / (?:mem|memory|memstats|rss|heap|oom|swap|paging|pgmajfault|pswp\w+) /],
  ['disk', / (?:disk|diskio|filesystem|fs|blkio) | pressure (?:.* )?io /],
  ['network', / (?:net|network|netstat|sockstat|conntrack) /],
] as const;

export type Resource = (typeof RESOURCES)[number][0];

export function resourceOf(series: Named): Resource | null {
  const name = wordsOf(series);
  // The agent has the resource of a stall in a label.
  const words = name.includes(' pressure ') ? `${name}${Object.values(series.labels).join(' ')} ` : name;
  return RESOURCES.find(([, pattern]) => pattern.test(words))?.[0] ?? null;
}

/** The results of checks are about other servers, and these series of scrapes are about the monitoring itself. */
const isProbe = ({ metric, labels }: Named): boolean =>
  (metric.startsWith('check.') && Object.hasOwn(labels, 'check')) ||
  /^(?:scrape|promhttp)_|_scrape_(?:collector|duration)_/.test(metric);

export const isWord = (selector: string): boolean => /^[a-z\d]+$/i.test(selector);

/**
 * Returns a test whether a question is about a series. Probes count only if a selector has the beginning of their name.
 * @param selectors as in core/data/model/names.ts; none selects all. A single word selects a resource, or the metrics that have it in their names.
 * @throws VedetteError INVALID_ARGUMENT that names `field`.
 */
export function matchTopics(selectors: readonly string[], field?: string): (series: Named) => boolean {
  const tests = (selectors.length === 0 ? ['*'] : selectors).map((selector) => {
    const word = selector.toLowerCase();
    const matches = matchSeries([selector], field);
    const matchesStored = matchSeries([inStoredSpelling(selector, OF_AGENTS)], field);
    const start = /^[^*?{]*/.exec(selector)?.[0] ?? '';
    return (series: Named) =>
      (!isProbe(series) || (start !== '' && series.metric.startsWith(start))) &&
      ([matches, matchesStored].some((test) =>
        test({ metric: series.metric, labels: series.labels, unit: '', kind: 'gauge' }),
      ) ||
        (isWord(selector) && (wordsOf(series).includes(` ${word} `) || resourceOf(series) === word)));
  });
  return (series) => tests.some((test) => test(series));
}
