// Chooses the times at which the queries of a panel are evaluated, and fills in the macros that depend on them.
//
// As in Grafana, a panel has an interval, and each query a step. The step is the interval, unless the query has a `stepMin` or a `stepFactor`.
import { roundSeconds, stepSecondsOf } from '../../../src/core/features/saved-dashboards/intervals.ts';
import { isOverTime } from '../../../src/core/features/saved-dashboards/model.ts';
import { fillMacros, type MacroTimes, variablesIn } from '../../../src/core/features/saved-dashboards/variables.ts';
import type { PanelQuery, PanelSettings } from './panel-spec.ts';
import type { Grid, Stepping } from './results.ts';

type Range = readonly [from: number, to: number];

const STEPS = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 14_400, 21_600, 43_200, 86_400];
const DAY = 86_400;
const POINTS = 480;
/** A page does not know how often a series is scraped. Like Grafana, it assumes the first of these; ask.ts tries the second if that gives nothing. */
const FAST_SCRAPE = 15;
const SLOW_SCRAPE = 60;
/** For a grid without a range that is shown, as of a rule, which cannot ask again. Four of these have two slow scrapes, even if one is late. */
const RULE_SCRAPE = (2.5 * SLOW_SCRAPE) / 4;
/** A rate needs two samples in its range. */
export const SLOW_RANGE = 2 * SLOW_SCRAPE;

const roundUp = (least: number): number => STEPS.find((seconds) => seconds >= least) ?? Math.ceil(least / DAY) * DAY;

const endingAt = (from: number, end: number, step: number): Grid => ({
  start: end - Math.max(0, Math.ceil((end - from) / step)) * step,
  end,
  step,
});

/** The last step is at most `lateSeconds` before the end. */
function gridOf([from, to]: Range, step: number, lateSeconds = 60): Grid {
  const grain = Math.min(step, lateSeconds);
  return endingAt(from, Math.floor(to / grain) * grain, step);
}

/** For a grid that has too many values. */
export const coarser = (grid: Grid): Grid => ({ ...grid, ...gridOf([grid.start, grid.end], roundUp(2 * grid.step)) });

/** Returns 0 if there is none, or if it is a macro of the step. */
function leastOf(stepMin = '', rangeSeconds: number): number {
  // The choice "auto" of an interval is a macro.
  const filled = stepMin.includes('__auto') ? fillMacros(stepMin, { stepSeconds: 1, rangeSeconds }) : stepMin;
  return Math.ceil(stepSecondsOf(filled) ?? 0);
}

/** The macros in a text that depend on the step. */
const stepMacrosIn = (text = ''): string[] =>
  variablesIn(text).flatMap((name) => /^__(?:rate_)?interval(?=$|_ms$)/.exec(name) ?? []);

function steppingOf(panel: PanelSettings, range: Range): Stepping {
  const { kind = 'chart', queries, likeGrafana = false, pointsMax = 0, reduce, legend = [], stepMin } = panel;
  const seconds = range[1] - range[0];
  const countsPoints =
    likeGrafana && (pointsMax > 0 || [reduce, ...legend].some((id) => id === 'sum' || id === 'count'));
  const showsStep = countsPoints || queries.some(({ promql }) => stepMacrosIn(promql).length > 0);
  // Shorter steps would only repeat the samples of an exporter.
  const usual = showsStep ? FAST_SCRAPE : roundUp(likeGrafana ? Math.min(FAST_SCRAPE, seconds / 60) : 1);
  return { range, pointsMax, likeGrafana, isOverTime: isOverTime(kind), least: leastOf(stepMin, seconds), usual };
}

interface Steps {
  readonly interval: number;
  readonly step: number;
  /** True if the settings have decided the step, and not the length of the range. */
  readonly isChosen: boolean;
}

function stepsOf(query: PanelQuery, { range: [from, to], pointsMax, least, usual }: Stepping): Steps {
  const wanted = (to - from) / (pointsMax || POINTS);
  const atLeast = (step: number): number => (wanted <= step ? step : (pointsMax ? roundSeconds : roundUp)(wanted));
  const interval = Math.max(pointsMax ? roundSeconds(wanted) : 0, atLeast(least || usual), least || usual);
  const own = leastOf(query.stepMin, to - from);
  const plain = stepMacrosIn(query.stepMin).includes('__rate_interval')
    ? Math.max(interval + FAST_SCRAPE, 4 * FAST_SCRAPE)
    : (own ? atLeast(own) : interval) * (query.stepFactor ?? 1);
  const step = query.isSlow && stepMacrosIn(query.promql).includes('__interval') ? Math.max(plain, SLOW_RANGE) : plain;
  return { interval, step, isChosen: Boolean(pointsMax) || wanted <= (own || least) };
}

/** The grid of the query with the shortest step. The step is 0 if the panel shows only the end of the range. */
export function gridFor(panel: PanelSettings, range: Range, leastStep = 1): Grid {
  const stepping = steppingOf(panel, range);
  const [from, end] = range;
  const seconds = end - from;
  const ofRange = panel.queries.filter(({ instant }) => !instant);
  const readsRange = panel.reduce !== undefined || (panel.likeGrafana && panel.kind === 'table');
  if (!stepping.isOverTime && (!readsRange || ofRange.length === 0))
    return { start: end, end, step: 0, seconds, stepping };
  const steps = (ofRange.length > 0 ? ofRange : [{ promql: '' }]).map((query) => stepsOf(query, stepping).step);
  // A figure must not say "Up" for another minute.
  return { ...gridOf(range, Math.max(leastStep, Math.min(...steps)), stepping.isOverTime ? 60 : 1), seconds, stepping };
}

/** The times at which one query of a panel is evaluated. */
export function ownGrid(query: PanelQuery, grid: Grid): Grid {
  const { stepping } = grid;
  if (stepping === undefined || grid.step === 0 || query.instant) return grid;
  const [from, to] = stepping.range;
  const { step: wanted, isChosen } = stepsOf(query, stepping);
  const step = Math.max(wanted, grid.step);
  // "Orders a day" count from midnight. Other figures only get older if they wait for a whole step.
  const isAsInGrafana =
    stepping.likeGrafana && isChosen && (step >= 3_600 || stepMacrosIn(query.promql).includes('__interval'));
  // A range of years makes a chosen step longer, and a factor may make a day of a shorter one.
  const wantsDays =
    isChosen || (query.stepFactor ?? 1) > 1 || Math.max(stepping.least, leastOf(query.stepMin, to - from)) >= DAY;
  if (isAsInGrafana || (wantsDays && step % DAY === 0)) {
    const zone = -60 * new Date(to * 1000).getTimezoneOffset();
    return { ...grid, ...endingAt(from, Math.floor((to + zone) / step) * step - zone, step), isFromMidnight: true };
  }
  if (step === grid.step) return grid;
  // A line must not change its shape with each step of another.
  return { ...grid, ...gridOf([from, grid.end], step, stepping.isOverTime && !query.isSlow ? step : 1) };
}

function timesFor(query: PanelQuery, grid: Grid): MacroTimes {
  const { start, end, seconds = end - start, stepping } = grid;
  const steps = stepping ? stepsOf(query, stepping) : { interval: grid.step, step: grid.step };
  const step = Math.max(steps.step, query.instant ? 0 : grid.step);
  const ofStep = stepMacrosIn(query.stepMin).includes('__interval') ? step : 0;
  const scrapeSeconds = leastOf(query.stepMin, seconds) || ofStep || (stepping ? FAST_SCRAPE : RULE_SCRAPE);
  return {
    stepSeconds: step,
    // A rate must cover a step that the brokers have made longer.
    intervalSeconds: step > steps.step ? step : steps.interval,
    inWholeUnits: stepping?.likeGrafana === true,
    rangeSeconds: Math.max(1, seconds),
    endMs: (stepping?.range[1] ?? end) * 1000,
    scrapeSeconds: query.isSlow ? Math.max(scrapeSeconds, SLOW_SCRAPE) : scrapeSeconds,
  };
}

export const withMacros = (query: PanelQuery, grid: Grid): string => fillMacros(query.promql, timesFor(query, grid));

/** A title such as `Errors / $__interval` gets the times of the first query that depends on the step. */
export function titleWithMacros(title: string, queries: readonly PanelQuery[], grid: Grid): string {
  const query = queries.find((one) => stepMacrosIn(one.promql).length > 0) ?? { promql: title };
  return fillMacros(title, timesFor(query, grid));
}

/** The seconds of the shorter of `$__interval` and `$__rate_interval` in a query; Infinity if it has neither. */
export const macroRangeOf = (query: PanelQuery, grid: Grid): number =>
  Math.min(
    ...stepMacrosIn(query.promql).map((name) => Number(fillMacros(`$${name}_ms`, timesFor(query, grid))) / 1000),
  );
