// Chooses the times at which the queries of a panel are evaluated, and fills in the macros that depend on them.
import { fillMacros } from '../../../src/core/dashboards/variables.ts';
import { secondsOf } from '../parts/format.ts';
import type { PanelQuery, PanelSettings } from './panel-spec.ts';
import type { Grid } from './results.ts';

type Range = readonly [from: number, to: number];

const STEPS = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 14_400, 21_600, 43_200, 86_400];
const POINTS = 480;
/** The intervals at which exporters are usually scraped. A page does not know which one a series has, so rates must work for both. */
const FAST_SCRAPE = 15;
const SLOW_SCRAPE = 60;

/** The last step is at most a minute before the end. */
export function gridOf([from, to]: Range, leastStep = 1): Grid {
  const least = Math.max(leastStep, (to - from) / POINTS);
  const step = STEPS.find((seconds) => seconds >= least) ?? Math.ceil(least / 86_400) * 86_400;
  const grain = Math.min(step, 60);
  const end = Math.floor(to / grain) * grain;
  return { start: end - Math.max(0, Math.ceil((end - from) / step)) * step, end, step };
}

const stepMinOf = ({ stepMin = '' }: PanelQuery): number => Number(stepMin) || secondsOf(stepMin);

/** A rate over one step needs two samples in each step. */
const leastStepOf = (query: PanelQuery): number =>
  stepMinOf(query) ||
  (/\b(?:i?rate|increase|i?delta|deriv)\s*\(/.test(query.promql) && /\[\s*\$\{?__interval\}?\s*\]/.test(query.promql)
    ? 2 * SLOW_SCRAPE
    : 1);

/** The step is 0 if the panel shows only the end of the range. */
export function gridFor(panel: PanelSettings, range: Range, leastStep = 1): Grid {
  const { kind = 'chart', queries, likeGrafana } = panel;
  const [from, end] = range;
  const seconds = end - from;
  const isOverTime = kind === 'chart' || kind === 'stack' || kind === 'heatmap';
  const readsRange = panel.reduce !== undefined || (likeGrafana && kind === 'table');
  if (!isOverTime && (!readsRange || queries.every(({ instant }) => instant)))
    return { start: end, end, step: 0, seconds };
  // Shorter steps would only repeat the samples of an exporter.
  const usual = likeGrafana ? Math.min(FAST_SCRAPE, seconds / 60) : 1;
  // The choice "auto" of an interval is a macro.
  const times = { stepSeconds: usual, rangeSeconds: seconds };
  const own = queries.map((query) => leastStepOf({ ...query, stepMin: fillMacros(query.stepMin ?? '', times) }));
  return { ...gridOf(range, Math.max(leastStep, usual, ...own)), seconds };
}

/** `$__rate_interval` has two samples of a slow scrape, even if one is late, and leaves out no growth between two steps. */
export function withMacros(query: PanelQuery, { start, end, step, seconds = end - start }: Grid): string {
  const stepSeconds = step || gridOf([end - seconds, end], Math.max(FAST_SCRAPE, leastStepOf(query))).step;
  // The macro is four scrapes long, or a step and a scrape.
  const scrapeSeconds = Math.max(stepMinOf(query), stepSeconds <= SLOW_SCRAPE ? (2.5 * SLOW_SCRAPE) / 4 : SLOW_SCRAPE);
  return fillMacros(query.promql, {
    stepSeconds,
    rangeSeconds: Math.max(1, seconds),
    endMs: end * 1000,
    scrapeSeconds,
  });
}
