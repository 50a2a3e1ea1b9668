// Translates the queries of a panel, and the times for which they ask.
import { limits } from '../../../base/limits.ts';
import { durationOf } from '../../../base/text/units.ts';
import type { Checks } from '../check-panel.ts';
import { queryIdAt } from '../model.ts';
import { isNoTime, timeSpanOf } from '../time-span.ts';
import { variablesIn } from '../variables.ts';
import type { CountCopies } from './copies.ts';
import { isSet, type Json, lacks, objectAt, objectsIn, refuse, textIn, textsIn } from './json.ts';
import { checkSource, type SourceOf } from './sources.ts';
import { stepsOfQuery } from './steps.ts';

export interface Surroundings extends Checks {
  readonly schemaVersion: number;
  readonly sourceOf: SourceOf;
  readonly countCopies: CountCopies;
  /** The names of the variables that can be filled. */
  readonly usable: ReadonlySet<string>;
  readonly unusable: ReadonlyMap<string, string>;
  /** The panels of the dashboard by their `id`, and the library panels of the file by their `uid`. */
  readonly panels: ReadonlyMap<unknown, Json>;
  readonly library: ReadonlyMap<unknown, Json>;
  /** The reason why no panel that asks can be drawn. */
  readonly obstacle?: string | undefined;
}

/** The fields in which other data sources have their query. */
const OTHER_QUERIES = ['rawSql', 'query', 'target', 'measurement', 'metricName', 'expression', 'scenarioId'];

/** Returns the targets that are not hidden, each with an id, after it has checked whom they ask. */
export function targetsOf(panel: Json, around: Surroundings, isShared = false): Json[] {
  const all = objectsIn(panel['targets']);
  const source = around.sourceOf(panel['datasource']);
  if (source.type === 'dashboard' && !isShared) {
    const { panelId, withTransforms } = all[0] ?? {};
    if (withTransforms) lacks('the transformed data of another panel');
    const other = around.panels.get(panelId) ?? refuse('takes the data of a panel that is missing');
    around.countCopies(other['targets']);
    return targetsOf(other, around, true);
  }
  if (all.length > 10 * limits.dashboards.queriesPerPanelMax) refuse(`has ${all.length} queries`);
  const taken = new Set(all.map(({ refId }) => refId));
  const free = all.map((_, at) => queryIdAt(at)).filter((id) => !taken.has(id));
  const shown = all
    .map((target): Json => ({ ...target, refId: target['refId'] || free.shift() }))
    .filter(({ hide }) => hide !== true);
  const sources = shown.map((target) => {
    const own = around.sourceOf(target['datasource']);
    const asksOwn = own.type === 'expression' || source.type === 'mixed' || source.id + source.type === '';
    checkSource(asksOwn ? own : source);
    if (target['expr'] === undefined && OTHER_QUERIES.some((field) => isSet(target[field])))
      refuse('asks a data source that is not Prometheus');
    return source.type === 'mixed' ? own.id : '';
  });
  if (new Set(sources.filter((id) => id !== '')).size > 1)
    refuse('compares several data sources, and vedette is a single source');
  return shown.filter(({ expr }) => textIn(expr).trim() !== '');
}

/** A panel that takes the data of another also has its steps and its range. */
export function borrowedTimes({ datasource, targets }: Json, around: Surroundings): Json {
  if (around.sourceOf(datasource).type !== 'dashboard') return {};
  const { interval, maxDataPoints, timeFrom, timeShift } = around.panels.get(objectsIn(targets)[0]?.['panelId']) ?? {};
  return { interval, maxDataPoints, timeFrom, timeShift };
}

export function queriesOf(panel: Json, targets: readonly Json[], around: Surroundings): object[] {
  return targets.map((target, at) => {
    const { expr, legendFormat, refId, instant, range, format } = target;
    return {
      promql: textIn(expr),
      name: textIn(legendFormat),
      id: refId === queryIdAt(at) ? '' : textIn(refId),
      instant: instant === true && range !== true,
      format: format === 'table' || format === 'heatmap' ? format : undefined,
      ...stepsOfQuery(target, panel, around),
    };
  });
}

/** A figure of the last value within the last few minutes is the current value. */
export function withCurrentValues(panel: Json, targets: readonly Json[]): readonly Json[] {
  const { calcs, values } = objectAt(panel, 'options', 'reduceOptions');
  const isLast =
    !values && /^(?:last|lastNotNull|current)$/.test(textsIn(calcs).join()) && !isSet(panel['transformations']);
  const isShort = (durationOf(textIn(panel['timeFrom'])) ?? Number.POSITIVE_INFINITY) <= 5 * 60_000;
  return isLast && isShort ? targets.map((target) => ({ ...target, instant: true, range: false })) : targets;
}

/** A window changes nothing for queries that ask only for the end of the range. */
export function rangeOf({ timeFrom, timeShift }: Json, targets: readonly Json[]): object {
  const readsRange = targets.some(
    ({ expr, instant, range }) =>
      instant !== true || range === true || variablesIn(textIn(expr)).some((name) => name.startsWith('__')),
  );
  const given = (written: unknown): string => {
    const text = textIn(written).replace(/\s/g, '');
    const span = timeSpanOf(text);
    return span !== null && isNoTime(span) ? '' : text;
  };
  return { window: readsRange ? given(timeFrom) : '', shift: given(timeShift) };
}
