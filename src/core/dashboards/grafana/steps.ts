// Translates the settings from which Grafana computes a step: `interval`, `maxDataPoints` and `intervalFactor`. The last two are kept only
// where they change a figure. Elsewhere they would just make a line coarser, or a current value older.
import { durationOf, durationText } from '../../units.ts';
import { stepSecondsOf } from '../intervals.ts';
import { variablesIn } from '../variables.ts';
import { clamp, type Json, lacks, type Note, numberIn, objectAt, objectsIn, refuse, textIn, textsIn } from './json.ts';

interface Names {
  readonly usable: ReadonlySet<string>;
  readonly unusable: ReadonlyMap<string, string>;
}

function stepMinOf(written: unknown, { usable, unusable }: Names): string {
  const text = textIn(written).replace(/[<>\s]/g, '');
  const [name] = variablesIn(text);
  if (name !== undefined && unusable.has(name)) refuse(`uses the variable $${name}, which ${unusable.get(name)}`);
  if (name !== undefined) return usable.has(name) || /^__(?:rate_)?interval$/.test(name) ? text : '';
  const seconds = stepSecondsOf(text) ?? lacks(`the interval "${text}"`);
  return seconds === 0 ? '' : durationOf(text) === null ? durationText(Math.round(seconds * 1000)) : text;
}

const uses = ({ expr }: Json, macro: RegExp): boolean => variablesIn(textIn(expr)).some((name) => macro.test(name));

/** The calculations that turn the points of a query into a figure. */
function calculationsOf(panel: Json, { instant, range }: Json): string[] {
  if ((instant === true && range !== true) || panel['type'] === 'timeseries') return [];
  const ofSteps = objectsIn(panel['transformations']).flatMap(({ options }) => textsIn(objectAt(options)['reducers']));
  return [...ofSteps, ...textsIn(objectAt(panel, 'options', 'reduceOptions')['calcs'])];
}

const addsUp = (panel: Json, target: Json): boolean =>
  calculationsOf(panel, target).some((id) => /^(?:sum|total|count)$/.test(id));

const readsAllPoints = (panel: Json, target: Json): boolean =>
  calculationsOf(panel, target).some((id) => !/^(?:last|current)/.test(id));

export function stepsOfQuery(target: Json, panel: Json, names: Names): object {
  const factor = clamp(numberIn(target['intervalFactor']) ?? 1, 1, 100);
  const hasLimit = Boolean(numberIn(panel['maxDataPoints']));
  const counts = uses(target, /^__interval/) || (hasLimit ? readsAllPoints : addsUp)(panel, target);
  return { stepMin: stepMinOf(target['interval'], names), stepFactor: factor > 1 && counts ? factor : undefined };
}

export function stepsOfPanel(panel: Json, targets: readonly Json[], names: Names, note: Note): object {
  const points = numberIn(panel['maxDataPoints']) ?? 0;
  // Without a limit, Grafana asks for a point for each pixel. Far fewer are meant to be seen, as bars or rows.
  const isCoarse = points < 100 && objectAt(panel, 'options')['reduceOptions'] === undefined;
  const counts = isCoarse || targets.some((one) => uses(one, /^__(?:rate_)?interval/) || readsAllPoints(panel, one));
  if (points < 1 && targets.some((target) => addsUp(panel, target) && !uses(target, /^__interval$/)))
    note('Its figure adds up the points, so it depends on their distance, as in Grafana.');
  if (
    objectAt(panel, 'options')['reduceOptions'] &&
    targets.some(({ instant, range }) => instant === true && range === true)
  )
    note('It asks only for the range. Grafana shows each series once more, with its current value.');
  return {
    stepMin: stepMinOf(panel['interval'], names),
    pointsMax: points >= 1 && counts ? clamp(points, 1, 10_000) : undefined,
  };
}
