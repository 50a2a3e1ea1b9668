// Translates the settings from which Grafana computes a step: `interval`, `maxDataPoints` and `intervalFactor`. The last two are kept only
// where they change a figure. Elsewhere they would just make a line coarser, or a current value older.
import { durationOf, durationText } from '../../../base/text/units.ts';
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

const ADDS_UP = /^(?:sum|total|count)$/;

/** The calculations that turn the points of a query into a figure. */
function calculationsOf(panel: Json, { instant, range }: Json): string[] {
  if (instant === true && range !== true) return [];
  const ofSteps = objectsIn(panel['transformations']).flatMap(({ options }) => textsIn(objectAt(options)['reducers']));
  const { calcs } = objectAt(panel, 'options', panel['type'] === 'timeseries' ? 'legend' : 'reduceOptions');
  // The other figures of a legend hardly depend on the step, and its chart would get coarse.
  const own = textsIn(calcs).filter((id) => panel['type'] !== 'timeseries' || ADDS_UP.test(id));
  return [...ofSteps, ...own];
}

const addsUp = (panel: Json, target: Json): boolean => calculationsOf(panel, target).some((id) => ADDS_UP.test(id));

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
  if (
    points < 1 &&
    panel['type'] !== 'timeseries' &&
    targets.some((target) => addsUp(panel, target) && !uses(target, /^__interval$/))
  )
    note('Its figure adds up the points, so it depends on the step, as in Grafana.');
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
