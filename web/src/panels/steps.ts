// Chooses the times at which the queries of a panel are evaluated, and fills in the macros that depend on them.
import { isOverTime } from '../../../src/core/dashboards/model.ts';
import { fillMacros, type MacroTimes, variablesIn } from '../../../src/core/dashboards/variables.ts';
import { secondsOf } from '../parts/format.ts';
import type { PanelQuery, PanelSettings } from './panel-spec.ts';
import type { Grid } from './results.ts';

type Range = readonly [from: number, to: number];

const STEPS = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 14_400, 21_600, 43_200, 86_400];
const POINTS = 480;
/** A page does not know how often a series is scraped. Like Grafana, it assumes the first of these; ask.ts tries the second if that gives nothing. */
const FAST_SCRAPE = 15;
const SLOW_SCRAPE = 60;
/** For a grid without a range that is shown, as of a rule, which cannot ask again. Four of these have two slow scrapes, even if one is late. */
const RULE_SCRAPE = (2.5 * SLOW_SCRAPE) / 4;
/** A rate needs two samples in its range. */
export const SLOW_RANGE = 2 * SLOW_SCRAPE;

/** The last step is at most `lateSeconds` before the end. */
export function gridOf([from, to]: Range, leastStep = 1, lateSeconds = 60): Grid {
  const least = Math.max(leastStep, (to - from) / POINTS);
  const step = STEPS.find((seconds) => seconds >= least) ?? Math.ceil(least / 86_400) * 86_400;
  const grain = Math.min(step, lateSeconds);
  const end = Math.floor(to / grain) * grain;
  return { start: end - Math.max(0, Math.ceil((end - from) / step)) * step, end, step };
}

function stepMinOf({ stepMin = '' }: PanelQuery, rangeSeconds: number): number {
  // The choice "auto" of an interval is a macro.
  const filled = fillMacros(stepMin, { stepSeconds: FAST_SCRAPE, rangeSeconds });
  return Number(filled) || secondsOf(filled) || 0;
}

/** The macros of a query that depend on the step. */
const stepMacrosIn = ({ promql }: PanelQuery): string[] =>
  variablesIn(promql).flatMap((name) => /^__(?:rate_)?interval(?=$|_ms$)/.exec(name) ?? []);

export function leastStepOf(query: PanelQuery, rangeSeconds: number): number {
  const macros = stepMacrosIn(query);
  const usual = stepMinOf(query, rangeSeconds) || (macros.length > 0 ? FAST_SCRAPE : 1);
  return query.isSlow && macros.includes('__interval') ? Math.max(usual, SLOW_RANGE) : usual;
}

/** The step is 0 if the panel shows only the end of the range. */
export function gridFor(panel: PanelSettings, range: Range, leastStep = 1): Grid {
  const { kind = 'chart', queries, likeGrafana } = panel;
  const [from, end] = range;
  const seconds = end - from;
  const readsRange = panel.reduce !== undefined || (likeGrafana && kind === 'table');
  if (!isOverTime(kind) && (!readsRange || queries.every(({ instant }) => instant)))
    return { start: end, end, step: 0, seconds };
  // Shorter steps would only repeat the samples of an exporter.
  const usual = likeGrafana ? Math.min(FAST_SCRAPE, seconds / 60) : 1;
  const own = queries.map((query) => leastStepOf(query, seconds));
  // A figure must not say "Up" for another minute.
  return { ...gridOf(range, Math.max(leastStep, usual, ...own), isOverTime(kind) ? 60 : 1), seconds };
}

function timesFor(query: PanelQuery, grid: Grid): MacroTimes {
  const { start, end, step, seconds = end - start } = grid;
  const scrapeSeconds = stepMinOf(query, seconds) || (grid.seconds === undefined ? RULE_SCRAPE : FAST_SCRAPE);
  return {
    stepSeconds: step || gridOf([end - seconds, end], leastStepOf(query, seconds)).step,
    rangeSeconds: Math.max(1, seconds),
    endMs: end * 1000,
    scrapeSeconds: query.isSlow ? Math.max(scrapeSeconds, SLOW_SCRAPE) : scrapeSeconds,
  };
}

export const withMacros = (query: PanelQuery, grid: Grid): string => fillMacros(query.promql, timesFor(query, grid));

/** A title such as `Errors / $__interval` gets the times of the first query that depends on the step. */
export function titleWithMacros(title: string, queries: readonly PanelQuery[], grid: Grid): string {
  const query = queries.find((one) => stepMacrosIn(one).length > 0) ?? { promql: title };
  return fillMacros(title, timesFor(query, grid));
}

/** The seconds of the shorter of `$__interval` and `$__rate_interval` in a query; Infinity if it has neither. */
export const macroRangeOf = (query: PanelQuery, grid: Grid): number =>
  Math.min(...stepMacrosIn(query).map((name) => Number(fillMacros(`$${name}_ms`, timesFor(query, grid))) / 1000));
