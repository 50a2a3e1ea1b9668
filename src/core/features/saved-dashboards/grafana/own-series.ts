// Finds the selectors that also match series which vedette has and a Prometheus has not. A sum of them is higher than in Grafana.
import { cached } from '../../../base/cached.ts';
import { VedetteError } from '../../../base/errors.ts';
import { parseQuery } from '../../../data/promql/parse.ts';
import { type Matcher, selectorsIn } from '../../../data/promql/syntax.ts';
import { HOUR_MS, MINUTE_MS } from '../../../base/text/units.ts';
import type { Work } from '../../../base/work.ts';
import type { Dashboard, Variable } from '../model.ts';
import { promqlIn } from '../variable-syntax.ts';
import { ALL, chosenOf, fillMacros, fillVariables, type Values } from '../variables.ts';
import { withPlaces } from './known-fields.ts';

const OF_BROKERS = { what: "vedette's brokers", remedy: 'job!=""', labels: ['instance'] };

/** `labels` are those for which the series have a value. */
const OWN = new Map([
  ['up', { what: "vedette's agents and brokers", remedy: 'job!=""', labels: ['instance'] }],
  ['process_cpu_seconds_total', OF_BROKERS],
  ['process_resident_memory_bytes', OF_BROKERS],
  ['target_info', { what: "all of vedette's hosts", remedy: 'a label of your services', labels: ['instance', 'job'] }],
  ['ALERTS', { what: "vedette's built-in alerts", remedy: 'alertname', labels: ['instance', 'alertname', 'job'] }],
]);
const MENTIONS = new RegExp(`\\b(?:${[...OWN.keys()].join('|')})\\b`);
/** The built-in alerts have the usual values of these labels. */
const USUAL = ['__name__', 'alertstate', 'severity'];

function mayMatch({ label, op, value }: Matcher, labels: readonly string[]): boolean {
  if (USUAL.includes(label)) return true;
  const choices = op.endsWith('~') ? value.replace(/[()]/g, '').split('|') : [value];
  const matches = choices.includes('.*') || choices.includes(labels.includes(label) ? '.+' : '');
  return matches !== op.startsWith('!');
}

function widestValues(variables: readonly Variable[]): Values {
  const widest = ({ kind, all, allValue, selected: [first = '1'] = [] }: Variable): string =>
    all && allValue ? ALL : kind === 'query' || first === ALL ? '1' : first.slice(0, 200);
  return new Map(variables.map((one) => [one.name, chosenOf(one, [widest(one)])]));
}

function* ownNamesIn(promql: string, values: Values): Work<string[]> {
  if (!MENTIONS.test(promql)) return [];
  const filled = fillMacros(fillVariables(promql, values, 'query'), { stepSeconds: 60, rangeSeconds: 60, endMs: 0 });
  yield filled.length;
  try {
    return selectorsIn(yield* parseQuery(filled, { stepMs: MINUTE_MS, rangeMs: HOUR_MS })).flatMap(({ matchers }) => {
      const name = matchers.find(({ label, op }) => label === '__name__' && op === '=')?.value ?? '';
      const own = OWN.get(name);
      return own !== undefined && matchers.every((matcher) => mayMatch(matcher, own.labels)) ? name : [];
    });
  } catch (error) {
    // The query needs another kind of value for a variable, such as the name of a label.
    if (error instanceof VedetteError) return [];
    throw error;
  }
}

/** Returns a note for each metric, which names its panels and variables. It assumes the widest choice of each variable. */
export function* ownSeriesNotes({ panels, variables = [] }: Dashboard): Work<string[]> {
  const values = widestValues(variables);
  const drawn = panels.filter(({ undrawn }) => undrawn === undefined);
  const places = new Map<string, Set<string>>();
  for (const { place, promql } of [
    ...variables.map(({ name, query }) => ({ place: `$${name}`, promql: promqlIn(query) })),
    ...drawn.flatMap(({ title, queries }) => queries.map((query) => ({ place: title, promql: query.promql }))),
  ])
    for (const name of yield* ownNamesIn(promql, values)) cached(places, name, () => new Set()).add(place);
  return [...places].map(([name, where]) => {
    const { what, remedy } = OWN.get(name) ?? OF_BROKERS;
    return `${withPlaces(`A selector of ${name} also finds ${what}`, where, 10)} To leave them out, add ${remedy}.`;
  });
}
